"""Each release's programs, unchanged and in three pods, do the work that they did with it."""

import dataclasses
import re

import pytest
import work_done
from ledger import differences
from programs import NOT_RUN, PROGRAMS
from tests.harness import releases
from tests.harness.client_readme import BLOCK
from work_done import THIS_BUILD, clients_of, own_build

BY_NAME = {str(program): program for program in PROGRAMS}


def compare(program, builds, folder):
    """For each build whose work differs from the record: the differences, and the details."""
    expected = releases.work(program.release)[program.name]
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
    "name",
    [
        "0f8e0ab:tick", "0f8e0ab:exec", "0f8e0ab:nightly-billing", "295eebd6:exec-schedule",
        "295eebd6:retried", "295eebd6:guides/bill.py", "295eebd6:test-fence",
    ],
)  # fmt: skip
@releases.skipped_without_history()
def test_a_program_does_its_recorded_work_with_this_build(check, name):
    check(BY_NAME[name], [THIS_BUILD])


@pytest.mark.parametrize("name", ["0f8e0ab:tick", "295eebd6:retried", "295eebd6:node/main.mjs"])
@releases.skipped_without_history()
def test_a_program_does_its_recorded_work_with_its_own_library(check, name):
    program = BY_NAME[name]
    tree = releases.build(program.release, "source")
    build = dataclasses.replace(THIS_BUILD, name=f"library of {program.release}", tree=tree)
    check(program, [build])


@pytest.mark.thorough
@pytest.mark.parametrize("program", PROGRAMS, ids=str)
@releases.skipped_without_history()
def test_a_program_does_the_same_work_with_every_build(check, program):
    builds = [own_build(program.release), THIS_BUILD]
    if program.sidecar:
        builds.append(clients_of(program.release))
        if program.release == "34f421ad" and f"295eebd6:{program.name}" not in BY_NAME:
            builds.append(clients_of("295eebd6"))
    check(program, builds)


@pytest.mark.thorough
@pytest.mark.parametrize("program", [one for one in PROGRAMS if one.broken_in], ids=str)
@releases.skipped_without_history()
def test_the_release_that_broke_a_program_is_caught(program, tmp_path):
    """Also reports whether this sidecar is enough to repair it, without a new library."""
    broken, upgraded = own_build(program.broken_in), clients_of(program.broken_in)
    failures = compare(program, [broken, upgraded], tmp_path)
    assert broken in failures
    if upgraded in failures:
        pytest.xfail(f"THE LIBRARY MUST BE UPGRADED TOO: {failures[upgraded][0]}")


def code_blocks(release: str) -> set[tuple[str, str]]:
    """The source and the text of each program in the READMEs of the clients."""
    tree = releases.build(release, "source")
    return {
        (f"{page.relative_to(tree)}#{name}", code)
        for page in tree.glob("clients/**/README.md")
        for name, _, code in BLOCK.findall(page.read_text(encoding="utf-8"))
        if name not in ("", "CMakeLists.txt")
    }


@pytest.mark.parametrize("release", releases.RELEASES)
@releases.skipped_without_history()
def test_every_program_of_a_release_has_a_row(release):
    tree = releases.build(release, "source")
    rows = [program for program in PROGRAMS if program.release == release]
    earlier = map(code_blocks, releases.RELEASES[: releases.RELEASES.index(release)])
    published = {source for source, _ in code_blocks(release).difference(*earlier)}
    published |= {str(path.relative_to(tree)) for path in tree.glob("examples/*") if path.is_dir()}
    published -= {
        f"{program.source.partition('#')[0]}#{name}" for program in rows for name in program.imports
    }
    # The readers belong to the first release, and have a row for each language.
    exempt = {what.removesuffix(f" of {release}") for what in NOT_RUN} | {"examples/readers"}
    assert published - {program.source for program in rows} <= exempt

    readme = (tree / "README.md").read_text(encoding="utf-8")
    quoted = {text for program in rows for text in program.quoted}
    assert [text for text in quoted if text not in readme] == []
    assert set(re.findall(r"^tenure exec .*", readme, re.MULTILINE)) <= quoted
    assert releases.work(release).keys() == {program.name for program in rows}


@pytest.mark.thorough
@pytest.mark.parametrize("what", NOT_RUN)
def test_what_has_no_row_is_reported(what):
    pytest.skip(f"NOT RUN IN THREE PODS: {NOT_RUN[what]}")
