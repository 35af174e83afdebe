"""`make verify` runs every stage, three at a time, and ends with all failures."""

import os
import re
import shutil
import signal
import subprocess
import time

import documents
import pytest
import tree

# The first stages of three lanes end only when all of them have begun.
MEETING = """
readme format-check older-charts:
\t@touch $@.began; until [ $$(ls *.began | wc -l) = 3 ]; do sleep 0.05; done
"""
FAILING = """
test:
\t@printf '%s\\n' 'FAILED: Sim.Seed: late' '5 passed, 1 failed, 0 skipped' >>"$$TENURE_TALLY"; false
mutants:
\t@echo drew $(COUNT); false
"""


@pytest.fixture
def verify(tmp_path):
    def start(rules):
        tree.write(tmp_path, "Makefile", rules + ".DEFAULT:\n\t@echo $@ >>ran\n.PHONY: build\n")
        tree.write(tmp_path, "tools/install_packages.sh", "#!/bin/sh\n")
        (tmp_path / "tools/install_packages.sh").chmod(0o755)
        for name in ("verify.sh", "stages.sh"):
            shutil.copy(tree.ROOT / "tools" / name, tmp_path / "tools")
        return subprocess.Popen(
            [tmp_path / "tools/verify.sh"], stdout=subprocess.PIPE, text=True,
            env={"PATH": os.environ["PATH"]},
        )  # fmt: skip

    return start


def test_it_continues_after_failures_and_lists_them(verify, tmp_path):
    process = verify(MEETING + FAILING)
    lines = process.communicate(timeout=60)[0].splitlines()
    assert process.returncode == 1
    assert [line for line in lines if re.match(r"FAILED|\d+ passed", line)] == [
        "FAILED: stage mutants exited with 2",
        "FAILED: Sim.Seed: late",
        "21 passed, 2 failed, 0 skipped",
    ]
    assert "drew 10" in (tmp_path / "build/verify/mutants.log").read_text()
    ran = set((tmp_path / "ran").read_text().split())
    assert {"more-tests", "older-pods", "tsan"} <= ran <= documents.make_targets(tree.ROOT)


def test_a_signal_ends_the_lanes(verify, tmp_path):
    process = verify("asan:\n\t@touch began; exec sleep 600 >&-\n")
    while not (tmp_path / "began").exists():
        assert process.poll() is None
        time.sleep(0.05)
    process.send_signal(signal.SIGTERM)
    process.communicate(timeout=60)
    assert process.returncode == 130
    assert "tsan" not in (tmp_path / "ran").read_text()
