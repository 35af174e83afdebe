"""Takes a program from its release, unchanged, and builds it with the libraries of any tree."""

import os
import pathlib
import shlex
import shutil

import pytest
from programs import Program
from tests.harness import releases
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
    "import psycopg\n": pathlib.Path("/usr/lib/python3/dist-packages/psycopg"),
    "<pqxx/pqxx>": pathlib.Path("/usr/include/pqxx"),
    "java.sql": JDBC,
}
JAVA = "java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData"


def install(program: Program, libraries: pathlib.Path, folder: pathlib.Path) -> str:
    """Fills the new `folder`. Returns the command that starts a client's program in it, or ""."""
    main = _copy_source(program, libraries, folder)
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
    # The readers of dd7b0af have their library beside them.
    clients = None if program.source.startswith("examples/") else libraries / "clients"
    return shlex.join(map(str, builder(main, code, clients)))


def _copy_source(
    program: Program, libraries: pathlib.Path, folder: pathlib.Path
) -> pathlib.Path | None:
    """Returns the main file of a client's program."""
    if program.quoted:
        shutil.copytree(APPLICATIONS, folder)
        return None
    if "/" not in program.source:
        folder.mkdir()
        return pathlib.Path(shutil.copy(APPLICATIONS / program.source, folder))
    page, _, block = program.source.partition("#")
    source = releases.build(program.release, "source") / page
    if block:
        folder.mkdir()
        name, code = _code_block(source.read_text(encoding="utf-8"), block)
        (folder / name).write_text(code, encoding="utf-8")
        return folder / name
    if source.parent.name == "readers":
        shutil.copytree(libraries / page, folder)
        return pathlib.Path(shutil.copy(next(source.glob("[gG]uarded*")), folder))
    shutil.copytree(source, folder)
    return None


def _code_block(page: str, title: str) -> tuple[str, str]:
    """The file of that name, or else the Python program under that heading."""
    for name, _, code in BLOCK.findall(page):
        if name == title:
            return name, code
    return "main.py", BLOCK.search(page, page.index(f"## {title}\n"))[3]


def _python(main, code, clients):
    return "/usr/bin/python3", main.name  # the pods set PYTHONPATH


def _shell(main, code, clients):
    if clients:
        main.with_name("tenure.sh").symlink_to(clients / "shell/tenure.sh")
    return "sh", main.name


def _node(main, code, clients):
    if "'pg'" in code:
        need("npm", what=main.name)
        main.with_name("package.json").write_text("{}")
        call("npm", "install", "--no-audit", "--prefer-offline", "pg@8.13.1", folder=main.parent)
    if clients:
        shutil.copytree(clients / "node", main.parent / "node_modules/tenure")
    return "node", main.name


def _go(main, code, clients):
    environment = dict(OFFLINE_GO)
    if clients:
        module = "module example.com/application\ngo 1.21\nrequire tenure.dev/tenure v0.0.0\n"
        module += f"replace tenure.dev/tenure => {clients / 'go'}\n"
        if "lib/pq" in code:
            module += "require github.com/lib/pq v1.10.9\n"
            del environment["GOPROXY"]
        main.with_name("go.mod").write_text(module)
    call("go", "build", "-mod=mod", "-o", "main", ".", folder=main.parent, environment=environment)
    return ("./main",)


def _java(main, code, clients):
    packages = ["java", "shedlock"] if "shedlock" in code else ["java"] if clients else []
    jars = shedlock_jars() if "shedlock" in packages else []
    class_path = os.pathsep.join(map(str, [".", JDBC, *jars]))
    sources = [file for name in packages for file in clients.glob(f"{name}/src/main/**/*.java")]
    options = [f"-J{option}" for option in JAVA[1:]]
    call("javac", *options, "-cp", class_path, "-d", ".", main.name, *sources, folder=main.parent)
    return *JAVA, "-cp", class_path, main.stem


def _cpp(main, code, clients):
    sources = [file.name for file in main.parent.glob("*.cc")]
    flags = ["-std=c++17", "-pthread"]
    if clients:
        sources += clients.glob("cpp/src/*.cc")
        flags += ["-I", clients / "cpp/include"]
    # With ccache, only the first program compiles the library, while the others wait.
    compiler = ["flock", clients or ".", "ccache", "g++"] if shutil.which("ccache") else ["g++"]
    objects = [f"{number}.o" for number in range(len(sources))]
    for source, output in zip(sources, objects, strict=True):
        call(*compiler, *flags, "-c", source, "-o", output, folder=main.parent)
    drivers = ["-lpqxx", "-lpq"] if "pqxx" in code else []
    call("g++", "-pthread", "-o", "main", *objects, *drivers, folder=main.parent)
    return ("./main",)
