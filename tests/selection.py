"""Selects a part of a suite, such as `integration:quick`. tests/run.py loads it as a pytest plugin.

A part is a tier, which the tests' markers decide, or a named set from PARTS.

A pattern is `FILE` or `FILE::TEST`, without `test_` and `.py`. `*` stands for any text, and a
pattern without parameters selects them all.
"""

import ctypes
import json
import os
import re
import signal
import subprocess
from pathlib import Path

import pytest

PR_SET_PDEATHSIG = 1
TIERS = "quick", "ci", "thorough"
PARTS = {
    # Under the sanitizers.
    "integration:sample": (
        "configuration", "contention", "control", "desk", "exec", "exec_direct", "exec_lock",
        "exec_lock_once", "exec_once", "exec_schedule", "exec_shards", "garbage", "grants",
        "http_api", "lifecycle", "locks", "missed_runs", "passed_pidfds", "reports", "tls",
    ),
    # For each other Kubernetes release.
    "cluster:installation": ("chart_upgrade", "front_page", "library_chart"),
    # `make verify` runs the real pods in these parts, and in OTHER_PODS.
    "cluster:soak-billing": ("billing", "expiring_tokens", "front_page", "frozen_holder", "images"),
    "cluster:soak-work": ("frozen_django", "killed_container", "shards"),
    "cluster:soak-outages": (
        "broken_pods", "by_hand", "elector", "library_chart", "outages", "renewed_credentials",
        "roll_out", "sidecar", "term_roll_out",
    ),
    "cluster:soak-rollouts": ("bad_release", "dead_leader", "revision_trials", "rollout_events"),
    "cluster:soak-journeys": ("helm_guide", "journey", "short_journey"),
    "cluster:soak-dockerfile": ("dockerfile",),
    "cluster:soak-postgres": ("frozen_accounts::*[postgres*]",),
    "cluster:soak-mariadb": ("frozen_accounts::*[mariadb-*]",),
    "cluster:soak-mysql": ("frozen_accounts::*[mysql-*]",),
    "cluster:soak-ticks": ("fault_rounds::short_lived_pods_*",),
    "cluster:soak-runs": ("fault_rounds::runs_by_key_*",),
    "cluster:soak-shards": ("fault_rounds::all_shards_*",),
    "cluster:soak-schedules": ("schedules",),
}  # fmt: skip
OTHER_PODS = "cluster:soak-workloads"

# Tests that start before the others of their suite, in this order, so that no worker is left
# with one at the end. The reports in build/dev/reports have each test's time.
LONG = {
    "integration": (
        "http_api::every_answer_*", "drill_page", "exec_lock_tries", "missed_runs", "lock_guide",
        "recorded_output", "wait_release", "exec_once::a_run_that_cannot_be_recorded_*",
        "garbage::a_request_with_one_byte_changed", "grants::an_outage_*", "tls",
    ),
    "examples": (
        "client_shedlock_spring", "client_python_fenced", "client_python_fenced_asyncio",
        "client_python_frameworks", "client_java_maven", "clients::writes_with_the_generation_*",
        "nightly_billing",
    ),
    "charts": ("night", "upgrade", "equivalence", "earlier_releases", "guides"),
    "fences": ("postgresql_drivers", "accounts", "accounts_dri*", "setups_postgresql"),
    "checks": ("workers", "fuzz_link"),
    "compat": ("earlier_behaviours::without_take_turns_*", "interface", "work_done"),
}  # fmt: skip


def matches(pattern: str, test: str) -> bool:
    """Whether `pattern` names the test with this pytest node id."""
    path, _, function = test.partition("::")
    name = f"{Path(path).stem.removeprefix('test_')}::{function.removeprefix('test_')}"
    return bool(re.fullmatch(re.escape(pattern).replace(r"\*", ".*") + r"(::.*|\[.*)?", name))


def tier_of(item: pytest.Item) -> str:
    """The closest marker decides: the function's, then a parameter's, then the file's."""
    return next((mark.name for mark in item.iter_markers() if mark.name in TIERS), "ci")


def includes(part: str, test: str, tier: str) -> bool:
    if part == OTHER_PODS:
        return not any(includes(other, test, tier) for other in PARTS if ":soak-" in other)
    if part in PARTS:
        return any(matches(pattern, test) for pattern in PARTS[part])
    return part.partition(":")[2] in ("", tier)


def split_slice(part: str) -> tuple[str, int, int]:
    """`fences@2of3` is every third test of `fences`, beginning with the second."""
    found = re.fullmatch(r"(.*)@(\d+)of(\d+)", part)
    return (found[1], int(found[2]), int(found[3])) if found else (part, 1, 1)


def suite_of(part: str) -> str:
    return split_slice(part)[0].partition(":")[0]


def chosen(part: str, tests: dict[str, str]) -> set[str]:
    """The tests of a part. `tests` has the tier of each node id."""
    whole, number, slices = split_slice(part)
    included = sorted(test for test in tests if includes(whole, test, tests[test]))
    return set(included[number - 1 :: slices])


def start_order(suite: str, test: str) -> int:
    patterns = LONG.get(suite, ())
    return next((at for at, one in enumerate(patterns) if matches(one, test)), len(patterns))


def _end_worker(*_: object) -> None:
    """As Ctrl-C does, so that fixtures are torn down; by force if that takes too long."""
    signal.signal(signal.SIGPWR, signal.SIG_IGN)
    subprocess.Popen(["sh", "-c", "sleep 10; kill -KILL 0"], stderr=subprocess.DEVNULL)
    raise KeyboardInterrupt


def pytest_configure(config: pytest.Config) -> None:
    # Where the kernel shares CPU time by session, all workers together would otherwise get as
    # much as one of the programs that they start and have to keep up with.
    if hasattr(config, "workerinput"):
        os.setsid()
        # A signal for the run's process group now misses this one, so it ends with its parent.
        signal.signal(signal.SIGPWR, _end_worker)
        ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, signal.SIGPWR)


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--part", default="", help="SUITE:PART; the other tests are deselected")
    parser.addoption("--listing", default=os.devnull, help="writes {test: its tier} to this file")


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    tests = {item.nodeid: tier_of(item) for item in items}
    # Every xdist worker collects the same tests.
    if getattr(config, "workerinput", {}).get("workerid", "gw0") == "gw0":
        Path(config.getoption("listing")).write_text(json.dumps(tests), encoding="utf-8")
    part = config.getoption("part")
    kept = chosen(part, tests)
    config.hook.pytest_deselected(items=[item for item in items if item.nodeid not in kept])
    items[:] = [item for item in items if item.nodeid in kept]
    items.sort(key=lambda item: start_order(suite_of(part), item.nodeid))
