"""The documented uses of the last release that this version breaks on purpose."""

import dataclasses
import fnmatch
from collections.abc import Mapping


@dataclasses.dataclass(frozen=True)
class Break:
    changelog: str  # words of its upgrade step, in the changelog's section of this version
    # Patterns of "SECTION: NAME" in the record's interface. Each must match a fact that changed.
    facts: tuple[str, ...] = ()
    # The upgrade step of a row of programs.py: a text of its files or command, and the
    # replacement. The edited program must do the recorded work, also with the release.
    edits: Mapping[str, tuple[str, str]] = dataclasses.field(default_factory=dict)


BREAKS: list[Break] = []
# Keys in the settings files of any release. Such a file still opens, but loses their values.
RETIRED_SETTINGS = ("keepLostLocks", "busyUntilProof")


def covers(pattern: str, fact: str) -> bool:
    """Only * is special, because the names of JSON fields contain brackets."""
    return fnmatch.fnmatchcase(fact, pattern.replace("[", "[[]").replace("?", "[?]"))


def upgraded(program: str, text: str) -> str:
    for one in BREAKS:
        if program in one.edits:
            text = text.replace(*one.edits[program])
    return text
