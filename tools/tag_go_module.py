#!/usr/bin/env python3
"""Tags the Go client for `go get REPOSITORY/clients/go`, and prints the tag for `git push`.

Go fetches a module only under the path that its go.mod declares. The tag names a new commit,
on no branch, that differs from HEAD only in that path.
"""

import argparse
import re
import subprocess
import sys
from pathlib import Path

from version import current as current_version

ROOT = Path(__file__).resolve().parent.parent
FOLDER = "clients/go"
REPOSITORY = r"[a-z0-9-]+(\.[a-z0-9-]+)+(/[\w~-]([\w.~-]*[\w~-])?)+"
# From version 2, Go needs the major version in the path.
VERSION = r"v[01](\.(0|[1-9][0-9]*)){2}(-[a-z][a-z0-9]*(\.(0|[1-9][0-9]*))?)?"


def repository_path(text: str) -> str:
    if not re.fullmatch(REPOSITORY, text, re.ASCII):
        raise argparse.ArgumentTypeError(
            "expected a host and a path without a scheme, user or port, such as "
            f"git.example.com/team/tenure.git, found {text!r}"
        )
    if text.startswith("github.com/") and text.endswith(".git"):
        raise argparse.ArgumentTypeError("Go refuses .git in a path on GitHub; leave it out")
    return text


def module_version(text: str) -> str:
    if not re.fullmatch(VERSION, text):
        raise argparse.ArgumentTypeError(
            f"expected a version below v2, such as v0.3.1 or v0.3.1-team.1, found {text!r}"
        )
    return text


def git(*words: str, given: bytes = b"") -> bytes:
    command = ["git", "-C", str(ROOT), *words]
    return subprocess.run(command, input=given, stdout=subprocess.PIPE, check=True).stdout


def data(content: bytes) -> bytes:
    return b"data %d\n%s\n" % (len(content), content)


def create_tag(repository: str, version: str) -> str:
    module, tag = f"{repository}/{FOLDER}", f"{FOLDER}/{version}"
    if git("tag", "--list", tag):
        sys.exit(
            f"tag_go_module.py: the tag {tag} exists, and Go refuses a version whose content "
            f"changes. Pass a new version. If the tag was never pushed, run: git tag -d {tag}"
        )
    declared = git("show", f"HEAD:{FOLDER}/go.mod").decode()
    go_mod = re.sub(r"(?m)^module .*", f"module {module}", declared)
    # HEAD's committer and time, so that every clone makes the same commit.
    head = git("log", "-1", "--no-show-signature", "--date=raw", "--format=%H %cn <%ce> %cd")
    parent, committer = head.strip().split(b" ", 1)
    git("fast-import", "--quiet", given=b"".join([
        b"commit refs/tags/%s\ncommitter %s\n" % (tag.encode(), committer),
        data(f"Declare the Go module as {module}\n".encode()),
        b"from %s\nM 100644 inline %s/go.mod\n" % (parent, FOLDER.encode()),
        data(go_mod.encode()),
    ]))  # fmt: skip
    return tag


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument(
        "repository", type=repository_path, help="such as git.example.com/team/tenure.git"
    )
    parser.add_argument(
        "version", type=module_version, nargs="?", default=f"v{current_version()}",
        help="default: %(default)s",
    )  # fmt: skip
    options = parser.parse_args()
    try:
        print(create_tag(options.repository, options.version))
    except (OSError, subprocess.CalledProcessError) as error:
        sys.exit(f"tag_go_module.py: needs git and a clone of the repository: {error}")


if __name__ == "__main__":
    main()
