# Uses joins, lookups, declared types and typed parameters, with the standard library alone. The
# argument is a directory for the outputs. Each line that it prints, "NAME: VALUE", is a check.
import datetime
import decimal
import os
import sys
from typing import List, Literal, Optional

import millrace

USERS, ORDERS = "in/tables/users.parquet", "in/tables/orders.csv"


class Sales(millrace.Join):
    on = {"left": "id", "right": "user"}
    columns = {"left": ["name"], "right": {"product": int, "price": decimal.Decimal}}
    products = millrace.Lookup("Product ID", columns=["title"])

    def keep_left(self, user):
        return user["name"] != "tom"

    def keep_right(self, order):
        return order["product"] != 0

    def join(self, user, order):
        yield {"name": user["name"], "title": self.products.get(order["product"])["title"]}

    def left_only(self, user):
        yield {"name": user["name"], "title": f"none of {len(self.products)}"}

    def right_only(self, order):
        yield {"name": "nobody", "title": str(order["product"] in self.products)}


class Mentions(millrace.Job):
    columns = millrace.ByTag(users={"id": int}, orders={"user": Optional[int]})
    reduce = millrace.Sum

    def map(self, row):
        yield (row["id"], 100) if self.task.tag == "users" else (row["user"] or 0, 1)


class Payments(millrace.Job):
    columns = {"zip": str, "day": datetime.date, "amount": Optional[float]}
    schema = {"zip": str, "month": int, "amount": float}

    def map(self, row):
        yield {"zip": row["zip"], "month": row["day"].month, "amount": row["amount"]}


class Chosen(millrace.Job):
    columns = {"bytes": int, ...: ...}
    least: int = 3
    share: float = 0.5
    hosts: List[str] = []
    loud: bool = False
    unit: Literal["B", "kB"] = "B"
    note: Optional[str] = None

    def map(self, row):
        if row["bytes"] >= self.least and row["host"] in self.hosts:
            yield {"text": f"{row['lang']} {row['bytes'] * self.share} {self.unit} {self.loud}"}


class Surroundings(millrace.Job):
    input_format = "files"
    gpus = 0.5

    def map(self, row):
        task = self.task
        yield {
            "file": [os.path.basename(path) for path in (row["path"], task.input_name)],
            "size": len(row["content"]),
            "task": f"{task.index} {task.gpus} {task.cpus >= 1} {0 <= task.random.random() < 1}",
            "device": os.environ["CUDA_VISIBLE_DEVICES"],
        }


class Marked(millrace.Job):
    mark: str = "?"

    def map(self, line):
        with open(self.side("stop")) as file:
            yield line + self.mark * (line in file.read().split())


def rows(job, inputs, name, **options):
    """Makes an output, and returns the lines of each of its directories."""
    output = os.path.join(sys.argv[1], name)
    options = {"output_format": "jsonl", "local": 2, "progress": False, **options}
    found = []
    for path in millrace.make(job, inputs, output, **options).files:
        directory = os.path.relpath(os.path.dirname(path), output)
        with open(path) as file:
            found += [f"{directory} {line}" for line in file.read().splitlines()]
    return sorted(found)


def main():
    sides, files = {"left": USERS, "right": ORDERS}, {"products": "in/shop"}
    hot = {"find_hot": "on", "hot": 1}
    print("a join:", rows(Sales, sides, "sales", files=files, params=hot, reducers=2))
    print("columns by tag:", rows(Mentions, {"users": USERS, "orders": ORDERS}, "mentions"))
    csv = {"csv_null": "NA", "decimal_comma": True, "date_format": "%d.%m.%Y"}
    more = {"output_format": "csv", "partition_by": ["month"], "layout": "dataset"}
    print("declared types:", rows(Payments, "in/payments/de.csv", "payments", **csv, **more))
    job = Chosen(least=20, hosts=["a.example", "b.example"], unit="kB")
    more = {"params": {"loud": True}, "where": ["lang=en,fr", "bytes<40"], "copy_maps": False}
    print("typed parameters:", rows(job, "in/visits", "chosen", **more))
    os.environ["CUDA_VISIBLE_DEVICES"] = "3"
    print("files as rows, and the task:", rows(Surroundings, "in/stop.txt", "surroundings"))

    more = {"params": {"mark": "!"}, "files": {"stop": "in/stop.txt"}, "tasks": 2}
    print("run() with its options:", millrace.run(Marked, ["them", "us"], **more))
    print(
        "run() with tags:", millrace.run(Mentions, {"users": [{"id": 1}], "orders": [{"user": 1}]})
    )


if __name__ == "__main__":
    main()
