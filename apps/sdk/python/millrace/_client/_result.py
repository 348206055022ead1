"""What make() returns: a job that may still be running, and then its output."""

from __future__ import annotations

import contextlib
import functools
import json
import os
import threading
from typing import Any, Iterator

from ._engine import Command, read_file, read_pieces
from ._progress import Monitor

_PART_PREFIXES = ("part-m-", "part-r-")
_ABSENT_COLUMN = "python.tasks_without_column_"
_WARNING = "warning."  # the group of counters that a report shows as warnings


class JobFailed(Exception):
    """The job failed, was killed or was refused. The message is mrsubmit's report.

    exit_code  that of mrsubmit
    job        the id of the job; None if none was submitted
    failure    the failed task with its error and record, as in 'mrsubmit status --json'; or None
    """

    __module__ = "millrace"  # for tracebacks

    def __init__(
        self,
        report: str,
        exit_code: int = 1,
        job: str | None = None,
        failure: dict[str, Any] | None = None,
    ) -> None:
        super().__init__(report)
        self.exit_code = exit_code
        self.job = job
        self.failure = failure


class Result:
    """The output of make(). Whatever needs the output waits for the job, and raises JobFailed.

    A result is also a path, and so an input or a side file of another job.
    """

    def __init__(
        self,
        output: str,
        command: Command,
        monitor: Monitor,
        configuration: list[str],
        is_dry_run: bool,
    ) -> None:
        """`configuration`: the options with which mrsubmit finds the settings of stores."""
        self._read = functools.partial(read_file, options=configuration)
        self._read_pieces = functools.partial(read_pieces, options=configuration)
        self._output = output
        self._directory = os.getcwd()
        self._command = command
        self._job: str | None = None
        self._failure: dict[str, Any] | None = None
        self._receipt: dict[str, Any] | None = None
        if is_dry_run:
            self._receipt = {"files": [], "counters": {"user": {}, "engine": {}}}
        self._error: Exception | None = None
        self._is_killed = False
        self._ended = threading.Event()
        threading.Thread(target=self._follow, args=(monitor,), daemon=True).start()

    def done(self) -> bool:
        """Whether the job has ended, in whatever way. Does not wait."""
        return self._ended.is_set()

    def wait(self, timeout: float | None = None) -> Result:
        """Waits for the job. Ctrl-C kills it; after a TimeoutError, it continues."""
        try:
            if not self._ended.wait(timeout):
                raise TimeoutError(f"the job for {self._output} still runs after {timeout} s")
        except KeyboardInterrupt:
            self.kill()
            raise
        if self._error is not None:
            raise self._error
        return self

    def kill(self) -> None:
        """Kills the job unless it has ended, and waits until it has."""
        if not self._is_killed:  # after a second signal, mrsubmit would not wait for the job
            self._is_killed = True
            self._command.interrupt()
        self._ended.wait()

    @property
    def output(self) -> str:
        """The output directory: an absolute path, or a URL. Does not wait."""
        path = self._output[len("file://") :] if self._output[:8] == "file:///" else self._output
        return path if "://" in path else os.path.join(self._directory, path)

    @property
    def job(self) -> str | None:
        """The id of the newest job that this call has started, if any. Does not wait."""
        return self._job

    @property
    def up_to_date(self) -> bool:
        """Whether no job had to run."""
        return self.wait()._job is None and "committed_at" in self._await_receipt()

    @property
    def files(self) -> list[str]:
        """The paths of the output's parts, without named outputs."""
        names = [file["name"] for file in self._await_receipt()["files"]]
        parts = (name for name in names if os.path.basename(name).startswith(_PART_PREFIXES))
        return [os.path.join(self.output, name) for name in parts]

    @property
    def counters(self) -> dict[str, float]:
        """The job's own counters, and those of the engine, whose names begin with 'mr.'."""
        counters = self._await_receipt()["counters"]
        return {**counters["user"], **{"mr." + name: n for name, n in counters["engine"].items()}}

    def batches(self) -> Iterator[Any]:
        """Yields the output as pyarrow.RecordBatch, all with one schema, in bounded memory."""
        yield from self._open(fits_in_memory=False)

    def to_arrow(self) -> Any:
        """The whole output as a pyarrow.Table."""
        return self._open(fits_in_memory=True).read_all()

    def to_pandas(self) -> Any:
        """The whole output as a pandas.DataFrame. No integer is rounded to a float."""
        table = self.to_arrow()
        from ._tables import to_pandas

        return to_pandas(table)

    def __fspath__(self) -> str:
        return self.wait().output

    def __repr__(self) -> str:
        state = "running" if not self.done() else "failed" if self._error else "done"
        return f"<millrace.Result {self.output!r}: {state}>"

    def _open(self, fits_in_memory: bool) -> Any:
        try:
            from ._tables import open_output
        except ModuleNotFoundError as error:
            raise ModuleNotFoundError(
                "reading a result as a table needs the package pyarrow; its files are in "
                + self.output,
                name=error.name,
            ) from error
        receipt = self._await_receipt()
        pieces = functools.partial(self._read_pieces, self.output)
        return open_output(self.files, receipt, pieces, fits_in_memory)

    def _await_receipt(self) -> dict[str, Any]:
        self.wait()
        assert self._receipt is not None
        return self._receipt

    def _load_receipt(self) -> dict[str, Any]:
        path = os.path.join(self.output, "_SUCCESS")
        if "://" in path:
            return dict(json.loads(self._read(path)))
        with open(path, "rb") as file:
            return dict(json.load(file))

    def _follow(self, monitor: Monitor) -> None:
        try:
            for line in self._command.lines():
                if isinstance(line, dict):
                    self._take(line)
                try:
                    monitor.take(line)
                except (OSError, ValueError):
                    pass  # the display is closed, which is no reason to leave the job
            code = self._command.wait()
            report = monitor.finish(has_succeeded=code == 0)
            if code != 0:
                report = report or f"mrsubmit ended with exit code {code}"
                self._error = JobFailed(report, code, self._job, self._failure)
            elif self._receipt is None:
                self._receipt = self._load_receipt()
                with contextlib.suppress(OSError, ValueError):
                    _warn_of_counters(self._receipt, monitor)
        except Exception as error:  # wait() raises it in the caller's thread
            self._error = error
        finally:
            self._ended.set()

    def _take(self, line: dict[str, Any]) -> None:
        kind = line.get("type")
        if kind == "submitted" and self._failure is None:
            self._job = line["job"]
        elif kind == "task_failed":
            self._job, self._failure = line["job"], line["failure"]
        elif kind == "pipeline_result":
            self._output = line["output"]  # with `until`, that of an earlier stage


def _warn_of_counters(receipt: dict[str, Any], monitor: Monitor) -> None:
    for name, tasks in receipt.get("counters", {}).get("user", {}).items():
        if name.startswith(_WARNING) and tasks:
            monitor.take_doubt(f"{name[len(_WARNING) :]}: {tasks}")
        elif name.startswith(_ABSENT_COLUMN):
            where = f"in {tasks} task{'s' * (tasks != 1)}"
            problem = f"no row of JSON has the column {name[len(_ABSENT_COLUMN) :]!r}"
            message = f"{where}, {problem}, so it is None. Check the names in `columns`"
            monitor.take({"type": "warning", "message": message})
