"""The documented uses of the last release that this version breaks on purpose."""

import dataclasses
import fnmatch
from collections.abc import Mapping


@dataclasses.dataclass(frozen=True)
class Break:
    changelog: str  # words of its upgrade step, in the changelog's section of this version
    # Patterns of "SECTION: NAME" in the record's interface. Each must match a fact that changed.
    facts: tuple[str, ...] = ()
    # Keys of stored settings files that still open, but lose their value.
    settings: tuple[str, ...] = ()
    # The upgrade step of a row of programs.py: a text of its files or command, and the
    # replacement. The edited program must do the recorded work, also with the release.
    edits: Mapping[str, tuple[str, str]] = dataclasses.field(default_factory=dict)


BREAKS: list[Break] = [
    Break(
        "`once_per` requires its key",
        edits={
            "python/jobs.py": ('once_per("1d",', 'once_per("1d", key="report",'),
            "node/scheduler.mjs": ("}));", "}, { key: 'settle' }));"),
        },
    ),
    Break(
        "`--keep-lost-locks` and the shell's `-K`",
        facts=("flags: run --keep-lost-locks", "settings: keepLostLocks", "settings: *_LOST_LOCKS"),
        settings=("keepLostLocks",),
    ),
    Break(
        "`--busy-until-proof` is removed",
        facts=("flags: run --busy-until-proof", "settings: busyUntilProof", "settings: *_PROOF"),
        settings=("busyUntilProof",),
    ),
    Break(
        "`--socket` and `--port` are removed",
        facts=("flags: * --socket", "flags: * --port", "routes: POST /v1/floor?generation=1"),
    ),
    Break("`tenure.dev/last-run-*` are removed", facts=("json_fields: Lease *.dev/last-run-*",)),
    Break("`examples/readers` is removed", facts=("library_names: examples/readers/*",)),
    Break("`--hand-over-timeout` defaults to ten minutes", facts=("settings: handOverTimeout",)),
    Break(
        "`TENURE_FAST_FAILOVER`",
        facts=("*dev/tenure EnvironmentSwitch", "*dev/tenure isOn", "*dev/tenure isSidecarTooOld"),
    ),
]


def covers(pattern: str, fact: str) -> bool:
    """Only * is special, because the names of JSON fields contain brackets."""
    return fnmatch.fnmatchcase(fact, pattern.replace("[", "[[]").replace("?", "[?]"))


def upgraded(program: str, text: str) -> str:
    for one in BREAKS:
        if program in one.edits:
            text = text.replace(*one.edits[program])
    return text
