"""The two lists of differences from a release that are no breaks. README.md has their format."""

import re


def rows(corpus, suffix):
    """The rows of the list beside `corpus`; none if there is no such file."""
    path = corpus.with_name(corpus.name.removesuffix(".tar.gz") + suffix)
    lines = path.read_text().splitlines() if path.exists() else []
    return [line.split("\t") for line in lines if line and not line.startswith("#")]


class Allowed:
    def __init__(self, corpus):
        self.exceptions = {name: pattern for name, pattern, _, _ in rows(corpus, ".exceptions")}
        self.corrected = {name for name, _ in rows(corpus, ".corrected")}

    def kind_of(self, name, difference):
        """Which list allows this difference in the check `name`, or None."""
        if name in self.exceptions and re.fullmatch(self.exceptions[name], difference):
            return "exception"
        return "corrected" if name in self.corrected else None
