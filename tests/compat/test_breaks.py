"""Each intended break has its upgrade step in the changelog."""

import pytest
from breaks import BREAKS, covers
from programs import PROGRAMS
from tests.harness.project import VERSION
from tests.harness.releases import ROOT

pytestmark = pytest.mark.quick


def test_the_changelog_names_each_break():
    changelog = (ROOT / "CHANGELOG.md").read_text(encoding="utf-8")
    section = changelog.partition(f"\n## {VERSION}\n")[2].partition("\n## ")[0]
    assert [one.changelog for one in BREAKS if one.changelog not in " ".join(section.split())] == []


def test_each_edit_belongs_to_a_program():
    assert {name for one in BREAKS for name in one.edits} <= {one.name for one in PROGRAMS}


def test_a_pattern_covers_only_the_facts_that_it_names():
    assert covers("routes: GET /v1/a?b .locks[].*", "routes: GET /v1/a?b .locks[].key")
    assert not covers("routes: GET /v1/a?b", "routes: GET /v1/a/b")
