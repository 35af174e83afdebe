#!/usr/bin/env python3
"""Prints the third-party licences of the programs in a release build.

    tools/notices.py BUILD_FOLDER
"""

import sys
from pathlib import Path

import sbom


def main(build: str) -> None:
    programs = "tenure", "tenure-lab"
    linked = {part for name in programs for part in sbom.parts(Path(build), name)}
    sys.stdout.buffer.write(sbom.notices(sorted(linked)).encode())


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    main(*sys.argv[1:])
