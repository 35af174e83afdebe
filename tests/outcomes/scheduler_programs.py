"""Installs each scheduler, and builds its program in schedulers/.

A program reads PERIOD, and writes to the file LEDGER as POD. Its job takes JOB_SECONDS, and
longer while the file PIN exists.
"""

import contextlib
import dataclasses
import os
import pathlib
import re
import shutil
import struct
import sys
from collections.abc import Callable

from tests.harness.free_port import free_port
from tests.harness.guarded_writers import CLIENTS, OFFLINE_GO, call, need
from tests.harness.process import Process
from tests.harness.waiting import eventually

FOLDER = pathlib.Path(__file__).resolve().parent / "schedulers"
SOURCES = {
    "apscheduler": ("python/web.py", "python/invoices.py"),
    "celery": ("python/tasks.py", "python/invoices.py"),
    "node-cron": ("node/scheduler.mjs",),
    "robfig-cron": ("go/main.go",),
    "spring": ("spring/src/main/java/scheduled/Application.java",),
}
PYTHON = sys.executable, "-B"
JAVA = "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData"
REACTOR = """<project><modelVersion>4.0.0</modelVersion>
<groupId>com.example</groupId><artifactId>all</artifactId><version>1</version>
<packaging>pom</packaging><modules><module>java</module><module>spring</module></modules></project>"""

Environment = dict[str, str]


@dataclasses.dataclass(frozen=True)
class Application:
    containers: list[tuple[object, ...]]  # their commands; {pod} stands for the pod's name
    clock: Callable[[int], Environment]  # sets it ahead by so many seconds
    environment: Environment = dataclasses.field(default_factory=dict)
    ups: int = 1  # the `up` rows of a pod that is ready


def tenure_lines(name: str) -> list[str]:
    texts = ((FOLDER / source).read_text(encoding="utf-8") for source in SOURCES[name])
    lines = (line for text in texts for line in text.splitlines())
    return [line for line in lines if re.search("tenure|once_?per", line, re.IGNORECASE)]


def _shifted_clock(folder: pathlib.Path) -> Callable[[int], Environment]:
    library = folder / "wall_clock.so"
    call("gcc", "-shared", "-fPIC", "-O2", "-o", library, FOLDER / "wall_clock.c", folder=folder)
    return lambda seconds: {"LD_PRELOAD": str(library), "CLOCK_OFFSET": str(seconds)}


def _shifted_zone(folder: pathlib.Path) -> Callable[[int], Environment]:
    """Go reads the clock without libc. A time zone that is seconds ahead of UTC makes the
    scheduler fire that much before the tick, while the client sees the true time."""

    def environment(seconds: int) -> Environment:
        # RFC 8536, version 1: no transitions, one local time type, and its name.
        zone = struct.pack(">4s16x6llBB4s", b"TZif", 0, 0, 0, 0, 1, 4, seconds, 0, 0, b"POD")
        path = folder / f"zone{seconds}"
        if not path.exists():
            path.write_bytes(zone)
        return {"TZ": str(path)}

    return environment


def _pip(folder: pathlib.Path, *packages: str) -> Environment:
    call(*PYTHON, "-m", "pip", "install", "--quiet", "--target", folder, *packages,
         folder=folder, seconds=900)  # fmt: skip
    return {"PYTHONPATH": f"{FOLDER}/python:{CLIENTS}/python/src:{folder}"}


def _apscheduler(folder: pathlib.Path, _: contextlib.ExitStack) -> Application:
    environment = _pip(folder, "apscheduler==3.11.4", "gunicorn==27.0.1")
    gunicorn = *PYTHON, "-m", "gunicorn", "--workers=2", "--bind=127.0.0.1:0", "web"
    return Application([gunicorn], _shifted_clock(folder), environment, ups=2)


def _celery(folder: pathlib.Path, cleanup: contextlib.ExitStack) -> Application:
    need("redis-server", what="the test with Celery")
    environment = _pip(folder, "celery==5.7.0", "redis==8.2.1")
    port = free_port()
    flags = "--bind", "127.0.0.1", "--port", port, "--dir", folder, "--save", ""
    redis = Process(folder, "broker", flags, program="redis-server")
    cleanup.callback(redis.stop)
    eventually(lambda: "Ready to accept" in redis.stdout, what=lambda: redis.stdout)
    environment["BROKER"] = f"redis://127.0.0.1:{port}/0"
    celery = *PYTHON, "-m", "celery", "--app=tasks"
    containers = [(*celery, "beat"), (*celery, "worker", "--hostname=celery@{pod}")]
    return Application(containers, _shifted_clock(folder), environment, ups=2)


def _node_cron(folder: pathlib.Path, _: contextlib.ExitStack) -> Application:
    need("node", "npm", what="the test with node-cron")
    call("npm", "install", "--no-audit", "--prefer-offline", "--prefix", folder, "node-cron@4.7.0",
         folder=folder, seconds=900)  # fmt: skip
    shutil.copytree(CLIENTS / "node", folder / "node_modules/tenure")
    program = shutil.copy(FOLDER / "node/scheduler.mjs", folder)
    return Application([("node", program)], _shifted_clock(folder))


def _robfig_cron(folder: pathlib.Path, _: contextlib.ExitStack) -> Application:
    need("go", what="the test with robfig/cron")
    online = {name: value for name, value in OFFLINE_GO.items() if name != "GOPROXY"}
    program = folder / "scheduler"
    call("go", "build", "-o", program, ".", folder=FOLDER / "go", environment=online, seconds=900)
    return Application([(program,)], _shifted_zone(folder))


def _spring(folder: pathlib.Path, _: contextlib.ExitStack) -> Application:
    need("javac", "mvn", what="the test with Spring")
    for module in (CLIENTS / "java", FOLDER / "spring"):
        shutil.copytree(module, folder / module.name, ignore=shutil.ignore_patterns("target"))
    (folder / "pom.xml").write_text(REACTOR, encoding="utf-8")
    version = re.findall("<version>(.*)</", (CLIENTS / "java/pom.xml").read_text("utf-8"))[0]
    user_cache = os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache"
    cache = os.environ.get("TENURE_CACHE") or f"{user_cache}/tenure"
    call(
        "mvn", "-q", "-B", f"-Dmaven.repo.local={cache}/maven", f"-Dtenure.version={version}",
        "compile", "dependency:build-classpath", "-Dmdep.outputFile=class-path",
        folder=folder, environment={"MAVEN_OPTS": " ".join(JAVA)}, seconds=900,
    )  # fmt: skip
    classes = f"{folder}/spring/target/classes:{(folder / 'spring/class-path').read_text('utf-8')}"
    java = "java", *JAVA, "-cp", classes, "scheduled.Application"
    return Application([java], _shifted_clock(folder))


BUILDERS = {
    "apscheduler": _apscheduler, "celery": _celery, "node-cron": _node_cron,
    "robfig-cron": _robfig_cron, "spring": _spring,
}  # fmt: skip
