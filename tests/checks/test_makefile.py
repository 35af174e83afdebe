"""A dry run of every Make target gives commands that exist."""

import os
import re
import subprocess

import documents
import pytest
import tree


@pytest.mark.parametrize("target", sorted(documents.make_targets(tree.ROOT)))
def test_dry_run(target, tmp_path):
    # An undefined variable is how a target that reads one too early shows.
    done = subprocess.run(
        ["make", "--dry-run", "--warn-undefined-variables", target],
        cwd=tree.ROOT, capture_output=True, text=True, check=False,
        env={"PATH": os.environ["PATH"], "HOME": str(tmp_path), "GNUMAKEFLAGS": ""},
    )  # fmt: skip
    assert (done.returncode, done.stderr) == (0, "")
    assert "Nothing to be done" not in done.stdout
    for script in re.findall(r"(?<![\w/])(?:tools|tests|cmake)/[\w/]+\.(?:sh|py)", done.stdout):
        assert os.access(tree.ROOT / script, os.X_OK if script.endswith(".sh") else os.R_OK), script


def test_no_empty_setting_reaches_the_tests(tmp_path):
    # An empty TENURE_STORES would select no store, and skip every fence.
    said = subprocess.check_output(
        ["make", "--eval=environment: ; @env", "environment"],
        cwd=tree.ROOT, text=True, env={"PATH": os.environ["PATH"], "HOME": str(tmp_path)},
    )  # fmt: skip
    assert "TENURE_CACHE=" in said and not re.findall(r"^TENURE_\w+=$", said, re.M)


def test_ci_and_workflows_call_targets_that_exist():
    files = [tree.ROOT / ".ci/run", *tree.ROOT.glob(".github/workflows/*")]
    text = "".join(path.read_text() for path in files)
    calls = re.findall(r"(?:(?:^ *stage .*|run:) make|targets:) ([a-z -]+)", text, re.M)
    assert {"test", "publish"} <= set(" ".join(calls).split()) <= documents.make_targets(tree.ROOT)
