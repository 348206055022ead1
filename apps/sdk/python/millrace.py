"""Stands for the package `millrace` where only this file was copied, as the first release allowed.

Python prefers the package if it is in the same directory. Otherwise, this file finds it on
sys.path, or in the installation of the mrsubmit on PATH, and puts it in its own place.
"""

import importlib.util
import os
import shutil
import sys


def _load_package() -> None:
    directories = list(sys.path)
    mrsubmit = shutil.which("mrsubmit")
    for program in (mrsubmit, os.path.realpath(mrsubmit)) if mrsubmit else ():
        prefix = os.path.dirname(os.path.dirname(os.path.abspath(program)))
        directories.append(os.path.join(prefix, "share", "millrace", "python"))
        directories.append(os.path.join(prefix, "lib", "python3", "dist-packages"))
    for directory in directories:
        path = os.path.realpath(os.path.join(directory, "millrace", "__init__.py"))
        spec = importlib.util.spec_from_file_location("millrace", path)
        if spec and spec.loader and os.path.isfile(path):
            package = sys.modules["millrace"] = importlib.util.module_from_spec(spec)
            spec.loader.exec_module(package)
            return
    raise ImportError(
        f"{__file__} needs the package millrace. Put the mrsubmit of an installation on PATH, or "
        "copy the directory millrace from apps/sdk/python or share/millrace/python beside this file"
    )


_load_package()
