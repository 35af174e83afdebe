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


@pytest.mark.parametrize(("workflow", "name"), [("make.yaml", "make"), ("release.yaml", "publish")])
def test_git_accepts_another_users_workspace_whatever_home_is(tmp_path, workflow, name):
    subprocess.run(["git", "init", "-q", tmp_path / "workspace"], check=True)
    (allow,) = re.findall(r"git config .*", job(workflow, name)["steps"][0]["run"])
    environment = {
        "PATH": os.environ["PATH"], "HOME": str(tmp_path),
        "GITHUB_WORKSPACE": str(tmp_path / "workspace"),
        "GIT_CONFIG_SYSTEM": str(tmp_path / "system"), "GIT_TEST_ASSUME_DIFFERENT_OWNER": "1",
    }  # fmt: skip
    status = 'env -u HOME git -C "$GITHUB_WORKSPACE" status'
    script = f"if {status}; then exit 1; fi; {allow}; {status}"
    subprocess.run(["sh", "-ec", script], cwd=tmp_path, env=environment, check=True)


def test_a_release_needs_no_setting_of_the_repository():
    assert not re.search(r"\b(vars|secrets)\.", (FOLDER / "release.yaml").read_text())
    assert job("release.yaml", "publish")["permissions"]["packages"] == "write"


def test_every_action_is_pinned_by_its_commit():
    text = "".join(path.read_text() for path in FOLDER.iterdir())
    actions = re.findall(r"uses: (?!\./)(.*)", text)
    assert actions
    assert not [one for one in actions if not re.fullmatch(r"\S+@[0-9a-f]{40} # v[\d.]+", one)]
