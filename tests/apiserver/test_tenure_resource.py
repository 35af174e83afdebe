"""What sidecars report to Kubernetes, as kubectl shows it on a real API server."""

import json
import pathlib
import re

import pytest
from access import in_pod_access
from scene import Scene
from tests.harness.control_plane import ApiError
from tests.harness.http_socket import Connection
from tests.harness.slow_webhook import SlowWebhook
from tests.harness.waiting import eventually
from tests.harness.workload import ACCOUNT

DEFINITION = (
    pathlib.Path(__file__).resolve().parents[2] / "crds/tenures.yaml"
)
REPORTING = (
    "--tenure-resource", "--events", "--absent-lease", "take", "--log-level", "debug",
)  # fmt: skip
UNFINISHED = "Could not finish reporting before exit"
# As docs/reference/rbac.md has them.
RULES = {
    "tenures": {
        "apiGroups": ["tenure.dev"],
        "resources": ["tenures", "tenures/status"],
        "resourceNames": ["demo"],
        "verbs": ["get", "create", "patch"],
    },
    "events": {
        "apiGroups": ["events.k8s.io"],
        "resources": ["events"],
        "verbs": ["create"],
    },
    "pods": {
        "apiGroups": [""],
        "resources": ["pods"],
        "resourceNames": ["a"],
        "verbs": ["patch"],
    },
}


@pytest.fixture
def defined(plane):
    if plane.find("/apis/apiextensions.k8s.io/v1/customresourcedefinitions/tenures.tenure.dev"):
        return
    plane.kubectl("apply", "--server-side", "-f", DEFINITION)
    plane.kubectl("wait", "--for=condition=Established", "crd/tenures.tenure.dev")


def grant(scene, *names):
    """A second Role, as a chart adds it."""
    scene.work.grant_rules("reports", [RULES[name] for name in names])


def kubectl(scene, *arguments, check=True):
    return scene.plane.kubectl("-n", scene.namespace, *arguments, check=check)


def until(what, seconds, look):
    """Looks seldom, because most looks start a kubectl."""
    return eventually(look, seconds, what, pause=0.25)


def row(scene):
    """`kubectl get tenures` by column; empty while there is nothing."""
    lines = kubectl(scene, "get", "tenures").stdout.splitlines()
    if len(lines) != 2:
        return {}
    head, cells = lines
    names = re.split("  +", head.strip())
    starts = [head.index(name) for name in names]
    ends = [*starts[1:], None]
    return {
        name: cells[start:end].strip()
        for name, start, end in zip(names, starts, ends, strict=True)
    }


def wait_row(scene, seconds=60, **wanted):
    def look():
        found = row(scene)
        return found if wanted.items() <= found.items() else None

    try:
        return until(wanted, seconds, look)
    except AssertionError as error:
        logs = "\n".join(one.stderr[-2000:] for one in scene.programs.values())
        raise AssertionError(f"{error}; found {row(scene)}\n{logs}") from None


def generation(sidecar):
    return sidecar.status().get("generation")


def told(scene, sidecar):
    """On a busy machine a term may be lost and taken again meanwhile."""
    found = row(scene)
    wanted = (sidecar.name, generation(sidecar), "Acquired")
    return found and (found["HOLDER"], found["GENERATION"], found["STATE"]) == wanted


def give_up(sidecar):
    """It goes on, so all that it has to say is heard also on a busy machine."""
    reply = sidecar.control("release", generation(sidecar), timeout=15)
    assert reply.status == 200, reply


def said(sidecar, report):
    lines = [json.loads(line) for line in sidecar.stderr.splitlines() if line]
    ends = [line for line in lines if line["msg"] == "Stopped reporting to Kubernetes"]
    return [line for line in ends if line["report"] == report]


def test_the_table_follows_a_hand_over_and_events_tell_of_it(plane, defined):
    with Scene(plane, judged=False) as scene:
        grant(scene, "tenures", "events")
        holder, standby = scene.holder_and_standby(*REPORTING)
        first = generation(holder)
        found = wait_row(scene, HOLDER="a", GENERATION=first, STATE="Acquired")
        assert list(found) == [
            "NAME", "HOLDER", "GENERATION", "STATE", "SINCE", "LAST SEEN", "WAITING",
        ]  # fmt: skip
        assert found["NAME"] == "demo" and found["WAITING"] == ""
        assert found["SINCE"].endswith("s") and found["LAST SEEN"].endswith("s")

        give_up(holder)
        standby.wait_for("held", 15)
        second = generation(standby)
        wait_row(scene, HOLDER="b", GENERATION=second, STATE="Acquired")
        kubectl(scene, "wait", "--for=condition=Acquired", "tenure/demo")

        def reasons():
            events = kubectl(scene, "get", "events", "--no-headers").stdout
            wanted = (
                f"LeaseAcquired pod/a a took the lease demo, generation {first}",
                f"LeaseAcquired lease/demo a took the lease demo, generation {first}",
                f"LeaseReleased lease/demo a released the lease demo, generation {first}",
                f"LeaseAcquired pod/b b took the lease demo, generation {second}",
            )
            told = [" ".join(line.split()[2:]) for line in events.splitlines()]
            return all(one in told for one in wanted) and told

        until("an Event for each change", 60, reasons)
        # By uid: the Event is of this Lease, not only of one with its name.
        assert "LeaseReleased" in kubectl(scene, "describe", "lease", "demo").stdout


def test_a_slow_event_delays_no_status_and_an_exit_before_it_is_logged(plane, defined):
    with Scene(plane, flags=(), judged=False) as scene:
        grant(scene, "tenures", "events")
        path = f"/apis/tenure.dev/v1alpha1/namespaces/{scene.namespace}/tenures"
        folder = scene.work.folder / "webhook"
        with SlowWebhook(plane.request, folder, scene.namespace, 60, resource="events") as webhook:
            probes = webhook.calls
            holder = scene.sidecar("a", *REPORTING)
            holder.wait_for("held", 15)
            until("an Event in flight", 30, lambda: webhook.calls > probes)
            first = int(generation(holder))
            give_up(holder)

            def ended():
                items = plane.request("GET", path)["items"]
                status = items and items[0].get("status")
                return status and (status["generation"], status["state"]) != (first, "Acquired")

            until("the end of the term", 60, ended)
            assert '"report":"Events"' not in holder.stderr
            holder.terminate()
            assert holder.wait(30) == 0
            until("the log line", 10, lambda: UNFINISHED in holder.stderr)


def test_in_a_pod_it_reports_without_being_told_to(plane, defined):
    with Scene(plane, judged=False) as scene:
        grant(scene, "tenures", "events")
        access = in_pod_access(scene.work, scene.work.mount())
        holder = scene.sidecar("a", "--absent-lease", "take", access=access)
        holder.wait_for("held", 15)
        until("its row", 60, lambda: told(scene, holder))
        events = ("get", "events", "--no-headers")
        until("Events", 30, lambda: "LeaseAcquired" in kubectl(scene, *events).stdout)


def test_a_frozen_holder_cannot_write_over_its_successor(plane, defined):
    with Scene(plane, judged=False) as scene:
        grant(scene, "tenures")
        holder, standby = scene.holder_and_standby(*REPORTING)
        wait_row(scene, HOLDER="a", STATE="Acquired")
        holder.freeze()
        # Nobody can know yet that it will not come back: what is said stays true.
        assert row(scene)["STATE"] == "Acquired"
        standby.wait_for("held", 15)
        second = generation(standby)
        wait_row(scene, HOLDER="b", GENERATION=second, STATE="Acquired")
        holder.thaw()
        holder.wait_for("standby", 10)
        until("the late report", 10, lambda: "Lost lease" in holder.stderr)
        scene.settle(2)
        found = row(scene)
        assert (found["HOLDER"], found["GENERATION"]) == ("b", second)


def test_the_server_refuses_to_turn_a_generation_back(plane, defined):
    with Scene(plane, flags=(), judged=False) as scene:
        grant(scene, "tenures")
        holder = scene.sidecar("a", *REPORTING)
        holder.wait_for("held", 15)
        current = int(generation(holder))
        wait_row(scene, HOLDER="a", GENERATION=str(current))
        path = f"/apis/tenure.dev/v1alpha1/namespaces/{scene.namespace}/tenures/demo"

        def patch(document, part=""):
            merge = "application/merge-patch+json"
            return plane.request("PATCH", path + part, document, patch=merge)

        def refused(document, part, words):
            with pytest.raises(ApiError) as error:
                patch(document, part)
            assert error.value.status == 422
            assert words in error.value.body["message"]

        fall = "status.generation may not fall or be removed"
        refused({"status": {"generation": current - 1}}, "/status", fall)
        refused({"status": None}, "/status", fall)
        refused({"status": {"generation": None}}, "/status", "status.generation")
        refused({"status": {"state": None}}, "/status", "needs generation, state and since")
        patch({"status": {"state": "Released"}}, "/status")
        refused({"status": {"state": "Acquired"}}, "/status", "has ended")
        patch({"spec": {"minGeneration": 5}})
        least = "spec.minGeneration may not fall or be removed"
        refused({"spec": {"minGeneration": 4}}, "", least)
        refused({"spec": {"minGeneration": None}}, "", least)
        refused({"spec": None}, "", least)
        patch({"spec": {"minGeneration": 6}})


def test_generations_begin_above_what_the_resource_says(plane, defined):
    """The Lease is new, as after a move to another cluster."""
    least, reported = 3_000_000_000, 4_000_000_000
    with Scene(plane, judged=False) as scene:
        grant(scene, "tenures")
        tenure = {
            "apiVersion": "tenure.dev/v1alpha1",
            "kind": "Tenure",
            "metadata": {"name": "demo"},
            "spec": {"minGeneration": least},
        }
        path = f"/apis/tenure.dev/v1alpha1/namespaces/{scene.namespace}/tenures"
        plane.request("POST", path, tenure)
        holder = scene.sidecar("a", *REPORTING)
        holder.wait_for("held", 15)
        until("a term above it", 20, lambda: int(generation(holder) or 0) > least)
        until("the same in the table", 60, lambda: told(scene, holder))
        # The highest is known only here, and the sidecar runs.
        status = {"status": {"generation": reported, "identity": "old", "since":
                             "2026-01-01T00:00:00Z", "state": "Acquired"}}  # fmt: skip
        merge = "application/merge-patch+json"
        plane.request("PATCH", f"{path}/demo/status", status, patch=merge)
        standby = scene.sidecar("b", *REPORTING)
        standby.wait_for("standby", 5)
        scene.settle(1)
        holder.terminate()
        holder.wait(10)
        until("a term above it", 20, lambda: int(generation(standby) or 0) > reported)


def test_the_table_names_who_waits(plane, defined):
    with Scene(plane, judged=False) as scene:
        grant(scene, "tenures")
        holder, standby = scene.holder_and_standby(*REPORTING)
        with Connection(holder.status_socket) as first, Connection(standby.status_socket) as second:
            # Both applications declare demand, so the lease stays where it is.
            for watch in (first, second):
                watch.send("GET", "/v1/watch")
                watch.line()
            until("b waits", 20, lambda: row(scene).get("WAITING") == "b")
            assert row(scene)["HOLDER"] == "a"


def test_without_the_right_the_lease_is_held_and_that_is_said_once(plane, defined):
    with Scene(plane, judged=False) as scene:
        holder, standby = scene.holder_and_standby(*REPORTING, "--label-pod")
        reports = ("Tenure resource", "Events", "label on the pod")
        for report in reports:
            until(report, 60, lambda report=report: said(holder, report))
        holder.terminate()
        assert holder.wait(10) == 0, holder.stderr
        standby.wait_for("held", 10)
        for report in reports:
            (line,) = said(holder, report)
            assert line["level"] == "info"
            assert "RBAC forbids" in line["err"] and "verbs: [" in line["err"]


def test_the_label_follows_the_lease_or_the_standby_turns_unready(plane):
    with Scene(plane, judged=False) as scene:
        grant(scene, "pods")
        pod = {
            "metadata": {"name": "a", "labels": {"app": "ledger"}},
            "spec": {
                "serviceAccountName": ACCOUNT,
                "automountServiceAccountToken": False,
                "containers": [{"name": "app", "image": "none"}],
            },
        }
        path = f"/api/v1/namespaces/{scene.namespace}/pods"
        plane.request("POST", path, pod)

        def labelled(role):
            labels = plane.request("GET", f"{path}/a")["metadata"]["labels"]
            return labels == {"app": "ledger", "tenure.dev/role": role}

        holder = scene.sidecar("a", "--label-pod", "--absent-lease", "take")
        holder.wait_for("held", 15)
        until("holder", 60, lambda: labelled("holder"))
        scene.sidecar("b").wait_for("standby", 15)  # takes it next
        kubectl(scene, "delete", "role,rolebinding", "reports")
        user = f"--as=system:serviceaccount:{scene.namespace}:{ACCOUNT}"
        may_patch = "auth", "can-i", "patch", "pods/a", user
        until("revoked", 60, lambda: kubectl(scene, *may_patch, check=False).returncode != 0)
        give_up(holder)
        until("unready", 60, lambda: "cannot remove its label" in holder.probe("/readyz").text)
        assert holder.probe("/readyz").status == 503 and labelled("holder")
        grant(scene, "pods")
        until("standby", 90, lambda: labelled("standby"))
        until("ready", 60, lambda: holder.probe("/readyz").status == 200)


def test_without_the_resource_the_lease_is_held_and_that_is_said_once(plane):
    crd = "crd/tenures.tenure.dev"
    plane.kubectl("delete", crd, "--ignore-not-found")
    with Scene(plane, flags=(), judged=False) as scene:
        grant(scene, "tenures", "events")
        holder = scene.sidecar("a", *REPORTING)
        holder.wait_for("held", 15)
        until("the resource", 60, lambda: said(holder, "Tenure resource"))
        scene.settle(2)
        (line,) = said(holder, "Tenure resource")
        assert "does not have it" in line["err"]
        assert not said(holder, "Events")
        assert holder.certainty() == "held"
