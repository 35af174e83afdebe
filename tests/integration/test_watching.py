"""What `tenure status` and `generation` show: on a terminal, piped, watched."""

import fcntl
import json
import os
import pty
import re
import select
import signal
import struct
import subprocess
import termios
import time

import pytest
from tests.harness.process import run
from tests.harness.waiting import GENEROUS, eventually

UNREACHABLE, USAGE = 69, 64
WATCH = ("status", "--watch")


@pytest.fixture
def held(sidecar):
    one = sidecar("one", "--absent-lease", "take")
    one.wait_for("held")
    return one


@pytest.fixture
def ask(process, held, monkeypatch):
    """Starts a verb that asks `held`: ask("status", TERM="xterm")."""
    monkeypatch.delenv("NO_COLOR", raising=False)

    def start(*arguments, stdout=subprocess.PIPE, **environment):
        arguments += ("--status-socket", held.status_socket)
        return process("asking", *arguments, stdout=stdout, environment=environment)

    return start


def lines_of(asking, count):
    return [asking.popen.stdout.readline().decode().strip() for _ in range(count)]


def test_piped_it_is_a_plain_line_for_each_renewal(ask):
    asking = ask(*WATCH)
    lines = [asking.popen.stdout.readline().decode() for _ in range(3)]
    for line in lines:
        assert re.fullmatch(r"\S+/job: held, generation \d+, \d+ m?s left\n", line)


def test_as_json_each_line_is_a_document(ask):
    asking = ask(*WATCH, "-o", "json")
    first = json.loads(asking.popen.stdout.readline())
    # A transition is an event, too.
    eventually(
        lambda: json.loads(asking.popen.stdout.readline())["renewals"]
        > first["renewals"]
    )


def test_it_ends_with_the_sidecar(ask, held):
    asking = ask(*WATCH)
    asking.popen.stdout.readline()
    held.kill()
    assert asking.wait() == UNREACHABLE
    assert held.status_socket in asking.stderr


def on_terminal(ask, until, verb=WATCH, **environment):
    """What a terminal of 80 columns was sent until `until` matched."""
    master, slave = pty.openpty()
    fcntl.ioctl(slave, termios.TIOCSWINSZ, struct.pack("HHHH", 24, 80, 0, 0))
    asking = ask(*verb, stdout=slave, **environment)
    os.close(slave)
    text = ""
    deadline = time.monotonic() + GENEROUS
    try:
        while not re.search(until, text):
            assert time.monotonic() < deadline, text
            if select.select([master], [], [], 0.1)[0]:
                text += os.read(master, 65536).decode()
    finally:
        asking.kill()
        os.close(master)
    return text


def test_on_a_terminal_a_view_is_drawn_anew_in_its_place(ask, held):
    text = on_terminal(ask, r"\x1b\[\d+A\r\x1b\[J", TERM="xterm", LC_ALL="C.UTF-8")
    assert f"\x1b[32mheld, generation {held.generation()}\x1b[0m" in text
    assert "\u2588" in text
    assert " until the lease expires" in text


def test_asked_once_a_terminal_gets_the_view_and_the_exit_code(ask, held):
    codes = []

    def once(*arguments, **options):
        asking = ask(*arguments, **options)
        codes.append(asking.wait())
        return asking

    text = on_terminal(once, "margin", ["status"], TERM="xterm", LC_ALL="C.UTF-8")
    assert codes == [0]
    assert f"held, generation {held.generation()}" in text
    assert "\u2588" in text and "round trip" in text
    assert "\x1b[J" not in text  # nothing is drawn over
    plain = on_terminal(once, "margin", ["status"], TERM="xterm", NO_COLOR="1")
    assert "\x1b" not in plain


def test_no_color_is_honoured_and_ascii_where_there_is_no_more(ask):
    text = on_terminal(ask, "margin", TERM="xterm", NO_COLOR="1", LC_ALL="C")
    assert "held, generation" in text
    assert "\x1b[3" not in text
    assert text.isascii()


def test_a_dumb_terminal_gets_plain_lines(ask):
    text = on_terminal(ask, "held, generation", TERM="dumb")
    assert "\x1b" not in text


@pytest.mark.parametrize("verb", ["status", "generation"])
def test_yaml_says_what_json_says(held, verb):
    done = run(verb, "-o", "yaml", "--status-socket", held.status_socket)
    assert done.returncode == 0
    served = held.status()
    assert f'generation: "{served["generation"]}"\n' in done.stdout
    assert f'lease: "{served["lease"]}"\n' in done.stdout
    assert "remainingMs:\n  toRenewBy: " in done.stdout


def test_a_watcher_of_several_leases_names_one(sidecar):
    one = sidecar("one", "--absent-lease", "take", "--lease", "a", "--lease", "b")
    one.wait_for("held", lease="b")
    done = run("status", "--watch", "--status-socket", one.status_socket)
    assert done.returncode == USAGE
    assert "a, b" in done.stderr
    eventually(lambda: one.certainty("a") == "held")


def test_the_generation_is_watched_by_its_changes(ask, sidecar, held):
    asking = ask("generation", "--watch")
    first = held.generation()
    assert lines_of(asking, 1) == [str(first)]
    two = sidecar("two")
    two.wait_for("standby")
    assert held.control("release", first).status == 200
    assert lines_of(asking, 1) == ["standby"]
    two.stop()
    assert int(lines_of(asking, 1)[0]) > first


def test_a_watched_generation_is_taken_back_when_the_sidecar_is_frozen(ask, held):
    asking = ask("generation", "--watch")
    assert lines_of(asking, 1) == [str(held.generation())]
    held.signal(signal.SIGSTOP)
    # It answers nothing, so no event says so.
    assert lines_of(asking, 1) == ["uncertain"]
    held.signal(signal.SIGCONT)
    held.kill()
    assert asking.wait() == UNREACHABLE


@pytest.mark.parametrize("verb", ["status", "generation"])
def test_a_watch_waits_no_longer_than_it_is_told_for_the_first_answer(ask, held, verb):
    held.signal(signal.SIGSTOP)
    asking = ask(verb, "--watch", "--timeout", "300ms")
    assert (asking.wait(), asking.popen.stdout.read()) == (UNREACHABLE, b"")
    assert held.status_socket in asking.stderr


def test_a_watched_generation_is_a_document_for_programs(ask, held):
    asking = ask("generation", "--watch", "-o", "json")
    documents = [json.loads(line) for line in lines_of(asking, 2)]
    assert documents[0]["generation"] == str(held.generation())
    assert documents[0]["renewals"] <= documents[1]["renewals"]
