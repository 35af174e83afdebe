"""The modules of the Python client import each other in one direction."""

import ast
import graphlib
from collections.abc import Iterator
from pathlib import Path

PACKAGE = "clients/python/src/tenure"


def _imported(path: Path) -> Iterator[str]:
    """The full name of everything that the file imports, also inside functions."""
    for node in ast.walk(ast.parse(path.read_text(encoding="utf-8"))):
        if isinstance(node, ast.Import):
            yield from (alias.name for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            module = ".".join(filter(None, ["tenure" if node.level else "", node.module]))
            yield module
            yield from (f"{module}.{alias.name}" for alias in node.names)


def circular_imports(root: Path) -> list[str]:
    """Imports from __init__.py do not count. That file both defines the base of the other
    modules and exports their API."""
    graph = {f"tenure.{path.stem}": set(_imported(path)) for path in (root / PACKAGE).glob("*.py")}
    try:
        graphlib.TopologicalSorter(graph).prepare()
    except graphlib.CycleError as error:
        circle = " imports ".join(reversed(error.args[1]))
        return [f"{PACKAGE}: {circle}; move what they share into a module of its own"]
    return []
