#!/usr/bin/env python3
"""clang-tidy over the C++ sources, except those in lint_exempt.txt; warnings are errors.

    tools/tidy.py BUILD_DIR
    tools/tidy.py --includes SINGLE_DIR
    tools/tidy.py SINGLE_DIR FILE...

The first form reads the sources in the groups that BUILD_DIR compiles, which takes a
fraction of the time. Unused includes and shadowing can only be found in a source by
itself, so the second form looks for those, and the third runs every check on the given
files. SINGLE_DIR was configured with TENURE_GROUPS=OFF. Neither folder needs to be built.

What was clean is not read again until something that it is made of changed: a file
that it includes, its compiler flags, .clang-tidy or clang-tidy; for --includes the
source's own text. What was found clean is remembered in $TENURE_CACHE/tidy, so that a
fresh clone starts warm.
"""

import argparse
import concurrent.futures
import dataclasses
import functools
import hashlib
import json
import os
import pathlib
import re
import shlex
import subprocess
import sys

import lint

ROOT = pathlib.Path(__file__).resolve().parent.parent
PRODUCT = ("sidecar", "lab")
# From version 22, the checks skip system headers, which halves their time.
TIDY = os.environ.get("CLANG_TIDY", "clang-tidy-22")
# The C++ client is a CMake project of its own, so no compile command has its headers.
CLIENT = f"-I{ROOT}/clients/cpp/include"
# A file that the build does not compile is read with the flags of this one.
PLAIN_SOURCE = ROOT / "sidecar/support/base/check.cc"
FOUND = re.compile(r"^\S.*: (?:error|warning): .*\[[^\]]+\]$")
EXEMPT = lint.exempt_files(ROOT)
# Reported in exempt files, too.
ALWAYS = re.compile(r"\[(misc-include-cleaner|clang-diagnostic-(error|shadow))")
# Older marks are of sources long gone.
MARKS_KEPT = 5000


def is_product(source):
    return any(source.is_relative_to(ROOT / folder) for folder in PRODUCT)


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


@dataclasses.dataclass
class Job:
    """One run of clang-tidy."""

    source: pathlib.Path
    flags: list[str]
    checks: str  # added to those of .clang-tidy
    made_of: set[pathlib.Path]  # if empty, the verdict is not remembered

    def key(self, digests: Digests) -> str | None:
        """What the verdict depends on."""
        if not self.made_of:
            return None
        flags = " ".join(self.flags).replace(str(ROOT), ".")
        return digest(tool_digest(), self.checks, flags, *sorted(map(digests.of, self.made_of)))

    def examine(self):
        """The findings in one source, each with the lines that show it."""
        flags = [*self.flags, standard_library()]
        done = subprocess.run(
            [TIDY, "--quiet", f"--checks={self.checks}", str(self.source), "--", *flags],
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
            findings.append([f"{self.source}: clang-tidy failed:", done.stderr.strip()])
        return ["\n".join(lines) for lines in findings]


def forget_old_marks(folder):
    marks = sorted(folder.iterdir(), key=lambda m: m.stat().st_mtime)
    for mark in marks[:-MARKS_KEPT]:
        mark.unlink(missing_ok=True)


@functools.cache
def standard_library() -> str:
    """The flag for that of g++. By itself clang finds Debian's, which is too old."""
    libgcc = subprocess.check_output(["g++", "-print-libgcc-file-name"], text=True)
    return f"--gcc-install-dir={pathlib.Path(libgcc).parent}"


@functools.cache
def tool_digest() -> str:
    version = subprocess.check_output([TIDY, "--version"], text=True)
    here = [ROOT / ".clang-tidy", pathlib.Path(__file__)]
    return digest(version, *(path.read_text() for path in here))


def compiler_flags(build: pathlib.Path) -> dict[pathlib.Path, list[str]]:
    """Of each source, in the build's order. The product's flags precede a simulation's."""
    flags: dict[pathlib.Path, list[str]] = {}
    for entry in json.loads((build / "compile_commands.json").read_text()):
        words = shlex.split(entry["command"])
        source = pathlib.Path(entry["file"]).resolve()
        flags.setdefault(source, [*words[1 : words.index("-o")], CLIENT])
    return flags


def members(source: pathlib.Path) -> list[pathlib.Path]:
    """The sources that a group includes, or else the source itself."""
    names = re.findall(r'^#include "(.+\.cc)"$', source.read_text(), re.MULTILINE)
    return [ROOT / name for name in names] or [source]


def group_job(group: pathlib.Path, sources: list[pathlib.Path], flags: list[str]) -> Job:
    """Writes `group`, which includes the sources."""
    group.parent.mkdir(parents=True, exist_ok=True)
    group.write_text("".join(f'#include "{path.relative_to(ROOT)}"\n' for path in sources))
    done = subprocess.run(["g++", "-M", *flags, group], capture_output=True, text=True, check=False)
    names = [] if done.returncode else done.stdout.replace("\\\n", " ").split()[1:]
    files = {pathlib.Path(name).resolve() for name in names}
    made_of = files if all(file.exists() for file in files) else set()
    return Job(group, [*flags, "-Wno-shadow"], "-misc-include-cleaner", made_of)


def grouped_jobs(build: pathlib.Path, wanted: set[pathlib.Path]) -> list[Job]:
    """The build's groups, reduced to the wanted files, then each file that is in none."""
    flags = compiler_flags(build)
    jobs, unread = [], set(wanted)

    def add(name: str, sources: list[pathlib.Path], like: pathlib.Path) -> None:
        if sources := [source for source in sources if source in unread]:
            jobs.append(group_job(build / "tidy" / name, sources, flags[like]))
            unread.difference_update(sources, jobs[-1].made_of)

    for source in flags:
        add(str(source.relative_to(ROOT)), members(source), source)
    # Headers come last, because the sources include nearly all of them.
    for path in sorted(unread, key=lambda path: (path.suffix == ".h", path)):
        add(f"{path.relative_to(ROOT)}.cc", [path], PLAIN_SOURCE)
    return jobs


def work_to_do(build: pathlib.Path, includes: bool, only: list[pathlib.Path]) -> list[Job]:
    flags = compiler_flags(build)

    def alone(source: pathlib.Path) -> list[str]:
        nearby = (flags[other] for other in flags if other.parent == source.parent)
        language = "-xc++-header" if source.suffix == ".h" else "-xc++"
        return [language, *(flags.get(source) or next(nearby, flags[PLAIN_SOURCE]))]

    if only:
        return [Job(source, alone(source), "", set()) for source in only]
    checked = {ROOT / path for path in lint.checked_files(ROOT, "c++")}
    product = {path for source in flags for path in members(source) if is_product(path)}
    if not includes:
        return grouped_jobs(build, product | checked)
    checks = "-*,misc-include-cleaner,clang-diagnostic-shadow"
    sources = product | {path for path in checked if not is_product(path)}
    return [Job(source, alone(source), checks, {source}) for source in sorted(sources)]


def main(arguments):
    parser = argparse.ArgumentParser(description=__doc__.split("\n")[0])
    parser.add_argument("--includes", action="store_true", help="unused includes and shadowing")
    parser.add_argument("build", type=pathlib.Path, help="a configured build folder")
    parser.add_argument("files", type=pathlib.Path, nargs="*", help="only these, each alone")
    options = parser.parse_args(arguments)
    only = [file.resolve() for file in options.files]
    folder, digests = cache_folder(), Digests()
    todo, clean = [], 0
    for job in work_to_do(options.build.resolve(), options.includes, only):
        key = job.key(digests)
        if key and (folder / key).exists():
            os.utime(folder / key)
            clean += 1
        else:
            todo.append((job, key))

    dirty = []
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        work = {pool.submit(job.examine): (job.source, key) for job, key in todo}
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
