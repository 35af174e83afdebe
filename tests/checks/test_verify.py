"""`make verify` keeps each part's result, and a later call continues."""

import json
import os
import shutil
import signal
import subprocess

import pytest
import tree
from tests import selection
from tests.harness.waiting import eventually

# Stands for tests/run.py. The file ../SUITE holds what else that suite does.
SUITES = """#!/bin/sh
echo "$2" >>../ran
[ ! -e "../$2" ] || . "../$2"
"""
FAILS = "printf 'FAILED: Sim.Seed: late\\n5 passed, 1 failed, 0 skipped\\n' >>$TENURE_TALLY; exit 1"


class Soak:
    def __init__(self, folder):
        self.folder, self.clone = folder, folder / "clone"
        tree.write(self.clone, "tools/python", SUITES)
        (self.clone / "tools/python").chmod(0o755)
        rules = "verify-tools format-check lint:\n\t@true\n"
        rules += ".DEFAULT:\n\t@echo $(or $(POD_TESTS),$@) >>../ran\n"
        tree.write(self.clone, "Makefile", rules)
        for name in ("verify.sh", "stages.sh"):
            shutil.copy(tree.ROOT / "tools" / name, self.clone / "tools")
        subprocess.run(["git", "init", "-q", self.clone], check=True)

    def start(self, *parts, **settings):
        (self.folder / "ran").write_text("")
        settings |= {"PATH": os.environ["PATH"], "PYTHON": "tools/python"}
        return subprocess.Popen(
            [self.clone / "tools/verify.sh", *parts], stdout=subprocess.PIPE, text=True,
            env={**settings, "TENURE_CACHE": str(self.folder / "cache")},
        )  # fmt: skip

    def __call__(self, *parts, **settings):
        process = self.start(*parts, **settings)
        self.lines = process.communicate(timeout=120)[0].splitlines()
        return process.returncode

    @property
    def ran(self):
        return (self.folder / "ran").read_text().split()

    def finished(self, **settings):
        assert self("list", **settings) == 0
        return [line.split()[0] for line in self.lines if not line.endswith("not run")]


@pytest.fixture
def soak(tmp_path):
    return Soak(tmp_path)


def test_a_failure_stops_nothing_and_stays_until_its_part_is_named(soak):
    (soak.folder / "model").write_text(FAILS)
    assert soak() == 1 and soak.ran[-1] == "fuzz"
    ending = ["FAILED: Sim.Seed: late", f"{len(soak.ran) - 1 + 5} passed, 1 failed, 0 skipped"]
    assert soak.lines[-2:] == ending
    (soak.folder / "model").unlink()
    assert (soak(), soak.ran, soak.lines[-2:]) == (1, [], ending)
    assert (soak("model"), soak.ran) == (0, ["model"])


def test_a_later_call_continues_with_the_interrupted_part(soak):
    (soak.folder / "model").write_text("echo $$ >../new; mv ../new ../pid; exec sleep 600")
    process = soak.start()
    eventually((soak.folder / "pid").exists)
    process.send_signal(signal.SIGTERM)
    process.communicate(timeout=60)
    assert not os.path.exists(f"/proc/{int((soak.folder / 'pid').read_text())}")
    (soak.folder / "model").unlink()
    assert (soak(), soak.ran[0]) == (0, "model")


def test_a_name_selects_all_its_slices_and_the_rest_is_listed(soak):
    assert (soak("fences"), soak.ran) == (0, ["fences@1of2", "fences@2of2"])
    assert soak.lines[0].startswith("parts not run yet: sim ") and "fences" not in soak.lines[0]
    assert (soak("sim", "fence"), soak.ran) == (64, [])


def test_the_pods_parts_are_those_of_the_selection(soak):
    assert soak("pods") == 0
    listed = {part for part in selection.PARTS if ":soak-" in part}
    assert set(soak.ran) == {*listed, selection.OTHER_PODS, "older-pods"}


def test_a_caller_can_lower_one_count_and_the_sanitizers_get_none(soak):
    (soak.folder / "sim").write_text("echo $TENURE_SIM_SEEDS $TENURE_GROUP_SEEDS >>../ran")
    with (soak.clone / "Makefile").open("a") as rules:
        rules.write("asan:\n\t@echo asan $(TENURE_GROUP_SEEDS) >>../ran\n")
    soak("sim", "asan", TENURE_SIM_SEEDS="7")
    assert soak.ran == ["sim", "7", "20000", "asan"]


def test_the_rollout_simulations_share_the_seeds(soak):
    (soak.folder / "sim").write_text("echo $TENURE_SIM_FIRST+$TENURE_SIM_SEEDS >>../ran")
    assert (soak("rollout-sim"), soak.ran) == (0, ["sim", "1+25000", "sim", "25001+25000"])
    soak("rollout-sim", TENURE_SIM_FIRST="100", TENURE_SIM_SEEDS="7")
    assert soak.ran == ["sim", "100+4", "sim", "104+4"]


@pytest.mark.parametrize(
    "count, code",
    [("0 passed, 0 failed, 0 skipped, 1 known failures", 0), ("0 passed, 0 failed, 1 skipped", 1)],
)
def test_a_known_failure_counts_as_a_test_that_ran_and_a_skip_does_not(soak, count, code):
    (soak.folder / "sim").write_text(f"echo {count} >>$TENURE_TALLY")
    assert (soak("rollout-sim-1"), soak.lines[-1]) == (code, count)


def test_ctest_does_not_replace_the_filter_of_a_part():
    build = os.environ.get("TENURE_BUILD", tree.ROOT / "build/dev")
    listing = subprocess.check_output(["ctest", "--test-dir", build, "--show-only=json-v1"])
    properties = [one for test in json.loads(listing)["tests"] for one in test["properties"]]
    assert properties
    variables = [one["value"] for one in properties if one["name"] == "ENVIRONMENT"]
    assert "GTEST_FILTER" not in str(variables)


def test_only_a_tag_draws_the_mutants_with_a_fixed_seed(soak):
    with (soak.clone / "Makefile").open("a") as rules:
        rules.write("mutants:\n\t@echo seed=$(SEED) >>../ran\n")
    for kind, seed in ("branch", "seed="), ("tag", "seed=verify"):
        assert (soak("mutants", GITHUB_REF_TYPE=kind), soak.ran) == (0, [seed])


def test_a_result_counts_only_for_the_same_sources_and_settings(soak):
    soak("sim", TENURE_SIM_SEEDS="1")
    assert soak.finished(TENURE_SIM_SEEDS="1") == ["sim"]
    assert soak.finished(TENURE_SIM_SEEDS="50000") == []
    (soak.clone / "new.cc").touch()
    assert soak.finished(TENURE_SIM_SEEDS="1") == []


def test_a_result_counts_only_for_the_same_program(soak):
    program = soak.folder / "tenure"
    program.write_text("old")
    soak("sim", TENURE_BINARY=str(program))
    assert soak.finished(TENURE_BINARY=str(program)) == ["sim"]
    program.write_text("new")
    assert soak.finished(TENURE_BINARY=str(program)) == []


@pytest.mark.parametrize("edit", ["touch new.cc", "echo >>Makefile; sed -i '$d' Makefile"])
def test_an_edit_during_a_part_discards_its_result(soak, edit):
    (soak.folder / "exhaustive").write_text(edit)
    assert soak() == 75
    (soak.clone / "new.cc").unlink(missing_ok=True)
    assert soak.finished() == ["sim", "group-sim", "rollout-sim-1", "rollout-sim-2"]
