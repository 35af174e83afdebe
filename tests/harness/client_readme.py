"""The commands and programs in a README of clients/."""

import re

from tests.harness.guarded_writers import CLIENTS

BLOCK = re.compile(r"(?:^`(\S+)`:\n\n)?^```(\w+)\n(.*?)^```$", re.MULTILINE | re.DOTALL)


class Page:
    def __init__(self, language=""):
        self._text = (CLIENTS / language / "README.md").read_text(encoding="utf-8")

    def _blocks(self, heading):
        section = re.search(rf"^##+ {heading}\n(.*?)(?=^##+ |\Z)", self._text, re.M | re.S)
        return BLOCK.findall(section[1])

    def block_under(self, heading):
        """The language and the code of the section's one block that is not a file."""
        (block,) = [(kind, code) for name, kind, code in self._blocks(heading) if not name]
        return block

    def command_under(self, heading):
        (command,) = [code for _, kind, code in self._blocks(heading) if kind == "sh"]
        return command

    def files_under(self, heading):
        return {name: code for name, _, code in self._blocks(heading) if name}
