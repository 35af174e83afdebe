"""Sidecars and subcommands of any build, on one `tenure dev`."""

import contextlib
import datetime
import itertools
import pathlib
from typing import Any

from tests.harness.dev_server import LEASES, DevServer
from tests.harness.process import BINARY, Process
from tests.harness.sidecar import Sidecar
from tests.harness.waiting import eventually

LEASE, GROUP = "job", "shop"
# What `Rig.once` returns: the exit code, and whether the command ran.
RAN, SKIPPED, REFUSED = (0, True), (0, False), (64, False)


class Rig(contextlib.ExitStack):
    """Stops its processes at the end of the `with` block."""

    def __init__(self, folder: pathlib.Path) -> None:
        super().__init__()
        self.folder = folder
        self.dev = DevServer(folder)
        self.callback(self.dev.stop)
        self.access = ("--kubeconfig", str(self.dev.kubeconfig), "--lease", LEASE)
        self._names = (f"p{number}" for number in itertools.count())

    def sidecar(self, *flags: str, program: pathlib.Path = BINARY, **variables: str) -> Sidecar:
        """Has the default lease times, which a busy machine can meet."""
        arguments = [*self.access, "--absent-lease", "take", *flags]
        name = next(self._names)
        sidecar = Sidecar(self.folder, name, arguments, variables, times=(), program=program)
        self.callback(sidecar.stop)
        return sidecar

    def holder(self, *flags: str, program: pathlib.Path = BINARY) -> Sidecar:
        sidecar = self.sidecar(*flags, program=program)
        sidecar.wait_for("held", 60)
        return sidecar

    def member(self, *flags: str, group: str = GROUP, program: pathlib.Path = BINARY) -> Sidecar:
        arguments = ["--kubeconfig", str(self.dev.kubeconfig), "--group", group, *flags]
        member = Sidecar(self.folder, next(self._names), arguments, times=(), program=program)
        self.callback(member.stop)

        def has_joined() -> bool:
            with contextlib.suppress(OSError):
                return bool(member.get("/v1/locks").json()["fresh"])
            return False

        eventually(has_joined, 60, lambda: member.stderr)
        return member

    def group_leases(self) -> list[Any]:
        leases = self.dev.request("GET", LEASES.format("default")).json()["items"]
        return [lease for lease in leases if lease["metadata"]["name"].startswith(f"{GROUP}.")]

    def restore(self, lease: Any) -> Any:
        """Creates a recorded Lease."""
        del lease["metadata"]["uid"], lease["metadata"]["resourceVersion"]
        reply = self.dev.request("POST", LEASES.format("default"), lease)
        assert reply.status == 201, reply
        return reply.json()

    def renew(self) -> None:
        """Keeps the holder of a restored Lease alive."""
        now = f"{datetime.datetime.now(datetime.UTC):%Y-%m-%dT%H:%M:%S.%fZ}"
        self.dev.patch(LEASE, {"spec": {"renewTime": now}})

    def start(self, *arguments: str, **options: Any) -> Process:
        process = Process(self.folder, next(self._names), arguments, **options)
        self.callback(process.stop)
        return process

    def run(self, *arguments: str, **options: Any) -> Process:
        process = self.start(*arguments, **options)
        process.wait(60)
        return process

    def once(
        self, sidecar: Sidecar, run_id: str, *flags: str, program: pathlib.Path = BINARY
    ) -> tuple[int, bool]:
        flags = ("--control-socket", sidecar.control_socket, "--once", "--run-id", run_id, *flags)
        process = self.run("exec", *flags, "--", "echo", "ran", program=program)
        return process.wait(), process.stdout == "ran\n"

    def annotations(self) -> dict[str, str]:
        return dict(self.dev.lease(LEASE)["metadata"]["annotations"])
