"""The leader guide's recipes add Tenure to a running daemon and remove it: never two copies."""

import contextlib
import pathlib
import threading
from collections.abc import Iterator
from typing import Any

import guide_images
import pytest
import yaml
from reader import Reader
from tests.harness import manual
from traffic import Traffic

pytestmark = pytest.mark.thorough
GUIDE = "docs/guides/deployments.md"


def write_manifests(reader: Reader, kind: str) -> None:
    """The guide's ledger.yaml, and plain.yaml as the guide describes it."""
    reader.create_files(GUIDE, "Add the sidecar")
    folder = reader.folder(GUIDE)
    objects = list(yaml.safe_load_all((folder / "ledger.yaml").read_text()))
    (daemon,) = (one for one in objects if one["kind"] == "Deployment")
    daemon["kind"] = kind
    pod = daemon["spec"]["template"]
    pod["spec"]["containers"][0].setdefault("env", []).append({"name": "OF", "value": reader.name})
    pod["spec"]["terminationGracePeriodSeconds"] = 5  # as process 1, httpd ignores SIGTERM
    (folder / "ledger.yaml").write_text(yaml.safe_dump_all(objects))
    daemon["spec"]["replicas"] = 1
    del pod["metadata"]["annotations"], pod["spec"]["schedulingGates"]
    (service,) = (one for one in objects if one["kind"] == "Service")
    del service["spec"]["selector"]["tenure.dev/role"]
    (folder / "plain.yaml").write_text(yaml.safe_dump_all(objects))


def copies(reader: Reader) -> int:
    """The containers in which the daemon runs. It forks for each request."""
    found = set()
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if (process / "cmdline").read_bytes().startswith(b"httpd\0") and (
                f"OF={reader.name}".encode() in (process / "environ").read_bytes().split(b"\0")
            ):
                found.add((process / "ns/mnt").readlink())
    return len(found)


@contextlib.contextmanager
def counting(reader: Reader) -> Iterator[set[int]]:
    counts: set[int] = set()
    stop = threading.Event()

    def count() -> None:
        while not stop.wait(0.1):
            counts.add(copies(reader))

    thread = threading.Thread(target=count)
    thread.start()
    try:
        yield counts
    finally:
        stop.set()
        thread.join()


@pytest.mark.parametrize("kind", ["Deployment", "StatefulSet"])
def test_one_copy_runs_and_the_service_works_after_each_recipe(
    cluster: Any, shell: Any, pushed: None, kind: str
) -> None:
    guide_images.push_public(cluster)
    reader = Reader(cluster, shell, f"recipes-{kind.lower()}")
    write_manifests(reader, kind)

    def follow(heading: str) -> None:
        script = "".join(manual.commands(GUIDE, heading))
        reader.run(script.replace("deployment", kind.lower()), GUIDE)

    def assert_one_serves(pods: int) -> None:
        reader.run(f"kubectl rollout status {kind}/ledger --timeout=3m")
        names = {pod.name for pod in reader.pods("ledger")}
        assert len(names) == pods
        reader.until(lambda: traffic.servers() in [{name} for name in names])
        reader.run("tenure check --wait --strict")

    try:
        reader.run("kubectl apply -f plain.yaml", GUIDE)
        traffic = Traffic(reader, "ledger")
        assert_one_serves(pods=1)
        with counting(reader) as counts:
            follow("Add Tenure to a running daemon")
            count = reader.kubectl("get", kind, "ledger", "-o=jsonpath={.spec.replicas}").stdout
            assert int(count) > 1
            assert_one_serves(pods=int(count))
            assert reader.kubectl("rollout", "undo", f"{kind}/ledger", check=False).returncode != 0
            follow("Remove Tenure")
            assert_one_serves(pods=1)
        assert counts == {0, 1}
        assert reader.kubectl("get", "role,rolebinding", "-o=name").stdout == ""
    finally:
        reader.delete(kind, "ledger")
