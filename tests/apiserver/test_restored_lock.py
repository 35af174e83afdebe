"""A plain restore of an etcd snapshot that erases a lock, and none of its holder's renewals."""

import signal
import subprocess

import pytest
from tests.harness import http_socket
from tests.harness.control_plane import ControlPlane
from tests.harness.group_stage import GroupStage, post
from tests.harness.waiting import eventually

# No renewal falls between the snapshot and the lock, and the term outlasts the restore.
TIMES = ("--lease-duration=10m", "--renew-deadline=8m", "--renew-interval=30s")


@pytest.mark.thorough
def test_the_holder_of_an_erased_lock_loses_it_at_its_next_renewal(programs):
    with ControlPlane() as plane, GroupStage(plane, times=TIMES) as stage:

        def snapshot(*arguments):
            command = ["etcdctl", f"--endpoints=127.0.0.1:{plane._etcd_port}", "snapshot"]
            subprocess.run([*command, *arguments], cwd=plane.folder, check=True)

        def write():
            made = plane.request("POST", stage.leases, {"metadata": {"generateName": "other-"}})
            return int(made["metadata"]["resourceVersion"])

        first = stage.member()
        assert post(first, "/v1/lock?key=joined&wait=50s").status == 200
        snapshot("save", "snapshot.db")
        for _ in range(100):
            write()
        old = post(first, "/v1/lock?key=k&wait=50s").json()
        query = f"/v1/grant?grant={old['grant']}&wait=1s"
        assert http_socket.ask(first.control_socket, "GET", query).status == 200
        first.signal(signal.SIGSTOP)
        highest = write()

        snapshot("restore", "snapshot.db", "--data-dir=etcd-saved")
        plane.restore_storage()
        second = stage.member()
        new = post(second, "/v1/lock?key=k&wait=50s").json()
        # The first holder's watch resumes after this change, and its versions never fall.
        assert int(new["generation"]) < int(old["generation"])
        eventually(lambda: write() > highest, 300, pause=0)
        first.signal(signal.SIGCONT)

        eventually(lambda: http_socket.ask(first.control_socket, "GET", query).status == 409, 60)
        kept = http_socket.ask(second.control_socket, "GET", f"/v1/grant?grant={new['grant']}")
        assert kept.status == 200
