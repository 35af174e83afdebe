"""The course of a scenario: work begins, meets the fault, recovers, and is cleaned up."""

import contextlib
import signal
import time
from collections.abc import Iterator

import aged_records
import probes
from checker import VISIBLE_WITHIN
from gateway import RETRY_AFTER
from growth import count_growth
from history import RUNS, SHARDS, UNDER_A_LEASE, Attempt
from pod import GRACE, SIDECAR_GRACE, Pod
from stage import DELAYS, ENDLESS, FINISHED, HOLD, Decided, Stage
from stalls import GRANT_ENDING, outlasts_a_freeze
from tests.harness.process import favour_session

# The pods beside the first one.
COMPANY = {
    "replicas": ("trying", "steady"),
    "ticks": (),
    "slow": ("slow", "steady"),
    "distant": ("distant", "steady"),
    "crowded": ("slow", "neighbour"),
    "broken": ("broken", "trying"),
    "mixed": ("released", "trying"),
}
FINALIZER = "example.com/backup"
TRIES = 10
SILENCE = 6  # seconds
TURNS = 3  # one could be luck
FAILURES = 3  # in a row, after which a shard is offered to another pod


class Play:
    def __init__(self, stage: Stage) -> None:
        self.stage, self.scenario = stage, stage.scenario
        self.duration = stage.setup.duration
        # A replica has no controller that would lower the quota's count.
        if self.scenario.fault != "rollback":
            stage.namespace.add_quota()
        if self.scenario.records == "aged":
            for lease in aged_records.leases(stage.subject, can_lapse=self.duration != ENDLESS):
                stage.namespace.create(lease)
        self.first = stage.add_pod("steady", paused=True)
        self.replica = None

    def run(self) -> None:
        stage = self.stage
        with contextlib.suppress(Decided):
            self._begin()
            getattr(self, self.scenario.fault)()
            self._recover()
            self._clean_up()
        stage.ledger.add("*", "count", "early_requests", self._early_requests())
        stage.history.extend(stage.ledger.read())

    def _begin(self) -> None:
        stage, first = self.stage, self.first
        company = [stage.add_pod(role, paused=True) for role in COMPANY[self.scenario.pods]]
        if self.scenario.fault == "rollback":
            stage.wait(2)  # the backup has the members
            self.replica = stage.enter_context(stage.servers.replica())
        first.pin.touch()
        first.paused = False
        attempts = stage.history.attempts
        stage.expect("the first work", lambda: any(a.writes for a in attempts))
        if self.scenario.pods == "ticks":
            stage.ticking = True
            stage.add_pod("steady")
        for pod in company:
            pod.paused = False
            stage.wait(0.5)
        if stage.subject == "shard":
            # A slow pod, or one beside a hung shard, may get its share late. That is no stall.
            names = {pod.name for pod in company}
            stage.wait(20, lambda: names <= {attempt.call.pod for attempt in attempts})
        stage.wait(3)

    def _recover(self) -> None:
        stage, scenario = self.stage, self.scenario
        kept = scenario.fault == "frozen" and self._outlasts_a_freeze()
        kept |= scenario.fault == "forbidden" and not stage.setup.supervised  # for all pods
        if scenario.work == "hangs" and scenario.fault in GRANT_ENDING and not kept:
            self._expect_work("work beside the hung one")
            if stage.subject == "shard" and scenario.fault != "rollback":  # its pod is gone
                self._leave_first_pod_alone()
        self.first.pin.unlink(missing_ok=True)
        self._expect_work("work after the fault", times=3)
        if stage.subject in RUNS:
            self._redeliver()
        if stage.subject != "shard":
            self._contest()
        elif not scenario.failing_shard:
            self._expect_shares()
        else:
            stage.wait(stage.history.attempts[0].start + VISIBLE_WITHIN + 5 - time.time())

    def _redeliver(self) -> None:
        """Asks for the first run again, after later ones have been recorded."""
        stage, since = self.stage, time.time()
        calls = stage.history.calls.values()
        stage.redeliver = True
        stage.expect(
            "an answer for the first run",
            lambda: any(c.asked > since and c.key == "job" and c.answer in FINISHED for c in calls),
        )
        stage.redeliver = False

    def _contest(self) -> None:
        """A pod that is further away must get its turns while the others keep asking."""
        stage, since = self.stage, time.time()
        for pod in stage.live:
            if stage.roles[pod] == "neighbour":  # a loaded machine must not make it pause
                for process in filter(None, (pod.sidecar, pod.application)):
                    favour_session(process.pid)
        for pod in stage.live:
            if stage.roles[pod] in DELAYS:
                stage.contest = True
                for turn in range(TURNS):
                    stage.expect(
                        f"a turn of {pod.name}",
                        lambda calls=pod.calls, turn=turn: (
                            sum(c.asked > since and c.answer == "ok" for c in calls) > turn
                        ),
                    )
        stage.contest = False

    def _expect_shares(self) -> None:
        stage, since = self.stage, time.time()
        healthy = {pod.name for pod in stage.live if pod.spec.kind == "healthy"}
        stage.expect(
            "a shard for each healthy pod",
            lambda: healthy <= {attempt.call.pod for attempt in self._working(since)},
        )

    def _working(self, since: float) -> list[Attempt]:
        """The attempts that have not ended, and have shown life since then."""
        unended = (a for a in self.stage.history.attempts if not a.result and not a.call.answer)
        return [a for a in unended if any(t > since for t in a.writes[-1:] + a.hangs[-1:])]

    def _leave_first_pod_alone(self) -> None:
        """Other pods would hide that a process waits for its hung shard."""
        stage = self.stage
        others = [pod for pod in stage.live if pod is not self.first]
        self._end(*others)
        since = time.time()
        stage.expect("the hung shard's siblings", lambda: stage.worked_since(since, first_shard=1))
        for pod in others:
            stage.add_pod(stage.roles[pod])

    def _clean_up(self) -> None:
        stage = self.stage
        shards = stage.subject == "shard"
        stage.plain = True
        if not shards:
            stage.ticking = False
            for pod in stage.live:
                pod.paused = True
            stage.expect("the last answers", lambda: all(p.idle for p in stage.live))
            if self.scenario.pods == "ticks":
                self._end(*stage.live)
            elif self.scenario.fault == "none":
                count_growth(stage, self.first)
        deadline = time.monotonic() + stage.setup.patience
        while True:
            members = sum(bool(pod.sidecar or pod.application) for pod in stage.live)
            left = stage.namespace.leftovers(members, shards)
            if not left or time.monotonic() >= deadline:
                break
            stage.wait(1)
            if not members:  # only a later pod can remove them
                pod = stage.add_pod("steady")
                stage.wait(stage.setup.patience, lambda pod=pod: pod.calls)
                self._end(pod)
        stage.ledger.add("*", "count", "records", f"{len(left)} {' '.join(left)}")

    def _early_requests(self) -> str:
        early = max((pod.gateway.early_requests() for pod in self.stage.pods), key=len)
        return f"{len(early)} {', '.join(sorted(set(early)))}"

    def _expect_work(self, what: str, times: int = 1) -> None:
        # A shard's last write before the fault may be noted a moment after it.
        since = time.time() + (self.stage.subject == "shard")
        for done in range(1, times + 1):
            self.stage.expect(what, lambda n=done: self.stage.worked_since(since, n))

    def _end(self, *pods: Pod) -> None:
        for pod in pods:
            pod.terminate()
        self.stage.wait(GRACE + SIDECAR_GRACE + 5, lambda: all(pod.gone for pod in pods))

    def _replace(self, pod: Pod) -> None:
        if self.scenario.pods != "ticks":
            self.stage.add_pod(self.stage.roles[pod])
        pod.terminate()

    def _let_go(self) -> None:
        """Makes the first pod give up its records."""
        self.first.pin.unlink(missing_ok=True)
        if self.stage.subject == "shard":
            self.first.stop_application()

    @contextlib.contextmanager
    def _during(self, pod: Pod | None = None, kind: str = "") -> Iterator[None]:
        who, kind = pod.name if pod else "*", kind or self.scenario.fault
        self.stage.ledger.add(who, "fault", kind)
        yield
        self.stage.ledger.add(who, "heal", kind)

    # The faults, by their names in dimensions.py.

    def none(self) -> None:
        stage = self.stage
        if stage.subject == "lock" and self.scenario.pods == "replicas":
            calls = stage.history.calls.values()
            before = stage.namespace.overcharge()
            goal = TRIES + sum(call.answer == "busy" for call in calls)
            stage.wait(15, lambda: sum(call.answer == "busy" for call in calls) >= goal)
            stage.ledger.add("*", "count", "quota", stage.namespace.overcharge() - before)

    def slow_api(self) -> None:
        """It is slow from the start."""

    def rollout(self) -> None:
        for pod in self.stage.live:
            self._replace(pod)
            self.stage.wait(1.5)
            if self.scenario.work != "hangs":
                pod.pin.unlink(missing_ok=True)
            self._end(pod)

    def rollout_in_work(self) -> None:
        """The work outlasts each old pod's grace period, and the pod that has it goes next."""
        old = self.stage.live
        for pod in old:
            pod.pin.touch()
        while old:
            since = time.time()
            self.stage.wait(self.stage.setup.slack, lambda since=since: self._working(since))
            working = {attempt.call.pod for attempt in self._working(since)}
            pod = next((one for one in old if one.name in working), old[0])
            old.remove(pod)
            self._replace(pod)
            self._end(pod)

    def process_killed(self) -> None:
        pod = self.first
        with self._during(pod):
            pod.paused = True
            pod.signal_process(signal.SIGKILL)
            if self.scenario.pods == "ticks":  # its sidecar is told to stop next
                self.stage.wait(GRACE, lambda: pod.calls)
                pod.terminate()
            self._expect_work("work after the kill")
            pod.pin.unlink(missing_ok=True)
            pod.paused = False

    # The kernel kills a namespace with its PID 1.
    container_killed = process_killed

    def sidecar_killed(self) -> None:
        with self._during(self.first):
            self.first.sidecar.kill()
            self.stage.wait(2)
            if not self.first.terminating:
                self.first.start_sidecar()

    def _outlasts_a_freeze(self) -> bool:
        return outlasts_a_freeze(self.stage.subject, self.stage.setup.supervised)

    def frozen(self, with_sidecar: bool = False) -> None:
        pod = self.first
        with self._during(pod):
            pod.signal_container(signal.SIGSTOP)
            if with_sidecar:
                pod.sidecar.freeze()
            if self._outlasts_a_freeze() and not with_sidecar:
                self.stage.wait(2 * self.duration)
            else:
                self._expect_work("work beside the frozen pod")
        if with_sidecar:
            pod.sidecar.thaw()
        pod.signal_container(signal.SIGCONT)
        self.stage.wait(1)

    def pod_frozen(self) -> None:
        self.frozen(with_sidecar=True)

    def outage(self) -> None:
        """It lasts longer for the first pod, so that another one gets to its work first."""
        stage = self.stage
        with self._during(self.first):
            with self._during():
                stage.set_network(down=True)
                stage.disconnect()
                stage.wait(1)
                if self.scenario.work != "hangs":
                    self.first.pin.unlink(missing_ok=True)  # the work ends, and cannot be recorded
                stage.wait(self.duration)
            stage.set_network(down=False)
            self.first.gateway.configure(down=True)
            since = time.time()
            stage.wait(2 * self.duration + 3, lambda: stage.worked_since(since))
        self.first.gateway.configure(down=False)

    def outage_in_work(self) -> None:
        """It ends for all pods at once, and the first pod's work lasts longer."""
        stage = self.stage
        with self._during(kind="outage"):
            stage.set_network(down=True)
            stage.disconnect()
            stage.wait(self.duration + stage.setup.slack)
        stage.set_network(down=False)
        since = time.time()
        stage.wait(2 * self.duration, lambda: stage.worked_since(since))

    def silence(self) -> None:
        """Two short outages, in which new connections hang for good. The first resets the open
        connections, and the second leaves them silent."""
        gateway = self.first.gateway
        with self._during(self.first):
            for cut in (gateway.disconnect, gateway.silence_connections):
                gateway.silence_handshakes(silent=True)
                cut()
                self.stage.wait(SILENCE)
                gateway.silence_handshakes(silent=False)
                self.stage.wait(self.duration - SILENCE)

    def forbidden(self) -> None:
        stage = self.stage
        stage.wait(2 * stage.setup.slack)  # the other pods have been waiting for a while
        with self._during():
            stage.set_permission(granted=False)
            stage.wait(2 * self.duration)
            stage.set_permission(granted=True)

    def dependency(self) -> None:
        """All work fails for a while, as when a database restarts. Then a pod joins."""
        stage, since = self.stage, time.time()
        attempts = stage.history.attempts
        failures = FAILURES * (SHARDS if stage.subject == "shard" else 1)
        with self._during():
            stage.dependency_down.touch()
            stage.expect(
                "the work to fail",
                lambda: sum(a.start > since and a.result == "failed" for a in attempts) >= failures,
            )
            stage.wait(self.duration / 2)
            stage.dependency_down.unlink()
        self.first.pin.unlink(missing_ok=True)
        self._expect_work("work after the recovery")
        if company := COMPANY[self.scenario.pods]:
            pod = stage.add_pod(company[0])
            if stage.subject == "shard":
                stage.wait(20, lambda: any(a.call.pod == pod.name for a in attempts))
                stage.wait(self.duration / 2)  # further shards may move

    def throttled(self) -> None:
        with self._during():
            self.stage.set_network(throttled=True)
            self._let_go()
            self.stage.wait(2.5 * RETRY_AFTER)
            self.stage.set_network(throttled=False)

    def quota(self) -> None:
        with self._during():
            self.stage.namespace.set_quota(0)
            self._let_go()
            self.stage.wait(VISIBLE_WITHIN + HOLD + 5)
            self.stage.namespace.set_quota(probes.AMPLE)

    def finalizer(self) -> None:
        namespace = self.stage.namespace
        records = [name for name in namespace.leases() if ".lock." in name or ".shard." in name]
        with self._during():
            records = namespace.set_finalizers(records, [FINALIZER])
            assert records, "the fault hit no record"
            self._let_go()
            self.stage.wait(VISIBLE_WITHIN + HOLD + 5)
            namespace.set_finalizers(records, [])

    def rollback(self) -> None:
        stage = self.stage
        with self._during():
            stage.set_network(target=self.replica.port)
            stage.namespace.plane = self.replica
            stage.disconnect()
            stage.wait(2 * self.duration + stage.setup.slack)
            # The manual's remedy: stop all pods, and restart them above the store's highest token.
            stage.ticking = False
            self.first.pin.unlink(missing_ok=True)
            roles = [stage.roles[pod] for pod in stage.live]
            self._end(*stage.live)
            token = max(attempt.generation for attempt in stage.history.attempts)
            flag = "min-generation" if stage.subject in UNDER_A_LEASE else "generation-offset"
            stage.extra_flags = [f"--{flag}={token}"]
        stage.ticking = self.scenario.pods == "ticks"
        for role in ["steady"] if stage.ticking else roles:
            stage.add_pod(role)
