#!/usr/bin/env python3
"""clang-tidy over the C++ sources, except those in lint_exempt.txt; warnings are errors.

    tools/tidy.py BUILD_DIR SINGLE_DIR [FILE...]

BUILD_DIR is a finished build, which compiles the sources of a folder as one: read
so, they take a quarter of the time. Unused includes can only be found in a source by
itself: SINGLE_DIR was configured with TENURE_GROUPS=OFF, and has a command for
each. FILE: that source alone.

What was clean is not read again until something that it is made of changed: a file
that it includes (as ninja recorded them), its compile command, .clang-tidy or
clang-tidy; for unused includes the source's own text. What was found clean is
remembered in $TENURE_CACHE/tidy, so that a fresh clone starts warm.
"""

import concurrent.futures
import hashlib
import json
import os
import pathlib
import re
import subprocess
import sys

import lint

ROOT = pathlib.Path(__file__).resolve().parent.parent
PRODUCT = ("sidecar", "lab")
# From version 22, the checks skip system headers, which halves their time.
TIDY = os.environ.get("CLANG_TIDY", "clang-tidy-22")
# The C++ client is a CMake project of its own, so no compile command has its headers.
CLIENT = f"--extra-arg=-I{ROOT}/clients/cpp/include"
FOUND = re.compile(r"^\S.*: (?:error|warning): .*\[[^\]]+\]$")
EXEMPT = lint.exempt_files(ROOT)
# Reported in exempt files, too.
ALWAYS = re.compile(r"\[(misc-include-cleaner|clang-diagnostic-(error|shadow))")
# Older marks are of sources long gone.
MARKS_KEPT = 5000


def is_product(source, root):
    return any(source.is_relative_to(root / folder) for folder in PRODUCT)


def is_reported(finding):
    path = pathlib.Path(finding.partition(":")[0]).resolve()
    # clang stumbles over a header of cpprestsdk; that is not ours.
    if not path.is_relative_to(ROOT):
        return False
    return path.relative_to(ROOT) not in EXEMPT or bool(ALWAYS.search(finding))


def cache_folder():
    base = os.environ.get("TENURE_CACHE")
    if not base:
        home = pathlib.Path.home() / ".cache"
        base = pathlib.Path(os.environ.get("XDG_CACHE_HOME", home)) / "tenure"
    folder = pathlib.Path(base) / "tidy"
    folder.mkdir(parents=True, exist_ok=True)
    return folder


def recorded_includes(build):
    """{source: [files]}, as ninja learnt them from the compiler."""
    listing = subprocess.run(
        ["ninja", "-C", str(build), "-t", "deps"],
        stdout=subprocess.PIPE,
        text=True,
        check=True,
    ).stdout
    includes = {}
    for object_file in listing.split("\n\n"):
        names = [line.strip() for line in object_file.splitlines()[1:]]
        files = [(build / name).resolve() for name in names]
        for source in files:
            if source.suffix == ".cc":
                includes[source] = [f for f in files if not f.is_relative_to(build)]
    return includes


def scanned_includes(source: pathlib.Path) -> list[pathlib.Path]:
    """For a file that the build does not compile. Empty if the preprocessor fails."""
    folders = f"-I{ROOT}", CLIENT.removeprefix("--extra-arg=")
    command = ["g++", "-std=c++23", "-xc++", "-M", *folders, str(source)]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    names = [] if done.returncode else done.stdout.replace("\\\n", " ").split()[1:]
    return [pathlib.Path(name).resolve() for name in names]


class Digests:
    """Of our own files their bytes, of the system's their size and time."""

    def __init__(self):
        self._known = {}

    def of(self, path):
        if path not in self._known:
            self._known[path] = self._read(path)
        return self._known[path]

    @staticmethod
    def _read(path):
        if path.is_relative_to(ROOT):
            name = path.relative_to(ROOT)
            return f"{name} {name in EXEMPT} {hashlib.sha256(path.read_bytes()).hexdigest()}"
        stat = path.stat()
        return f"{path} {stat.st_size} {stat.st_mtime_ns}"


def digest(*parts):
    return hashlib.sha256("\n".join(parts).encode()).hexdigest()


class Pass:
    """The sources that one configured folder compiles, read for some of the checks."""

    def __init__(self, commands, checks, common):
        self.folder = commands
        self._checks = checks
        self._common = common
        database = json.loads((commands / "compile_commands.json").read_text())
        self.commands = {
            pathlib.Path(entry["file"]).resolve(): entry["command"].replace(
                str(ROOT), "."
            )
            for entry in database
        }
        # A file without a command may borrow any of them.
        flags = {command.partition(" -o ")[0] for command in self.commands.values()}
        self._any_command = digest(*sorted(one for one in flags if "TENURE_REVISION" not in one))

    def key(self, source, made_of):
        """What the verdict on one source depends on."""
        command = self.commands.get(source, self._any_command)
        return digest(self._common, *self._checks, command, *sorted(made_of))

    def examine(self, source):
        """The findings in one source, each with the lines that show it."""
        done = subprocess.run(
            [TIDY, "-p", str(self.folder), "--quiet", CLIENT, *self._checks, str(source)],
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
            check=False,
        )
        findings, keep = [], False
        for line in done.stdout.splitlines():
            if FOUND.match(line):
                keep = is_reported(line)
                if keep:
                    findings.append([])
            if keep:
                findings[-1].append(line.replace(f"{ROOT}/", ""))
        if done.returncode < 0 or (done.returncode and not done.stdout.strip()):
            findings.append([f"{source}: clang-tidy failed:", done.stderr.strip()])
        return ["\n".join(lines) for lines in findings]


def forget_old_marks(folder):
    marks = sorted(folder.iterdir(), key=lambda m: m.stat().st_mtime)
    for mark in marks[:-MARKS_KEPT]:
        mark.unlink(missing_ok=True)


def work_to_do(build, single, only):
    """(pass, source, key or None) of all that is to be clean."""
    version = subprocess.run([TIDY, "--version"], stdout=subprocess.PIPE, check=True)
    here = [ROOT / ".clang-tidy", pathlib.Path(__file__)]
    common = digest(version.stdout.decode(), *(path.read_text() for path in here))
    digests = Digests()
    alone = Pass(single, ["--checks=-*,misc-include-cleaner,clang-diagnostic-shadow"], common)
    everything = Pass(single, [], common)
    if only:
        yield from ((everything, source, None) for source in only)
        return
    together = Pass(build, ["--checks=-misc-include-cleaner"], common)
    includes = recorded_includes(build)

    def with_includes(how, source):
        files = includes.get(source) or scanned_includes(source)
        if files and all(file.exists() for file in files):
            return how, source, how.key(source, {digests.of(file) for file in files})
        return how, source, None

    for source in together.commands:
        if is_product(source, ROOT) or is_product(source, build):
            yield with_includes(together, source)
    # Tests and clients. For a header, clang-tidy borrows the command of a source nearby.
    for path in lint.checked_files(ROOT, "c++"):
        if not is_product(ROOT / path, ROOT):
            yield with_includes(everything, ROOT / path)
    for source in alone.commands:
        if is_product(source, ROOT):
            yield alone, source, alone.key(source, [digests.of(source)])


def main(arguments):
    if len(arguments) < 2:
        print("usage: tools/tidy.py BUILD_DIR SINGLE_DIR [FILE...]", file=sys.stderr)
        return 64
    build, single, *only = (pathlib.Path(name).resolve() for name in arguments)
    folder = cache_folder()
    todo, clean = [], 0
    for how, source, key in work_to_do(build, single, only):
        if key and (folder / key).exists():
            os.utime(folder / key)
            clean += 1
        else:
            todo.append((how, source, key))

    dirty = []
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        work = {
            pool.submit(how.examine, source): (source, key)
            for how, source, key in todo
        }
        for future in concurrent.futures.as_completed(work):
            source, key = work[future]
            if findings := future.result():
                dirty.append(source)
                print("\n".join(findings), flush=True)
            elif key:
                (folder / key).touch()
    forget_old_marks(folder)
    print(
        f"clang-tidy: {clean} unchanged, {len(todo)} read, "
        f"{len(dirty)} with findings",
        file=sys.stderr,
    )
    return 1 if dirty else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
