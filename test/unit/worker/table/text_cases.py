"""Prints seeded rows as Python's json and csv modules write them, and the values that they hold.

ASCII's separators give the structure: FS between rows; GS between a row's line of JSON, its line
of CSV and its values. Each value is an integer, bytes in hexadecimal, or null.
"""

import base64
import csv
import datetime
import decimal
import io
import json
import random
import struct
import sys

ROWS = 600
EPOCH = datetime.datetime(1970, 1, 1, tzinfo=datetime.timezone.utc)


def random_time(rng):
    micros = rng.randrange(-60 * 10**15, 250 * 10**15)
    micros -= micros % 10 ** rng.choice([0, 3, 6])
    time = EPOCH + datetime.timedelta(microseconds=micros)
    if rng.random() < 0.3:
        return time.replace(tzinfo=None), micros
    zone = datetime.timezone(datetime.timedelta(minutes=rng.randrange(-720, 720, 15)))
    return time.astimezone(zone), micros


def random_row(rng):
    """Returns (name, value, what the engine must hold) for each column."""
    integer = rng.randrange(-(2**63), 2**63) >> rng.randrange(64)
    real = rng.choice([rng.random() * 10.0 ** rng.randrange(-30, 30), rng.randrange(10**7) / 100])
    real = rng.choice([real, real, -real, float("inf")])
    cents = rng.randrange(-(10**15) + 1, 10**15) // 10 ** rng.randrange(15)
    day = datetime.date.fromordinal(rng.randrange(1, 3_652_059))
    text = "".join(rng.choices('abc é𝄞,;"\\\n\t', k=rng.randrange(1, rng.choice([3, 10, 200]))))
    blob = rng.randbytes(rng.randrange(1, 9))
    truth = rng.random() < 0.5
    return [
        ("integer", integer, integer),
        ("real", real, struct.unpack("q", struct.pack("d", real))[0]),
        ("price", decimal.Decimal(cents).scaleb(-2).normalize(), cents),
        ("day", day, (day - EPOCH.date()).days),
        ("time", *random_time(rng)),
        ("text", text, text.encode().hex()),
        ("blob", base64.b64encode(blob).decode(), blob.hex()),
        ("truth", truth, int(truth)),
    ]


def json_value(value):
    return float(value) if isinstance(value, decimal.Decimal) else value.isoformat()


def main():
    rng = random.Random(1)
    cases = []
    for _ in range(ROWS):
        row = [cell if rng.random() < 0.9 else (cell[0], None, "null") for cell in random_row(rng)]
        omits_nulls = rng.random() < 0.5
        members = [(name, value) for name, value, _ in row if value is not None or not omits_nulls]
        rng.shuffle(members)
        line = json.dumps(dict(members), default=json_value, ensure_ascii=rng.random() < 0.5)
        text = io.StringIO()
        csv.writer(text).writerow(value for _, value, _ in row)
        values = " ".join(str(held) for _, _, held in row)
        cases.append("\x1d".join([line, text.getvalue().removesuffix("\r\n"), values]))
    sys.stdout.buffer.write("\x1c".join(cases).encode())


if __name__ == "__main__":
    main()
