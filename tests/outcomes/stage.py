"""One scenario's namespace and pods, and the calls that they keep making."""

import contextlib
import dataclasses
import pathlib
import threading
import time
from collections.abc import Callable

import probes
from checker import MINUTE, VISIBLE_WITHIN, Violation, violations_of
from dimensions import SUPERVISORS, Scenario
from history import RUNS, SHARDS, UNDER_A_LEASE, History, Setup
from pod import DOWN, Pod, PodSpec, Request
from programs import Program
from rows import LedgerFile
from servers import Servers
from stalls import KILLS, occupied, stalls
from tests.harness.full_runs import keys_stored_with
from tests.harness.group_stage import VERBS
from tests.harness.workload import write_kubeconfig

POLL = 0.1  # seconds
HOLD = 3
ROUNDS = 3
# Longer than any scenario, so that waiting for it to pass breaks O4 on a machine of any speed.
ENDLESS = 600
DELAYS = {"slow": 0.8, "distant": 0.02}  # of each response, by the pod's role
SLOWEST_AT_A_LEASE = 0.05  # a more distant pod is promised no turns there
SLOW_API = 2.8
SHORT_TIMEOUT = 2
CONTEST_STEPS = 5  # long enough for the previous holder to be waiting again
FINISHED = ("ok", "repeated", "done")
JUDGE_EVERY = 4  # seconds
NEIGHBOUR_KEY = next(keys_stored_with("job", "queue"))

Sufficient = Callable[[list[Violation]], bool]


class Decided(Exception):
    """The scenario has broken a rule or waited in vain, so it need not go on."""


def setup_of(scenario: Scenario) -> Setup:
    supervised = scenario.entry in SUPERVISORS
    scraped = scenario.entry != "direct" and scenario.pods != "ticks"
    # The contract frees the work of a process that is known to be dead without a lapse. A dead
    # shell is not known as such: nothing sees its container end, and in `tenure_held` its death
    # looks like an exit. --direct dies with its lease.
    unnoticed = scenario.entry == "direct" or (
        scenario.entry == "shell"
        and (scenario.fault == "container_killed" or scenario.subject == "lease")
    )
    if scenario.fault == "slow_api":
        return Setup(15, 60, 15, supervised, scraped)
    duration = ENDLESS if scenario.fault in KILLS and not unnoticed else 12
    if scenario.fault == "silence":
        duration = 24  # it promises to survive 10 s, which leaves a margin for a busy machine
    slack = 6 if scenario.pods in ("slow", "crowded") else 3
    # After a common failure, a shard leaves a broken pod once another is known to have recovered,
    # or after its turn of two minutes. The contract allows five.
    waits_for_turn = {"shard", "broken", "dependency"} <= set(scenario)
    return Setup(duration, 150 if waits_for_turn else 45, slack, supervised, scraped)


class Stage(contextlib.ExitStack):
    """Time passes, and pods make calls, only inside `wait`."""

    def __init__(
        self, scenario: Scenario, servers: Servers, folder: pathlib.Path,
        program: Program, released: pathlib.Path | None, stopping: threading.Event,
        sufficient: Sufficient,
    ) -> None:  # fmt: skip
        super().__init__()
        self.scenario, self.servers, self.setup = scenario, servers, setup_of(scenario)
        self.subject = "lock" if scenario.subject == "held_lock" else scenario.subject
        self.ledger = LedgerFile(folder / "ledger")
        self.history = History()
        self.pods: list[Pod] = []
        self.roles: dict[Pod, str] = {}  # see play.COMPANY
        self.ticking = False  # a new pod follows each pod that has made its call
        self.plain = False  # calls are short, succeed and have no hold
        self.contest = False  # each pod keeps asking for work of its own
        self.redeliver = False  # every call is for the first run
        self.dependency_down = folder / DOWN
        self.unmet: list[str] = []
        self.extra_flags: list[str] = []
        # What each gateway gets, also that of a later pod.
        self.network = {"request_delay": SLOW_API if scenario.fault == "slow_api" else 0.0}
        self._folder, self._program, self._released = folder, program, released
        self._account = servers.workload(leases=[], verbs=VERBS)
        self._token = self._account.token()
        self.namespace = probes.Namespace(servers, self._account.namespace)
        self._stopping = stopping
        self._sufficient = sufficient
        self._next_verdict = 0.0
        self._ticks = 0
        self._next_look = time.monotonic() + MINUTE - 5
        for name, value in dataclasses.asdict(self.setup).items():
            self.ledger.add("*", "setup", name, float(value))

    @property
    def live(self) -> list[Pod]:
        return [pod for pod in self.pods if not pod.gone]

    def add_pod(self, role: str, paused: bool = False) -> Pod:
        name = f"{role}{len(self.pods)}"
        delay = DELAYS.get(role, 0.0)
        if self.subject in ("lease", "run"):
            delay = min(delay, SLOWEST_AT_A_LEASE)
        gateway = self.servers.gateway()
        gateway.configure(**self.network, delay=delay)
        kubeconfig = write_kubeconfig(
            self._folder / f"{name}.kubeconfig", gateway.url(), self.servers.ca_bundle,
            {"token": self._token}, self.namespace.name,
        )  # fmt: skip
        duration = int(self.setup.duration)
        flags = [
            f"--kubeconfig={kubeconfig}", f"--lease-duration={duration}s",
            f"--renew-deadline={duration * 3 // 4}s", "--renew-interval=2s",
            "--drain-timeout=8s", *self.extra_flags,
        ]  # fmt: skip
        if self.subject in UNDER_A_LEASE:
            flags += ["--lease=job", "--absent-lease=take"]
        else:
            flags += ["--group=shop", "--rebalance-delay=2s"]
        program = self._program
        if role == "released":
            program = dataclasses.replace(program, tenure=self._released)
        kind = "broken" if role == "broken" else "healthy"
        contained = self.scenario.fault == "container_killed" and not self.pods
        spec = PodSpec(name, kind, self.scenario.entry, program, flags, contained)
        pod = Pod(spec, self._folder, gateway, self.ledger)
        self.callback(pod.destroy)
        pod.paused = paused
        self.pods.append(pod)
        self.roles[pod] = role
        return pod

    def set_network(self, **settings: object) -> None:
        self.network |= settings
        for pod in self.pods:
            pod.gateway.configure(**settings)

    def disconnect(self) -> None:
        for pod in self.pods:
            pod.gateway.disconnect()

    def set_permission(self, granted: bool) -> None:
        self._account.set_verbs(VERBS if granted else ["deletecollection"])  # a Role needs a verb

    def wait(self, seconds: float, until: Callable[[], object] = lambda: False) -> bool:
        """Raises Decided once the ledger has sufficient violations."""
        deadline = time.monotonic() + seconds
        while True:
            self.history.extend(self.ledger.read())
            for pod in self.live:
                self._step(pod)
            self._look_at_stalls()
            self._judge()
            if until():
                return True
            if time.monotonic() > deadline:
                return False
            if self._stopping.wait(POLL):
                raise InterruptedError("the test run has ended")

    def expect(self, what: str, until: Callable[[], object]) -> None:
        """Waits for much longer than a stall needs to break O4."""
        if not self.wait(ROUNDS * (self.setup.patience + HOLD + 5), until):
            self.unmet.append(what)
            raise Decided

    def worked_since(self, moment: float, times: int = 1, first_shard: int = 0) -> bool:
        """Whether the job succeeded so many times, or every shard that can run is running."""
        attempts = [a for a in self.history.attempts if a.call.kind != "broken"]
        if self.subject == "shard":
            recent = (a for a in attempts if min(a.end, a.call.told) > moment)
            busy = {a.key for a in recent if any(t > moment for _, t in occupied(self.history, a))}
            first_shard = max(first_shard, self.scenario.failing_shard)
            return busy >= {f"shard-{number}" for number in range(first_shard, SHARDS)}
        return sum(a.key == "job" and a.start > moment and a.succeeded for a in attempts) >= times

    def request(self, pod: Pod) -> Request:
        """The pod's next call. The first one of the first pod is the one that meets the fault."""
        scenario, role, made = self.scenario, self.roles[pod], len(pod.calls)
        first = pod is self.pods[0] and not made
        turn = self._ticks if scenario.pods == "ticks" else made
        behaviour = "broken" if role == "broken" else scenario.work
        spared = self.subject != "shard" and (first or turn % 3 != 1)
        if behaviour in ("fails", "panics") and spared:
            behaviour = "succeeds"
        request = Request(self.subject, timeout=int(self.setup.patience) + 20, behaviour=behaviour)
        if role == "neighbour" or self.contest:
            return self._own_work(pod, request.timeout)
        behind_holds = (scenario.pods, scenario.subject) == ("broken", "held_lock")
        impatient = scenario.timeouts == "impatient" and not first and not self.plain
        if impatient:
            # A call that ends within one hold loses its ticket, and the contract lets it starve.
            timeout = SHORT_TIMEOUT + HOLD * behind_holds
            request = dataclasses.replace(request, timeout=timeout)
        if self.plain:
            request = dataclasses.replace(request, steps=0, behaviour="succeeds")
        # Unrelated work, under a new key, which must not wait for the first call.
        # A replica does it only once: each deletion corrects the quota, and would hide a leak.
        due = turn % 4 == 0 if scenario.pods == "ticks" else not made
        unrelated = due and not first and not self.plain
        key = f"other-{pod.name}-{made}" if unrelated and self.subject != "run" else "job"
        if self.subject in RUNS:
            return dataclasses.replace(request, key=key, work=f"{key}:{self._run_number(pod, key)}")
        if self.subject != "lock":
            return request
        hold = HOLD if scenario.subject == "held_lock" and not self.plain else 0
        if hold and first and scenario.entry == "exec" and scenario.fault in KILLS:
            hold = ENDLESS
        # A try does not queue, so the holds of a broken pod that waits would leave it no turn.
        trying = role == "trying" and not behind_holds
        tries = key == "job" and not first and (trying or scenario.pods == "ticks")
        tries = tries and not impatient
        timeout = 0 if tries else request.timeout
        return dataclasses.replace(request, work=key, key=key, timeout=timeout, hold=hold)

    def _own_work(self, pod: Pod, timeout: int) -> Request:
        """A call that no other pod's work can satisfy. A run is retried until it succeeds."""
        key, steps = "job", CONTEST_STEPS
        hold = HOLD if self.scenario.subject == "held_lock" else 0
        if self.roles[pod] == "neighbour":
            key, steps, hold = NEIGHBOUR_KEY, 0 if self.contest else steps, 0
        number = sum(call.answer in FINISHED for call in pod.calls)
        work = f"{key}:{pod.name}-{number}" if self.subject in RUNS else key
        return Request(self.subject, work, key, timeout, hold, steps)

    def _run_number(self, pod: Pod, key: str) -> int:
        """Replicas go through the same runs. Ticks deliver each run until two were answered."""
        if self.redeliver:
            return 0
        callers = self.pods if self.scenario.pods == "ticks" else [pod]
        calls = [call for caller in callers for call in caller.calls if call.key == key]
        finished = sum(call.answer in FINISHED for call in calls)
        return finished // 2 if self.scenario.pods == "ticks" else finished

    def _step(self, pod: Pod) -> None:
        answered = len(pod.calls)
        pod.step(self.history)
        now = time.monotonic()
        if len(pod.calls) > answered:
            if pod.calls[-1].attempts and self.subject != "shard":
                pod.pin.unlink(missing_ok=True)  # or its next job would never end
            pause = {"ok": 0.2, "done": 0.0, "busy": 0.4}.get(pod.calls[-1].answer, 1.0)
            pod.ready_at = now + (0 if self.plain or self.contest else pause)
            if self.scenario.pods == "ticks" and not pod.paused:
                pod.terminate()
        if pod.gone and self.ticking and pod is self.pods[-1]:
            self.add_pod("steady").ready_at = now + 1
        if pod.idle and not pod.paused and now >= pod.ready_at:
            pod.ask(self.request(pod))
            self._ticks += 1

    def _judge(self) -> None:
        if time.monotonic() < self._next_verdict:
            return
        self._next_verdict = time.monotonic() + JUDGE_EVERY
        self.ledger.add("*", "clock")
        self.history.extend(self.ledger.read())
        if self._sufficient(violations_of(self.history)):
            raise Decided

    def _look_at_stalls(self) -> None:
        if time.monotonic() < self._next_look:
            return
        self._next_look = time.monotonic() + 2
        ongoing = (stall for stall in stalls(self.history, excuse_causes=False) if stall.unresolved)
        if any(MINUTE - 5 < time.time() - stall.start < VISIBLE_WITHIN for stall in ongoing):
            self.ledger.add("*", "shown", "cli", self.namespace.cli())
            for pod in self.pods[-4:]:
                self.ledger.add(pod.name, "shown", "log", " | ".join(probes.complaints(pod)))
                self.ledger.add(pod.name, "shown", "metric", " ".join(probes.raised_metrics(pod)))
