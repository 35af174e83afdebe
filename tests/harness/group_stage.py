"""Sidecars of one group on a real API server, and the Go tools that judge them."""

import json
import os
import pathlib
import subprocess

from tests.harness import binaries, http_socket
from tests.harness.control_plane import LEASES
from tests.harness.process import BINARY
from tests.harness.sidecar import Sidecar
from tests.harness.waiting import eventually

HERE = pathlib.Path(__file__).resolve().parent
VERBS = ("get", "list", "watch", "create", "update", "delete")


def go_tool(name, given):
    program = binaries.cache_folder() / "locks"
    # As in build_binaries.sh, so that Go's build cache serves both.
    flags = {
        "CGO_ENABLED": "0",
        "GOFLAGS": "-buildvcs=false -mod=readonly -trimpath -gcflags=all=-dwarf=false",
    }
    build = ["go", "-C", HERE.parent / "apiserver/locks_go", "build", "-o", program, "."]
    subprocess.run(build, env=os.environ | flags, check=True)
    done = subprocess.run(
        [program, name], input=json.dumps(given), stdout=subprocess.PIPE, text=True, check=True
    )
    return json.loads(done.stdout)


class GroupStage:
    """A namespace whose account has the Role that the manual asks for."""

    def __init__(self, plane, program=BINARY, times=()):
        self.plane = plane
        self.work = plane.workload(leases=[], verbs=VERBS)
        self.folder = self.work.folder
        self.leases = LEASES.format(self.work.namespace)
        self._program = program
        self._times = times
        self._kubeconfig = self.work.kubeconfig()
        self._started = []

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for member in self._started:
            member.kill()
        for member in self._started:
            member.stop()  # fails if a CHECK or a sanitizer reported something

    def member(self, *flags, user=None, **options):
        member = Sidecar(
            self.folder,
            f"pod-{len(self._started)}",
            ["--kubeconfig", self._kubeconfig, "--group", "shop", *flags],
            times=self._times,
            program=self.plane.for_any_user(self._program) if user else self._program,
            user=user,
            **options,
        )
        self._started.append(member)
        eventually(pathlib.Path(member.control_socket).exists)
        return member

    def stored(self):
        return [one["metadata"]["name"] for one in self.plane.request("GET", self.leases)["items"]]


def post(member, target):
    return http_socket.ask(member.control_socket, "POST", target)
