"""The binary that `make release` built, maybe for another kind of machine."""

import os
import pathlib
import platform
import shutil
import subprocess

import pytest

ROOT = pathlib.Path(__file__).resolve().parents[2]
EMULATOR = "qemu-aarch64-static"


@pytest.fixture(scope="session")
def program():
    path = pathlib.Path(os.environ.get("TENURE_BUILD", ROOT / "build/release"), "tenure")
    assert path.exists(), f"expected {path}; run make release"
    return path


@pytest.fixture(scope="session")
def emulator(program):
    """The one that runs `program`; None where the machine does."""
    header = subprocess.run(
        ["readelf", "-h", program], stdout=subprocess.PIPE, text=True, check=True
    ).stdout
    if "AArch64" not in header or platform.machine() == "aarch64":
        return None
    path = shutil.which(EMULATOR)
    assert path, f"expected {EMULATOR}; tools/install_packages.sh arm64 installs it"
    return path


@pytest.fixture
def image_root(tmp_path, program, emulator):
    """A file system with nothing but programs, and how to start `tenure` there."""
    root = tmp_path / "root"
    root.mkdir()
    for name in ("tenure", "tenure-lab"):
        shutil.copy(program.with_name(name), root / name)
    command = ["/tenure"]
    if emulator:
        shutil.copy(emulator, root / "emulator")
        command = ["/emulator", "/tenure"]
    return root, ["chroot", str(root), *command]
