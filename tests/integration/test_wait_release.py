"""`tenure wait` and `tenure release`, as a script beside a sidecar uses them."""

import os
import signal
import time

import pytest
from tests.harness.http_socket import connect
from tests.harness.process import run
from tests.harness.waiting import eventually

REACHED, NOT_RELEASED, UNCERTAIN = 0, 1, 2
USAGE, UNREACHABLE, NOT_IN_TIME = 64, 69, 75


def wait(one, state, *flags):
    return run("wait", f"--for={state}", "--status-socket", one.status_socket, *flags)


def release(one, *flags):
    return run("release", "--control-socket", one.control_socket, *flags)


def test_what_is_so_already_is_reached_at_once(sidecar):
    one = sidecar("one", "--absent-lease", "take")
    held = wait(one, "held")
    assert held.returncode == REACHED
    assert f"generation {one.status()['generation']}" in held.stdout
    two = sidecar("two")
    assert wait(two, "standby").returncode == REACHED


def test_a_state_that_does_not_come_is_75_with_the_one_found(sidecar):
    one = sidecar("one", "--absent-lease", "take")
    one.wait_for("held")
    done = wait(one, "standby", "--timeout", "1500ms")
    assert (done.returncode, done.stdout) == (NOT_IN_TIME, "")
    assert "held, generation" in done.stderr


def test_a_take_over_ends_the_wait(process, sidecar):
    one = sidecar("one", "--absent-lease", "take")
    one.wait_for("held")
    two = sidecar("two")
    two.wait_for("standby")
    waiting = process("w", "wait", "--for=held", "--status-socket", two.status_socket)
    one.kill()
    assert waiting.wait() == REACHED
    assert two.generation() > 0


def test_nobody_there_is_69_in_one_line(tmp_path):
    path = str(tmp_path / "none.sock")
    done = run("wait", "--for=held", "--status-socket", path, "--timeout", "300ms")
    assert (done.returncode, done.stdout) == (UNREACHABLE, "")
    assert path in done.stderr
    assert len(done.stderr.splitlines()) == 1


def test_a_sidecar_that_starts_late_is_waited_for(process, sidecar, tmp_path):
    path = str(tmp_path / "one" / "status.sock")
    waiting = process("w", "wait", "--for=held", "--status-socket", path)
    sidecar("one", "--absent-lease", "take")
    assert waiting.wait() == REACHED


@pytest.mark.parametrize("timeout", [("--timeout", "500ms"), ()])
def test_a_frozen_sidecar_is_one_that_does_not_answer(sidecar, timeout):
    """Within the timeout, or within ten seconds where there is none."""
    one = sidecar("one", "--absent-lease", "take")
    one.wait_for("held")
    one.signal(signal.SIGSTOP)
    try:
        done = wait(one, "standby", *timeout)
    finally:
        one.signal(signal.SIGCONT)
    assert (done.returncode, done.stdout) == (UNREACHABLE, "")
    assert len(done.stderr.splitlines()) == 1
    assert f"{one.status_socket} does not answer" in done.stderr


def waiting_for_standby(process, one):
    """A wait without a timeout, once it is connected."""
    made = process("w", "wait", "--for=standby", "--status-socket", one.status_socket)
    eventually(lambda: connected(made.pid))
    return made


def test_a_wait_ends_although_the_sidecar_is_frozen_while_it_lasts(process, sidecar):
    one = sidecar("one", "--absent-lease", "take")
    one.wait_for("held")
    waiting = waiting_for_standby(process, one)
    one.signal(signal.SIGSTOP)
    try:
        assert waiting.wait() == UNREACHABLE
    finally:
        one.signal(signal.SIGCONT)


def test_where_too_many_watch_the_state_is_asked_for(sidecar):
    one = sidecar("one", "--absent-lease", "take")
    one.wait_for("held")
    watchers = [connect(one.status_socket) for _ in range(32)]
    for watcher in watchers:
        watcher.sendall(b"GET /v1/watch HTTP/1.1\r\nHost: localhost\r\n\r\n")
        assert watcher.recv(64).startswith(b"HTTP/1.1 200")
    assert wait(one, "held", "--timeout", "10s").returncode == REACHED
    for watcher in watchers:
        watcher.close()


def test_waiting_is_not_polling(process, sidecar):
    """Nothing happens, so it wakes for the events alone."""
    one = sidecar("one", "--absent-lease", "take")
    one.wait_for("held")
    waiting = waiting_for_standby(process, one)
    before = sleeps(waiting.pid)
    time.sleep(1)
    # A renewal a second is an event; to ask every 20 ms would be 50.
    assert sleeps(waiting.pid) - before <= 20


def connected(pid):
    folder = f"/proc/{pid}/fd"
    try:
        links = [os.readlink(f"{folder}/{name}") for name in os.listdir(folder)]
    except FileNotFoundError:
        return False  # one was closed meanwhile
    return any("socket" in link for link in links)


def sleeps(pid):
    """How often it has gone to sleep."""
    with open(f"/proc/{pid}/status", encoding="ascii") as file:
        line = next(one for one in file if one.startswith("voluntary"))
    return int(line.split()[1])


@pytest.mark.parametrize("flags", [(), ("--for=uncertain",), ("--for",)])
def test_a_state_that_cannot_be_waited_for_is_usage(flags):
    done = run("wait", *flags)
    assert (done.returncode, done.stdout) == (USAGE, "")


def test_of_several_leases_one_is_to_be_named(sidecar):
    one = sidecar("one", "--absent-lease", "take", "--lease", "a", "--lease", "b")
    one.wait_for("held", lease="b")
    unnamed = wait(one, "held")
    assert unnamed.returncode == USAGE
    assert "a, b" in unnamed.stderr
    assert wait(one, "held", "--lease", "b").returncode == REACHED


def test_of_slots_any_will_do(sidecar):
    one = sidecar("one", "--absent-lease", "take", "--lease", "s", "--slots", "2")
    two = sidecar("two", "--absent-lease", "take", "--lease", "s", "--slots", "2")
    for each in (one, two):
        done = run("wait", "--for=held", "--status-socket", each.status_socket)
        assert done.returncode == 0
        assert "held, generation" in done.stdout
        assert run("status", "--status-socket", each.status_socket).returncode == REACHED
    three = sidecar("three", "--lease", "s", "--slots", "2")
    done = run("wait", "--for=standby", "--status-socket", three.status_socket)
    assert done.returncode == 0, done.stderr
    released = release(one)
    assert released.returncode == 0, released.stderr


def test_release_hands_the_lease_over(dev, sidecar):
    one = sidecar("one", "--absent-lease", "take")
    generation = one.wait_for("held")["generation"]
    done = release(one)
    assert done.returncode == 0
    assert done.stdout == f"released generation {generation}\n"
    eventually(lambda: one.generation() != int(generation))


def test_what_the_api_server_did_not_acknowledge_is_not_released(dev, sidecar):
    one = sidecar("one", "--absent-lease", "take", times=("--preset", "default"))
    generation = one.wait_for("held")["generation"]
    dev.signal(signal.SIGSTOP)
    try:
        done = release(one, "--timeout", "300ms")
        assert (done.returncode, done.stdout) == (NOT_IN_TIME, "")
        assert "has not confirmed it" in done.stderr
        assert one.generation() == 0
    finally:
        dev.signal(signal.SIGCONT)
    eventually(lambda: one.generation() > int(generation))


def test_release_takes_the_generation_at_its_word(sidecar):
    one = sidecar("one", "--absent-lease", "take")
    generation = int(one.wait_for("held")["generation"])
    wrong = release(one, "--generation", str(generation + 1))
    assert (wrong.returncode, wrong.stdout) == (NOT_RELEASED, "")
    assert one.generation() == generation
    assert release(one, "--generation", str(generation)).returncode == 0


def test_release_is_refused_while_work_runs(sidecar):
    one = sidecar("one", "--absent-lease", "take")
    generation = int(one.wait_for("held")["generation"])
    assert one.control("work", generation).status == 200
    refused = release(one)
    assert refused.returncode == NOT_RELEASED
    assert "work is still running" in refused.stderr
    assert one.generation() == generation
    assert one.control("done", generation).status == 200
    assert release(one).returncode == 0


def test_there_is_nothing_to_release_on_standby_or_in_doubt(dev, sidecar):
    times = "--lease-duration=60s", "--renew-deadline=2s", "--renew-interval=500ms"
    one = sidecar("one", "--absent-lease", "take", times=times)  # it stays uncertain for long
    one.wait_for("held")
    two = sidecar("two")
    two.wait_for("standby")
    standby = release(two)
    assert (standby.returncode, standby.stdout) == (NOT_RELEASED, "")
    assert "not released" in standby.stderr
    dev.kill()
    one.wait_for("uncertain")
    assert release(one).returncode == UNCERTAIN


def test_release_needs_the_control_socket(sidecar, tmp_path):
    one = sidecar("one", "--absent-lease", "take")
    generation = int(one.wait_for("held")["generation"])
    done = run("release", "--control-socket", one.status_socket)
    assert done.returncode == USAGE
    assert "control" in done.stderr
    none = run("release", "--control-socket", str(tmp_path / "none.sock"))
    assert none.returncode == UNREACHABLE
    assert run("release", "--generation", "007").returncode == USAGE
    assert one.generation() == generation
    assert os.path.exists(one.control_socket)
