"""Messages and manifests, compared with the transcripts in tests/golden/cli.

A transcript has commands after "$ ", each followed by its output and a failing exit code.
`make generate` records them again.
"""

import os
import re
import subprocess

import pytest
from tests.harness.process import BINARY, SANITIZERS, TESTS

pytestmark = pytest.mark.quick
FOLDER = TESTS / "golden/cli"


def replay(command, home):
    environment = {
        **SANITIZERS,
        "PATH": f"{BINARY.resolve().parent}:/usr/bin:/bin",
        "HOME": str(home),
        "XDG_RUNTIME_DIR": str(home),
        "TENURE_IMAGE": "registry.example.com/tenure:1",
    }
    done = subprocess.run(
        ["bash", "-c", command], cwd=FOLDER / "inputs", env=environment, timeout=60, check=False,
        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
    )  # fmt: skip
    code = f"[exit {done.returncode}]\n" if done.returncode else ""
    return f"$ {command}\n{done.stdout}{code}"


@pytest.mark.parametrize("name", sorted(path.stem for path in FOLDER.glob("*.txt")))
def test_the_output_is_as_recorded(name, tmp_path):
    path = FOLDER / f"{name}.txt"
    recorded = path.read_text()
    commands = re.findall(r"^\$ (.*)", recorded, re.MULTILINE)
    found = "\n".join(replay(command, tmp_path) for command in commands)
    if os.environ.get("TENURE_REWRITE_GOLDEN"):
        path.write_text(found)
    else:
        assert commands and found == recorded
