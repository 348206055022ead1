"""What the processes of a small job load. See table_submit_test.sh."""

import json
import os
import re
import subprocess
import sys
import unittest
from pathlib import Path

BUILD = Path(sys.argv.pop())


def relocations_of(library):
    """Maps each relocated address to its symbol, and to its value if the library defines that."""
    found = {}
    for line in subprocess.check_output(["readelf", "-rW", library], text=True).splitlines():
        words = line.split()
        if re.search(r" R_\w+_RELATIVE ", line):
            found[words[0]] = (None, int(words[3], 16))
        elif re.search(r" R_\w+(64|GLOB_DAT) +\w{16} ", line):
            value = int(words[3], 16)
            found[words[0]] = (words[4], value + int(words[5] + words[6], 16) if value else None)
    return found


class Startup(unittest.TestCase):
    def test_local_job_does_not_load_openssl(self):
        plugin = BUILD / "plugins/wordcount.so"
        if plugin.stat().st_size >= 256 << 10:  # as in a debug build; OpenSSL would hash it
            subprocess.check_call(["strip", "-o", "wordcount.so", plugin])
            plugin = Path("wordcount.so").resolve()
        command = [BUILD / "bin/mrsubmit", "run", plugin, "--local=1", "--json"]
        command += ["v.parquet", "--columns", "host", "-o", "words"]
        tracing = {"LD_DEBUG": "files", "LD_DEBUG_OUTPUT": str(Path.cwd() / "loaded")}
        output = subprocess.check_output(command, env={**os.environ, **tracing})
        self.assertEqual(json.loads(output.splitlines()[-1])["state"], "succeeded")
        traces = "".join(path.read_text() for path in Path().glob("loaded.*"))
        loaded = set(re.findall(r"calling init: .*/(\w+)\.so", traces))
        watched = {"libarrow", "libzmq", "libssl", "libcrypto"}
        self.assertEqual(loaded & watched, {"libarrow", "libzmq"})

    def test_arrow_is_bound_to_the_same_addresses(self):
        copies = list(BUILD.glob("lib/millrace/parquet/lib*"))
        if not copies:
            self.skipTest("this build uses the system's Arrow")
        cache = (BUILD / "CMakeCache.txt").read_text()
        originals = Path(re.search(r"^MR_ARROW_DIR:\w+=(.*)", cache, re.MULTILINE)[1])
        for copy in copies:
            before, after = relocations_of(originals / copy.name), relocations_of(copy)
            bound = [address for address in before if before[address] != after[address]]
            self.assertGreater(len(bound), 1000)
            for address in bound:
                symbol, value = before[address]
                self.assertEqual(after[address], (None, value), symbol)
                # These must stay replaceable: guards of static variables, and allocators.
                self.assertNotRegex(symbol, r"^(_ZGV|_Zn[wa]|_Zd[la]|malloc$|free$)")


if __name__ == "__main__":
    unittest.main()
