"""Two real daemons, each in the leader guide's manifest as a Deployment and as a StatefulSet, go
through bad releases and other ordinary events. Each test prints its figure beside its target.

Each workload runs once for each list of LANES, and all run side by side."""

import concurrent.futures
import contextlib
import itertools
import re
import threading
import time

import images
import pytest
from daemon_service import DaemonService, app_of, command, file_in
from daemons import POWERDNS, PROMETHEUS
from leader_service import NAME, is_ready, unchanged

pytestmark = pytest.mark.thorough

PROMPTLY = 10  # seconds
STARTUP = 10  # what the startup probe allows
DEFAULT_TIMEOUT = 120
# A gap also has the daemon's stop and start, a probe's period and kube-proxy's second.
SWITCH = 6
UNREADY = "/tmp/unready"
# Pods that start together on two cores would delay each other.
STAGGER = 3  # seconds between the first releases of two workloads
IN_TURN = threading.Lock()  # for the figures that include the start of a pod or container


def add_startup_probe(app):
    probe = {"periodSeconds": 2, "failureThreshold": STARTUP // 2}
    app["startupProbe"] = {"httpGet": dict(app["readinessProbe"]["httpGet"]), **probe}


def with_hook_and_switch(template):
    """The hook records that the daemon still answered, and the file UNREADY fails readiness."""
    app = app_of(template)
    add_startup_probe(app)
    check = app["readinessProbe"].pop("httpGet")
    answers = f"wget -q -O /dev/null http://127.0.0.1:{check['port']}{check['path']}"
    app["readinessProbe"]["exec"] = {"command": command(f"test ! -e {UNREADY}; {answers}")}
    record = "psql -c \"INSERT INTO hooks VALUES ('$NAME')\""
    app["lifecycle"] = {"preStop": {"exec": {"command": command(f"{answers}; {record}")}}}


def running(script):
    return lambda template: app_of(template).update(command=command(script))


def dying_after(seconds, daemon):
    return running(f"{daemon.prepare}\n{daemon.command} &\nsleep {seconds}; kill -9 $!; exit 1")


def uids(pods):
    return {pod["metadata"]["uid"] for pod in pods}


@contextlib.contextmanager
def stalling(service, damage, **spec):
    """Yields a bad release, which must have stalled at the end. Then follows the instruction."""
    old = uids(service.documents())
    try:
        bad = service.release_broken(damage, **spec)
        yield bad
        service.served_by(service.good, time.monotonic())
        kept = old & uids(filter(is_ready, service.documents()))
        # A StatefulSet has no surge, so the bad pod has replaced one.
        assert len(old - kept) == (service.kind == "StatefulSet"), "the other old pods stay ready"
        (failed,) = service.labelled("pod", "release", bad)
        assert not is_ready(failed)
        listed = service.tenure_list()
        assert f"has failed in pod {failed['metadata']['name']}\n" in listed.stdout
        (deletion,) = re.findall(r"kubectl (delete .*)", " ".join(listed.stderr.split()))
    finally:
        service.undo()
    service.kubectl(*deletion.split())
    service.settle()
    assert kept <= uids(service.documents())


def stalls_after_dying(service, seconds, watch, **spec):
    began = time.monotonic()
    with stalling(service, dying_after(seconds, service.daemon), **spec) as bad:
        time.sleep(service.served_by(bad, began).at + watch - time.monotonic())
    return f"stalled for {watch} s, longest gap {service.longest_gap(began):.1f} s", True


def late_crash(service):
    """stalls"""
    return stalls_after_dying(service, 25, watch=25 + 45 + 15, minReadySeconds=45)


def crash_in_trial(service):
    """all old pods stay"""
    return stalls_after_dying(service, 8, watch=8 + 20 + 15)


def never_ready(service, timeout, startup_probe):
    def damage(template):
        app_of(template)["readinessProbe"]["httpGet"]["path"] = "/missing"
        if startup_probe:
            add_startup_probe(app_of(template))

    began = time.monotonic()
    with stalling(service, damage):
        service.until(lambda: service.longest_gap(began) > STARTUP / 2, "the old leader stops")
        service.served_by(service.good, time.monotonic())
        time.sleep(PROMPTLY)
    gap = service.longest_gap(began)
    return f"{gap:.1f} s", timeout - 2 < gap < timeout + SWITCH


def never_ready_with_startup_probe(service):
    """10 s, and the switch"""
    return never_ready(service, STARTUP, startup_probe=True)


def never_ready_without_startup_probe(service):
    """120 s, and the switch"""
    return never_ready(service, DEFAULT_TIMEOUT, startup_probe=False)


def unready_leader(service):
    """10, 20 and 40 s, and the switch"""
    pods, terms, leader = service.pods(NAME), service.leader_changes(), service.leader()
    try:
        for pod in pods:
            file_in(pod, UNREADY).touch()
        service.until(lambda: not is_ready(leader.document), "the leader is unready")
        times = [time.monotonic()]
        for term in (1, 2, 3):
            if term == 3:  # the next successor is healthy
                holder = service.holder(NAME).name
                for pod in pods:
                    if pod.name != holder:
                        file_in(pod, UNREADY).unlink()
            service.until(lambda n=terms + term: service.leader_changes() >= n, "it gives way")
            times.append(time.monotonic())
        recovery = service.served_by(service.good, times[-1]).at - times[-1]
    finally:
        for pod in pods:
            file_in(pod, UNREADY).unlink(missing_ok=True)
    lengths = [later - earlier for earlier, later in itertools.pairwise(times)]
    met = all(abs(length - STARTUP * 2**n) < SWITCH for n, length in enumerate(lengths))
    text = ", ".join(f"{length:.1f}" for length in lengths)
    return f"{text} s; served {recovery:.1f} s later", met and recovery < SWITCH


def roll_out(service):
    service.kubectl("rollout", "status", f"{service.kind}/{NAME}", "--timeout=240s")
    service.settle()


def good_rollout(service):
    """the hook runs before the stop signal"""
    service.sql("CREATE TABLE hooks (name text)")
    began, leader = time.monotonic(), f"release.{service.good}.{service.leader().name}"
    service.release()
    service.served_by(service.good, began)
    ran = (leader,) in service.sql("SELECT name FROM hooks")
    roll_out(service)
    return f"{'ran' if ran else 'did not run'}, longest gap {service.longest_gap(began):.1f} s", ran


def rollback(service):
    """10 s"""
    if len(service.good_releases) == 1:
        service.release()
        roll_out(service)
    # A StatefulSet replaces no pod before all are available.
    wanted = f"--for=jsonpath={{.status.availableReplicas}}={service.replicas}"
    service.kubectl("wait", f"{service.kind}/{NAME}", wanted, "--timeout=60s")
    service.good_releases.pop()
    with IN_TURN:
        service.kubectl("rollout", "undo", f"{service.kind}/{NAME}")
        began = time.monotonic()
        seconds = service.served_by(service.good, began).at - began
    roll_out(service)
    return f"{seconds:.1f} s", seconds <= PROMPTLY


def database_away(service):
    """finishes unaided"""
    began = time.monotonic()
    with service.without_database():
        service.release()
        service.until(lambda: service.longest_gap(began) > SWITCH, "the old leader stops")
        time.sleep(15)
    back = time.monotonic()
    serves = service.served_by(service.good, back).at - back
    roll_out(service)
    return f"served after {serves:.1f} s, finished after {time.monotonic() - back:.0f} s", True


def one_failure_beside_idle_pods(service):
    """10 s"""
    # The release migrates the schema and then fails, once the old containers cannot run.
    script = f"""if psql -c 'CREATE TABLE migrated ()'; then
        until test -e /tmp/fail; do sleep 0.2; done; exit 1
    fi
    {service.daemon.prepare}; exec {service.daemon.command}"""
    release = service.release_broken(running(script))
    service.until(lambda: service.sql("SELECT to_regclass('migrated')")[0][0], "it migrates")
    new = service.holder(NAME)
    old = [pod for pod in service.pods(NAME) if pod.name != new.name]
    service.kubectl("set", "image", "pod", *(pod.name for pod in old), "app=busybox:missing")
    service.until(
        lambda: not any("running" in pod.container("app")["state"] for pod in old),
        "the old containers stop",
    )
    with IN_TURN:
        file_in(new, "/tmp/fail").touch()
        began = time.monotonic()
        seconds = service.served_by(release, began).at - began
    return f"{seconds:.1f} s", seconds <= PROMPTLY


# How the first release differs from the guide's, and the events in their order.
LANES = {
    "bad": (
        unchanged,
        [crash_in_trial, never_ready_with_startup_probe, late_crash,
         never_ready_without_startup_probe],
    ),
    "good": (
        with_hook_and_switch,
        [unready_leader, good_rollout, rollback, database_away, one_failure_beside_idle_pods],
    ),
}  # fmt: skip
WORKLOADS = list(itertools.product((POWERDNS, PROMETHEUS), ("Deployment", "StatefulSet")))
CASES = [
    pytest.param((event, daemon, kind), id=f"{event.__name__}-{daemon.name}-{kind}")
    for _, events in LANES.values()
    for event in events
    for daemon, kind in WORKLOADS
]


def outcome_of(event, service):
    """The figure, whether it meets the target, and the evidence."""
    began = time.monotonic()
    try:
        service.settle()
        service.until(lambda: service.tenure_list().stdout.endswith(" held\n"), "a proof", 1)
        began = time.monotonic()
        figure, met = event(service)
    except (AssertionError, RuntimeError) as error:
        figure, met = f"failed: {error}", False
    return figure, met, service.history(began) + service.story()


@pytest.fixture(scope="module")
def outcomes(request, cluster, pushed, stores):
    """A future for each selected case."""
    items = [item for item in request.session.items if item.path == request.path]
    futures = {item.callspec.params["case"]: concurrent.futures.Future() for item in items}

    def play(delay, lane, daemon, kind):
        edit, events = LANES[lane]
        own = {one: futures[one, daemon, kind] for one in events if (one, daemon, kind) in futures}
        if not own:
            return
        time.sleep(delay)
        name = f"{lane}-{daemon.name}-{kind.lower()}"
        try:
            service = DaemonService(cluster, name, daemon, kind, stores["POSTGRESQL"], edit)
            with service.watched():
                for event, future in own.items():
                    future.set_result(outcome_of(event, service))
        except Exception as error:  # or the tests would wait for ever
            for future in own.values():
                if not future.done():
                    future.set_exception(error)
        cluster.kubectl("delete", "namespace", name, "--wait=false", check=False)

    for daemon in {daemon for _, daemon, _ in futures}:
        images.build_and_push(cluster, f"{daemon.name}:1", daemon.image)
    for n, (lane, workload) in enumerate(itertools.product(LANES, WORKLOADS)):
        # An interrupted run does not wait for a daemon thread.
        threading.Thread(target=play, args=(n * STAGGER, lane, *workload), daemon=True).start()
    return futures


@pytest.mark.parametrize("case", CASES)
def test_the_event_meets_its_target(outcomes, case, capsys):
    event, daemon, kind = case
    figure, met, evidence = outcomes[case].result()
    line = f"{event.__name__}, {daemon.name} as a {kind}: {figure} (target: {event.__doc__})"
    with capsys.disabled():
        print(f"\n{line}", end=" ")
    assert met, f"{line}\n{evidence}"
