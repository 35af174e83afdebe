"""Fixtures: a `tenure dev` of each test's own, and sidecars that end with it."""

import pathlib
import signal
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE), str(HERE.parent / "harness")]
# Its sampler, its oracle and its certificates serve here too.
sys.path.append(str(HERE.parent / "apiserver"))

import pytest  # noqa: E402
from fixtures import dev, nothing_is_left_behind, sidecar, started  # noqa: E402, F401
from guarded import Wrapper  # noqa: E402
from process import Process  # noqa: E402


# Under nohup it is ignored from the start, in all that is started here, too.
signal.signal(signal.SIGHUP, signal.SIG_DFL)


@pytest.fixture
def process(tmp_path, started):  # noqa: F811
    """Starts any verb: process("x", "run", "--embedded")."""

    def start(name, *arguments, environment=None, **options):
        made = Process(tmp_path, name, arguments, environment, **options)
        started.append(made)
        return made

    return start


@pytest.fixture
def holder(sidecar):  # noqa: F811
    """A sidecar that holds the lease, and keeps it though others need it."""
    one = sidecar("one", "--absent-lease", "take", "--step-aside-after", "never")
    one.wait_for("held")
    return one


@pytest.fixture
def gated(tmp_path, started):  # noqa: F811
    """Starts a wrapper: gated(sidecar, "sh", "-c", "...", flags=["--once"])."""
    count = iter(range(100))

    def start(on, *command, flags=(), environment=None):
        name = f"x{next(count)}"
        made = Wrapper(tmp_path, name, on, flags, command, environment)
        started.append(made)
        return made

    return start


def pytest_configure(config):
    config.addinivalue_line("markers", "thorough: not in `make test`")
