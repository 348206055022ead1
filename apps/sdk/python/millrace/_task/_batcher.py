"""Calls map_batch() with `batch_size` rows, and finds the rows at which a batch has failed."""

from __future__ import annotations

import os

from .._api import _once, _values
from .._api._job import Fatal, Job
from . import _batches, _protocol

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterable
    from typing import Any

# If a batch has this many rows and each of them fails, the model is broken rather than the rows.
_ALL_BAD_ROWS_MIN = 4


class Batcher:
    """`results` calls the job for a batch. `write` takes one result and the current request.
    `check` raises what `write` would raise for a bad row, but writes nothing."""

    def __init__(
        self,
        job: Job,
        host: _protocol.Host,
        results: Callable[[Any], Iterable[Any]],
        write: Callable[[Any, Any], None],
        check: Callable[[Any], None],
    ) -> None:
        # Unless the class declares batch_size as an int or None, it is the job's own attribute.
        is_declared = isinstance(getattr(type(job), "batch_size", ""), (int, type(None)))
        size = job.batch_size if is_declared else None
        self.size: int = size if type(size) is int and size > 0 else 0  # 0: as the rows arrive
        self.place = ""  # the row that has failed
        self._job = job
        self._host = host
        self._results = results
        self._write = write
        self._check = check
        self._waiting: list[Any] = []  # batches that together have fewer than `size` rows
        self._held = 0  # the number of waiting rows, as last reported to the host
        self._may_skip = os.environ.get("MR_TASK_SKIPS", "0") != "0"
        self._has_written = False  # in the current call
        self._write_has_failed = False

    def add(self, batch: Any, request: Any) -> None:
        """`request`: as for _arrow.write()."""
        if not self.size:
            self._map(batch, 0, request)
            return
        begin, missing = 0, self.size - self._held
        while len(batch) - begin >= missing:
            pieces, self._waiting = [*self._waiting, batch.slice(begin, missing)], []
            self._map(_batches.joined(pieces), self._held + begin + missing - self.size)
            begin, missing = begin + missing, self.size
        if begin < len(batch):
            self._waiting.append(batch.slice(begin))
        self._held = self.size - missing + len(batch) - begin
        self._host.hold(self._held)

    def flush(self) -> None:
        pieces, self._waiting = self._waiting, []
        if pieces:
            self._map(_batches.joined(pieces), 0)
        self._held = 0

    def _map(self, batch: Any, first: int, request: Any = None) -> None:
        """`first`: the index of its first row, as for Host.blame()."""
        if self.size:
            self._host.position[0] = _protocol.IN_BATCH - max(first - self._held, 0)
        error = self._try(batch, True, request)
        if error is not None:
            self._try_rows(batch, first, error)

    def _try(self, batch: Any, writes: bool, request: Any = None) -> Exception | None:
        """Returns an error that a row may have caused. Only a call that writes and succeeds changes
        the counters."""
        context = self._job._context
        context.before_batch = dict(context.counters)
        self._has_written = False
        try:
            for result in self._results(batch):
                if writes:
                    self._has_written = self._write_has_failed = True
                    self._write(result, request)
                    self._write_has_failed = False
                elif self._write_has_failed:
                    self._check(result)
        except (Fatal, MemoryError, ImportError):
            raise
        except Exception as error:
            if _once.has_raised(error):
                raise
            context.counters = dict(context.before_batch)
            return error
        if not writes:
            context.counters = dict(context.before_batch)
        return None

    def _try_rows(self, batch: Any, first: int, of_batch: Exception) -> None:
        """Retries a failed batch row by row, skips the bad rows, and writes the rest as one batch.

        If the failed call has written output or changed the job's state, it cannot be undone. This
        method then only blames a row and raises, and the engine repeats the task without that row.
        """
        from .._api._mistakes import batches_share_state

        position, place = self._host.position, self._host.position[0]
        continues = self._may_skip and not self._has_written and not batches_share_state(self._job)
        if self._may_skip and len(batch) >= _ALL_BAD_ROWS_MIN:
            if all(self._try_row(batch, index) is not None for index in range(len(batch))):
                self.place = f"each of the batch's {len(batch)} rows, so none of them is skipped"
                raise of_batch
        is_explained, good = False, []
        for index in range(len(batch)):
            number = first + index
            position[0] = number - self._held if number >= self._held else _protocol.IN_BUFFER
            error = of_batch if len(batch) == 1 else self._try_row(batch, index)
            if error is None:
                good.append(index)
                continue
            # A job may fail on every one-row batch, so only the original error type is evidence.
            is_explained |= type(error) is type(of_batch)
            if not (continues or is_explained):
                continue
            if not self._host.blame(number, _reason(error) if continues else ""):
                self.place = "the row " + _values.brief(batch.slice(index, 1).to_pylist()[0])
                raise error
        position[0] = place
        if not is_explained:
            raise of_batch
        assert continues  # without a reason, blame() leaves no row out
        # Libraries infer a column's type from all of its values, so the results of single rows
        # could have other types than those of a batch: 1 is an integer, but not beside 2.5.
        if good and (error := self._try(batch.take(good), writes=True)) is not None:
            raise error

    def _try_row(self, batch: Any, index: int) -> Exception | None:
        return self._try(batch.slice(index, 1), writes=False)


def _reason(error: Exception) -> str:
    return f"{type(error).__qualname__}: {error}"
