""".ci/run on a small tree of its own: it adds up, goes on after a failure, and
drops no stage."""

import os
import re
import subprocess

import pytest
import tree

STAGES = (
    "format-check", "test", "lint", "test-builds", "store-tests", "core-tests", "release",
    "program-tests", "client-tests", "cluster-sample", "outcomes", "kubernetes-tests",
    "chart-tests",
)  # fmt: skip
# Packages are a stage, too; `test` alone has a count of its own.
COUNT_ONE = len(STAGES)


def tally(line):
    return f'@echo "{line}" >> $(TENURE_TALLY)'


@pytest.fixture
def ci(tmp_path):
    def run(**recipes):
        for name in (".ci/run", "tools/stages.sh"):
            tree.write(tmp_path, name, (tree.ROOT / name).read_text(encoding="utf-8"))
        tree.write(tmp_path, "tools/install_packages.sh", "#!/bin/sh\n")
        (tmp_path / "tools/install_packages.sh").chmod(0o755)
        targets = {stage: "@true" for stage in STAGES}
        targets["test"] = tally("7 passed, 0 failed, 1 skipped")
        targets |= {name.replace("_", "-"): body for name, body in recipes.items()}
        rules = "".join(f"{name}:\n\t{body}\n" for name, body in targets.items())
        tree.write(tmp_path, "Makefile", rules)
        return subprocess.run(
            ["bash", ".ci/run"],
            cwd=tmp_path,
            env={**os.environ, "TENURE_CACHE": str(tmp_path / "cache")},
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=60,
            check=False,
        )

    return run


def last_line(done):
    return done.stdout.splitlines()[-1]


def test_stages_without_a_count_of_their_own_count_one_each(ci):
    done = ci()
    assert last_line(done) == f"{COUNT_ONE + 7} passed, 0 failed, 1 skipped"
    assert done.returncode == 0


def test_it_goes_on_after_a_failure_and_fails_at_the_end(ci):
    done = ci(
        lint=tally("3 passed, 2 failed, 0 skipped") + "; exit 1",
        format_check="@false",
    )
    # The lint tallied its two, the format is one failure.
    assert last_line(done) == f"{COUNT_ONE - 2 + 3 + 7} passed, 3 failed, 1 skipped"
    assert done.returncode == 1


def test_a_stage_that_crashes_after_a_clean_count_is_a_failure(ci):
    done = ci(test=tally("7 passed, 0 failed, 0 skipped") + "; kill -SEGV $$$$")
    assert last_line(done) == f"{COUNT_ONE + 7} passed, 1 failed, 0 skipped"
    assert done.returncode == 1


def test_known_failures_are_added_up_in_the_closing_line(ci):
    known = tally("1 passed, 0 failed, 0 skipped, 2 known failures")
    done = ci(outcomes=known, core_tests=known)
    assert last_line(done) == f"{COUNT_ONE + 7} passed, 0 failed, 1 skipped, 4 known failures"
    assert done.returncode == 0


def test_each_stage_shows_its_output_and_its_own_cpu_time(ci):
    done = ci(outcomes="@echo pushed; (ulimit -t 3; while :; do :; done) || true")
    assert "pushed" in done.stderr.splitlines()
    cpu = dict(re.findall(r"^stage (\S+) +\d+ s +(\d+) CPU-s  exit 0$", done.stdout, re.M))
    assert len(cpu) == len(STAGES) + 1
    assert [name for name, seconds in cpu.items() if int(seconds) >= 2] == ["outcomes"]


def test_a_lane_that_dies_is_a_failure(ci):
    # The recipe's ancestors are make, timeout and the lane.
    done = ci(core_tests="@kill -KILL $$(ps -o ppid= -p $$(ps -o ppid= -p $$PPID))")
    assert re.search(r"FAILED: lane \w+ did not finish", done.stdout)
    assert done.returncode == 1


@pytest.mark.parametrize("then", ["full; bad", "full; lanes bad", "l() { full; bad; }; lanes l"])
def test_a_failure_that_a_full_disk_cannot_record_fails_the_run(then):
    script = f"""
        source tools/stages.sh
        full() {{ trap '' XFSZ; ulimit -f 0; }}
        bad() {{ stage bad 0 false; }}
        stage good 0 true; {then}; report
    """
    done = subprocess.run(["bash", "-c", script], cwd=tree.ROOT, capture_output=True, timeout=60)
    assert done.returncode in (1, 74)


def test_no_stage_is_dropped_late_in_a_run(ci, monkeypatch):
    # bash counts from what it finds.
    monkeypatch.setenv("SECONDS", "5000")
    assert last_line(ci()) == f"{COUNT_ONE + 7} passed, 0 failed, 1 skipped"
