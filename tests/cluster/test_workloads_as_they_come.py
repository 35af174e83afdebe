"""Workloads with migrations, probes, Services and a mesh proxy, guarded by annotations alone."""

import contextlib
import shutil

import images
import pytest
from pods import Shop, deployment
from tests.harness.manifests import container, pod_template, workload
from tests.harness.waiting import eventually

pytestmark = pytest.mark.thorough

PATIENCE = 240  # seconds
IMAGE = "registry.example.com/app:1"
SERVE = "hostname > /tmp/index.html; exec httpd -f -p 8080 -h /tmp"
PORTS = [{"name": "web", "containerPort": 8080}]
WEB = {"httpGet": {"port": "web"}, "periodSeconds": 2, "timeoutSeconds": 10}
HOLDER = {"tenure.dev/role": "holder"}


def script(text, name="app", **more):
    return container(name, image=IMAGE, command=["sh", "-c", text], **more)


@contextlib.contextmanager
def deployed(shop, name, template, kind="Deployment", replicas=2):
    made = deployment(name, template, replicas) | {"kind": kind}
    try:
        shop.apply(made)
        rolled_out(shop, kind, name)
        yield
    finally:
        shop.delete(kind, name)


def rolled_out(shop, kind, name):
    words = "rollout", "status", f"{kind}/{name}", f"--timeout={PATIENCE}s"
    done = shop.kubectl(*words, check=False)
    assert done.returncode == 0, done.stderr + shop.story()


def until(shop, condition):
    return eventually(condition, PATIENCE, shop.story, pause=0.5)


def shell_in(shop, pod, text):
    return shop.kubectl("exec", pod.name, "-c", "app", "--", "sh", "-c", text, check=False).stdout


def worker_of(shop, name):
    """The pod whose command has printed something."""

    def found():
        return [
            pod for pod in shop.pods(name)
            if "working" in shop.kubectl("logs", pod.name, "-c", "app", check=False).stdout
        ]  # fmt: skip

    (pod,) = until(shop, found)
    return pod


@pytest.fixture
def labelled(shop, shell):
    upgrade = "helm upgrade tenure charts/tenure --namespace tenure-system --reuse-values"
    shell(f"{upgrade} --set sidecar.labelPod=true")
    pod = workload("Pod", pod_template({"lease": "x"}))
    until(shop, lambda: "TENURE_LABEL_POD" in str(
        shop.cluster.request("POST", f"/api/v1/namespaces/{shop.name}/pods?dryRun=All", pod)
    ))  # fmt: skip
    yield
    shell(f"{upgrade} --set sidecar.labelPod=false")


def test_migrations_run_one_at_a_time_and_do_not_block_a_roll_out(shop):
    notes = {
        "lease": "site", "exec": "migrate,app", "user": "1000920000",
        "exec-flags.migrate": "--direct --lease=site-schema", "command.app": "sh -c",
    }  # fmt: skip
    migrate = script("date +at=%s; sleep 4; date +at=%s", "migrate")
    app = container(image=IMAGE, command=None, args=["echo working; exec sleep 9999"])
    with deployed(shop, "site", pod_template(notes, app, initContainers=[migrate])):
        first, second = sorted(
            [int(word[3:]) for word in pod.logs("migrate").split() if word.startswith("at=")]
            for pod in shop.pods("site")
        )
        assert first[1] <= second[0]
        worker_of(shop, "site")
        shop.kubectl("rollout", "restart", "deployment/site")
        rolled_out(shop, "deployment", "site")
        worker_of(shop, "site")


def test_probes_spare_a_standby_and_a_slow_starter_and_restart_a_broken_command(shop):
    app = script(
        f"echo working; sleep 12; {SERVE}", ports=PORTS,
        startupProbe={**WEB, "failureThreshold": 60},
        livenessProbe={**WEB, "failureThreshold": 1},
    )  # fmt: skip

    def serves(pod):
        return pod.name in shell_in(shop, pod, "wget -qO- 127.0.0.1:8080")

    with deployed(shop, "slow", pod_template({"lease": "slow", "exec": "app"}, app)):
        first = worker_of(shop, "slow")
        (standby,) = (pod for pod in shop.pods("slow") if pod.name != first.name)
        until(shop, lambda: serves(first))
        assert first.container("app")["restartCount"] == 0
        shop.kubectl("delete", "pod", first.name)
        second = worker_of(shop, "slow")
        until(shop, lambda: serves(second))
        until(shop, lambda: shell_in(shop, second, "cat /run/tenure-probe/app.startup"))
        assert standby.container("app")["restartCount"] == 0
        assert second.container("app")["restartCount"] == 0
        shell_in(shop, second, "rm /tmp/index.html")
        until(shop, lambda: second.container("app")["restartCount"] > 0)
        # The kubelet sends a pod's first 25 warnings, and then one every five minutes.
        # A pod that has waited through the trial has used them up.
        (third,) = (pod for pod in shop.pods("slow") if pod.name not in (first.name, second.name))
        until(shop, lambda: shell_in(shop, third, "cat /run/tenure-probe/app.startup"))
        until(shop, lambda: serves(third))
        shell_in(shop, third, "rm /tmp/index.html")
        until(shop, lambda: "HTTP status 404" in shop.story())


def test_a_stateful_set_rolls_out_and_the_service_reaches_only_the_command(shop, labelled):
    kind, name = "StatefulSet", "statefulset"
    app = script(f"echo working; {SERVE}", ports=PORTS, readinessProbe=WEB)
    template = pod_template({"lease": name, "exec": "app", "standby": "ready"}, app)
    template["spec"]["terminationGracePeriodSeconds"] = 10
    spec = {"selector": {"app": name, **HOLDER}, "ports": [{"port": 80, "targetPort": "web"}]}
    shop.apply({"apiVersion": "v1", "kind": "Service", "metadata": {"name": name}, "spec": spec})
    address = shop.kubectl("get", "service", name, "-o=jsonpath={.spec.clusterIP}").stdout

    def check_routing():
        holder = worker_of(shop, name)
        client = next(pod for pod in shop.pods(name) if pod.name != holder.name)
        get = f"wget -qO- {address} || echo failed"
        until(shop, lambda: shell_in(shop, client, get).strip() == holder.name)
        answers = shell_in(shop, client, f"for i in $(seq 20); do {get}; done")
        assert answers.split() == [holder.name] * 20

    with deployed(shop, name, template, kind, replicas=3):
        check_routing()
        before = {pod.document["metadata"]["uid"] for pod in shop.pods(name)}
        shop.kubectl("rollout", "restart", f"{kind}/{name}")
        rolled_out(shop, kind, name)
        assert not before & {pod.document["metadata"]["uid"] for pod in shop.pods(name)}
        check_routing()
    shop.delete("service", name)


@pytest.fixture
def meshed(shop):
    """A namespace that allows NET_ADMIN, and an image with nft."""
    cluster = shop.cluster
    layer = images.Layer()
    layer.add_busybox()
    layer.add_with_libraries(shutil.which("nft"))
    archive = cluster.folder / "mesh.tar"
    config = {"Env": ["PATH=/bin:/usr/sbin:/sbin"]}
    archive.write_bytes(images.oci_image.pack({images.ARCHITECTURE: layer.bytes()}, "mesh", config))
    cluster.push(archive, "mesh:1")
    cluster.kubectl("create", "namespace", "mesh")
    cluster.wait_for_account("mesh")
    made = Shop(cluster, "mesh")
    made.kubectl("create", "role", "lease", "--verb=get,create,update,watch", "--resource=leases")
    made.kubectl("create", "rolebinding", "lease", "--role=lease", "--serviceaccount=mesh:default")
    return made


def test_the_lease_is_released_through_a_mesh_proxy(meshed):
    """The sidecar reaches the API server only through the proxy. The lease would outlast the
    test if it were not released."""
    rules = (
        "add table ip m; add chain ip m o { type nat hook output priority -100; }; "
        "add rule ip m o meta skuid != 1337 tcp dport 443 redirect to :25001"
    )
    redirect = container(
        "redirect", image="registry.example.com/mesh:1", command=["nft", rules],
        securityContext={"capabilities": {"add": ["NET_ADMIN"]}},
    )  # fmt: skip
    proxy = script(
        "trap exit TERM; nc -ll -p 25001 -e nc $KUBERNETES_SERVICE_HOST 443 & wait", "proxy",
        restartPolicy="Always", securityContext={"runAsUser": 1337},
    )  # fmt: skip
    notes = {"lease": "mesh", "exec": "app", "flags": "--ride-out=10m --absent-lease=take"}
    app = script("echo working; exec sleep 9999")
    with deployed(meshed, "mesh", pod_template(notes, app, initContainers=[redirect, proxy])):
        first = worker_of(meshed, "mesh")
        meshed.kubectl("delete", "pod", first.name)
        assert worker_of(meshed, "mesh").name != first.name
