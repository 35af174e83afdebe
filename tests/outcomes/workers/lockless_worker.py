"""A seeded bug: a worker that works without asking anybody."""

from work import Call, serve, stop


def make(call: Call) -> str:
    call.do(lambda: 1, stop.is_set)
    return "ok"


serve(make)
