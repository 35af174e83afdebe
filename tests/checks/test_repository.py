"""The repository keeps its own rules."""

import os
import pathlib
import re
import subprocess

import collisions
import documents
import group_layers
import imports
import includes
import purity
import pytest
import required
import rules
import sources
import tree
import words

pytestmark = pytest.mark.quick

RULES = [
    required.missing_entries,
    required.unused_libraries,
    required.outdated_crds,
    imports.circular_imports,
    includes.direction,
    includes.external_headers,
    collisions.namespaces,
    collisions.names_that_meet,
    group_layers.upward_includes,
    rules.too_many_hazards,
    rules.too_many_time_constants,
    sources.not_built,
    sources.too_long,
    includes.kernel_independence,
    sources.vague_names,
    words.machine_paths,
    words.registry_hosts,
    words.clock_reads,
    words.unlimited_json,
    words.sleeps,
    words.left_for_later,
    documents.missing_documents,
    documents.long_manual,
    documents.unknown_commands,
    documents.unproven_deletions,
    documents.broken_links,
    documents.missing_pages,
    documents.broken_anchors,
    documents.unknown_tests,
]
BUILD = pathlib.Path(os.environ.get("TENURE_BUILD", tree.ROOT / "build/dev"))


@pytest.mark.parametrize("rule", RULES, ids=lambda rule: rule.__name__)
def test_the_repository_has_no(rule):
    problems = rule(tree.ROOT)
    assert not problems, "\n" + "\n".join(problems)


def test_the_limits_of_the_rules_leave_no_room():
    """Also shows that the patterns still find them."""
    found = rules.hazards(tree.ROOT), rules.time_constants(tree.ROOT)
    assert found == (rules.HAZARDS, rules.TIME_CONSTANTS), "lower the limits in rules.py"


@pytest.mark.parametrize("folder", ["support/base", "core/authority", "core/group", "core/work"])
def test_the_core_is_pure_by_its_symbols(folder):
    archive = BUILD / "sidecar" / folder / f"libtenure_{folder.partition('/')[2]}.a"
    assert archive.exists(), f"{archive} is not built: run `make build`"
    assert list(purity.undefined(archive)), "nm shows no symbols"
    problems = purity.impurities(archive)
    assert not problems, "\n" + "\n".join(problems)


def test_the_program_has_one_thing_under_each_name():
    objects = collisions.linked_objects(BUILD)
    assert len(objects) > 10, "ninja names too few objects"
    problems = collisions.collisions(objects)
    assert not problems, "\n" + "\n".join(problems)


def test_no_pod_has_what_helps_at_a_desk():
    """The API server with its faults and the drill's store are tenure-lab's."""
    done = subprocess.run(
        ["nm", "-C", str(BUILD / "sidecar/cli/tenure")],
        stdout=subprocess.PIPE, text=True, check=True,
    )
    assert "tenure::exec::" in done.stdout
    found = re.findall(r"sqlite3_\w+|tenure::(?:api_server|drill|planning)::\w+", done.stdout)
    assert not found, sorted(set(found))[:10]


def test_the_rules_have_files_to_read():
    assert len(tree.files(tree.ROOT, ".cc", under=("sidecar",))) > 10
    assert len(tree.files(tree.ROOT, ".h", under=("sidecar",))) > 10
