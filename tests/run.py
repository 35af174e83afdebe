#!/usr/bin/env python3
"""Runs rings of tests and closes with one line: N passed, N failed, N skipped.

    tests/run.py [--build DIR] [--tally FILE] [--compile] RING...

RING:quick, RING:ci and RING:thorough run only the tests of that tier. selection.py defines the
other parts.

Rings of C++ tests run under ctest and are counted from GoogleTest's reports;
rings in Python run under pytest and are counted from its JUnit report. A ring
that produced no result is a failure, and so is a program that reported success
and then exited badly. The exit code is 0 only if a test ran and none failed.

A known failure is a test that shows a listed fault of the product: an xfail in pytest, or
the property `known_failure` in GoogleTest. The closing line adds their number, if any.
"""

import argparse
import collections
import contextlib
import dataclasses
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import time
import xml.etree.ElementTree as xml
from collections.abc import Iterator

import selection

ROOT = pathlib.Path(__file__).resolve().parent.parent
CTEST_RINGS = ("unit", "golden", "exhaustive", "sim", "canaries")
PYTEST_RINGS = (
    "checks", "model", "fuzz", "contract", "integration", "examples", "apiserver",
    "charts", "fences", "release", "cluster", "compat", "outcomes",
)
# Tests that mostly wait, each with processes of its own: how many at once.
AT_ONCE = {"integration": 12, "examples": 8, "fences": 6, "compat": 4, "charts": 2, "checks": 3}
# A sanitizer's build needs several times the CPU time.
AT_ONCE_INSTRUMENTED = 6
# Where the tests of a file share a server, they stay in one process. The other suites hand
# out single tests or groups in order, so that the long ones start first.
SPREAD = {"charts": "loadfile"}
# These suites read what `--compile` writes.
AFTER_COMPILING = (*CTEST_RINGS, "checks")
# These rings raise the priority of their session, so each gets its own, and ends with this process.
PREFIX = dict.fromkeys(("apiserver", "outcomes"), ["setsid", "setpriv", "--pdeathsig=TERM"])


@dataclasses.dataclass
class Count:
    passed: int = 0
    failures: list = dataclasses.field(default_factory=list)
    skips: list = dataclasses.field(default_factory=list)
    known: list = dataclasses.field(default_factory=list)
    collected: set = dataclasses.field(default_factory=set)
    selected: set = dataclasses.field(default_factory=set)

    def add(self, other):
        self.passed += other.passed
        self.failures += other.failures
        self.skips += other.skips
        self.known += other.known
        self.collected |= other.collected
        self.selected |= other.selected

    def results(self) -> int:
        return self.passed + len(self.failures) + len(self.skips) + len(self.known)

    def line(self):
        known = f", {len(self.known)} known failures" if self.known else ""
        return (
            f"{self.passed} passed, {len(self.failures)} failed, "
            f"{len(self.skips)} skipped{known}"
        )


def first_line(text):
    return (text or "").strip().split("\n")[0]


def why_skipped(element):
    """For a whole file pytest gives the reason in the text alone."""
    said = element.get("message") or ""
    if said != "collection skipped":
        return re.sub(r"^\S+:\d+\n(?=.)", "", said)  # GoogleTest begins with the location
    return (element.text or said).partition("Skipped: ")[2].rstrip("')\"") or said


def read_report(path):
    """Counts one XML report of GoogleTest or pytest. Raises if unreadable."""
    count = Count()
    for case in xml.parse(path).getroot().iter("testcase"):
        name = f"{case.get('classname')}.{case.get('name')}"
        broken = [e for e in case if e.tag in ("failure", "error")]
        skipped = case.find("skipped")
        known = case.find("properties/property[@name='known_failure']")
        if broken:
            said = broken[0].get("message") or broken[0].text
            count.failures.append(f"{name}: {first_line(said)}")
        elif known is not None:
            count.known.append(f"{name}: {first_line(known.get('value'))}")
        elif skipped is not None and skipped.get("type") == "pytest.xfail":
            count.known.append(f"{name}: {first_line(skipped.get('message'))}")
        elif skipped is not None or case.get("status") == "notrun":
            said = why_skipped(skipped) if skipped is not None else "disabled"
            count.skips.append(f"{name}: {first_line(said)}")
        elif case.get("name"):  # pytest leaves an interrupted test without one
            count.passed += 1
    return count


def ctest_report_path(test):
    for argument in test.get("command", []):
        if argument.startswith("--gtest_output=xml:"):
            return pathlib.Path(argument.split(":", 1)[1])
    return None


def count_program(name, report, exited_well):
    """What one program under ctest brought, its report and its exit together."""
    if report is None or not report.exists():
        if exited_well and report is None:
            return Count(passed=1)
        said = "left no report" if exited_well else "crashed or did not end"
        return Count(failures=[f"{name}: {said}"])
    try:
        count = read_report(report)
    except xml.ParseError as error:
        return Count(failures=[f"{name}: unreadable report: {error}"])
    if not exited_well and not count.failures:
        count.failures.append(f"{name}: every test passed, then it exited badly")
    return count


def run_ctest(ring, build, reports):
    label = ["--test-dir", str(build), "-L", f"^{ring}$"]
    listing = subprocess.run(
        ["ctest", *label, "--show-only=json-v1"],
        stdout=subprocess.PIPE,
        check=True,
    )
    tests = {t["name"]: t for t in json.loads(listing.stdout)["tests"]}
    if not tests:
        return Count()
    for test in tests.values():
        path = ctest_report_path(test)
        if path:
            path.unlink(missing_ok=True)
    junit = reports / f"ctest-{ring}.xml"
    junit.unlink(missing_ok=True)
    jobs = str(os.cpu_count() or 1)
    subprocess.run(
        ["ctest", *label, "--output-on-failure", "-j", jobs]
        + ["--output-junit", str(junit)],
        stdout=sys.stderr,
        check=False,
    )
    count = Count()
    if junit.exists():
        for case in xml.parse(junit).getroot().iter("testcase"):
            name = case.get("name")
            well = case.get("status") == "run"
            path = ctest_report_path(tests.pop(name))
            count.add(count_program(name, path, well))
    count.failures += [f"{name}: was not run" for name in tests]
    return count


def pytest_command(part: str, listing: pathlib.Path) -> list[str]:
    """To be run in ROOT, where pytest finds the plugin."""
    return [
        sys.executable, "-m", "pytest", "-q", "-p", "no:cacheprovider",
        "-p", "tests.selection", f"--part={part}", f"--listing={listing}",
        f"--rootdir={ROOT}", f"tests/{selection.suite_of(part)}",
    ]


def environment(build: pathlib.Path) -> dict[str, str]:
    """For pytest, and the thousands of programs that the tests start."""
    env = dict(os.environ)
    env.pop("PYTHONDONTWRITEBYTECODE", None)  # or each process compiles the same modules
    env.pop("PYTHONOPTIMIZE", None)  # it removes the assertions of the harness
    env.setdefault("TENURE_BUILD", str(build))
    env.setdefault("TENURE_BINARY", str(build / "sidecar/cli/tenure"))
    env.setdefault("GOGC", "400")  # Kubernetes' programs then need less CPU time
    # For the C++ client. By its path, as in TenureFlags.cmake, or a test's `make` would rebuild all.
    if ccache := shutil.which("ccache"):
        env.setdefault("CMAKE_CXX_COMPILER_LAUNCHER", ccache)
    return env


def run_pytest(part, build, reports):
    ring = selection.suite_of(part)
    junit = reports / f"pytest-{part.replace(':', '-')}.xml"
    listing = junit.with_suffix(".json")
    junit.unlink(missing_ok=True)
    listing.write_text("{}", encoding="utf-8")
    workers = AT_ONCE.get(ring, 0)
    if build.name in ("asan", "tsan"):
        workers = min(workers, AT_ONCE_INSTRUMENTED)
    env = environment(build)
    if workers > 2:  # compiles the tests once, instead of in all workers at the same time
        collect = [*pytest_command(part, listing), "--collect-only"]
        subprocess.run(collect, capture_output=True, env=env, cwd=ROOT, check=False)
    done = subprocess.run(
        PREFIX.get(ring, [])
        + pytest_command(part, listing)
        + ["-n", str(workers), "--dist", SPREAD.get(ring, "loadgroup")]
        + ["--max-worker-restart=0"]  # with these schedulers, a restart can hang the run
        + ["-o", "junit_family=xunit1", f"--junitxml={junit}"],
        stdout=sys.stderr,
        env=env,
        cwd=ROOT,
        check=False,
    )
    if not junit.exists():
        return Count(failures=[f"{ring}: pytest ended with {done.returncode}"])
    # 5: nothing collected; the caller sees no results.
    count = count_program(ring, junit, done.returncode in (0, 5))
    tests = json.loads(listing.read_bytes())
    count.collected = set(tests)
    count.selected = selection.chosen(part, tests)
    complete = count.results() >= len(count.selected)
    # Options such as -k select fewer tests on purpose.
    if not (complete or count.failures or os.environ.get("PYTEST_ADDOPTS")):
        count.failures.append(
            f"{part}: only {count.results()} of {len(count.selected)} tests have a result"
        )
    return count


def run_ring(ring, build, reports):
    run = run_ctest if ring in CTEST_RINGS else run_pytest
    count = run(ring, build, reports)
    if count.results() == 0:
        count.failures.append(f"{ring}: the ring produced no results")
    return count


def _lowest_priority() -> None:
    os.nice(19)
    # Where the kernel shares CPU time by session, nice counts only within the session.
    with contextlib.suppress(OSError):
        pathlib.Path("/proc/self/autogroup").write_text("19", encoding="ascii")


@contextlib.contextmanager
def compiling(build: pathlib.Path) -> Iterator[subprocess.Popen[bytes]]:
    """Builds the C++ tests with the CPU time that other processes leave unused."""
    with subprocess.Popen(
        [ROOT / "tools/build.sh", build.name], env={**os.environ, "TENURE_TARGET": "quick"},
        stdout=subprocess.DEVNULL, start_new_session=True, preexec_fn=_lowest_priority,
    ) as compiler:  # fmt: skip
        try:
            yield compiler
        finally:
            if compiler.poll() is None:
                os.killpg(compiler.pid, signal.SIGTERM)


def part_name(text: str) -> str:
    """For argparse: a suite or a part of one. A Python suite's may end in a slice: `@2of3`."""
    parts = [f"{ring}:{tier}" for ring in PYTEST_RINGS for tier in selection.TIERS]
    parts += [*PYTEST_RINGS, *selection.PARTS, selection.OTHER_PODS]
    name, number, slices = selection.split_slice(text)
    if text in CTEST_RINGS or (name in parts and 1 <= number <= slices):
        return text
    raise argparse.ArgumentTypeError(
        f"expected one of {', '.join([*CTEST_RINGS, *sorted(parts)])}, found '{text}'"
    )


def skip_summary(skips: list[str]) -> Iterator[str]:
    """One line for each reason. A skip is `TEST: REASON`."""
    by_reason = collections.defaultdict(list)
    for skip in skips:
        test, _, reason = skip.partition(": ")
        by_reason[reason].append(test)
    for reason, (first, *others) in by_reason.items():
        more = f" and {len(others)} more" if others else ""
        yield f"skipped: {first}{more}: {reason}"


def main(arguments):
    parser = argparse.ArgumentParser(description=__doc__.split("\n")[0])
    parser.add_argument("--build", default="build/dev", help="build folder")
    parser.add_argument("--tally", default=os.environ.get("TENURE_TALLY"))
    parser.add_argument(
        "--compile", action="store_true", help="build the C++ tests while the first suites run"
    )
    parser.add_argument("rings", nargs="+", type=part_name, metavar="RING")
    options = parser.parse_args(arguments)
    build = (ROOT / options.build).resolve()
    reports = build / "reports"
    reports.mkdir(parents=True, exist_ok=True)

    total = Count()
    rows = []
    with compiling(build) if options.compile else contextlib.nullcontext() as compiler:
        for ring in options.rings:
            print(f"== {ring}", file=sys.stderr, flush=True)
            waits = selection.suite_of(ring) in AFTER_COMPILING
            if compiler and waits and compiler.poll() is None:
                print(f"compiling the C++ tests; see {build}/build.log", file=sys.stderr)
            stale = compiler and waits and compiler.wait() != 0
            began = time.monotonic()
            if stale:
                count = Count(failures=[f"{ring}: the C++ tests did not compile"])
            else:
                count = run_ring(ring, build, reports)
            rows.append((ring, count, time.monotonic() - began))
            total.add(count)

    print()
    for ring, count, seconds in rows:
        print(f"{ring:<20} {count.line()}  ({seconds:.0f} s)")
    for line in skip_summary(total.skips):
        print(line)
    for known in total.known:
        print(f"known failure: {known}")
    if left_out := total.collected - total.selected:
        print(f"{len(left_out)} tests of these suites belong to other tiers or parts")
    ending = "".join(f"FAILED: {failure}\n" for failure in total.failures) + total.line()
    if options.tally:
        with open(options.tally, "a", encoding="utf-8") as tally:
            tally.write(f"{ending}\n")
    print(ending)
    return 0 if (total.passed or total.known) and not total.failures else 1


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # also ends the compiler
    sys.exit(main(sys.argv[1:]))
