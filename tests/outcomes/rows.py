"""The ledger: one file to which the workers and the scenario append rows.

A row is `SECONDS WHO EVENT NAME VALUE`, with the wall clock's time. WHO is a pod, a call
(`POD.N`) or `*` for all pods.

| Event | Written by | NAME, VALUE |
|---|---|---|
| setup | scenario | a field of `history.Setup`, its value |
| up | scenario | a sidecar starts: `healthy` or `broken` |
| stop | scenario | the pod's application gets SIGTERM |
| fault, heal | scenario | the kind of fault |
| ask | scenario | the work; subject, key, timeout and hold in seconds |
| start | worker | the work, its generation. Timed after the grant |
| write | worker | the same. Timed before the query that confirmed the generation |
| hang | worker | the same. The work is alive, but neither queries nor stops |
| end | worker | the work; generation and `ok`, `completed`, `stopped` or `failed` |
| told | either | `ok`, `repeated`, `done`, `busy`, `error` or `killed`; the message |
| clock | scenario | none. It shows how long a stall lasted in which nobody wrote a row |
| count | scenario | what was counted, the number |
| shown | scenario | `log`, `metric` or `cli`; what an operator finds there |
"""

import dataclasses
import pathlib
import time


@dataclasses.dataclass(frozen=True)
class Row:
    time: float
    who: str
    event: str
    name: str = "-"
    value: str = ""


def parse(text: str) -> list[Row]:
    lines = (line.split(maxsplit=4) for line in text.splitlines())
    return [Row(float(words[0]), *words[1:]) for words in lines if words]


class LedgerFile:
    def __init__(self, path: pathlib.Path) -> None:
        self.path = path
        self.rows: list[Row] = []
        self._offset = 0
        path.touch()

    def add(self, who: str, event: str, name: str = "-", value: object = "") -> None:
        text = " ".join(str(value).split())
        with self.path.open("ab", buffering=0) as file:
            file.write(f"{time.time():.6f} {who} {event} {name} {text}\n".encode())

    def read(self) -> list[Row]:
        """The rows that are new since the last call."""
        if self.path.stat().st_size == self._offset:
            return []
        with self.path.open("rb") as file:
            file.seek(self._offset)
            data = file.read()
        data = data[: data.rfind(b"\n") + 1]
        self._offset += len(data)
        new = parse(data.decode(errors="replace"))
        self.rows += new
        return new
