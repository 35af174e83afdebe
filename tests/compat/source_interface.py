"""Reads the interfaces that users take from a checkout: charts, clients and fences."""

import json
import pathlib
import re
from collections.abc import Iterator
from typing import Any

Facts = Iterator[tuple[str, Any]]

# The public names in each kind of file.
DECLARATIONS = {
    ".py": r"^(?:class|def|    def) ([A-Za-z]\w*)",
    ".go": r"^(?:func (?:\(\w+ \*?[A-Z]\w*\) )?|type |var )([A-Z]\w*)",
    ".java": r"^ *public (?:[^(={<]|<[^(]*?>)*?(\w+)(?:<.*>)?(?:\(| extends| implements| \{)",
    ".mjs": r"^export \w+ (\w+)",
    ".ts": r"^  (?:readonly )?(\w+)[(<:?]",
    ".h": r"^(?:class |(?:  )?(?:\[\[nodiscard\]\] )?\w[\w:<> ]* )([A-Z]\w*)(?:\(| \{)",
    ".sh": r"^(tenure_\w+)\(\)",
    ".sql": r"^CREATE (?:OR REPLACE |/\*M! OR REPLACE \*/ )?"
    r"(?:FUNCTION|PROCEDURE|TABLE) (?:IF NOT EXISTS |/\*!\d+ IF NOT EXISTS \*/ )?(\w+)",
}
LIBRARIES = (
    "clients/cpp/include/tenure/*", "clients/go/*", "clients/java/src/main/java/dev/tenure/*",
    "clients/node/*", "clients/python/src/tenure/*", "clients/shell/*", "examples/fences/*/fence.*",
    "clients/shedlock/src/main/java/dev/tenure/shedlock/*",
)  # fmt: skip
# The patterns also find these, which no user calls.
INTERNAL = re.compile(
    r"clients/python\S+ (get|reset|decorate|log_wait|take)"
    r"|clients/java\S+ test|clients/cpp\S+ (Begin|Completed)"
    r"|examples/fences/\w+ (attempts|checked|fence_(?!pass|first_time|operation)\w+)"
    r"|examples/fences/(?!etcd)\w+ call"
)


def public_text(path: pathlib.Path) -> str:
    """Without the classes and functions that a package keeps to itself."""
    text = path.read_text(encoding="utf-8")
    if path.suffix == ".java" and not re.search("^public ", text, re.MULTILINE):
        return ""
    if path.match("tenure/*.py") and path.name != "__init__.py":
        package = path.with_name("__init__.py").read_text(encoding="utf-8")
        if path.name == "testing.py":
            package = text
        exported = re.findall(r'"(\w+)"', "".join(re.findall(r"__all__ \+?= \[[^]]*", package)))
        parts = re.split(r"^(?=(?:class|def|async def) )", text, flags=re.MULTILINE)[1:]
        return "".join(part for part in parts if re.search(r"(\w+)[(:]", part)[1] in exported)
    return text


def library_names(root: pathlib.Path) -> Facts:
    for pattern in LIBRARIES:
        for path in root.glob(pattern):
            if path.suffix in DECLARATIONS:
                text = public_text(path)
                for name in re.findall(DECLARATIONS[path.suffix], text, re.MULTILINE):
                    key = f"{path.parent.relative_to(root)} {name}"
                    if not INTERNAL.fullmatch(key):
                        yield key, "declared"


def schema_values(prefix: str, schema: Any, document: Any) -> Facts:
    schema = schema.get("items", schema)
    if "$ref" in schema:
        _, section, name = schema["$ref"].split("/")
        schema = document[section][name]
    for name, part in schema.get("properties", {}).items():
        yield prefix + name, "value"
        yield from schema_values(f"{prefix}{name}.", part, document)


def charts(root: pathlib.Path) -> Facts:
    chart = root / "charts/tenure"
    for path in chart.rglob("values.schema.json"):
        schema = json.loads(path.read_bytes())
        yield from schema_values(f"{path.parent.name} ", schema, schema)
    for path in chart.rglob("templates/*.*"):
        text = path.read_text(encoding="utf-8")
        for name in re.findall(r"tenure\.dev/[a-z-]+\b", text):
            yield name, "annotation or label"
    for path in chart.glob("charts/*/templates/*.tpl"):
        documented = (path.parents[1] / "README.md").read_text(encoding="utf-8")
        for name in re.findall(r'define "([^"]+)"', path.read_text(encoding="utf-8")):
            if name in documented:
                yield name, "template"


def observe(root: pathlib.Path) -> dict[str, dict[str, Any]]:
    return {section.__name__: dict(section(root)) for section in (library_names, charts)}
