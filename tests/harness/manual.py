"""Runs the commands of the manual as a reader would type them.

A `sh` block is a list of commands. A block after a line such as "`app.yaml`:" is a
file that the reader creates."""

import os
import pathlib
import re

from tests.harness.process import BINARY, Process

ROOT = pathlib.Path(__file__).resolve().parents[2]
BLOCK = re.compile(r"(?:^`(\S+)`:\n\n)?^```(\w*)\n(.*?)^```$", re.MULTILINE | re.DOTALL)


def blocks(page, heading):
    """(file name, language, text) of each block before the next heading."""
    text = (ROOT / page).read_text(encoding="utf-8")
    parts = re.split(r"^#+ (.*)\n(?=\n)", text, flags=re.MULTILINE)
    sections = dict(zip(parts[1::2], parts[2::2], strict=True))
    found = BLOCK.findall(sections[heading])
    assert found, f"{page} has no code under {heading!r}"
    return found


def commands(page, heading):
    return [text for name, kind, text in blocks(page, heading) if kind == "sh" and not name]


def shown(page: str, heading: str) -> list[str]:
    """The lines of output that a section shows."""
    return "".join(text for _, kind, text in blocks(page, heading) if kind == "text").splitlines()


class Terminal:
    """A shell in a folder that looks like a checkout, with `tenure` on its PATH."""

    def __init__(self, folder, started, programs=()):
        self.folder = folder
        self._started = started
        self._count = 0
        for name in ("charts", "crds", "examples"):
            (folder / name).symlink_to(ROOT / name)
        (folder / "bin").mkdir()
        for program in map(pathlib.Path, (BINARY, *programs)):
            (folder / "bin" / program.name).symlink_to(program.resolve())
        self.environment = {
            "PATH": f"{folder / 'bin'}:{os.environ['PATH']}",
            "XDG_RUNTIME_DIR": str(folder),
        }

    def _shell(self, script, **variables):
        self._count += 1
        arguments = ["-euo", "pipefail", "-c", f'cd "$HOME"\n{script}']
        environment = {**self.environment, **variables}
        shell = Process(self.folder, f"sh{self._count}", arguments, environment, program="bash")
        self._started.append(shell)
        return shell

    def start(self, command):
        """Leaves one command running, on free ports."""
        return self._shell(f"exec {command}", TENURE_STATUS_PORT="0", TENURE_PROBE_PORT="0")

    def run(self, script, code=0):
        """Returns stdout followed by stderr."""
        shell = self._shell(script)
        ended = shell.wait(120)
        output = shell.stdout + shell.stderr
        assert ended == code, f"{script}\nexited with {ended}:\n{output}"
        return output

    def create_files(self, page, heading):
        for name, _, text in blocks(page, heading):
            if name:
                (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
                (self.folder / name).write_text(text, encoding="utf-8")

    def follow(self, page, heading, code=0):
        """Creates the files of a section and runs its commands."""
        self.create_files(page, heading)
        script = "".join(commands(page, heading))
        assert script, f"{page} has no commands under {heading!r}"
        return self.run(script, code)
