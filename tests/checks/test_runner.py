"""tests/run.py counts what happened, and never calls nothing a success."""

import pathlib
import subprocess
import sys

import pytest
import tree

sys.path.insert(0, str(tree.ROOT / "tests"))
import run  # noqa: E402

GTEST = """<testsuites tests="3" failures="1" disabled="1">
 <testsuite name="S">
  <testcase name="Holds" classname="S" status="run" result="completed"/>
  <testcase name="Breaks" classname="S" status="run" result="completed">
   <failure message="x.cc:1&#x0A;Expected: more" type=""/>
  </testcase>
  <testcase name="Skips" classname="S" status="run" result="skipped">
   <skipped message="a_test.cc:7&#x0A;no IPv6 here"/>
  </testcase>
  <testcase name="DISABLED_Off" classname="S" status="notrun"/>
 </testsuite></testsuites>"""


def test_passed_failed_skipped_and_disabled_are_told_apart(tmp_path):
    report = tmp_path / "r.xml"
    report.write_text(GTEST)
    count = run.read_report(report)
    assert count.line() == "1 passed, 1 failed, 2 skipped"
    assert count.failures == ["S.Breaks: x.cc:1"]
    assert count.skips[0] == "S.Skips: no IPv6 here"


def test_a_test_that_was_interrupted_has_not_passed(tmp_path):
    report = tmp_path / "r.xml"
    report.write_text('<a><testcase classname="t" name="x"/><testcase time="0.020"/></a>')
    assert run.read_report(report).line() == "1 passed, 0 failed, 0 skipped"


def test_a_file_that_was_skipped_as_a_whole_has_its_reason(tmp_path):
    report = tmp_path / "r.xml"
    report.write_text(
        '<a><testcase classname="" name="t.x"><skipped message="collection skipped">'
        "('/t/x.py', 3, 'Skipped: NOT TRIED: no server')</skipped></testcase></a>"
    )
    assert run.read_report(report).skips == [".t.x: NOT TRIED: no server"]


def test_a_program_without_a_report_is_a_failure(tmp_path):
    count = run.count_program("p", tmp_path / "none.xml", exited_well=True)
    assert count.line() == "0 passed, 1 failed, 0 skipped"


def test_a_program_that_passes_and_then_exits_badly_is_a_failure(tmp_path):
    report = tmp_path / "r.xml"
    report.write_text('<a><testcase name="x" classname="S" status="run"/></a>')
    count = run.count_program("p", report, exited_well=False)
    assert count.line() == "1 passed, 1 failed, 0 skipped"


def test_a_torn_report_is_a_failure(tmp_path):
    report = tmp_path / "r.xml"
    report.write_text(GTEST[:100])
    count = run.count_program("p", report, exited_well=True)
    assert count.line() == "0 passed, 1 failed, 0 skipped"


def test_a_ring_without_results_is_a_failure(tmp_path, monkeypatch):
    monkeypatch.setattr(run, "run_pytest", lambda *_: run.Count())
    count = run.run_ring("checks", tmp_path, tmp_path)
    assert count.failures == ["checks: the ring produced no results"]


def run_main(tmp_path, monkeypatch, capsys, count):
    monkeypatch.setattr(run, "run_pytest", lambda *_: count)
    tally = tmp_path / "tally"
    code = run.main(["--build", str(tmp_path), "--tally", str(tally), "checks"])
    return code, capsys.readouterr().out.splitlines(), tally.read_text()


def test_the_last_line_is_the_count(tmp_path, monkeypatch, capsys):
    count = run.Count(2, [], ["s: why"])
    code, lines, tally = run_main(tmp_path, monkeypatch, capsys, count)
    assert (code, lines[-1]) == (0, "2 passed, 0 failed, 1 skipped")
    assert "skipped: s: why" in lines
    assert tally == "2 passed, 0 failed, 1 skipped\n"


def test_skips_with_one_reason_share_a_line():
    lines = run.skip_summary(["a: needs root", "b: no Go", "c: needs root"])
    assert list(lines) == ["skipped: a and 1 more: needs root", "skipped: b: no Go"]


def test_one_failure_or_only_skips_fail_the_run(tmp_path, monkeypatch, capsys):
    for count in (run.Count(2, ["f"], []), run.Count(0, [], ["s"])):
        code, _, _ = run_main(tmp_path, monkeypatch, capsys, count)
        assert code == 1


def test_a_run_of_only_known_failures_succeeds(tmp_path, monkeypatch, capsys):
    code, lines, _ = run_main(tmp_path, monkeypatch, capsys, run.Count(known=["S.a: starves"]))
    assert (code, lines[-1]) == (0, "0 passed, 0 failed, 0 skipped, 1 known failures")


def test_known_failures_are_neither_passed_nor_skipped(tmp_path, monkeypatch, capsys):
    known = '<properties><property name="known_failure" value="starves"/></properties>'
    report = tmp_path / "r.xml"
    report.write_text(
        f'<a><testcase classname="S" name="a">{known}</testcase>'
        f'<testcase classname="S" name="b"><failure message="other"/>{known}</testcase>'
        '<testcase classname="t" name="c"><skipped type="pytest.xfail" message="repeats"/>'
        "</testcase></a>"
    )
    _, lines, _ = run_main(tmp_path, monkeypatch, capsys, run.read_report(report))
    assert lines[-4:] == [
        "known failure: S.a: starves",
        "known failure: t.c: repeats",
        "FAILED: S.b: other",
        "0 passed, 1 failed, 0 skipped, 2 known failures",
    ]


@pytest.mark.parametrize("code, ran", [(0, ["examples", "unit"]), (1, ["examples"])])
def test_only_the_cpp_suites_wait_for_the_compiler(tmp_path, monkeypatch, code, ran):
    script = f"until [ -e examples ]; do sleep 0.01; done; touch built; exit {code}"
    tree.write(tmp_path, "tools/build.sh", f"#!/bin/sh\ncd {tmp_path}; {script}\n")
    (tmp_path / "tools/build.sh").chmod(0o755)
    seen = []

    def run_suite(suite, *_):
        seen.append(suite)
        assert (tmp_path / "built").exists() == (suite == "unit")
        (tmp_path / suite).touch()
        return run.Count(1)

    monkeypatch.setattr(run, "ROOT", tmp_path)
    monkeypatch.setattr(run, "run_ring", run_suite)
    assert run.main(["--tally", "", "--compile", "examples", "unit"]) == code
    assert seen == ran


@pytest.mark.parametrize("name", ["nonsense", "unit@1of2", "fences@0of2", "fences@3of2"])
def test_an_unknown_ring_is_refused(name):
    runner = pathlib.Path(run.__file__)
    done = subprocess.run(
        [sys.executable, str(runner), name], capture_output=True, check=False
    )
    assert done.returncode == 2
