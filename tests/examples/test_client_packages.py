"""clients/*/README.md, as it is written: the package is installed into a fresh place by
the language's own command, and the program of "Try it" runs until the lease is taken."""

import os
import pathlib
import re
import shutil
import subprocess

import pytest
from guarded_writers import (
    CLIENTS, LANGUAGES, NEEDS, OFFLINE_GO, Writer, call, need, path,
)

pytestmark = pytest.mark.thorough

INSTALLER = {"python": "pip", "node": "npm", "java": "mvn"}
CACHE = pathlib.Path(
    os.environ.get("TENURE_CACHE")
    or pathlib.Path(os.environ.get("XDG_CACHE_HOME") or "~/.cache") / "tenure"
).expanduser()
# What an installer says that cannot reach its registry.
OUT_OF_REACH = re.compile(
    r"No matching distribution found|Could not transfer|Unknown host|ENOTFOUND"
    r"|offline mode|Could not resolve host|Temporary failure in name resolution"
)
BLOCK = re.compile(r"(?:^`(\S+)`:\n\n)?^```(\w+)\n(.*?)^```$", re.MULTILINE | re.DOTALL)


class Page:
    """What a README tells to type and to write."""

    def __init__(self, language):
        text = (CLIENTS / language / "README.md").read_text(encoding="utf-8")
        blocks = BLOCK.findall(text)
        commands = [code for name, kind, code in blocks if kind == "sh" and not name]
        self.install, self.run = commands[0], commands[-1]
        self.files = {name: code for name, _, code in blocks if name}


@pytest.fixture(params=LANGUAGES)
def language(request):
    return request.param


@pytest.fixture
def environment(language, tmp_path):
    """For the installers: what they fetch once is kept, outside the tree."""
    made = {
        "HOME": os.environ.get("HOME", str(tmp_path)), "PATH": path(), **OFFLINE_GO,
        "MAVEN_OPTS": f"-Dmaven.repo.local={CACHE / 'maven'}"
        " -XX:TieredStopAtLevel=1 -XX:+UseSerialGC",  # a third of the time
        "PIP_DISABLE_PIP_VERSION_CHECK": "1", "PIP_RETRIES": "0",
    }
    if language == "go":
        made["GOPROXY"] = "http://127.0.0.1:9"  # "off" would hide that a proxy is asked
    if language == "python":
        fresh = tmp_path / "venv"
        call("python3", "-m", "venv", "--without-pip", fresh, folder=tmp_path)
        made["PIP_PYTHON"] = str(fresh)  # where `pip install` installs
        made["PATH"] = f"{fresh / 'bin'}{os.pathsep}{made['PATH']}"
    return made


def install(language, command, folder, environment):
    done = subprocess.run(
        ["sh", "-ec", command], cwd=folder, stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT, text=True, check=False, timeout=300,
        env={**os.environ, **environment},
    )
    if done.returncode and OUT_OF_REACH.search(done.stdout):
        pytest.skip(f"THE PACKAGE FOR {language.upper()} WAS NOT INSTALLED: "
                    "its registry is out of reach")
    assert done.returncode == 0, done.stdout


def test_the_readme_installs_and_its_program_sees_a_term_begin_and_end(
    language, environment, tmp_path, sidecar, started
):
    need(INSTALLER.get(language, "sh"), *NEEDS[language],
         what=f"the package for {language}")
    page = Page(language)
    folder = tmp_path / "application"
    shutil.copytree(CLIENTS / language, folder / "clients" / language)
    if language == "go":
        (folder / "go.mod").write_text("module example.com/billing\n\ngo 1.21\n")
    install(language, page.install, folder, environment)
    for name, code in page.files.items():
        (folder / name).write_text(code, encoding="utf-8")

    holder = sidecar("holder", "--lease", "billing", "--absent-lease", "take")
    program = Writer(["sh", "-ec", page.run], folder,
                     {**environment, "TENURE_SOCKET": holder.status_socket})
    started.append(program)
    generation = int(program.hear_until("held, generation ").split()[-1])
    assert holder.generation() == generation
    assert holder.control("release", generation).status == 200
    program.hear_until("lost: ")
    assert holder.get(f"/v1/check?generation={generation}").status == 409


def test_every_package_has_the_version_of_tenure():
    def version(pattern, file):
        text = (CLIENTS / file).read_text(encoding="utf-8")
        return re.search(pattern, text, re.MULTILINE)[1]

    tenure = version(r"^project\(tenure VERSION ([\d.]+)", "../CMakeLists.txt")
    assert {
        version(r'^version = "(.+)"$', "python/pyproject.toml"),
        version(r'^  "version": "(.+)",$', "node/package.json"),
        version(r"^  <version>(.+)</version>$", "java/pom.xml"),
        version(r"^  <version>(.+)</version>$", "java/README.md"),
        version(r"^project\(tenure_client VERSION ([\d.]+)", "cpp/CMakeLists.txt"),
    } == {tenure}
