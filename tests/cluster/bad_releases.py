"""Releases that must give way to an old pod. The docstring of each event is its target."""

import re
import time
from typing import Any

from daemon_service import (
    UNREADY,
    DaemonService,
    app_of,
    running,
    starting_with,
    with_hook,
    with_startup_probe,
    with_switch,
)
from daemons import POWERDNS, PROMETHEUS, Daemon
from good_releases import PROMPTLY, UNPROVEN_TIMEOUT
from leader_service import NAME, Edit, Json, is_ready
from scene import Result, Scene
from timeline import holder_of

RETRIES = 30, 90, 240  # seconds
STARTUP = 10  # what the startup probe allows
# The end of a term also has a probe's period, the guide's hook and the daemon's stop.
SWITCH = 6
CRASH = running("sleep 1; exit 1")
SLOW_START = starting_with("sleep 3")
DRAIN_FILE = with_switch, with_hook(f"touch {UNREADY}; sleep 2")


def dying_after(seconds: int, daemon: Daemon) -> Edit:
    return running(f"{daemon.prepare}\n{daemon.command} &\nsleep {seconds}; kill -9 $!; exit 1")


def remaining(service: DaemonService) -> list[Json]:
    """The pods of the good release. No controller creates new ones during the rollout."""
    pods = service.labelled("pod", "release", service.good)
    return [pod for pod in pods if "deletionTimestamp" not in pod["metadata"]]


def assert_stalled(service: DaemonService, bad: str) -> None:
    """An old pod serves, and the failed one is named. That is not so during a retry."""

    def stalled() -> bool:
        (failed,) = service.labelled("pod", "release", bad)
        named = f"has failed in pod {failed['metadata']['name']}"
        return (
            not is_ready(failed)
            and all(map(is_ready, remaining(service)))
            and service.traffic.request() in service.good_pods()
            and named in service.scene.tenure("list").stdout
            and "failed-trial" in service.scene.tenure("check", "--output=json").stdout
        )

    # Only a Deployment has a surge. Elsewhere, the bad pod has replaced one.
    expected = service.replicas - (service.kind != "Deployment")
    count = len(remaining(service))
    assert count == expected, f"{count} of {service.replicas} good pods remain"
    service.until(stalled, "the rollout stalls, and the failed pod is named", 45)
    assert len(remaining(service)) == expected, "a good pod was deleted"


def roll_back(service: DaemonService) -> None:
    """As `tenure list` says. The good pods must stay."""
    kept = {pod["metadata"]["uid"] for pod in remaining(service)}
    advice = " ".join(service.scene.tenure("list").stderr.split())
    service.undo()
    if service.kind == "StatefulSet":  # it replaces no unready pod
        (deletion,) = re.findall(r"kubectl (delete pod -n \S+ -l [\w-]+=[\w-]+)", advice)
        service.kubectl(*deletion.split())
    service.finish()
    assert kept <= {pod["metadata"]["uid"] for pod in remaining(service)}, "it replaced a good pod"


def crash_is_retried(scene: Scene) -> Result:
    """an old pod serves for 30, 90 and 240 s between the attempts, and then for good"""
    service = DaemonService(scene, POWERDNS)
    bad = service.release_broken(CRASH)
    began, spells = service.start(bad), []
    for number, delay in enumerate(RETRIES, 1):
        healthy = service.served_by(service.good, service.start(bad, number) + 1).at
        spells.append(service.start(bad, number + 1, delay + 60) - healthy)
    scene.sleep_until(time.time() + RETRIES[-1] + 30)
    calm, attempts = time.time() - service.starts(bad)[-1], len(service.starts(bad))
    gap = service.longest_gap(began)
    assert_stalled(service, bad)
    roll_back(service)
    figure = (
        f"{', '.join(f'{spell:.1f}' for spell in spells)} s; {attempts} attempts, "
        f"then none for {calm:.0f} s; longest gap {gap:.1f} s"
    )
    # The last retry also waits for the new container that reads the Secrets again.
    margins = SWITCH, SWITCH, SWITCH + PROMPTLY
    late = [spell - delay for spell, delay in zip(spells, RETRIES, strict=True)]
    on_time = all(-2 < one < margin for one, margin in zip(late, margins, strict=True))
    return figure, on_time and attempts == len(RETRIES) + 1


def stalls(service: DaemonService, damage: Edit, watch: int, **spec: Any) -> Result:
    bad = service.release_broken(damage, **spec)
    began = service.start(bad)
    service.scene.sleep_until(began + watch)
    assert_stalled(service, bad)
    figure = (
        f"{len(remaining(service))} of {service.replicas} remain after {len(service.starts(bad))} "
        f"attempts, longest gap {service.longest_gap(began):.1f} s"
    )
    roll_back(service)
    return figure, True


def crash_in_trial(scene: Scene) -> Result:
    """all but one old pod remain, also after a retry"""
    service = DaemonService(scene, POWERDNS, kind="StatefulSet", replicas=2)
    return stalls(service, dying_after(8, POWERDNS), watch=8 + RETRIES[0] + 8 + 15)


def crash_after_the_proof(scene: Scene) -> Result:
    """with a minReadySeconds above the time to the crash, all old pods remain"""
    service = DaemonService(scene, PROMETHEUS, replicas=2)
    return stalls(service, dying_after(25, PROMETHEUS), watch=25 + 45 + 20, minReadySeconds=45)


def crash_in_daemon_set(scene: Scene) -> Result:
    """all but one good pod remain, also after a retry"""
    service = DaemonService(scene, PROMETHEUS, SLOW_START, kind="DaemonSet")
    return stalls(service, CRASH, watch=RETRIES[0] + 25)


def crash_in_parallel_set(scene: Scene) -> Result:
    """all but one good pod remain, also after a retry"""
    service = DaemonService(scene, POWERDNS, SLOW_START, kind="Parallel", replicas=3)
    return stalls(service, CRASH, watch=RETRIES[0] + 25)


def crash_in_parallel_set_with_drain_file(scene: Scene) -> Result:
    """one good pod is lost, and at most one more for each attempt; an old pod serves"""
    service = DaemonService(scene, POWERDNS, SLOW_START, *DRAIN_FILE, kind="Parallel", replicas=4)
    bad = service.release_broken(CRASH)
    service.served_by(service.good, service.start(bad) + 1, 60)
    scene.sleep_until(time.time() + RETRIES[0] / 2)
    count, attempts = len(remaining(service)), len(service.starts(bad))
    serves = service.traffic.request() in service.good_pods()
    figure = f"{count} of {service.replicas} remain after {attempts} attempts; "
    figure += "an old pod serves" if serves else "nobody serves"
    return figure, serves and service.replicas - count <= 1 + attempts


def crash_after_drain_file(scene: Scene) -> Result:
    """the old pod serves again, also after a retry"""
    service = DaemonService(scene, PROMETHEUS, *DRAIN_FILE)
    (old,) = service.pods(NAME)
    bad = service.release_broken(CRASH)
    delays = []
    for attempt in 1, 2:
        began = service.start(bad, attempt)
        delays.append(service.served_by(service.good, began + 1, 60).at - began)
        # A Service reaches a pod for some seconds after it has turned unready.
        scene.sleep_until(time.time() + PROMPTLY)
        serves = is_ready(old.document) and service.traffic.request() == old.name
        assert serves, f"the old pod is unready after attempt {attempt}"
    assert_stalled(service, bad)
    restarts = old.container("app")["restartCount"]
    roll_back(service)
    figure = f"{delays[0]:.1f} and {delays[1]:.1f} s after the attempts, {restarts} new containers"
    return figure, restarts == 2


def term_of_never_ready(service: DaemonService, damage: Edit, seconds: int) -> tuple[str, float]:
    """The release, and the seconds from its start to the end of its term."""
    bad = service.release_broken(damage)
    began = service.start(bad)
    (pod,) = service.labelled("pod", "release", bad)

    def ends() -> list[float]:
        name = pod["metadata"]["name"]
        return service.timeline.times("lease", lambda lease: holder_of(lease) != name, began + 1)

    ended = service.until(ends, "its term ends", seconds + 60)[0]
    service.served_by(service.good, ended, 30)
    assert_stalled(service, bad)
    return bad, ended - began


def startup_probe_never_passes(scene: Scene) -> Result:
    """the term ends after the probe's 10 s"""
    service = DaemonService(scene, PROMETHEUS)
    began = time.time()
    _, term = term_of_never_ready(service, with_startup_probe(STARTUP, "/missing"), STARTUP)
    figure = f"{term:.1f} s, longest gap {service.longest_gap(began):.1f} s"
    roll_back(service)
    return figure, -2 < term - STARTUP < SWITCH


def never_ready(scene: Scene) -> Result:
    """the term ends after 600 s, and is the only attempt"""

    def damage(template: Json) -> None:
        app_of(template)["readinessProbe"]["httpGet"]["path"] = "/missing"

    service = DaemonService(scene, POWERDNS)
    bad, term = term_of_never_ready(service, damage, UNPROVEN_TIMEOUT)
    scene.sleep_until(time.time() + RETRIES[0] + 15)
    attempts = len(service.starts(bad))
    met = -2 < term - UNPROVEN_TIMEOUT < SWITCH and attempts == 1
    return f"{term:.1f} s, {attempts} attempt", met


def copied_manifest(scene: Scene) -> Result:
    """the daemon works on; the copy never starts, is unready and failed, and says why"""
    remedy = "--trial-timeout=0"
    service = DaemonService(scene, POWERDNS)
    began = time.time()
    service.add_copy("copy")
    (copy,) = service.until(lambda: service.pods("copy"), "the copy has a pod")
    service.until(lambda: "running" in copy.container("app").get("state", {}), "it runs")
    scene.sleep_until(time.time() + RETRIES[0] + 20)
    listed = scene.tenure("list")
    ready = scene.timeline.times(
        "pod", lambda pod: pod["metadata"]["name"] == copy.name and is_ready(pod)
    )
    facts = {
        "the daemon was not restarted": len(service.starts(service.good)) == 1,
        "it serves": service.traffic.request() in service.good_pods(),
        "the copy never started": not service.starts("copy"),
        "it was never ready": not ready,
        "`list` names it": f"has failed in pod {copy.name}" in listed.stdout,
        "`list` says why": remedy in listed.stdout + listed.stderr,
        "its log says why": any(one.pod == copy.name for one in scene.timeline.lines(remedy)),
        "`check` fails": scene.tenure("check").returncode == 1,
    }
    false = [f"false: {fact}" for fact, holds in facts.items() if not holds]
    figure = f"{len(service.starts('copy'))} starts of the copy"
    figure += f", longest gap {service.longest_gap(began):.1f} s"
    return "; ".join([figure, *false]), not false
