"""tools/tag_go_module.py, and `go get` of its tag as the Go client's README describes."""

import os
import shutil
import socket
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
from tests.harness.client_readme import Page
from tests.harness.guarded_writers import CLIENTS, OFFLINE_GO, call, need, path
from tests.harness.manual import commands

ROOT = CLIENTS.parent
REPOSITORY = "git.example.com/team/tenure.git"
MODULE = f"{REPOSITORY}/clients/go"
TOOL = "tools/tag_go_module.py"
LIBRARY = f'package library\n\nimport "{MODULE}"\n\nvar Lost = tenure.ErrNotHeld\n'
DEPENDENT = """package main

import "git.example.com/team/library.git"

func main() { println(library.Lost.Error()) }
"""


class Workspace:
    """A clone of Tenure, whose origin stands for the README's Git URL."""

    def __init__(self, folder: Path, closed_port: int) -> None:
        self.folder, self.clone = folder, folder / "clone"
        self.environment = {
            **os.environ, **OFFLINE_GO, "PATH": path(), "PYTHONDONTWRITEBYTECODE": "1",
            "GOMODCACHE": str(folder / "modules"), "GOFLAGS": "-buildvcs=false -modcacherw",
            # Go also looks for a module at each prefix of the path. That stays on this machine.
            "HTTPS_PROXY": f"http://127.0.0.1:{closed_port}", "NO_PROXY": "", "no_proxy": "",
            "GIT_ALLOW_PROTOCOL": "file:https", "GIT_CONFIG_COUNT": "1",
            "GIT_CONFIG_KEY_0": f"url.{folder.as_uri()}/.insteadOf",
            "GIT_CONFIG_VALUE_0": "https://git.example.com/team/",
        }  # fmt: skip
        shutil.copytree(CLIENTS / "go", self.clone / "clients/go")
        (self.clone / "tools").mkdir()
        for name in ("LICENSE", "CMakeLists.txt", TOOL, "tools/version.py"):
            shutil.copy(ROOT / name, self.clone / name)
        self.publish(self.clone, "tenure.git")

    def run(self, script: str, folder: Path) -> str:
        return call("sh", "-ec", script, folder=folder, environment=self.environment)

    def refusal(self, *command: str, folder: Path) -> str:
        done = subprocess.run(
            command, cwd=folder, env=self.environment, capture_output=True, text=True, timeout=300
        )
        assert done.returncode != 0 and not done.stdout, done
        return done.stderr

    def publish(self, folder: Path, name: str) -> None:
        self.run(
            "git init -b main; git add .\n"
            "git -c user.name=test -c user.email=test@example.com commit -m Begin\n"
            f"git init --bare -b main ../{name}; git remote add origin ../{name}\n"
            "git push origin main",
            folder,
        )

    def module(self, name: str, code: str) -> Path:
        folder = self.folder / name
        folder.mkdir()
        (folder / "go.mod").write_text(f"module git.example.com/team/{name}.git\n\ngo 1.27\n")
        (folder / "code.go").write_text(code)
        return folder


@pytest.fixture
def workspace(tmp_path: Path) -> Iterator[Workspace]:
    need("git", what="the tag of the Go module")
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        yield Workspace(tmp_path, closed.getsockname()[1])


def readme(heading: str) -> str:
    return Page("go").block_under(heading)[1]


def test_the_tag_changes_only_the_module_path_and_never_moves(workspace: Workspace) -> None:
    clone = workspace.clone
    (clone / "clients/go/go.mod").write_text("an uncommitted change")
    state = "git status --porcelain; git rev-parse HEAD"
    before = workspace.run(state, clone)
    tag = workspace.run(f"{TOOL} {REPOSITORY} v0.3.1-team.1", clone).strip()
    assert tag == "clients/go/v0.3.1-team.1"
    changes = workspace.run(f"git diff -U0 HEAD {tag} | grep '^[-+][^-+]'", clone)
    assert changes.splitlines() == ["-module tenure.dev/tenure", f"+module {MODULE}"]
    assert workspace.run(state, clone) == before
    again = workspace.refusal(TOOL, "example.com/other.git", "v0.3.1-team.1", folder=clone)
    assert "Pass a new version" in again


def test_a_wrong_argument_is_refused_with_its_remedy(workspace: Workspace) -> None:
    for remedy, *arguments in (
        ("without a scheme", f"https://{REPOSITORY}"),
        ("without a scheme", "git@git.example.com:team/tenure.git"),
        ("without a scheme", f"{REPOSITORY}\nrequire x"),
        ("leave it out", "github.com/team/tenure.git"),
        ("such as v0.3.1", REPOSITORY, "0.3.1"),
        ("below v2", REPOSITORY, "v2.0.0"),
    ):
        assert remedy in workspace.refusal(TOOL, *arguments, folder=workspace.clone)
    assert workspace.run("git tag", workspace.clone) == ""


@pytest.mark.thorough
def test_go_get_needs_no_replace_even_in_a_dependent_module(workspace: Workspace) -> None:
    need("go", what="the package for go")
    workspace.environment["GOPRIVATE"] = "git.example.com"
    # The release's own tag must not hide that of the module.
    workspace.run("git tag v0.2.0; git push origin v0.2.0", workspace.clone)
    (tag,) = commands("docs/development/releasing.md", "Tag the Go module")
    workspace.run(tag, workspace.clone)
    library = workspace.module("library", LIBRARY)
    refusal = workspace.refusal("go", "get", f"{MODULE}@main", folder=library)
    assert "module declares its path as" in refusal

    workspace.run(readme("With go get"), library)
    workspace.publish(library, "library.git")
    shutil.rmtree(workspace.folder / "modules")
    dependent = workspace.module("dependent", DEPENDENT)
    said = workspace.run("go get git.example.com/team/library.git; go run .", dependent)
    assert said.endswith("the lease is not held\n")
    for folder in (library, dependent):
        declared = (folder / "go.mod").read_text()
        assert f"{MODULE} v" in declared and "replace" not in declared
    assert list(workspace.folder.glob(f"modules/{MODULE}@*/LICENSE"))

    # The released path still installs from the same repository.
    released = workspace.module("released", LIBRARY.replace(MODULE, "tenure.dev/tenure"))
    replace = f"go mod edit -replace tenure.dev/tenure={MODULE}@main"
    download = "-require tenure.dev/tenure@v0.5.0; go mod download tenure.dev/tenure"
    workspace.run(f"{replace} {download}; go build .", released)
