#!/usr/bin/env python3
"""Writes one package for each client library. It needs no build of Tenure.

    tools/client_packages.py OUTPUT_FOLDER

The same sources give the same bytes. Only the Java packages need a toolchain; without
one they are left out, with a warning.
"""

import argparse
import base64
import gzip
import hashlib
import io
import json
import re
import subprocess
import sys
import tempfile
import tomllib
import zipfile
from collections.abc import Iterator
from pathlib import Path

import maven_installer
import oci_image
from version import current as current_version

ROOT = Path(__file__).resolve().parent.parent
CLIENTS = ROOT / "clients"
JAVA_RELEASE = 25
JAVA_SOURCES = "src/main/java"
# The clients that are distributed as source, and their files.
SOURCES = {
    "cpp": ("CMakeLists.txt", "*.cmake", "include/**/*.h", "src/*.h", "src/*.cc"),
    "go": ("go.mod", "*.go"),
    "shell": ("tenure.sh",),
}

Files = dict[str, bytes]  # contents by name


class MissingToolchain(Exception):
    """The message says what to install."""


def read(folder: Path, *patterns: str) -> Files:
    paths = (path for pattern in patterns for path in folder.glob(pattern) if path.is_file())
    return {path.relative_to(folder).as_posix(): path.read_bytes() for path in paths}


def below(folder: str, files: Files) -> Files:
    return {f"{folder}/{name}": content for name, content in files.items()}


def licence() -> Files:
    return read(ROOT, "LICENSE")


def tarball(files: Files) -> bytes:
    entries = {name: (content, 0o644) for name, content in files.items()}
    return gzip.compress(oci_image.tar(entries), mtime=0)


def zip_archive(*groups: Files) -> bytes:
    """The groups keep their order: a jar begins with its manifest, a wheel ends with its own."""
    packed = io.BytesIO()
    with zipfile.ZipFile(packed, "w") as archive:
        for files in groups:
            for name, content in sorted(files.items()):
                entry = zipfile.ZipInfo(name)
                entry.external_attr = 0o100644 << 16
                archive.writestr(entry, content, zipfile.ZIP_DEFLATED)
    return packed.getvalue()


def source_package(language: str, version: str) -> Files:
    # Not .tgz: tools/publish.sh takes those for Helm charts.
    name = f"tenure-client-{language}-{version}"
    files = read(CLIENTS / language, "README.md", *SOURCES[language]) | licence()
    return {f"{name}.tar.gz": tarball(below(name, files))}


def node_package(version: str) -> Files:
    """The layout of `npm pack`."""
    folder = CLIENTS / "node"
    listed = json.loads((folder / "package.json").read_bytes())["files"]
    patterns = [f"{name}/**/*" if (folder / name).is_dir() else name for name in listed]
    files = read(folder, "package.json", "README.md", *patterns) | licence()
    return {f"tenure-client-node-{version}.tar.gz": tarball(below("package", files))}


def wheel_record(files: Files) -> Iterator[str]:
    for name, content in sorted(files.items()):
        digest = base64.urlsafe_b64encode(hashlib.sha256(content).digest()).rstrip(b"=")
        yield f"{name},sha256={digest.decode()},{len(content)}\n"


def python_package(version: str) -> Files:
    folder = CLIENTS / "python"
    project = tomllib.loads((folder / "pyproject.toml").read_text(encoding="utf-8"))["project"]
    metadata = (
        f"Metadata-Version: 2.1\nName: tenure\nVersion: {version}\n"
        f"Summary: {project['description']}\nLicense: {project['license']}\n"
        f"Requires-Python: {project['requires-python']}\n"
        "Description-Content-Type: text/markdown\n\n"
    ).encode() + (folder / project["readme"]).read_bytes()
    wheel = b"Wheel-Version: 1.0\nGenerator: tenure\nRoot-Is-Purelib: true\nTag: py3-none-any\n"
    code = read(folder / "src", "tenure/**/*.py", "tenure/py.typed")
    info = f"tenure-{version}.dist-info"
    described = below(info, {"METADATA": metadata, "WHEEL": wheel} | licence())
    record = "".join(wheel_record(code | described)) + f"{info}/RECORD,,\n"
    archive = zip_archive(code, described, {f"{info}/RECORD": record.encode()})
    return {f"tenure-{version}-py3-none-any.whl": archive}


def require_javac() -> None:
    try:
        said = subprocess.run(["javac", "-version"], capture_output=True, text=True, check=False)
        found = re.search(r"javac (\d+)", said.stdout + said.stderr)
    except FileNotFoundError:
        found = None
    if not found or int(found[1]) < JAVA_RELEASE:
        raise MissingToolchain(f"javac {JAVA_RELEASE} or later (see CONTRIBUTING.md)")


def java_classes(sources: Path, *more_options: str | Path) -> Files:
    with tempfile.TemporaryDirectory() as classes:
        options = "--release", str(JAVA_RELEASE), "-g", "-d", classes
        files = sorted(sources.rglob("*.java"))
        quick_start = "-J-XX:TieredStopAtLevel=1"
        subprocess.run(["javac", quick_start, *options, *more_options, *files], check=True)
        return read(Path(classes), "**/*.class")


def maven_artifact(folder: Path, name: str, module: str, *javac_options: str | Path) -> Files:
    sources = folder / JAVA_SOURCES
    manifest = f"Manifest-Version: 1.0\r\nAutomatic-Module-Name: {module}\r\n\r\n"
    head = {"META-INF/MANIFEST.MF": manifest.encode()}, below("META-INF", licence())
    return {
        f"{name}.jar": zip_archive(*head, java_classes(sources, *javac_options)),
        f"{name}-sources.jar": zip_archive(*head, read(sources, "**/*.java")),
        f"{name}.pom": (folder / "pom.xml").read_bytes(),
    }


def java_package(version: str) -> Files:
    require_javac()
    return maven_artifact(CLIENTS / "java", f"tenure-{version}", "dev.tenure")


def shedlock_package(version: str) -> Files:
    require_javac()
    finder = [str(ROOT / "tools/find_tool.sh"), "shedlock"]
    found = subprocess.run(finder, stdout=subprocess.PIPE, text=True, check=False)
    if found.returncode != 0:
        raise MissingToolchain("Maven 3.10, and let it download shedlock-core")
    return maven_installer.package(version) | maven_artifact(
        CLIENTS / "shedlock", f"tenure-shedlock-{version}", "dev.tenure.shedlock",
        "-cp", found.stdout.strip(),
        "-sourcepath", CLIENTS / "java" / JAVA_SOURCES, "-implicit:none",
    )  # fmt: skip


def write(folder: Path) -> None:
    version = current_version()
    packages = python_package(version) | node_package(version)
    for language in SOURCES:
        packages |= source_package(language, version)
    for what, package in (("Java client", java_package), ("ShedLock provider", shedlock_package)):
        try:
            packages |= package(version)
        except MissingToolchain as missing:
            print(f"warning: the {what} is not packaged; install {missing}", file=sys.stderr)
    folder.mkdir(parents=True, exist_ok=True)
    for name, content in packages.items():
        (folder / name).write_bytes(content)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description="Writes one package for each client library.")
    parser.add_argument("output_folder", type=Path)
    write(parser.parse_args().output_folder)
