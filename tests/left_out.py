#!/usr/bin/env python3
"""Prints the tests that no stage of .ci/run runs, and checks the tables of selection.py.

It fails if CI runs no test of a file that has no reason there, or if an entry is outdated.
"""

import json
import os
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

import run
import selection

Tests = dict[str, bool]  # by node id: whether the test is marked `thorough`


def parts_in_ci(root: Path) -> set[str]:
    """The arguments that the stages give to tests/run.py, by a dry run of their targets."""
    script = (root / ".ci/run").read_text(encoding="utf-8")
    targets = re.findall(r"^ *stage \S+ \d+ make ([a-z-]+)", script, re.MULTILINE)
    bare = {name: os.environ[name] for name in ("PATH", "HOME")}
    commands = subprocess.check_output(
        ["make", "--dry-run", *targets], cwd=root, env=bare, text=True
    )
    calls = re.findall(r"tests/run\.py (?:--build \S+ |--compile )?(.*)", commands)
    return set(" ".join(calls).split())


def collect(suite: str) -> Tests:
    environment = {name: value for name, value in os.environ.items() if name != "TENURE_STORES"}
    with tempfile.NamedTemporaryFile() as listing:
        command = [*run.pytest_command(suite, Path(listing.name)), "--collect-only"]
        done = subprocess.run(
            command, cwd=run.ROOT, env=environment, capture_output=True, text=True, check=False
        )
        if done.returncode:
            sys.exit(f"{done.stdout}{done.stderr}the tests of {suite} cannot be listed")
        return json.load(listing)


def selected(suite: str, tests: Tests, parts: set[str]) -> set[str]:
    own = (part for part in parts if selection.suite_of(part) == suite)
    return {test for part in own for test in selection.chosen(part, tests)}


def reasons(suite: str) -> dict[str, str]:
    return {
        f"tests/{suite}/test_{name}.py": reason
        for (listed, reason), names in selection.NOT_IN_CI.items() if listed == suite
        for name in names
    }  # fmt: skip


def problems(suite: str, files: list[str], tests: Tests, chosen: set[str]) -> Iterator[str]:
    idle = set(files) - {test.partition("::")[0] for test in chosen}
    for file in sorted(idle - reasons(suite).keys()):
        yield f"CI runs no test of {file}; add one to SAMPLES, or the file to NOT_IN_CI"
    for file in sorted(reasons(suite).keys() - idle):
        yield f"{file} runs in CI or does not exist; remove it from NOT_IN_CI"
    for part in (part for part in selection.SAMPLES if part.startswith(f"{suite}:")):
        sample = selected(suite, tests, {part})
        for pattern in selection.SAMPLES[part]:
            if not any(selection.matches(pattern, test) for test in sample):
                yield f"{pattern} adds no test to {part}; correct it in SAMPLES"
    if soak := {part for part in selection.SAMPLES if part.startswith(f"{suite}:soak-")}:
        for test in sorted(tests.keys() - selected(suite, tests, soak)):
            yield f"`make soak` does not run {test}; add it to one of its parts in SAMPLES"
    for pattern in selection.LONG.get(suite, ()):
        if not any(selection.matches(pattern, test) for test in tests):
            yield f"{pattern} is no test of {suite}; correct it in LONG"
    for command, (listed, pattern) in selection.README.items():
        if listed == suite and not any(selection.matches(pattern, test) for test in chosen):
            yield f"CI does not run {pattern}, the test of the README's `{command}`"


def main() -> int:
    parts = parts_in_ci(run.ROOT)
    found = []
    total = omitted = 0
    for suite in run.PYTEST_RINGS:
        paths = sorted(run.ROOT.glob(f"tests/{suite}/test_*.py"))
        files = [str(path.relative_to(run.ROOT)) for path in paths]
        tests = collect(suite)
        chosen = selected(suite, tests, parts)
        for file in files:
            own = {test for test in tests if test.startswith(f"{file}::")}
            count = f"{len(own - chosen)} of {len(own)}" if own else "skipped as a whole"
            reason = reasons(suite).get(file)
            if reason or own - chosen:
                print(f"not in CI: {file}: {count}" + (f" ({reason})" if reason else ""))
        found += problems(suite, files, tests, chosen)
        total += len(tests)
        omitted += len(tests) - len(chosen)
    for suite in sorted(set(run.CTEST_RINGS) - parts):
        print(f"not in CI: the C++ suite {suite}")
    print(f"CI leaves out {omitted} of {total} Python tests")
    for problem in found:
        print(f"FAILED: tests/selection.py: {problem}")
    return int(bool(found))


if __name__ == "__main__":
    sys.exit(main())
