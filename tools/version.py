#!/usr/bin/env python3
"""Copies the version in CMakeLists.txt to the files that must state it.

    tools/version.py          rewrite the copies
    tools/version.py 1.2.3    set the version first
    tools/version.py --print  print the version
"""

import re
import sys
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
NUMBER = r"\d+\.\d+\.\d+"
SOURCE = r"^project\(tenure VERSION "
CHART = r'^(?:  version: |version: |appVersion: ")'
# For each file, the text that precedes a copy of the version.
FIELDS = {
    "README.md": r"This is version ",
    "charts/tenure/Chart.yaml": CHART,
    "charts/tenure/README.md": r'image\.tag` \| `"',
    "charts/tenure/charts/tenure-lib/Chart.yaml": CHART,
    "charts/tenure/charts/tenure-lib/README.md": r'tenure-lib, version: ">=',
    "charts/tenure/charts/tenure-lib/values.yaml": r'^  tag: "',
    "clients/cpp/CMakeLists.txt": r"^project\(tenure_client VERSION ",
    "clients/java/README.md": r"^  <version>",
    "clients/java/pom.xml": r"^  <version>",
    "clients/node/package.json": r'^  "version": "',
    "clients/python/pyproject.toml": r'^version = "',
    "clients/python/src/tenure/__init__.py": r'^__version__ = "',
    "clients/shedlock/README.md": r"^  <version>",
    "clients/shedlock/pom.xml": r"^  <version>",
    "examples/spring-scheduled/pom.xml": r"<tenure\.version>",
    "sidecar/inject/helm-plugin/plugin.yaml": r"^version: ",
}
# Image references, file names and tags, in all documentation and help texts.
NAMES = r"\btenure(?:[:_-]|-shedlock-|-client-[a-z]+-|@v)|\bTAG=v"
PAGES = (
    "README.md", "Dockerfile", "charts/**/*.md", "clients/README.md", "clients/*/README.md",
    "docs/**/*.md", "examples/**/README.md", "sidecar/cli/*.cc",
)  # fmt: skip
# These pages also name earlier releases.
HISTORY = (
    "docs/guides/upgrade.md", "docs/development/adr/",
    "docs/benchmarks.md", "docs/development/benchmarks.md",
)  # fmt: skip


def current(root: Path = ROOT) -> str:
    text = (root / "CMakeLists.txt").read_text(encoding="utf-8")
    return re.findall(f"{SOURCE}({NUMBER})", text, re.MULTILINE)[0]


def replaced(text: str, before: str, version: str) -> tuple[str, int]:
    return re.subn(f"({before}){NUMBER}", rf"\g<1>{version}", text, flags=re.MULTILINE)


def outdated(root: Path) -> Iterator[tuple[str, str]]:
    """The name and the corrected text of each file that states another version."""
    version = current(root)
    pages = {str(path.relative_to(root)) for pattern in PAGES for path in root.glob(pattern)}
    for name in sorted({page for page in pages if not page.startswith(HISTORY)} | set(FIELDS)):
        text = (root / name).read_text(encoding="utf-8")
        wanted, _ = replaced(text, NAMES, version)
        if name in FIELDS:
            wanted, count = replaced(wanted, FIELDS[name], version)
            if not count:
                sys.exit(f"{name}: found no version; correct FIELDS in tools/version.py")
        if wanted != text:
            yield name, wanted


def rewrite(root: Path, version: str) -> None:
    source = root / "CMakeLists.txt"
    if version != current(root):
        text, _ = replaced(source.read_text(encoding="utf-8"), SOURCE, version)
        source.write_text(text, encoding="utf-8")
    for name, text in list(outdated(root)):
        (root / name).write_text(text, encoding="utf-8")


def main(arguments: list[str]) -> None:
    if arguments == ["--print"]:
        print(current())
    elif re.fullmatch(f"({NUMBER})?", " ".join(arguments)):
        rewrite(ROOT, arguments[0] if arguments else current())
    else:
        sys.exit(__doc__)


if __name__ == "__main__":
    main(sys.argv[1:])
