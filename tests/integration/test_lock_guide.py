"""The commands and manifests of the guides on locks and shards, with processes as pods."""

# ruff: noqa: F811

import datetime
import pathlib
import re
import shlex
import subprocess
import sys
from collections.abc import Callable
from typing import Any

import yaml
from group_members import member, records  # noqa: F401
from tests.harness.dev_server import DevServer
from tests.harness.manual import ROOT, Terminal, blocks, commands
from tests.harness.process import BINARY, run
from tests.harness.sidecar import Sidecar
from tests.harness.waiting import eventually

GUIDE = "docs/guides/locks.md"
EXEC = "docs/reference/exec.md"
SHARDS = "docs/guides/shards.md"
Member = Callable[..., Sidecar]


def file_of(page: str, heading: str) -> str:
    (text,) = (text for name, _, text in blocks(page, heading) if name)
    return text


def in_new_pod(member: Member, name: str, command: list[str], **variables: str) -> str:
    pod = member(name)
    environment = {
        "PYTHONPATH": str(ROOT / "clients/python/src"),
        "PYTHONDONTWRITEBYTECODE": "1",
        "TENURE_SOCKET": pod.status_socket,
        "TENURE_CONTROL_SOCKET": pod.control_socket,
        **variables,
    }
    done = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=60)
    pod.terminate()
    assert (done.returncode, pod.wait()) == (0, 0), done.stderr
    return done.stdout


def wait_for_end_of_hold(dev: DevServer) -> None:
    for name in records(dev, "lock"):
        text = dev.lease(name)["metadata"]["annotations"]["tenure.dev/keep-until"]
        end = datetime.datetime.fromisoformat(text)
        eventually(lambda end=end: datetime.datetime.now(datetime.UTC) > end)


def test_each_tick_refreshes_after_the_hold_and_skips_within_it(
    member: Member, dev: DevServer
) -> None:
    program = file_of(GUIDE, "Skip work that is under way")
    short = program.replace("hold_at_least=300", "hold_at_least=2")
    assert short != program
    for tick in range(3):
        assert in_new_pod(member, f"tick{tick}", [sys.executable, "-c", short]) == "refreshing\n"
        wait_for_end_of_hold(dev)
    assert in_new_pod(member, "early", [sys.executable, "-c", program]) == "refreshing\n"
    assert in_new_pod(member, "late", [sys.executable, "-c", program]) == "skipped\n"
    assert len(records(dev)) == 1


def test_the_cronjob_runs_each_scheduled_minute_once(
    member: Member, tmp_path: pathlib.Path, dev: DevServer
) -> None:
    account, cronjob = yaml.safe_load_all(
        file_of("docs/guides/cronjobs.md", "Annotate the CronJob")
    )
    ((_, _, annotations),) = blocks(EXEC, "Run a CronJob under a key")
    pod = cronjob["spec"]["jobTemplate"]["spec"]["template"]
    pod["metadata"]["annotations"] = yaml.safe_load(annotations)
    pod["spec"]["containers"][0]["command"] = ["sh", "-c", 'echo "run $TENURE_RUN_ID"']
    (tmp_path / "job.yaml").write_text(yaml.safe_dump_all([account, cronjob]))
    injected = run("inject", "--image=tenure", tmp_path / "job.yaml")
    assert injected.returncode == 0, injected.stderr
    (job,) = (one for one in yaml.safe_load_all(injected.stdout) if one["kind"] == "CronJob")
    (app,) = job["spec"]["jobTemplate"]["spec"]["template"]["spec"]["containers"]
    assert "JOB_NAME" in [variable["name"] for variable in app["env"]]
    command = [str(BINARY), *app["command"][1:], *app.get("args", [])]
    said = [
        in_new_pod(member, f"pod{number}", command, JOB_NAME=f"report-{minute}", PATH="/bin")
        for number, minute in enumerate([29000000, 29000000, 29000010])
    ]
    assert said == ["run report-29000000\n", "", "run report-29000010\n"]
    assert records(dev) == records(dev, "runs")


def test_the_second_run_of_an_id_does_nothing(tmp_path: pathlib.Path, started: list[Any]) -> None:
    terminal = Terminal(tmp_path, started)
    terminal.start(*commands(GUIDE, "Start a sidecar"))
    eventually((tmp_path / "tenure/control.sock").exists)
    output = terminal.follow(GUIDE, "Run work once")
    assert output.count("sending") == 1 and "is recorded as done" in output


def test_a_command_runs_under_a_lock(tmp_path: pathlib.Path, started: list[Any]) -> None:
    terminal = Terminal(tmp_path, started)
    terminal.start(*commands(GUIDE, "Start a sidecar"))
    eventually((tmp_path / "tenure/control.sock").exists)
    output = terminal.follow(GUIDE, "Run a command under a lock")
    assert re.search(r"^export:123 under generation \d+$", output, re.MULTILINE)


def test_two_python_programs_take_turns(tmp_path: pathlib.Path, started: list[Any]) -> None:
    terminal = Terminal(tmp_path, started)
    terminal.environment["PYTHONPATH"] = str(ROOT / "clients/python/src")
    terminal.start(*commands(GUIDE, "Start a sidecar"))
    eventually((tmp_path / "tenure/control.sock").exists)
    output = terminal.follow(GUIDE, "Take a lock from Python")
    turns = re.match(r"start under generation (\d+)\nend\n" * 2, output)
    assert turns and int(turns[1]) < int(turns[2]), output


def test_the_programs_container_gets_the_control_socket(
    tmp_path: pathlib.Path, started: list[Any]
) -> None:
    terminal = Terminal(tmp_path, started)
    terminal.create_files(GUIDE, "Deploy the program")
    (script,) = commands(GUIDE, "Deploy the program")
    terminal.run(script.replace("| kubectl apply -f -", "> injected.yaml"))
    injected = yaml.safe_load_all((tmp_path / "injected.yaml").read_text())
    (deployment,) = (one for one in injected if one["kind"] == "Deployment")
    (app,) = deployment["spec"]["template"]["spec"]["containers"]
    assert "/run/tenure-control" in [mount["mountPath"] for mount in app["volumeMounts"]]


def test_the_deployment_runs_every_shard_with_the_stated_role(
    member: Member, tmp_path: pathlib.Path, started: list[Any]
) -> None:
    heading = "Run a command for each shard"
    terminal = Terminal(tmp_path, started)
    terminal.create_files(SHARDS, heading)
    (script,) = commands(SHARDS, heading)
    terminal.run(script.replace("| kubectl apply -f -", "> injected.yaml"))
    injected = yaml.safe_load_all((tmp_path / "injected.yaml").read_text())
    objects = {one["kind"]: one for one in injected}
    (rule,) = objects["Role"]["rules"]
    assert "resourceNames" not in rule
    assert set(rule["verbs"]) == {"get", "list", "watch", "create", "update", "delete"}

    (app,) = objects["Deployment"]["spec"]["template"]["spec"]["containers"]
    terminal.environment["TENURE_CONTROL_SOCKET"] = member("pod").control_socket
    command = shlex.join(["tenure", *app["command"][1:]])
    workers = terminal.start(command.replace("/run/tenure-probe", str(tmp_path)))
    eventually(lambda: all(f"shard {number} of 8\n" in workers.stdout for number in range(8)))
    workers.terminate()
    assert workers.wait() == 0, workers.stderr
