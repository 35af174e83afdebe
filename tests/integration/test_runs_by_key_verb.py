"""`tenure runs --group`: the runs by key of a group."""

import concurrent.futures
import itertools
import json
import re
import subprocess
import urllib.parse

import pytest
from test_locks import Group, group  # noqa: F401
from test_locks_verb import columns
from tests.harness import http_socket
from tests.harness.dev_server import LEASES, DevServer
from tests.harness.full_runs import digest, full_runs, keys_stored_with, lease_of
from tests.harness.process import run
from tests.harness.sidecar import Sidecar
from tests.harness.waiting import eventually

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


def test_runs_are_listed_newest_first(dev: DevServer, pod: Sidecar) -> None:
    assert listed(dev) == [] and "no run is recorded in group default/shop" in runs(dev).stderr
    elsewhere = runs(dev, "--namespace=other")
    assert elsewhere.returncode == 0 and "there is no such group" in elsewhere.stderr
    _, *advised = elsewhere.stderr.split("`")[1].split()
    odd = "a b\x1b[2J\x9b"
    once(pod, "export", "monday")
    once(pod, odd, "monday", code=3)
    once(pod, "export", "tuesday")
    assert "shop" in run(*advised, environment={"KUBECONFIG": str(dev.kubeconfig)}).stdout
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


def test_a_run_without_a_row_is_still_skipped_found_and_forgotten(
    dev: DevServer, pod: Sidecar
) -> None:
    assert dev.request("POST", LEASES.format("default"), full_runs("mail")).status == 201
    *_, old = itertools.islice(keys_stored_with("mail", "mail"), 500)
    new = next(keys_stored_with("mail", "new"))
    assert [once(pod, new, run_id) for run_id in ("a", "b", "a")] == [True, True, False]
    stored = dev.lease(lease_of("mail"))["metadata"]["annotations"]
    assert sum(map(len, stored.values())) < 19_000

    assert listed(dev, f"--lock={old}") == [] and not once(pod, old, "mail:0")
    assert "no longer listed" in runs(dev, f"--lock={old}").stderr
    assert runs(dev, f"--lock={old}", "--expect-within=3000h").returncode == 0
    assert "the last was 110d" in runs(dev, f"--lock={old}", "--expect-within=25h").stderr
    assert runs(dev, f"--lock={old}", "forget", "mail:0").returncode == 0
    assert once(pod, old, "mail:0")


def test_forgetting_needs_the_key_if_a_digest_has_the_same_id(dev: DevServer, pod: Sidecar) -> None:
    lease = full_runs("mail")
    annotations = lease["metadata"]["annotations"]
    rows = json.loads(annotations["tenure.dev/key-runs"])
    rows[-1][1] = "monday"
    annotations["tenure.dev/key-runs"] = json.dumps(rows)
    assert dev.request("POST", LEASES.format("default"), lease).status == 201
    assert once(pod, "mail", "monday")
    refused = runs(dev, "forget", "monday")
    assert refused.returncode == USAGE and "for several keys" in refused.stderr


@pytest.mark.parametrize("code", [0, 1])
def test_runs_that_end_together_leave_no_attempt(dev: DevServer, pod: Sidecar, code: int) -> None:
    def attempts() -> list[dict]:
        return json.loads(runs(dev, "--output=json").stdout).get("attempts", [])

    def post(target: str) -> dict:
        return http_socket.ask(pod.control_socket, "POST", target).json()

    assert dev.request("POST", LEASES.format("default"), full_runs("mail")).status == 201
    keys = itertools.islice(keys_stored_with("mail", "new" + "x" * 400), 30)
    grants = [post(f"/v1/once?key={key}&run=a&wait=20s")["grant"] for key in keys]
    eventually(lambda: len(attempts()) == len(grants), pause=0.2)
    with concurrent.futures.ThreadPoolExecutor(len(grants)) as pool:
        list(pool.map(post, (f"/v1/unlock?grant={grant}&code={code}" for grant in grants)))
    eventually(lambda: attempts() == [], what=attempts, pause=0.2)


def test_an_attempt_that_lost_its_lock_stays_beside_a_later_success(
    dev: DevServer, pod: Sidecar
) -> None:
    with http_socket.Connection(pod.control_socket) as bound:
        target = "/v1/once?key=export&run=monday&wait=20s&bind=true"
        bound.send("POST", target)
        grant = bound.read().json()["grant"]
        dev.request("DELETE", f"{LEASES.format('default')}/shop.lock.{digest('export')}")
        eventually(lambda: pod.get(f"/v1/grant?grant={grant}").status == 409)
        reply = http_socket.ask(pod.control_socket, "POST", f"/v1/unlock?grant={grant}&code=0")
    assert (reply.status, reply.json()["reason"]) == (409, "lost")
    assert once(pod, "export", "monday")
    history = json.loads(runs(dev, "--output=json").stdout)
    assert columns(history["runs"], "id", "exitCode") == [("monday", 0)]
    assert columns(history["attempts"], "id", "outcome") == [("monday", "lost")]


def test_a_key_that_is_declared_constant_may_have_any_name(pod: Sidecar) -> None:
    assert once(pod, "purge_null_rows", "monday")
    with http_socket.Connection(pod.control_socket) as link:
        target = "/v1/once?key=purge_null_rows&run=monday&wait=20s"
        assert link.ask("POST", target).status == 400
        link.send("POST", target, {"Tenure-Key": "constant"})
        skipped = link.read().json()
    assert skipped["reason"] == "done" and skipped["endedAgoMs"] >= 0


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
