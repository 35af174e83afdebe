#!/usr/bin/env python3
"""Draws the README's two pictures of the drill, from what a real run recorded.

    tools/draw_drill.py                  draw what docs/images/drill.json recorded
    tools/draw_drill.py --run BINARY     record two new runs first, in about 20 s

The drill runs once without the fence and once with it, on `tenure dev`. Its
contender that is paused is pod A in the pictures, and the other is pod B.
"""

import argparse
import html
import json
import pathlib
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parent.parent
sys.path.insert(0, str(ROOT))

from tests.harness.dev_server import DevServer  # noqa: E402

IMAGES = ROOT / "docs/images"
RECORDING = "drill.json"
# The exit codes of a drill that came to a verdict: refused, accepted.
EXPECTED = {"fenced": 0, "unfenced": 1}
TRIES = 5
# Short generations, as in a cluster that is new.
NEW_CLUSTER = ("--versions", "40")

STYLE = """
text { font: 15px system-ui, -apple-system, "Segoe UI", sans-serif; fill: #1f2328 }
.title { font-size: 19px; font-weight: 600 }
.note { fill: #59636e; font-size: 14px }
.page { fill: #ffffff; stroke: #d1d9e0 }
.box { fill: #f6f8fa; stroke: #818b98 }
.lane { stroke: #818b98; stroke-width: 2 }
.paused { stroke-dasharray: 3 5 }
.a { stroke: #0969da } .b { stroke: #8250df }
.holds { stroke-width: 8; stroke-linecap: round }
.write { stroke-width: 2.5; fill: none }
.fence { stroke-width: 5; stroke-linecap: round }
.bad { stroke: #cf222e } .good { stroke: #1a7f37 }
text.bad, text.good { stroke: none; font-weight: 600 }
text.bad { fill: #cf222e } text.good { fill: #1a7f37 }
rect.bad { fill: #ffebe9; stroke-width: 2 } rect.good { fill: #dafbe1; stroke-width: 2 }
@media (prefers-color-scheme: dark) {
  text { fill: #f0f6fc } .note { fill: #9198a1 }
  .page { fill: #0d1117; stroke: #3d444d } .box { fill: #151b23; stroke: #656c76 }
  .a { stroke: #4493f8 } .b { stroke: #ab7df8 }
  .bad { stroke: #f85149 } .good { stroke: #3fb950 }
  text.bad { fill: #ff7b72 } text.good { fill: #56d364 }
  rect.bad { fill: #3c1618 } rect.good { fill: #12261e }
}
"""


# Running it.


def run_drill(binary, how):
    """The report of a drill that came to a verdict; a busy machine may need more
    than one try, for the pause has to begin between two renewals."""
    for _ in range(TRIES):
        with tempfile.TemporaryDirectory() as folder:
            server = DevServer(pathlib.Path(folder), flags=NEW_CLUSTER, program=binary)
            try:
                done = subprocess.run(
                    [binary, "drill", "-o", "json", "--kubeconfig", server.kubeconfig]
                    + (["--unfenced"] if how == "unfenced" else []),
                    stdout=subprocess.PIPE, check=False,
                )
            finally:
                server.stop()
        if done.returncode == EXPECTED[how]:
            return json.loads(done.stdout)["drills"][0]
    sys.exit(f"{TRIES} drills came to no verdict; is the machine busy?")


# Reading it.


def story(report):
    """The steps that the picture shows, with seconds from the pause."""
    events = report["events"]
    stale = report["staleWrite"]
    writes = [e for e in events if e["kind"] == "answer" and e.get("op") == "write"]
    end = next(e for e in writes if e["id"] == stale["id"])
    pause = next(
        e for e in events if e["kind"] == "frozen" and e["who"] == stale["by"])
    before = [e for e in writes if e["at"] < pause["at"] and e["who"] == stale["by"]]
    between = [
        e for e in writes
        if pause["at"] < e["at"] < end["at"] and e["who"] != stale["by"]
    ]
    return {
        "first": before[-1]["generation"],
        "second": between[0]["generation"],
        "taken": (between[0]["at"] - pause["at"]) / 1e9,
        "woke": (end["at"] - pause["at"]) / 1e9,
        "refused": end["outcome"] == "refused",
    }


# Drawing it.

A, B, STORE, WIDE = 78, 150, 196, 400
ROWS = {"write": 92, "pause": 142, "take": 222, "wake": 302}


def text(x, y, words, kind="", anchor="start"):
    return (f'<text x="{x}" y="{y}" class="{kind}" text-anchor="{anchor}">'
            f"{html.escape(words)}</text>")


def line(x1, y1, x2, y2, kind):
    return f'<line x1="{x1}" y1="{y1}" x2="{x2}" y2="{y2}" class="{kind}"/>'


def box(y, kind, *words):
    """What the store says of the invoice now."""
    parts = [f'<rect x="{STORE}" y="{y - 24}" width="190" height="48" rx="6" '
             f'class="{kind}"/>']
    for at, one in zip((y - 5, y + 14), words):
        parts.append(text(STORE + 10, at, one, "" if kind == "box" else kind))
    return "".join(parts)


def arrow(x, y, kind):
    stopped = kind == "good"  # by the fence, which stands before the store
    end = STORE - (18 if stopped else 4)
    fence = line(end + 5, y - 20, end + 5, y + 20, "fence good") if stopped else ""
    return (fence + line(x, y, end, y, f"write {kind}")
            + f'<path d="M{end - 8} {y - 6} L{end} {y} L{end - 8} {y + 6}" '
              f'class="write {kind}"/>')


def draw(report):
    told = story(report)
    first, second = told["first"], told["second"]
    title = "With Tenure's fence" if told["refused"] else "With a lock alone"
    if told["refused"]:
        ending, kind = (f"refused: {first} < {second}", "B's invoice is safe"), "good"
    else:
        ending, kind = ("overwritten by A", "B's invoice is lost"), "bad"
    said = (f"{title}: pod A is paused while it holds the lock. Pod B takes over and "
            f"writes the invoice. Pod A wakes up and writes: {ending[0]}. {ending[1]}.")
    write, pause, take, wake = (ROWS[key] for key in ("write", "pause", "take", "wake"))
    parts = [
        f'<rect x="1" y="1" width="{WIDE - 2}" height="358" rx="8" class="page"/>',
        text(16, 32, title, "title"),
        text(A, 60, "pod A", "", "middle"), text(B, 60, "pod B", "", "middle"),
        text(STORE + 95, 60, "the invoice", "", "middle"),
        line(A, pause, A, wake, "lane paused"), line(B, 72, B, take, "lane"),
        line(A, 76, A, pause, "holds a"), line(B, take - 12, B, wake + 16, "holds b"),
        arrow(A, write, "a"), box(write, "box", "written by A", f"generation {first}"),
        text(12, pause + 5, "0 s", "note"), text(A + 12, pause + 24, "paused", "note"),
        text(12, take + 5, f"{told['taken']:.1f} s", "note"),
        arrow(B, take, "b"), box(take, "box", "written by B", f"generation {second}"),
        text(12, wake + 5, f"{told['woke']:.1f} s", "note"),
        f'<circle cx="{A}" cy="{wake}" r="6" class="write a"/>',
        arrow(A + 6, wake, kind), box(wake, kind, *ending),
        text(12, 346, "A wakes up and finishes the write it had begun.", "note"),
    ]
    return (
        f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDE} 360" '
        f'width="{WIDE}" height="360" role="img">\n<title>{html.escape(said)}</title>\n'
        f"<style>{STYLE}</style>\n" + "\n".join(parts) + "\n</svg>\n"
    )


def pictures(recording):
    return {f"drill-{how}.svg": draw(recording[how]) for how in EXPECTED}


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--run", metavar="BINARY", help="record two new runs first")
    parser.add_argument("--folder", type=pathlib.Path, default=IMAGES)
    given = parser.parse_args()
    recording = given.folder / RECORDING
    if given.run:
        runs = {how: run_drill(given.run, how) for how in EXPECTED}
        recording.write_text(json.dumps(runs, indent=1) + "\n", encoding="utf-8")
    for name, svg in pictures(json.loads(recording.read_text("utf-8"))).items():
        (given.folder / name).write_text(svg, encoding="utf-8")


if __name__ == "__main__":
    main()
