"""The Leases that months of use leave behind, in the formats of docs/development/protocol.md."""

from collections.abc import Iterator

from history import SHARDS, UNDER_A_LEASE
from tests.harness.full_runs import departed_identity, departed_nonce, digest, full_runs, long_ago

LISTED_RUNS = 16
REMEMBERED_RUNS = 512
ENDED_HOLDS = 10


def _lease(name: str, labels: dict[str, str], annotations: dict[str, str], **spec: object) -> dict:
    metadata = {
        "name": name,
        "labels": {f"tenure.dev/{key}": value for key, value in labels.items()},
        "annotations": {f"tenure.dev/{key}": value for key, value in annotations.items()},
    }
    return {"metadata": metadata, "spec": spec}


def _released_lease() -> dict:
    runs = [f"job:old-{n} {long_ago(n)} departed{n} 0" for n in range(LISTED_RUNS)]
    runs.append("earlier " + "".join(digest(str(n))[:10] for n in range(REMEMBERED_RUNS)))
    then = long_ago()
    annotations = {
        "runs": "\n".join(runs), "write": departed_nonce(0), "released": then, "generation": "9",
    }  # fmt: skip
    return _lease(
        "job", {}, annotations,
        leaseDurationSeconds=1, acquireTime=then, renewTime=then, leaseTransitions=2000,
    )  # fmt: skip


def _record(name: str, owner: int, **annotations: str) -> dict:
    return _lease(
        f"shop.{name}", {"group": "shop"}, {"write": departed_nonce(owner), **annotations},
        holderIdentity=departed_identity(owner), leaseDurationSeconds=12, acquireTime=long_ago(1),
    )  # fmt: skip


def leases(subject: str, can_lapse: bool) -> Iterator[dict]:
    """`can_lapse`: the scenario has time to wait for a lease duration."""
    if subject in UNDER_A_LEASE:
        yield _released_lease()
        return
    yield full_runs("job")  # it stands for all 16
    for owner, key in enumerate(["job", *(f"job:{n}" for n in range(1, ENDED_HOLDS))]):
        yield _record(f"lock.{digest(key)}", owner, key=key, ended=long_ago())
    if subject == "shard" and can_lapse:
        for shard in range(SHARDS):
            yield _record(f"shard.{shard}", ENDED_HOLDS, key=str(shard), shards=str(SHARDS))
