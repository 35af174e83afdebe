"""The manual's commands that build on Debian, exactly as they are printed, in this checkout."""

import fcntl
import json
import os
import pathlib
import re
import subprocess

import pytest
from tests.harness.front_page import PUSH
from tests.harness.manual import commands, shown
from tests.harness.project import IMAGE, VERSION

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILDING = 3600  # seconds, with an empty cache
MACHINE = subprocess.check_output(["dpkg", "--print-architecture"], text=True).strip()
ARCHITECTURES = sorted({MACHINE, "arm64"})
# A reader has not set these, but the make that runs this suite may have.
SETTINGS = re.compile(
    r"C?MAKE.*|MFLAGS|ARCH|ARGS|DESTDIR|IMAGE|PREFIX|PROGRAMS|TENURE_(?!CACHE).*"
)
# The default ports and sockets are free in here, and no process outlives the script.
APART = "unshare", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"
PREPARE = "mount -t tmpfs none /run; ip link set lo up\n"
needs_root = pytest.mark.skipif(os.geteuid() != 0, reason="only root can create namespaces")


def line(start, page="README.md", heading="Tenure"):
    """The command of that section that begins with `start`."""
    lines = "".join(commands(page, heading)).splitlines()
    (found,) = (text for text in lines if text.startswith(start))
    return found


@pytest.fixture
def alone():
    """These tests rewrite files in build/, so parallel workers take turns."""
    with open(__file__) as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


@pytest.fixture
def shell(tmp_path, alone):
    """Runs a script in the checkout, with a new home folder and the usual cache."""
    cache = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache")
    environment = {
        "TENURE_CACHE": str(cache / "tenure"),
        **{name: value for name, value in os.environ.items() if not SETTINGS.fullmatch(name)},
        "HOME": str(tmp_path),
    }

    def run(script, apart=False):
        command = ["bash", "-euo", "pipefail", "-c", PREPARE + script if apart else script]
        done = subprocess.run(
            [*APART, *command] if apart else command, cwd=ROOT, env=environment, text=True,
            stdin=subprocess.DEVNULL, capture_output=True, timeout=BUILDING, check=False,
        )  # fmt: skip
        assert done.returncode == 0, f"{script}\n{done.stdout}{done.stderr}"
        return done.stdout

    return run


@needs_root
def test_make_run_holds_a_lease_until_ctrl_c(shell, tmp_path):
    (tmp_path / "typed").write_text(line("make run"))
    # With job control, the command has a process group that receives Ctrl-C.
    _, jobs = commands("README.md", "Tenure")
    output = shell(
        f"""
        set -m
        export no_proxy='*' NO_PROXY='*'
        bash ~/typed >~/log 2>&1 &
        until curl -fs http://127.0.0.1:7421/v1/generation >&2; do
          kill -0 $! || {{ cat ~/log; exit 1; }}
          sleep 0.2
        done
        ( {jobs} ) 2>&1
        kill -INT -- -$!
        timeout 60 sh -c 'while pgrep -x "tenure|tenure-lab"; do sleep 0.1; done' >&2
        """,
        apart=True,
    )
    assert len(re.findall(r"(?m)^billing in [ab]$", output)) == 1, output
    assert shown("README.md", "Tenure")[1] in output
    assert "Released lease" in (tmp_path / "log").read_text()


@needs_root
def test_the_tutorials_probe_fails_while_the_api_server_is_paused(shell):
    (start,) = commands("docs/getting-started.md", "Hold a lease")
    (read,) = commands("docs/getting-started.md", "Read the fencing token")
    (pause,) = commands("docs/getting-started.md", "See readiness fail")
    shell("TENURE_TARGET=tenure tools/build.sh dev")
    output = shell(
        f"""
        export no_proxy='*' NO_PROXY='*' PATH=$PWD/build/dev/sidecar/cli:$PATH
        {start.strip()} >&2 &
        {{ {read} }} >&2
        {pause}
        tenure generation
        """,
        apart=True,
    )
    assert re.fullmatch(r"(ready\n)+(.*uncertain.*\n){2}(.*\n)?\d+\n", output), output


def test_make_install_fills_the_home_folder(shell, tmp_path):
    shell(line("make install", "docs/getting-started.md", "Install the CLI"))
    for program in ("tenure", "kubectl-tenure"):
        assert shell(f"~/.local/bin/{program} version").startswith(f"tenure {VERSION} ")
    assert shell("~/.local/bin/tenure-lab plan")
    assert (tmp_path / ".local/share/man/man1/tenure.1").exists()


@needs_root
@pytest.mark.parametrize("only", [MACHINE, pytest.param("", id="all", marks=pytest.mark.thorough)])
def test_the_pushed_image_works_on_each_architecture(shell, tmp_path, only):
    architectures = [only] if only else ARCHITECTURES
    registry = {
        "version": "0.1",
        "storage": {"filesystem": {"rootdirectory": str(tmp_path / "registry")}},
        "http": {"addr": "127.0.0.1:80"},
    }
    (tmp_path / "registry.json").write_text(json.dumps(registry))
    (tmp_path / "hosts").write_text("127.0.0.1 localhost registry.example.com\n")
    settings = tmp_path / ".config/containers"
    settings.mkdir(parents=True)
    (settings / "policy.json").write_text('{"default": [{"type": "insecureAcceptAnything"}]}')
    (settings / "registries.conf").write_text(
        '[[registry]]\nlocation = "registry.example.com"\ninsecure = true\n'
    )
    build, push = PUSH.split("\n", 1)
    (ROOT / "build/image/tenure.oci.tar").unlink(missing_ok=True)
    shell(f"{build} ARCH={only}" if only else build)
    shell(
        f"""
        mount --bind ~/hosts /etc/hosts
        export no_proxy='*' NO_PROXY='*'
        docker-registry serve ~/registry.json >~/registry.log 2>&1 &
        until curl -s http://registry.example.com/v2/; do kill -0 $!; sleep 0.1; done
        {push}
        for one in {" ".join(architectures)}; do
          skopeo --override-arch $one copy docker://{IMAGE} dir:$HOME/$one
        done
        """,
        apart=True,
    )
    for architecture in architectures:
        (layer,) = json.loads((tmp_path / architecture / "manifest.json").read_text())["layers"]
        emulator = "" if architecture == MACHINE else "qemu-aarch64-static"
        output = shell(
            f"""
            cd ~/{architecture}
            tar -xzf {layer["digest"].partition(":")[2]}
            grep -q 'GNU LESSER' licenses/third-party-licences.txt
            {emulator} ./tenure version
            '{ROOT}/build/release/tenure-lab' dev --port 0 --kubeconfig-out config >&2 &
            until [ -s config ]; do kill -0 $!; sleep 0.1; done
            {emulator} ./tenure run --kubeconfig config --lease demo --absent-lease take >&2 &
            timeout 120 sh -c 'until {emulator} ./tenure generation; do sleep 0.2; done'
            """,
            apart=True,
        )
        assert re.fullmatch(rf"tenure {re.escape(VERSION)} .*\n[1-9]\d*\n", output), output


@pytest.mark.thorough
def test_make_dist_packages_each_architecture(shell):
    shell("make dist")
    shell("cd build/dist && sha256sum --check SHA256SUMS")
    for architecture in ARCHITECTURES:
        package = f"build/dist/tenure_{VERSION}_{architecture}.deb"
        assert shell(f"dpkg-deb --field {package} Architecture") == f"{architecture}\n"
    for chart in "tenure", "tenure-lib":
        assert (ROOT / f"build/dist/{chart}-{VERSION}.tgz").exists()
