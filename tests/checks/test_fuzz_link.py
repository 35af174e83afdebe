"""`make fuzz` can be configured and linked. `unit` compiles its targets and runs their corpus."""

import os
import pathlib
import re

import fuzz_link
import pytest
import tree

pytestmark = pytest.mark.xdist_group("fuzz_link")
BUILD = pathlib.Path(os.environ.get("TENURE_BUILD", tree.ROOT / "build/dev"))


@pytest.fixture(scope="module")
def graph():
    targets = list(BUILD.glob("tests/unit/CMakeFiles/service_test.dir/*_group.cc.o"))
    if not targets:
        pytest.skip(f"{BUILD} lacks the fuzz targets: run `make build`, with TENURE_UNITS on")
    program = [*BUILD.glob("CMakeFiles/*.dir/*.o"), *BUILD.glob("sidecar/**/*.o")]
    return fuzz_link.read(targets + program)


def test_every_listed_source_and_function_exists():
    assert not [name for name in fuzz_link.listed(tree.ROOT) if not (tree.ROOT / name).exists()]
    text = (tree.ROOT / fuzz_link.LIST).read_text()
    functions = set(re.findall(r"^tenure_fuzz_target\(\w+ (\w+)\)", text, re.MULTILINE))
    declared = re.findall(r"^void (\w+)\(", (tree.ROOT / "tests/fuzz/targets.h").read_text(), re.M)
    assert functions and functions <= set(declared)


def test_every_source_that_the_targets_call_is_listed(graph):
    missing = fuzz_link.missing(tree.ROOT, graph, fuzz_link.listed(tree.ROOT))
    assert not missing, f"add these to _more in {fuzz_link.LIST}"


@pytest.mark.parametrize(
    "source", ["manifests/check/shared_settings.cc", "exec/process/run_outcome.cc"]
)
def test_a_source_that_is_not_listed_is_found(graph, source):
    sources = fuzz_link.listed(tree.ROOT) - {f"sidecar/{source}"}
    assert f"sidecar/{source}" in fuzz_link.missing(tree.ROOT, graph, sources)
