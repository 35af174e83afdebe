"""The command line of `tenure inject`."""

import json
import re
import resource
import subprocess

import pytest
from tests.harness.manifests import ACCEPT_BARE
from tests.harness.process import BINARY, run

USAGE, BAD_INPUT, NO_INPUT = 64, 65, 66
POD = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "p"},
       "spec": {"containers": [{"name": "app"}]}}  # fmt: skip


@pytest.fixture
def manifest(tmp_path):
    (tmp_path / "pod.json").write_text(json.dumps(POD))
    return tmp_path / "pod.json"


@pytest.mark.quick
def test_flags_supply_the_annotations_and_the_image(manifest):
    done = run(
        "inject", manifest, "--lease=a,b", "--exec=true", "--exec-flags=-E 0",
        "--exec-flags=-t 1m", "--annotation=command.app=/bill now", "--image-pull-policy=Never",
        environment={"TENURE_IMAGE": "tenure:7"},
    )  # fmt: skip
    assert (done.returncode, done.stderr) == (0, "")
    spec = json.loads(done.stdout)["items"][2]["spec"]
    wrapper = "/tenure/tenure exec --lease a,b -E 0 -t 1m -- /bill now"
    assert spec["containers"][0]["command"] == wrapper.split()
    sidecar = spec["initContainers"][0]
    assert (sidecar["image"], sidecar["imagePullPolicy"]) == ("tenure:7", "Never")


def test_a_command_may_be_a_list_which_leaves_no_annotation(manifest):
    words = "inject", "--image=t", "--lease=a", "--exec=app", '--command=["a", "b c", "\\"d\\""]'
    done = run(*words, manifest)
    pod = json.loads(done.stdout)["items"][-1]
    assert pod["spec"]["containers"][0]["command"][-3:] == ["a", "b c", '"d"']
    assert "tenure.dev/command" not in pod["metadata"]["annotations"]
    manifest.write_text(done.stdout)
    assert run(*words, manifest).stdout == done.stdout


DIGEST = "sha256:" + "a" * 64
IMAGES = ["t", "a/b__c.d--e:V1_x", "Registry.example:5000/t:1", "[::1]:5000/t", f"t:1@{DIGEST}"]
NO_IMAGES = [":1", "t:", "t@", "t@sha256:abc", f"t:{DIGEST}", "r.example/MyTeam/t:1", "T", "a//t"]


@pytest.mark.parametrize("image", IMAGES + NO_IMAGES)
def test_an_image_that_no_node_could_pull_is_refused(manifest, image):
    done = run("inject", manifest, "--lease=a", f"--image={image}")
    assert done.returncode == (0 if image in IMAGES else USAGE), done.stderr
    assert (image in done.stdout) == (image in IMAGES)


@pytest.mark.parametrize("flags", [[], ["--exec=app"], ["--control=app"]])
@pytest.mark.parametrize("kind", ["Job", "CronJob"])
def test_a_job_that_asks_or_waits_for_its_lease_gets_no_warning(tmp_path, kind, flags):
    spec = {"template": {"spec": {"containers": [{"name": "app", "command": ["/bill"]}]}}}
    if kind == "CronJob":
        spec = {"jobTemplate": {"spec": spec}}
    job = {"apiVersion": "batch/v1", "kind": kind, "metadata": {"name": "j"}, "spec": spec}
    (tmp_path / "job.json").write_text(json.dumps(job))
    done = run("inject", "--image=t", "--lease=a", *flags, tmp_path / "job.json")
    assert done.returncode == 0 and json.loads(done.stdout)["items"]
    assert done.stderr == ""


@pytest.mark.parametrize(
    ("flags", "said"),
    [
        ("--shards=0", "1 to 1024"),
        ("--shards=4 --skip-if-held", "does not work with --shards"),
        ("--lock=a --once --run-id=b", None),
        ("--lock=a --lock=b --once", "one --lock only"),
        ("--lock=a --hold-at-least=8784h", None),
        ("--lock=a --hold-at-least=8785h", "--hold-at-least"),
        ("--timeout=soon", "--timeout"),
        ("--stop-signal=NOPE", "--stop-signal"),
        ("--fence=oracle", "expected postgres or mysql"),
        ("--shards=$(COUNT)", None),
    ],
)
def test_flags_that_exec_would_refuse_are_refused(manifest, flags, said):
    done = run(
        "inject", manifest, "--image=t", "--lease=a", "--group=g", "--exec=true",
        "--annotation=command=/work", f"--exec-flags={flags}", ACCEPT_BARE,
    )  # fmt: skip
    assert done.returncode == (BAD_INPUT if said else 0), done.stderr
    assert (said or "") in done.stderr


SCHEDULED = "--image=t", "--group=g", "--exec=true", "--exec-flags=--lock=a", "--schedule=0 2 * * *"


@pytest.mark.parametrize(
    ("flag", "said"),
    [
        ("--annotation=schedule=0 25 * * *", "[tenure.dev/schedule]: --schedule: "),
        ("--annotation=schedule.app=0 2 30 2 *", "[tenure.dev/schedule.app]: --schedule: "),
        ("--time-zone=Europe/Berlim", "[tenure.dev/time-zone]: --time-zone: "),
        ("--annotation=retries=", "[tenure.dev/retries]: it is empty"),
    ],
)
def test_a_bad_schedule_is_refused_with_its_annotation(manifest, flag, said):
    others = [one for one in SCHEDULED if one.split("=")[0][2:] != flag.split("=")[1]]
    done = run("inject", manifest, *others, "--command=/bill", flag)
    assert (done.returncode, done.stdout) == (BAD_INPUT, "")
    assert said in done.stderr


def test_a_schedule_is_one_word_and_its_idle_replicas_are_ready(tmp_path):
    app = {"name": "app", "command": ["/bill"], "ports": [{"containerPort": 80}],
           "readinessProbe": {"tcpSocket": {"port": 80}}}  # fmt: skip
    spec = {"replicas": 3, "template": {"spec": {"containers": [app]}}}
    whole = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "d"}, "spec": spec}
    (tmp_path / "d.json").write_text(json.dumps(whole))
    done = run("inject", tmp_path / "d.json", *SCHEDULED, "--time-zone=Asia/Tokyo", "--rbac=none")
    assert (done.returncode, done.stderr) == (0, "")
    (app,) = json.loads(done.stdout)["spec"]["template"]["spec"]["containers"]
    assert app["command"][3:-2] == ["--lock=a", "--schedule=0 2 * * *", "--time-zone=Asia/Tokyo"]
    assert app["readinessProbe"]["exec"]["command"][:2] == ["/tenure/tenure", "probe"]


@pytest.mark.parametrize("flags", [[], ["--annotation=standby=unready"]])
def test_shards_behind_a_readiness_probe_have_trials_by_default(tmp_path, flags):
    app = {"name": "app", "command": ["/work"], "readinessProbe": {"tcpSocket": {"port": 80}}}
    spec = {"template": {"spec": {"containers": [app]}}}
    made = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "d"}, "spec": spec}
    (tmp_path / "d.json").write_text(json.dumps(made))
    done = run(
        "inject", tmp_path / "d.json", "--image=t", "--group=g", "--exec=true",
        "--exec-flags=--shards=8", ACCEPT_BARE, *flags,
    )  # fmt: skip
    assert done.returncode == 0
    assert ("TENURE_TRIAL_CHECKS" in done.stdout) == (not flags)


def test_a_refusal_prints_no_manifest_and_its_flag_accepts_it(manifest):
    words = "inject", manifest, "--image=t", "--group=g"
    done = run(*words)
    assert (done.returncode, done.stdout) == (BAD_INPUT, "")
    token, account, how = done.stderr.splitlines()
    assert token.endswith("[application-token]") and account.endswith("[default-account]")
    assert "automountServiceAccountToken: false" in token
    key, value = how.split(": ")[-2:]
    done = run(*words, *re.findall(r"--accept=\S+", done.stderr))
    assert (done.returncode, done.stderr) == (0, "")
    assert json.loads(done.stdout)["items"][-1]["metadata"]["annotations"][key] == value


def many(folder, count, as_list=False):
    notes = {"tenure.dev/lease": "a", "tenure.dev/exec": "app", "tenure.dev/command": "/work"}
    pods = [{**POD, "metadata": {"name": f"p{n}", "annotations": notes}} for n in range(count)]
    whole = [{"apiVersion": "v1", "kind": "List", "items": pods}] if as_list else pods
    (folder / "many.yaml").write_text("".join(f"---\n{json.dumps(one)}\n" for one in whole))
    return folder / "many.yaml"


def with_memory(mebibytes, path):
    if b"san_init" in BINARY.read_bytes():
        pytest.skip("a sanitizer needs more address space")
    return subprocess.run(
        [BINARY, "inject", "--image=t", ACCEPT_BARE, path], capture_output=True, text=True,
        check=False,
        preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_DATA, (mebibytes << 20,) * 2),
    )  # fmt: skip


@pytest.mark.thorough
def test_too_many_workloads_are_refused_before_the_work(tmp_path):
    done = with_memory(48, many(tmp_path, 5001))
    assert done.returncode == BAD_INPUT and "5000 annotated workloads" in done.stderr


@pytest.mark.thorough
@pytest.mark.parametrize("as_list", [False, True])
def test_the_most_workloads_fit_in_128_mebibytes(tmp_path, as_list):
    done = with_memory(128, many(tmp_path, 5000, as_list))
    assert (done.returncode, done.stdout.count("kind: RoleBinding")) == (0, 5000)


def test_running_out_of_memory_is_a_message_and_an_exit_code(tmp_path):
    (tmp_path / "large.json").write_text(json.dumps({**POD, "values": [0] * 1_000_000}))
    done = with_memory(48, tmp_path / "large.json")
    assert (done.returncode, done.stdout) == (71, "")
    assert "not enough memory" in done.stderr


@pytest.mark.parametrize(
    ("words", "code", "said"),
    [
        (["--image=https://example.com/tenure"], USAGE, "--image: expected"),
        (["--rbac=all"], USAGE, "minimal, full or none"),
        (["--accept=missing-gate,typo"], USAGE, "--accept: expected the name"),
        (["--workload=p"], USAGE, "KIND/NAME"),
        (["--annotation=lease"], USAGE, "NAME=VALUE"),
        (["--lease=a", "--lease=b"], USAGE, "--lease: expected one value"),
        (["--command=/backup", "--command=/purge"], USAGE, "--annotation=KIND/NAME:command="),
        (["--command=/backup", "--annotation=command=/purge"], USAGE, "expected one value"),
        (["--schedule=@daily", "--schedule=@hourly"], USAGE, "expected one value"),
        (["--annotation=pod/q:lease=a"], BAD_INPUT, "no such workload"),
        (["--image=t", "--lease=a", "--exec=app", "--command=sh -c 'a b'"], BAD_INPUT, "JSON list"),
        (["--image=t", "--lease=a", "--exec=app", '--command=["a",1]'], BAD_INPUT, "JSON list"),
        (["missing.yaml"], NO_INPUT, "cannot read missing.yaml"),
        (["."], NO_INPUT, "FOLDER/*.yaml"),
        (["/dev/zero"], BAD_INPUT, "16 MiB"),
        (["--lease=a"], BAD_INPUT, "pass --image"),
        (["--lease=a", "--exec=app", "--exec-flags=--onec"], BAD_INPUT, "did you mean --once?"),
        (["--image=t", "--lease=a", "--exec=app"], BAD_INPUT,
         "pod.json:1: document 1 (Pod/p): spec.containers[0].command: "),
    ],
)  # fmt: skip
def test_an_error_prints_one_line_and_no_manifest(manifest, words, code, said):
    done = run("inject", manifest, *words)
    assert (done.returncode, done.stdout) == (code, "")
    assert said in done.stderr and done.stderr.count("\n") == 1
