"""The commands of the README's installation. tests/cluster/test_dockerfile.py runs those for
Docker; other tests use PUSH and INJECT in their place."""

from tests.harness.manual import blocks, commands
from tests.harness.project import IMAGE

_PREPARE, DOCKER_INJECT, INSTALL = commands("README.md", "Install")
# The README takes its CronJob from this guide. The Job gets another name, because the journey
# also follows the guide itself.
_GUIDE = "docs/guides/cronjobs.md"
((MANIFEST_NAME, _, MANIFEST),) = blocks(_GUIDE, "Annotate the CronJob")
RUN_JOB = commands(_GUIDE, "Start a run")[0].replace("tonight", "trial")
BUILD, LOAD = _PREPARE.splitlines()
_, PUSH = commands("docs/guides/install.md", "Push the image")
INJECT = DOCKER_INJECT.replace(f"docker run --rm -i {IMAGE} \\\n  ", "tenure ")
assert INJECT.startswith("tenure inject "), INJECT
