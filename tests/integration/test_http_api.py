"""docs/openapi.yaml and docs/reference/http-api.md say what a running sidecar answers: no
route, parameter, code or field more, and none less."""

import json
import re

import pytest
from frozen_thread import FrozenThread
from open_api import ROOT, OpenApi
from tests.harness.http_socket import Connection, ask
from tests.harness.waiting import eventually

JSON = {"Accept": "application/json"}
# What a request can be refused for before anybody looks which route it names.
BAD_REQUESTS = {
    400: b"nonsense\r\n\r\n",
    403: b"GET /v1/status HTTP/1.1\r\nHost: localhost\r\nOrigin: http://a\r\n\r\n",
    405: b"DELETE /v1/status HTTP/1.1\r\nHost: localhost\r\n\r\n",
    408: b"GET /v1/status HTTP/1.1\r\n",
    413: b"POST /v1/work HTTP/1.1\r\nHost: localhost\r\nContent-Length: 5000\r\n\r\n",
    417: b"GET /v1/status HTTP/1.1\r\nHost: localhost\r\nExpect: more\r\n\r\n",
    431: b"GET /v1/status HTTP/1.1\r\nHost: localhost\r\nX: " + 9000 * b"x" + b"\r\n\r\n",
    505: b"GET /v1/status HTTP/2.5\r\nHost: localhost\r\n\r\n",
}
WITHOUT_A_GROUP = {
    "/v1/lock": "?key=a", "/v1/join": "?shards=1", "/v1/shards": "?grant=a", "/v1/locks": "",
    "/v1/once": "?key=a&run=a", "/v1/hold": "?grant=a", "/v1/result": "?grant=a&code=0",
    "/v1/schedule": "?key=a&schedule=@daily",
}  # fmt: skip


@pytest.fixture
def api():
    return OpenApi()


def addresses(sidecar):
    return {
        "status": sidecar.status_socket,
        "control": sidecar.control_socket,
        "probe": sidecar.probe_address(),
    }


def test_each_listener_has_the_routes_that_are_documented(api, holder):
    for listener, address in addresses(holder).items():
        said = ask(address, "GET", "/nowhere").text
        served = set(re.findall(r"(GET|POST) (/\S+)", said))
        documented = {
            key for key in api.operations if listener in api.listeners(*key)
        }
        assert served == documented, listener


def test_each_route_takes_the_parameters_that_are_documented(api, holder):
    for method, path in api.operations:
        if "control" in api.listeners(method, path):
            reply = ask(holder.control_socket, method, f"{path}?other=1", JSON)
            named = set(re.findall(r"\w+", reply.json()["error"].split("there are:")[1]))
            assert (reply.status, named) == (400, api.parameters(method, path)), path


class Asking:
    """Asks sidecars, and has each answer compared with the document."""

    def __init__(self, api):
        self.api = api

    def get(self, sidecar, path, query=""):
        address = addresses(sidecar)[self.api.listeners("GET", path)[0]]
        self.api.check("GET", path, ask(address, "GET", path + query))
        return self.api.check("GET", path, ask(address, "GET", path + query, JSON))

    def post(self, sidecar, path, query="", body=b""):
        reply = ask(sidecar.control_socket, "POST", path + query, JSON, body)
        return self.api.check("POST", path, reply)

    def until(self, sidecar, field):
        """Until its status has the field."""

        def has():
            listening = sidecar.certainty() != "unreachable"
            return listening and field in self.get(sidecar, "/v1/status").json()

        eventually(has, what=f"{sidecar.name} says {field}")

    def watch(self, sidecar):
        with Connection(sidecar.status_socket) as connection:
            connection.send("GET", "/v1/watch")
            reply = self.api.check("GET", "/v1/watch", connection.read())
            assert reply.headers["content-type"] == "text/event-stream"
            assert connection.line() == "event: status"
            status = json.loads(connection.line().removeprefix("data: "))
            schema = {"$ref": "#/components/schemas/Status"}
            self.api.check_value(schema, status, "an event")


def ask_a_holder(asking, one):
    generation = one.status()["generation"]
    mine, other = f"?generation={generation}", f"?generation={generation}1"
    for path in ("/v1/status", "/v1/generation", "/startupz", "/decidedz", "/livez", "/readyz"):
        assert asking.get(one, path).status == 200
    assert asking.get(one, "/v1/check", mine).status == 200
    assert asking.get(one, "/v1/check", mine + "&fresh=true").status == 200
    assert asking.get(one, "/v1/check", other).status == 409
    asking.watch(one)
    assert one.probe("/metrics").status == 200
    asking.api.answered.add(("GET", "/metrics", 200))  # test_metrics_page reads it

    body = f'{{"generation":"{generation}","run":"bill-1","by":"me"}}'.encode()
    assert asking.post(one, "/v1/work", body=body).status == 200
    assert asking.get(one, "/v1/status").json()["runsUnderWay"] == ["bill-1"]
    assert asking.post(one, "/v1/release", mine).status == 409
    assert asking.post(one, "/v1/done", body=body).status == 200
    assert asking.post(one, "/v1/done", mine).status == 409
    assert asking.post(one, "/v1/work", other).status == 409
    assert asking.post(one, "/v1/run", mine + "&run=bill-2").status == 200
    assert asking.post(one, "/v1/run", other + "&run=bill-2").status == 409
    asking.until(one, "runs")
    assert asking.post(one, "/v1/floor", "?floor=1").status == 200
    assert asking.post(one, "/v1/release", mine).status == 200
    eventually(lambda: one.generation() > int(generation), what="it holds again")


def use_grants(asking, one):
    grant = asking.post(one, "/v1/term", "?run=bill-4&wait=forever").json()["grant"]
    assert asking.get(one, "/v1/grant", f"?grant={grant}").status == 200
    assert asking.post(one, "/v1/term", "?run=bill-4").status == 409
    assert asking.post(one, "/v1/unlock", f"?grant={grant}&code=0").status == 200
    assert asking.post(one, "/v1/unlock", f"?grant={grant}&code=0").status == 409
    assert asking.get(one, "/v1/grant", f"?grant={grant}").status == 409
    asking.api.check("POST", "/v1/term", ask(one.status_socket, "POST", "/v1/term?run=a"))


def use_a_group(asking, member, other):
    eventually(lambda: member.certainty() != "unreachable")
    assert asking.post(member, "/v1/lock", "?key=a&holdAtLeast=1h&wait=forever").status == 200
    assert asking.post(member, "/v1/lock", "?key=a").status == 409
    kept = asking.post(member, "/v1/lock", "?key=b&holdAtLeast=1h&wait=forever").json()["grant"]
    asking.post(member, "/v1/unlock", f"?grant={kept}")
    refusal = asking.post(member, "/v1/lock", "?key=b").json()
    assert refusal["kept"] and refusal["keptUntil"]
    eventually(lambda: other.certainty() != "unreachable")
    assert asking.post(other, "/v1/lock", "?key=a&wait=1s").json()["provisionalMs"]
    with Connection(member.control_socket) as bound:
        assert bound.ask("POST", "/v1/lock?key=w&bind=true&wait=forever").status == 200
        assert asking.post(other, "/v1/lock", "?key=w&wait=1s").json()["watched"]
    assert asking.post(other, "/v1/lock", "?key=d&wait=forever").status == 200
    other.kill()
    run = asking.post(member, "/v1/once", "?key=e&run=r1&wait=forever").json()["grant"]
    assert asking.post(member, "/v1/unlock", f"?grant={run}&code=0").json()["recorded"]
    assert asking.post(member, "/v1/once", "?key=e&run=r1").json()["reason"] == "done"
    assert asking.post(member, "/v1/hold", f"?grant={run}").status == 409
    assert asking.post(member, "/v1/result", f"?grant={run}&code=1").status == 409
    for _ in range(2):
        firing = asking.post(member, "/v1/schedule", "?key=g&schedule=@every+1s").json()
        assert asking.post(member, "/v1/unlock", f"?grant={firing['grant']}&code=0").status == 200
    assert firing["lastSuccess"] < firing["scheduledTime"]
    assert asking.post(member, "/v1/schedule", "?key=h&schedule=@daily&error=E").status == 409
    eventually(lambda: "proofMs" in asking.post(member, "/v1/lock", "?key=d").json())
    lock = asking.post(member, "/v1/lock", "?key=f&wait=forever").json()["grant"]
    assert asking.post(member, "/v1/hold", f"?grant={lock}&holdAtMost=1h").status == 200
    worker = asking.post(member, "/v1/join", "?shards=1&wait=forever").json()["grant"]
    assert asking.post(member, "/v1/join", "?shards=1").status == 409
    shards = eventually(lambda: asking.get(member, "/v1/shards", f"?grant={worker}").json()["shards"])
    assert asking.get(member, "/v1/grant", f"?grant={shards[0]['grant']}").status == 200
    assert asking.post(member, "/v1/result", f"?grant={shards[0]['grant']}&code=1").status == 200
    assert asking.get(member, "/v1/shards", "?grant=other").status == 409
    eventually(lambda: asking.get(member, "/v1/locks").json()["locks"])
    member.terminate()
    eventually(lambda: asking.post(member, "/v1/join", "?shards=1").status == 503)
    assert asking.post(member, "/v1/lock", "?key=c").status == 503
    assert asking.post(member, "/v1/once", "?key=c&run=r1").status == 503
    assert asking.post(member, "/v1/schedule", "?key=c&schedule=@daily").status == 503
    member.kill()


def ask_wrongly(asking, one):
    """An unknown lease, and a parameter that is unknown or missing."""
    for method, path, code in sorted(asking.api.documented_answers()):
        ask_it = asking.get if method == "GET" else asking.post
        if asking.api.is_grant(method, path) and code == 400:
            assert ask_it(one, path, "?misspelt=1").status == 400
        elif path in WITHOUT_A_GROUP:
            if code == 404:
                assert ask_it(one, path, WITHOUT_A_GROUP[path]).status == 404
        elif code == 404:
            assert ask_it(one, path, "?lease=nothing").status == 404
        elif code == 400:
            query = "?misspelt=1" if method == "GET" else ""
            assert ask_it(one, path, query).status == 400


def ask_an_embedded_one(api, process, folder):
    socket = str(folder / "embedded.sock")
    listeners = f"--status-socket={socket}", "--control-socket=none", "--no-status-tcp"
    one = process("embedded", "run", "--embedded", "--no-probe", *listeners)
    eventually(lambda: "Acquired lease" in one.stderr)
    assert api.check("GET", "/v1/embedded", ask(socket, "GET", "/v1/embedded")).status == 200


def ask_too_often(asking, one):
    watchers = [Connection(one.status_socket) for _ in range(32)]
    for watcher in watchers:
        watcher.send("GET", "/v1/watch")
        assert watcher.read().status == 200
    assert asking.get(one, "/v1/watch").status == 503
    for watcher in watchers:
        watcher.socket.close()


def ask_a_stuck_one(asking, one):
    generation = one.status()["generation"]
    posts = [path for method, path in asking.api.operations if method == "POST"]
    posts = [path for path in posts if not asking.api.is_grant("POST", path)]
    posts.remove("/v1/stopping")  # it does not wait for the loop
    connections = [Connection(one.control_socket) for _ in posts]
    with FrozenThread(one.pid):
        for path, connection in zip(posts, connections):
            values = {"generation": generation, "floor": generation, "run": "bill-3", "by": "me"}
            names = values.keys() & asking.api.parameters("POST", path)
            query = "&".join(f"{name}={values[name]}" for name in names)
            connection.send("POST", f"{path}?{query}", JSON)
        for path, connection in zip(posts, connections):
            with connection:
                reply = asking.api.check("POST", path, connection.read())
                assert reply.status == 503, path
        eventually(lambda: asking.get(one, "/livez").status == 503)


def test_every_answer_is_documented_and_every_documented_one_is_given(
    api, dev, sidecar, process, tmp_path
):
    asking = Asking(api)
    holder = sidecar(
        "one", "--absent-lease", "take", "--step-aside-after", "never",
        times=("--preset", "default"),  # it has to last through all of this
    )
    holder.wait_for("held")
    ask_a_holder(asking, holder)
    use_grants(asking, holder)
    use_a_group(asking, *(sidecar(name, "--group=shop", times=()) for name in ("member", "other")))
    ask_wrongly(asking, holder)
    ask_too_often(asking, holder)
    ask_an_embedded_one(api, process, tmp_path)

    # A standby whose application waits, which its holder is told.
    two = sidecar("two")
    two.wait_for("standby")


    def is_wanted():
        assert asking.get(two, "/v1/generation").status == 409
        return "wantedBy" in asking.get(holder, "/v1/status").json()

    watch = Connection(two.status_socket)
    watch.send("GET", "/v1/watch")
    eventually(is_wanted, what="the holder knows who waits")
    watch.socket.close()
    assert asking.post(two, "/v1/stopping").status == 200
    asking.until(two, "holderGeneration")
    assert asking.post(two, "/v1/term", "?run=missed").status == 409
    asking.until(two, "attempts")

    slots = sidecar("slots", "--lease", "room", "--slots", "2")
    slots.wait_for("standby", lease="room-1")
    assert len(asking.get(slots, "/v1/status").json()["leases"]) == 2

    flags = "--lease", "tried", "--trial-timeout=1m"
    notes = {"tenure.dev/revisions": "tried b pod-b"}
    dev.put({"metadata": {"name": "tried", "namespace": "default", "annotations": notes}})
    asking.until(sidecar("tried", *flags, environment={"POD_TEMPLATE_HASH": "a"}), "rollout")

    # Held by somebody else's elector, for an hour.
    meta = {"name": "old", "namespace": "default"}
    spec = {"holderIdentity": "elector", "leaseDurationSeconds": 3600}
    dev.put({"metadata": meta, "spec": spec})
    old = sidecar("old", "--lease", "old")
    asking.until(old, "warning")

    times = "--ride-out=1m", "--renew-interval=500ms"
    throttled = sidecar("throttled", "--lease", "throttled", "--absent-lease=take", times=times)
    throttled.wait_for("held")
    dev.fault("fail", verb="update", status=429)
    asking.until(throttled, "renewalError")

    dev.heal()
    dev.fault("fail", verb="get", status=403)
    denied = sidecar("denied", "--lease", "denied")
    asking.until(denied, "refusal")

    dev.heal()
    dev.fault("silence")
    lost = sidecar("lost", "--lease", "lost", "--await-decision", times=())
    asking.until(lost, "serverError")
    for path in ("/decidedz", "/v1/generation", "/startupz", "/readyz"):
        assert asking.get(lost, path).status == 503
    assert asking.get(lost, "/v1/check", "?generation=7").status == 503
    assert asking.post(lost, "/v1/term").status == 503

    dev.heal()
    holder.wait_for("held")
    ask_a_stuck_one(asking, holder)

    # These need a long outage, as in test_grants.py.
    outage = {("GET", "/v1/grant", 503), ("GET", "/v1/shards", 503), ("POST", "/v1/unlock", 503)}
    outage.add(("POST", "/v1/hold", 503))
    assert api.answered == api.documented_answers() - outage
    # Its fields are parts of Status, which has a name of its own.
    rare = {"GrantError.recording"}
    # These need a displaced, unready, retried or copied workload, as in test_exec_revisions.py.
    rare |= {f"Details.revision.{name}" for name in ("stop", "unready", "restart")}
    rare.add("FailedRevision.copy")
    assert api.fields == api.documented_fields() - rare


def test_a_request_that_is_none_gets_a_documented_code(api, holder):
    refused = api.document["components"]["responses"]["Refused"]
    assert set(BAD_REQUESTS) == set(refused["x-tenure-codes"])
    for code, request in BAD_REQUESTS.items():
        with Connection(holder.control_socket) as connection:
            connection.socket.sendall(request)
            reply = connection.read()
            assert reply.status == code, reply
            assert reply.text.strip(), "it does not say why"


def test_the_page_has_each_route_parameter_and_field(api):
    page = (ROOT / "docs/reference/http-api.md").read_text(encoding="utf-8")
    quoted = set(re.findall(r"`([^`\n]+)`", page))
    words = {word for text in quoted for word in re.findall(r"[/\w]+", text)}
    names = {path for _, path in api.operations}
    names |= {name for key in api.operations for name in api.parameters(*key)}
    names |= {field.rsplit(".", 1)[-1] for field in api.documented_fields()}
    assert not names - words, "not on the page"
    codes = {str(code) for _, _, code in api.documented_answers()}
    codes |= {str(code) for code in BAD_REQUESTS}
    assert not codes - set(re.findall(r"\b\d{3}\b", page)), "codes not on the page"
