"""MapReduce jobs in Python, run by Millrace.

    import millrace

    class Words(millrace.Job):
        def map(self, line):
            for word in line.split():
                yield word, 1

        reduce = millrace.Sum

    if __name__ == "__main__":
        Words.main()

    python3 words.py --local books -o out     with the options of 'mrsubmit run'
    python3 words.py --inline books           in this process

Keys may be None, numbers, text, bytes, and tuples of these; reduce() gets them in their order.
Values are whatever JSON can hold, and bytes. Only map_batch() needs more than the standard library.
"""

from __future__ import annotations

from ._folds import Count, Max, Min, Sum, Unique
from ._job import BadRecord, Fatal, Job, once

__all__ = [
    "BadRecord",
    "Count",
    "Fatal",
    "Job",
    "JobFailed",
    "Max",
    "Min",
    "Result",
    "Sum",
    "Unique",
    "make",
    "once",
    "run",
]

TYPE_CHECKING = False
if TYPE_CHECKING:
    from ._inline import run
    from ._make import JobFailed, Result, make
else:

    def __getattr__(name: str) -> object:
        """Imports the rest on demand, because each task process imports this file."""
        if name == "run":
            from . import _inline as module
        elif name in ("JobFailed", "Result", "make"):
            from . import _make as module
        else:
            raise AttributeError(f"module 'millrace' has no attribute {name!r}")
        return getattr(module, name)

    def __dir__() -> list[str]:
        return __all__
