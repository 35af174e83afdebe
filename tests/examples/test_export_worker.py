"""examples/export-worker: workers crash and pause, readers see whole files."""

import contextlib
import os
import pathlib
import signal
import sqlite3

import pytest
from pod import EXAMPLES, FAST, Gate, call, refused
from tests.harness.guarded_writers import CLIENTS, PYTHON, Writer
from tests.harness.manual import Terminal, commands
from tests.harness.waiting import eventually

WORKER = [*PYTHON, str(EXAMPLES / "export-worker/worker.py")]
LINES = 1000
REFUSED, NOT_LOCKED = 3, 75


@pytest.fixture
def exports(tmp_path):
    path = tmp_path / "exports.db"
    call(*WORKER, path, "open")
    (tmp_path / "out").mkdir()
    return path


@pytest.fixture
def render(exports, tmp_path, started):
    def start(pod, *flags, part="true", export="november"):
        command = [*WORKER, exports, "render", export, "--into", tmp_path / "out", "--part", part]
        environment = {"TENURE_CONTROL_SOCKET": pod.control_socket}
        started.append(made := Writer([*command, *flags], tmp_path, environment))
        return made

    return start


def published(exports, export="november"):
    name = call(*WORKER, exports, "show", export).strip()
    return pathlib.Path(name) if name != "None" else None


def is_whole(file):
    lines = file.read_text().splitlines()
    return len(lines) == LINES and lines[-1] == f"{LINES - 1},{(LINES - 1) ** 2}"


def files(exports):
    return sorted((exports.parent / "out").iterdir())


def test_of_three_workers_in_two_pods_one_renders(exports, member, render, tmp_path):
    one, two = member("one"), member("two")
    workers = [render(pod, part=f"echo >> {tmp_path}/parts") for pod in (one, one, two)]
    assert [each.wait() for each in workers] == [0, 0, 0]
    assert len((tmp_path / "parts").read_text().splitlines()) == 4
    assert sum("already" in each.hear() for each in workers) == 2
    assert is_whole(published(exports))


@pytest.mark.thorough
def test_another_export_does_not_wait_and_keeps_its_file(exports, member, render, tmp_path):
    pod, gate = member("one"), Gate(tmp_path)
    slow = render(pod, part=gate.command)
    gate.wait()
    assert render(pod, "--timeout=0").wait() == NOT_LOCKED
    assert render(pod, export="november.1").wait() == 0
    gate.open()
    assert slow.wait() == 0
    assert is_whole(published(exports)) and is_whole(published(exports, "november.1"))


@pytest.mark.parametrize("victim", ["worker", pytest.param("node", marks=pytest.mark.thorough)])
def test_after_a_crash_the_next_one_renders_and_the_half_file_goes(
    exports, member, render, tmp_path, victim
):
    times = {"times": FAST} if victim == "node" else {}
    pod, gate = member("one", **times), Gate(tmp_path)
    crashed = render(pod, part=gate.command)
    gate.wait()
    if victim == "node":
        pod.popen.kill()
    crashed.signal(signal.SIGKILL)
    assert published(exports) is None
    (half,) = files(exports)
    assert render(member("two", **times)).wait() == 0
    assert is_whole(published(exports))
    assert files(exports) == [published(exports)] != [half]


def test_a_worker_paused_in_a_part_may_not_publish(exports, member, render, tmp_path):
    pod, gate = member("one", times=FAST), Gate(tmp_path)
    paused = render(pod, part=gate.command)
    gate.wait()
    for process in (paused, pod):  # beside a live sidecar, its lock would last ten minutes
        process.signal(signal.SIGSTOP)
    (half,) = files(exports)
    assert render(member("two")).wait() == 0
    fresh = published(exports)
    assert fresh != half and is_whole(fresh)
    gate.open()
    for process in (pod, paused):
        process.signal(signal.SIGCONT)
    assert paused.wait() == REFUSED
    assert published(exports) == fresh and is_whole(fresh)


def test_the_store_refuses_a_worker_that_has_not_noticed_its_successor(
    exports, member, render, tmp_path
):
    gate = Gate(tmp_path)
    worker = render(member("one"), part=gate.command)
    gate.wait()
    with contextlib.closing(sqlite3.connect(exports, isolation_level=None)) as db:
        db.execute("UPDATE fence SET token = token + 1")
    gate.open()
    assert worker.wait() == REFUSED
    assert published(exports) is None


def test_what_is_missing_is_said_in_one_line(exports, tmp_path):
    words = ("render", "november", "--into", tmp_path)
    alone = ["env", "TENURE_CONTROL_SOCKET=none", *WORKER]
    refused(alone, exports, *words, said="tenure.dev/control")
    refused(WORKER, tmp_path / "new.db", *words, said="worker.py")
    refused(WORKER, exports, "open", said="was opened before")


@pytest.mark.thorough
def test_the_readmes_commands_publish_two_exports(tmp_path, started):
    terminal = Terminal(tmp_path, started)
    folder = tmp_path / "copy/export-worker"
    folder.mkdir(parents=True)
    os.symlink(EXAMPLES / "export-worker/worker.py", folder / "worker.py")
    os.symlink(CLIENTS, tmp_path / "clients")
    sidecar, script = commands("examples/export-worker/README.md", "Try it")
    terminal.start(sidecar)
    eventually((tmp_path / "tenure/control.sock").exists)
    assert terminal.run(f"cd {folder}\n{script}").count("already") == 1
    assert [is_whole(file) for file in folder.glob("*.csv")] == [True, True]
