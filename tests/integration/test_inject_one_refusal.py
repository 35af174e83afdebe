"""Following one refusal of `tenure inject` literally gives an accepted manifest.

Each seed makes a few workloads with their Services and accounts. Their owner either edits the
manifest, or can only add flags inside the braces of the Helm guide.
"""

import collections
import json
import os
import random
import re
import subprocess

import pytest
import yaml
from tests.harness.manifests import GATE, workload
from tests.harness.process import BINARY

SEEDS = int(os.environ.get("TENURE_MANIFEST_SEEDS", "200"))
LINE = re.compile(r"tenure: \S+ document \d+ \((\w+)/([\w-]+)\): (.*)")
AUTOMOUNT = "automountServiceAccountToken"
HEAD = {"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding"}


def some(draw, chance, **fields):
    return fields if draw.random() < chance else {}


def make_workload(draw, name):
    """Returns the workload without Tenure, its Services, and the annotations that it is to get."""
    kind = draw.choice(["Deployment"] * 4 + ["StatefulSet", "DaemonSet", "CronJob"])
    app = {"name": "app", "image": name, **some(draw, 0.5, command=["/app"])}
    app |= some(draw, 0.7, ports=[{"containerPort": 80}])
    pod = {"containers": [app]}
    notes = draw.choice([{"lease": name}] * 4 + [{"lease": "shared"}, {"group": name}])
    if "lease" in notes:
        notes |= some(draw, 0.8, exec="app")
    else:
        notes |= some(draw, 0.3, exec="app")
    if kind != "CronJob":
        app |= some(draw, 0.6, readinessProbe={"tcpSocket": {"port": 80}})
        notes |= some(draw, 0.25, flags="--label-pod") if "lease" in notes else {}
    if draw.random() < 0.3:
        ports = some(draw, 0.7, ports=[{"containerPort": 81}])
        pod["containers"].append({"name": "proxy", "image": "proxy", **ports})
    if notes.keys() >= {"lease", "exec"} and draw.random() < 0.15:
        pod["initContainers"] = [{"name": "migrate", "image": name}]
        notes["exec"] = "migrate,app"
    pod |= some(draw, 0.6, serviceAccountName=draw.choice(["a", "b"]))
    pod |= some(draw, 0.3, **{AUTOMOUNT: draw.random() < 0.5})
    made = workload(kind, {"metadata": {"labels": {"app": name}}, "spec": pod}, name)
    if kind in ("Deployment", "StatefulSet"):
        made["spec"]["replicas"] = draw.choice([1, 2, 3])
    services = [
        {"apiVersion": "v1", "kind": "Service", "metadata": {"name": f"{name}-{n}"},
         "spec": {"selector": {"app": name}, **some(draw, 0.2, clusterIP="None"),
                  "ports": [{"port": port} for port in draw.choice([[80], [80, 81], [81]])]}}
        for n in range(draw.choice([0, 1, 1, 2]) if kind != "CronJob" else 0)
    ]  # fmt: skip
    return made, services, notes


def template_of(made):
    return made["spec"].get("jobTemplate", made)["spec"]["template"]


class Input:
    def __init__(self, seed, editable):
        draw = self.draw = random.Random(seed)
        self.objects, self.flags = [], ["--image=t"] * (draw.random() < 0.5)
        helm = some(draw, 0.3, labels={"app.kubernetes.io/managed-by": "Helm"})
        for name in ("a", "b"):
            if draw.random() < 0.7:
                token = some(draw, 0.5, **{AUTOMOUNT: draw.random() < 0.5})
                account = {"apiVersion": "v1", "kind": "ServiceAccount", **token}
                self.objects.append({**account, "metadata": {"name": name}})
            if draw.random() < 0.25:
                subjects = [{"kind": "ServiceAccount", "name": name}]
                self.objects.append({**HEAD, "metadata": {"name": name}, "subjects": subjects})
        names = ["one", "two", "three"][: draw.choice([1, 1, 2, 3])]
        for name in names:
            made, services, notes = make_workload(draw, name)
            made["metadata"] |= helm
            self.objects += [made, *services]
            if name == "one" or draw.random() < 0.5:
                (self.annotate if editable else self.pass_flags)(made, notes)

    def annotate(self, made, notes):
        template = template_of(made)
        notes = {f"tenure.dev/{key}": value for key, value in notes.items()}
        mistake = self.draw.choice([None] * 6 + ["misspelt", "misplaced"])
        if mistake == "misspelt":
            key = self.draw.choice(sorted(notes))
            notes[key + key[-1]] = notes.pop(key)
        (made if mistake == "misplaced" else template)["metadata"]["annotations"] = notes
        template["spec"] |= some(self.draw, 0.5, schedulingGates=GATE)

    def pass_flags(self, made, notes):
        selector = f"{made['kind'].lower()}/{made['metadata']['name']}"
        if made["metadata"]["name"] == "one":
            self.flags += [f"--workload={selector}", *(f"--{k}='{v}'" for k, v in notes.items())]
        else:
            self.flags += [f"--annotation={selector}:{k}='{v}'" for k, v in notes.items()]

    def inject(self):
        braces = "{" + ",".join([*self.flags, "-", "--rbac=minimal"]) + "}"
        return subprocess.run(
            ["bash", "-c", f'exec "$0" inject {braces}', BINARY], env={"PATH": os.defpath},
            input="".join(f"---\n{json.dumps(one)}\n" for one in self.objects),
            capture_output=True, text=True, check=False,
        )  # fmt: skip

    def find(self, kind, name):
        return next(o for o in self.objects if (o["kind"], o["metadata"]["name"]) == (kind, name))

    def add_flag(self, _made, text):
        """Takes the first flag that the line offers."""
        flag = re.search(r"pass (--(?:[^\s']|'[^']*')+)", text)[1]
        self.flags.append(flag.replace("REGISTRY/tenure:TAG", "t"))
        return re.match(r"--(?:annotation=(?:\S+:)?)?([a-z-]+)", flag)[1]

    def edit(self, made, text):
        """Makes the first edit that the line asks for."""
        template = template_of(made)
        pod, notes = template["spec"], template["metadata"].setdefault("annotations", {})
        if found := re.search(r"spec\.(\w+)\[(\d)\]\.command: it is missing", text):
            pod[found[1]][int(found[2])]["command"] = ["/app"]
        elif "; move it to" in text:
            notes |= made["metadata"].pop("annotations")
        elif found := re.search(r"\[(\S+)\]: there is no such .* did you mean (\S+)\?", text):
            notes[found[2]] = notes.pop(found[1])
        elif found := re.search(r"; add (schedulingGates: .*?) to the pod's spec", text):
            pod |= yaml.safe_load(found[1])
        elif found := re.search(r"extraObjects, the document (\{.*\})", text):
            self.objects.append(yaml.safe_load(found[1]))
        elif found := re.search(r"the Service (\S+) sends .*; add (\S+): (\w+) to", text):
            self.find("Service", found[1])["spec"]["selector"][found[2]] = found[3]
        elif found := re.search(r"; add the annotation (\S+): (\w+)", text):
            notes[found[1]] = found[2]
        elif found := re.search(r"; add (--\S+) to (tenure.dev/flags)", text):
            notes[found[2]] = found[1]
        elif found := re.search(r"with (\S+)CONTAINER: (.*)OTHER", text):
            notes[f"{found[1]}migrate"] = f"{found[2]}other"
        elif found := re.search(r"\[(\S+)\]: .* holds: (--lock=KEY)", text):
            notes[found[1]] = found[2]
        elif "give it a lease of its own" in text:
            notes["tenure.dev/lease"] = made["metadata"]["name"]
        else:
            return self.add_flag(made, text)
        return "edit"


@pytest.mark.quick
@pytest.mark.parametrize("editable", [True, False], ids=["edits", "flags"])
def test_no_input_is_refused_twice(editable):
    followed = collections.Counter()
    for seed in range(SEEDS):
        given = Input(seed, editable)
        first = given.inject()
        if first.returncode == 0:
            continue
        assert (first.returncode, first.stdout) == (65, ""), first.stderr
        lines = [LINE.fullmatch(line).groups() for line in first.stderr.splitlines()]
        for kind, name, text in lines:
            if not text.startswith("if that is intended"):
                follow = given.edit if editable else given.add_flag
                followed[follow(given.find(kind, name), text)] += 1
        second = given.inject()
        assert second.returncode == 0, f"seed {seed}:\n{first.stderr}\nthen:\n{second.stderr}"
    kinds = {"edit"} if editable else {"command", "flags", "standby", "exec-flags"}
    assert set(followed) >= kinds | {"image", "own-account", "accept"}, followed
