"""`tenure offset`: a group's generations rise again after its datastore has changed."""

import subprocess

import pytest
from test_locks import Group, group  # noqa: F401
from test_locks_verb import store
from tests.harness.dev_server import DevServer
from tests.harness.process import run

USAGE, UNREACHABLE, FORBIDDEN = 64, 69, 77


def offset(dev: DevServer, *words: str) -> subprocess.CompletedProcess:
    return run("offset", *words, "--kubeconfig", str(dev.kubeconfig))


def offset_for(dev: DevServer, token: int) -> int:
    done = offset(dev, "--group=shop", f"--token={token}")
    assert done.returncode == 0, done.stderr
    return int(done.stdout)


@pytest.mark.parametrize(
    ("before", "after", "needed"),
    [
        ("5000000", "40", True),
        ("clock", "40", True),
        ("5000000", "9000000", False),
        ("5000000", "clock", False),
        ("clock", "clock", False),
    ],
)
def test_generations_rise_after_a_migration(
    dev: DevServer,
    group: Group,  # noqa: F811
    before: str,
    after: str,
    needed: bool,
) -> None:
    dev.storage(versions=before)
    old = group.member("old")
    lock = group.held(old, "export")
    lock.unlock()
    old.stop()
    dev.storage(versions=after)
    value = offset_for(dev, lock.generation)
    assert (value > 0) == needed
    new = group.member("new", f"--generation-offset={value}")
    assert group.held(new, "export").generation > lock.generation


def test_a_token_ahead_of_nanosecond_versions(dev: DevServer, group: Group) -> None:  # noqa: F811
    dev.storage(versions="clock")
    token = group.held(group.member("old"), "a").generation + 10**12
    new = group.member("new", f"--generation-offset={offset_for(dev, token)}")
    assert group.held(new, "b").generation > token


def test_the_offset_is_the_lowest_that_exceeds_the_token(dev: DevServer) -> None:
    version = dev.version()
    assert [offset_for(dev, version + more) for more in (-1, 0, 100)] == [0, 1, 101]


def test_a_working_offset_is_never_lowered(dev: DevServer) -> None:
    store(dev, "shop.lock.a", "a", key="a", generation_offset="700")
    store(dev, "shop.lock.b", "b", key="b", generation_offset=str(2**53 - 2))
    store(dev, "bank.lock.a", "a", key="a", generation_offset="900")
    assert offset_for(dev, 0) == 700


@pytest.mark.parametrize(
    ("words", "named"),
    [
        (["--group=shop"], "--token"),
        (["--token=1"], "--group"),
        (["--group=Shop", "--token=1"], "--group"),
        *((["--group=shop", f"--token={bad}"], "--token") for bad in ("", "-1", "1e9", 2**53)),
    ],
)
def test_wrong_usage(dev: DevServer, words: list[str], named: str) -> None:
    done = offset(dev, *words)
    assert (done.returncode, done.stdout) == (USAGE, "") and named in done.stderr


@pytest.mark.parametrize(("status", "code"), [(403, FORBIDDEN), (500, UNREACHABLE)])
def test_a_failed_list_prints_no_offset(dev: DevServer, status: int, code: int) -> None:
    dev.fault("fail", "list", status=status)
    done = offset(dev, "--group=shop", "--token=1")
    assert (done.returncode, done.stdout) == (code, "")
