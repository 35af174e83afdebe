"""`tenure runs --group`: the runs by key of a group."""

import json
import re
import subprocess
import urllib.parse

import pytest
from test_locks import Group, group  # noqa: F401
from test_locks_verb import columns, digest
from tests.harness import http_socket
from tests.harness.dev_server import DevServer
from tests.harness.process import run
from tests.harness.sidecar import Sidecar

USAGE, UNREACHABLE, FORBIDDEN = 64, 69, 77


@pytest.fixture
def pod(group: Group) -> Sidecar:  # noqa: F811
    return group.member("pod-a")


def once(pod: Sidecar, key: str, run_id: str, code: int = 0) -> bool:
    """Whether the run was started."""
    target = f"/v1/once?key={urllib.parse.quote(key, safe='')}&run={run_id}&wait=20s"
    reply = http_socket.ask(pod.control_socket, "POST", target).json()
    if reply.get("reason") == "done":
        return False
    target = f"/v1/unlock?grant={reply['grant']}&code={code}"
    assert http_socket.ask(pod.control_socket, "POST", target).status == 200
    return True


def runs(dev: DevServer, *words: str) -> subprocess.CompletedProcess:
    return run("runs", "--group=shop", *words, environment={"KUBECONFIG": str(dev.kubeconfig)})


def listed(dev: DevServer, *words: str) -> list[tuple[str, ...]]:
    return columns(json.loads(runs(dev, "--output=json", *words).stdout)["runs"], "key", "id")


def lease_of(key: str) -> str:
    return f"shop.runs.{int(digest(key)[0], 16)}"


def test_runs_are_listed_newest_first(dev: DevServer, pod: Sidecar) -> None:
    assert listed(dev) == [] and "no run is recorded in group default/shop" in runs(dev).stderr
    assert "--embedded" in runs(dev).stderr
    odd = "a b\x1b[2J\x9b"
    once(pod, "export", "monday")
    once(pod, odd, "monday", code=3)
    once(pod, "export", "tuesday")
    headings, *rows = (re.split(" {3,}", line) for line in runs(dev).stdout.splitlines())
    assert headings == ["RUN", "ENDED", "OUTCOME", "POD", "KEY"]
    assert [[run_id, *rest] for run_id, _, *rest in rows] == [
        ["tuesday", "done", "pod-a", "export"],
        ["monday", "failed with 3", "pod-a", json.dumps(odd)],
        ["monday", "done", "pod-a", "export"],
    ]
    assert listed(dev, "--lock=export") == [("export", "tuesday"), ("export", "monday")]
    assert listed(dev, f"--lock={odd}") == [(odd, "monday")]
    assert listed(dev, "--group=bank") == listed(dev, "--lock=other") == []
    for output in ("json", "yaml"):
        assert runs(dev, "-o", output).stdout.replace("\n", "").isprintable()


def test_forgetting_a_run_keeps_everything_else(dev: DevServer, pod: Sidecar) -> None:
    twin = next(key for key in map(str, range(999)) if lease_of(key) == lease_of("export"))
    for key, run_id in (("export", "monday"), (twin, "monday"), ("export", "tuesday")):
        once(pod, key, run_id)
    lease = dev.lease(lease_of("export"))
    lease["metadata"]["annotations"]["note"] = "kept"
    dev.put(lease)

    ambiguous = runs(dev, "forget", "monday")
    assert ambiguous.returncode == USAGE and "for 2 keys" in ambiguous.stderr
    dev.fault("fail", "update", count=2, status=409)
    assert runs(dev, "--lock=export", "forget", "monday").returncode == 0
    assert listed(dev) == [("export", "tuesday"), (twin, "monday")]
    assert dev.lease(lease_of("export"))["metadata"]["annotations"]["note"] == "kept"
    again = runs(dev, "--lock=export", "forget", "monday")
    assert again.returncode == USAGE and "not recorded" in again.stderr
    assert once(pod, "export", "monday") and not once(pod, twin, "monday")

    assert runs(dev, "forget", "tuesday").returncode == 0
    assert once(pod, "export", "tuesday")


def test_runs_that_cannot_be_decoded_are_not_overwritten(dev: DevServer, pod: Sidecar) -> None:
    once(pod, "export", "monday")
    lease = dev.lease(lease_of("export"))
    lease["metadata"]["annotations"]["tenure.dev/key-runs"] += "]"
    stored = dev.put(lease)
    for done in (runs(dev), runs(dev, "forget", "monday")):
        assert done.returncode == UNREACHABLE and "cannot be decoded" in done.stderr
    assert dev.lease(lease_of("export")) == stored


@pytest.mark.parametrize("verb", ["list", "update"])
def test_a_denied_request_is_reported(dev: DevServer, pod: Sidecar, verb: str) -> None:
    once(pod, "export", "monday")
    pod.stop()
    dev.fault("fail", verb, status=403)
    assert runs(dev, "forget", "monday").returncode == FORBIDDEN


@pytest.mark.parametrize(
    ("words", "message"),
    [
        (["--lock=a"], "name its group"),
        (["--group=Shop"], "--group"),
        (["--group=shop", "--lease=job"], "found both"),
        (["--group=shop", "--lock", ""], "--lock"),
        (["--group=shop", "--lock=a", "--lock=b"], "one key"),
        (["--group=shop", "--lock=" + "a" * 513], "one key"),
    ],
)
def test_wrong_usage(words: list[str], message: str) -> None:
    done = run("runs", *words)
    assert done.returncode == USAGE and message in done.stderr
