"""The restore runbook on an etcd snapshot, with the real controllers.

No kubelet runs here. `run_job_pods` does its part for the pods of Jobs."""

import base64
import datetime
import http.client
import json
import re
import shlex
import shutil

import pytest
from administrator import Administrator
from tests.harness import binaries, store_server
from tests.harness.control_plane import ControlPlane
from tests.harness.fixtures import started  # noqa: F401
from tests.harness.free_port import free_port
from tests.harness.manifests import container, pod_template, workload
from tests.harness.manual import blocks, commands
from tests.harness.waiting import eventually

pytestmark = pytest.mark.thorough

RESTORE = "docs/operations/restore-and-migration.md"
CONTROLLERS = "kube-controller-manager"
MERGE = "application/merge-patch+json"
EXAMPLE_RUN = "report-29460120"
REPORT = ["psql", "-c", "INSERT INTO reports VALUES (1)"]
SLOW = {"seconds": 90, "pause": 0.2}  # the controller manager may have to start first
# Debian 12 has etcd 3.4, which restores with etcdctl and cannot bump the revision.
# `Plane.start_restored` does that instead.
ETCDUTL = """etcdutl() {
  [[ "${*:6}" == "--bump-revision 1000000000 --mark-compacted" ]]
  "$(type -P etcdutl || type -P etcdctl)" "${@:1:5}"
}
"""


class Plane(ControlPlane):
    """With a controller manager that the test starts and stops, and a replaceable datastore."""

    PROGRAMS = (*ControlPlane.PROGRAMS, CONTROLLERS)
    _controllers = None

    @property
    def etcd_url(self):
        return f"http://127.0.0.1:{self._etcd_port}"

    def start_controllers(self, *more):
        names = "cronjob", "job", "deployment", "replicaset", "statefulset", "garbagecollector"
        self._controllers = self._spawn(CONTROLLERS, [
            f"--kubeconfig={self.admin}", "--leader-elect=false",
            f"--controllers={','.join((*names, *more))}",
            "--bind-address=127.0.0.1", f"--secure-port={free_port()}",
        ])  # fmt: skip

    def stop_controllers(self):
        if self._controllers:
            self._controllers.kill()
            self._controllers.wait()

    def stop(self):
        self.stop_controllers()
        super().stop()

    def start_restored(self, data):
        """Replaces etcd's data, and raises its revision above every one that was lost."""
        lost = self._write()
        self._etcd.kill()
        self._etcd.wait()
        shutil.rmtree(self.folder / "etcd")
        shutil.move(data, self.folder / "etcd")
        self._etcd = self._spawn("etcd", self._etcd.args[1:])
        assert eventually(self._write, **SLOW) < lost
        revision = eventually(lambda: (now := self._write()) > lost and now, 90, pause=0)
        assert self._call("compaction", {"revision": revision})
        self.start_apiserver()

    def _write(self):
        return self._call("put", {"key": base64.b64encode(b"bump").decode()})

    def _call(self, method, body):
        """Returns etcd's revision, or 0 if it is not ready."""
        connection = http.client.HTTPConnection("127.0.0.1", self._etcd_port, timeout=20)
        try:
            connection.request("POST", f"/v3/kv/{method}", json.dumps(body))
            return int(json.load(connection.getresponse()).get("header", {}).get("revision", 0))
        except OSError:
            return 0
        finally:
            connection.close()


@pytest.fixture
def plane(kubernetes):
    if not shutil.which("etcdctl"):
        pytest.skip("THE RESTORE WAS NOT TESTED: apt-get install etcd-client")
    with Plane(audit_level="None") as made:
        yield made


@pytest.fixture
def database():
    store_server.need("postgresql", ["initdb", "postgres"], ["psycopg2"])
    from tests.harness.postgresql_server import PostgresqlServer

    with store_server.running(PostgresqlServer) as server:
        yield server


@pytest.fixture
def admin(tmp_path, plane, database, started, helm):  # noqa: F811
    """With the page's workloads and fences. The CronJob has not seen its latest scheduled time."""
    made = Administrator(tmp_path, started, plane, helm)
    made.enter("books")
    made.environment |= {"PGHOST": "127.0.0.1", "PGPORT": str(database.port)}
    made.environment["PGUSER"] = database.USER
    made.fence_ledger()
    made.run("psql -qc 'CREATE TABLE reports (id int)'")
    made.run("tenure fence postgres --group shop --table reports | psql -q -v ON_ERROR_STOP=1")
    made.install_chart(
        "--set leases[0].name=ledger,leases[0].namespace=books",
        "--set groups[0].name=shop,groups[0].namespace=books",
    )
    made.wait_for_crd()
    ledger = workload("Deployment", pod_template({}, labels={"app": "ledger"}), "ledger")
    ledger["spec"] |= {"replicas": 2, "selector": {"matchLabels": {"app": "ledger"}}}
    made.apply(ledger)
    plane.start_controllers()
    eventually(lambda: len(names(made, "pods", "ledger")) == 2, **SLOW)
    plane.stop_controllers()
    add_due_cronjob(made, "report")
    return made


def add_due_cronjob(admin, name):
    """A daily CronJob that was due an hour ago, so that it is not due again during the test."""
    due = datetime.datetime.now(datetime.UTC) - datetime.timedelta(hours=1)
    template = pod_template({}, container(command=REPORT), labels={"app": name})
    cronjob = workload("CronJob", template, name)
    cronjob["spec"] |= {"schedule": f"{due.minute} {due.hour} * * *", "timeZone": "Etc/UTC"}
    # A Job with labels of its own does not get those of its pods.
    cronjob["spec"]["jobTemplate"]["metadata"] = {"labels": {"task": name}}
    admin.apply(cronjob)
    status = {"status": {"lastScheduleTime": f"{due - datetime.timedelta(days=1):%FT%H:%M}:00Z"}}
    path = f"/apis/batch/v1/namespaces/books/cronjobs/{name}/status"
    admin.server.request("PATCH", path, status, patch=MERGE)


def objects(admin, kind, app):
    """Those that are not being deleted."""
    group, label = ("apis/batch/v1", "task") if kind == "jobs" else ("api/v1", "app")
    path = f"/{group}/namespaces/books/{kind}?labelSelector={label}%3D{app}"
    found = admin.server.request("GET", path)["items"]
    return [one for one in found if "deletionTimestamp" not in one["metadata"]]


def names(admin, kind, app):
    return [one["metadata"]["name"] for one in objects(admin, kind, app)]


def let_controllers_catch_up(admin, witness):
    """Until they have started the pod of a CronJob that is newer than every other change."""
    add_due_cronjob(admin, witness)
    eventually(lambda: names(admin, "pods", witness), **SLOW)


def run_report(admin, job):
    """As the Job's pod does: with its account, and the Job's name as the run id."""
    variables = f"KUBECONFIG={admin.kubeconfig_of('default')} JOB_NAME={job}"
    flags = "--direct -n books --group shop --lock report --once --fence postgres"
    admin.run(f"{variables} tenure exec {flags} -- {shlex.join(REPORT)}")


def run_job_pods(admin):
    for pod in objects(admin, "pods", "report"):
        if pod["status"]["phase"] == "Pending":
            run_report(admin, pod["metadata"]["labels"]["batch.kubernetes.io/job-name"])
            path = f"/api/v1/namespaces/books/pods/{pod['metadata']['name']}/status"
            admin.server.request("PATCH", path, {"status": {"phase": "Succeeded"}}, patch=MERGE)


def reports(admin):
    return int(admin.run("psql -Atc 'SELECT count(*) FROM reports'"))


def write_ledger(admin, name, *flags):
    """Starts a holder of the lease, and passes the fence with its generation."""
    pod = admin.sidecar(name, "--lease=ledger", *flags)
    pod.wait_for("held")
    flags = f"--control-socket {pod.control_socket} --fence postgres"
    admin.run(f"PGUSER=ledger_job PGPASSWORD=secret tenure exec {flags} -- psql -c 'SELECT 1'")
    return pod


def work_after_a_snapshot(admin, during_the_job=False):
    """Takes a snapshot, and lets the Job finish and the lease move. Returns the Job's name."""
    save = f"etcdctl --endpoints {admin.server.etcd_url} snapshot save snapshot.db"
    write_ledger(admin, "ledger-early").stop()
    if not during_the_job:
        admin.run(save)
    admin.server.start_controllers()
    eventually(lambda: names(admin, "pods", "report"), **SLOW)
    if during_the_job:
        admin.run(save)
    run_job_pods(admin)
    admin.run("kubectl wait --for=condition=Complete job -l task=report --timeout=90s")
    write_ledger(admin, "ledger-first").stop()
    write_ledger(admin, "ledger-late").stop()
    assert reports(admin) == 1
    (job,) = names(admin, "jobs", "report")
    return job


def stop_and_restore(admin, job):
    """Steps 1 and 2. The controller manager stays stopped."""
    evicted = f"/api/v1/namespaces/books/pods/{names(admin, 'pods', 'ledger')[0]}/status"
    admin.server.request("PATCH", evicted, {"status": {"phase": "Failed"}}, patch=MERGE)
    assert_shown(admin.follow(RESTORE, "1. Stop the workloads"), "1. Stop the workloads")
    assert job in (admin.folder / "runs-before.txt").read_text()
    admin.server.stop_controllers()
    admin.server.kill_apiserver()
    (restore,) = commands(RESTORE, "2. Restore the snapshot")
    admin.run(ETCDUTL + restore)
    admin.server.start_restored(admin.folder / "etcd-restored")


def assert_shown(output, heading):
    """The output has the column headings that the page shows."""
    (shown,) = (text for _, kind, text in blocks(RESTORE, heading) if not kind)
    if binaries.minor() < 30:  # it lacks these columns of CronJobs and Jobs
        shown = re.sub("TIMEZONE|STATUS(?= +COMPLETIONS)", "", shown)
    for line in re.findall(r"^[A-Z][A-Z -]+$", shown, re.MULTILINE):
        assert " ".join(line.split()) in " ".join(output.split())


def test_whatever_is_stopped_before_the_restore_is_stopped_again_after_it():
    before = "".join(commands(RESTORE, "1. Stop the workloads"))
    after = "".join(commands(RESTORE, "3. Stop the restored workloads"))
    changes = re.findall(r"^kubectl (?:scale|patch) .*", before, re.MULTILINE)
    assert changes and set(changes) <= set(after.splitlines())


@pytest.mark.thorough
def test_a_finished_job_runs_again_if_the_controllers_start_with_the_api_server(admin):
    job = work_after_a_snapshot(admin)
    stop_and_restore(admin, job)
    admin.server.start_controllers()
    eventually(lambda: names(admin, "pods", "report"), **SLOW)
    assert names(admin, "jobs", "report") == [job]
    assert len(names(admin, "pods", "ledger")) == 2
    run_job_pods(admin)
    assert reports(admin) == 2


@pytest.mark.thorough
@pytest.mark.parametrize("during_the_job", [False, True], ids=["before the job", "during the job"])
def test_a_finished_job_stays_finished_in_the_order_of_the_page(admin, during_the_job):
    job = work_after_a_snapshot(admin, during_the_job)
    stop_and_restore(admin, job)
    assert names(admin, "jobs", "report") == ([job] if during_the_job else [])

    output = admin.follow(RESTORE, "3. Stop the restored workloads")
    assert_shown(output, "3. Stop the restored workloads")
    assert not names(admin, "pods", "ledger") + names(admin, "pods", "report")
    assert set(admin.run("kubectl get replicasets -o jsonpath={..spec.replicas}").split()) == {"0"}
    admin.server.start_controllers()
    let_controllers_catch_up(admin, "while-stopped")
    assert not names(admin, "pods", "ledger") + names(admin, "pods", "report")

    assert job not in admin.run("tenure runs --group shop")
    (record,) = commands(RESTORE, "4. Record the finished runs")
    assert re.search(rf"{job} .* done", admin.run(record.replace(EXAMPLE_RUN, job)))

    (read,) = commands(RESTORE, "Recover")
    token = int(admin.run(read + "echo $token"))
    restored = admin.server.lease("books", "ledger")
    assert int(restored["metadata"]["resourceVersion"]) < token  # in spite of the bump
    assert admin.follow(RESTORE, "Locks and shards") == "0\n"
    resume, check = commands(RESTORE, "5. Raise the generations and resume")
    admin.run(resume)
    let_controllers_catch_up(admin, "after-resuming")
    eventually(lambda: len(names(admin, "pods", "ledger")) == 2, **SLOW)
    holder = write_ledger(admin, "ledger-restored", f"--min-generation={token}")
    assert holder.generation() > token
    assert_shown(admin.run(check), "5. Raise the generations and resume")
    assert not names(admin, "jobs", "report")
    run_job_pods(admin)
    run_report(admin, job)  # as when someone starts it by hand
    assert reports(admin) == 1

    holder.stop()
    under_a_lease = record.replace("--group shop", "--lease ledger -n books")
    output = admin.run(under_a_lease.replace("--lock report", ""))
    assert re.search(rf"{EXAMPLE_RUN} .* done", output)
