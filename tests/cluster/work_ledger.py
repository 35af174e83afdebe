"""A file to which the commands of all pods append what they do, and the rules that judge it.
All pods share one kernel, so the order of its lines is the order of the events."""

import dataclasses
import pathlib
from collections.abc import Iterable, Sequence, Sized

GRANT_TO_START = 5  # seconds at most; a hold counts from the grant
# The manual allows a resumed command "milliseconds" until it is killed. This adds a wait for a CPU.
RESUME_TO_KILL = 1  # seconds
Freeze = tuple[str, float, float]  # the pod, and when it was frozen and resumed
# Shell, so that 64 commands fit on a small machine. It works until the file finish-TICK exists.
WORK = """
say() {
  read -r now _ </proc/uptime
  echo "$now $1 ${TENURE_SHARD:-${TICK:-0}} $TENURE_GENERATION $HOSTNAME" >>"$LEDGER/rows"
}
if [ -n "$BROKEN" ]; then say fail; exit "$BROKEN"; fi
say start
until [ -e "$LEDGER/finish-$TICK" ]; do say work; sleep 0.5; done
say end
"""


@dataclasses.dataclass(frozen=True)
class Row:
    time: float  # on the boot clock
    event: str  # start, work, end or fail
    subject: int  # a shard or a tick
    generation: int
    pod: str


class Ledger:
    def __init__(self, folder: pathlib.Path) -> None:
        self.folder = folder
        self._file = folder / "rows"
        self._rows: list[Row] = []
        self._read = 0
        folder.chmod(0o755)
        self._file.touch()
        self._file.chmod(0o666)

    def rows(self) -> list[Row]:
        with self._file.open("rb") as file:
            file.seek(self._read)
            whole, newline, _ = file.read().rpartition(b"\n")
        self._read += len(whole + newline)
        for line in whole.decode().splitlines():
            time, event, subject, generation, pod = line.split()
            self._rows.append(Row(float(time), event, int(subject), int(generation), pod))
        return self._rows

    def working(self, since: float) -> dict[int, Row]:
        """The last row of each subject that was worked on after `since`."""
        found: dict[int, Row] = {}
        for row in reversed(self.rows()):
            if row.time < since - 60:  # a frozen pod appends late, so times are not sorted
                break
            if row.time > since and row.event != "fail":
                found.setdefault(row.subject, row)
        return found

    def finish(self, tick: int) -> None:
        (self.folder / f"finish-{tick}").touch()


def overlaps(rows: Iterable[Row], one_lock: bool = False) -> list[Row]:
    """Rows that were written after a successor began, or under another pod's generation.
    `one_lock`: all subjects exclude each other."""
    newest: dict[int, Row] = {}
    found = []
    for row in rows:
        key = 0 if one_lock else row.subject
        last = newest.setdefault(key, row)
        if row.generation > last.generation:
            newest[key] = row
        elif (row.generation, row.pod) != (last.generation, last.pod):
            found.append(row)
    return found


def unexcused(stale: Iterable[Row], freezes: Sequence[Freeze]) -> list[Row]:
    """A pod that resumes can write before it is killed."""
    return [
        row
        for row in stale
        if not any(
            row.pod == pod and frozen <= row.time <= resumed + RESUME_TO_KILL
            for pod, frozen, resumed in freezes
        )
    ]


def stale_summary(stale: Sequence[Row], freezes: Sequence[Freeze]) -> str:
    return f"stale writes: {both_counts(stale, unexcused(stale, freezes))}; freezes: {len(freezes)}"


def both_counts(found: Sized, not_excused: Sized) -> str:
    return f"{len(found)} in all, {len(not_excused)} not excused"


def missed(rows: Sequence[Row], ticks: Iterable[int], held: Iterable[int]) -> list[int]:
    """`held`: the ticks whose sidecar was lost, so that the hold of the failed attempt stayed."""
    completed = {row.subject for row in rows if row.event == "end"}
    attempted = {row.subject for row in rows if row.event == "start"}
    return sorted(set(ticks) - completed - (attempted & set(held)))


def repeated(rows: Iterable[Row], hold: float) -> list[int]:
    """Ticks that started again within the hold of an attempt that completed."""
    started: dict[int, float] = {}  # by generation
    kept_until: dict[int, float] = {}  # by tick
    found = set()
    for row in rows:
        if row.event == "end":
            kept_until[row.subject] = started[row.generation] - GRANT_TO_START + hold
        elif row.event == "start":
            started[row.generation] = row.time
            if row.time < kept_until.get(row.subject, 0):
                found.add(row.subject)
    return sorted(found)
