"""The commands of the README's installation. tests/cluster/test_dockerfile.py runs those for
Docker; other tests use PUSH and INJECT in their place."""

from tests.harness.manual import blocks, commands
from tests.harness.project import IMAGE

_PREPARE, DOCKER_INJECT, RUN_JOB = commands("README.md", "Install")
((MANIFEST_NAME, _, MANIFEST),) = (one for one in blocks("README.md", "Install") if one[0])
(INSTALL,) = commands("README.md", "Use Helm")
BUILD, LOAD = _PREPARE.splitlines()
_, PUSH = commands("docs/guides/install.md", "Push the image")
INJECT = DOCKER_INJECT.replace(f"docker run --rm -i {IMAGE} \\\n  ", "tenure ")
assert INJECT.startswith("tenure inject "), INJECT
