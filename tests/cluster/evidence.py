"""Keeps the data that tells a fault of a scheduled job from a stall of the machine or API server.

machine.txt   four lines a second with the load; a gap is a stall of the whole machine
api.txt       the duration of a list of the Leases, twice a second, and each one that changed
pods/         the logs of all containers, also of deleted pods
*.log         the logs of the control plane

Each line of the first two begins with the ledger's time and the seconds since 1970."""

import contextlib
import http.client
import json
import os
import pathlib
import shutil
import tempfile
import threading
import time
from collections.abc import Callable, Iterator

from pods import Shop
from tests.harness.control_plane import ApiError
from tests.harness.waiting import boot_now


def _sample(
    file: pathlib.Path, read: Callable[[], str], pause: float, stop: threading.Event
) -> None:
    with file.open("w", buffering=1) as lines:
        while not stop.wait(pause):
            began, wall = boot_now(), time.time()
            try:
                text = read()
            except (OSError, http.client.HTTPException, ApiError) as error:
                text = repr(error)
            lines.write(f"{began:.2f} {wall:.2f} took {boot_now() - began:.2f} s: {text}\n")


@contextlib.contextmanager
def recording(shop: Shop, group: str, folder: pathlib.Path) -> Iterator[None]:
    """Replaces the contents of `folder`."""
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    links = pathlib.Path(tempfile.mkdtemp(dir=shop.cluster.folder))
    versions: set[str] = set()

    def machine() -> str:
        # A hard link keeps a log after the kubelet has deleted it.
        for node in shop.cluster.nodes:
            for log in node.folder.glob(f"pods/{shop.name}_*/*/*.log"):
                with contextlib.suppress(FileExistsError, FileNotFoundError):
                    os.link(log, links / "_".join(log.parts[-3:]))
        return pathlib.Path("/proc/loadavg").read_text().strip()

    def changed_leases() -> str:
        leases = [one["metadata"] for one in shop.labelled("lease", "tenure.dev/group", group)]
        changed = [one for one in leases if one["resourceVersion"] not in versions]
        versions.update(one["resourceVersion"] for one in changed)
        return json.dumps({one["name"]: one.get("annotations") for one in changed})

    stop = threading.Event()
    threads = [
        threading.Thread(target=_sample, args=(folder / name, read, pause, stop))
        for name, read, pause in (("machine.txt", machine, 0.25), ("api.txt", changed_leases, 0.5))
    ]
    for thread in threads:
        thread.start()
    try:
        yield
    finally:
        stop.set()
        for thread in threads:
            thread.join()
        shutil.copytree(links, folder / "pods")
        for log in shop.cluster.folder.glob("*.log"):
            shutil.copy(log, folder)
