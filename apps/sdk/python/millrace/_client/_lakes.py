"""Names the table objects of deltalake and pyiceberg as inputs, without importing either."""

from __future__ import annotations

import re
from typing import Any
from urllib.parse import unquote

from .._api._values import is_instance


def as_input(value: Any) -> Any:
    """The path of the snapshot that a table object has loaded. Other values stay as they are."""
    if is_instance(value, "deltalake", "DeltaTable"):
        path = f"{unquote(value.table_uri).rstrip('/')}@v{value.version()}"
    elif is_instance(value, "pyiceberg.table", "Table"):
        path = value.metadata_location
    else:
        return value
    return re.sub(r"^s3[an]:", "s3:", re.sub(r"^file:/+", "/", path))
