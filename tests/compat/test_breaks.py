"""Each intended break has its upgrade step in the changelog, and each step has a test."""

import re

import pytest
from breaks import BREAKS, covers
from programs import PROGRAMS
from tests.harness.project import VERSION
from tests.harness.releases import ROOT

pytestmark = pytest.mark.quick


def entries():
    """The items of this version's section, each on one line."""
    changelog = (ROOT / "CHANGELOG.md").read_text(encoding="utf-8")
    section = changelog.partition(f"\n## {VERSION}\n")[2].partition("\n## ")[0]
    return [" ".join(entry.split()) for entry in section.split("\n- ")[1:]]


def test_the_changelog_names_each_break():
    section = " ".join(entries())
    assert [one.changelog for one in BREAKS if one.changelog not in section] == []


def test_each_upgrade_step_has_a_test():
    tested = [one.changelog for one in BREAKS if one.tests or one.edits]
    steps = [entry for entry in entries() if "**Upgrade" in entry]
    assert [step for step in steps if not any(words in step for words in tested)] == []


def test_each_named_test_exists():
    for file, name in (test.split("::") for one in BREAKS for test in one.tests):
        assert re.search(rf"\b{name}\b", (ROOT / "tests" / file).read_text(encoding="utf-8")), name


def test_each_edit_belongs_to_a_program():
    assert {name for one in BREAKS for name in one.edits} <= {one.name for one in PROGRAMS}


def test_a_pattern_covers_only_the_facts_that_it_names():
    assert covers("routes: GET /v1/a?b .locks[].*", "routes: GET /v1/a?b .locks[].key")
    assert not covers("routes: GET /v1/a?b", "routes: GET /v1/a/b")
