"""Where the control plane's programs are.

Looked for in this order: KUBEBUILDER_ASSETS (the ecosystem's convention), the
cache that build_binaries.sh fills, and PATH, where Debian's etcd is.

TENURE_KUBERNETES=1.29, 1.30 or 1.34 puts that release from conda-forge first.
1.34-beta is 1.34 with the beta API of MutatingAdmissionPolicy.
"""

import functools
import os
import pathlib
import re
import shutil
import subprocess

HERE = pathlib.Path(__file__).resolve().parent


class Missing(Exception):
    """A program is not there; the message says which and the way out."""


def kubernetes_version():
    text = (HERE.parent / "apiserver/go/go.mod").read_text()
    return re.search(r"^\s*k8s\.io/kubernetes (v\S+)", text, re.M).group(1)


def cache_root():
    base = os.environ.get("TENURE_CACHE")
    if not base:
        home = os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache")
        base = os.path.join(home, "tenure")
    return pathlib.Path(base)


def cache_folder():
    return cache_root() / "kubernetes" / kubernetes_version()


def chosen() -> str:
    return os.environ.get("TENURE_KUBERNETES", "")


def build(peer: bool = False) -> None:
    """Builds Kubernetes and the client-go peer into the cache, once, if Go is installed.
    If TENURE_KUBERNETES names another release, only a caller that needs the peer builds."""
    if shutil.which("go") and (peer or not chosen()):
        script = HERE.parent / "apiserver/build_binaries.sh"
        subprocess.run([script], check=True, stdout=subprocess.DEVNULL)


def apiserver_flags() -> list[str]:
    if not chosen().endswith("-beta"):
        return []
    return [
        "--feature-gates=MutatingAdmissionPolicy=true",
        "--runtime-config=admissionregistration.k8s.io/v1beta1=true",
    ]


@functools.cache
def _older_release(version: str) -> pathlib.Path:
    command = [str(HERE.parents[1] / "tools/find_tool.sh"), f"kubernetes{version}"]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode == 69:  # no installer
        raise Missing(done.stderr.strip())
    assert done.returncode == 0, done.stderr
    return pathlib.Path(done.stdout.strip()).parent


@functools.cache
def minor() -> int:
    """Of the kube-apiserver that `find` returns: 34 for Kubernetes 1.34."""
    said = subprocess.check_output([find("kube-apiserver"), "--version"], text=True)
    return int(said.split(".")[1])


def injects() -> bool:
    """Whether that kube-apiserver has MutatingAdmissionPolicy."""
    return minor() >= 36 or bool(apiserver_flags())


def find(name):
    if chosen() and name.startswith("kube"):
        return str(_older_release(chosen().removesuffix("-beta")) / name)
    assets = os.environ.get("KUBEBUILDER_ASSETS")
    if assets and os.access(os.path.join(assets, name), os.X_OK):
        return os.path.join(assets, name)
    # The cache before PATH: its version is the one pinned in go.mod.
    cached = cache_folder() / name
    if os.access(cached, os.X_OK):
        return str(cached)
    found = shutil.which(name)
    if found:
        return found
    raise Missing(
        f"{name} was not found in KUBEBUILDER_ASSETS, PATH or {cached.parent}; "
        "build it once with tests/apiserver/build_binaries.sh (needs Go), or "
        "install etcd with: apt-get install etcd-server"
    )
