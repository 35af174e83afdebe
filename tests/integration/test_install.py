"""`tenure install`: what an init container runs to share the program."""

import contextlib
import os
import pathlib
import shutil
import subprocess
import tempfile

import pytest
from tests.harness.process import BINARY, run
from tests.harness.waiting import GENEROUS

NOT_INSTALLED = 73


def refused(done, *parts):
    assert done.returncode == NOT_INSTALLED
    assert done.stdout == ""
    assert done.stderr.startswith("tenure: cannot write ")
    assert done.stderr.count("\n") == 1
    for part in parts:
        assert part in done.stderr


def test_a_program_of_mode_0755_that_runs(tmp_path):
    umask = os.umask(0o077)
    try:
        done = run("install", str(tmp_path))
    finally:
        os.umask(umask)
    installed = tmp_path / "tenure"
    assert (done.returncode, done.stderr) == (0, "")
    assert done.stdout.startswith(f"installed {installed} (")
    assert done.stdout.count("\n") == 1
    assert os.listdir(tmp_path) == ["tenure"]
    assert installed.stat().st_mode & 0o7777 == 0o755
    assert installed.read_bytes() == BINARY.read_bytes()
    told = subprocess.run([installed, "version"], capture_output=True, timeout=GENEROUS)
    assert told.returncode == 0


def test_a_program_in_use_is_replaced_whole(tmp_path):
    """Who has the old file open reads it to its end; a running one goes on."""
    old = tmp_path / "tenure"
    shutil.copy(shutil.which("sleep"), old)
    before = old.read_bytes()
    with subprocess.Popen([old, "600"]) as running, open(old, "rb") as reader:
        try:
            assert reader.read(100) == before[:100]
            assert run("install", f"{tmp_path}/").returncode == 0
            assert reader.read() == before[100:]
            assert running.poll() is None
        finally:
            running.kill()
    assert old.read_bytes() == BINARY.read_bytes()


def test_a_folder_that_is_missing_or_none(tmp_path):
    refused(run("install", f"{tmp_path}/none"), "create the folder, or mount a volume")
    (tmp_path / "file").touch()
    refused(run("install", f"{tmp_path}/file"), "choose another place")
    (tmp_path / "tenure").mkdir()
    refused(run("install", str(tmp_path)), f"{tmp_path}/tenure", "choose another place")
    assert sorted(os.listdir(tmp_path)) == ["file", "tenure"]


@contextlib.contextmanager
def open_to_all():
    """A folder that every user can look into, with the program in it."""
    with tempfile.TemporaryDirectory() as name:
        os.chmod(name, 0o755)
        shutil.copy(BINARY, name)
        yield pathlib.Path(name)


def test_another_users_folder():
    if os.geteuid() != 0:
        pytest.skip("only root can run the program as another user")
    with open_to_all() as folder:
        (folder / "shared").mkdir()
        command = [folder / "tenure", "install", folder / "shared"]
        more = {"user": 65532, "group": 65532, "extra_groups": []}
        done = subprocess.run(
            command, capture_output=True, text=True, timeout=GENEROUS, **more
        )
        refused(done, "writable for user 65532")
        (folder / "shared").chmod(0o777)
        done = subprocess.run(
            command, capture_output=True, text=True, timeout=GENEROUS, **more
        )
        assert done.returncode == 0, done.stderr
        assert (folder / "shared/tenure").stat().st_uid == 65532


@pytest.mark.parametrize(
    "options, advice",
    [("size=1m", "free some space"), ("ro", "mount a writable volume")],
)
def test_a_volume_that_is_full_or_read_only(tmp_path, options, advice):
    if os.geteuid() != 0:
        pytest.skip("only root can mount a volume")
    script = (
        'mount -t tmpfs -o "$1" none "$2" || exit 1; "$3" install "$2"; code=$?; '
        'ls -A "$2"; exit $code'
    )
    done = subprocess.run(
        ["unshare", "--mount", "--", "sh", "-c", script, "sh", options, tmp_path, BINARY],
        capture_output=True, text=True, timeout=GENEROUS,
    )
    refused(done, advice)
