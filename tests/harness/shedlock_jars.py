"""The real shedlock-core, which Maven downloads once."""

import pathlib
import subprocess

from tests.harness.guarded_writers import CLIENTS, need


def shedlock_jars(tool: str = "shedlock") -> list[pathlib.Path]:
    need("javac", "mvn", what="the ShedLock provider")
    finder = CLIENTS.parent / "tools/find_tool.sh"
    core = pathlib.Path(subprocess.check_output([finder, tool], text=True).strip())
    return [core, core.with_name("slf4j-api.jar")]
