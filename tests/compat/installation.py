"""Takes a program from the last release, and builds it with the libraries of any tree.

The database drivers stay at the versions that the release was tested with.
"""

import os
import pathlib
import re
import shlex
import shutil
import sys

import pytest
from breaks import upgraded
from instant_schedulers import GO_MODULE, add_scheduler
from programs import Program
from tests.harness import binaries, releases
from tests.harness.client_readme import BLOCK
from tests.harness.guarded_writers import NEEDS, OFFLINE_GO, call, need
from tests.harness.shedlock_jars import shedlock_jars

APPLICATIONS = releases.COMPAT / "applications"
LANGUAGES = {
    ".py": "python", ".mjs": "node", ".cjs": "node", ".go": "go", ".java": "java", ".cc": "cpp",
    ".sh": "shell",
}  # fmt: skip
JDBC = pathlib.Path("/usr/share/java/postgresql.jar")
# What a program's text names, and the file that shows it to be installed.
DRIVERS = {
    "<pqxx/pqxx>": pathlib.Path("/usr/include/pqxx"),
    "java.sql": JDBC,
}
JAVA = "java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData"


def install(program: Program, libraries: pathlib.Path, folder: pathlib.Path) -> str:
    """Fills the new `folder`. Returns the command that starts a client's program in it, or ""."""
    main = _copy_source(program, libraries, folder)
    for file in folder.iterdir():
        if file.suffix in LANGUAGES:
            file.write_text(upgraded(program.name, file.read_text("utf-8")), encoding="utf-8")
    if (folder / "pom.xml").exists():
        return shlex.join(_spring_boot(folder, libraries / "clients"))
    if not main:
        return ""
    language, code = LANGUAGES[main.suffix], main.read_text(encoding="utf-8")
    need(*NEEDS[language], what=str(program))
    for name, path in DRIVERS.items():
        if name in code and not path.exists():
            pytest.skip(f"{program} DID NOT RUN: no {path}; see tools/install_packages.sh clients")
    builder = {
        "python": _python, "node": _node, "go": _go, "java": _java, "cpp": _cpp, "shell": _shell,
    }[language]  # fmt: skip
    return shlex.join(map(str, builder(main, code, libraries / "clients")))


def _copy_source(
    program: Program, libraries: pathlib.Path, folder: pathlib.Path
) -> pathlib.Path | None:
    """Returns the main file of a client's program."""
    if program.quoted:
        shutil.copytree(APPLICATIONS, folder)
        return None
    if (APPLICATIONS / program.source).is_file():
        folder.mkdir()
        source = APPLICATIONS / program.source  # .txt: `go vet` refuses C++ beside Go
        return pathlib.Path(shutil.copy(source, folder / source.name.removesuffix(".txt")))
    page, _, block = program.source.partition("#")
    source = releases.build("source") / page
    if block:
        folder.mkdir()
        blocks = {name: code for name, _, code in BLOCK.findall(source.read_text(encoding="utf-8"))}
        for title in (*program.imports, block):
            (folder / title).write_text(blocks[title], encoding="utf-8")
        return folder / block
    shutil.copytree(source, folder)
    return None


def _python(main, code, clients):
    return sys.executable, main.name  # the pods set PYTHONPATH


def _shell(main, code, clients):
    main.with_name("tenure.sh").symlink_to(clients / "shell/tenure.sh")
    return "sh", main.name


def _node(main, code, clients):
    orm = ["sequelize@6.37.8"] if "'sequelize'" in code else []
    if "'pg'" in code or orm:
        need("npm", what=main.name)
        main.with_name("package.json").write_text("{}")
        packages = "pg@8.13.1", *orm
        call("npm", "install", "--no-audit", "--prefer-offline", *packages, folder=main.parent)
    shutil.copytree(clients / "node", main.parent / "node_modules/tenure")
    if "node-cron" in code:
        add_scheduler("node-cron", main.parent)
    return "node", main.name


def _go(main, code, clients):
    environment = dict(OFFLINE_GO)
    module = "module example.com/application\ngo 1.27\nrequire tenure.dev/tenure v0.0.0\n"
    module += f"replace tenure.dev/tenure => {clients / 'go'}\n"
    if "lib/pq" in code:
        module += "require github.com/lib/pq v1.10.9\n"
        del environment["GOPROXY"]
    if GO_MODULE in code:
        add_scheduler(GO_MODULE, main.parent)
        module += f"require {GO_MODULE} v3.0.1\nreplace {GO_MODULE} => ./cron\n"
    main.with_name("go.mod").write_text(module)
    call("go", "build", "-mod=mod", "-o", "main", ".", folder=main.parent, environment=environment)
    return ("./main",)


def _java(main, code, clients):
    packages = ["java", "shedlock"] if "shedlock" in code else ["java"]
    jars = shedlock_jars() if "shedlock" in packages else []
    class_path = os.pathsep.join(map(str, [".", JDBC, *jars]))
    sources = [file for name in packages for file in clients.glob(f"{name}/src/main/**/*.java")]
    options = [f"-J{option}" for option in JAVA[1:]]
    call("javac", *options, "-cp", class_path, "-d", ".", main.name, *sources, folder=main.parent)
    return *JAVA, "-cp", class_path, main.stem


def _spring_boot(folder: pathlib.Path, clients: pathlib.Path) -> tuple[str, ...]:
    """One Maven build of the client and the example, so that no client enters the shared cache."""
    need("javac", "mvn", what="the example with Spring")
    shutil.copytree(clients / "java", folder / "client", ignore=shutil.ignore_patterns("target"))
    version = re.findall("<version>(.*)</", (folder / "client/pom.xml").read_text("utf-8"))[0]
    (folder / "both.xml").write_text(
        "<project><modelVersion>4.0.0</modelVersion><groupId>test</groupId>"
        "<artifactId>both</artifactId><version>1</version><packaging>pom</packaging>"
        "<modules><module>client</module><module>pom.xml</module></modules></project>"
    )
    call(
        "mvn", "-q", "-B", "-f", "both.xml", f"-Dmaven.repo.local={binaries.cache_root()}/maven",
        f"-Dtenure.version={version}", "package",
        folder=folder, environment={"MAVEN_OPTS": " ".join(JAVA[1:])}, seconds=900,
    )  # fmt: skip
    return *JAVA, "-jar", str(next(folder.glob("target/*.jar")))


def _cpp(main, code, clients):
    sources = [main.name, *clients.glob("cpp/src/*.cc")]
    flags = ["-std=c++23", "-pthread", "-I", clients / "cpp/include"]
    # With ccache, only the first program compiles the library, while the others wait.
    compiler = ["flock", clients, "ccache", "g++"] if shutil.which("ccache") else ["g++"]
    objects = [f"{number}.o" for number in range(len(sources))]
    for source, output in zip(sources, objects, strict=True):
        call(*compiler, *flags, "-c", source, "-o", output, folder=main.parent)
    drivers = ["-lpqxx", "-lpq"] if "pqxx" in code else []
    call("g++", "-pthread", "-o", "main", *objects, *drivers, folder=main.parent)
    return ("./main",)
