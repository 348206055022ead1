"""Input and code that a job is likely to misread: the report says so, and names the remedy."""

import unittest

from schema_support import SchemaTest


class MisreadInput(SchemaTest):
    def check_warning(self, name: str, doubtful: bytes, sound: bytes, warning: str) -> None:
        self.write(name, doubtful)
        self.values(name)
        self.assertIn(warning, self.report)
        self.write(name, sound)
        self.values(name)
        self.assertNotIn(warning, self.report)

    def test_quotes_that_merge_rows(self) -> None:
        self.show('"all"')
        merged, quoted = b'a\tb\n"\tO\n\nHi\tO\n"\tO\n', b'a\tb\tc\nx\t"y\nz"\tw\n'
        self.check_warning("in.tsv", merged, quoted, "merge several rows")

    def test_data_in_unnamed_columns(self) -> None:
        self.show('"all"')
        self.check_warning("in.csv", b"a,b,,\nx,y,,z\n", b"a,b,,\nx,y,,\n", "has no name")

    def test_lines_that_are_not_utf8(self) -> None:
        self.job("def map(self, line): yield len(line)")
        self.check_warning("in.txt", b"caf\xe9\n", "café\n".encode(), "not UTF-8")
        damaged = [f"bad{number}.txt" for number in range(9)]
        for name in damaged:
            self.write(name, b"caf\xe9\n")
        self.values("in.txt", *damaged)
        logs = self.command(["mrsubmit", "logs", "last", "--all-attempts"])
        for name in damaged:
            self.assertEqual(logs.count(f"{name} is not UTF-8"), 1)
        self.assertNotIn("in.txt is not", logs)

    def test_keys_of_different_lengths(self) -> None:
        self.job("reduce = millrace.Sum\ndef map(self, line): yield tuple(line), 1")
        self.check_warning("in.txt", b"a\nb\nc\nab\nac\nabc\n", b"ab\nac\n", "different lengths")

    def test_values_after_a_search(self) -> None:
        self.write("in.txt", "1\n2\n")
        for first, warns in ("pass", True), ("values = list(values)", False):
            self.job(f"""
                def map(self, line): yield "k", int(line)
                def reduce(self, key, values):
                    {first}
                    if 1 in values: yield key, sum(values)""")
            self.values("in.txt")
            self.assertEqual("consumes the values" in self.report, warns)

    def test_a_search_and_a_pass_for_different_keys(self) -> None:
        self.write("in.txt", "1\n2\n")
        self.job("""
            def map(self, line): yield from (("has", int(line)), ("sum", int(line)))
            def reduce(self, key, values):
                if key == "has": yield key, int(2 in values)
                else: yield key, sum(values)""")
        self.assertCountEqual(self.engine("in.txt", "--strict=0.4"), ["has\t1", "sum\t3"])

    def test_errors_name_the_remedy(self) -> None:
        self.show('"all"')
        for name, text, remedy in (
            ("in.tsv", 'a\tb\n1\t"x" y\n', "split them at tabs"),
            ("in.txt", "a;b\n1;2\n", "--input-format csv"),
        ):
            self.write(name, text)
            self.submit(name, code=1)
            self.assertIn(remedy, self.report)


if __name__ == "__main__":
    unittest.main()
