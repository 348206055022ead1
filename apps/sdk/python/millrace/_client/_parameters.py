"""Converts a job's parameters and settings to environment variables and options."""

from __future__ import annotations

import os
from typing import Any, Mapping

from .._api import _mistakes, _typed
from .._api._job import Job
from .._api._join import Join
from .._api._params import FalseText, param_variable, param_variables
from .._api._warnings import warn

_JOIN_PARAMETERS = "hot", "find_hot"


def typed_values(job: type[Job], given: Mapping[str, object]) -> dict[str, Any]:
    """A value of the wrong type raises TypeError, unless the job reads it as text with param()."""
    values = {}
    for name, value in given.items():
        try:
            values.update(_typed.converted(job, {name: value}))
        except TypeError:
            if not _mistakes.reads_as_text(job, name):
                raise
    return values


def environment(job: type[Job], given: Mapping[str, object]) -> dict[str, str]:
    typed = typed_values(job, given)
    texts = {
        name: parameter_text(name, value, is_typed=name in typed)
        for name, value in given.items()
        if value is not None
    }
    return {**param_variables(texts), **_typed.variables(typed)}


def warn_of_unused(job: type[Job], given: Mapping[str, object], snapshot: Any) -> None:
    """`snapshot`: None if it is unknown which code the job can reach."""
    if snapshot is None or any("MR_PARAM" in word for word in snapshot.words):
        return
    known = {*_typed.declared(job), "gpus"} if given else set()
    if issubclass(job, Join):
        known.update(_JOIN_PARAMETERS)
    names = sorted(given.keys() - known)
    named = set(map(param_variable, snapshot.words)) if names and "param" in snapshot.words else ()
    for name in names:
        if param_variable(name) not in named and not _mistakes.reads_as_text(job, name):
            advice = ". Give the attribute the type str, int, float or bool" * hasattr(job, name)
            warn("parameter-unused", repr(name), advice)


def sets_all(job: type[Job], given: Mapping[str, object], words: set[str]) -> bool:
    """Whether the job has parameters and gets a value for each, so that no unused name can be a
    misspelling. `words`: the names in the job's code."""
    declared = _typed.declared(job).keys()
    if "param" in words or any(hasattr(job, name) for name in given.keys() - declared):
        return False
    return bool(declared) and declared <= given.keys()


def without_none(job: object, given: Mapping[str, object]) -> dict[str, object]:
    """In params=, None stands for the default, unless a typed parameter can be None."""
    optional = _typed.optional(job) if isinstance(job, type) else ()
    return {name: each for name, each in given.items() if each is not None or name in optional}


def gpu_options(job: type[Job], given: Mapping[str, object]) -> list[str]:
    """Derives --gpus from the job's attribute `gpus`, if the user has not given the option."""
    gpus = typed_values(job, given).get("gpus", getattr(job, "gpus", None))
    if type(gpus) not in (int, float) or not gpus:
        return []
    if not _mistakes.reads_itself(job, "gpus"):
        return [f"--gpus={gpus}"]
    warn("own-gpus-attribute", job.__name__)
    return []


def parameter_text(name: str, value: object, is_typed: bool = False) -> str:
    if not isinstance(value, (list, tuple)):
        is_false = isinstance(value, (int, float)) and not value
        return FalseText(text_of(value)) if is_false else text_of(value)
    for item in () if is_typed else value:
        if "," in text_of(item) or isinstance(item, (list, tuple)):
            warn("ambiguous-list", repr(name), repr(item))
            break
    return ",".join(map(text_of, value))


def text_of(value: object) -> str:
    if isinstance(value, bool):
        return "true" if value else "false"
    return os.fsdecode(value) if isinstance(value, (bytes, os.PathLike)) else str(value)
