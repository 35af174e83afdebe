#!/usr/bin/env python3
"""Runs the linters of every language except C++, which tools/tidy.py covers.

All files are checked except those in tools/lint_exempt.txt. Tests are linted but not
type-checked. A linter is installed when there first is a file for it.
"""

import os
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
LANGUAGES = {
    ".py": "python", ".sh": "shell", ".go": "go", ".ts": "typescript", ".mts": "typescript",
    ".js": "javascript", ".mjs": "javascript", ".cjs": "javascript", ".cc": "c++", ".h": "c++",
}  # fmt: skip
# Generated files and test inputs. Hidden folders are skipped too, except these two.
SKIPPED = {"build", "node_modules", "__pycache__", "corpus", "venv"}
HIDDEN_SOURCES = {".ci", ".github"}
MYPY = (
    "--strict", "--allow-untyped-calls", "--no-warn-return-any", "--follow-imports=silent",
    "--ignore-missing-imports", "--disable-error-code=import-untyped", "--scripts-are-modules",
    "--no-error-summary", "--cache-dir=build/mypy",
)  # fmt: skip
TSC = (
    "--noEmit", "--strict", "--allowJs", "--skipLibCheck", "--module", "nodenext",
    "--types", "node",
)  # fmt: skip


def exempt_files(root: Path) -> set[Path]:
    lines = (root / "tools/lint_exempt.txt").read_text(encoding="utf-8").splitlines()
    return {Path(line) for line in lines if not line.startswith("#")}


def language(path: Path) -> str | None:
    if path.match(".github/workflows/*.y*ml"):
        return "workflow"
    if path.suffix:
        return LANGUAGES.get(path.suffix)
    with path.open("rb") as file:
        interpreter = re.match(rb"#!.*\b(python3?|(?:ba)?sh)\b", file.readline(100))
    if not interpreter:
        return None
    return "shell" if interpreter[1].endswith(b"sh") else "python"


def checked_files(root: Path, wanted: str) -> list[Path]:
    """The files of one language that are not exempt, relative to `root`."""
    found: set[Path] = set()
    for folder, folders, names in os.walk(root):
        folders[:] = [
            name for name in folders
            if name in HIDDEN_SOURCES or not (name in SKIPPED or name.startswith("."))
        ]  # fmt: skip
        paths = (Path(folder, name) for name in names)
        found |= {p.relative_to(root) for p in paths if p.is_file() and language(p) == wanted}
    return sorted(found - exempt_files(root))


def without_tests(files: list[Path]) -> list[Path]:
    return [path for path in files if "tests" not in path.parts]


def tool(name: str) -> Path:
    return Path(subprocess.check_output([ROOT / "tools/find_tool.sh", name], text=True).strip())


def commands(root: Path) -> Iterator[list[str | Path]]:
    if python := checked_files(root, "python"):
        yield [tool("ruff"), "check", "--quiet", "--no-cache", *python]
    # One folder at a time: scripts in different folders may have the same name.
    for folder in sorted({path.parent for path in without_tests(python)}):
        yield [tool("mypy"), *MYPY, *(path for path in python if path.parent == folder)]
    if shell := checked_files(root, "shell"):
        yield ["shellcheck", "--external-sources", *shell]
    for folder in sorted({path.parent for path in checked_files(root, "go")}):
        yield ["go", "-C", folder, "vet", "."]
    if javascript := checked_files(root, "javascript"):
        eslint = tool("eslint")
        config = ROOT / "tools/eslint.config.cjs"
        yield ["env", f"NODE_PATH={eslint.parents[1]}", eslint, "--config", config, *javascript]
    modules = [path for path in javascript if ".config" not in path.suffixes]
    if typed := without_tests(modules + checked_files(root, "typescript")):
        tsc = tool("tsc")
        yield [tsc, *TSC, "--checkJs", "--typeRoots", tsc.parents[1] / "@types", *typed]
    if workflows := checked_files(root, "workflow"):
        yield [tool("actionlint"), *workflows]


def main(root: Path) -> int:
    try:
        codes = [subprocess.call(command, cwd=root) for command in commands(root)]
    except (OSError, subprocess.CalledProcessError) as error:
        print(f"lint.py: a linter is not installed: {error}", file=sys.stderr)
        return 69
    print(f"linters: {len(codes)} run, {sum(map(bool, codes))} with findings", file=sys.stderr)
    return int(any(codes))


if __name__ == "__main__":
    sys.exit(main(ROOT))
