"""docs/operations/troubleshooting.md quotes messages that the program can print."""

import os
import re

import pytest
from open_api import ROOT
from tests.harness.process import BINARY

pytestmark = pytest.mark.quick

ERRORS_OF_THE_SYSTEM = {os.strerror(number) for number in range(1, 134)}
# Shorter pieces between two variables say nothing by themselves.
LEAST = 9


def messages(page):
    for language, block in re.findall(r"^```(\w*)\n(.*?)^```$", page, re.MULTILINE | re.DOTALL):
        if not language:
            yield from block.splitlines()


def quoted_messages(page):
    """In tables; those of the chart begin with its name."""
    for cell in re.findall(r"^\| \d+ \| `([^`]+)`", page, re.MULTILINE):
        yield cell
    for quoted in re.findall(r"`((?:[A-Z][a-z]*|the|no) [A-Za-z][^`]*)`", page):
        if quoted not in ERRORS_OF_THE_SYSTEM:
            yield quoted


def test_each_message_on_the_page_is_one_of_the_program():
    page = (ROOT / "docs/operations/troubleshooting.md").read_text(encoding="utf-8")
    program = BINARY.read_bytes()
    found = [*messages(page), *quoted_messages(page)]
    assert len(found) > 15
    for message in found:
        pieces = [piece.strip() for piece in message.split("…")]
        long = [piece for piece in pieces if len(piece) >= LEAST]
        assert long, f"nothing to look for in {message!r}"
        for piece in long:
            assert piece.encode() in program, f"nobody says {piece!r}"
