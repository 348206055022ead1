"""Finds the user's class in a task's Python process."""

from __future__ import annotations

import sys

# The name of a script that runs for the sake of its classes. Code below
# `if __name__ == "__main__"` does not run then.
SCRIPT_MODULE = "__millrace_main__"


class _Found(BaseException):
    """Ends a script that has defined the job, before it submits the job again."""


_wanted: tuple[str, str] | None = None  # module and class, while the job's code is being loaded


def is_loading() -> bool:
    """Whether this is a task's process that runs the top level of the user's code."""
    return _wanted is not None


def stop_at_main(job: type) -> None:
    """Called by Job.main(). Does not return in a task's process."""
    if _wanted is not None:
        raise _Found(job)


def stop_if_defined() -> None:
    """Called by make(). In a task's process, ends the script if it has defined the task's class."""
    if _wanted is not None:
        job = getattr(sys.modules.get(_wanted[0]), _wanted[1], None)
        if job is not None:
            raise _Found(job)
