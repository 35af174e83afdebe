"""The README's route for Docker and kind, from a checkout as Git for Windows makes it. The
build also proves `make install` on a minimal Debian 13."""

import re

import dockerfile
import pytest
from dockerfile import TUTORIAL, arguments
from tests.harness import front_page, manual
from tests.harness.project import IMAGE

pytestmark = pytest.mark.thorough

# The registry has no such image, so a pod can only use the one that was loaded.
LOADED = f"{IMAGE}-loaded"


@pytest.fixture(scope="session", autouse=True)
def built():
    dockerfile.build_images()


def in_the_tutorial(script):
    block, _ = manual.commands(TUTORIAL, "Install the CLI")
    *_, image = arguments(block.splitlines()[1], "docker run")
    # The braces make the shell read the whole script before a command can consume it.
    return dockerfile.run(image, stdin=f"set -euo pipefail; {{\n{script}\n}} 2>&1 </dev/null\n")


def test_the_image_has_the_program_and_its_licences():
    files = dockerfile.files(IMAGE)
    assert set(files) == {"tenure", "licenses/LICENSE", "licenses/third-party-licences.txt"}
    assert b"Apache License" in files["licenses/LICENSE"]
    assert b"GNU LESSER GENERAL PUBLIC LICENSE" in files["licenses/third-party-licences.txt"]


def test_make_install_is_complete():
    in_the_tutorial(
        "kubectl-tenure version; cd /usr/local/share\n"
        "ls man/man1/tenure-exec.1 bash-completion/completions/tenure doc/tenure/copyright"
    )


def test_the_tutorial_holds_loses_and_uses_a_lease():
    (start,) = manual.commands(TUTORIAL, "Hold a lease")
    steps = (
        "Read the fencing token", "See readiness fail", "Run a command under the lease",
        "Run a job once",
    )  # fmt: skip
    script = "".join(block for step in steps for block in manual.commands(TUTORIAL, step))
    output = in_the_tutorial(f"{start.strip()} >/dev/null 2>&1 &\n{script}")
    assert re.search(r"held, generation (\d+).*\n\1\n(ready\n)+(.*uncertain.*\n){2}", output)
    assert re.search(r"^working under generation \d+$", output, re.MULTILINE)
    assert output.count("sending invoices") == 1
    assert manual.shown(TUTORIAL, "Run a job once")[1] in output


def test_the_tutorials_drill_fails_only_without_the_fence():
    unfenced, fenced = manual.commands(TUTORIAL, "See why the token matters")
    output = in_the_tutorial(f"{unfenced.strip()} || echo exit $?\n{fenced}")
    assert re.search(r"store ACCEPTED.*\nexit 1\n.*passed: the store refused", output, re.DOTALL)


def test_a_job_runs_with_the_loaded_image(cluster, shell, tmp_path):
    (image,) = arguments(front_page.LOAD, "kind load docker-image")
    dockerfile.load(image, LOADED, [node.pid for node in cluster.nodes])
    inject, name, apply = re.split(" [<|] ", front_page.DOCKER_INJECT.replace("\\\n", ""))
    assert name == front_page.MANIFEST_NAME
    injected = dockerfile.run(*arguments(inject, "docker run --rm -i"), stdin=front_page.MANIFEST)
    assert image in injected
    (tmp_path / name).write_text(injected.replace(image, LOADED))
    try:
        output = shell(f"cat {tmp_path / name} | {apply}{front_page.RUN_JOB}")
        assert re.search(r"^billing under generation \d+$", output, re.MULTILINE)
    finally:
        shell("kubectl delete cronjob/billing job/trial --ignore-not-found --cascade=foreground")
