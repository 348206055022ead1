"""Calls a job's methods, rejects results that are clearly mistakes, and warns of doubtful ones.

A method's bytecode is inspected once to decide whether its calls need checks, so a typical method
has no overhead. _api/_mistakes.py has the checks that need only the class.
"""

from __future__ import annotations

import functools
import itertools
import sys
import types

from .._api import _code, _codec, _conversions, _values
from .._api._job import Fatal
from .._api._warnings import warn
from . import _results

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator
    from typing import Any

ASYNC_RESULTS = types.CoroutineType, types.AsyncGeneratorType
_TEXT_ITERATORS = frozenset(type(iter(each)) for each in ("a", "é", b"a"))
# Functions that read an iterator once, and functions that may leave items for a later loop.
_READERS = frozenset("sum min max list tuple set sorted zip next islice join Counter".split())
_PARTIAL_READERS = frozenset("next islice takewhile zip".split())
_TRUE_WORDS = frozenset("true t yes y 1 keep".split())
_FALSE_WORDS = frozenset("false f no n 0 drop".split())


class Method:
    """map(), combine(), reduce() or finish(). `needs_pairs`: its results are shuffled."""

    def __init__(self, job: Any, name: str, needs_pairs: bool, writes_rows: bool = False) -> None:
        self._name = name
        self._function = function = getattr(job, name)
        self._needs_pairs = needs_pairs
        self._writes_rows = writes_rows
        self._code = _code.code_of(function)
        self._is_plain_generator = (
            self._code is not None
            and self._code is getattr(function, "__code__", None)
            and bool(self._code.co_flags & _code.GENERATOR)
            and not _needs_watching(self._code, needs_pairs)
        )

    def call(self, *arguments: object) -> Iterable[Any]:
        return self.checked(self._function(*arguments))

    def for_records(self, position: Any, *arguments: Iterable[Any]) -> Iterator[Any]:
        """Calls the method as the built-in map() would, and flattens the results."""
        return self._for_each(self._function, position, *arguments)

    def for_keys(self, keys: list[Any], groups: list[Any], position: Any) -> Iterator[Any]:
        function, as_iterator = self.for_groups()
        return self._for_each(function, position, keys, map(as_iterator, groups))

    def _for_each(self, function: Any, position: Any, first: Any, *rest: Any) -> Iterator[Any]:
        if _codec.native and type(position) is memoryview:
            position[0], counted = -1, map(_codec.native.counter(position), first)
        else:
            counted = (each for position[0], each in enumerate(first))  # type: ignore[assignment]
        if self._is_plain_generator:
            return itertools.chain.from_iterable(map(function, counted, *rest))
        return itertools.chain.from_iterable(self._checked_calls(function, zip(counted, *rest)))

    def _checked_calls(self, function: Any, calls: Iterator[Any]) -> Iterator[Iterable[Any]]:
        """The built-in map() would take the job's StopIteration for the end of the records."""
        is_checked = function is not self._function
        for arguments in calls:
            if (results := function(*arguments)) is not None:
                yield results if type(results) is list or is_checked else self.checked(results)

    def for_groups(self) -> tuple[Callable[[Any, Any], Any], Callable[[Any], Any]]:
        """Returns two functions: the method, which takes a key and an iterator and returns an
        iterable; and the function that makes that iterator from a group's values."""
        function, code = self._function, self._code
        as_iterator: Any = iter if code is None else _iterator_for(code)
        if self._is_plain_generator:
            return function, as_iterator

        def call(key: Any, values: Any) -> Any:
            results = function(key, values)
            if type(results) is tuple and len(results) > 1 and results[0] is key:
                self._suspect(results)
            return results if type(results) is list else self.checked(results)

        return call, as_iterator

    def checked(self, results: Any) -> Iterable[Any]:
        if type(results) is types.GeneratorType:
            is_watched = _needs_watching(results.gi_code, self._needs_pairs)
            return self._watched(results) if is_watched else results
        if results is None:
            return ()
        kind = type(results)
        is_iterable = hasattr(kind, "__iter__") or hasattr(kind, "__getitem__")
        is_text = isinstance(results, (str, bytes, bytearray))
        # Text would give its characters, and a table its columns or their names.
        if not is_iterable or (is_text and len(results) > 1) or hasattr(kind, "columns"):
            if _results.is_table(results) and not self._needs_pairs:
                return (results,)
            raise self._returned(results)
        if isinstance(results, tuple) and self._is_one_result(results):
            self._suspect(results)
        elif isinstance(results, dict):  # dict.fromkeys() is the usual ordered set
            if any(self._writes_rows or each is not None for each in results.values()):
                self._suspect(results)
        elif not isinstance(results, (tuple, list)) and _results.members(results) is not None:
            self._suspect(results)
        elif kind.__name__ == "Series" and not self._needs_pairs:
            _results.warn_of_labels(results)
        # Callers read in portions, and each iter() may restart an iterator of the job's own.
        checked: Iterable[Any] = results if kind in (tuple, list) else itertools.chain(results)
        return checked

    def _is_one_result(self, items: tuple[Any, ...]) -> bool:
        """A tuple is a sequence of results, but may look like the fields of one."""
        if all(isinstance(each, (tuple, dict)) for each in items):
            return False
        if self._needs_pairs:
            return not all(isinstance(each, (tuple, list)) for each in items)
        if len(items) == 1 or all(isinstance(each, list) for each in items):
            return False
        if hasattr(items, "_fields"):
            return True
        if self._code is not None and len(items) in _returned_tuple_lengths(self._code):
            return True
        is_converted = self._code is not None and "tuple" in self._code.co_names
        return len(set(map(type, items))) > 1 and not is_converted

    def _suspect(self, results: Any) -> None:
        """Reports a tuple or dict that looks like one result."""
        if self._needs_pairs and not all(isinstance(each, (tuple, list)) for each in results):
            raise self._returned(results)
        part = "key" if isinstance(results, dict) else "item"
        warn("returned-one-result", self._name, type(results).__name__, part)

    def _returned(self, result: object) -> Fatal:
        if isinstance(result, ASYNC_RESULTS):
            return _not_awaited(self._name)
        shown = " ".join(_values.brief(result).split())
        message = (
            f"{self._name}() must yield its results, or return a list of them, but returned the "
            f"{type(result).__name__} {shown}. Write yield instead of return"
        )
        if self._name in ("reduce", "combine") and not isinstance(result, tuple):
            message += ", with the key: yield key, result"
        return Fatal(message)

    def _watched(self, generator: Any) -> Iterator[Any]:
        try:
            while True:
                item = next(generator)
                if type(generator.gi_yieldfrom) in _TEXT_ITERATORS:
                    warn("yield-from-text", self._name)
                yield item
        except StopIteration as end:
            lost = end.value
        # An empty result loses nothing, and a boolean is at most a status.
        is_empty = isinstance(lost, (int, str, bytes, tuple, list, dict, set)) and not lost
        if not (lost is None or lost is True or is_empty):
            warn("return-discarded", self._name)


def _not_awaited(method: str) -> Fatal:
    return Fatal(
        f"{method}() returned a coroutine or an async generator that nothing awaits. If a "
        "decorator hides the `async def` of map() or keep(), add calls = millrace.Calls(…)"
    )


def finished(result: Any) -> Any:
    """Runs what an async setup() or finish() has returned."""
    if not isinstance(result, ASYNC_RESULTS):
        return result
    from . import _loop

    return _loop.run(result) if isinstance(result, types.CoroutineType) else _loop.iterate(result)


@functools.lru_cache(maxsize=256)
def _needs_watching(code: types.CodeType, needs_pairs: bool) -> bool:
    """Whether a generator needs _watched(). The shuffle rejects single characters anyway."""
    delegates = _code.has(code, "GET_YIELD_FROM_ITER") or _code.has(code, "SEND")
    return _code.returns_a_value(code) or (delegates and not needs_pairs)


@functools.lru_cache(maxsize=256)
def _returned_tuple_lengths(code: types.CodeType) -> set[int]:
    """The lengths of the tuple literals that a function returns, as in `return url, title`."""
    steps = _code.steps(code)
    return {
        step.argument
        for step, following in zip(steps, steps[1:])
        if step.name == "BUILD_TUPLE" and following.name in ("RETURN_VALUE", "JUMP")
    }


# ---- the values of a group


def _iterator_for(code: types.CodeType) -> Callable[[Any], Any]:
    """Returns iter() if a function evidently uses its last parameter for one pass, perhaps in
    steps, and otherwise a function that makes a ReduceValues."""
    name = code.co_varnames[code.co_argcount - 1] if code.co_argcount else ""
    steps = _code.steps(code)
    end = next((index for index, step in enumerate(steps) if step.stores(name)), len(steps))
    uses = [index for index in range(end) if steps[index].loads(name)]
    if any(steps[index + 1].name == "CONTAINS_OP" for index in uses[:-1]):
        return functools.partial(_searched_values, name)
    if not uses or name in code.co_cellvars:
        return _watched_values
    for index in uses:
        before, following = steps[index - 1], steps[index + 1]
        is_argument = before.name in ("LOAD_GLOBAL", "LOAD_ATTR") and before.argument in _READERS
        if not is_argument and following.name not in ("GET_ITER", "GET_YIELD_FROM_ITER"):
            return _watched_values
    is_in_loop = any(steps[uses[0]].offset in loop for loop in _code.loops(code))
    if (len(uses) == 1 and not is_in_loop) or _may_stop_early(code):
        return iter
    return _watched_values


class ReduceValues(itertools.chain):  # type: ignore[type-arg]
    """An iterator that detects a second pass, which would find no values. Its base class is written
    in C, so no Python code runs for each value."""

    __slots__ = ("is_open", "readers")
    is_open: list[bool]  # is emptied at the end of the values
    readers: tuple[types.CodeType, ...]

    def __iter__(self) -> ReduceValues:
        return self._begin_pass(sys._getframe(1).f_code)

    def _begin_pass(self, reader: types.CodeType) -> ReduceValues:
        if self.is_open or not self.readers:
            if reader not in self.readers:
                self.readers += (reader,)
        elif not any(map(_may_stop_early, (reader, *self.readers))):
            warn("second-pass")
        return self

    def __repr__(self) -> str:
        """Every message that refuses this object as a key, a value or a result shows this text."""
        return "<an iterator over all values of the key: use sum(values) or list(values)>"


class SearchedReduceValues(ReduceValues):
    """Also detects a pass that follows a search with `in`. `name`: that of the parameter."""

    __slots__ = ("is_searched", "name")
    is_searched: bool
    name: str

    def __contains__(self, wanted: object) -> bool:
        self._begin_pass(sys._getframe(1).f_code)
        self.is_searched = True
        rest: Iterator[Any] = map(next, itertools.repeat(self))  # avoids __iter__()
        return wanted in rest

    def _begin_pass(self, reader: types.CodeType) -> ReduceValues:
        if self.is_searched:
            warn("values-searched", self.name, self.name, self.name)
        return super()._begin_pass(reader)


def _watched_values(values: Iterable[Any], kind: type[ReduceValues] = ReduceValues) -> Any:
    is_open = [True]
    iterator = kind(values, iter(is_open.clear, None))
    iterator.is_open, iterator.readers = is_open, ()
    return iterator


def _searched_values(name: str, values: Iterable[Any]) -> Any:
    iterator = _watched_values(values, SearchedReduceValues)
    iterator.is_searched, iterator.name = False, name
    return iterator


@functools.lru_cache(maxsize=256)
def _may_stop_early(code: types.CodeType) -> bool:
    """Whether a function may stop reading early. A second loop is then valid, even if empty."""
    names = _PARTIAL_READERS.intersection(code.co_names)
    if _code.has(code, "CALL_FUNCTION_EX"):  # zip(*values) reads all
        names -= {"zip"}
    return bool(names) or _code.has_break(code)


def explain(error: Exception) -> None:
    """Raises Fatal if the interpreter has refused an operation on a ReduceValues. Its errors name
    the operand's type only in their text."""
    _conversions.explain(error)
    if isinstance(error, (TypeError, AttributeError)) and ReduceValues.__name__ in str(error):
        raise Fatal(
            f"{error}. The second argument of reduce() and combine() is an iterator over all "
            "values of the key, not one value and not a list: use sum(values) or list(values)"
        ).with_traceback(error.__traceback__) from None


class OpenGroup:
    """The lists of values of a group that arrives in pieces."""

    def __init__(self, first: list[Any], more_values: Callable[[], tuple[Any, bool]]) -> None:
        self._first: list[Any] | None = first
        self._more_values = more_values
        self._has_more = True
        self._is_cut = False

    def __iter__(self) -> OpenGroup:
        return self

    def __next__(self) -> list[Any]:
        if self._is_cut:
            raise Fatal(
                "the values of a key were read after its reduce() had ended, when those of a large "
                "group are gone. Keep list(values) instead of the iterator"
            )
        values, self._first = self._first, None
        if values is None:
            if not self._has_more:
                raise StopIteration
            data, self._has_more = self._more_values()
            values = _codec.decode_all(data)
        return values

    def skip_rest(self) -> None:
        """reduce() need not read all values."""
        self._is_cut = self._has_more
        while self._has_more:
            _, self._has_more = self._more_values()


# ---- keep()


def as_results(verdict: Any) -> list[bool]:
    """What keep() has returned, in a form that a checkpoint can hold."""
    if verdict and verdict is not True:
        check_verdicts([verdict])
    return [bool(verdict)]


def _has_false_flag(items: Any) -> bool:
    """Whether a verdict is like (False, reason) or [True, False], also with NumPy's booleans."""
    flags = [each for each in items if type(each).__name__ in ("bool", "bool_")]
    return not all(flags) and (isinstance(items, tuple) or len(flags) == len(items))


def check_verdicts(verdicts: list[Any]) -> None:
    """Checks the truthy results of keep() other than True. Text or a match as a condition is
    idiomatic, so this warns only of values that seem to mean "no" or can never be false."""
    kinds = set(map(type, verdicts))
    if types.CoroutineType in kinds:
        raise _not_awaited("keep")
    if kinds == {str}:
        words = {each.lower() for each in verdicts if len(each) < 6}
        is_flag = max(map(len, verdicts)) < 6 and words <= _TRUE_WORDS | _FALSE_WORDS
        wrong = sorted(words & _FALSE_WORDS) if is_flag else []
    elif all(issubclass(kind, (tuple, list)) for kind in kinds):
        wrong = [each for each in verdicts if _has_false_flag(each)]
    else:
        always = {kind for kind in kinds if hasattr(kind, "__next__") or "__call__" in vars(kind)}
        wrong = [each for each in verdicts if type(each) in always] if always else []
    if wrong:
        warn("keep-not-boolean", type(wrong[0]).__name__)
