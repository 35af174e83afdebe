"""Pods that write to a work ledger under `tenure exec`, and the faults that hit them."""

import json
import os
import pathlib
import random
import signal
import tempfile
import time
from collections.abc import Callable, Iterator
from typing import Any

import pytest
from frozen_job import named
from pods import Pod, Shop
from tests.harness.manifests import container, pod_template
from tests.harness.process_tree import send, send_nowait
from tests.harness.waiting import boot_now
from work_ledger import WORK, Freeze, Ledger

LEASE_DURATION = 15  # seconds; the default
PATIENCE = 300  # seconds
FAULTS = "container killed", "command killed", "pod deleted", "sidecar killed", "frozen", "cut off"
SIDECAR_LOST = FAULTS[3:]


@pytest.fixture(scope="module")
def namespaces(cluster: Any, shop: Shop, shell: Callable[..., str]) -> Iterator[dict[str, Shop]]:
    """One for the annotation `lease` and one for `group`. Unlike `shop`, they allow hostPath."""
    made = {"lease": Shop(cluster, "ledger-lease"), "group": Shop(cluster, "ledger-group")}
    release = "tenure --namespace tenure-system"
    values = cluster.folder / "values-before-ledger.yaml"
    shell(f"helm get values {release} -o yaml > {values}")
    for one in made.values():
        cluster.kubectl("create", "namespace", one.name)
        cluster.wait_for_account(one.name)
    groups = json.dumps([{"name": "ledger", "namespace": "ledger-group"}])
    shell(
        f"helm upgrade {release} charts/tenure --reuse-values"
        f" --set 'namespaces={{{shop.name},ledger-lease}}' --set-json 'groups={groups}'"
    )
    yield made
    shell(f"helm upgrade {release} charts/tenure --values {values}")
    cluster.kubectl("delete", "namespace", *(one.name for one in made.values()))


@pytest.fixture
def work(cluster: Any, namespaces: dict[str, Shop]) -> Iterator[Ledger]:
    yield Ledger(pathlib.Path(tempfile.mkdtemp(dir=cluster.folder)))
    for one in namespaces.values():
        one.delete("deployment,job,pod", "--all")


def ledger_pod(ledger: Ledger, notes: dict[str, str], flags: str, **variables: object) -> Any:
    # Kubernetes expands "$(NAME)" and "$$" in a command, and WORK has neither.
    app = container(
        image="registry.example.com/library/busybox",
        command=["sh", "-c", WORK],
        env=[
            {"name": name, "value": str(value)}
            for name, value in {"LEDGER": "/ledger", **variables}.items()
        ],
        imagePullPolicy="IfNotPresent",
        volumeMounts=[{"name": "ledger", "mountPath": "/ledger"}],
    )
    volume = {"name": "ledger", "hostPath": {"path": str(ledger.folder)}}
    return pod_template({**notes, "exec": "app", "exec-flags": flags}, app, volumes=[volume])


def kill_container(pod: Pod) -> float:
    """As the OOM killer does it on cgroup v2: no watchdog gets to report. Returns when."""
    processes = pod.processes("app")
    killed = boot_now()
    send(processes, signal.SIGSTOP)
    send_nowait(processes, signal.SIGKILL)
    return killed


class Faults:
    """Draws faults so that every six rounds have each one. TENURE_SEED repeats the draw."""

    def __init__(self) -> None:
        seed = os.environ.get("TENURE_SEED") or str(random.randrange(1 << 32))
        print(f"TENURE_SEED={seed}")
        self.random = random.Random(seed)
        self.freezes: list[Freeze] = []
        self._deck: list[str] = []

    def hit(self, pod: Pod) -> str:
        """Returns the fault once it is over."""
        self._deck = self._deck or self.random.sample(FAULTS, len(FAULTS))
        fault = self._deck.pop()
        seconds = self.random.uniform(0.2, 1.6) * LEASE_DURATION
        print(f"{boot_now():.2f} {pod.name}: {fault}")
        if fault == "container killed":
            kill_container(pod)
        elif fault == "command killed":
            send_nowait(named(pod.processes("app"), b"sh"), signal.SIGKILL)
        elif fault == "pod deleted":
            pod.shop.delete("pod", pod.name)
        elif fault == "sidecar killed":
            pod.kill("tenure")
        elif fault == "frozen":
            self._freeze(pod, seconds)
        else:
            self._cut_off(pod, seconds)
        return fault

    def _freeze(self, pod: Pod, seconds: float) -> None:
        began = boot_now() - 1  # a command may have read the clock just before
        pod.freeze()
        try:
            time.sleep(seconds)
        finally:
            pod.thaw()
        self.freezes.append((pod.name, began, boot_now()))

    def _cut_off(self, pod: Pod, seconds: float) -> None:
        pod.cut_off()
        try:
            time.sleep(seconds)
        finally:
            pod.reconnect()
