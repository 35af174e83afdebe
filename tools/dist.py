#!/usr/bin/env python3
"""Collects a release in build/dist. `make dist` builds what it needs first.

    tools/dist.py ARCHITECTURE=BUILD_FOLDER... [--image ARCHIVE]
"""

import argparse
import datetime
import fnmatch
import gzip
import hashlib
import os
import pathlib
import re
import shutil
import subprocess
import sys

import client_packages
import krew
import oci_image
import packages
import sbom
from version import current as current_version

ROOT = pathlib.Path(__file__).resolve().parent.parent
DIST = ROOT / "build/dist"
COMPLETIONS = {"bash": "tenure.bash", "zsh": "_tenure", "fish": "tenure.fish"}
CUSTOM_RESOURCE = "crds/tenures.yaml"


def ignored(chart):
    """The patterns of its .helmignore."""
    path = chart / ".helmignore"
    lines = path.read_text(encoding="utf-8").splitlines() if path.exists() else []
    return [line.strip().strip("/") for line in lines if line.strip()[:1] not in ("", "#")]


def packaged_chart(chart):
    """(file name, bytes) as `helm package` names and fills it, always the same."""
    text = (chart / "Chart.yaml").read_text(encoding="utf-8")
    name, version = (
        re.search(rf"^{key}: *\"?([^\s\"]+)", text, re.MULTILINE)[1]
        for key in ("name", "version")
    )
    patterns = ignored(chart)
    files = {}
    for folder, _, names in os.walk(chart, followlinks=True):
        for file in names:
            path = pathlib.Path(folder, file)
            inside = path.relative_to(chart)
            tails = [str(inside), *inside.parts, *map(str, inside.parents)]
            if any(fnmatch.fnmatch(tail, p) for tail in tails for p in patterns):
                continue
            files[f"{name}/{inside}"] = (path.read_bytes(), 0o644)
    return f"{name}-{version}.tgz", gzip.compress(oci_image.tar(files), mtime=0)


def runnable(builds):
    """How to start one of the programs here."""
    machine = subprocess.run(
        ["dpkg", "--print-architecture"], stdout=subprocess.PIPE, text=True, check=True
    ).stdout.strip()
    if machine in builds:
        return [builds[machine] / "tenure"]
    return ["qemu-aarch64-static", builds["arm64"] / "tenure"]


def write_man_pages(command, folder):
    folder.mkdir()
    for name, page in packages.man_pages(*command).items():
        (folder / name).write_bytes(page)


def time_of_commit():
    when = datetime.datetime.fromtimestamp(packages.second_of_commit(), datetime.timezone.utc)
    return when.strftime("%Y-%m-%dT%H:%M:%SZ")


def unequal(linked):
    """One line for each library that is newer in one program than in another.
    `linked`: {architecture: its parts}."""
    found = {}
    for architecture, parts in linked.items():
        for name, version, _ in parts:
            found.setdefault(name, {})[architecture] = version
    return [
        name + ": " + ", ".join(f"{of[one]} for {one}" for one in sorted(of))
        for name, of in sorted(found.items())
        # The cross compiler is older.
        if len(set(of.values())) > 1 and name != sbom.GCC
    ]


def collect(builds, image):
    shutil.rmtree(DIST, ignore_errors=True)
    DIST.mkdir(parents=True)
    described = {}
    for architecture, build in builds.items():
        for name in ("tenure", "tenure-lab"):
            program = DIST / f"{name}-linux-{architecture}"
            shutil.copy(build / name, program)
            digest = hashlib.sha256(program.read_bytes()).hexdigest()
            linked = sbom.parts(build, name)
            described[program.name] = (architecture, digest, linked)
    write_man_pages(runnable(builds), DIST / "man")
    (DIST / "completions").mkdir()
    for shell, name in COMPLETIONS.items():
        script = subprocess.run(
            [*runnable(builds), "completion", shell],
            stdout=subprocess.PIPE, check=True,
        ).stdout
        (DIST / "completions" / name).write_bytes(script)
    for chart in sorted(ROOT.glob("charts/**/Chart.yaml")):
        name, packed = packaged_chart(chart.parent)
        (DIST / name).write_bytes(packed)
    for path in (CUSTOM_RESOURCE, "LICENSE"):
        if (ROOT / path).exists():
            shutil.copy(ROOT / path, DIST)
    if image:
        shutil.copy(image, DIST)
    for line in unequal({one: linked for one, _, linked in described.values()}):
        print(f"dist.py: warning: {line}. The older one may lack security updates. Run "
              "apt-get update && apt-get upgrade, then make dist again", file=sys.stderr)
    linked = sorted({part for *_, parts in described.values() for part in parts})
    notices = sbom.notices(linked)
    (DIST / "third-party-licences.txt").write_text(notices, encoding="utf-8")
    shared = packages.shared_files(runnable(builds), notices)
    for architecture, build in builds.items():
        packages.write_tarball(build, shared, architecture, DIST)
        packages.write_deb(build, shared, architecture, DIST)
    krew.write(builds, notices, DIST)
    client_packages.write(DIST)
    text = sbom.document(current_version(), time_of_commit(), described)
    (DIST / "tenure.spdx.json").write_text(text, encoding="utf-8")


def write_checksums():
    """In the form that `sha256sum --check SHA256SUMS` reads."""
    files = sorted(p for p in DIST.iterdir() if p.is_file() and p.name != "SHA256SUMS")
    lines = [
        f"{hashlib.sha256(path.read_bytes()).hexdigest()}  {path.relative_to(DIST)}\n"
        for path in files
    ]
    (DIST / "SHA256SUMS").write_text("".join(lines), encoding="utf-8")
    return len(files)


def main(arguments):
    parser = argparse.ArgumentParser(description=__doc__.split("\n")[0])
    parser.add_argument("builds", nargs="+", metavar="ARCHITECTURE=BUILD_FOLDER")
    parser.add_argument("--image", type=pathlib.Path)
    options = parser.parse_args(arguments)
    builds = {}
    for pair in options.builds:
        architecture, _, folder = pair.partition("=")
        builds[architecture] = pathlib.Path(folder).resolve()
    collect(builds, options.image)
    print(f"build/dist: {write_checksums()} files; docs/development/releasing.md says how to pass "
          "them on", file=sys.stderr)


if __name__ == "__main__":
    main(sys.argv[1:])
