"""What the parts of a suite select, and what `make left-out` objects to."""

import sys

import pytest
import tree

sys.path.insert(0, str(tree.ROOT / "tests"))

import left_out  # noqa: E402
import run  # noqa: E402
import selection  # noqa: E402

QUICK = "tests/charts/test_a.py::test_quick"
GO, JAVA = (f"tests/charts/test_a_b.py::test_slow[{name}]" for name in ("go", "java"))
TESTS = {QUICK: False, GO: True, JAVA: True}
FILES = ["tests/charts/test_a.py", "tests/charts/test_a_b.py"]


@pytest.fixture
def problems(monkeypatch):
    def find(sample=(), listed=(), readme=None, files=FILES, long=()):
        monkeypatch.setattr(selection, "SAMPLES", {"charts:slow-sample": sample})
        monkeypatch.setattr(selection, "NOT_IN_CI", {("charts", "slow"): listed})
        monkeypatch.setattr(selection, "LONG", {"charts": long})
        monkeypatch.setattr(selection, "README", readme or {})
        chosen = left_out.selected("charts", TESTS, {"charts:quick", "charts:slow-sample", "fuzz"})
        return list(left_out.problems("charts", files, TESTS, chosen))

    return find


@pytest.mark.parametrize(
    "pattern, tests",
    [("a", [QUICK]), ("a_b::slow", [GO, JAVA]), ("a_b::s*[go]", [GO]), ("a_b::slo", [])],
)
def test_a_pattern_names_a_file_a_test_or_its_parameters(pattern, tests):
    assert [test for test in TESTS if selection.matches(pattern, test)] == tests


def test_a_file_needs_a_test_in_ci_or_a_reason(problems):
    (problem,) = problems()
    assert "no test of tests/charts/test_a_b.py" in problem
    assert problems(sample=["a_b::slow[go]"]) == problems(listed=["a_b"]) == []


def test_a_file_that_skips_itself_needs_a_reason(problems):
    (problem,) = problems(sample=["a_b"], files=[*FILES, "tests/charts/test_c.py"])
    assert "no test of tests/charts/test_c.py" in problem


@pytest.mark.parametrize("name", ["a", "gone"])
def test_an_outdated_reason_is_found(problems, name):
    (problem,) = problems(listed=["a_b", name])
    assert f"test_{name}.py runs in CI or does not exist" in problem


@pytest.mark.parametrize("pattern", ["a_b::renamed", "a::quick"])
def test_a_pattern_that_adds_nothing_is_found(problems, pattern):
    (problem,) = problems(sample=["a_b", pattern])
    assert problem.startswith(f"{pattern} adds no test")


def test_a_long_test_starts_first_and_must_exist(problems):
    (problem,) = problems(listed=["a_b"], long=["a_b::slow[java]", "a::renamed"])
    assert problem.startswith("a::renamed is no test")
    assert sorted(TESTS, key=lambda t: selection.start_order("charts", t)) == [JAVA, QUICK, GO]


@pytest.mark.parametrize("slices", [1, 2, 3, 4])
def test_each_test_is_in_exactly_one_slice(slices):
    parts = [selection.chosen(f"charts@{n + 1}of{slices}", TESTS) for n in range(slices)]
    assert sorted(test for part in parts for test in part) == sorted(TESTS)
    assert max(map(len, parts)) - min(map(len, parts)) <= 1


def test_the_test_of_a_readme_command_must_run_in_ci(problems):
    (problem,) = problems(listed=["a_b"], readme={"helm install": ("charts", "a_b::slow")})
    assert "`helm install`" in problem


def test_a_test_that_no_part_of_the_soak_has_is_found(monkeypatch):
    monkeypatch.setattr(selection, "SAMPLES", {"charts:soak-a": ("a", "a_b::slow[go]")})
    found = [text for text in left_out.problems("charts", FILES, TESTS, set()) if "soak" in text]
    assert len(found) == 1 and JAVA in found[0]


def test_the_parts_of_ci_are_read_from_its_stages():
    parts = left_out.parts_in_ci(tree.ROOT)
    samples = {part for part in selection.SAMPLES if ":soak-" not in part}
    assert {"unit", "readme", "release", *samples} - parts == {"cluster:installation"}


def test_every_folder_of_python_tests_is_a_suite():
    folders = {path.parent.name for path in tree.ROOT.glob("tests/*/test_*.py")}
    assert folders == set(run.PYTEST_RINGS)


@pytest.mark.parametrize("workers", [0, 2])
def test_a_run_names_the_tests_that_it_left_out(tmp_path, monkeypatch, capfd, workers):
    slow = "@pytest.mark.thorough\n@pytest.mark.parametrize('n', [1, 2])\ndef test_slow(n): 1/0\n"
    tree.write(tmp_path, "tests/charts/test_a.py", f"import pytest\n{slow}def test_quick(): pass\n")
    (tmp_path / "tests/selection.py").symlink_to(selection.__file__)
    monkeypatch.setattr(run, "ROOT", tmp_path)
    monkeypatch.setitem(run.AT_ONCE, "charts", workers)
    assert run.main(["--tally", "", "charts:quick"]) == 0
    assert capfd.readouterr().out.splitlines()[-3:] == [
        "left out: tests/charts/test_a.py: 2",
        "2 tests were left out of this run",
        "1 passed, 0 failed, 0 skipped",
    ]
    assert run.main(["--tally", "", "charts:quick", "charts:thorough"]) == 1
    assert "left out" not in capfd.readouterr().out
