"""Gives every suite a short temporary folder.

A socket's path has at most 107 bytes, and pytest's own folder contains the user's name and TMPDIR.
"""

import os
import shutil
import tempfile

import pytest

LONGEST_TMPDIR = 12
FOLDER = pytest.StashKey[str]()


@pytest.hookimpl(tryfirst=True)
def pytest_configure(config: pytest.Config) -> None:
    if len(os.path.realpath(tempfile.gettempdir())) > LONGEST_TMPDIR:
        os.environ["TMPDIR"] = tempfile.tempdir = "/tmp"
    if not config.option.basetemp:  # xdist's workers are given one
        config.option.basetemp = config.stash[FOLDER] = tempfile.mkdtemp(prefix="tenure-")
    # An embedded server keeps its counter there, which must not be the developer's.
    os.environ["XDG_STATE_HOME"] = os.path.join(config.option.basetemp, "state")


@pytest.hookimpl(trylast=True)
def pytest_sessionfinish(session: pytest.Session) -> None:
    """After a failure the folder stays, because it has the programs' logs."""
    if FOLDER in session.config.stash and not session.testsfailed:
        shutil.rmtree(session.config.stash[FOLDER], ignore_errors=True)
