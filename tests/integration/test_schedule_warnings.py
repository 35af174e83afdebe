"""A schedule that probably is a mistake starts, with a warning."""

import pathlib
from typing import Any

import pytest
from tests.harness.job_pods import JobPod
from tests.harness.waiting import eventually


@pytest.fixture
def pod(tmp_path: pathlib.Path, started: list[Any], dev: Any) -> JobPod:
    return JobPod(tmp_path, started, "a", f"--kubeconfig={dev.kubeconfig}", "--group=shop")


def warnings(job: Any) -> str:
    eventually(lambda: "fires next" in job.stderr, what=lambda: job.stderr)
    return "\n".join(line for line in job.stderr.splitlines() if "warning: job" in line)


def test_exec_warns_of_steps_day_fields_and_tz(pod: JobPod) -> None:
    def said(expression: str, tz: str = "", *flags: str) -> str:
        return warnings(pod.schedule(expression, expression, ":", *flags, environment={"TZ": tz}))

    assert "only hour 0; " in said("0 */48 * * *")
    assert "'@every 90m'" in said("*/90 * * * *")
    assert "@every" not in said("0 0 1 */18 *").split("only month 1")[1]
    assert "either one" in said("0 9 L * FRI")
    assert "--time-zone=Europe/Oslo," in said("@daily", ":Europe/Oslo")
    assert "--time-zone=ZONE," in said("@daily", "CET-1CEST")
    assert said("@daily", "Europe/Oslo", "--time-zone=UTC") == said("*/60 * * * *", "UTC") == ""


def test_the_sidecar_warns_for_any_caller(pod: JobPod) -> None:
    pod.schedule("bill", "*/90 9 1-7 * MON")
    eventually(lambda: "exceeds its field" in pod.log and "either one" in pod.log)


def test_exec_warns_while_a_different_command_has_its_key(pod: JobPod) -> None:
    def start(key: str, script: str) -> Any:
        return pod.schedule(key, "@every 24h", script)

    jobs = [start("bill", ": bill"), start("bill", ": bill"), start("mail", ": mail")]
    assert [warnings(job) for job in jobs] == ["", "", ""]
    for script in (": mail", ": bill"):
        jobs.append(start("bill", script))
        assert "a different command on the same key" in warnings(jobs[-1])
    for job in jobs:
        job.terminate()
        assert job.wait() == 0
    assert warnings(start("bill", ": new")) == ""


def test_an_embedded_sidecar_is_not_taken_for_another_command(process: Any, tmp_path: Any) -> None:
    place = {"XDG_RUNTIME_DIR": str(tmp_path)}
    flags = "--embedded", "--group=shop", "--no-status-tcp", "--no-probe"
    sidecar = process("embedded", "run", *flags, environment=place)
    eventually(lambda: "Acquired lease" in sidecar.stderr)
    words = "exec", "--lock=bill", "--schedule=@every 24h", "--", "true"
    assert warnings(process("bill", *words, environment=place)) == ""
