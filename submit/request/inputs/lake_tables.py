"""Asks deltalake or pyiceberg for the files and the columns of one snapshot of a table.

mrsubmit embeds this program (lake_tables.cc), so it must not import millrace. Its argument names a
file of JSON with "format", "path", "snapshot", "log" (the names in Iceberg's metadata directory)
and "s3". It prints JSON: either "refusal", or

    table      the input that names exactly this snapshot
    directory  where most of the files are
    columns    see worker/input/lake_file.h
    files      for each file, its path and the [name, value] pairs of its partition
"""

from __future__ import annotations

import json
import os
import pathlib
import re
import sys
from typing import Any, Callable, Dict
from urllib.parse import unquote

Json = Dict[str, Any]

# In the Arrow C Data Interface. "timestamp" has a zone only in Delta Lake.
_FORMATS = {
    "boolean": "b",
    "byte": "c",
    "short": "s",
    "int": "i",
    "integer": "i",
    "long": "l",
    "float": "f",
    "double": "g",
    "string": "u",
    "binary": "z",
    "uuid": "w:16",
    "date": "tdD",
    "time": "ttu",
    "timestamp_ntz": "tsu:",
    "timestamptz": "tsu:UTC",
    "timestamp_ns": "tsn:",
    "timestamptz_ns": "tsn:UTC",
    "void": "u",
    "unknown": "u",
}
# Accepted features. Columns of type variant and files with deletion vectors are refused separately.
_DELTA_FEATURES = {
    "columnMapping",
    "deletionVectors",
    "timestampNtz",
    "typeWidening",
    "v2Checkpoint",
    "vacuumProtocolCheck",
    "variantType",
    "variantType-preview",
}


class Refusal(Exception):
    """Its text continues the sentence "PATH is a table of FORMAT, but"."""


def _unsupported(feature: str, remedy: str = "Export it as plain Parquet") -> Refusal:
    return Refusal(f"it has {feature}, which Millrace does not apply. {remedy}")


def _columns(struct: Json, timestamp: str, source: Callable[[Json], Json]) -> list[Json]:
    """Converts a Delta Lake or Iceberg schema. `source` tells how to find a field in a file."""

    def column(name: str, kind: Any, path: str, nullable: bool = True) -> Json:
        entry = {"name": name, "nullable": nullable}
        if isinstance(kind, str):
            extension = {"extension": "arrow.uuid"} if kind == "uuid" else {}
            return {**entry, **extension, "format": leaf_format(kind, path)}

        def part(key: str, nullable: bool = True) -> Json:
            return column(key, kind.get(key) or kind[key + "Type"], path, nullable)

        if kind["type"] == "struct":
            return {**entry, "format": "+s", "children": members(kind, path + ".")}
        if kind["type"] != "map":
            return {**entry, "format": "+l", "children": [part("element")]}
        pair = [part("key", nullable=False), part("value")]
        entries = {"name": "entries", "nullable": False, "format": "+s", "children": pair}
        return {**entry, "format": "+m", "children": [entries]}

    def leaf_format(kind: str, path: str) -> str:
        numbers = ",".join(re.findall(r"\d+", kind))
        if kind.startswith(("decimal(", "fixed[")):
            return ("d:" if kind.startswith("d") else "w:") + numbers
        if kind != "timestamp" and kind not in _FORMATS:
            raise _unsupported(f"the type {kind} (column {path})")
        return _FORMATS.get(kind, timestamp)

    def members(parent: Json, prefix: str) -> list[Json]:
        return [
            {**column(field["name"], field["type"], prefix + field["name"]), **source(field)}
            for field in parent["fields"]
        ]

    return members(struct, "")


def _engine_path(location: str) -> str:
    path = re.sub(r"^s3[an]:", "s3:", re.sub(r"^file:/+", "/", location))
    if not path.startswith(("/", "s3://")):
        raise Refusal(f"{location} is neither an absolute path nor in S3")
    return path.rstrip("/")


def _given(options: Json) -> dict[str, str]:
    """Drops unset options and converts booleans to strings, as the libraries expect."""
    return {
        name: str(value).lower() if isinstance(value, bool) else value
        for name, value in options.items()
        if value not in (None, "")
    }


def _open_delta(path: str, version: int | None, s3: Json) -> Any:
    import deltalake

    if not s3:
        return deltalake.DeltaTable(pathlib.Path(path).as_uri(), version)
    options = {
        # With virtual addressing, this library expects the bucket in the endpoint.
        "aws_endpoint": s3["origin"],
        "aws_virtual_hosted_style_request": s3["is_virtual"],
        "aws_allow_http": s3["origin"].startswith("http:"),
        "aws_region": s3["region"],
        "aws_access_key_id": s3["key"],
        "aws_secret_access_key": s3["secret"],
        "aws_session_token": s3["token"],
        "aws_skip_signature": not s3["key"],
        "aws_request_payer": s3["requester_pays"],
        "allow_invalid_certificates": not s3["verify_tls"],
    }
    return deltalake.DeltaTable(path, version, _given(options))


def _check_delta(table: Any, actions: Any) -> None:
    protocol = table.protocol()
    if protocol.min_reader_version > 3:
        raise _unsupported(f"reader version {protocol.min_reader_version}")
    features = set(protocol.reader_features or ())
    if unknown := sorted(features - _DELTA_FEATURES):
        raise _unsupported("the reader feature " + ", ".join(unknown))
    # Older releases of the library do not tell which files have a vector.
    if "deletionVectors" in features and (
        "deletion_vector" not in actions.column_names
        or actions["deletion_vector"].null_count < len(actions)
    ):
        raise _unsupported("deletion vectors", "Remove them with REORG TABLE ... APPLY (PURGE)")


def read_delta(request: Json) -> Json:
    import pyarrow as pa

    path, snapshot = request["path"], request["snapshot"]
    if snapshot and not re.fullmatch(r"v\d+", snapshot):
        raise Refusal(f"'{snapshot}' is no version. Write a version as in {path}@v12")
    table = _open_delta(path, int(snapshot[1:]) if snapshot else None, request["s3"])
    actions = pa.table(table.get_add_actions())
    _check_delta(table, actions)
    metadata = table.metadata()
    mode = metadata.configuration.get("delta.columnMapping.mode", "none").lower()

    def source(field: Json) -> Json:
        if mode == "id":
            return {"id": field["metadata"]["delta.columnMapping.id"]}
        if mode == "name":
            return {"stored": [field["metadata"]["delta.columnMapping.physicalName"]]}
        return {"stored": [field["name"]], "ignores_case": True}

    columns = _columns(json.loads(table.schema().to_json()), "tsu:UTC", source)
    names = metadata.partition_columns
    for column in columns:
        if column["name"] in names:  # the log decides, even if a file has the column
            column.pop("id", None)
            column["stored"] = []
    values = {
        name: actions["partition"].combine_chunks().field(name).cast(pa.string()).to_pylist()
        for name in (names if len(actions) > 0 else ())
    }
    files = []
    for index, uri in enumerate(actions["path"].to_pylist()):
        is_absolute = re.match(r"/|[a-z][a-z0-9]*:/", uri)
        place = _engine_path(unquote(uri)) if is_absolute else os.path.join(path, unquote(uri))
        files.append([place, [[name, values[name][index]] for name in names]])
    pinned = f"{path}@v{table.version()}"
    return {"table": pinned, "directory": path, "columns": columns, "files": files}


def _iceberg_io(s3: Json) -> Any:
    """Ignores the table's own properties, which could send credentials to another endpoint."""
    from pyiceberg.io.pyarrow import PyArrowFileIO

    if not s3:
        return PyArrowFileIO()
    options = {
        "s3.endpoint": s3["endpoint"],
        "s3.force-virtual-addressing": s3["is_virtual"],
        "s3.region": s3["region"],
        "s3.access-key-id": s3["key"],
        "s3.secret-access-key": s3["secret"],
        "s3.session-token": s3["token"],
        "s3.anonymous": not s3["key"] or None,
    }
    return PyArrowFileIO(_given(options))


def _committed_metadata(request: Json, io: Any) -> str:
    """Finds the committed metadata file. The newest may be left over from a failed commit."""
    directory = os.path.join(request["path"], "metadata")
    versions = {
        name: int(match[1])
        for name in request["log"]
        if (match := re.fullmatch(r"v?(\d+)\b.*\.metadata\.json(\.gz)?", name))
    }
    newest = max(versions, key=versions.__getitem__)
    # Without a catalog, creating vN.metadata.json is the commit. The id of a snapshot means the
    # same in every file that has it.
    is_known = all(name.startswith("v") for name in versions) or request["snapshot"].isdigit()
    if not is_known and "version-hint.text" in request["log"]:
        with io.new_input(os.path.join(directory, "version-hint.text")).open() as file:
            hint = file.read().decode().strip()
        rivals = [name for name in versions if versions[name] == versions[newest]]
        is_known = rivals in ([hint], [hint + ".metadata.json"])
    if not is_known:
        raise Refusal(
            "only its catalog knows which metadata file is committed. Give that file as the "
            "input, or pass the catalog's table to millrace.make(). The newest one is "
            + os.path.join(directory, newest)
        )
    return os.path.join(directory, newest)


def _open_iceberg(request: Json) -> Any:
    from pyiceberg.catalog.noop import NoopCatalog
    from pyiceberg.serializers import FromInputFile
    from pyiceberg.table import StaticTable

    path, io = request["path"], _iceberg_io(request["s3"])
    location = _committed_metadata(request, io) if request["log"] else path
    metadata = FromInputFile.table_metadata(io.new_input(location))
    home = _engine_path(metadata.location)
    if request["log"] and os.path.realpath(home) != os.path.realpath(path):
        raise Refusal(f"it is a copy: its metadata names the files of {home}. Give that table")
    return StaticTable(("table",), metadata, location, io, NoopCatalog("none"))


def _iceberg_columns(table: Any, schema: Any) -> list[Json]:
    mapped: dict[int, list[str]] = {}

    def add_names(fields: list[Json]) -> None:
        for field in fields:
            mapped[field.get("field-id", -1)] = field["names"]
            add_names(field.get("fields", []))

    # For imported files, which have no ids.
    add_names(json.loads(table.properties.get("schema.name-mapping.default", "[]")))

    def source(field: Json) -> Json:
        if field.get("initial-default") is not None:
            raise _unsupported(f"default values (column {field['name']})")
        return {"id": field["id"], **({"stored": mapped.get(field["id"], [])} if mapped else {})}

    return _columns(json.loads(schema.model_dump_json()), "tsu:", source)


def _iceberg_tasks(scan: Any) -> list[Any]:
    from pyiceberg.manifest import DataFileContent, ManifestContent

    remedy = "Compact the table, for instance with rewrite_data_files"
    snapshot = scan.snapshot()
    # The library cannot plan a scan with equality deletes, and so cannot tell if they apply.
    for manifest in snapshot.manifests(scan.io) if snapshot else ():
        if manifest.content == ManifestContent.DELETES and any(
            entry.data_file.content == DataFileContent.EQUALITY_DELETES
            for entry in manifest.fetch_manifest_entry(scan.io)
        ):
            raise _unsupported("equality delete files", remedy)
    tasks = list(scan.plan_files())
    for task in tasks:
        for deletes in task.delete_files:
            is_vector = deletes.file_format == "PUFFIN"
            raise _unsupported("deletion vectors" if is_vector else "position delete files", remedy)
        if task.file.file_format != "PARQUET":
            raise _unsupported(f"data files in {task.file.file_format.name}")
    return tasks


def read_iceberg(request: Json) -> Json:
    import pyarrow as pa
    from pyiceberg.io.pyarrow import schema_to_pyarrow

    table, snapshot = _open_iceberg(request), request["snapshot"]
    scan = table.scan()
    if snapshot:
        is_id = snapshot.isdigit()
        scan = table.scan(snapshot_id=int(snapshot)) if is_id else scan.use_ref(snapshot)
    schema = scan.projection()
    columns = _iceberg_columns(table, schema)
    # Conditions cannot compare UUIDs or bytes as text, so these columns are read from the files.
    comparable = {
        field.field_id: (field.name, schema_to_pyarrow(field.field_type))
        for field in schema.fields
        if not str(field.field_type).startswith(("uuid", "fixed", "binary"))
    }
    identities = {
        spec_id: [
            (index, *comparable[field.source_id])
            for index, field in enumerate(spec.fields)
            if str(field.transform) == "identity" and field.source_id in comparable
        ]
        for spec_id, spec in table.specs().items()
    }
    files = []
    for file in (task.file for task in _iceberg_tasks(scan)):
        partition = [
            [name, pa.scalar(file.partition[index], kind).cast(pa.string()).as_py()]
            for index, name, kind in identities[file.spec_id]
        ]
        files.append([_engine_path(file.file_path), partition])
    pinned = table.metadata_location + (f"@{snapshot}" if snapshot else "")
    directory = _engine_path(table.location())
    return {"table": pinned, "directory": directory, "columns": columns, "files": files}


def answer(request: Json) -> Json:
    is_delta = request["format"] == "Delta Lake"
    library, extra = ("deltalake", "delta") if is_delta else ("pyiceberg", "iceberg")
    if request["s3"]:
        # The engine has applied these variables already, and its own settings override them.
        for name in [name for name in os.environ if name.startswith("AWS_")]:
            del os.environ[name]
        os.environ["AWS_EC2_METADATA_DISABLED"] = "true"
        if request["s3"]["ca_file"]:
            os.environ["SSL_CERT_FILE"] = request["s3"]["ca_file"]
    try:
        return read_delta(request) if is_delta else read_iceberg(request)
    except Refusal as refusal:
        return {"refusal": str(refusal)}
    except ModuleNotFoundError as error:
        return {
            "refusal": f"{sys.executable} has no module {error.name}. Run: pip install "
            f"'millrace-mr[{extra}]', or set MR_TABLE_PYTHON to a Python that has {library} and "
            "pyarrow"
        }
    except Exception as error:  # the libraries have no common class of errors
        return {"refusal": f"{library} cannot read it: {type(error).__name__}: {error}"}


if __name__ == "__main__":
    print(json.dumps(answer(json.loads(pathlib.Path(sys.argv[1]).read_bytes()))))
