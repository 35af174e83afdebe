"""Fixtures: a `tenure dev` of each test's own, and sidecars that end with it."""

import signal

import pytest
from tests.harness.fixtures import dev, nothing_is_left_behind, sidecar, started  # noqa: F401
from tests.harness.guarded import Wrapper
from tests.harness.process import Process
from trial_pods import log, pod  # noqa: F401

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
