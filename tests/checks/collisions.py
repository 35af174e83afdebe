"""One name, one thing: two definitions under one name are no error to a linker.

An inline function or constant, a vtable, whatever a template makes of a class: each
object that uses one has a copy, and the program gets the copy that comes first. So a
folder has a namespace of its own, and here the copies are compared.
"""

import collections
import mmap
import pathlib
import re
import struct
import subprocess

import includes
import tree

CORE = {"base", "authority", "ports", "coordinator"}
NAMESPACE = re.compile(r"^namespace (tenure[\w:]*) \{")


def namespaces(root):
    """A file that does not keep to the namespace of its folder."""
    problems = []
    for path in tree.files(root, ".h", ".cc", under=("sidecar", "lab")):
        folder = (includes.folder_of(path) or path.parent).name
        own = "tenure" if folder in CORE else f"tenure::{folder}"
        for number, text in tree.lines(root, path):
            found = NAMESPACE.match(text)
            if found and found[1] != own:
                problems.append(f"{path}:{number}: {found[1]} is not {own}")
    return problems


# ELF for 64 bits, least byte first, as <elf.h> has it.
SECTION, SYMBOL, RELOCATION = "<IIQQQQIIQQ", "<IBBHQQ", "<QQq"
SYMTAB, RELA, NOBITS, SYMTAB_SHNDX = 2, 4, 8, 18
LOCAL, UNDEFINED, ELSEWHERE = 0, 0, 0xFFFF
OURS = b"6tenure"  # the namespace as it stands in every name that has to do with it


PLAIN = re.compile(r"^(?:template <[^>]*> )?[\w:<>,*& ]+?[ *&](\w+)(?:\[\w*\])?\s*[(={;]")
ALIAS = re.compile(r"^(?:using|namespace) (\w+) = ")
KIND = re.compile(r"^(?:struct|class|enum(?: class)?) (\w+)")


def file_local(root, path):
    """{name: its first line} of the anonymous namespace of a source."""
    found, inside = {}, False
    for _, line in tree.lines(root, path):
        if line.startswith(("namespace {", "}  // namespace")):
            inside = line.startswith("namespace {")
        elif inside and re.match(r"[A-Za-z]", line) and not line.startswith("TEST"):
            name = ALIAS.match(line) or KIND.match(line)
            if name or (not line.startswith("using") and (name := PLAIN.match(line))):
                found.setdefault(name[1], line)
    return found


def names_that_meet(root):
    """The sources of a folder and its subfolders are compiled as one."""
    first, problems = {}, []
    for path in tree.files(root, ".cc", under=("sidecar", "lab", "tests/unit")):
        folder = includes.folder_of(path) or path.parts[:3]
        for name, line in file_local(root, path).items():
            before = first.setdefault((folder, name), (path, line))
            same_alias = before[1] == line and ALIAS.match(line)
            if before[0] != path and not same_alias:
                problems.append(f"{path}: {name} is also in {before[0]}: rename or share it")
    return problems


def linked_objects(build, program="sidecar/cli/tenure"):
    """The objects of `program`, also those that come to it in an archive."""
    done = subprocess.run(
        ["ninja", "-C", str(build), "-t", "inputs", program],
        stdout=subprocess.PIPE,
        text=True,
        check=True,
    )
    names = [line for line in done.stdout.splitlines() if line.endswith(".o")]
    return [pathlib.Path(build, name) for name in names]


def definitions(path):
    """(name, size, bytes, names referred to) of what is ours in an object."""
    with open(path, "rb") as file:
        with mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ) as data:
            yield from _definitions(data)


def _definitions(data):
    start = struct.unpack_from("<Q", data, 0x28)[0]
    # The first section has the count where the header has no room for it.
    count = struct.unpack_from("<H", data, 0x3C)[0]
    count = count or struct.unpack_from(SECTION, data, start)[5]
    sections = [struct.unpack_from(SECTION, data, start + 64 * i) for i in range(count)]

    def content(section):
        return data[section[4] : section[4] + section[5]]

    table = next(s for s in sections if s[1] == SYMTAB)
    names = content(sections[table[6]])
    symbols = list(struct.iter_unpack(SYMBOL, content(table)))
    homes = next((content(s) for s in sections if s[1] == SYMTAB_SHNDX), b"")
    relocations = {s[7]: s for s in sections if s[1] == RELA}

    def name_of(symbol):
        name = names[symbol[0] : names.index(b"\0", symbol[0])]
        # One object refers to a literal by a numbered label, another by its nameless section.
        return b"" if name.startswith(b".LC") else name

    for number, symbol in enumerate(symbols):
        _, info, _, home, value, size = symbol
        if info >> 4 == LOCAL or home == UNDEFINED or OURS not in name_of(symbol):
            continue
        if home == ELSEWHERE:
            home = struct.unpack_from("<I", homes, 4 * number)[0]
        section = sections[home]
        held = b"" if section[1] == NOBITS else content(section)[value : value + size]
        refers = ()
        if home in relocations:
            refers = tuple(
                (at - value, name_of(symbols[what >> 32]))
                for at, what, _ in struct.iter_unpack(
                    RELOCATION, content(relocations[home])
                )
                if value <= at < value + size
            )
        yield name_of(symbol), size, held, refers


def collisions(objects):
    """A name of ours that is not the same thing in all `objects`."""
    found = collections.defaultdict(dict)
    for path in objects:
        for name, size, held, refers in definitions(path):
            # Of what a callee may throw the compiler knows more in one file than in
            # another: a copy is compared with those that clean up as often.
            cleaned = sum(to == b"_Unwind_Resume" for _, to in refers)
            copies = found[name, cleaned]
            copies.setdefault((size, held, refers), pathlib.Path(path).name)
    return [
        f"{_readable(name)} is not the same in {' and '.join(copies.values())}"
        for (name, _), copies in sorted(found.items())
        if len(copies) > 1
    ]


def _readable(name):
    done = subprocess.run(
        ["c++filt", name.decode()], stdout=subprocess.PIPE, text=True, check=True
    )
    return done.stdout.strip()
