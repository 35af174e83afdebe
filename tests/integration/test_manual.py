"""The manual's commands that need neither a cluster nor a database."""

import re

import pytest
import yaml
from tests.harness import front_page
from tests.harness.manual import BLOCK, ROOT, Terminal, blocks, commands, shown
from tests.harness.waiting import eventually

TUTORIAL = "docs/getting-started.md"
MAINTENANCE = "docs/operations/maintenance.md"
TIMINGS = "docs/guides/lease-timings.md"


@pytest.fixture
def terminal(tmp_path, started):
    return Terminal(tmp_path, started)


@pytest.mark.quick
def test_the_tutorial_holds_a_lease_and_runs_a_job_once(terminal):
    terminal.start(*commands(TUTORIAL, "Hold a lease"))
    status = terminal.follow(TUTORIAL, "Read the fencing token")
    generation = re.search(r"held, generation (\d+)", status)[1]
    assert generation in status.splitlines()
    output = terminal.follow(TUTORIAL, "Run a command under the lease")
    assert f"working under generation {generation}\n" in output
    output = terminal.follow(TUTORIAL, "Run a job once")
    assert output.count("sending invoices") == 1
    assert shown(TUTORIAL, "Run a job once")[1] in output
    assert re.search(r"^billing:2026-11-29 .* done", output, re.MULTILINE)


@pytest.mark.thorough
def test_the_tutorials_drill_fails_only_without_the_fence(terminal):
    unfenced, fenced = commands(TUTORIAL, "See why the token matters")
    terminal.run(unfenced, code=1)
    terminal.run(fenced)


@pytest.mark.thorough
def test_the_drill_draws_its_timeline(terminal):
    terminal.follow("docs/guides/test-your-store.md", "Test your store")
    assert "<svg" in (terminal.folder / "drill.html").read_text()


@pytest.mark.quick
def test_the_readmes_first_screen_and_its_cronjob_agree_with_the_guide():
    ((_, _, guide),) = blocks("docs/guides/cronjobs.md", "Annotate the CronJob")
    assert front_page.MANIFEST == guide
    _, cronjob = yaml.safe_load_all(guide)
    _, _, excerpt = blocks("README.md", "Tenure")[0]
    assert yaml.safe_load(excerpt) == cronjob["spec"]["jobTemplate"]["spec"]["template"]["metadata"]


@pytest.mark.quick
def test_the_readmes_schedule_lock_and_shards_run(terminal):
    programs = {
        "bill": 'echo "billing for $TENURE_SCHEDULED_TIME"',
        "export": 'echo "$TENURE_LOCK $TENURE_GENERATION"',
        "worker": 'echo "$TENURE_SHARD $TENURE_GENERATION"; exec sleep 600',
    }
    for name, text in programs.items():
        (terminal.folder / name).write_text(f"#!/bin/sh\n{text}\n")
        (terminal.folder / name).chmod(0o755)
    schedule, lock, shards = commands("README.md", "Examples")
    sidecar = "tenure run --embedded --group shop"
    assert f"`{sidecar}`" in (ROOT / "README.md").read_text(encoding="utf-8")
    terminal.start(sidecar)
    assert re.search(r"^export:123 \d+$", terminal.run(lock), re.MULTILINE)
    job = terminal.start(schedule.replace("0 2 * * *", "@every 1s"))
    eventually(lambda: "billing for 2" in job.stdout, 60)
    job.terminate()
    job.wait()
    workers = terminal.start(shards)
    begun = re.compile(r"^(\d+) \d+$", re.MULTILINE)
    eventually(lambda: len(set(begun.findall(workers.stdout))) == 64, 60)
    workers.terminate()
    workers.wait()


def test_a_lease_moves_between_two_local_contenders(terminal):
    contenders, move = commands(MAINTENANCE, "Try it without a cluster")
    server, first, second = contenders.splitlines()
    terminal.start(server)
    eventually((terminal.folder / "dev.kubeconfig").exists)
    terminal.start(first)
    eventually(lambda: "held, generation" in terminal.run("tenure status --instance a || :"))
    terminal.start(second)
    eventually(lambda: "held by a" in terminal.run("tenure status --instance b || :"))
    assert "b holds lease demo" in terminal.run(move)


def test_a_command_runs_without_a_lease(terminal):
    output = terminal.follow("docs/reference/exec.md", "Without a lease")
    assert "no lease needed" in output.splitlines()


def test_a_quoted_command_line_gets_a_hint(terminal):
    terminal.start(*commands(TUTORIAL, "Hold a lease"))
    assert "with sh -c" in terminal.run("tenure exec -- 'echo hello'", code=127)


def test_each_guide_has_its_own_service_account():
    """Otherwise the chart's `groups`, set for one guide, would stop the leases of another."""
    pages = {}
    for page in (ROOT / "docs/guides").glob("*.md"):
        for name, _, text in BLOCK.findall(page.read_text(encoding="utf-8")):
            if name and "containers:" in text:
                first = next(yaml.safe_load_all(text))
                account = first["metadata"]["name"]
                assert first["kind"] == "ServiceAccount", page
                assert f"serviceAccountName: {account}\n" in text, page
                assert pages.setdefault(account, page) == page
    assert pages


def test_an_application_reads_the_token_with_curl(terminal, holder):
    terminal.environment["TENURE_SOCKET"] = holder.status_socket
    output = terminal.follow("docs/guides/read-the-generation.md", "Ask before each write")
    assert int(output.split()[0]) == holder.generation()


def test_the_plan_is_the_one_that_the_guide_prints(terminal):
    _, _, printed = blocks(TIMINGS, "Calculate a duration")[1]
    assert printed in terminal.follow(TIMINGS, "Calculate a duration")
    terminal.follow(TIMINGS, "Check existing timings")
