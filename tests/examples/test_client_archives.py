"""tools/client_packages.py: the contents of the client packages."""

import base64
import csv
import hashlib
import json
import os
import re
import subprocess
import sys
import tarfile
import zipfile

import pytest
from tests.harness.guarded_writers import CLIENTS, call, need
from tests.harness.shedlock_jars import shedlock_jars

LICENCE = (CLIENTS.parent / "LICENSE").read_bytes()
JAVA = (".jar", ".pom")


def write(folder, path):
    """Returns the warnings."""
    command = [sys.executable, CLIENTS.parent / "tools/client_packages.py", folder]
    environment = {**os.environ, "PATH": str(path)}
    done = subprocess.run(command, env=environment, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    return done.stderr


def members(package):
    if package.suffix in (".whl", ".jar"):
        with zipfile.ZipFile(package) as archive:
            return {name: archive.read(name) for name in archive.namelist()}
    with tarfile.open(package) as archive:
        return {entry.name: archive.extractfile(entry).read() for entry in archive}


def contents(folder):
    return {package.name: package.read_bytes() for package in folder.iterdir()}


def named_in_readmes():
    text = "".join(page.read_text(encoding="utf-8") for page in CLIENTS.glob("**/README.md"))
    return set(re.findall(r"\btenure-[\w.-]+\.(?:whl|jar|pom|tar\.gz)\b", text))


@pytest.fixture
def without_toolchains(tmp_path):
    warnings = write(tmp_path / "packages", tmp_path / "no-programs")
    assert "the Java client is not packaged; install javac 25" in warnings
    return tmp_path / "packages"


def test_without_toolchains_all_but_java_is_packaged_with_the_licence(without_toolchains):
    wanted = {name for name in named_in_readmes() if not name.endswith(JAVA)}
    assert set(contents(without_toolchains)) == wanted
    assert len(wanted) == 5
    for package in without_toolchains.iterdir():
        assert LICENCE in members(package).values(), package.name


def test_the_python_client_has_a_copy_of_the_licence():
    """Flit refuses a link that leaves the project, so pip could not install a checkout."""
    copy = CLIENTS / "python/LICENSE"
    assert not copy.is_symlink()
    assert copy.read_bytes() == LICENCE


def test_a_javac_that_is_too_old_counts_as_missing(tmp_path):
    (tmp_path / "javac").write_text("#!/bin/sh\necho javac 21.0.8\n")
    (tmp_path / "javac").chmod(0o755)
    assert "install javac 25" in write(tmp_path / "packages", tmp_path)


def test_the_record_of_the_wheel_matches_its_files(without_toolchains):
    files = members(*without_toolchains.glob("*.whl"))
    (record,) = [name for name in files if name.endswith("/RECORD")]
    rows = {name: rest for name, *rest in csv.reader(files.pop(record).decode().splitlines())}
    assert rows.pop(record) == ["", ""]
    assert rows.keys() == files.keys() >= {"tenure/py.typed", "tenure/aio.py"}
    for name, (digest, size) in rows.items():
        decoded = base64.urlsafe_b64decode(digest.removeprefix("sha256=") + "=")
        assert (decoded, int(size)) == (hashlib.sha256(files[name]).digest(), len(files[name]))


@pytest.mark.thorough
def test_the_node_package_has_the_files_of_npm_pack(without_toolchains):
    need("npm", what="the comparison with npm pack")
    said = call("npm", "pack", "--dry-run", "--json", "--silent", folder=CLIENTS / "node")
    packed = {f"package/{file['path']}" for file in json.loads(said)[0]["files"]}
    assert set(members(*without_toolchains.glob("*node*"))) == packed | {"package/LICENSE"}


@pytest.mark.thorough
def test_with_javac_every_package_is_written_and_is_reproducible(tmp_path):
    need("javac", "mvn", what="the package for java")
    shedlock_jars()
    for name in "ab":
        assert write(tmp_path / name, os.environ["PATH"]) == ""
    assert set(contents(tmp_path / "a")) == named_in_readmes()
    assert contents(tmp_path / "a") == contents(tmp_path / "b")
    for jar in (tmp_path / "a").glob("*.jar"):
        assert members(jar)["META-INF/LICENSE"] == LICENCE
