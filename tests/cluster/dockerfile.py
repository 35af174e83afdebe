"""Runs the manual's `docker` and `kind` commands with buildah and ctr, which need no Docker
engine. The base image comes from debootstrap. It and the two results stay in
$TENURE_CACHE/dockerfile; the build stages are removed, so each run builds everything."""

import functools
import json
import os
import shlex
import shutil
import subprocess
import tempfile
from collections.abc import Iterable
from pathlib import Path

import debians
import pytest
from tests.harness import binaries, front_page, manual, windows_checkout

TUTORIAL = "docs/getting-started.md"
BASE = "localhost/debian-13"
MICROMAMBA = "localhost/micromamba"
AUTHORITIES = "/etc/ssl/certs/ca-certificates.crt"
CACHE = binaries.cache_root() / "dockerfile"
BUILDAH = "buildah", f"--root={CACHE}/storage", f"--runroot={CACHE}/run"


def buildah(*words: str | Path, stdin: str = "") -> str:
    return subprocess.check_output([*BUILDAH, *words], input=stdin, text=True, timeout=600).strip()


def arguments(line: str, command: str) -> list[str]:
    assert line.startswith(f"{command} "), line
    return shlex.split(line.removeprefix(command), comments=True)


def make_base() -> None:
    if BASE in buildah("images", "--format={{.Name}}").split():
        return
    container = buildah("from", "scratch")
    try:
        debians.install("debian-13", Path(buildah("mount", container)))
        buildah("commit", "--quiet", container, BASE)
    finally:
        buildah("rm", container)


def make_micromamba() -> None:
    """In place of its makers' image, of which the Dockerfile takes one file."""
    container = buildah("from", "scratch")
    try:
        buildah("copy", "--quiet", container, shutil.which("micromamba"), "/bin/micromamba")
        buildah("commit", "--quiet", container, MICROMAMBA)
    finally:
        buildah("rm", container)


def build(line: str, checkout: Path) -> None:
    """Runs a `docker build` command."""
    options = "--layers", "--force-rm", "--pull-never", "--network=host"
    options += f"--build-arg=BASE={BASE}", f"--build-arg=MICROMAMBA={MICROMAMBA}"
    # The downloads trust the certificate authorities that this machine trusts.
    options += (f"--volume={AUTHORITIES}:/usr/local/share/ca-certificates/host.crt:ro",)
    words = arguments(line, "docker build")
    subprocess.check_call([*BUILDAH, "build", *options, *words], cwd=checkout)


@functools.cache
def build_images() -> None:
    """Needs the network, which a process leaves when it starts a cluster."""
    if os.geteuid() != 0 or not all(map(shutil.which, ("buildah", "debootstrap"))):
        pytest.skip("the Dockerfile needs root, and tools/install_packages.sh dockerfile")
    make_base()
    make_micromamba()
    with tempfile.TemporaryDirectory() as folder:
        checkout = windows_checkout.write(Path(folder))
        build(front_page.BUILD, checkout)
        build(manual.commands(TUTORIAL, "Install the CLI")[0].splitlines()[0], checkout)
    buildah("rmi", "--prune")


def run(image: str, *words: str, stdin: str) -> str:
    """Like `docker run --rm -i`, with only a loopback interface."""
    config = json.loads(buildah("inspect", "--type=image", image))["OCIv1"]["config"]
    command = *config.get("Entrypoint", []), *(words or config["Cmd"])
    container = buildah("from", "--pull-never", image)
    try:
        return buildah("run", "--network=none", container, "--", *command, stdin=stdin)
    finally:
        buildah("rm", container)


def files(image: str) -> dict[str, bytes]:
    container = buildah("from", "--pull-never", image)
    try:
        root = Path(buildah("mount", container))
        paths = filter(Path.is_file, root.rglob("*"))
        return {str(path.relative_to(root)): path.read_bytes() for path in paths}
    finally:
        buildah("rm", container)


def load(image: str, name: str, node_pids: Iterable[int]) -> None:
    """Like `kind load docker-image`: each node's containerd imports the image, as `name`."""
    with tempfile.TemporaryDirectory() as folder:
        archive = Path(folder, "image.tar")
        buildah("push", "--quiet", image, f"docker-archive:{archive}:{name}")
        for pid in node_pids:
            ctr = "nsenter", f"--target={pid}", "--mount", "--pid", "ctr", "--namespace=k8s.io"
            subprocess.run([*ctr, "images", "import", "-"], input=archive.read_bytes(), check=True)
