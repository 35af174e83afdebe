"""The files that `make generate` writes are up to date. Its other files are compared by the tests
that write them, and by test_repository.py and test_version.py."""

import itertools
import json
import re
import subprocess
import sys

import cli_reference
import draw_drill
import pytest
import tree
from tests.harness.process import BINARY

pytestmark = pytest.mark.quick


@pytest.mark.parametrize(
    "command",
    [["chart_data.py", BINARY], ["chart_readme.py"], ["cli_reference.py", BINARY]],
    ids=lambda command: command[0],
)
def test_the_output_of_a_tool_is_up_to_date(command):
    words = [sys.executable, tree.ROOT / "tools" / command[0], "--check", *command[1:]]
    done = subprocess.run(words, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr


def test_the_pictures_of_the_drill_show_its_recording():
    recording = json.loads((draw_drill.IMAGES / draw_drill.RECORDING).read_bytes())
    for name, svg in draw_drill.pictures(recording).items():
        assert (draw_drill.IMAGES / name).read_text(encoding="utf-8") == svg, "run `make generate`"


def prose(text):
    """The lines of a help text that are not a flag, its description or its heading."""
    lines, in_flag = [*text.splitlines(), ""], False
    for line, following in itertools.pairwise(lines):
        in_flag = line.startswith("  -") or (in_flag and line.startswith("      "))
        is_heading = re.fullmatch(r"\S.*:", line) and following.startswith("  -")
        if line and not in_flag and not is_heading:
            yield line


def help_without_notes(name):
    """exec.md has the notes that end the help of `exec`."""
    return cli_reference.help_text(BINARY, name).partition("\nCOMMAND gets TENURE_LEASE,")[0]


def test_the_cli_reference_has_every_line_of_prose_in_the_help():
    page = cli_reference.PAGE.read_text(encoding="utf-8")
    sections = re.findall(r"^## tenure (\S+)\n\n```text\n(.*?)^```", page, re.M | re.S)
    assert len(sections) > 15
    lost = [
        f"{name}: {line}"
        for name, section in sections
        for line in prose(help_without_notes(name))
        if line not in section.splitlines()
    ]
    assert not lost
