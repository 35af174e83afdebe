"""The manual's recipes for scheduled work, on the real frameworks and through a rollout."""

import pathlib
import re
import shlex
import shutil
import time

import pytest
import yaml
from replicas import replicas  # noqa: F401
from tests.harness import manual, store_server
from tests.harness.guarded_writers import need

# ruff: noqa: F811

GUIDE, PYTHON = "docs/guides/schedule-a-job.md", "clients/python/README.md"
DAEMONS = "Run a crontab or a framework's scheduler"
SCRIPT = """#!/bin/sh
echo "$POD began" >> events
until [ -e finish ]; do sleep 0.1; done
echo "$POD ended" >> events
"""
FUNCTION = """
import os, time

def note(event):
    with open("events", "a") as events:
        events.write(f"{os.environ['POD']} {event}\\n")

def work(*_):
    note("began")
    while not os.path.exists("finish"):
        time.sleep(0.1)
    note("ended")
"""
DJANGO_TASKS = """
from django.db import connection

def clean_up(run):
    with connection.cursor() as sql:
        sql.execute("SELECT 1")
    run.complete()

def bill(run):
    work()
    clean_up(run)
"""


def on_request(text):
    """Moves nightly firings to a leap day, so that the test's time of day does not matter."""
    return re.sub(r"(\d+ \d) \* \* \*", r"\1 29 2 *", text)


def create(replicas, heading):
    replicas.create_files(PYTHON, heading)
    name, _, text = manual.blocks(PYTHON, heading)[0]
    replicas.write(name, on_request(text))


def injected(replicas, heading, without=(), command=None):
    """The command that `tenure inject` makes of the guide's manifest with a recipe's changes."""
    manifest = manual.blocks(GUIDE, "Run a script in three replicas")[0][2]
    account, deployment = yaml.safe_load_all(on_request(manifest))
    changes, fields = (yaml.safe_load(text) for _, _, text in manual.blocks(GUIDE, heading))
    pod = deployment["spec"]["template"]
    pod["spec"]["containers"][0]["command"] = command or fields["command"]
    pod["metadata"]["annotations"] |= changes
    for name in without:
        del pod["metadata"]["annotations"][f"tenure.dev/{name}"]
    replicas.write("in.yaml", yaml.safe_dump_all([account, deployment]))
    assert "warning" not in replicas.run("tenure inject --image tenure:0.4.0 in.yaml > out.yaml")
    objects = yaml.safe_load_all((replicas.folder / "out.yaml").read_text())
    (deployment,) = [each for each in objects if each["kind"] == "Deployment"]
    (container,) = deployment["spec"]["template"]["spec"]["containers"]
    given = [v for v in container["env"] if "value" in v and "SOCKET" not in v["name"]]
    variables = [f"{v['name']}={v['value']}" for v in given]
    return shlex.join(["env", *variables, "tenure", *container["command"][1:]])


def daemon_pods(replicas, command=None):
    """Returns a function that adds a pod of the recipe for daemons, by its name."""
    line = injected(replicas, DAEMONS, ["group", "exec-flags", "schedule", "time-zone"], command)
    notes = yaml.safe_load(manual.blocks(GUIDE, DAEMONS)[0][2])
    flags = "--lease", notes["tenure.dev/lease"], "--absent-lease=take"

    def add(name):
        own = line.replace("/run/tenure-probe", str(replicas.folder / name))
        return replicas.add(name, own, *flags, environment={"POD_TEMPLATE_HASH": "6d5f7c9b8"})

    return add


def finish_later(replicas):
    time.sleep(2)  # a recipe that does not work has given up its key by now
    replicas.write("finish", "")


def check_rollout(replicas, old, command, key):
    """The old pod finishes its firing after SIGTERM, and the new one does only the next."""
    replicas.fire(key, 1)
    replicas.wait_for_event("old began")
    replicas.add("new", command)
    assert old.delete(lambda: finish_later(replicas)) == 0
    assert replicas.outcomes(key, 1) == ["succeeded"]
    replicas.fire(key, 2)
    assert replicas.outcomes(key, 2) == ["succeeded"] * 2
    assert replicas.events() == ["old began", "old ended", "new began", "new ended"]


@pytest.mark.parametrize("shell", ["dash", "bash"])
def test_a_script_finishes_during_a_rollout(replicas, shell):
    """Bash replaces itself with its last command. Like Node, this one resets SIGTERM."""
    (replicas.folder / "bin/sh").symlink_to(shutil.which(shell))
    replicas.write("bill", SCRIPT.replace("/bin/sh", "/usr/bin/env -S --default-signal=TERM sh"))
    command = injected(replicas, "Let a script finish during a rollout")
    check_rollout(replicas, replicas.add("old", command), command, "billing")


@pytest.fixture
def report(replicas):
    create(replicas, "Synchronous work")
    replicas.write("reports.py", FUNCTION + "write_report = work")
    return "python3 report_asyncio.py"


def test_a_thread_of_asyncio_finishes_during_a_rollout(replicas, report):
    check_rollout(replicas, replicas.add("old", report), report, "report")


@pytest.mark.thorough
def test_a_thread_of_asyncio_runs_alone_through_an_outage(replicas, report, dev):
    one = replicas.add("one", report)
    replicas.fire("report", 1)
    replicas.wait_for_event("one began")
    replicas.add("two", report)
    dev.fault("fail", status=503)
    replicas.wait_for(lambda: "has lost" in one.program.stderr)
    time.sleep(4)
    dev.heal()
    time.sleep(45)  # longer than the pause before a resume
    replicas.write("finish", "")
    assert replicas.outcomes("report", 1) == ["succeeded"]
    assert replicas.events() == ["one began", "one ended"]


@pytest.mark.parametrize("max_age", [0, pytest.param(None, marks=pytest.mark.thorough)])
def test_django_outlasts_database_restarts_and_a_rollout(replicas, max_age):
    pytest.importorskip("django")
    from tests.harness.postgresql_server import PostgresqlServer

    replicas.run("python3 -m django startproject project .")
    create(replicas, heading := "Django and other web servers")
    replicas.write("shop/tasks.py", FUNCTION + DJANGO_TASKS)
    (command,) = manual.commands(PYTHON, heading)
    with store_server.running(PostgresqlServer) as server:
        database = {
            "ENGINE": "django.db.backends.postgresql", "HOST": "127.0.0.1", "PORT": server.port,
            "NAME": "postgres", "USER": "postgres", "CONN_MAX_AGE": max_age,
        }  # fmt: skip
        with open(replicas.folder / "project/settings.py", "a") as settings:
            settings.write(f"INSTALLED_APPS += ['shop']\nDATABASES['default'] = {database}\n")
        old = replicas.add("old", command)
        for day in 1, 2, 3:
            replicas.fire("clean-up", day)
            assert replicas.outcomes("clean-up", day) == ["succeeded"] * day
            server.stop()
            server.start()
        check_rollout(replicas, old, command, "billing")
    assert "SetupError" in replicas.run(f"TENURE_CONTROL_SOCKET=missing/socket {command}", code=1)


@pytest.mark.thorough
def test_a_hung_function_frees_its_key_before_and_after_a_rollout(replicas):
    ((_, _, call),) = manual.blocks(GUIDE, "Free the key of a hung job")
    call = call.replace("0 2 * * *", "@every 2s").replace("30m", "3s")
    replicas.write("bill.py", f"{FUNCTION}import tenure\nbill = work\n{call}")
    old = replicas.add("old", "python3 bill.py")
    replicas.wait_for_event("old began")
    replicas.add("new", "python3 bill.py")
    replicas.wait_for_event("new began")
    assert old.program.running
    replicas.add("newer", "python3 bill.py")
    old.delete()
    replicas.wait_for_event("newer began")
    assert replicas.events() == ["old began", "new began", "newer began"]


@pytest.mark.thorough
def test_a_hung_command_is_logged_with_the_setting_that_ends_it(replicas):
    replicas.write("bill", SCRIPT)
    command = "tenure exec --lock billing --schedule '@every 2s' {} -- ./bill"
    old = replicas.add("old", command.format(""))
    replicas.wait_for(lambda: "set --max-runtime" in old.program.stderr)
    replicas.add("new", command.format("--max-runtime 3s"))
    old.delete()
    replicas.wait_for_event("new began", 2)
    assert old.program.stderr.count("set --max-runtime") == 1


@pytest.mark.thorough
def test_a_crontab_runs_in_one_pod_at_a_time(replicas):
    from tests.harness.guarded_database import find_tool

    (replicas.folder / "bin/supercronic").symlink_to(find_tool("supercronic"))
    replicas.write("bill", SCRIPT)
    each_second = "* * * * * * *"
    replicas.write("crontab", f"{each_second} ./bill\n{each_second} echo $POD tick >> events\n")
    assert "`command: [supercronic, ./crontab]`" in (manual.ROOT / GUIDE).read_text()
    add = daemon_pods(replicas, ["supercronic", "./crontab"])
    old = add("old")
    replicas.wait_for_event("old began")
    add("new")
    replicas.wait_for_event("old tick", replicas.events().count("old tick") + 3)
    old.delete(lambda: finish_later(replicas))
    replicas.wait_for_event("new ended")
    replicas.wait_for_event("new tick")
    pods = [event.split()[0] for event in replicas.events()]
    assert "old ended" in replicas.events() and "old" not in pods[pods.index("new") :]


@pytest.mark.thorough
def test_laravel_runs_each_minute_beside_a_slow_task_and_after_a_rollout(replicas):
    need("php", what="the recipe for Laravel")
    shutil.copytree(pathlib.Path(__file__).parent / "laravel", replicas.folder, dirs_exist_ok=True)
    replicas.run("mkdir -p bootstrap/cache; php artisan schedule:list")
    add = daemon_pods(replicas)
    old = add("old")
    replicas.wait_for_event("old done")
    add("new")
    replicas.wait_for_event("old done", 2)
    mutexes = replicas.folder / "storage"
    replicas.wait_for(lambda: not any(mutexes.glob("??/??/*")))
    old.delete()
    replicas.wait_for_event("new done")
    assert replicas.events() == ["old done", "old done", "new done"]
