#!/usr/bin/env -S python3 -B
"""Compares the table of formats in the upgrade guide with the version numbers in the code."""

import re
import unittest
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[2]
GUIDE = SOURCE / "docs/guide/upgrade.md"
FOLDERS = ("apps", "common", "coordinator", "submit", "worker")

# For the beginning of each row, the constants of its numbers, in their order. A constant is named
# with its top-level folder, so that it can move between files.
ROWS = {
    "receipts": ["common kJsonVersion", "common kPartitionedReceiptVersion"],
    "recipes": ["submit kRecipeVersion"],
    "a recipe's marks": ["submit kRecipeFilesVersion"],
    "lists of batches": ["submit kBatchListVersion"],
    "claims": ["common kClaimVersion"],
    "finished tasks": ["common kKeptResultVersion"],
    "leases": ["submit kLeaseVersion"],
    "checkpoints": ["common kCheckpointVersion"],
    "saved calls": ["apps _HEADER"],
    "the identity": ["submit kCodeIdentityVersion"],
    "signatures": ["apps kVersion"],
    "[run files]": ["worker kRunVersion"],
    "blocks by column": ["worker kColumnsVersion"],
    "values of `mr::Aggregates`": ["apps kAggregatesVersion"],
    "values of Python jobs": ["apps kEncodingVersion"],
    "items of Python": ["apps BINARY", "apps BASE64"],
    "[signed pickles]": ["apps _VERSION"],
    "state directories": ["common kStateMark"],
    "[records]": ["common kStructVersion"],
    "[evicted plugins]": ["common kProtocolVersion", "coordinator kEvictionMinor"],
    "[the files of the log]": ["coordinator kFormatVersion"],
    "snapshots": ["coordinator kSnapshotMagic"],
    "scratch directories": ["common kScratchMark"],
    "the history": ["submit kHistoryMark"],
    "the cache": ["submit kKnownMark"],
    "capsules": ["submit kFormat"],
    "shipped files": ["common kMagic"],
    "key files": ["common kKeyFileVersion"],
    "rendezvous files": ["common kRendezvousVersion"],
    "audit files": ["coordinator v", "worker v"],
    "the protocol": ["common kProtocolVersion", "common kOwnMinor"],
    "[messages between members]": ["coordinator kVersion"],
    "[shuffle messages]": ["worker kShuffleVersion"],
    "[requests for several partitions]": ["worker kRangeShuffleVersion"],
    "[requests for pieces]": ["worker kPieceVersion"],
}
# Numbers that say nothing about what a release writes.
OTHERS = {
    "apps kProtocolVersion",  # between python.so and its child, which travel together
    "worker kAskVersion",  # a flag of Landlock
    "worker kFirstUsefulVersion",  # of Landlock
    "worker kOldestShuffleVersion",
}

# Each has the name and the number as its groups.
DEFINITIONS = (
    r"constexpr [\w: ]+ (k\w*Version|kFormat|kOwnMinor|kEvictionMinor)(?:\[\])? = \"?(\d+)u?\"?;",
    r"constexpr [\w: ]+ (k\w*Magic) = \"[A-Z]+(\d+)\";",
    r"constexpr char (k\w*Version)\[\] = \"[a-z ]+(\d+)\";",
    r"constexpr DirectoryMark (\w+)\{[^}]*?(\d*)\}",
    r"\{\"(v)\", (\d+)\}",
    r"\n(_HEADER|_VERSION) = .*?(\d+)\"",
    r"\b(BASE64|BINARY): (\d+)",
)


def files(pattern):
    return [path for folder in FOLDERS for path in sorted((SOURCE / folder).rglob(pattern))]


def constants():
    """The numbers of each constant; more than one only if a folder has the name twice."""
    found = {}
    sources = [path for suffix in ("cc", "h", "hpp", "py") for path in files(f"*.{suffix}")]
    texts = {path: path.read_text() for path in sources if not path.stem.endswith("_test")}
    (mark,) = re.findall(r"struct DirectoryMark \{[^}]*format = (\d+);", "".join(texts.values()))
    for path, text in texts.items():
        for definition in DEFINITIONS:
            for name, number in re.findall(definition, text):
                folder = path.relative_to(SOURCE).parts[0]
                found.setdefault(f"{folder} {name}", []).append(int(number or mark))
    return found


class Table(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.section = GUIDE.read_text().split("\n## Formats\n")[1].split("\n## ")[0]
        lines = re.findall(r"(?m)^\| (.*) \|$", cls.section)
        cls.head, *cls.rows = (line.split(" | ") for line in lines)
        cls.constants = constants()

    def test_ends_with_this_release(self):
        project = re.search(
            r"project\(millrace VERSION (\S+)", (SOURCE / "CMakeLists.txt").read_text()
        )
        released = [name for name in self.head if name != "unreleased"]
        self.assertEqual(released[-1], project[1], "name the column of the new version")

    def test_has_the_numbers_of_the_code(self):
        self.assertEqual(len(self.rows), len(ROWS))
        for row, (beginning, names) in zip(self.rows, ROWS.items()):
            with self.subTest(beginning):
                self.assertTrue(row[0].startswith(beginning), row[0])
                in_code = [number for name in names for number in self.constants.get(name, [None])]
                self.assertEqual([int(number) for number in re.findall(r"\d+", row[-1])], in_code)

    def test_has_each_constant(self):
        listed = {name for names in ROWS.values() for name in names}
        self.assertEqual(set(self.constants) - OTHERS, listed)

    def test_links_each_description(self):
        links = re.findall(r"\(([^()#]*FORMAT\.md)", self.section)
        linked = {(GUIDE.parent / link).resolve() for link in links}
        self.assertEqual(linked, set(files("FORMAT.md")))


if __name__ == "__main__":
    unittest.main()
