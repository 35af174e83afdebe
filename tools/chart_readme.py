#!/usr/bin/env python3
"""Writes the table of values in the chart's README.md from the comments of its
values.yaml, and of its library's.

    tools/chart_readme.py            write it
    tools/chart_readme.py --check    say if it is out of date, and exit with 1

A comment `# some.key -- Text` describes a value; the lines of comment after it belong
to it. Each value needs one.
"""

import json
import pathlib
import re
import sys

import yaml

CHART = pathlib.Path(__file__).resolve().parent.parent / "charts/tenure"
LIBRARY = CHART / "charts/tenure-lib"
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


def table():
    # The library's values are the chart's `sidecar`.
    lines = {**dict(rows(LIBRARY, "sidecar.")), **dict(rows(CHART))}
    return "\n".join(["| value | default | |", "|---|---|---|", *lines.values()]) + "\n"


def main(arguments):
    path = CHART / "README.md"
    text = path.read_text(encoding="utf-8")
    wanted = f"{text.partition(HEADING)[0]}{HEADING}\n{table()}"
    if text == wanted:
        return 0
    if "--check" in arguments:
        print("charts/tenure/README.md: out of date: run `make generate`", file=sys.stderr)
        return 1
    path.write_text(wanted, encoding="utf-8")
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
