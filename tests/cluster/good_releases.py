"""Events that a leader's plain twin, with one replica and the strategy Recreate, gets through
unaided. The docstring of each is its target."""

import time

from daemon_service import (
    UNREADY,
    DaemonService,
    app_of,
    fetch,
    file_in,
    run_in,
    starting_with,
    with_hook,
    with_startup_probe,
    with_switch,
)
from daemons import POWERDNS, PROMETHEUS
from leader_service import NAME, ROLE, Edit, Json, is_ready
from scene import Result, Scene
from timeline import app_status

PROMPTLY = 10  # seconds
SLOW = 150  # longer than an attempt that would be repeated
LATE = 300
UNPROVEN_TIMEOUT = 600
NEEDS_MIGRATION = starting_with("psql -c 'SELECT FROM migrated'")


def handover(service: DaemonService) -> float:
    """The seconds for which the first container of the last good release waited for the lease."""

    def runs(pod: Json) -> bool:
        new = pod["metadata"]["labels"]["release"] == service.good
        return new and "running" in app_status(pod).get("state", {})

    started = service.start(service.good)
    waiting = service.until(lambda: service.timeline.times("pod", runs), "its container runs")
    return max(0, started - waiting[0])


def starts_once(service: DaemonService, slow_start: Edit) -> Result:
    old = service.good
    service.release(slow_start)
    began = service.start(service.good)
    service.until(lambda: time.time() > began + SLOW or service.starts(old)[1:], "its start", 200)
    assert not service.starts(old)[1:], f"the old code ran again after {time.time() - began:.0f} s"
    served = service.served_by(service.good, began).at - began
    finished = service.finish() - began
    starts = len(service.starts(service.good))
    figure = f"{starts} start, served after {served:.0f} s, finished after {finished:.0f} s"
    return figure, starts == len(service.starts(old)) == 1 and served >= SLOW


def long_migration(scene: Scene) -> Result:
    """a migration of 150 s runs on, with one start"""

    def migrating(template: Json) -> None:
        starting_with(f"psql -c 'CREATE TABLE migrated (); SELECT pg_sleep({SLOW})'")(template)
        app_of(template)["livenessProbe"]["initialDelaySeconds"] = 2 * SLOW

    return starts_once(DaemonService(scene, POWERDNS), migrating)


def long_warm_up(scene: Scene) -> Result:
    """a warm-up of 150 s after a startup probe of 30 s runs on, with one start"""
    service = DaemonService(scene, PROMETHEUS, with_startup_probe(30), with_switch)
    return starts_once(service, starting_with(f"touch {UNREADY}; (sleep {SLOW}; rm {UNREADY}) &"))


def busy_leader(scene: Scene) -> Result:
    """a leader that is unready for 150 s runs on, with one start"""
    service = DaemonService(scene, POWERDNS, with_startup_probe(20), with_switch, replicas=2)
    leader = service.leader()
    file_in(leader, UNREADY).touch()
    service.until(lambda: not is_ready(leader.document), "the leader is unready")
    scene.sleep_until(time.time() + SLOW)
    file_in(leader, UNREADY).unlink()
    idle = time.time()
    answer = service.served_by(service.good, idle)
    starts = len(service.starts(service.good))
    figure = f"{starts} start, served {answer.at - idle:.1f} s after its task"
    return figure, starts == 1 and answer.pod == leader.name


def unready_holder(scene: Scene) -> Result:
    """named after 180 to 300 s, not stopped after 600 s, yields to a fix within 10 s"""
    service = DaemonService(scene, PROMETHEUS, with_startup_probe(20), with_switch, replicas=2)
    leader, old = service.leader(), service.good
    file_in(leader, UNREADY).touch()
    began = time.time()
    service.until(lambda: "the leader is unready" in scene.tenure("list").stdout, "`list`", 300)
    named = time.time() - began
    check = scene.tenure("check", "--output=json")
    assert check.returncode == 1 and "unready-leader" in check.stdout, check.stdout
    scene.sleep_until(began + UNPROVEN_TIMEOUT + 20)
    assert not is_ready(leader.document), "the holder's pod is ready"
    starts, unready = len(service.starts(old)), time.time() - began
    run_in(leader, f"{fetch(PROMETHEUS.live)} >/dev/null && echo still runs >/proc/1/fd/1")
    service.release()
    waited = handover(service)
    service.finish()
    ran = starts == 1 and bool(scene.timeline.lines("^still runs$"))
    figure = (
        f"named after {named:.0f} s, {'ran on' if ran else 'was stopped'} for {unready:.0f} s, "
        f"the fix waited {waited:.1f} s"
    )
    return figure, 180 <= named <= 300 and ran and waited <= PROMPTLY


def finishes_after(service: DaemonService, repaired: float) -> Result:
    """Once the cause of its crashes has ended. The old release must have served meanwhile."""
    served = service.served_by(service.good, repaired).at - repaired
    finished = service.finish() - repaired
    starts = service.starts(service.good)
    figure = (
        f"{len(starts)} starts, served {served:.0f} s and finished {finished:.0f} s after it "
        f"arrived, longest gap {service.longest_gap(starts[0]):.1f} s"
    )
    return figure, starts[0] < repaired and service.longest_gap(starts[0]) < 2 * PROMPTLY


def migration_after(service: DaemonService, seconds: int) -> Result:
    service.release(NEEDS_MIGRATION)
    service.scene.sleep_until(service.start(service.good) + seconds)
    service.sql("CREATE TABLE migrated ()")
    return finishes_after(service, time.time())


def migration_seconds_late(scene: Scene) -> Result:
    """finishes unaided"""
    return migration_after(DaemonService(scene, PROMETHEUS, kind="StatefulSet", replicas=2), 10)


def migration_five_minutes_late(scene: Scene) -> Result:
    """finishes unaided"""
    return migration_after(DaemonService(scene, POWERDNS), LATE)


def secret_five_minutes_late(scene: Scene) -> Result:
    """finishes unaided"""

    def needing_secret(template: Json) -> None:
        source = {"secretKeyRef": {"name": "token", "key": "token", "optional": True}}
        app_of(template)["env"].append({"name": "TOKEN", "valueFrom": source})
        starting_with('test -n "$TOKEN"')(template)

    service = DaemonService(scene, PROMETHEUS)
    service.release(needing_secret)
    scene.sleep_until(service.start(service.good) + LATE)
    service.kubectl("create", "secret", "generic", "token", "--from-literal=token=test")
    return finishes_after(service, time.time())


def finishes_after_outage(service: DaemonService) -> Result:
    back = time.time()
    served = service.served_by(service.good, back).at - back
    return f"served {served:.0f} s and finished {service.finish() - back:.0f} s after it", True


def database_away(scene: Scene) -> Result:
    """finishes unaided"""
    service = DaemonService(scene, POWERDNS, replicas=2)
    with service.without_database():
        service.release()
        scene.sleep_until(service.start(service.good) + 20)
    return finishes_after_outage(service)


def database_back_before_the_old_code(scene: Scene) -> Result:
    """finishes unaided"""
    service = DaemonService(scene, PROMETHEUS, starting_with("sleep 5"))
    with service.without_database():
        service.release()
        service.until(lambda: scene.timeline.lines("^psql: error"), "the release crashes")
    return finishes_after_outage(service)


def api_server_away(scene: Scene) -> Result:
    """finishes unaided"""

    def slow_hook(template: Json) -> None:
        app_of(template)["lifecycle"]["preStop"]["exec"]["command"] = ["sleep", "8"]

    def requested(lease: Json) -> bool:
        return "request " in lease["metadata"]["annotations"].get("tenure.dev/revisions", "")

    # The outage begins while the new pod's request is pending, and ends last for that pod.
    service = DaemonService(scene, PROMETHEUS, slow_hook, replicas=2)
    old = service.pods(NAME)
    service.release()
    service.until(lambda: scene.timeline.times("lease", requested), "the new pod's request")
    (new,) = (pod for pod in service.pods(NAME) if pod.name not in {one.name for one in old})
    for pod in new, *old:
        pod.cut_off()
    assert not service.starts(service.good), "the outage began too late"
    scene.sleep_until(time.time() + 20)
    for pod in old:
        pod.reconnect()
    service.until(lambda: service.starts("0")[1:], "an old pod leads again")
    new.reconnect()
    return finishes_after_outage(service)


def cold_successor(scene: Scene) -> Result:
    """no request before its check passes, and requests within 10 s after it"""
    service = DaemonService(scene, POWERDNS, with_switch, replicas=2)
    leader = service.leader()
    (standby,) = (pod for pod in service.pods(NAME) if pod.name != leader.name)
    file_in(standby, UNREADY).touch()
    began = time.time()
    # This deletes the leader without a replacement, which could take the lease first.
    service.kubectl("annotate", "pod", leader.name, "controller.kubernetes.io/pod-deletion-cost=-1")
    service.kubectl("scale", f"deployment/{NAME}", "--replicas=1")
    service.until(lambda: run_in(standby, fetch(POWERDNS.ready)), "the standby's daemon listens")
    scene.sleep_until(time.time() + PROMPTLY)
    stayed_ready = not scene.timeline.times(
        "pod", lambda pod: pod["metadata"]["name"] == standby.name and not is_ready(pod), began
    )
    early = sum(one.pod == standby.name for one in service.answers(began))
    labelled = standby.document["metadata"]["labels"][ROLE] == "holder"
    file_in(standby, UNREADY).unlink()
    warm = time.time()
    served = service.served_by(service.good, warm).at - warm
    figure = (
        f"{early} early requests, {'labelled' if labelled else 'no label'} before, "
        f"{'stayed ready' if stayed_ready else 'was unready'}, served {served:.1f} s after"
    )
    return figure, not early and not labelled and stayed_ready and served <= PROMPTLY


def clean_handover(service: DaemonService) -> float:
    """Rolls out a release. The leader must get its hook, and then SIGTERM."""
    leader = service.leader().name
    service.release()
    waited = handover(service)
    lines = service.timeline.lines("^the hook found the daemon$|Received SIGTERM")
    steps = ["hook" if "hook" in one.text else "SIGTERM" for one in lines if one.pod == leader]
    assert steps == ["hook", "SIGTERM"], f"the leader got {steps} in a handover of {waited:.0f} s"
    service.finish()
    return waited


def reload_then_rollout(scene: Scene) -> Result:
    """hook and SIGTERM, within 3 s of the time without the reload; the standby survives"""
    # The daemon logs to stderr, and lines keep their order only within one stream.
    record = "echo the hook found the daemon >/proc/1/fd/2"
    hook = with_hook(f"{fetch(PROMETHEUS.live)} >/dev/null && {record}")
    service = DaemonService(scene, PROMETHEUS, hook, replicas=2)
    without = clean_handover(service)
    leader, pods = service.leader(), service.pods(NAME)
    for pod in pods:
        run_in(pod, "echo 'global: {scrape_interval: 7m}' >prometheus.yml; kill -HUP 1")
    service.until(lambda: "7m" in run_in(leader, fetch("/api/v1/status/config")), "the reload")
    scene.sleep_until(time.time() + 5)
    statuses = [pod.container("app") for pod in pods]
    survived = all("running" in one["state"] and not one["restartCount"] for one in statuses)
    after = clean_handover(service)
    figure = f"hook and SIGTERM, {after:.1f} s against {without:.1f} s; the standby "
    return figure + ("survived" if survived else "exited"), after <= without + 3 and survived


def one_replica_scaled_to_two(scene: Scene) -> Result:
    """the next rollout finishes"""
    service = DaemonService(scene, POWERDNS)
    service.kubectl("scale", f"deployment/{NAME}", "--replicas=2")
    service.replicas = 2
    service.finish(60)
    began, pods = time.time(), service.good_pods()
    service.kubectl("rollout", "restart", f"deployment/{NAME}")
    finished = service.finish() - began
    return f"finished after {finished:.0f} s", not pods & service.good_pods()


def rollback(scene: Scene) -> Result:
    """the earlier release serves within 10 s"""
    service = DaemonService(scene, PROMETHEUS)
    service.release()
    service.finish()
    service.good_releases.pop()
    service.kubectl("rollout", "undo", f"deployment/{NAME}")
    began = time.time()
    seconds = service.served_by(service.good, began).at - began
    service.finish()
    return f"{seconds:.1f} s", seconds <= PROMPTLY


def one_failure_beside_idle_pods(scene: Scene) -> Result:
    """it serves within 10 s"""
    # The release migrates the schema and then fails, once the old containers cannot run.
    script = """if psql -c 'CREATE TABLE migrated ()'; then
        until test -e /tmp/fail; do sleep 0.2; done; exit 1
    fi"""
    service = DaemonService(scene, POWERDNS)
    (old,) = service.pods(NAME)
    service.release(starting_with(script))
    service.until(lambda: service.sql("SELECT to_regclass('migrated')")[0][0], "it migrates")
    service.kubectl("set", "image", "pod", old.name, "app=busybox:missing")
    service.until(lambda: "running" not in old.container("app")["state"], "the old one stops")
    file_in(service.holder(NAME), "/tmp/fail").touch()
    began = time.time()
    seconds = service.served_by(service.good, began).at - began
    return f"{seconds:.1f} s", seconds <= PROMPTLY


def blue_green_pair(scene: Scene) -> Result:
    """with --trial-timeout=0, green is ready, and starts within 10 s of blue's deletion"""

    def without_trials(template: Json) -> None:
        template["metadata"]["annotations"]["tenure.dev/flags"] += " --trial-timeout=0"

    service = DaemonService(scene, PROMETHEUS, without_trials)
    service.add_copy("green")
    service.until(lambda: any(map(is_ready, service.labelled("pod", "app", "green"))), "green")
    scene.sleep_until(time.time() + PROMPTLY)
    assert not service.starts("green"), "green displaced blue"
    service.kubectl("delete", "deployment", NAME, "--wait=false")
    deleted = time.time()
    seconds = service.start("green") - deleted
    return f"ready, started after {seconds:.1f} s", seconds <= PROMPTLY
