"""The released commits: the frozen records of all, and a real build of the last."""

import contextlib
import json
import pathlib
import subprocess
from collections.abc import Iterator
from typing import Any

import pytest

ROOT = pathlib.Path(__file__).resolve().parents[2]
COMPAT = ROOT / "tests/compat"
# The oldest first: three builds of 0.1.0, then 0.2.0, 0.3.0, 0.4.0, 0.5.0 and 0.6.0.
RELEASES = (
    "dd7b0af", "0f8e0ab", "20951ecf", "34f421ad", "295eebd6", "72c7159f", "4d6c6380", "32c5a9a0",
)  # fmt: skip
LAST, LAST_VERSION = RELEASES[-1], "0.6.0"
# The releases that stored each kind of data.
WITH_GROUPS = RELEASES[2:]
WITH_RUNS_BY_KEY = RELEASES[3:]  # these also record attempts
WITH_ACCOUNT_FENCE = RELEASES[3:]
WITH_SCHEDULES = WITH_QUEUE = WITH_DIGESTS = WITH_FENCE_TEST = RELEASES[4:]
WITH_MONTHLY_SCHEDULES = RELEASES[5:]
WITH_STORED_TERM = RELEASES[6:]
WITH_PLAIN_SALT = RELEASES[3:7]  # later account fences mask it
WITH_TRIALS = WITH_JOB_MARKS = WITH_COUNTER = WITH_FENCE_WITHOUT_TABLES = RELEASES[7:]
WORK = COMPAT / "records" / f"{LAST}.work.json"
PROGRAM = "build/dev/sidecar/cli/tenure"
NO_HISTORY = 69


class Unavailable(Exception):
    """This checkout does not have the release's commit."""


@contextlib.contextmanager
def skipped_without_history() -> Iterator[None]:
    """Also a decorator for tests."""
    try:
        yield
    except Unavailable as reason:
        pytest.skip(f"A RELEASE DID NOT RUN: {reason}")


def record_path(release: str) -> pathlib.Path:
    return COMPAT / "records" / f"{release}.json"


def record(release: str) -> Any:
    return json.loads(record_path(release).read_text(encoding="utf-8"))


def work() -> dict[str, dict[str, int]]:
    """What each program of the last release did with the release's own build."""
    return json.loads(WORK.read_text(encoding="utf-8"))


def build(what: str = "program") -> pathlib.Path:
    """The last release's tree in the cache. The first build takes minutes."""
    command = [str(COMPAT / "build_earlier_release.sh"), LAST, what]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode == NO_HISTORY:
        raise Unavailable(done.stderr.strip())
    assert done.returncode == 0, done.stderr[-4000:]
    return pathlib.Path(done.stdout.strip())


def program() -> pathlib.Path:
    """The last release's `tenure`."""
    return build() / PROGRAM


if __name__ == "__main__":
    with contextlib.suppress(Unavailable):
        build()
