#!/usr/bin/env python3
"""The tests are tested: changes the core, the driver, the loop, the group member and the
grants in small ways, and runs the tests that should notice.

    tests/mutants/mutate.py [--count N] [--seed TEXT] [--only NAME...] [--list]
                            [--subject NAME] [--quick] [--jobs N]

The set is all those by hand, and of those by rule what operators.py says. Without
--count every mutant of it. With it N of them, drawn by the seed (default: the
commit), which is printed. One seed draws the same mutants for as long as their
lines stay as they are. --quick leaves out the two programs that search, which take
most of the time and notice what no other did only now and then. The sources are never
written: each mutant is one object in a folder of its own, linked into a library
under the programs of tests, which stop at the first failure.

A mutant that no test notices is a failure, unless docs/development/testing.md says why it
changes nothing that matters.
"""

import argparse
import concurrent.futures
import dataclasses
import hashlib
import os
import pathlib
import re
import resource
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator

import by_hand
import operators

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
SOURCES = (
    *sorted((ROOT / "sidecar/core/authority").rglob("*.cc")),
    ROOT / "sidecar/daemon/coordinator/driver.cc",
)
CORE = (
    *sorted((ROOT / "sidecar/support/base").glob("*.cc")),
    *SOURCES,
    ROOT / "sidecar/support/os/clock.cc",
    ROOT / "sidecar/daemon/coordinator/loop.cc",  # by hand only
    ROOT / "sidecar/daemon/coordinator/snapshot_board.cc",
    ROOT / "sidecar/exec/process/guard.cc",
)
MODEL = ("tests/sim/api_server_model.cc",)
SIM = [
    str(path.relative_to(ROOT))
    for path in sorted((ROOT / "tests/sim").glob("*.cc"))
    if not path.name.endswith(("canary_test.cc", "print_digests.cc"))
]
COMPILER = ["g++", "-std=c++23", "-fPIC"]
# A bound moved by one is noticed where the index leaves its vector.
MUTANT_FLAGS = ("-O0", "-D_GLIBCXX_ASSERTIONS")
CACHED = ["ccache"] * bool(shutil.which("ccache"))
# Read once instead of by every mutant, whose compilation costs more than its
# tests.
HEADERS = (
    *sorted((ROOT / "sidecar/core/authority").rglob("*.h")),
    ROOT / "sidecar/support/base/check.h",
    ROOT / "sidecar/daemon/coordinator/driver.h",
)
STANDARD = ("algorithm", "charconv", "compare", "cstdio", "deque", "limits", "utility")
CRON = "build/dev/sidecar/support/cron/libtenure_cron.a"  # CMake generates its time zones
LIBRARIES = [CRON, "-labsl_time_zone", "-lcrypto", "-lgmock", "-lgtest", "-lgtest_main", "-lpthread"]
# More than this and the mutant hangs, which is noticed, too. Seconds of
# processor time: how busy the machine is decides nothing.
CPU_LIMIT = 240
MEMORY_LIMIT = 3 << 30
# One that waits for ever uses no processor time. The programs that judge by no
# real time take what a busy machine needs.
TIMEOUT = 1800
# The loop's tests wait for what must come, half a minute for each at most, and
# for ever for a loop that does not end.
LOOP_TIMEOUT = 120


@dataclasses.dataclass(frozen=True)
class Program:
    """One program of tests. Ordered: the quick and sharp ones first."""

    name: str
    sources: tuple
    arguments: tuple = ()
    environment: tuple = ()
    searches: bool = False
    timeout: int = TIMEOUT


def glob(pattern):
    return tuple(str(p.relative_to(ROOT)) for p in sorted(ROOT.glob(pattern)))


PROGRAMS = (
    Program("authority", (*glob("tests/unit/authority/*_test.cc"), *MODEL)),
    Program("driver", (*glob("tests/unit/coordinator/driver*_test.cc"),
                       "tests/unit/coordinator/snapshot_board_test.cc")),
    Program("loop", glob("tests/unit/coordinator/loop_test.cc"), timeout=LOOP_TIMEOUT),
    Program("golden", (*glob("tests/golden/*.cc"), *MODEL)),
    Program(
        "sim",
        (*SIM, "sidecar/daemon/server/decision.cc"),
        # Not the digests: they tell that something changed, not that it is wrong.
        ("--gtest_filter=-*OneSeedGivesOneHistory*:*StillShow*",),
        (("TENURE_SIM_SEEDS", "40"),),  # the first of CI's histories
        searches=True,
    ),
    Program(
        "exhaustive",
        (*glob("tests/exhaustive/*.cc"), *MODEL),
        searches=True,
    ),
)


@dataclasses.dataclass(frozen=True)
class Subject:
    """Sources that share their tests. Only the subjects of chosen mutants are built."""

    library: tuple[pathlib.Path, ...]  # every source that can have a mutant
    headers: tuple[pathlib.Path | str, ...]  # precompiled; a str is a library's
    programs: tuple[Program, ...]
    # Patterns of sources that no mutant changes. Each pattern is compiled as one.
    support: tuple[str, ...] = ()
    by_rule: tuple[pathlib.Path, ...] = ()  # the others have only handwritten mutants
    optimization: str = "-O0"


def paths(*patterns: str) -> tuple[pathlib.Path, ...]:
    return tuple(path for pattern in patterns for path in sorted(ROOT.glob(pattern)))


GRANT_TESTS = (
    *glob("tests/unit/server/*grant*.cc"),
    "tests/unit/server/run_routes_test.cc",
    "tests/unit/server/term_routes_test.cc",
)
SUBJECTS = {
    "core": Subject(
        CORE, HEADERS, PROGRAMS, ("sidecar/core/work/*.cc",), by_rule=SOURCES, optimization="-O1"
    ),
    "group": Subject(
        paths("sidecar/core/group/**/*.cc"),
        paths("sidecar/core/group/**/*.h"),
        (Program("group", glob("tests/unit/group/*.cc")),),
        support=("sidecar/support/base/*.cc", "sidecar/core/authority/**/*.cc"),
    ),
    "grants": Subject(
        paths("sidecar/daemon/server/*grant*.cc", "sidecar/core/work/*.cc"),
        (*paths("sidecar/daemon/server/*grant*.h"), "nlohmann/json.hpp"),
        (Program("grants", GRANT_TESTS, timeout=LOOP_TIMEOUT),),
        support=(
            "sidecar/support/base/*.cc", "sidecar/core/authority/**/*.cc", "sidecar/support/os/[!n]*.cc",
            "sidecar/core/group/names.cc", "sidecar/support/http/*.cc", "sidecar/core/status/*.cc",
            "sidecar/daemon/coordinator/snapshot_board.cc", "sidecar/daemon/server/*.cc",
        ),
    ),
}


def run(command, **options):
    return subprocess.run(
        command, cwd=ROOT, text=True, stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT, check=False, **options,
    )


def limit_resources():
    """Some mutants loop for ever, and some of those remember each round."""
    resource.setrlimit(resource.RLIMIT_CPU, (CPU_LIMIT, CPU_LIMIT + 5))
    resource.setrlimit(resource.RLIMIT_AS, (MEMORY_LIMIT, MEMORY_LIMIT))


def compile_to(source, target, *flags, cached=()):
    done = run(
        [*cached, *COMPILER, *flags, f"-I{ROOT}", '-DTENURE_SOURCE_DIR="."',
         "-c", str(source), "-o", str(target)]
    )
    return done.stdout if done.returncode else ""


def compile_headers(folder, headers):
    """A header with all that a subject includes, compiled; for -include."""
    header = folder / "core.h"
    lines = [f"#include <{name}>" for name in STANDARD]
    lines += [f'#include "{path}"' for path in headers]
    header.write_text("\n".join(lines) + "\n", encoding="utf-8")
    said = compile_to(header, f"{header}.gch", *MUTANT_FLAGS, "-x", "c++-header")
    if said:
        raise RuntimeError(said)
    return header


def link_core(objects, folder):
    done = run(["g++", "-shared", *map(str, objects), "-o", str(folder / "libcore.so")])
    if done.returncode:
        raise RuntimeError(done.stdout)


def as_one(sources: list[pathlib.Path]) -> pathlib.Path:
    """A source that includes them all, at a fixed path so that ccache knows it again."""
    text = "".join(f'#include "{path.relative_to(ROOT)}"\n' for path in sources)
    joined = ROOT / "build/mutants" / f"{hashlib.sha256(text.encode()).hexdigest()[:16]}.cc"
    if not joined.exists():
        joined.parent.mkdir(parents=True, exist_ok=True)
        joined.write_text(text, encoding="utf-8")
    return joined


def units(program: Program) -> list[pathlib.Path]:
    """The tests are compiled as one source, and their support code as another."""
    tests = [ROOT / one for one in program.sources if one.endswith("_test.cc")]
    support = [ROOT / one for one in program.sources if not one.endswith("_test.cc")]
    return [as_one(sources) for sources in (tests, support) if sources]


class Bench:
    """The objects and programs that every mutant shares."""

    def __init__(self, folder, workers, subject, programs):
        self.folder = folder
        self.programs = programs
        self.core = {path: folder / f"core-{path.stem}.o" for path in subject.library}
        support = [as_one([path for path in paths(pattern) if path not in self.core])
                   for pattern in subject.support]
        tests = {s: folder / (str(s.relative_to(ROOT)).replace("/", "_") + ".o")
                 for s in [*support, *(s for program in programs for s in units(program))]}
        jobs = [*self.core.items(), *tests.items()]
        with concurrent.futures.ThreadPoolExecutor(workers) as pool:
            headers = pool.submit(compile_headers, folder, subject.headers)
            compiled = pool.map(
                lambda job: compile_to(*job, subject.optimization, cached=CACHED), jobs)
            for said in compiled:
                if said:
                    raise RuntimeError(said)
            self.headers = headers.result()
        link_core(self.core.values(), folder)
        for program in programs:
            done = run(
                ["g++", *(str(tests[s]) for s in [*units(program), *support]),
                 "-rdynamic", f"-L{folder}", "-lcore", *LIBRARIES, "-o", str(folder / program.name)]
            )
            if done.returncode:
                raise RuntimeError(done.stdout)

    def failing(self, library):
        """The first program that notices, and its first failed test."""
        for program in self.programs:
            env = dict(os.environ, LD_LIBRARY_PATH=str(library),
                       **dict(program.environment))
            command = [str(self.folder / program.name), "--gtest_brief=1",
                       "--gtest_fail_fast", *program.arguments]
            try:
                done = run(command, env=env, timeout=program.timeout,
                           preexec_fn=limit_resources)
            except subprocess.TimeoutExpired:
                return f"{program.name}: hangs"
            if done.returncode:
                failed = re.search(r"\[  FAILED  \] (\S+)", done.stdout)
                how = failed.group(1) if failed else f"ended with {done.returncode}"
                return f"{program.name}: {how}"
        return ""

    def judge(self, mutant):
        """"killed", "survived" or "invalid" (does not compile), and by what."""
        original = ROOT / mutant.path
        with tempfile.TemporaryDirectory(dir=self.folder) as name:
            folder = pathlib.Path(name)
            source = folder / original.name
            source.write_text(mutant.text, encoding="utf-8")
            changed = folder / "changed.o"
            if compile_to(source, changed, *MUTANT_FLAGS,
                          "-include", str(self.headers)):
                return "invalid", ""
            objects = [changed if path == original else target
                       for path, target in self.core.items()]
            link_core(objects, folder)
            by = self.failing(folder)
        return ("killed" if by else "survived"), by


def all_mutants():
    """Those by hand first; each name once."""
    def read(path):
        return (ROOT / path).read_text(encoding="utf-8")

    found = list(by_hand.mutants(read))
    for source in (path for subject in SUBJECTS.values() for path in subject.by_rule):
        path = str(source.relative_to(ROOT))
        found += operators.mutants(path, read(path))
    return found


def subject_of(mutant: operators.Mutant) -> str:
    (name,) = [name for name, subject in SUBJECTS.items() if ROOT / mutant.path in subject.library]
    return name


def explained():
    """Names of the survivors that docs/development/testing.md explains."""
    text = (ROOT / "docs/development/testing.md").read_text(encoding="utf-8")
    text = text.split("| mutant |", 1)[1].split("\n\n", 1)[0]
    return set(re.findall(r"^\| `([\w-]+)` \|", text, re.MULTILINE))


def check_set(mutants):
    """Raises if the set or the list of survivors no longer fits the sources."""
    names = [mutant.name for mutant in mutants]
    assert len(names) > 300, f"only {len(names)} mutants"
    assert len(set(names)) == len(names), "two mutants have one name"
    assert set(by_hand.BY_HAND) < set(names)
    assert {subject_of(mutant) for mutant in mutants} == set(SUBJECTS)
    gone = sorted(explained() - set(names))
    assert not gone, f"docs/development/testing.md explains mutants whose lines changed: {gone}"


def drawn(mutants, count, seed):
    if count is None or count >= len(mutants):
        return mutants
    commit = run(["git", "rev-parse", "--short=12", "HEAD"]).stdout.strip()
    seed = seed or commit
    print(f"{count} of {len(mutants)} mutants, drawn by the seed {seed}; repeat with: "
          f"make mutants COUNT={count} SEED={seed}")

    def lot(mutant):
        return hashlib.sha256(f"{seed} {mutant.name}".encode()).digest()

    return sorted(mutants, key=lot)[:count]


def verdicts(
    subject: Subject, mutants: list[operators.Mutant], options: argparse.Namespace
) -> Iterator[tuple[operators.Mutant, tuple[str, str]]]:
    """Each mutant with what Bench.judge says of it."""
    with tempfile.TemporaryDirectory(prefix="mutants-") as name:
        programs = [p for p in subject.programs if not (options.quick and p.searches)]
        bench = Bench(pathlib.Path(name), options.jobs, subject, programs)
        noticed = bench.failing(bench.folder)
        if noticed:
            sys.exit(f"the tests fail without any mutant: {noticed}")
        with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
            yield from zip(mutants, pool.map(bench.judge, mutants), strict=True)


def main(arguments):
    parser = argparse.ArgumentParser(description=__doc__.split("\n\n")[0])
    parser.add_argument("--count", type=int)
    parser.add_argument("--seed")
    parser.add_argument("--only", nargs="+", default=[])
    parser.add_argument("--list", action="store_true")
    parser.add_argument("--subject", choices=SUBJECTS)
    parser.add_argument("--quick", action="store_true")
    parser.add_argument("--jobs", type=int, default=os.cpu_count() or 1)
    options = parser.parse_args(arguments)

    mutants = all_mutants()
    of_subject = [mutant for mutant in mutants if options.subject in (None, subject_of(mutant))]
    chosen = drawn(of_subject, options.count, options.seed)
    if options.only:
        chosen = [mutant for mutant in chosen if mutant.name in options.only]
    if options.list:
        for mutant in chosen:
            print(f"{mutant.name}  {mutant.path}:{mutant.line}  {mutant.what}")
    check_set(mutants)  # after the list, which shows the new names
    if options.list:
        return 0

    began = time.monotonic()
    counts = {"killed": 0, "survived": 0, "invalid": 0, "explained": 0}
    known = explained()
    for name, subject in SUBJECTS.items():
        own = [mutant for mutant in chosen if subject_of(mutant) == name]
        for mutant, (verdict, by) in verdicts(subject, own, options) if own else ():
            if verdict == "survived" and mutant.name in known:
                verdict = "explained"
            if verdict == "invalid" and mutant.name in by_hand.BY_HAND:
                verdict, by = "survived", "it no longer compiles, so it tests nothing"
            counts[verdict] += 1
            print(f"{verdict:<9} {mutant.name}  {mutant.path}:{mutant.line}  "
                  f"{by or mutant.what}", flush=True)

    real = len(chosen) - counts["invalid"]
    print(f"{counts['killed']} of {real} mutants killed, {counts['explained']} change "
          f"nothing that matters (docs/development/testing.md), {counts['survived']} survived; "
          f"{counts['invalid']} did not compile; {time.monotonic() - began:.0f} s")
    passed = counts["killed"] + counts["explained"]
    if "TENURE_TALLY" in os.environ:
        with open(os.environ["TENURE_TALLY"], "a", encoding="utf-8") as tally:
            tally.write(f"{passed} passed, {counts['survived']} failed, 0 skipped\n")
    return 0 if passed and not counts["survived"] else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
