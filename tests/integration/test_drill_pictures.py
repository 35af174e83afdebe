"""The README's pictures of the drill are what a real run shows, and can be made
again."""

import os
import subprocess
import sys

import pytest
from open_api import ROOT
from tests.harness.process import BINARY

pytestmark = pytest.mark.thorough

TOOL = ROOT / "tools/draw_drill.py"
PICTURES = ("drill-unfenced.svg", "drill-fenced.svg")


def draw(*arguments):
    subprocess.run([sys.executable, TOOL, *arguments], check=True, timeout=600)


def test_the_pictures_are_drawn_from_the_recording_beside_them(tmp_path):
    images = ROOT / "docs/images"
    os.symlink(images / "drill.json", tmp_path / "drill.json")
    draw("--folder", tmp_path)
    for name in PICTURES:
        drawn = (tmp_path / name).read_text(encoding="utf-8")
        assert drawn == (images / name).read_text(encoding="utf-8"), name


def test_a_new_run_shows_the_same(tmp_path):
    draw("--run", BINARY, "--folder", tmp_path)
    unfenced, fenced = (
        (tmp_path / name).read_text(encoding="utf-8") for name in PICTURES
    )
    assert "invoice is lost" in unfenced and "refused" not in unfenced
    assert "refused" in fenced and "lost" not in fenced
