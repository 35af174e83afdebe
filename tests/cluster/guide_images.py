"""Stand-ins for the public images that the guides name, and the images that a reader builds."""

import functools
from typing import Any

import images
from tests.harness import manual

Image = tuple[bytes, dict[str, Any]]
PATH = {"Env": ["PATH=/usr/bin:/bin"]}
# It outlives SIGTERM until the Service has dropped the pod.
NGINX = """#!/bin/sh
[ "$*" = '-g daemon off;' ] || exit 0
hostname > /tmp/index.html
httpd -f -p 80 -h /tmp &
trap 'sleep 3; kill $!; exit 0' TERM
wait
"""
# All replicas compete for the same export, a new one every three seconds.
EXPORTS = """
import runpy, signal, sys, time
signal.signal(signal.SIGTERM, lambda *_: sys.exit())
while True:
    time.sleep(3 - time.time() % 3)
    sys.argv[1:] = [str(round(time.time() / 3))]
    runpy.run_path("export.py")["database"].close()
"""


def curl() -> Image:
    layer = images.Layer()
    layer.add_busybox()
    layer.add_with_libraries("/usr/bin/curl")
    return layer.bytes(), {**PATH, "User": "100"}


def nginx() -> Image:
    layer = images.Layer()
    layer.add_busybox()
    layer.write("bin/nginx", NGINX)
    return layer.bytes(), {**PATH, "Cmd": ["nginx", "-g", "daemon off;"]}


def programs(variables: dict[str, str]) -> Image:
    """The guides' Python programs. Its default command runs that of the guide on locks."""
    layer = images.Layer()
    layer.add_busybox()
    layer.add_python(*images.DRIVERS)
    layer.add(images.ROOT / "clients/python/src/tenure", "app/tenure")
    for page, heading in (
        ("docs/guides/read-the-generation.md", "Deploy the application"),
        ("docs/guides/locks.md", "Write under the lock"),
    ):
        name, _, text = manual.blocks(page, heading)[0]
        layer.write(f"app/{name}", text)
    settings = [*PATH["Env"], *(f"{name}={value}" for name, value in variables.items())]
    return layer.bytes(), {"Env": settings, "WorkingDir": "/app", "Cmd": ["python3", "-c", EXPORTS]}


@functools.cache
def push_public(cluster: Any) -> None:
    images.build_and_push(cluster, "curlimages/curl:latest", curl)
    images.build_and_push(cluster, "library/nginx:1.16.0", nginx, "library/nginx:1.28")


def push_programs(cluster: Any, variables: dict[str, str]) -> None:
    images.build_and_push(cluster, "counter:1", lambda: programs(variables), "exports:latest")
