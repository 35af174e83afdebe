"""The product's rules do not multiply: a new one replaces an old one, or its commit raises a limit
here and says why."""

import pathlib
import re

import tree

HAZARDS = 48
TIME_CONSTANTS = 114
HAZARD = re.compile(r'^ *\{"[a-z-]+", k(?:Refus|Warning|Note)')
TIME_CONSTANT = re.compile(r"\bconstexpr \S*(?:Duration|seconds)\b.*? k\w+ *[={]")


def count(root: pathlib.Path, pattern: re.Pattern[str], prefix: str) -> int:
    return sum(
        bool(pattern.search(text))
        for path in tree.files(root, ".h", ".cc", under=("sidecar",))
        if str(path).startswith(prefix)
        for _, text in tree.lines(root, path)
    )


def _over(found: int, most: int, what: str) -> list[str]:
    return [f"{found} {what}, {most} allowed"] if found > most else []


def hazards(root: pathlib.Path) -> int:
    return count(root, HAZARD, "sidecar/manifests/workload/hazard.cc")


def time_constants(root: pathlib.Path) -> int:
    return count(root, TIME_CONSTANT, "sidecar/core/")


def too_many_hazards(root: pathlib.Path) -> list[str]:
    return _over(hazards(root), HAZARDS, "hazards")


def too_many_time_constants(root: pathlib.Path) -> list[str]:
    return _over(time_constants(root), TIME_CONSTANTS, "time constants in the cores")
