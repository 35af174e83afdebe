"""What `tenure` prints on a terminal, and a picture of it."""

import contextlib
import html
import os
import pty
import re
import subprocess
import termios

from tests.harness.process import BINARY

COLORS = {"0": "#e6edf3", "31": "#ff7b72", "32": "#7ee787", "33": "#e3b341"}
CELL, LINE, MARGIN = 8.4, 20, 16


def on_terminal(columns: int, *words: str, **environment: str) -> str:
    reader, writer = pty.openpty()
    termios.tcsetwinsize(writer, (50, columns))
    output = b""
    with subprocess.Popen([BINARY, *words], stdout=writer, env={"TERM": "xterm", **environment}):
        os.close(writer)
        with contextlib.suppress(OSError):  # EIO is the end of a terminal's output
            while more := os.read(reader, 4096):
                output += more
    os.close(reader)
    return output.decode().replace("\r", "")


def as_svg(columns: int, text: str) -> str:
    """Each cell has its own position, so the columns line up in any font."""
    lines = text.splitlines()
    width, height = round(columns * CELL) + 2 * MARGIN, len(lines) * LINE + 2 * MARGIN
    parts = [
        f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {width} {height}" font-size="14"',
        f' width="{width}" font-family="Menlo, Consolas, DejaVu Sans Mono, monospace">',
        f'<rect width="{width}" height="{height}" rx="8" fill="#161b22"/>',
    ]
    for row, line in enumerate(lines):
        column, cells = 0, ""
        for color, span in re.findall(r"\x1b\[(\d+)m([^\x1b]*)", "\x1b[0m" + line):
            for cell in re.finditer(r"\S+( \S+)*", span):
                x = MARGIN + (column + cell.start()) * CELL
                cells += f'<tspan x="{x:.0f}" fill="{COLORS[color]}">{html.escape(cell[0])}</tspan>'
            column += len(span)
        parts.append(f'<text y="{MARGIN + 15 + row * LINE}">{cells}</text>')
    return "\n".join([*parts, "</svg>\n"])
