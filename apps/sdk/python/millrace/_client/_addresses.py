"""Removes from libraries' objects what would give each run a new recipe, such as addresses, and
adds the settings that their own pickles lose."""

from __future__ import annotations

import io
import pickle
import re
import sys
import threading
from typing import Any

from .._api._values import is_instance
from .._task import _state
from ._call import Call


def reduce(value: Any) -> Any:
    """None for an object that needs no help."""
    if is_instance(value, "torch.storage", "TypedStorage"):
        file = io.BytesIO()
        sys.modules["torch"].save(value, file)  # unlike pickle's format, this numbers the storages
        return sys.modules["torch.storage"]._load_from_bytes, (file.getvalue(),)
    if is_instance(value, "sklearn.feature_extraction.text", "_VectorizerMixin"):
        create, arguments, state = value.__reduce_ex__(5)[:3]
        return create, arguments, {k: v for k, v in state.items() if k != "_stop_words_id"}
    if is_instance(value, "pydantic._internal._validate_call", "ValidateCallWrapper"):
        if getattr(value, "__pydantic_complete__", False):  # it holds all variables of its module
            create, arguments, (_, slots) = value.__reduce_ex__(5)[:3]
            return create, arguments, (None, {**slots, "ns_resolver": None, "config_wrapper": None})
    if is_instance(value, "loguru._better_exceptions", "ExceptionFormatter"):
        # Its other attributes have the order of a set.
        names = "colorize", "backtrace", "diagnose", "encoding", "prefix"
        options = {name: getattr(value, "_" + name) for name in names}
        options["hidden_frames_filename"] = Call(getattr, sys.modules["loguru._logger"], "__file__")
        return _state.call, (type(value), (), options)
    if any(is_instance(value, "http.cookiejar", name) for name in ("CookieJar", "CookiePolicy")):
        create, arguments, state = value.__reduce_ex__(5)[:3]
        return create, arguments, {"_now": 0, **{k: v for k, v in state.items() if k != "_now"}}
    if is_instance(value, "tenacity", "BaseRetrying"):  # `_local` has the times of the last call
        return object.__new__, (type(value),), {**vars(value), "_local": Call(threading.local)}
    is_tokenizer = is_instance(value, "tokenizers", "Tokenizer")
    if is_tokenizer and getattr(value, "encode_special_tokens", False):  # old versions lack it
        state = {"encode_special_tokens": True}, type(value)  # the class records its package
        return pickle.loads, (pickle.dumps(value),), state, None, None, _state.set_members
    return None


def attributes_of(function: Any) -> dict[str, Any]:
    """A function's __dict__, without tenacity's statistics of the last call."""
    attributes: dict[str, Any] = vars(function)
    is_retried = is_instance(attributes.get("retry"), "tenacity", "BaseRetrying")
    return {**attributes, "statistics": {}} if is_retried else attributes


class SchemaReferences:
    """pydantic's schemas call a type "module.Name:ADDRESS". Any other unique number serves too.

    `strings`: the pickler's replacement for each string.
    """

    def __init__(self, strings: dict[str, str]) -> None:
        self._strings = strings
        self._numbers: dict[str, str] = {}
        self._seen: dict[int, object] = {}

    def add(self, value: Any) -> None:
        """Call it with each class or object before it is pickled."""
        if isinstance(value, type):
            self._visit(vars(value).get("__pydantic_core_schema__"))
        elif is_instance(value, "pydantic.type_adapter", "TypeAdapter"):
            self._visit(value.core_schema)
        elif is_instance(value, "pydantic_core", "SchemaValidator"):
            self._visit(value.__reduce__()[1])

    def _visit(self, schema: Any) -> None:
        if type(schema) not in (dict, list, tuple) or id(schema) in self._seen:
            return
        self._seen[id(schema)] = schema
        for key, each in schema.items() if type(schema) is dict else enumerate(schema):
            if key in ("ref", "schema_ref") and type(each) is str:
                self._strings.setdefault(each, re.sub(r"(?<=[:-])\d{6,}", self._number, each))
            elif key not in ("default", "metadata") or type(schema.get("type")) is not str:
                self._visit(each)  # those two members of a schema hold the user's data

    def _number(self, address: re.Match[str]) -> str:
        return self._numbers.setdefault(address[0], str(len(self._numbers)))
