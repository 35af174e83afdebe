"""The last release's programs, in three pods, do the work that they did with it."""

import dataclasses
import re

import pytest
import work_done
from ledger import differences
from programs import NOT_RUN, PROGRAMS
from tests.harness import releases
from tests.harness.client_readme import BLOCK
from work_done import THIS_BUILD, released_build, released_clients

BY_NAME = {str(program): program for program in PROGRAMS}


def compare(program, builds, folder):
    """For each build whose work differs from the record: the differences, and the details."""
    expected = releases.work()[program.name]
    failures = {}
    for build, done in work_done.run(program, builds, folder).items():
        print(f"{program}, {build.name}: {done.outcome}")
        if found := differences(expected, done.outcome):
            failures[build] = f"{build.name}: {'; '.join(found)}", done.details
    return failures


@pytest.fixture
def check(tmp_path):
    def check(program, builds):
        if failures := compare(program, builds, tmp_path).values():
            summary = " | ".join(found for found, _ in failures)
            pytest.fail("\n".join([summary, *map("\n".join, failures)]), pytrace=False)

    return check


@pytest.mark.parametrize(
    "name", ["exec", "nightly-billing", "exec-schedule", "retried", "guides/main.py", "test-fence"]
)
@releases.skipped_without_history()
def test_a_program_does_its_recorded_work_with_this_build(check, name):
    check(BY_NAME[name], [THIS_BUILD])


@pytest.mark.parametrize("name", ["by_key/mail.py", "retried", "node/main.mjs"])
@releases.skipped_without_history()
def test_a_program_does_its_recorded_work_with_its_own_library(check, name):
    build = dataclasses.replace(THIS_BUILD, name="released library", tree=releases.build("source"))
    check(BY_NAME[name], [build])


@pytest.mark.thorough
@pytest.mark.parametrize("program", PROGRAMS, ids=str)
@releases.skipped_without_history()
def test_a_program_does_the_same_work_with_every_build(check, program):
    builds = [released_build(), THIS_BUILD]
    check(program, [*builds, released_clients()] if program.sidecar else builds)


@releases.skipped_without_history()
def test_every_program_of_the_release_has_a_row():
    tree = releases.build("source")
    published = {
        f"{page.relative_to(tree)}#{name}"
        for page in tree.glob("clients/**/README.md")
        for name, _, _ in BLOCK.findall(page.read_text(encoding="utf-8"))
        if name and not name.endswith(("CMakeLists.txt", ".tar.gz"))
    }
    published |= {str(path.relative_to(tree)) for path in tree.glob("examples/*") if path.is_dir()}
    published -= {
        f"{one.source.partition('#')[0]}#{name}" for one in PROGRAMS for name in one.imports
    }
    assert published - {one.source for one in PROGRAMS} <= NOT_RUN.keys()

    for program in PROGRAMS:
        for text in program.quoted:
            assert text in (tree / program.source).read_text(encoding="utf-8")
    readme = (tree / "README.md").read_text(encoding="utf-8")
    quoted = {text for program in PROGRAMS for text in program.quoted}
    assert set(re.findall(r"^tenure exec .*", readme, re.MULTILINE)) <= quoted
    assert releases.work().keys() == {program.name for program in PROGRAMS}


@pytest.mark.thorough
@pytest.mark.parametrize("what", NOT_RUN)
def test_what_has_no_row_is_reported(what):
    pytest.skip(f"NOT RUN IN THREE PODS: {NOT_RUN[what]}")
