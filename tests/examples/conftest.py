"""Every example of examples/, with real pods: `tenure` processes on one
`tenure dev`."""

import sys

import pytest
from false_sidecar import FalseSidecar
from pod import Pod
from tests.harness.fixtures import (  # noqa: F401
    dev,
    nothing_is_left_behind,
    shared_folder,
    sidecar,
    started,
)
from tests.harness.guarded_writers import CLIENTS, Writer, build_once, built, call
from tests.harness.waiting import eventually


@pytest.fixture
def pod(tmp_path, started, dev):  # noqa: F811
    """Starts a pod's command under `tenure exec --direct`:
    pod(["--lease", "x"], program, "argument", ...)"""
    count = iter(range(1000))

    def start(flags, *command, environment=None):
        made = Pod(tmp_path, f"pod{next(count)}", dev, flags, command, environment)
        started.append(made)
        return made

    return start


@pytest.fixture
def false(tmp_path, started):  # noqa: F811
    made = FalseSidecar(tmp_path)
    started.append(made)
    return made


@pytest.fixture(scope="session")
def packages(shared_folder):  # noqa: F811
    """The folder with the release package of each client."""
    script = CLIENTS.parent / "tools/client_packages.py"
    return build_once(
        shared_folder / "packages", lambda out: call(sys.executable, script, out, folder=out)
    )


@pytest.fixture
def scenario(language, shared_folder, tmp_path, started):  # noqa: F811
    """Starts the language's version of writers/scenarios.py: scenario(address, "loop")."""
    command = built(language, shared_folder, "scenarios")

    def start(address, mode, environment=None):
        started.append(made := Writer([*command, address, mode], tmp_path, environment))
        return made

    return start


@pytest.fixture
def sockets(sidecar):  # noqa: F811
    """The environment of a program beside a sidecar that holds the lease."""
    holder = sidecar("holder", "--absent-lease", "take", times=("--preset", "default"))
    holder.wait_for("held")
    return {"TENURE_SOCKET": holder.status_socket, "TENURE_CONTROL_SOCKET": holder.control_socket}


@pytest.fixture
def member(sidecar):  # noqa: F811
    """Starts a sidecar of the group `shop`. By default, a busy machine costs it no lock."""

    def start(name, *flags, times=("--preset", "default"), **options):
        made = sidecar(name, "--group", "shop", *flags, times=times, **options)
        eventually(lambda: made.certainty() != "unreachable")
        eventually(lambda: made.get("/v1/locks").json()["fresh"])
        return made

    return start
