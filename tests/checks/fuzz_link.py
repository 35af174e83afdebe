"""Finds out, from the objects of the development build, whether the fuzz targets would link.

That build compiles the targets for corpus_test, but links them with the whole program. `make fuzz`
links only the sources that tests/fuzz/CMakeLists.txt lists, and compiling those again takes too
long for CI. So this follows the calls as the linker would: a source that is needed for one
function brings all its calls with it.
"""

import bisect
import collections
import pathlib
import re
import subprocess

LIST = "tests/fuzz/CMakeLists.txt"
SYMBOL = re.compile(r"^(\w{16}) (?:g | w|u ).{5} (\.\S+)\t.* (\S+)$", re.MULTILINE)
RELOCATION = re.compile(r"^(\w{16}) \S+ +(_Z\w*tenure\w*)", re.MULTILINE)
SOURCE = re.compile(r".*(?:^|/)((?:sidecar|lab|tests)/\S+\.cc):")

Graph = dict[str, set[str]]  # sources, sections and symbols, each with what it needs


def listed(root: pathlib.Path) -> set[str]:
    """The sources that the fuzz build compiles."""
    text = (root / LIST).read_text(encoding="utf-8")
    targets, folders, more = (
        re.findall(rf"{start}\s([^)]*)\)", text)[0].split()
        for start in (r"set\(_targets", r"foreach\(_library", r"set\(_more")
    )
    paths = [root / "sidecar" / name for name in more]
    paths += [path for name in folders for path in root.glob(f"sidecar/**/{name}/**/*.cc")]
    paths = [path for path in paths if path.name != "build_info.cc"]
    for name in targets:
        path = name.strip('"').replace("${PROJECT_SOURCE_DIR}", str(root))
        paths.append(root / "tests/fuzz" / path)
    return {str(path.relative_to(root)) for path in paths}


def _output(*words: str | pathlib.Path) -> str:
    return subprocess.run(words, capture_output=True, text=True, check=True).stdout


def _line_table(path: pathlib.Path) -> list[tuple[int, str]]:
    """Each address in .text with its source, or "" for a header. That is the longest sequence."""
    longest: list[tuple[int, str]] = []
    sequence, source = [], ""
    for line in _output("readelf", "-W", "--debug-dump=decodedline", path).splitlines():
        words = line.split()
        if line.endswith(":"):
            source = found[1] if (found := SOURCE.match(line)) else ""
        elif len(words) > 2 and words[1].isdigit():
            sequence.append((int(words[2], 16), source))
        elif len(words) > 2 and words[1] == "-":
            longest, sequence = max(longest, sequence, key=len), []
    return longest


def _add_object(graph: Graph, path: pathlib.Path) -> None:
    """The code in .text belongs to a source. An inline function has a section of its own."""
    lines = [(0, ""), *_line_table(path)]

    def source_at(offset: str) -> str:
        return lines[bisect.bisect(lines, int(offset, 16), key=lambda line: line[0]) - 1][1]

    for offset, section, symbol in SYMBOL.findall(_output("objdump", "-t", path)):
        if section == ".text" and (source := source_at(offset)):
            graph[symbol].add(source)
        elif "._Z" in section:
            graph[symbol].add(section)
    for table in _output("objdump", "-r", path).split("RELOCATION RECORDS FOR [")[1:]:
        section = table.partition("]")[0]
        for offset, symbol in RELOCATION.findall(table):
            graph[source_at(offset) if section == ".text" else section].add(symbol)


def read(objects: list[pathlib.Path]) -> Graph:
    graph: Graph = collections.defaultdict(set)
    for path in objects:
        _add_object(graph, path)
    return graph


def missing(root: pathlib.Path, graph: Graph, sources: set[str]) -> set[str]:
    """The sources that the targets need, directly or through `sources`, but which it lacks.
    A generated source comes with its folder."""
    seen = {source for source in sources if source.startswith("tests/fuzz/")}
    waiting, lacking = list(seen), set()
    while waiting:
        for needed in graph[waiting.pop()] - seen:
            seen.add(needed)
            if needed.endswith(".cc") and needed not in sources and (root / needed).exists():
                lacking.add(needed)
            else:
                waiting.append(needed)
    return lacking
