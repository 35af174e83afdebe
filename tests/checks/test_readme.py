"""A test runs every command of the README. `make left-out` checks that CI runs those tests."""

import re
import sys

import pytest
import tree

sys.path.insert(0, str(tree.ROOT / "tests"))

import selection  # noqa: E402

TEXT = (tree.ROOT / "README.md").read_text(encoding="utf-8")


def commands(text):
    """The lines of every code block that is not a manifest, without comments."""
    blocks = re.findall(r"^ *```(\w*)\n(.*?)^ *```$", text, re.MULTILINE | re.DOTALL)
    script = "".join(block for language, block in blocks if language != "yaml")
    lines = (line.partition("#")[0].strip() for line in script.replace("\\\n", "").splitlines())
    return [line for line in lines if line]


def untested(text):
    """Each entry of the table accounts for one command, and .ci/run for `make test`."""
    left = commands(text)
    left.remove("make test")
    for start in selection.README:
        found = [command for command in left if f"{command} ".startswith(f"{start} ")]
        assert found, f"the README has no `{start}`; remove it from tests/selection.py"
        left.remove(found[0])
    return left


def test_every_command_has_a_test():
    assert not untested(TEXT), "run them in a test, and name it in tests/selection.py"


def test_ci_runs_make_test_as_typed():
    assert re.search(r"^ *stage test \d+ make test$", (tree.ROOT / ".ci/run").read_text(), re.M)


@pytest.mark.parametrize("language", ["sh", "console", ""])
@pytest.mark.parametrize("command", ["tenure status", "make image ARCH=arm64"])
def test_a_new_command_is_found(language, command):
    assert untested(f"{TEXT}\n```{language}\n{command}  # why\n```\n") == [command]
