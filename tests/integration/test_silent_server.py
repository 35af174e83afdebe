"""An API server whose connections stay open and never answer."""

import time

import pytest
from group_members import answers
from test_exec_shards import log, worker  # noqa: F401
from test_reports import REPORTS, ended
from test_tls import secured  # noqa: F401
from tests.harness.group_stage import post
from tests.harness.sidecar import Sidecar
from tests.harness.waiting import eventually


def test_only_a_member_that_holds_something_becomes_unready(tmp_path, started, dev):
    flags = ["--kubeconfig", dev.kubeconfig, "--group=shop", "--lease-duration=10m"]
    # The idle member becomes uncertain first.
    idle = Sidecar(tmp_path, "idle", flags, times=["--renew-deadline=4s", "--renew-interval=1s"])
    busy = Sidecar(tmp_path, "busy", flags, times=["--renew-deadline=7s", "--renew-interval=1s"])
    started += [idle, busy]
    eventually(lambda: all(answers(m) and m.probe("/readyz").status == 200 for m in (idle, busy)))
    assert post(busy, "/v1/lock?key=a&wait=20s").status == 200
    dev.freeze()
    eventually(lambda: busy.probe("/readyz").status == 503)
    assert idle.probe("/readyz").status == 200
    dev.thaw()


@pytest.mark.thorough
def test_reports_are_sent_again_after_silent_handshakes(tmp_path, started, secured):  # noqa: F811
    flags = ["--kubeconfig", secured.kubeconfig(), "--lease=job", "--absent-lease=take"]
    flags += ["--tenure-resource", "--events", "--label-pod"]
    secured.front.silent = True
    one = Sidecar(tmp_path, "one", flags, times=())
    started.append(one)
    eventually(lambda: "TLS handshake" in one.stderr)
    secured.front.silent = False
    eventually(lambda: len(ended(one)) == len(REPORTS), 90, "the server's 404 for each report")


@pytest.mark.thorough
@pytest.mark.parametrize("outage", [33, 37, 41])
def test_a_holder_returns_within_5_s_behind_a_proxy_that_swallowed_requests(
    tmp_path, started, secured, log, worker, outage  # noqa: F811
):
    """The lease lasts 31 s, and a read may then take 12 s."""
    flags = ["--kubeconfig", secured.kubeconfig(), "--lease=job", "--absent-lease=take"]
    one = Sidecar(tmp_path, "one", [*flags, "--group=shop"], times=["--ride-out=20s"])
    started.append(one)
    one.wait_for("held")
    worker(one, 2)
    log.wait_for(one=2)
    secured.front.swallows = True
    secured.front.cut()
    time.sleep(outage)
    assert one.certainty() != "held" and not log.running("one")
    secured.front.swallows = False
    back = time.monotonic()
    one.wait_for("held")
    held = time.monotonic() - back
    log.wait_for(one=2)
    shards = time.monotonic() - back
    print(f"held after {held:.1f} s, and the shards ran after {shards:.1f} s")
    assert held < 5
    assert shards < 8, "a member also waits for its watch"
