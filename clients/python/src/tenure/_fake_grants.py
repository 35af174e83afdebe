"""What a fake sidecar answers. It stands for the only pod of a group, which holds every lease."""

import dataclasses
import math
import re
from typing import Any

VALID_MS = 3_600_000  # so that a breakpoint costs no grant
NAME = "test"  # of the group, the pod, and a lease that the program does not name

Fields = dict[str, str]
Answer = tuple[int, dict[str, Any]]

CLOSED: Answer = 404, {"reason": "lease", "error": "the fake sidecar is closed"}
_LOST: Answer = 409, {"reason": "lost"}
_BAD_RUN = "run: expected a run id of 1 to 253 printable characters without spaces"


def seconds(text: str) -> float:
    return math.inf if text == "forever" else int(text.removesuffix("ms")) / 1000


@dataclasses.dataclass
class _Grant:
    owner: object  # the connection whose end unlocks it
    claim: dict[str, Any]
    name: str = ""  # its key or lease
    excludes: tuple[str, ...] = ()  # no two grants have the same, unless it is empty
    run: tuple[str, ...] = ()
    is_lost: bool = False


class Grants:
    """Not thread-safe."""

    def __init__(self) -> None:
        self._count = 0
        self._grants: dict[str, _Grant] = {}
        self._leases: dict[str, int] = {}  # their generations
        self._first_lease = ""  # a call that names no lease means this one
        self._holds: dict[str, tuple[str, float]] = {}  # by key: the grant and the end
        self._done: set[tuple[str, ...]] = set()

    def answer(self, owner: object, path: str, fields: Fields, now: float) -> Answer:
        """A request that is refused as busy changes nothing, and may be repeated."""
        if "run" in fields and not re.fullmatch("[!-~]{1,253}", fields["run"]):
            return 400, {"error": _BAD_RUN}
        match path.removeprefix("/v1/"):
            case "lock" | "once":
                return self._lock(owner, fields, now)
            case "term":
                return self._term(owner, fields)
            case "join":
                return self._join(owner, int(fields["shards"]))
            case "grant" | "shards":
                return self._query(fields["grant"])
            case "unlock":
                return self._unlock(fields["grant"], fields.get("code"))
            case "locks":
                taken = (one.claim for one in self._grants.values() if "key" in one.claim)
                return 200, {"fresh": True, "locks": [{"kind": "lock", **one} for one in taken]}
            case "schedule":  # it waits for a firing that never comes
                return 409, {"reason": "busy"}
        return 200, self._lease(fields.get("lease", ""))[1]

    def disconnect(self, owner: object) -> None:
        self._grants = {id_: one for id_, one in self._grants.items() if one.owner is not owner}

    def lose(self, name: str | None) -> None:
        """A lost grant keeps other callers out until it is unlocked."""
        lease = "" if name == self._first_lease else name
        self._leases = {each: n for each, n in self._leases.items() if lease not in (None, each)}
        for grant in self._grants.values():
            grant.is_lost |= name is None or grant.name == (
                lease if "lease" in grant.claim else name
            )

    def _claim(self, generation: int, holder: str) -> dict[str, Any]:
        left = {"toRenewBy": VALID_MS}
        return {"generation": str(generation), "holder": holder, "remainingMs": left}

    def _next(self) -> int:
        self._count += 1
        return self._count

    def _group_claim(self) -> dict[str, Any]:
        generation = self._next()
        return {**self._claim(generation, f"{NAME}-{generation}"), "group": NAME}

    def _lease(self, name: str) -> tuple[str, dict[str, Any]]:
        self._first_lease = self._first_lease or name
        lease = "" if name == self._first_lease else name
        if lease not in self._leases:
            self._leases[lease] = self._next()
        status = {"lease": name or self._first_lease or NAME, "identity": NAME, "certainty": "held"}
        return lease, self._claim(self._leases[lease], NAME) | status

    def _add(self, grant: _Grant) -> Answer:
        grant.claim["grant"] = id_ = f"g-{self._next()}"
        self._grants[id_] = grant
        return self._query(id_)

    def _refusal(self, excludes: tuple[str, ...], run: tuple[str, ...] = ()) -> Answer | None:
        if excludes and any(one.excludes == excludes for one in self._grants.values()):
            error = "another caller in this process has it"
            return 409, {"reason": "busy", "error": error, "holder": NAME, "callerSilentMs": 0}
        return (409, {"reason": "done"}) if run in self._done else None

    def _lock(self, owner: object, fields: Fields, now: float) -> Answer:
        key = fields["key"]
        excludes = "key", key
        run = (*excludes, fields["run"]) if "run" in fields else ()
        if now < self._holds.get(key, ("", 0))[1]:
            return self._refusal(excludes) or (
                409, {"reason": "busy", "error": "the key has a hold", "holder": NAME}
            )  # fmt: skip
        if refusal := self._refusal(excludes, run):
            return refusal
        answer = self._add(_Grant(owner, self._group_claim() | {"key": key}, key, excludes, run))
        self._holds[key] = answer[1]["grant"], now + seconds(fields.get("holdAtLeast", "0"))
        return answer

    def _term(self, owner: object, fields: Fields) -> Answer:
        lease, claim = self._lease(fields.get("lease", ""))
        run = ("lease", lease, fields["run"]) if "run" in fields else ()
        return self._refusal(run, run) or self._add(_Grant(owner, claim, lease, run, run))

    def _join(self, owner: object, count: int) -> Answer:
        if not 1 <= count <= 1024:
            return 400, {"error": "shards: expected 1 to 1024"}
        if refusal := self._refusal(("shards",)):
            return refusal
        for number in range(count):
            self._add(_Grant(owner, self._group_claim() | {"shard": number, "draining": False}))
        return self._add(_Grant(owner, self._group_claim(), excludes=("shards",)))

    def _shards_of(self, worker: _Grant) -> list[dict[str, Any]]:
        owned = (one.claim for one in self._grants.values() if one.owner is worker.owner)
        return [claim for claim in owned if "shard" in claim]

    def _query(self, id_: str) -> Answer:
        if not (grant := self._grants.get(id_)) or grant.is_lost:
            return _LOST
        if grant.excludes == ("shards",):
            return 200, grant.claim | {"shards": self._shards_of(grant)}
        return 200, grant.claim

    def _unlock(self, id_: str, code: str | None) -> Answer:
        if code not in (None, "0"):
            self._holds = {key: hold for key, hold in self._holds.items() if hold[0] != id_}
        if not (grant := self._grants.get(id_)):
            return _LOST
        if grant.excludes == ("shards",) and not grant.is_lost:  # it drains until it disconnects
            for shard in self._shards_of(grant):
                shard["draining"] = True
            return 200, {}
        del self._grants[id_]
        if recorded := bool(grant.run) and code == "0":
            self._done.add(grant.run)
        return 200, {"recorded": recorded}
