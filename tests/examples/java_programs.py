"""Builds the programs of java/, and runs Maven without installing into the shared cache."""

import os
from pathlib import Path

from tests.harness.client_readme import Page
from tests.harness.guarded_writers import CLIENTS, JAVAC, QUICK_START, call, need

PROGRAMS = Path(__file__).resolve().parent / "java"
JAVA = "java", *QUICK_START
BUILDING = 900  # seconds


def maven_environment(folder: Path) -> dict[str, str]:
    """Maven's local repository is then `folder`/repository. It shares downloads with the cache."""
    need("javac", "mvn", what="the Maven build")
    user_cache = os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache"
    cache = Path(os.environ.get("TENURE_CACHE") or f"{user_cache}/tenure") / "maven"
    repository = folder / "repository"
    repository.mkdir()
    cached = {path.name for path in cache.glob("*") if path.is_dir()}
    for name in (cached | {"com", "io", "net", "org"}) - {"dev"}:
        (cache / name).mkdir(parents=True, exist_ok=True)
        (repository / name).symlink_to(cache / name)
    return {"MAVEN_OPTS": " ".join((f"-Dmaven.repo.local={repository}", *QUICK_START))}


def libraries(folder: Path, project: Path = PROGRAMS) -> str:
    """The class path of the dependencies in the project's pom.xml."""
    call(
        "mvn", "-q", "-B", "-f", project / "pom.xml",
        "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:build-classpath",
        f"-Dmdep.outputFile={folder / 'class-path'}",
        folder=folder, environment=maven_environment(folder), seconds=BUILDING,
    )  # fmt: skip
    return (folder / "class-path").read_text(encoding="utf-8")


def compiled(folder: Path, *programs: Path, jars: str = "") -> str:
    """The class path of the client, the programs and `jars`."""
    need("javac", "java", what="the client for java")
    class_path = os.pathsep.join(filter(None, (str(folder / "classes"), jars)))
    call(
        *JAVAC, "-cp", class_path,
        "-d", folder / "classes", *programs, *CLIENTS.glob("java/src/main/**/*.java"),
        folder=folder, seconds=BUILDING,
    )  # fmt: skip
    return class_path


def jpa_application(folder: Path, *programs: Path) -> str:
    """The class path of java/jpa, with the README's part of it and the programs."""
    for name, code in Page("java").files_under("With Spring and JPA").items():
        (folder / name).write_text(code, encoding="utf-8")
    sources = *folder.glob("*.java"), *PROGRAMS.glob("jpa/*.java"), *programs
    return compiled(folder, *sources, jars=libraries(folder, PROGRAMS / "jpa"))
