#!/usr/bin/env python3
"""Writes the table of values in each chart's README.md from the comments of its
values.yaml.

    tools/chart_readme.py            write them
    tools/chart_readme.py --check    say which is out of date, and exit with 1

A comment `# some.key -- Text` describes a value; the lines of comment after it belong
to it. Each value needs one.
"""

import json
import pathlib
import re
import sys

import yaml

CHARTS = pathlib.Path(__file__).resolve().parent.parent / "charts"
LIBRARY = CHARTS / "tenure/charts/tenure-lib"
HEADING = "## Values\n"
BEGINS = re.compile(r"^\s*# ([A-Za-z.]+) -- (.*)$")


def described(text):
    """{key: text} of the comments."""
    found = {}
    key = None
    for line in text.splitlines():
        begins = BEGINS.match(line)
        if begins:
            key = begins[1]
            found[key] = begins[2]
        elif key and line.strip().startswith("# "):
            found[key] += " " + line.strip()[2:]
        else:
            key = None
    return found


def value_at(values, key):
    for part in key.split("."):
        values = values[part]
    return values


def uncovered(values, keys, path=""):
    """Values that no comment describes, neither themselves nor what they are in."""
    for name, value in values.items():
        key = f"{path}{name}"
        if key in keys:
            continue
        if isinstance(value, dict) and value:
            yield from uncovered(value, keys, f"{key}.")
        else:
            yield key


def rows(chart, prefix=""):
    text = (chart / "values.yaml").read_text(encoding="utf-8")
    values = yaml.safe_load(text)
    found = described(text)
    silent = list(uncovered(values, found))
    if silent:
        sys.exit(
            f"{chart.name}/values.yaml: {', '.join(silent)} has no description; put "
            f"a comment before it: # {silent[0]} -- What it does."
        )
    for key, said in found.items():
        value = json.dumps(value_at(values, key))
        yield f"{prefix}{key}", f"| `{prefix}{key}` | `{value}` | {said} |"


def table(chart):
    lines = dict(rows(chart))
    if chart != LIBRARY:
        # Its values are this chart's `sidecar`.
        lines = {**dict(rows(LIBRARY, "sidecar.")), **lines}
    return "\n".join(["| value | default | |", "|---|---|---|", *lines.values()]) + "\n"


def readme(chart):
    before = (chart / "README.md").read_text(encoding="utf-8").partition(HEADING)[0]
    return f"{before}{HEADING}\n{table(chart)}"


def main(arguments):
    outdated = []
    for chart in (CHARTS / "tenure", LIBRARY):
        path = chart / "README.md"
        wanted = readme(chart)
        if path.read_text(encoding="utf-8") != wanted:
            outdated.append(path.relative_to(CHARTS.parent))
            if "--check" not in arguments:
                path.write_text(wanted, encoding="utf-8")
    if outdated and "--check" in arguments:
        names = ", ".join(map(str, outdated))
        print(f"{names}: out of date: run `make generate`", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
