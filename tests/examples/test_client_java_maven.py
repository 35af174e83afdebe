"""clients/java: one Maven command installs it, and examples/spring-scheduled builds and runs."""

import shutil
import signal
from pathlib import Path
from typing import Any

import client_packages
import maven_installer
import pytest
import version
from java_programs import BUILDING, QUICK_START, maven_environment
from tests.harness import manual
from tests.harness.client_readme import Page
from tests.harness.guarded_writers import CLIENTS, Writer, call
from tests.harness.waiting import eventually

pytestmark = [pytest.mark.thorough, pytest.mark.xdist_group("java_maven")]

VERSION = version.current()
STEMS = f"tenure-{VERSION}", f"tenure-shedlock-{VERSION}"
EXAMPLE = "examples/spring-scheduled"


def run_maven(script: str, folder: Path, root: Path) -> set[str]:
    """The names of Tenure's files that the script installs into a new repository in `root`."""
    call("sh", "-ec", script, folder=folder, environment=maven_environment(root), seconds=BUILDING)
    return {path.name for path in root.glob("repository/dev/tenure/*/*/tenure-*")}


def files(*suffixes: str) -> set[str]:
    return {stem + suffix for stem in STEMS for suffix in suffixes}


def check_out(root: Path) -> None:
    for name in ("clients/java", "clients/shedlock", EXAMPLE):
        shutil.copytree(CLIENTS.parent / name, root / name, ignore=shutil.ignore_patterns("target"))
    shutil.copy(CLIENTS / "pom.xml", root / "clients")


@pytest.fixture(scope="module")
def release(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("release files")
    try:
        packages = client_packages.java_package(VERSION) | client_packages.shedlock_package(VERSION)
    except client_packages.MissingToolchain as missing:
        pytest.skip(f"THE JAVA PACKAGES WERE NOT INSTALLED: no {missing}")
    for name, content in (packages | maven_installer.package(VERSION)).items():
        (folder / name).write_bytes(content)
    return folder


def test_one_command_installs_both_release_packages(release: Path, tmp_path: Path) -> None:
    _, command = Page("shedlock").block_under("Install")
    assert run_maven(command, release, tmp_path) == files(".jar", ".pom", "-sources.jar")


def test_the_spring_example_bills_each_tick_once_through_a_killed_replica(
    member: Any, tmp_path: Path, started: list[Any]
) -> None:
    check_out(tmp_path)
    folder, page, run = tmp_path / EXAMPLE, "examples/README.md", "java -jar target/billing.jar"
    (build,) = manual.commands(page, "Scheduled job in Spring Boot")
    assert run_maven(build, folder, tmp_path) == files(".jar", ".pom")
    assert f"`{run}`" in (manual.ROOT / page).read_text(encoding="utf-8")

    def start(name: str) -> Writer:
        environment = {
            "TENURE_CONTROL_SOCKET": member(name).control_socket,
            "JAVA_TOOL_OPTIONS": " ".join(QUICK_START),
        }
        script = f"exec >{name}.log; exec {run}"
        started.append(made := Writer(["sh", "-c", script], folder, environment))
        return made

    def lines(name: str, word: str) -> list[str]:
        text = "".join(log.read_text(encoding="utf-8") for log in folder.glob(f"{name}.log"))
        return [line for line in text.splitlines() if line.startswith(word)]

    first, _ = start("one"), start("two")
    eventually(lambda: len(lines("*", "skipped")) >= 2, 600, "two skips", pause=0.2)
    # After a skip the tick is recorded, so the kill cannot fall between the work and its record.
    first.signal(signal.SIGKILL)
    before = len(lines("two", "billed"))
    eventually(lambda: len(lines("two", "billed")) > before, 120, "a later tick", pause=0.2)
    billed = lines("*", "billed")
    assert len(billed) == len(set(billed)) >= 3
