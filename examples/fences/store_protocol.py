"""What every tenure-store-* shares: one JSON object a line in, one out.

See docs/guides/test-your-store.md. A store has `reset`, `raise_token`, `write`,
`read` and `close`; raise_token and write answer (accepted, highest token).
A store that calls `before_commit()` in `write` is served with `can_pause=True`.
"""

import json
import re
import sys

HIGHEST = 2**53 - 1  # of a generation
RESOURCE = re.compile(r"[A-Za-z0-9._:-]{1,200}")


class BadRequest(Exception):
    """Its text says what was expected and what was found."""


class Abandoned(BadRequest):
    """A paused write got no commit. Closing the store rolls it back."""


pause_requested = False  # by the write that is being performed


def before_commit() -> None:
    """Call this after the fence has passed, at the last point before the write
    takes effect. If the request said "pause", it waits for the commit request."""
    global pause_requested
    if not pause_requested:
        return
    pause_requested = False
    print(json.dumps({"result": "paused"}), flush=True)
    line = sys.stdin.readline()
    try:
        commits = json.loads(line)["op"] == "commit"
    except (ValueError, TypeError, KeyError):
        commits = False
    if not commits:
        raise Abandoned(f"expected commit after a paused write, found {line[:40]!r}; "
                        "the write is rolled back")


def flag(request: dict[str, object], name: str, default: bool) -> bool:
    value = request.get(name, default)
    if not isinstance(value, bool):
        raise BadRequest(f"{name}: expected true or false, found {value!r}")
    return value


def text(request, name, longest=65536):
    value = request.get(name)
    if not isinstance(value, str) or len(value) > longest:
        raise BadRequest(f"{name}: expected a string, found {str(value)[:40]!r}")
    return value


def resource_of(request):
    name = text(request, "resource")
    if not RESOURCE.fullmatch(name):
        raise BadRequest(
            f"resource: expected at most 200 of A-Z a-z 0-9 . _ : -, found {name[:40]!r}"
        )
    return name


def token_of(request):
    written = text(request, "token")
    if not re.fullmatch(r"[1-9][0-9]{0,15}", written) or int(written) > HIGHEST:
        raise BadRequest(
            f"token: expected a decimal of 1 to {HIGHEST}, found {written[:40]!r}"
        )
    return int(written)


def perform(store, request, can_pause=False):
    global pause_requested
    resource = resource_of(request)
    op = request.get("op")
    pause = can_pause and flag(request, "pause", False)
    pause_requested = pause and op == "write"
    if op == "commit":
        raise BadRequest('commit: no write is paused; send one with "pause":true')
    if op == "reset":
        store.reset(resource)
        return {"result": "ok", "pause": True} if pause else {"result": "ok"}
    if op == "read":
        token, holder, value, writes = store.read(resource)
        return {"result": "ok", "token": str(token), "holder": holder,
                "value": value, "writes": writes}
    if op == "raise":
        accepted, token = store.raise_token(
            resource, token_of(request), text(request, "holder", 253)
        )
    elif op == "write":
        fenced = flag(request, "fenced", True)
        if request.get("id") == "":
            raise BadRequest("id: expected a unique id, found an empty string")
        accepted, token = store.write(
            resource, token_of(request), text(request, "holder", 253),
            text(request, "id", 200), text(request, "value"), fenced,
        )
    else:
        raise BadRequest(f"op: expected reset, raise, write or read, found {op!r}")
    return {"result": "accepted" if accepted else "refused", "token": str(token)}


def one_line(error):
    return " ".join(str(error).split())[:300] or type(error).__name__


def serve(connect, can_pause=False):
    """Answers stdin until it ends. `connect(url)` opens a store; after an
    answer that failed the next request opens it anew."""
    if len(sys.argv) != 2:
        sys.exit(f"usage: {sys.argv[0]} URL")
    store = None
    for line in sys.stdin:
        try:
            request = json.loads(line)
            if not isinstance(request, dict):
                raise BadRequest(f"expected a JSON object, found {line[:40]!r}")
            store = store or connect(sys.argv[1])
            answer = perform(store, request, can_pause)
        except Abandoned as error:
            answer = {"result": "error", "error": one_line(error)}
            abandon(store)
            store = None
        except (BadRequest, json.JSONDecodeError) as error:
            answer = {"result": "error", "error": one_line(error)}
        except Exception as error:  # whatever a client library raises
            answer = {"result": "unknown", "error": one_line(error)}
            if store:
                abandon(store)
            store = None
        print(json.dumps(answer), flush=True)


def abandon(store):
    try:
        store.close()
    except Exception as error:
        print(f"closing: {one_line(error)}", file=sys.stderr)
