"""The steps of the GitHub workflows that can run here."""

import json
import os
import re
import subprocess
import sys

import pytest
import tree
import yaml

FOLDER = tree.ROOT / ".github/workflows"


def job(workflow, name):
    return yaml.safe_load((FOLDER / workflow).read_bytes())["jobs"][name]


def list_parts(folder, runner):
    """Returns the parts that get a job, and the run's summary."""
    folder.mkdir()
    (folder / "summary").touch()
    environment = {
        "PATH": os.environ["PATH"], "TENURE_CACHE": str(folder), "POD_RUNNER": runner,
        "GITHUB_OUTPUT": str(folder / "output"), "GITHUB_STEP_SUMMARY": str(folder / "summary"),
    }  # fmt: skip
    script = job("verify.yaml", "list")["steps"][-1]["run"]
    subprocess.run(["bash", "-eo", "pipefail", "-c", script], cwd=tree.ROOT, env=environment,
                   check=True)  # fmt: skip
    parts = json.loads((folder / "output").read_text().removeprefix("parts="))
    return parts, (folder / "summary").read_text()


def test_each_part_gets_a_job_or_is_named_as_not_run(tmp_path):
    if not (tree.ROOT / ".git").exists():
        pytest.skip("make verify needs a git clone")
    every, summary = list_parts(tmp_path / "own", "cgroup-v1")
    assert {"sim", "pods-billing", "fuzz"} <= set(every) and not summary
    hosted, summary = list_parts(tmp_path / "hosted", "")
    assert hosted == [part for part in every if not part.startswith("pods-")]
    assert summary.startswith("Not run")
    assert set(summary.partition(": ")[2].split()) == set(every) - set(hosted)


def test_the_journey_builds_and_loads_the_image_that_it_tests(tmp_path):
    for program in "docker", "kind", "make":
        (tmp_path / program).write_text(f'#!/bin/sh\necho {program} "$@"\n')
        (tmp_path / program).chmod(0o755)
    script = "\n".join(step.get("run", "") for step in job("verify.yaml", "journey")["steps"])
    output = subprocess.check_output(
        ["bash", "-ec", script], cwd=tree.ROOT, env={"PATH": f"{tmp_path}:{os.defpath}"}, text=True
    )
    commands = r"docker build -t (\S+) \.\nkind load docker-image \1\nmake journey IMAGE=\1\n"
    assert re.fullmatch(f"kind create cluster.*\n{commands}", output)


def test_the_journey_needs_only_pythons_standard_library():
    journey = tree.ROOT / "tests/cluster/short_journey.py"
    subprocess.run([sys.executable, "-S", journey, "--help"], check=True)


def test_releases_are_built_on_the_debian_of_the_dockerfile():
    image = job("release.yaml", "publish")["container"]["image"]
    assert re.search(f"(?m)^ARG BASE=.*/{image}$", (tree.ROOT / "Dockerfile").read_text())
    nightly = job("verify.yaml", "dist")["with"]
    assert nightly["image"] == image and "lgpl-sources" in nightly["targets"]
    assert {"run": f"make {nightly['targets']}"} in job("release.yaml", "publish")["steps"]


def test_every_action_is_pinned_by_its_commit():
    text = "".join(path.read_text() for path in FOLDER.iterdir())
    actions = re.findall(r"uses: (?!\./)(.*)", text)
    assert actions
    assert not [one for one in actions if not re.fullmatch(r"\S+@[0-9a-f]{40} # v[\d.]+", one)]
