"""clients/*/README.md, as it is written: each way to install puts the client into a fresh
place, and the README's loop then runs until the lease is taken."""

import fcntl
import itertools
import os
import pathlib
import re
import shutil
import subprocess

import pytest
from tests.harness.client_readme import Page
from tests.harness.guarded_writers import (
    CLIENTS,
    LANGUAGES,
    NEEDS,
    OFFLINE_GO,
    Writer,
    call,
    need,
    path,
)

pytestmark = pytest.mark.thorough

BUILDING = 300  # seconds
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
PACKAGE, GIT, CHECKOUT = "package", "git", "checkout"
# Links only if the client is position-independent.
SHARED_LIBRARY = """
add_library(plugin SHARED leader.cc)
target_link_libraries(plugin tenure::client)
"""
APPLICATION = """<project><modelVersion>4.0.0</modelVersion>
<groupId>com.example</groupId><artifactId>app</artifactId><version>1</version><properties>
<maven.compiler.release>25</maven.compiler.release>
</properties><dependencies>{}</dependencies></project>"""
WAYS = [*itertools.product(LANGUAGES, (PACKAGE, CHECKOUT)), ("python", GIT)]


def copy_sources(language, folder):
    shutil.copytree(CLIENTS / language, folder / "clients" / language, symlinks=True)
    shutil.copy(CLIENTS.parent / "LICENSE", folder)
    if language == "java":
        shutil.copytree(CLIENTS / "shedlock", folder / "clients/shedlock")
        shutil.copy(CLIENTS / "pom.xml", folder / "clients")


def serve_with_git(language, folder):
    """The environment in which the READMEs' Git URL is a local repository."""
    need("git", what="the installation from Git")
    repository = folder / "tenure.git"
    copy_sources(language, repository)
    author = "-c", "user.name=test", "-c", "user.email=test@example.com"
    for words in (["init", "-b", "main"], ["add", "."], [*author, "commit", "-m", "Add clients"]):
        call("git", *words, folder=repository)
    return {
        "GIT_CONFIG_COUNT": "1",
        "GIT_CONFIG_KEY_0": f"url.{folder.as_uri()}/.insteadOf",
        "GIT_CONFIG_VALUE_0": "https://git.example.com/team/",
    }


def install_command(language, way):
    """The README's command, or with the other source that the README names."""
    command = Page(language).command_under("Install")
    folder = f"path/to/tenure/clients/{language}"
    if way == CHECKOUT:
        return command.replace("path/to/tenure/", "./")
    if language == "java":
        return Page("shedlock").command_under("Install")
    text = (CLIENTS / language / "README.md").read_text(encoding="utf-8")
    source = re.search(r"`(git\+\S+)`" if way == GIT else r"`(tenure-\S+\.(whl|gz))`", text)[1]
    if language in ("python", "node"):
        return f"{INSTALLER[language]} install '{source}'"
    return f"tar -xzf {source}\n" + command.replace(folder, source.removesuffix(".tar.gz"))


@pytest.fixture
def environment(language, tmp_path):
    """For the installers: what they fetch once is kept, outside the tree."""
    made = {
        "HOME": os.environ.get("HOME", str(tmp_path)), "PATH": path(), **OFFLINE_GO,
        "MAVEN_OPTS": f"-Dmaven.repo.local={CACHE / 'maven'}"
        " -XX:TieredStopAtLevel=1 -XX:+UseSerialGC",  # a third of the time
        "PIP_DISABLE_PIP_VERSION_CHECK": "1", "PIP_RETRIES": "0",
        "CCACHE_BASEDIR": str(tmp_path),
    }
    if language == "go":
        made["GOMODCACHE"] = str(tmp_path / "modules")
        made["GOFLAGS"] += " -modcacherw"  # so that pytest can remove it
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


def install_with_maven(command, folder, environment):
    """Puts the jar from Maven's local repository, which all tests share, into `folder`."""
    installed = CACHE / "maven/dev/tenure"
    CACHE.mkdir(parents=True, exist_ok=True)
    with open(CACHE / "maven.lock", "w", encoding="ascii") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        shutil.rmtree(installed, ignore_errors=True)
        install("java", command, folder, environment)
        for given in folder.glob("*.jar"):
            given.unlink()
        (jar,) = installed.glob("tenure/*/tenure-*[0-9].jar")
        shutil.copy(jar, folder)
    assert "dev.tenure@" in call("java", "-p", jar.name, "--list-modules", folder=folder)


@pytest.mark.parametrize("language,way", WAYS)
def test_the_readme_installs_and_its_program_sees_a_term_begin_and_end(
    language, way, environment, tmp_path, sidecar, started, request
):
    need(INSTALLER.get(language, "sh"), *NEEDS[language],
         what=f"the package for {language}")
    page = Page(language)
    folder = tmp_path / "application"
    folder.mkdir()
    if way == PACKAGE:
        shutil.copytree(request.getfixturevalue("packages"), folder, dirs_exist_ok=True)
    elif way == GIT:
        environment |= serve_with_git(language, tmp_path)
    else:
        copy_sources(language, folder)
    if language == "go":
        (folder / "go.mod").write_text("module example.com/billing\n\ngo 1.27\n")
    if language == "node":
        (folder / "package.json").write_text("{}")
        environment |= {"npm_config_audit": "false", "npm_config_update_notifier": "false"}

    code = install_command(language, way)
    files = page.files_under("Work in every term")
    if language == "java":
        install_with_maven(code, folder, environment)
    else:
        install(language, code, folder, environment)
    for name, text in files.items():
        (folder / name).write_text(text, encoding="utf-8")
    if language == "python":
        assert list(tmp_path.glob("venv/**/tenure-*.dist-info/**/LICENSE"))
        call("python3", "-c", "import tenure.aio", folder=folder, environment=environment)
    if language == "node":  # as in the build of an image, which has no checkout
        shutil.rmtree(folder / "clients", ignore_errors=True)
        install(language, "npm ci", folder, environment)
    if language == "cpp":
        with open(folder / "CMakeLists.txt", "a", encoding="utf-8") as lists:
            lists.write(SHARED_LIBRARY)

    _, run = page.block_under("Work in every term")
    holder = sidecar("holder", "--lease", "billing", "--absent-lease", "take")
    program = Writer(["sh", "-ec", run], folder,
                     {**environment, "TENURE_SOCKET": holder.status_socket})
    started.append(program)
    generation = int(program.hear_until("held, generation ", BUILDING).split()[-1])
    assert holder.generation() == generation
    assert holder.control("release", generation).status == 200
    assert program.hear_until("lost: ") == "lost: billing"
    assert holder.get(f"/v1/check?generation={generation}").status == 409


@pytest.mark.parametrize("language", ["java"])
def test_maven_builds_an_application_with_the_shedlock_provider(environment, packages, tmp_path):
    need("mvn", "javac", what="the package for ShedLock")
    shutil.copytree(packages, tmp_path, dirs_exist_ok=True)
    page = Page("shedlock")
    (tmp_path / "app/src/main/java").mkdir(parents=True)
    for name, code in page.files_under("Lock a key").items():
        (tmp_path / "app/src/main/java" / name).write_text(code, encoding="utf-8")
    (tmp_path / "app/pom.xml").write_text(APPLICATION.format(page.block_under("Declare it")[1]))
    script = page.command_under("Install") + "mvn -q -f app compile"
    install_with_maven(script, tmp_path, environment)
    assert (tmp_path / "app/target/classes/Settle.class").exists()
