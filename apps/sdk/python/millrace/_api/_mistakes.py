"""Checks a class before any task runs: rejects one that cannot work, and warns of likely mistakes.

Most of these mistakes are habits from mrjob, Beam, Spark, Ray and Hadoop. _task/_calls.py finds the
mistakes that show only at run time.
"""

from __future__ import annotations

import contextlib
import io
import sys
import types

from . import _code
from ._call_limits import Calls, is_async
from ._folds import Count, Fold, Query
from ._job import Job, declared_format
from ._ordering import First, hooks_of
from ._warnings import warn

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Sequence
    from typing import Any

_ARGUMENTS = {
    "setup": (),
    "map": ("record",),
    "keep": ("row",),
    "map_batch": ("batch",),
    "combine": ("key", "values"),
    "reduce": ("key", "values"),
    "finish": (),
}
_SOURCES = ("map", "keep", "map_batch")
_DATA = ("columns", "schema", "text")
# Other frameworks' names for our members, in lower case and without underscores.
_OTHER_NAMES = {
    "setup": "init mapperinit reducerinit combinerinit startbundle open configure initialize",
    "map": "mapper process flatmap mapfn mappartitions call",
    "keep": "filter where",
    "map_batch": "mapbatches processbatch",
    "combine": "combiner combinefn",
    "reduce": "reducer reducefn reducebykey aggregate",
    "finish": "mapperfinal finishbundle teardown cleanup close finalize flush",
    "columns": "cols usecols fields inputcolumns",
    "schema": "outputschema",
}
_MEANT = {name: ours for ours, names in _OTHER_NAMES.items() for name in names.split()}
_EVERYDAY_NAMES = "open", "close", "flush", "configure", "fields"  # any class may have these
_NO_COUNTERPART = {
    "reducerfinal": "For a method that runs after the last key, add @millrace.after_reduce",
    "combinerfinal": "No method runs after the last key",
    "steps": "A job has one step: give make() a list of classes",
    "sortvalues": "Add what they sort by to the key, and write group_by = millrace.First(1)",
    "groupby": "Write group_by = millrace.First(1)",
    "totalorder": "Write partition = millrace.TotalOrder",
    "partitioner": "The hash of a key chooses its part, or partition = millrace.TotalOrder",
    "reducers": "It is an option: make(…, reducers=N), or --reducers",
    "inputformat": "It is an option: make(…, input_format=…), or --input-format",
    "outputformat": "It is an option: make(…, output_format=…), or --output-format",
}
_CALL_SETTINGS = (
    "calls concurrency maxconcurrency maxconcurrent maxinflight parallelism ratelimit rate rps rpm "
    "qps persecond perminute requestspersecond requestsperminute callspersecond retry retries "
    "maxretries retryon retryexceptions backoff timeout"
).split()
_MUTATORS = ("append", "extend", "add", "update", "insert", "write")
_CHANGERS = {*_MUTATORS, "setdefault", "pop", "remove", "discard"}
_CONTAINERS = (list, set, dict)
# Names through which a method can add counters or files to the job's result.
_OUTPUT_FOLDERS = {"mapreduce_task_output_dir", "mapred_work_output_dir"}
_EFFECTS = {"count", "stderr", *_OUTPUT_FOLDERS}
_CONSTANTS = (type(None), int, float, str, bytes, tuple, frozenset, types.ModuleType)


def check(job: type[Job], is_instantiated: bool = False) -> None:
    """Raises TypeError. `is_instantiated`: one object, made by the caller, runs the whole job."""
    members = _members(job)
    called = {"setup", "finish", "reduce"}
    called.update(["map"] if "map" in members else _SOURCES)
    called.update(["combine"] if members.get("reduce") is not None else [])
    for problem in _problems(members, called, is_instantiated):
        raise TypeError(f"{job.__name__}.{problem}")
    for suspicion in _suspicions(job, members, called, is_instantiated):
        warn("class-mistake", job.__name__, suspicion)
    for name, problem in _ignored_members(job, members, called):
        if name in _EVERYDAY_NAMES:
            warn("member-unused", job.__name__, problem)
        else:
            warn("class-mistake", job.__name__, problem)


def _members(job: type) -> dict[str, Any]:
    owners = [each for each in reversed(job.__mro__) if not _is_ours(each)]
    return {name: member for owner in owners for name, member in vars(owner).items()}


def _globals_of(cls: type) -> dict[str, Any]:
    """A class made by exec() may have no module. The globals of sys are a harmless fallback."""
    return vars(sys.modules.get(cls.__module__, sys))


def reads_itself(job: type, name: str) -> bool:
    """Whether the class reads this attribute, which then may have a meaning of its own."""
    itself = {"self", "cls"}
    return any(_receivers(code, name) & itself for code in _codes(_members(job).values()))


def reads_as_text(job: type, name: str) -> bool:
    """Whether the class may call param(name), also with a name that it computes."""
    codes = _codes([*_members(job).values(), *_globals_of(job).values()])
    return any(
        (step.name, step.argument) == ("LOAD_ATTR", "param")
        and (following.name != "LOAD_CONST" or following.argument == name)
        for steps in map(_code.steps, codes)
        for step, following in zip(steps, steps[1:])
    )


def tasks_without_records(job: type[Job]) -> str:
    """Which tasks without records have an effect, and so need Python: "all", "first" or "none"."""
    members = _members(job)
    variables = {**_globals_of(job), **members}
    words = _reachable_words([members.get("setup"), members.get("__init__")], variables)
    has_hook = job.finish is not Job.finish or hooks_of(job)
    if has_hook or not _EFFECTS.isdisjoint(words):
        return "all"
    return "none" if job.schema is None else "first"  # an output without rows has these columns


class SharedState:
    """The variables through which a call of these methods may affect later results. The name of an
    attribute begins with "self.". `is_deep`: also follows the functions of the job's module."""

    def __init__(
        self, job: type[Job], of_object: dict[str, Any], methods: Sequence[str], is_deep: bool
    ) -> None:
        members = {name: each for name, each in _members(job).items() if not _is_once(each)}
        self._job, self._of_object, self._globals = job, of_object, _globals_of(job)
        own = {
            name: each
            for name, each in self._globals.items()
            if is_deep and type(each) is types.FunctionType and each.__globals__ is self._globals
        }
        own.update(members)
        called = [name for name in methods if name != "finish" and name in members]
        words = _reachable_words([members[name] for name in called], own)
        codes = list(_codes(map(own.get, words.union(called))))

        def attributes(action: str) -> set[str]:
            return {"self." + name for e in called for name in _attributes(members, e, action)}

        self.assigned = sorted(attributes("STORE_ATTR").union(*map(_changed_globals, codes)))
        used = attributes("LOAD_ATTR").union(*map(_read_globals, codes))
        logs = {name for name in used if _is_log(self.value(name))}
        self.used = sorted(used - logs)
        self.changes_items = not _CHANGERS.isdisjoint(words) or any(
            _code.has(each, "STORE_SUBSCR") for each in codes
        )
        self.unseen = ""  # describes state whose changes no comparison would show
        finish = _code.code_of(members.get("finish")) if "finish" in methods else None
        if finish and (_has_results(finish) or "count" in _reachable_words([own["finish"]], own)):
            self.unseen = "finish() may report what the calls have gathered"
        elif is_deep and _OUTPUT_FOLDERS & _reachable_words(list(members.values()), own):
            self.unseen = "the job writes output files itself"
        elif filled := attributes("change") - attributes("STORE_ATTR") - logs:
            self.unseen = f"the job changes {min(filled)}"
        elif any(_code.code_of(members[name]) is None for name in called):
            self.unseen = "the job's method is an object, which may have state"

    def value(self, name: str) -> Any:
        """Runs no property, and loads no lookup."""
        owner, _, name = name.rpartition(".")
        if not owner:
            return self._globals.get(name)
        return self._of_object.get(name, getattr(self._job, name, None))


def _is_log(value: object) -> bool:
    """A new attempt would not undo what was appended to a file."""
    return isinstance(value, io.IOBase) and getattr(value, "mode", "") in ("a", "ab")


def _reachable_words(members: list[Any], variables: dict[str, Any]) -> set[Any]:
    """The names and constants in these functions, and in the `variables` that they refer to."""
    names: set[Any] = set()
    while members:
        found = {name for code in _codes(members) for name in _words_of(code)} - names
        names |= found
        members = [variables[name] for name in found & variables.keys()]
    return names


def may_keep_state(job: type[Job], methods: Iterable[str]) -> bool:
    """Whether a call of these methods may pass state to a later call. False if they only read
    lookups, and immutable members and variables."""
    members = {name: each for owner in reversed(job.__mro__) for name, each in vars(owner).items()}
    variables = _globals_of(job)
    for method in methods:
        if _attributes(members, method, "change"):
            return True
        used = [members.get(name, []) for name in _attributes(members, method, "LOAD_ATTR")]
        for code in _codes([members.get(method)]):
            if _changed_globals(code) or _passes_self(code):
                return True
            used += [variables.get(name) for name in _read_globals(code)]
        if not all(callable(e) or isinstance(e, _CONSTANTS) or _is_ours(type(e)) for e in used):
            return True
    return False


def _words_of(code: types.CodeType) -> Iterator[Any]:
    yield from code.co_names
    for each in code.co_consts:
        yield from each if isinstance(each, (tuple, frozenset)) else [each]


def _is_ours(owner: type) -> bool:
    return owner is object or str(owner.__module__).partition(".")[0] == "millrace"


def _is_once(member: object) -> bool:
    return _is_ours(type(member)) and hasattr(member, "__wrapped__")


def _problems(members: dict[str, Any], called: set[str], is_instantiated: bool) -> Iterator[str]:
    for name in _ARGUMENTS:
        if name in called and members.get(name) is not None:
            yield from _method_problems(name, members[name])
    if not is_instantiated and not _accepts(members.get("__init__"), 0):
        yield (
            "__init__() needs arguments, but each task creates its own object without any: "
            "use attributes of the class, or params= and self.param()"
        )


def _suspicions(
    job: type[Job], members: dict[str, Any], called: set[str], is_instantiated: bool
) -> Iterator[str]:
    for name in sorted(called - {"setup"}):
        if _is_once(members.get(name)):
            yield f"{name}() has @once, so later calls get the result of the first: remove @once"
    if "keep" in called and isinstance(members.get("keep"), types.FunctionType):
        yield from _keep_problems(members["keep"].__code__)
    if "map_batch" in called and isinstance(members.get("map_batch"), types.FunctionType):
        yield from _batch_problems(members["map_batch"].__code__, job.finish is not Job.finish)
    if members.get("combine") is Count and members.get("reduce") is Count:
        yield "reduce counts the results of combine: remove combine"
    yield from _setting_problems(job, members, called)
    if not is_instantiated:
        yield from _state_between_tasks(members)


def _setting_problems(job: type[Job], members: dict[str, Any], called: set[str]) -> Iterator[str]:
    size = members.get("batch_size") if "map_batch" in called & members.keys() else None
    is_valid = size is None or (type(size) is int and size > 0)
    if not is_valid and not _may_be_read(job, job, "batch_size"):
        yield f"batch_size is {size!r}, but must be a positive number of rows"


# ---- the form of a method


def _method_problems(name: str, member: Any) -> Iterator[str]:
    form = f"def {name}({', '.join(('self', *_ARGUMENTS[name]))})"
    is_reduce = name in ("reduce", "combine")
    if is_reduce:
        form += ", which gets all values of a key and yields pairs, or millrace.Sum, Min or Max"
    if isinstance(member, type) and issubclass(member, Fold):
        yield f"{name} is the class {member.__name__}: add its arguments in parentheses"
    if name != "reduce" and (
        isinstance(member, Query) or (isinstance(member, Fold) and not member.shuffles_values)
    ):
        yield f"{name} is {member!r}, which needs all values of a key: assign it to reduce"
    is_callable = callable(member) or hasattr(type(member), "__get__")
    if not is_callable or (isinstance(member, Fold) and not is_reduce):
        yield f"{name} is {member!r}, but must be a method: {form}"
    if isinstance(member, types.BuiltinFunctionType) and is_reduce:
        yield f"{name} is the function {member.__name__}(), but must be a method: {form}"
    if not _accepts(member, len(_ARGUMENTS[name])):
        import inspect

        found = inspect.signature(getattr(member, "__func__", member), follow_wrapped=False)
        yield f"{name} has the parameters {found}, but must be {form}"
    function = getattr(member, "__func__", member)
    if not isinstance(function, types.FunctionType) and not _is_once(member):
        return
    # Any other decorator may turn a coroutine or a generator into a result.
    code = getattr(function, "__code__", None) or _code.code_of(function)
    if code is None:
        return
    if code.co_flags & _code.ASYNC and is_reduce:
        yield f"{name}() is async, but nothing awaits it: make its calls in map() of a second job"
    if code.co_flags & _code.YIELDS and name == "setup":
        yield "setup() yields, so its body would never run: yield from map() or finish() instead"
    if code.co_flags & _code.YIELDS and name == "keep":
        yield "keep() yields, and a generator is always true: return True or False"


def _accepts(member: object, count: int) -> bool:
    """Whether the method accepts `count` arguments; True if that is unknown."""
    function = getattr(member, "__func__", member)
    if not isinstance(function, types.FunctionType) or isinstance(member, types.MethodType):
        return True
    count += not isinstance(member, staticmethod)
    code = function.__code__
    return (
        count >= code.co_argcount - len(function.__defaults__ or ())
        and (count <= code.co_argcount or bool(code.co_flags & _code.VARIADIC))
        and code.co_kwonlyargcount == len(function.__kwdefaults__ or ())
    )


def _keep_problems(code: types.CodeType) -> Iterator[str]:
    if _code.has(code, "RETURN_VALUE") and not _code.returns_a_value(code):
        yield "keep() never returns anything, so no row stays: return True or False"
    if code.co_argcount > 0:
        for column in _unread_changes(code, code.co_varnames[code.co_argcount - 1]):
            yield (
                f"keep() changes the column {column!r}, but a row stays as it is in the input: "
                "use map(), and yield the changed row"
            )


def _batch_problems(code: types.CodeType, has_finish: bool) -> Iterator[str]:
    steps = _code.steps(code)
    has_effect = has_finish or code.co_flags & _code.YIELDS or _code.returns_a_value(code)
    for last, keywords, use in zip(steps, steps[1:], steps[3:]):  # the call precedes `use`
        names = keywords.argument if isinstance(keywords.argument, tuple) else ()
        if names[-1:] != ("inplace",) or last.argument is not True:
            has_effect |= use.name == "POP_TOP"  # a call as a statement, such as an upload
        elif use.name != "POP_TOP" and "to_pandas" in code.co_names:
            yield "map_batch() uses the result of inplace=True, which is None: remove inplace=True"
    if not has_effect and _code.has(code, "STORE_FAST") and not _code.has(code, "RAISE_VARARGS"):
        yield "map_batch() never returns anything, so no row is written: return the changed batch"


def _unread_changes(code: types.CodeType, row: str) -> list[Any]:
    """The columns that a function assigns or deletes, and does not look at afterwards."""
    steps = _code.steps(code)
    if row in code.co_cellvars or any(step.stores(row) for step in steps):
        return []
    changed: list[Any] = []
    for index, step in enumerate(steps):
        if not step.loads(row) or steps[index + 1].name == "RETURN_VALUE":
            continue
        index += (steps[index + 1].name, steps[index + 1].argument) == ("LOAD_ATTR", "get")
        column, action = steps[index + 1 : index + 3]
        if column.name != "LOAD_CONST":  # any column may be read
            changed.clear()
        elif action.name in ("STORE_SUBSCR", "DELETE_SUBSCR", "COPY"):  # the last is for +=
            changed.append(column.argument)
        elif action.name.startswith("BINARY_") or steps[index].name == "LOAD_ATTR":
            changed = [each for each in changed if each != column.argument]
        else:
            changed.clear()
    return changed


# ---- members that nothing uses


def _ignored_members(
    job: type[Job], members: dict[str, Any], called: set[str]
) -> Iterator[tuple[str, str]]:
    suspects = []
    for owner in job.__mro__:
        if _is_ours(owner) or not (issubclass(owner, Job) or owner.__module__ == job.__module__):
            continue  # a class of a library may have methods that the job does not need
        for name, member in vars(owner).items():
            if members[name] is member and (advice := _advice(name, member, members, called)):
                suspects.append((owner, name, f"{name} is never used. {advice}"))
    suspects = [each for each in suspects if each[1] not in hooks_of(job)]
    for name in ("columns", "reduce"):
        if name not in members and any(
            name in _attributes(members, method, "STORE_ATTR") for method in ("__init__", "setup")
        ):
            problem = f"{name} is assigned in a method, which is too late: assign it in the class"
            suspects.append((job, name, problem))
    for owner, name, problem in suspects:
        others = [member for other, member in members.items() if other != name]
        if isinstance(query := members.get("reduce"), Query):
            others += query.method, query.by
        member = members.get(name)
        is_alias = callable(member) and any(each is member for each in others)
        if not is_alias and not _may_be_read(job, owner, name):
            yield name, problem


def _advice(name: str, member: object, members: dict[str, Any], called: set[str]) -> str | None:
    """Advice for an unused member whose name suggests that Millrace should use it, or None."""
    has_source = any(each in members for each in _SOURCES)
    if name in _ARGUMENTS:
        if name in called or member is None or (name == "combine" and "reduce" in members):
            return None
        if name == "combine":
            return "It prepares pairs for reduce(), which the job lacks: add reduce = combine"
        return "A job has only one of map(), keep() and map_batch()"
    if name == "key" and member and "map" not in members and "reduce" not in members:
        return "It names the key for a reduce, which the job lacks"
    if name in vars(Job) or (name.startswith("_") and name != "__call__"):
        return None
    if name == "input_format" and declared_format(member):
        return None
    plain = name.lower().replace("_", "")
    if type(member) in (Calls, First):
        return None
    has_calls = Calls in map(type, members.values())
    if plain in _CALL_SETTINGS and (has_calls or any(is_async(members.get(e)) for e in _SOURCES)):
        return "Write calls = millrace.Calls(concurrency=…, per_second=…, retry_on=…)"
    if plain in _NO_COUNTERPART and (plain != "steps" or callable(member)):
        return _NO_COUNTERPART[plain]
    import difflib

    ours = {each.replace("_", ""): each for each in (*_ARGUMENTS, *_DATA)}
    similar = difflib.get_close_matches(plain, ours, n=1, cutoff=0.8)
    meant = _MEANT.get(plain) or (ours[similar[0]] if similar else None)
    if meant is None or meant in members or not _could_be(meant, member):
        return None
    if meant == "keep" and has_source:
        return "Leave out rows in map(), or use keep() instead of it"
    if meant in _SOURCES and has_source:
        return None
    return f"Did you mean {meant}{'()' if meant in _ARGUMENTS else ''}?"


def _could_be(name: str, member: object) -> bool:
    if name == "text":
        return member is False
    if name == "schema":
        return isinstance(member, dict) or hasattr(member, "names")
    if name == "columns":
        return isinstance(member, (str, list, tuple, dict))
    return isinstance(member, (Fold, Query)) or _code.code_of(member) is not None


def _may_be_read(job: type, owner: type, name: str) -> bool:
    """Whether the class, a related one, or the program around it may read an attribute."""
    family = {each for each in (*job.__mro__, *_subclasses(owner)) if not _is_ours(each)}
    itself = _code.code_of(vars(owner).get(name))
    for code in _codes(member for each in family for member in vars(each).values()):
        if code is itself:
            continue
        if name in code.co_consts or _passes_self(code):
            return True
        if _receivers(code, name) or _receivers(code, "__dict__"):
            return True
    namespaces = [_globals_of(each) for each in family]
    outside = list(_codes(member for each in namespaces for member in list(each.values())))
    frame: types.FrameType | None = sys._getframe()
    while frame is not None:
        if frame.f_globals.get("__name__") in {each.__module__ for each in family}:
            outside += _code.with_inner(frame.f_code)
        frame = frame.f_back
    return any(_receivers(code, name) - {"self", "cls"} for code in outside if code is not itself)


def _passes_self(code: types.CodeType) -> bool:
    """Whether other code gets the object, such as getattr() or a function of a library."""
    steps = _code.steps(code)
    harmless = "LOAD_ATTR", "STORE_ATTR", "DELETE_ATTR", "COPY", "BUILD_TUPLE"
    return any(
        (step.loads("self") or step.loads("cls")) and following.name not in harmless
        for step, following in zip(steps, steps[1:])
    )


def _subclasses(owner: type) -> list[type]:
    direct: list[type] = owner.__subclasses__()
    return direct + [each for child in direct for each in _subclasses(child)]


def _codes(members: Iterable[Any]) -> Iterator[types.CodeType]:
    """Looks only at functions and their usual wrappers, because other objects may be proxies."""
    for member in members:
        kind = type(member)
        if kind is property:
            yield from _codes([member.fget])
        elif kind in (staticmethod, classmethod):
            yield from _codes([member.__func__])
        elif kind is types.FunctionType:
            for function in _with_wrapped(member):
                yield from _code.with_inner(function.__code__)
        elif _is_once(member) or kind.__name__ in ("_lru_cache_wrapper", "cached_property"):
            yield from _codes([getattr(member, "func", None) or member.__wrapped__])


def _with_wrapped(function: types.FunctionType) -> list[types.FunctionType]:
    """The function, and any that it may wrap as a decorator, even without functools.wraps()."""
    found = [function]
    for each in found:
        for cell in each.__closure__ or ():
            with contextlib.suppress(ValueError):  # the variable is not assigned yet
                content = cell.cell_contents
                if type(content) is types.FunctionType and content not in found:
                    found.append(content)
    return found


def _receivers(code: types.CodeType, name: str) -> set[str | None]:
    """The variables whose attribute the code reads; None stands for any other expression."""
    if name not in code.co_names:
        return set()
    steps = _code.steps(code)
    return {
        before.argument if before.name == "LOAD_FAST" else None
        for before, step in zip(steps, steps[1:])
        if step.name == "LOAD_ATTR" and step.argument == name
    }


# ---- state


def _attributes(members: dict[str, Any], method: str, action: str) -> set[str]:
    """The attributes of self to which a method, or a method that it calls, applies `action`:
    LOAD_ATTR, STORE_ATTR, or "change", which is an assignment or a call such as append()."""
    found: set[str] = set()
    pending, seen = [method], {method}
    while pending:
        for code in _codes([members.get(pending.pop())]):
            steps = _code.steps(code)
            for index, step in enumerate(steps):
                if not step.loads("self"):
                    continue
                use, following = steps[index + 1 : index + 3]
                if use.name == "COPY" and following.name == "LOAD_ATTR":  # self.total += 1
                    use = _code.Step("STORE_ATTR", following.argument)
                is_change = use.name == "STORE_ATTR" or (
                    use.name == following.name == "LOAD_ATTR" and following.argument in _MUTATORS
                )
                if use.name == "LOAD_ATTR" and any(_codes([members.get(use.argument)])):
                    pending += {use.argument} - seen
                    seen.add(use.argument)
                elif use.name == action or (action == "change" and is_change):
                    found.add(use.argument)
    return found - set(vars(Job))


def _state_between_tasks(members: dict[str, Any]) -> Iterator[str]:
    """Map and reduce tasks have separate job objects, and only map tasks call finish()."""
    reduce = _code.code_of(members.get("reduce"))
    if reduce is None:
        return

    def attributes(action: str, *methods: str) -> set[str]:
        return {name for method in methods for name in _attributes(members, method, action)}

    changed, read = attributes("change", "reduce"), attributes("LOAD_ATTR", "reduce")
    mapping = "map" if "map" in members else "map_batch"
    shared = {name for name, member in members.items() if isinstance(member, _CONTAINERS)}
    assigned = attributes("STORE_ATTR", mapping) | (attributes("change", mapping) & shared)
    mapped = _code.code_of(members.get(mapping))
    for name in sorted(_changed_globals(mapped) & _read_globals(reduce) - _changed_globals(reduce)):
        yield (
            f"reduce() reads the variable {name!r}, which {mapping}() changes, but it runs in "
            "another task: yield the value in a pair, or compute it with an earlier job"
        )
    for name in sorted(assigned & read - changed):
        yield (
            f"reduce() reads self.{name}, which {mapping}() assigns, but it runs in another task "
            "with another object: yield the value in a pair, or compute it with an earlier job"
        )
    finish = _code.code_of(members.get("finish"))
    if finish is not None and _has_results(finish):
        gathered = changed if _has_results(reduce) else changed | read
        used = attributes("LOAD_ATTR", mapping, "combine") | attributes("change", mapping)
        reported = attributes("LOAD_ATTR", "finish")
        for name in sorted(reported & gathered if reported.isdisjoint(used - read) else ()):
            if name not in used:
                yield (
                    f"finish() reads self.{name}, which reduce() fills, but only map tasks call "
                    "finish(): give the method another name, and add @millrace.after_reduce"
                )


def _read_globals(code: types.CodeType) -> set[str]:
    steps = (step for each in _code.with_inner(code) for step in _code.steps(each))
    return {step.argument for step in steps if step.name == "LOAD_GLOBAL"}


def _changed_globals(code: types.CodeType | None) -> set[str]:
    """The globals changed as in `total += 1`, `seen.append(x)` or `counts[x] += 1`."""
    steps = _code.steps(code) if code else []
    found = {step.argument for step in steps if step.name == "STORE_GLOBAL"}
    for step, second, third in zip(steps, steps[1:], steps[2:]):
        is_counted = second.name == "LOAD_FAST" and third.name == "COPY"
        is_filled = second.name == "LOAD_ATTR" and second.argument in ("append", "extend")
        if step.name == "LOAD_GLOBAL" and (is_counted or is_filled):
            found.add(step.argument)
    return found


def _has_results(code: types.CodeType) -> bool:
    return bool(code.co_flags & _code.YIELDS) or _code.returns_a_value(code)
