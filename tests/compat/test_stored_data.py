"""Leases, status documents and configuration files, as each release wrote them."""

import contextlib
import http.server
import json
import socketserver
import threading
import types

import pytest
from breaks import RETIRED_SETTINGS
from program_interface import RUNS
from rig import LEASE, RAN, REFUSED, SKIPPED
from tests.harness.releases import RELEASES, record

# Release dd7b0af kept only the highest id of a series.
REPEATED = dict.fromkeys(RELEASES, [SKIPPED] * 4) | {"dd7b0af": [REFUSED] * 2 + [SKIPPED] * 2}
each_release = pytest.mark.parametrize(
    "release", [*RELEASES[:-1], pytest.param(RELEASES[-1], marks=pytest.mark.quick)]
)


def take_over(rig, release, state="released"):
    """A holder of the release's Lease. It has to wait for most of them to expire."""
    lease = record(release)["stored"][state]
    del lease["metadata"]["uid"], lease["metadata"]["resourceVersion"]
    rig.dev.put(lease)
    holder = rig.holder("--lease-duration", "6s")
    assert holder.generation() > int(lease["metadata"]["annotations"]["tenure.dev/generation"])
    return holder


@each_release
def test_no_recorded_run_is_repeated(rig, release):
    check_recorded_runs(rig, release, take_over(rig, release))


@pytest.mark.thorough
@pytest.mark.parametrize("release", RELEASES)
def test_no_run_of_a_dead_holder_is_repeated(rig, release):
    check_recorded_runs(rig, release, take_over(rig, release, "held"))


def check_recorded_runs(rig, release, holder):
    for new_run in ("bill:2026-12-06", "bill:2026-12-05", "ship-1"):
        assert [rig.once(holder, run_id) for run_id in RUNS] == REPEATED[release]
        assert rig.once(holder, new_run) == RAN
    assert rig.once(holder, RUNS[1], "--rerun") == RAN
    assert rig.once(holder, RUNS[1]) == SKIPPED
    assert "runsNotKept" not in holder.status().get("warningReasons", [])


@pytest.mark.parametrize("release", RELEASES)
def test_a_forgotten_run_runs_again(rig, release):
    holder = take_over(rig, release)
    for _ in ("recorded by the release", "recorded by this build"):
        done = rig.run("runs", "forget", RUNS[2], *rig.access, "--timeout", "30s")
        assert done.wait() == 0, done.stderr
        assert rig.once(holder, RUNS[2]) == RAN


@pytest.mark.parametrize("release", RELEASES)
def test_the_first_format_is_erased_with_the_next_run(rig, release):
    holder = take_over(rig, release)
    assert holder.status()["lastRun"]["id"] == RUNS[-1]
    assert rig.once(holder, "ship-1") == RAN
    assert holder.status()["lastRun"]["id"] == "ship-1"
    assert [name for name in rig.annotations() if "last-run" in name] == []


def test_exec_finds_the_runs_in_the_status_of_the_last_release(rig):
    release = RELEASES[-1]
    body = json.dumps(record(release)["stored"]["status"]).encode()

    class Replay(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            head = b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n" % len(body)
            with contextlib.suppress(ConnectionError):  # exec does not wait for its watch
                self.wfile.write(head + body)

    sidecar = types.SimpleNamespace(control_socket=str(rig.folder / "replay.sock"))
    server = rig.enter_context(
        socketserver.ThreadingUnixStreamServer(sidecar.control_socket, Replay)
    )
    threading.Thread(target=server.serve_forever).start()
    rig.callback(server.shutdown)
    assert [rig.once(sidecar, run_id) for run_id in RUNS] == REPEATED[release]


@each_release
def test_a_configuration_file_keeps_all_its_values(rig, release):
    def values(lines):
        retired = tuple(f"{key}:" for key in RETIRED_SETTINGS)
        return {line.partition("#")[0].strip() for line in lines if not line.startswith(retired)}

    written = record(release)["stored"]["config"]
    path = rig.folder / f"{LEASE}.yaml"
    path.write_text("\n".join(written))
    done = rig.run("run", "--config", path, "--print-config")
    assert done.wait() == 0, done.stderr
    assert values(written) <= values(done.stdout.splitlines())
