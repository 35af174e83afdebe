"""`make install`, the tarball and the Debian package work without the checkout."""

import gzip
import hashlib
import json
import os
import re
import subprocess
import tarfile

import dist
import packages
import pytest

ROOT = packages.ROOT
# Hides the checkout, and ends whatever the script started.
WITHOUT_CHECKOUT = [
    "unshare", "--net", "--pid", "--fork", "--kill-child", "--mount-proc", "bash", "-ec",
    'mount -t tmpfs none "$0"; ip link set lo up; eval "$1"', ROOT,
]  # fmt: skip


@pytest.fixture(scope="module")
def release(program, emulator, tmp_path_factory):
    if emulator or os.geteuid() != 0:
        pytest.skip("installing needs root, and programs for this machine")
    machine = subprocess.check_output(["dpkg", "--print-architecture"], text=True).strip()
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(dist, "DIST", tmp_path_factory.mktemp("dist"))
        dist.collect({machine: program.parent}, None)
        return dist.DIST


@pytest.fixture(scope="module", params=["make install", "tarball", "deb"])
def prefix(request, release, program, tmp_path_factory):
    folder = tmp_path_factory.mktemp("installed") / "with space"
    folder.mkdir()
    if request.param == "deb":
        (package,) = release.glob("*.deb")
        subprocess.check_call(["dpkg", f"--root={folder}", "--log=/dev/null", "-i", package])
        return folder / "usr"
    if request.param == "tarball":
        (archive,) = release.glob("*-linux-*.tar.gz")
        subprocess.check_call(["tar", "-xf", archive, "--strip-components=1", "-C", folder])
        return folder
    for _ in range(2):  # the second replaces an installation
        command = ["make", "install", f"PREFIX={folder}", f"PROGRAMS={program.parent}"]
        subprocess.check_call(command, cwd=ROOT)
    return folder


@pytest.fixture
def shell(prefix, tmp_path_factory):
    home = tmp_path_factory.mktemp("home")
    path = f"{prefix}/bin:/usr/sbin:/usr/bin:/sbin:/bin"
    return lambda script: subprocess.check_output(
        [*WITHOUT_CHECKOUT, script], cwd=home, text=True, timeout=180,
        env={"PATH": path, "HOME": home, "XDG_RUNTIME_DIR": home},
    )  # fmt: skip


def test_the_release_has_the_client_packages(release):
    assert len([*release.glob("tenure-client-*.tar.gz"), *release.glob("*.whl")]) == 5
    assert not list(release.glob("*client*.tgz")), "make publish would push it as a chart"


def test_the_release_has_both_charts(release):
    charts = {one.name.rpartition("-")[0] for one in release.glob("*.tgz")}
    assert charts == {"tenure", "tenure-lib"}


def test_the_krew_manifest_names_an_archive_of_plain_files(release, tmp_path):
    (platform,) = json.loads((release / "tenure.yaml").read_text())["spec"]["platforms"]
    archive = release / platform["uri"].rpartition("/")[2]
    assert hashlib.sha256(archive.read_bytes()).hexdigest() == platform["sha256"]
    with tarfile.open(archive) as packed:
        assert all(entry.isfile() for entry in packed) and "LICENSE" in packed.getnames()
    subprocess.check_call(["tar", "-xf", archive, "-C", tmp_path])
    (tmp_path / "kubectl-tenure").symlink_to(platform["bin"])
    assert subprocess.check_output([tmp_path / "kubectl-tenure", "version"]).startswith(b"tenure ")


def test_the_embedded_server_grants_a_lease(shell):
    script = "tenure run --embedded >&2 & until kubectl-tenure generation; do sleep 0.1; done"
    assert int(shell(script)) > 0


# The test above shows that each installation finds its tenure-lab.
@pytest.mark.parametrize("prefix", ["make install"], indirect=True)
def test_the_drill_passes(shell):
    assert re.search(r'"outcome": *"passed"', shell("tenure drill -o json"))


@pytest.mark.parametrize("prefix", ["make install"], indirect=True)
def test_the_drill_does_not_claim_to_have_stepped_a_clock(shell):
    output = shell("tenure drill --drill clock-step || echo exit $?")
    assert "SKIPPED clock-step: this static build" in output and output.endswith("exit 3\n")


@pytest.mark.parametrize("prefix", ["make install"], indirect=True)
def test_all_drills_list_the_clock_step_as_not_run(shell):
    # This adapter exits at once, which ends the other scenarios early.
    output = shell(
        "ln -s /bin/false tenure-store-none; "
        "tenure drill --all --store none://x --store-path . -o json || :"
    )
    report = json.loads(output)
    assert report["unsupported"] == ["clock-step"]
    assert "clock-step" not in [each["name"] for each in report["drills"]]


def test_the_helm_plugin_is_installed(prefix):
    plugin = prefix / "share/tenure/helm-plugin"
    assert sorted(path.name for path in plugin.iterdir()) == ["inject.sh", "plugin.yaml"]


def test_the_licences_are_installed(prefix, release):
    installed = (prefix / "share/doc/tenure/third-party-licences.txt").read_text()
    assert "GNU LESSER GENERAL PUBLIC LICENSE" in installed
    assert installed == (release / "third-party-licences.txt").read_text()
    assert "Apache License" in (prefix / "share/doc/tenure/copyright").read_text()


def test_manual_pages_and_completions_are_installed(prefix):
    pages = {path.name.partition(".")[0] for path in prefix.glob("share/man/man1/*")}
    assert {"tenure", "tenure-lab", "kubectl-tenure", "tenure-hand-over", "tenure-drill"} <= pages
    assert "tenure-fence" in pages
    (page,) = prefix.glob("share/man/man1/tenure-exec.1*")
    text = gzip.decompress(page.read_bytes()) if page.suffix == ".gz" else page.read_bytes()
    assert b".TH TENURE-EXEC " in text
    for pattern in ("bash-completion/completions/tenure", "zsh/*/_tenure", "fish/*/tenure.fish"):
        (script,) = prefix.glob(f"share/{pattern}")
        assert "complete-line" in script.read_text()
