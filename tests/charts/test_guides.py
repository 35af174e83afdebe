"""The guides, against the chart as the installation guide installs it.

No kubelet runs here: the API server admits the pods, and processes stand in for them."""

import json
import re
import shlex

import pytest
import yaml
from team import released_chart
from tests.harness.releases import LAST_VERSION
from tests.harness import binaries
from tests.harness.cronjob_guide import tuned_cronjob
from tests.harness.fixtures import started  # noqa: F401
from tests.harness.manual import ROOT, Terminal, commands
from tests.harness.sidecar import Sidecar
from tests.harness.waiting import eventually
from tests.harness.workload import write_kubeconfig

INSTALL = "docs/guides/install.md"
UPGRADE = "docs/guides/upgrade.md"
LIBRARY = "charts/tenure/charts/tenure-lib/README.md"
CRONJOBS = "docs/guides/cronjobs.md"
DEPLOYMENTS = "docs/guides/deployments.md"


class Operator(Terminal):
    """An administrator's terminal."""

    def __init__(self, folder, processes, server, helm):
        super().__init__(folder, processes, [binaries.find("kubectl"), helm.program])
        self.server = server
        self.environment["KUBECONFIG"] = str(server.admin)
        self.run("kubectl create serviceaccount default")

    def install(self):
        self.follow(INSTALL, "Install the chart")
        self.run("kubectl wait --for=condition=Established crd/tenures.tenure.dev")

    def sidecar(self, name, *flags, account):
        """With the permissions of a pod."""
        token = self.run(f"kubectl create token {account}").strip()
        config = self.folder / f"{name}.kubeconfig"
        write_kubeconfig(config, self.server.url, self.server.ca_bundle, {"token": token})
        common = ["--kubeconfig", config, "--absent-lease=take", "--tenure-resource", "--events"]
        made = Sidecar(self.folder, name, [*common, *flags], times=())
        self._started.append(made)
        eventually(lambda: made.certainty() != "unreachable", what=lambda: made.stderr)
        return made

    def admitted(self, workload):
        """The spec of the workload's pod, once admission gives it a sidecar."""
        template = json.loads(self.run(f"kubectl get {workload} -o json"))["spec"]["template"]
        template["metadata"]["name"] = "pod"
        pod = json.dumps({"apiVersion": "v1", "kind": "Pod", **template})

        def with_sidecar():
            words = ("create", "--dry-run=server", "-o=json", "-f=-")
            text = self.server.kubectl(*words, stdin=pod, check=False).stdout
            return "initContainers" in text and json.loads(text)["spec"]

        return eventually(with_sidecar)


@pytest.fixture
def operator(tmp_path, empty_plane, started, helm):  # noqa: F811
    return Operator(tmp_path, started, empty_plane, helm)


def assert_the_job_runs_once(operator):
    operator.run(commands(CRONJOBS, "Start a run")[0].splitlines()[0])
    pod = operator.admitted("job/tonight")
    assert "schedulingGates" not in pod
    flags = pod["initContainers"][0]["args"][1:]
    sidecar = operator.sidecar("pod", *flags, account=pod["serviceAccountName"])
    uid = operator.run("kubectl get job/tonight -o jsonpath={.metadata.uid}")
    command = shlex.join([
        "env", "JOB_NAME=tonight", f"JOB_UID={uid}",
        f"TENURE_CONTROL_SOCKET={sidecar.control_socket}",
        "tenure", *pod["containers"][0]["command"][1:],
    ])  # fmt: skip
    assert "billing under generation" in operator.run(command)
    assert "billing under generation" not in operator.run(command)
    assert "tonight" in operator.follow(CRONJOBS, "Check that it ran")
    operator.follow(CRONJOBS, "Repeat a run")
    again = operator.admitted("job/again")["containers"][0]
    (run_id,) = (one["value"] for one in again["env"] if one["name"] == "JOB_NAME")
    command = command.replace("JOB_NAME=tonight", f"JOB_NAME={run_id}")
    assert "billing under generation" in operator.run(command)
    assert run_id in operator.run("tenure runs -n default --lease billing")
    assert "billing under generation" in operator.run(command.replace("--once", "--rerun"))


def test_the_first_job_gets_its_lease(operator):
    operator.create_files(INSTALL, "Run a first job")
    operator.run(commands(INSTALL, "Run a first job")[0])
    pod = operator.admitted("job/hello")
    assert "schedulingGates" not in pod
    sidecar = operator.sidecar("pod", *pod["initContainers"][0]["args"][1:], account="hello")
    command = shlex.join([
        "env", f"TENURE_CONTROL_SOCKET={sidecar.control_socket}",
        "tenure", *pod["containers"][0]["command"][1:],
    ])  # fmt: skip
    assert "hello under generation" in operator.run(command)


@pytest.mark.parametrize("tuned", [False, True], ids=["smallest", "tuned"])
def test_a_cronjob_is_guarded_by_tenure_inject(operator, tuned):
    operator.create_files(CRONJOBS, "Annotate the CronJob")
    if tuned:
        (operator.folder / "billing.yaml").write_text(yaml.safe_dump_all(tuned_cronjob()))
    operator.follow(CRONJOBS, "Apply it")
    assert_the_job_runs_once(operator)


def test_removing_tenure_from_a_cronjob_leaves_the_plain_one(operator):
    operator.create_files(CRONJOBS, "Annotate the CronJob")
    objects = list(yaml.safe_load_all((operator.folder / "billing.yaml").read_text()))
    pod = objects[-1]["spec"]["jobTemplate"]["spec"]["template"]
    del pod["metadata"]["annotations"], pod["spec"]["schedulingGates"]
    (operator.folder / "plain.yaml").write_text(yaml.safe_dump_all(objects))
    apply = "kubectl apply -f plain.yaml >/dev/null; kubectl get cronjob/billing -o json"
    plain = json.loads(operator.run(apply))["spec"]
    operator.follow(CRONJOBS, "Apply it")
    operator.run(inline_command(CRONJOBS, "kubectl apply -f plain.yaml"))
    assert json.loads(operator.run("kubectl get cronjob/billing -o json"))["spec"] == plain
    assert operator.run("kubectl get roles,rolebindings -o name") == ""


@pytest.mark.injection
def test_a_cronjob_is_guarded_by_injection(operator):
    operator.install()
    operator.create_files(CRONJOBS, "Annotate the CronJob")
    operator.run("kubectl apply -f billing.yaml")
    assert_the_job_runs_once(operator)
    operator.create_files(DEPLOYMENTS, "Add the sidecar")
    operator.run("kubectl apply -f ledger.yaml")
    assert "ledger" in operator.admitted("deployment/ledger")["initContainers"][0]["args"]


def test_a_deployment_gets_its_lease_by_tenure_inject(operator):
    operator.follow(DEPLOYMENTS, "Add the sidecar")
    flags = operator.admitted("deployment/ledger")["initContainers"][0]["args"][1:]
    operator.sidecar("ledger-0", *flags, account="ledger").wait_for("held")
    assert "ledger" in operator.run("tenure list")


@pytest.mark.parametrize("kind", ["Deployment", "StatefulSet"])
def test_removing_tenure_deletes_nothing_if_the_plain_manifest_is_refused(operator, kind):
    operator.create_files(DEPLOYMENTS, "Add the sidecar")
    operator.run(f"sed -i s/Deployment/{kind}/ ledger.yaml")
    operator.run("".join(commands(DEPLOYMENTS, "Add the sidecar")))
    objects = list(yaml.safe_load_all((operator.folder / "ledger.yaml").read_text()))
    pod = objects[1]["spec"]["template"]
    del pod["metadata"]["annotations"], pod["spec"]["schedulingGates"]
    (remove,) = commands(DEPLOYMENTS, "Remove Tenure")
    # No garbage collector runs here.
    remove = remove.replace("deployment", kind.lower()).replace("foreground", "background")
    for replicas, code in (-1, 1), (1, 0):
        objects[1]["spec"]["replicas"] = replicas
        (operator.folder / "plain.yaml").write_text(yaml.safe_dump_all(objects))
        operator.run(remove, code)
        left = operator.run(f"kubectl get {kind},rolebindings -o yaml")
        assert ("tenure-install" in left, "kind: RoleBinding" in left) == (code == 1,) * 2


def test_a_cronjob_is_guarded_by_the_library_chart(operator):
    operator.follow(LIBRARY, "Use the library chart")
    assert_the_job_runs_once(operator)


def test_an_upgrade_keeps_the_pull_secret_and_an_uninstall_removes_the_leases(operator):
    operator.install()
    operator.run("kubectl create serviceaccount ledger")
    holder = operator.sidecar("ledger-0", "--lease=ledger", account="ledger")
    holder.wait_for("held")
    holder.stop()
    operator.follow(INSTALL, "Use a private registry")
    operator.follow(UPGRADE, "2. Upgrade the chart")
    operator.follow(INSTALL, "Render the chart without a cluster")
    assert "# Rendered for Kubernetes v1.34" in (operator.folder / "tenure.yaml").read_text()
    assert "registry-login" in operator.run("helm get values tenure -n tenure-system")

    uninstall, clean_up = commands(INSTALL, "Uninstall")
    operator.run(uninstall)
    attempt = "kubectl delete lease ledger --dry-run=server || :"
    eventually(lambda: "tenure.dev/unguard" not in operator.run(attempt))
    operator.run(clean_up)
    assert operator.run("kubectl get leases,roles,rolebindings,crds -o name") == ""


def inline_command(page: str, start: str) -> str:
    (found,) = re.findall(f"`({start} [^`]*)`", (ROOT / page).read_text())
    return found


@pytest.mark.thorough
def test_a_pinned_release_is_upgraded_edited_and_rolled_back(operator: Operator) -> None:
    digest = f"sha256:{'0' * 64}"
    operator.create_files(INSTALL, "Install the chart")
    (install,) = commands(INSTALL, "Install the chart")
    old = f"{released_chart()} --set sidecar.image.digest={digest}"
    operator.run(install.replace("charts/tenure", old))
    (upgrade,) = commands(UPGRADE, "2. Upgrade the chart")
    operator.run(upgrade.replace("NEW-TAG", "20270101"))
    operator.run(inline_command(INSTALL, "helm get values"))
    operator.run(install)
    assert "/tenure:20270101" in operator.run("helm get hooks tenure -n tenure-system")

    history = operator.run(inline_command(UPGRADE, "helm history"))
    (revision,) = re.findall(rf"^(\d+).*tenure-{LAST_VERSION}", history, re.MULTILINE)
    operator.run(inline_command(UPGRADE, "helm rollback").replace("REVISION", revision))
    assert f"/tenure@{digest}" in operator.run("helm get hooks tenure -n tenure-system")
