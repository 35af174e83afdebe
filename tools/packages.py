#!/usr/bin/env python3
"""The installed files, for `make install`, the tarball and the Debian package.

    tools/packages.py FOLDER_OF_PROGRAMS PREFIX [DESTDIR]
"""

import functools
import gzip
import os
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path

import version

ROOT = Path(__file__).resolve().parent.parent
HELM_PLUGIN = ROOT / "sidecar/inject/helm-plugin"
# Shell: where it looks for completions, below the prefix.
COMPLETIONS = {
    "bash": "share/bash-completion/completions/tenure",
    "zsh": "share/zsh/site-functions/_tenure",
    "fish": "share/fish/vendor_completions.d/tenure.fish",
}
NOTICES = "third-party-licences.txt"  # a release build has it beside its programs
SUMMARY = "hold a Kubernetes Lease and serve its fencing token"
EXAMPLES = re.compile(r"^Example(?:, (.*))?:\n((?:  .*\n)+)", re.M)
CONTROL = """\
Package: tenure
Version: {version}
Architecture: {architecture}
Maintainer: Tenure maintainers
Installed-Size: {kibibytes}
Section: admin
Priority: optional
Description: {summary}
 Runs a command only while a Lease is held. Includes the kubectl plugin, an
 embedded API server and a drill that tests whether a store rejects stale writes.
"""

Command = Sequence[str | Path]  # starts `tenure` on this machine, perhaps emulated


def second_of_commit() -> int:
    """The last commit's time, for reproducible files; 0 outside a Git checkout."""
    if not shutil.which("git"):
        return 0
    log = ["git", "log", "-1", "--format=%ct"]
    return int(subprocess.run(log, cwd=ROOT, capture_output=True, check=False).stdout or 0)


def output(*command: str | Path) -> bytes:
    environment = dict(os.environ, SOURCE_DATE_EPOCH=str(second_of_commit()))
    return subprocess.check_output(command, env=environment)


def man_page(name: str, summary: str, help_text: str) -> bytes:
    """help2man would fill the examples into one paragraph, so they bypass it."""
    number = version.current()
    flags = ["--no-info", f"--version-string={number}", f"--source=tenure {number}"]
    text = re.sub("(?m)^usage:", "Usage:", EXAMPLES.sub("", help_text))
    with tempfile.TemporaryDirectory() as scratch:
        script = Path(scratch, name)  # the title of the page
        script.write_text('#!/bin/sh\ncat "$0.txt"\n')
        script.chmod(0o755)
        Path(f"{script}.txt").write_text(re.sub("(?m)^Flags:", "Options:", text))
        if found := EXAMPLES.search(help_text):
            lines = f"{found[1].capitalize()}:\n{found[2]}" if found[1] else found[2]
            escaped = lines.translate(str.maketrans({"\\": r"\e", "-": r"\-", "'": r"\(aq"}))
            Path(scratch, "examples").write_text(f"[EXAMPLES]\n.nf\n{escaped}.fi\n")
            flags.append(f"--include={scratch}/examples")
        return output("help2man", *flags, f"--name={summary}", script)


@functools.cache
def man_pages(*command: str | Path) -> dict[str, bytes]:
    """An overview and a page for each subcommand, by file name."""
    listed = output(*command, "help", "--all").decode()
    made = {"tenure.1": man_page("tenure", SUMMARY, output(*command, "help").decode())}
    for verb, summary in re.findall(r"^  ([a-z][a-z-]*)  +(\S.*)$", listed, re.M):
        # An emulated tenure cannot start tenure-lab.
        program = f"{command[-1]}-lab" if verb in ("dev", "drill", "plan") else command[-1]
        text = output(*command[:-1], program, verb, "--help").decode()
        made[f"tenure-{verb}.1"] = man_page(f"tenure-{verb}", summary, text)
    return made


def shared_files(command: Command, notices: str = "") -> dict[str, bytes]:
    """The files that are the same for all architectures, by path below the prefix."""
    files = {path: output(*command, "completion", shell) for shell, path in COMPLETIONS.items()}
    pages = dict(man_pages(*command))
    pages["tenure-lab.1"] = pages["kubectl-tenure.1"] = pages["tenure.1"]
    files |= {f"share/man/man1/{name}": page for name, page in pages.items()}
    files["share/doc/tenure/copyright"] = (ROOT / "LICENSE").read_bytes()
    for name in ("plugin.yaml", "inject.sh"):
        files[f"share/tenure/helm-plugin/{name}"] = (HELM_PLUGIN / name).read_bytes()
    if notices:
        files[f"share/doc/tenure/{NOTICES}"] = notices.encode()
    return files


def install(programs: Path, shared: dict[str, bytes], prefix: Path) -> None:
    files = {f"bin/{name}": (programs / name).read_bytes() for name in ("tenure", "tenure-lab")}
    mask = os.umask(0o022)  # other users must be able to enter the new folders
    try:
        for name, content in (files | shared).items():
            path = prefix / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.unlink(missing_ok=True)  # a running program cannot be overwritten
            path.write_bytes(content)
            path.chmod(0o755 if name in files else 0o644)
    finally:
        os.umask(mask)
    plugin = prefix / "bin/kubectl-tenure"
    plugin.unlink(missing_ok=True)
    plugin.symlink_to("tenure")


def write_tarball(programs: Path, shared: dict[str, bytes], architecture: str, to: Path) -> None:
    name = f"tenure-{version.current()}-linux-{architecture}"
    with tempfile.TemporaryDirectory() as scratch:
        install(programs, shared, Path(scratch, name))
        output(
            "tar", "--sort=name", "--owner=0", "--group=0", f"--mtime=@{second_of_commit()}",
            "-czf", to / f"{name}.tar.gz", "-C", scratch, name,
        )  # fmt: skip


def write_deb(programs: Path, shared: dict[str, bytes], architecture: str, to: Path) -> None:
    # Debian compresses manual pages, and its zsh has another folder for packages.
    files = {}
    for name, content in shared.items():
        if name.startswith("share/man/"):
            files[f"{name}.gz"] = gzip.compress(content, mtime=0)
        else:
            files[name.replace("zsh/site-functions", "zsh/vendor-completions")] = content
    with tempfile.TemporaryDirectory() as scratch:
        root = Path(scratch, "package")
        install(programs, files, root / "usr")
        control = CONTROL.format(
            version=version.current(), architecture=architecture, summary=SUMMARY,
            kibibytes=sum(p.lstat().st_size for p in root.rglob("*") if p.is_file()) // 1024,
        )  # fmt: skip
        (root / "DEBIAN").mkdir()
        (root / "DEBIAN").chmod(0o755)
        (root / "DEBIAN/control").write_text(control, encoding="utf-8")
        output("dpkg-deb", "--root-owner-group", "-Zgzip", "-z6", "--build", root, to)


def main(programs: str, prefix: str, destdir: str = "") -> None:
    if not prefix:
        sys.exit("make install: PREFIX is empty; name a folder, such as PREFIX=$HOME/.local")
    if not shutil.which("help2man"):
        sys.exit("make install: help2man, which writes the manual pages, is missing; install it")
    source = Path(programs).resolve()
    if not all((source / name).is_file() for name in ("tenure", "tenure-lab")):
        sys.exit(
            f"make install: expected tenure and tenure-lab in {programs}; "
            "set PROGRAMS to a folder such as build/release, or leave it out"
        )
    target = Path(os.path.expanduser(destdir) + os.path.abspath(os.path.expanduser(prefix)))
    notices = ""
    if (source / NOTICES).exists():
        notices = (source / NOTICES).read_text(encoding="utf-8")
    else:
        print(f"make install: warning: {programs} has no {NOTICES} to install", file=sys.stderr)
    shared = shared_files([source / "tenure"], notices)
    try:
        install(source, shared, target)
    except OSError as error:
        sys.exit(
            f"make install: cannot write {error.filename}: {error.strerror}; "
            "choose a folder of your own, such as PREFIX=$HOME/.local, or run it as root"
        )
    print(f"installed tenure, tenure-lab and kubectl-tenure in {target}/bin", file=sys.stderr)


if __name__ == "__main__":
    if len(sys.argv) not in (3, 4):
        sys.exit(__doc__)
    main(*sys.argv[1:])
