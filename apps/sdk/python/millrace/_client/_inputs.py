"""Turns the inputs and side files of make() into paths.

Data frames are staged as Parquet. So is a result in TSV whose columns the job reads, because its
types follow from all of its parts, and a task sees only one.
"""

from __future__ import annotations

import functools
import os
import re
from typing import Any, Iterable, Mapping

from .._api._values import is_instance
from .._api._warnings import warn
from .._task._shared_fs import latest_mtime
from ._engine import read_file
from ._lakes import as_input
from ._receipt import holds_items, limit_of, main_table, parts_of, read_receipt
from ._result import Result, open_table
from ._staging import Staging

_NO_OUTPUT = re.compile(r"^(?i:range|https?):|[*?{]|\.(parquet|jsonl?|[ct]sv|gz|zst)$")
_PARTS = re.compile(r"/(part-|\*)[^/]*$")
_CHECKED_URLS_MAX = 32  # each costs a process and a request


def is_frame(value: object) -> bool:
    if _is_series(value) or is_instance(value, "pyarrow", "ChunkedArray"):
        return False
    return hasattr(value, "__arrow_c_stream__") or is_instance(value, "pandas", "DataFrame")


def _is_series(value: object) -> bool:
    return is_instance(value, "pandas", "Series") or is_instance(value, "polars", "Series")


def list_inputs(inputs: Any) -> list[tuple[str, Any]]:
    """Returns each input with its tag, as a path, a result or a data frame. Raises TypeError."""
    pairs = []
    for tag, given in inputs.items() if isinstance(inputs, Mapping) else [("", inputs)]:
        if is_instance(given, "polars", "LazyFrame"):
            raise TypeError("make() does not run a LazyFrame: pass frame.collect()")
        is_one = isinstance(as_input(given), (str, os.PathLike, range)) or is_frame(given)
        for each in map(as_input, [given] if is_one or not _is_iterable(given) else given):
            if isinstance(each, range):
                pairs.append((tag, f"range://{each.start}:{each.stop}:{each.step}"))
                continue
            is_path = isinstance(each, (str, os.PathLike))
            # A Series of paths is a list of inputs. Patterns and URLs are left to the engine.
            if _is_series(given) and not (
                is_path and (os.path.exists(each) or re.search(r"[/*?\[{@]", os.fspath(each)))
            ):
                raise TypeError(
                    f"make() takes a Series for a list of paths, but {each!r:.80} is no file. "
                    "For its values as rows, pass series.to_frame()"
                )
            if not is_path and not is_frame(each):
                raise TypeError(
                    f"an input must be a path or a data frame, but is {each!r:.80}. "
                    "For rows or columns in memory, pass pandas.DataFrame(data)"
                )
            pairs.append((tag, os.fspath(each) if is_path and type(each) is not Result else each))
    return pairs


def _is_iterable(value: object) -> bool:
    return isinstance(value, Iterable) or hasattr(value, "__getitem__")


class Tables:
    """Stages the tables of one call. `configuration`: as for Result."""

    def __init__(self, staging: Staging, configuration: list[str], is_exact: bool) -> None:
        self._is_exact = is_exact
        self._staging = staging
        self._configuration = configuration
        self._checked_urls = 0
        self._receipts: dict[str, dict[str, Any]] = {}  # by directory
        self.frames: list[Any] = []  # that have been staged

    def stage(
        self, value: Any, by_columns: bool, has_many_files: bool = False, limit: int | None = None
    ) -> str | None:
        """Returns the directory of a copy, or None if the job can read `value` itself."""
        if is_frame(value):
            from ._frames import open_frame

            self.frames.append(value)
            open_rows, identity = functools.partial(open_frame, value), ""
        elif by_columns and (receipt := self._receipt_of_tsv(value)):
            path = os.fspath(value)
            if (tried := limit_of(receipt)) and limit is None:  # a trial may read another
                warn("frame-of-trial", path, tried)
            open_rows = functools.partial(
                open_table, path, receipt, self._configuration, watches_keys=self._is_exact
            )
            identity = repr((receipt["files"], receipt.get("tables"), has_many_files, limit))
            if "://" not in path and _is_edited(path, receipt):
                identity = ""
        else:
            return None

        def write(directory: str) -> None:
            rows = open_rows()  # first, because it explains a missing pyarrow
            from ._frames import write_rows

            write_rows(rows, directory, has_many_files, limit)

        return self._staging.add(write, identity)

    def receipt_of(self, value: Any) -> dict[str, Any]:
        """That of a result, or of the output that a path names or has parts of. Otherwise empty."""
        if isinstance(value, Result):
            return value._current_receipt()
        directory = _PARTS.sub("", os.fsdecode(value))
        if directory not in self._receipts:
            self._receipts[directory] = self._read_receipt(directory)
        return self._receipts[directory]

    def _read_receipt(self, directory: str) -> dict[str, Any]:
        if "://" in directory:
            if _NO_OUTPUT.search(directory) or self._checked_urls == _CHECKED_URLS_MAX:
                return {}
            self._checked_urls += 1
        elif os.path.isfile(directory):
            return {}
        try:
            receipt = read_receipt(directory, self._configuration)
        except (OSError, ValueError, TypeError):
            return {}  # not an intact output; the engine reports any problem
        return receipt if "millrace" in receipt else {}

    def _receipt_of_tsv(self, value: Any) -> dict[str, Any] | None:
        """The receipt of a whole output, unless the engine can read its parts as tables."""
        path, receipt = os.fspath(value), self.receipt_of(value)
        if _PARTS.search(path) and holds_items(receipt):
            raise TypeError(f"{path} has Python's values: for their columns, name the directory")
        if _PARTS.search(path) or not receipt:
            return None
        try:
            if holds_items(receipt):
                return receipt
            table = main_table(receipt)
            if "filter" in table or table.get("format", "tsv") != "tsv":
                return None
            parts = parts_of(path, receipt)
            if "layout" not in receipt and any(re.search(r"\.[ct]sv[^/]*$", p) for p in parts):
                return None
            lines = read_file(path, [*self._configuration, "--head=100"]).splitlines()
        except (OSError, ValueError, TypeError, KeyError):
            return None  # not an intact output; the engine reports any problem
        # A job may write JSON lines as its text.
        is_json = len(table.get("fields", [])) < 2 and any(
            line.lstrip(b"\xef\xbb\xbf \t").startswith(b"{") for line in lines
        )
        return receipt if lines and not is_json else None


def _is_edited(output: str, receipt: dict[str, Any]) -> bool:
    committed = latest_mtime(os.path.join(output, "_SUCCESS"))
    return any(latest_mtime(part) > committed for part in parts_of(output, receipt))
