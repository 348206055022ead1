"""An installation of Millrace's engine inside a Python environment.

This directory is the prefix: it has bin, lib, include and share. The programs find each other and
their libraries relative to themselves, so they must stay here. The environment's own bin directory
gets the launchers below.
"""

from __future__ import annotations

import os
import signal
import sys

PREFIX = os.path.dirname(os.path.abspath(__file__))


def _original_environment() -> dict[bytes, bytes]:
    """In the C locale, Python adds LC_CTYPE to os.environ, and tasks would inherit it."""
    try:
        with open("/proc/self/environ", "rb") as file:
            entries = [entry.partition(b"=") for entry in file.read().split(b"\0")]
    except OSError:
        return dict(os.environb)
    return {name: value for name, separator, value in entries if name and separator}


def _launch(name: str) -> None:
    """Replaces this process by the program, which thus keeps its id and gets its signals."""
    # Python ignores these signals, and they would stay ignored after exec.
    for number in (signal.SIGPIPE, signal.SIGXFSZ):
        signal.signal(number, signal.SIG_DFL)
    path = os.path.join(PREFIX, "bin", name)
    try:
        os.execve(path, [path, *sys.argv[1:]], _original_environment())
    except OSError as error:
        sys.exit(f"{name}: cannot start {path}: {error.strerror}. Install the wheel again.")


def mrsubmit() -> None:
    _launch("mrsubmit")


def mrcoordinator() -> None:
    _launch("mrcoordinator")


def mrworker() -> None:
    _launch("mrworker")


def mr_slurm() -> None:
    _launch("mr-slurm")
