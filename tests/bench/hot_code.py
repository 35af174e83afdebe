#!/usr/bin/env python3
"""Writes cmake/hot_code.ld: the code that a standby and a holder run all day.

    make release && tests/bench/hot_code.py && make release

Runs the release build under Valgrind (Debian: valgrind) on a real kube-apiserver,
notes each function that is called once the start is over, and looks it up in the
linker's map. Run it when `make bench` shows that a standby has grown.
"""

import bisect
import pathlib
import re
import subprocess
import tempfile
import time

from subject import HERE, RELEASE, ControlPlane, Stage, Tenure, wait_until

START = 25  # seconds, until nothing of the start is left to do
STEADY = 22
HEAD = """\
/* Written by tests/bench/hot_code.py; docs/adr/0017 says why. It only orders code:
   a line that matches nothing does no harm. */
"""
SECTION = re.compile(r"^ (\.text\S*)\s+0x(\w+)\s+0x(\w+) (\S+)", re.MULTILINE)


def called(folder):
    """Role -> the functions that it called."""
    wrapper = folder / "tenure"
    wrapper.write_text(
        "#!/bin/sh\nexec valgrind -q --tool=callgrind --demangle=no --compress-strings=no"
        f" --callgrind-out-file='{folder}/%p' '{RELEASE}' \"$@\"\n"
    )
    wrapper.chmod(0o755)

    class Traced(Tenure):
        program = wrapper

    with ControlPlane() as plane, Stage(plane, ["hot"]) as stage:
        holder = stage.start(Traced)
        wait_until(lambda: holder.held_at, 60, "held")
        standby = stage.start(Traced)
        wait_until(standby.ready, 60, "standby")
        holder.unwatch()
        standby.unwatch()

        def dump(sidecar):
            """What it called since the last dump."""
            subprocess.check_output(["callgrind_control", "--dump", str(sidecar.pid)])
            text = max(folder.glob(f"{sidecar.pid}.*")).read_text()
            return set(re.findall(r"^fn=([^'\n]+)", text, re.MULTILINE))

        for seconds in (START, STEADY):
            time.sleep(seconds)
            roles = {"standby": dump(standby), "holder": dump(holder)}
        for path in ("/livez", "/readyz"):
            standby.probe(path)
        return {**roles, "probes": dump(standby)}


def pattern(section, source):
    member = re.search(r"(lib(?:c|ssl|crypto)\.a)\((.*)\)", source)
    if not member:
        # Ours have a section for each function. The middle of a long name is types.
        return f"*({section if len(section) < 120 else f'{section[:60]}*{section[-59:]}'})"
    if section == ".text.avx":  # another processor takes another variant
        return f"*{member[1]}:{member[2].split('-')[0]}-*(.text.avx .text.evex)"
    return f"*{member[1]}:{member[2]}({section})"


def main():
    linked = SECTION.findall(RELEASE.with_suffix(".map").read_text())
    sections = sorted(
        (int(address, 16), pattern(name, source))
        for name, address, size, source in linked
        if int(address, 16) and int(size, 16)
    )
    table = subprocess.check_output(["nm", "--defined-only", RELEASE], text=True)
    places = {
        name: sections[bisect.bisect(sections, (int(address, 16) + 1,)) - 1][1]
        for address, _, name in map(str.split, table.splitlines())
    }
    with tempfile.TemporaryDirectory() as folder:
        roles = called(pathlib.Path(folder))
    lines = []
    for role, names in roles.items():
        new = {places[name] for name in names & places.keys()} - {"*(.text)", *lines}
        lines += [f"/* {role} */", *sorted(new)]
    body = "".join(f"  {line}\n" for line in lines)
    (HERE.parents[1] / "cmake/hot_code.ld").write_text(
        f"{HEAD}SECTIONS {{ .text.hot : {{\n{body}}} }} INSERT BEFORE .text;\n"
    )


if __name__ == "__main__":
    main()
