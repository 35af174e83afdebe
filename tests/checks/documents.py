"""What the documents promise: commands that exist, links that lead somewhere."""

import pathlib
import re

import tree

LINK = re.compile(r"(?<!!)!?\[[^\]]*\]\(([^)\s]+)\)")
TARGET = re.compile(r"^([a-z][a-z0-9 -]*):(?!=)", re.MULTILINE)
COMMAND = re.compile(r"\bmake ((?:[a-z][a-z-]*)(?=[\s`,.;:)]|$))")
BLOCK = re.compile(r"^ *```\w*\n(.*?)^ *```$", re.MULTILINE | re.DOTALL)
FOR_DEVELOPERS = ("docs/development/", "ARCHITECTURE.md", "CONTRIBUTING.md", "sidecar/", "lab/")
MANUAL_WORDS = 62_000
REQUIRED = (
    "README.md", "ARCHITECTURE.md", "CONTRIBUTING.md", "SECURITY.md",
    "CHANGELOG.md", "LICENSE",
)


def missing_documents(root):
    return [f"{name} is missing" for name in REQUIRED if not (root / name).exists()]


def long_manual(root):
    """The users' manual is every page but the developers'. Words are counted as by `wc -w`."""
    words = sum(
        len((root / path).read_text(encoding="utf-8").split())
        for path in tree.files(root, ".md")
        if not str(path).startswith(FOR_DEVELOPERS)
        and not any(part.startswith(".") or part == "node_modules" for part in path.parent.parts)
    )
    if words < MANUAL_WORDS:
        return []
    return [f"the manual has {words} words: cut it to fewer than {MANUAL_WORDS}"]


def make_targets(root):
    text = (root / "Makefile").read_text(encoding="utf-8")
    return {name for match in TARGET.finditer(text) for name in match[1].split()}


def unknown_commands(root):
    """`make X` inside code of a document, where the Makefile has no X."""
    known = make_targets(root)
    problems = []
    for path in tree.files(root, ".md"):
        if str(path) == "docs/reference/cli.md":  # its blocks are help text
            continue
        fenced = False
        for number, text in tree.lines(root, path):
            if text.lstrip().startswith("```"):
                fenced = not fenced
            code = [text] if fenced or text.startswith("    ") else re.findall(
                r"`([^`]+)`", text
            )
            for piece in code:
                for name in COMMAND.findall(piece):
                    if name not in known:
                        problems.append(f"{path}:{number}: no target {name!r}")
    return problems


DELETES = re.compile(r"\bkubectl\b[^|&]* delete |\bhelm\b[^|&]* (?:uninstall|delete) ")
DEPLOYS = re.compile(
    r"\bkubectl\b[^|&]* (?:apply|create|replace) |\bhelm\b[^|&]* (?:install|upgrade|rollback) "
)


def deletes_too_early(script: str) -> bool:
    """Whether it deletes and then deploys, other than as `DRY RUN && DELETE && DEPLOY`."""
    lines = re.split(r"[;\n]", re.sub(r"(?<=[&|\\])\n", " ", script))
    for number, line in enumerate(lines):
        deletion = DELETES.search(line)
        if not deletion:
            continue
        proven = re.search(r"--dry-run=server.*&&", line[: deletion.start()])
        if DEPLOYS.search(line, deletion.end()) and not proven:
            return True
        if any(DEPLOYS.search(later) for later in lines[number + 1 :]):
            return True
    return False


def unproven_deletions(root: pathlib.Path) -> list[str]:
    """A recipe that leaves nothing running if its next step is refused."""
    return [
        f"{path}: write DRY RUN && DELETE && DEPLOY, with --dry-run=server, in:\n{script}"
        for path in tree.files(root, ".md")
        for section in re.split(r"\n##+ ", (root / path).read_text(encoding="utf-8"))
        if deletes_too_early(script := "".join(BLOCK.findall(section)))
    ]


def links(root):
    """Path, line number and target of each link to a page of ours."""
    for path in tree.files(root, ".md"):
        for number, text in tree.lines(root, path):
            for target in LINK.findall(text):
                if not re.match(r"^[a-z]+:", target):
                    yield path, number, target


def broken_links(root):
    return [
        f"{path}:{number}: {target} leads nowhere"
        for path, number, target in links(root)
        if not (root / path.parent / target.split("#")[0]).exists()
    ]


def missing_pages(root):
    """A page that a message, an alert or a comment names, and that does not exist."""
    kinds = (".h", ".cc", ".yaml", ".tpl", ".txt", ".sh", ".py")
    folders = ("sidecar", "lab", "charts", "crds", "clients", "examples", "tools")
    return [
        f"{path}:{number}: {page} does not exist"
        for path in tree.files(root, *kinds, under=folders)
        for number, text in tree.lines(root, path)
        for page in re.findall(r"\bdocs/[\w/-]+\.md", text)
        if not (root / page).exists()
    ]


def anchors(root, path):
    """What GitHub makes of a page's headings."""
    found = set()
    fenced = False
    for _, text in tree.lines(root, path):
        fenced ^= text.startswith("```")
        if text.startswith("#") and not fenced:
            plain = re.sub(r"[^\w\- ]", "", text.lstrip("#").strip().lower())
            found.add(plain.replace(" ", "-"))
    return found


def broken_anchors(root):
    """A link to a heading that the page does not have."""
    problems = []
    for path, number, target in links(root):
        file, _, anchor = target.partition("#")
        page = root / path.parent / file if file else root / path
        if not anchor or page.suffix != ".md" or not page.exists():
            continue
        if anchor not in anchors(root, page):
            problems.append(f"{path}:{number}: no heading for {target}")
    return problems


# In a rule's row of docs/development/testing.md: `Suite.Test`, `Suite.*`, `SuitePart*`, with
# "…" or "*" where a name goes on; or the name of a story; or of a claim of the simulation.
NAMED_TEST = re.compile(r"^[A-Z]\w+(?:[./][\w*]+)?[*…]*$|^[a-z]\w+[*…]*$")
DEFINED_TEST = re.compile(r"\bTEST(?:_F|_P)?\(\s*(\w+),\s*(\w+)\)")
INSTANTIATED = re.compile(r"\bINSTANTIATE_TEST_SUITE_P\(\s*(\w+),\s*(\w+)")
CHECKER = re.compile(r'\{"\w+ (\w+)",')


def known_tests(root):
    names = {path.stem for path in (root / "tests/golden").rglob("*.txt")}
    for path in (root / "tests").rglob("*.cc"):
        text = path.read_text(encoding="utf-8")
        names |= {f"{suite}.{test}" for suite, test in DEFINED_TEST.findall(text)}
        names |= {f"{name}/{suite}." for name, suite in INSTANTIATED.findall(text)}
        names |= set(CHECKER.findall(text))
    return names


def unknown_tests(root):
    """What docs/development/testing.md says checks a rule, and does not exist."""
    known = known_tests(root)
    problems = []
    if not (root / "docs/development/testing.md").exists():
        return []
    for number, text in tree.lines(root, "docs/development/testing.md"):
        if not re.match(r"^\| (?:[SL]\d+|fence) \|", text):
            continue
        for name in re.findall(r"`([^`]+)`", text.split(" | ")[-1]):
            if not NAMED_TEST.match(name) or re.match(r"^S\d+$", name):
                continue
            start = name.rstrip("*…")
            if name not in known and (
                start == name or not any(one.startswith(start) for one in known)
            ):
                problems.append(f"docs/development/testing.md:{number}: no test {name!r}")
    return problems
