"""tools/lint_exempt.txt only shrinks. A moved file keeps its entry."""

import subprocess

import lint
import pytest
import tree

LIST = "tools/lint_exempt.txt"
CLOSED_AT = "20951ecf"


def git(root, *words):
    identity = "-c", "user.name=test", "-c", "user.email=test@example.com"
    return subprocess.check_output(["git", *identity, *words], cwd=root, text=True)


def gained(root, since):
    """The entries that some version of the list since that commit lacks, under any name."""
    renames = "--find-renames", "--diff-filter=R", "--name-status"
    moves = git(root, "diff", *renames, "HEAD")
    moves += git(root, "log", "--format=", "--topo-order", *renames, f"{since}..")
    names = {str(path): {str(path)} for path in lint.exempt_files(root)}
    for _, old, new in (move.split("\t") for move in moves.splitlines() if move):
        for known in names.values():
            if new in known:
                known.add(old)
    commits = [since, *git(root, "log", "--format=%H", f"{since}..", "--", LIST).split()]
    lists = [set(git(root, "show", f"{commit}:{LIST}").splitlines()) for commit in commits]
    return sorted(name for name, known in names.items() if any(not known & one for one in lists))


def test_every_entry_is_a_file_that_has_a_linter():
    paths = (tree.ROOT / path for path in lint.exempt_files(tree.ROOT))
    assert sorted(path for path in paths if not (path.is_file() and lint.language(path))) == []


def test_the_list_has_gained_no_file():
    try:
        git(tree.ROOT, "merge-base", "--is-ancestor", CLOSED_AT, "HEAD")
    except (OSError, subprocess.CalledProcessError):
        pytest.skip(f"this checkout lacks the history since {CLOSED_AT}")
    assert gained(tree.ROOT, CLOSED_AT) == []


def test_a_moved_file_keeps_its_entry_but_a_new_or_dropped_one_gets_none(tmp_path):
    def commit(*entries):
        tree.write(tmp_path, LIST, "".join(f"{entry}\n" for entry in entries))
        git(tmp_path, "add", ".")
        git(tmp_path, "commit", "-qm", "change")

    git(tmp_path, "init", "-q")
    for name in ("old.py", "dropped.py", "new.py"):
        tree.write(tmp_path, name, f"print({name!r})\n")
    commit("old.py", "dropped.py")
    git(tmp_path, "mv", "old.py", "moved.py")
    commit("moved.py")
    git(tmp_path, "mv", "moved.py", "again.py")
    tree.write(tmp_path, LIST, "again.py\ndropped.py\nnew.py\n")
    assert gained(tmp_path, "HEAD~") == ["dropped.py", "new.py"]
