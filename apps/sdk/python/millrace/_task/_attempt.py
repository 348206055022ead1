"""One attempt of a task: calls the job for the records of each message. The child of python.so and
the executor of run() and --inline both use this class, so they cannot disagree."""

from __future__ import annotations

import functools
import itertools
import json
import os
import sys
import time
import types

from .._api import _codec, _conversions, _values
from .._api._call_limits import Calls, is_async
from .._api._folds import Fold, Query
from .._api._job import BadRecord, Fatal, Job
from .._api._plan import Plan
from .._api._warnings import warn
from . import _calls, _converted_input, _items, _native_plan, _protocol
from ._fold_results import FoldResults
from ._json_members import FloatReader
from ._shuffle import Collector, Combiner, collector
from ._text import TextOutput
from ._value_order import ValueOrder

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator
    from typing import Any

    from ._arrow import Field
    from ._batch_folder import BatchFolder
    from ._batcher import Batcher
    from ._skipping import Skipper
    from ._window import Window

_SLOW_ROW_S, _SLOW_ROWS_MIN = 0.02, 10
_flatten = itertools.chain.from_iterable


def _views(count: int, data: memoryview) -> list[memoryview]:
    """The records of a message of the kind RECORDS."""
    ends, content = data[: 8 * (count + 1)].cast("Q").tolist(), data[8 * (count + 1) :]
    return [content[begin:end] for begin, end in zip(ends, itertools.islice(ends, 1, None))]


def _binary_records(kind: int, count: int, data: memoryview) -> list[bytes]:
    if kind == _protocol.LINES:
        return bytes(data).split(b"\n")
    return list(map(bytes, _views(count, data)))


class Attempt:
    def __init__(self, job: Job, host: _protocol.Host, is_map: bool) -> None:
        self._job: Any = job  # it may lack reduce, combine, keep and map_batch
        _conversions.begin(job)
        self._plan = Plan(type(job), is_checked=True)
        self._host = host
        self._decode_errors = "strict"  # until an input's first text that is not UTF-8
        self._is_map = is_map
        self._has_keys = not is_map  # instead of records
        reduce = getattr(job, "reduce", None)
        self._named_reduce = reduce if isinstance(reduce, (Fold, Query)) else None
        fold = reduce.fold if isinstance(reduce, Query) else reduce
        self._fold = fold if isinstance(fold, Fold) else None
        self._folder: BatchFolder | None = None  # for map_batch() with a named reduce
        self._value_order: ValueOrder | None = None  # for map_batch() with any reduce
        self._fold_results: FoldResults | None = None  # in the reduce task of a named reduce
        self._output: Any = None
        self._reader: Any = None  # for map_batch()
        # Gives the records of the current message; for a reduce or a join, their keys.
        self._records: Callable[[], list[Any]] = list
        self._target = _protocol.TO_TSV
        self._largest_batch = 0
        self._has_several_inputs = False
        self._batcher: Batcher | None = None  # for map_batch(); created at the first rows
        self._window: Window | None = None  # for an async method, or one with Calls
        self._verdicts: list[Any] = []  # of keep(), from the window
        self._skipper: Skipper | None = None  # for other methods, if records may be skipped
        self._began_at, self._mapped = 0.0, 0
        self._floats = FloatReader()
        self._has_values: dict[str, bool] = {}  # for each column that is selected from items
        self._converted_tags = json.loads(os.environ.get(_converted_input.VARIABLE, "[]"))
        self.input: Field | None = None  # the columns that the maps get, if they have types

    def setup(self) -> None:
        task = self._job._context.task
        task._misuse = "input-name-in-setup" if self._is_map else ""
        if is_async(getattr(self._job, self._plan.method, None)):
            from . import _loop

            _loop.run(_loop.awaited(self._job.setup))  # some clients need a running loop
        else:
            _calls.finished(self._job.setup())
        task._misuse = ""
        if any(type(e) is Calls and e is not self._plan.calls for e in vars(self._job).values()):
            warn("calls-assigned")
        self._began_at = time.monotonic()

    def abandon(self) -> None:
        """Call it after a failure, and after place()."""
        rows = self._mapped + max(self._host.position[0], 0)
        is_slow = rows >= _SLOW_ROWS_MIN and time.monotonic() - self._began_at > rows * _SLOW_ROW_S
        if self._window is not None:
            self._window.close()
        elif is_slow and self._is_map and self._plan.method != "join" and not self._plan.calls:
            warn("slow-rows-repeated")

    def handle(self, kind: int, count: int, data: memoryview) -> None:
        if kind == _protocol.OUTPUT:
            self.open_output(count, is_json=data == b"jsonl")
        elif kind in (_protocol.GROUPS, _protocol.OPEN_GROUP):
            self._reduce(data, kind == _protocol.OPEN_GROUP, count - 1)
        elif kind == _protocol.MATCHES:
            from . import _join

            self.join(functools.partial(_join.decode, data), is_whole_group=count > 0)
        elif kind == _protocol.FINISH:
            self.finish()
        elif kind == _protocol.END_BATCH and not self._is_map:  # python.so writes the next groups
            self._output.send_waiting()
        elif kind == _protocol.END_BATCH:
            self._map_held_rows()
        elif kind == _protocol.INPUT:
            self.enter(*os.fsdecode(bytes(data)).split("\0"))
        elif self._plan.method != "map_batch":
            decode = functools.partial(self.decode, kind, count, data, self._plan.columns)
            self._map_decoded(decode(), lambda: list(decode()))
        elif kind == _protocol.BATCH:
            self._map_message(data)
        elif kind == _protocol.RECORDS:
            from . import _batches

            self.map_batch(_batches.of_records(data, count, self._job.text))
        else:  # lines, or a JSON file whose sample had no columns
            from . import _batches

            records = self.decode(kind, count, data, None)
            is_json = kind == _protocol.JSON_ROWS
            self.map_batch(_batches.of_rows(records) if is_json else _batches.of_lines(records))
        self._host.position[0] = _protocol.NOWHERE
        self._records = list

    def enter(self, tag: str, input_name: str) -> None:
        """The next records are from this input."""
        task = self._job._context.task
        if tag != task.tag:  # only python.so sends END_BATCH
            self._map_held_rows()
        self._plan.enter(tag)
        self._has_several_inputs |= task.input_name not in ("", input_name)
        task.tag, task.input_name = tag, input_name
        self._decode_errors = "strict"

    def _map_decoded(self, records: Any, decode: Callable[[], list[Any]]) -> None:
        if self._job._context.task.tag in self._converted_tags and (records := list(records)):
            self._converted_tags.remove(self._job._context.task.tag)
            map_all = functools.partial(self.map, records, decode)
            _converted_input.map_watched(self._plan.method, records, map_all)
        else:
            self.map(records, decode)

    def _map_held_rows(self) -> None:
        if self._batcher is not None:
            self._batcher.flush()
        if self._window is not None:
            self._window.drain()

    def place(self) -> str:
        """What the job is working on, for a message. Empty if nothing."""
        if (mapper := self._batcher or self._window) is not None and mapper.place:
            return mapper.place
        index = self._host.position[0]
        if index == _protocol.IN_COMBINE and self._output.combining:
            return "the key " + _values.brief(self._output.combining[0])
        if index < 0 or index >= len(records := self._records()):
            return ""
        what = "item" if self._reads_items() else "row" if self._plan.reads_rows else "line"
        return f"the {'key' if self._has_keys else what} {_values.brief(records[index])}"

    def _reads_items(self) -> bool:
        return self._job._context.task.tag in self._host.item_tags

    def open_output(self, target: int, is_json: bool = False) -> None:
        self._target = target
        is_join = self._plan.method == "join"
        if self._host.is_plugin and (target == _protocol.TO_SHUFFLE or not self._is_map):
            facts = self._named_reduce, self._job.schema, self._plan.key, self._host.writes_items
            self._host.send(_protocol.PLAN, (_native_plan.describe(type(self._job), *facts),))
        # python.so refuses this itself, unless the join is a broadcast.
        if is_join and self._is_map and target != _protocol.TO_SHUFFLE and not self._host.is_plugin:
            raise Fatal("a join needs reduce tasks: leave out -r 0")
        if target == _protocol.TO_SHUFFLE:
            self._open_shuffle()
            self._output.watch_tuples(self._job)
        elif target == _protocol.TO_ROWS:
            from . import _types
            from ._rows import ItemRows, RowOutput

            takes_batches = self._is_map and self._plan.method == "map_batch"
            kind = ItemRows if self._host.writes_items else RowOutput
            watches_keys = is_json or kind is ItemRows
            self._output = kind(self._host, self._job.schema, takes_batches, watches_keys)
            self._output.lookup_types = self._job._context.lookup_types
            if (is_join or not self._is_map) and self._job.schema is None:
                self._output.input = _types.reduce_hints(self.input)
        elif self._host.writes_items:
            self._output = _items.ItemOutput(self._host)
        else:
            self._output = TextOutput(self._host, target == _protocol.TO_JSON_LINES, self._job)
        if self._named_reduce is not None and not self._is_map:
            is_tsv = target == _protocol.TO_TSV
            has_fields = is_tsv or (target == _protocol.TO_ROWS and bool(self._job.schema))
            self._fold_results = FoldResults(
                self._job, self._named_reduce, has_fields, not is_tsv, self._plan.key or ()
            )
            self._fold_results.writes_items = bool(self._host.writes_items)

    def _open_shuffle(self) -> None:
        fold = self._fold
        if self._plan.key is not None:
            schema = self._job.schema if self._plan.written_fold else None
            written = [*schema] if isinstance(schema, dict) else getattr(schema, "names", [])
            self._value_order = ValueOrder(self._job, self._plan.key, written)
        if getattr(self._job, "combine", None) is not None:
            self._output = Combiner(self._host, fold, self._method("combine"))
            return
        self._output = collector(self._host, fold)
        self._output.group_parts = self._plan.ordering.group_parts
        if fold is not None and self._plan.key is not None:
            from ._batch_folder import BatchFolder

            self._folder = BatchFolder(self._host, self._output, fold, self._plan.key)

    def finish(self) -> None:
        self._map_held_rows()
        if self._window is not None:
            self._window.finish()
        if (skipper := self._skipper or self._batcher) is not None:
            from ._skipping import explain_later_attempt

            explain_later_attempt(skipper.traces)
        for name in (name for name, has_any in self._has_values.items() if not has_any):
            warn("item-column-absent", name)
        # They refer to this object, which would keep the job's files open.
        self._batcher = self._window = None
        self._host.position[0] = _protocol.NOWHERE
        if self._has_several_inputs and self._is_map:
            self._job._context.task._misuse = "input-name-in-finish"
        if self._plan.method == "keep":
            for result in self._final_results():
                raise Fatal(
                    f"finish() yields {_values.brief(result)}, but a job with keep() writes only "
                    "rows of its input: use map() instead"
                )
            return
        if self._is_map and self._plan.method == "map_batch":
            for batch in self._each_batch(_calls.finished(self._job.finish())):
                self._write_batch(batch, None)
        elif self._is_map != (self._plan.method == "join"):  # a join finishes in its reduce
            self._output.add(self._final_results())
        elif hook := self._plan.ordering.hook:
            self._output.add(self._final_results(hook))
        if self._fold_results is not None:
            self._output.add(self._fold_results.finish())
        self._output.flush()

    def _final_results(self, name: str = "finish") -> Iterable[Any]:
        return self._method(name).checked(_calls.finished(getattr(self._job, name)()))

    def _started_skipper(self) -> Skipper:
        if self._skipper is None:
            from ._skipping import Skipper

            methods = [self._plan.method, "finish"] if self._is_map else ["reduce"]
            if not self._is_map and (hook := self._plan.ordering.hook):
                methods.append(hook)
            if self._plan.method == "join":
                of_reduce = ["join", "left_only", "right_only", "finish"]
                methods = ["keep_left", "keep_right"] if self._is_map else of_reduce
            self._skipper = Skipper(self._job, self._host, methods)
        return self._skipper

    def _method(self, name: str) -> _calls.Method:
        """Looked up again for each message, because a job may replace a method of its object."""
        is_text = self._target == _protocol.TO_TSV
        needs_pairs = self._target == _protocol.TO_SHUFFLE
        return _calls.Method(self._job, name, needs_pairs, not (is_text or needs_pairs))

    # ---- map ----

    def decode(self, kind: int, count: int, data: memoryview, columns: list[str] | None) -> Any:
        """The records of a message."""
        if kind == _protocol.BATCH:
            from . import _arrow

            batch = _arrow.read(data)
            self._note_input(batch.field)
            return _arrow.rows(batch, columns)
        if self._reads_items():
            from .._api._signing import source_of

            source = source_of(self._job._context.task.input_name)
            lines = data if kind == _protocol.LINES else b"\n".join(_views(count, data))
            return _items.decode(lines, source)
        try:
            return self._decode_text(kind, count, data, self._decode_errors)
        except UnicodeDecodeError:
            warn("surrogates")
            print(f"{self._job._context.task.input_name} is not UTF-8", file=sys.stderr)
            self._decode_errors = "surrogateescape"
        return self._decode_text(kind, count, data, self._decode_errors)

    def _decode_text(self, kind: int, count: int, data: memoryview, errors: str) -> Any:
        if kind == _protocol.LINES and self._job._context.task.input_name.startswith("range://"):
            return list(map(int, bytes(data).split(b"\n")))
        if kind != _protocol.JSON_ROWS and not self._job.text:
            return _binary_records(kind, count, data)
        if kind == _protocol.RECORDS:
            return [str(each, "utf-8", errors) for each in _views(count, data)]
        text = str(data, "utf-8", errors if kind == _protocol.LINES else "surrogateescape")
        return text.split("\n") if kind == _protocol.LINES else self._json_rows(text, count > 0)

    def _note_input(self, table: Field) -> None:
        """A column of the output may take the type of the input's column."""
        if self._plan.method != "keep":
            from . import _arrow

            self.input = _arrow.chosen(table, self._plan.columns)
            if self._target == _protocol.TO_ROWS and self._plan.method != "join":
                self._output.input = self.input

    def _json_rows(self, text: str, may_round: bool) -> Any:
        """The engine has checked the outermost object of each row, but not the nested values."""
        floats = self._floats if may_round and not self._floats.rounded else None
        try:
            rows = json.loads(f"[{text}]", strict=False, parse_float=floats)
        except (ValueError, RecursionError):
            pass
        else:
            if floats and floats.rounded:
                print(f"warning: {floats.rounded[:80]} loses digits as a float", file=sys.stderr)
                warn("rounded-fraction")
            return rows
        for self._host.position[0], line in enumerate(text.split(",\n")):  # noqa: B020
            try:
                json.loads(f"[{line}]", strict=False)
            except (ValueError, RecursionError) as error:
                why = getattr(error, "msg", error)
                raise BadRecord(f"the row is not valid JSON: {why}") from None
        raise AssertionError("a list of valid rows is valid")

    def map(self, records: Any, decode: Callable[[], list[Any]] | None = None) -> None:
        """`decode` gives the records anew. Without it, `records` must be a list."""
        decode = self._records = decode or records.copy
        position, name = self._host.position, self._plan.method
        if self._job.columns is not None and self._reads_items():
            records, decode = self._selected(records), lambda: self._selected(self._records())
        if name == "map" and self._plan.calls is None and not self._host.may_skip():
            self._output.add(self._method("map").for_records(position, records))
            self._mapped += position[0] + 1
            return
        records = list(records)

        def guarded(keep: Any) -> Any:
            if keep is None or not self._host.may_skip():
                return keep
            return self._started_skipper().guard(keep, records, self._records)

        if self._plan.calls is not None:
            self._started_window().add(records)
            if name == "keep":  # the engine needs the verdicts before it passes further rows
                self._map_held_rows()
                self._send_kept(any, self._verdicts)
                self._verdicts.clear()
        elif name == "join":
            from . import _join

            tag = self._job._context.task.tag
            keep = guarded(getattr(self._job, "keep_" + tag, None))
            rows = collector(self._host, None)
            rows.add(_join.rows_as_pairs(self._job, tag, keep, self._plan.table, records, position))
            rows.flush()
        elif name == "keep":
            self._send_kept(guarded(self._job.keep), records)
        else:
            call = self._method("map").call
            self._output.add(self._started_skipper().results(call, records, decode))
        self._mapped += len(records)

    def _selected(self, items: list[Any]) -> list[Any]:
        """The job's `columns` of each item."""
        if tuple in map(type, items):
            if why := _items.why_no_tuples(type(self._job).__name__, self._plan.table):
                raise Fatal(why)
        position, select = self._host.position, self._plan.table.select
        current = position[0]
        rows = [select(_items.row_of(item)) for position[0], item in enumerate(items)]
        position[0] = current
        for name in self._plan.columns or ():
            self._has_values[name] = self._has_values.get(name) or any(
                row[name] is not None for row in rows
            )
        return rows

    def _started_window(self) -> Window:
        if self._window is None:
            from ._window import Window

            assert self._plan.calls is not None
            common = self._job, self._host, self._plan.method, self._plan.calls
            if self._plan.method == "map_batch":
                from ._batch_window import BatchWindow

                self._window = BatchWindow(*common, self._each_batch, self._write_batches)
            elif self._plan.method == "keep":
                self._window = Window(*common, _calls.as_results, self._verdicts.append)
            else:
                self._window = Window(*common, self._method("map").checked, self._output.add)
            if self._target == _protocol.TO_ROWS and self._plan.method != "keep":
                self._window.check_with(self._output.check)
        return self._window

    def _send_kept(self, keep: Callable[[Any], Any], records: list[Any]) -> None:
        position, kept = self._host.position, bytearray((len(records) + 7) // 8)
        unusual = []
        for index, row in enumerate(records):
            position[0] = index
            verdict = keep(row)
            if verdict:
                kept[index >> 3] |= 1 << (index & 7)
                if verdict is not True:
                    unusual.append(verdict)
        if unusual:
            position[0] = _protocol.NOWHERE
            _calls.check_verdicts(unusual)
        self._host.send(_protocol.KEEP, (kept,))

    def _map_message(self, data: memoryview) -> None:
        if self._reader is None:
            from ._batch_messages import BatchReader

            self._reader = BatchReader()
        # Rows that wait for their batch to fill must outlive the request.
        is_copied = self._plan.calls is not None or self._started_batcher().size > 0
        request = self._reader.buffer_of(bytes(data) if is_copied else self._host.lend(data))
        batch, table = self._reader.read(request, self._plan.columns)
        if table is not None:
            self._note_input(table)
        if is_copied or not self._host.is_plugin or len(batch) <= _protocol.BATCH_ROWS:
            return self.map_batch(batch, request if self._host.is_plugin else None)
        add = functools.partial(self._started_batcher().add_slices, batch, request)
        self._folder.gather(add) if self._folder else add()
        self._mapped += len(batch)

    def map_batch(self, batch: Any, request: Any = None) -> None:
        """`request`: as for _arrow.write()."""
        if self._plan.calls is None:
            self._started_batcher().add(batch, request)
        else:
            from ._batcher import Cutter

            self._largest_batch = max(self._largest_batch, Cutter(self._job).size or len(batch))
            self._started_window().add(batch)
        self._mapped += len(batch)

    def _started_batcher(self) -> Batcher:
        if self._batcher is None:
            from ._batcher import Batcher

            check = self._folder.check if self._folder else lambda batch: None
            self._batcher = Batcher(
                self._job, self._host, self._results_of, self._write_batch, check
            )
        return self._batcher

    def _results_of(self, batch: Any) -> Iterator[Any]:
        self._largest_batch = max(self._largest_batch, len(batch))
        return self._each_batch(self._job.map_batch(batch))

    def _each_batch(self, result: Any) -> Iterator[Any]:
        from . import _batches

        if type(result) is types.GeneratorType:
            result = self._method("map_batch").checked(result)
        hints = self._output.types_for_frames() if self._target == _protocol.TO_ROWS else self.input
        return _batches.each_batch(result, self._largest_batch, hints)

    def _write_batches(self, batches: list[Any]) -> None:
        for batch in batches:
            self._write_batch(batch, None)

    def _write_batch(self, batch: Any, request: Any) -> None:
        output = self._output
        if self._value_order is not None and len(batch) > 0:
            batch = self._value_order.arrange(batch)
        if self._folder is not None:
            return self._folder.add(batch, request)
        from . import _batches

        if isinstance(output, Collector):
            output.add(_batches.pairs(batch, self._plan.key or ()))
        elif isinstance(output, TextOutput):
            names, rows = batch.schema.names, zip(*map(_batches.python_values, batch.columns))
            output.add((dict(zip(names, row)) for row in rows) if output.is_json else rows)
        else:
            output.add_batch(batch, request)

    # ---- reduce ----

    def _reduce(self, data: memoryview, is_open: bool, key_length: int) -> None:
        """`data` has keys and lists of values in turn. A group comes alone if it is open, or if it
        may be skipped."""
        groups, host = _codec.decode_all(data), self._host
        keys = groups[::2]
        if self._plan.ordering.group_parts:
            keys = [key[0] for key in keys]
        self._records = keys.copy
        values: list[Any] = groups[1::2]
        if is_open:
            group = _calls.OpenGroup(values[0], host.more_values)
            values = [_flatten(group)]
        if self._fold_results is not None:
            self._output.add(self._fold_results.of_groups(keys, values, host, key_length))
        else:
            method = self._method("reduce")
            self._write_results(
                lambda groups: method.for_keys(keys, groups, host.position),
                values,
                None if is_open else lambda: _codec.decode_all(data)[1::2],
            )
        if is_open:
            group.skip_rest()

    def join(self, decode: Callable[[], list[Any]], is_whole_group: bool = False) -> None:
        """`decode` gives the rows for _join.results()."""
        from . import _join

        self._has_keys, self._records = True, lambda: _join.keys_of_calls(self._plan.tags, decode())
        self._write_results(
            lambda rows: _join.results(self._job, self._plan.tags, rows, self._host.position),
            decode(),
            decode if is_whole_group else None,
        )
        self._has_keys = not self._is_map

    def _write_results(self, call: Any, given: list[Any], decode: Any) -> None:
        """Writes call(given). `decode` gives its argument anew, and is None for part of a group."""
        may_skip = self._host.may_skip()
        try:
            if may_skip and decode:
                self._output.add(self._started_skipper().results(call, [given], lambda: [decode()]))
            else:
                self._output.add(call(given))
        except Exception as error:
            _calls.explain(error)
            if may_skip and not decode:
                from ._skipping import warn_of_restart

                warn_of_restart("the key has too many values to hold for a second call")
            raise
