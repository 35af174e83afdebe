"""The worker of the Python client; see programs.py."""

import functools

import tenure
from work import Call, serve, stop


def generation(grant: "tenure.Term | tenure.Lock | tenure.Shard") -> int:
    try:
        return grant.generation()
    except tenure.NotHeld:
        return 0


def make(call: Call) -> str:
    def run(term: tenure.Term) -> None:
        call.do(functools.partial(generation, term), term.ended.is_set, lambda: term.complete())

    def run_shard(shard: tenure.Shard) -> None:
        call.do(functools.partial(generation, shard), shard.stopping.is_set, shard=shard.number)

    if call.subject == "shard":
        tenure.shards(4, run_shard, stop=stop)
        return "ok"
    if call.subject in ("run", "keyed_run"):
        key = {"key": call.key} if call.subject == "keyed_run" else {}
        ran = tenure.once(call.work, run, timeout=call.timeout, stop=stop, **key)
        return "ok" if ran else "done"
    if call.subject == "lease":
        holding = tenure.held("job", timeout=call.timeout, stop=stop, release=True)
    else:
        holding = tenure.lock(call.key, timeout=call.timeout, hold_at_least=call.hold, stop=stop)
    try:
        with holding as grant:
            call.do(functools.partial(generation, grant), grant.ended.is_set)
    except tenure.Busy:
        return "busy"
    return "ok"


serve(make)
