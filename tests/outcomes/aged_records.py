"""The Leases that months of use leave behind, in the formats of docs/reference/protocol.md."""

import datetime
import hashlib
import itertools
import json
from collections.abc import Iterator

from history import SHARDS, UNDER_A_LEASE

AGE = datetime.timedelta(days=90)
LISTED_RUNS = 16
REMEMBERED_RUNS = 512
ENDED_HOLDS = 10


def _digest(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()[:32]


def keys_stored_with(key: str, prefix: str) -> Iterator[str]:
    """Keys whose runs are recorded in the same Lease as those of `key`."""
    keys = (f"{prefix}:{number}" for number in itertools.count())
    return (other for other in keys if _digest(other)[0] == _digest(key)[0])


def _long_ago(hours_earlier: int = 0) -> str:
    moment = datetime.datetime.now(datetime.UTC) - AGE - datetime.timedelta(hours=hours_earlier)
    return moment.strftime("%Y-%m-%dT%H:%M:%S.%fZ")


def _identity(number: int) -> str:
    return f"departed{number}_{_digest(str(number))[:16]}"


def _nonce(number: int) -> str:
    return f"{_identity(number)}:{_digest(str(number))}"


def _lease(name: str, labels: dict[str, str], annotations: dict[str, str], **spec: object) -> dict:
    metadata = {
        "name": name,
        "labels": {f"tenure.dev/{key}": value for key, value in labels.items()},
        "annotations": {f"tenure.dev/{key}": value for key, value in annotations.items()},
    }
    return {"metadata": metadata, "spec": spec}


def _released_lease() -> dict:
    runs = [f"job:old-{n} {_long_ago(n)} departed{n} 0" for n in range(LISTED_RUNS)]
    runs.append("earlier " + "".join(_digest(str(n))[:10] for n in range(REMEMBERED_RUNS)))
    then = _long_ago()
    annotations = {"runs": "\n".join(runs), "write": _nonce(0), "released": then, "generation": "9"}
    return _lease(
        "job", {}, annotations,
        leaseDurationSeconds=1, acquireTime=then, renewTime=then, leaseTransitions=2000,
    )  # fmt: skip


def _full_runs() -> dict:
    """Only the Lease of the key `job`, which stands for all 16."""
    keys = itertools.islice(keys_stored_with("job", "job"), REMEMBERED_RUNS)
    runs = [[key, "job:0", _long_ago(n), _nonce(n), 0] for n, key in enumerate(keys)]
    name = f"shop.runs.{int(_digest('job')[0], 16)}"
    return _lease(name, {"runs-of": "shop"}, {"key-runs": json.dumps(runs)})


def _record(name: str, owner: int, **annotations: str) -> dict:
    return _lease(
        f"shop.{name}", {"group": "shop"}, {"write": _nonce(owner), **annotations},
        holderIdentity=_identity(owner), leaseDurationSeconds=12, acquireTime=_long_ago(1),
    )  # fmt: skip


def leases(subject: str, can_lapse: bool) -> Iterator[dict]:
    """`can_lapse`: the scenario has time to wait for a lease duration."""
    if subject in UNDER_A_LEASE:
        yield _released_lease()
        return
    yield _full_runs()
    for owner, key in enumerate(["job", *(f"job:{n}" for n in range(1, ENDED_HOLDS))]):
        yield _record(f"lock.{_digest(key)}", owner, key=key, ended=_long_ago())
    if subject == "shard" and can_lapse:
        for shard in range(SHARDS):
            yield _record(f"shard.{shard}", ENDED_HOLDS, key=str(shard), shards=str(SHARDS))
