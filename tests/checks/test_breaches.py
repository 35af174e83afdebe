"""Each check can fail: a small tree with one breach is reported, and the same
tree without it is not."""

import subprocess

import collisions
import documents
import group_layers
import imports
import includes
import purity
import pytest
import sources
import words
from tree import write

# rule, file, text that keeps it, text that breaks it
BREACHES = [
    *(
        (
            documents.unproven_deletions,
            "docs/a.md",
            "```sh\nkubectl apply --dry-run=server -f a &&\n  kubectl delete -f a &&\n"
            "  kubectl apply -f a\nkubectl delete role a\n```\n",
            f"```sh\n{script}\n```\n",
        )
        for script in (
            "kubectl delete -f a &&\n  kubectl apply -f a",
            "kubectl apply --dry-run=server -f a\nkubectl delete -f a && kubectl apply -f a",
            "kubectl apply --dry-run=server -f a && kubectl delete -f a\nkubectl apply -f a",
            "helm uninstall a\n```\n\n```sh\nhelm install a ./a",
        )
    ),
    (
        includes.direction,
        "sidecar/core/authority/a.cc",
        '#include "sidecar/support/base/b.h"\n',
        '#include "sidecar/kubernetes/kube/k.h"\n',
    ),
    (
        includes.direction,
        "sidecar/kubernetes/kube/a.cc",
        '#include "sidecar/kubernetes/ports/b.h"\n',
        '#include "sidecar/daemon/server/k.h"\n',
    ),
    (
        includes.direction,
        "sidecar/core/authority/a.cc",
        '#include "sidecar/core/authority/b.h"\n',
        '#include "sidecar/support/os/clock.h"\n',
    ),
    (
        includes.direction,
        "sidecar/daemon/a.cc",
        '#include "sidecar/daemon/server/b.h"\n',
        '#include "lab/server/b.h"\n',
    ),
    (
        includes.direction,
        "sidecar/daemon/server/a.cc",
        '#include "sidecar/daemon/server/b.h"\n',
        '#include "b.h"\n',
    ),
    (
        includes.direction,
        "sidecar/support/base/a.cc",
        "#include <string>\n",
        '#include "sidecar/extra/b.h"\n',
    ),
    (
        collisions.namespaces,
        "sidecar/kubernetes/kube/a.h",
        "namespace tenure::kube {\n",
        "namespace tenure {\n",
    ),
    (
        collisions.namespaces,
        "sidecar/support/base/a.h",
        "namespace tenure {\nnamespace {\n",
        "namespace tenure::base {\n",
    ),
    (
        group_layers.upward_includes,
        "sidecar/core/group/ownership/a.cc",
        '#include "sidecar/core/group/view.h"\n',
        '#include "sidecar/core/group/locks/holds.h"\n',
    ),
    (
        sources.not_built,
        "sidecar/support/base/CMakeLists.txt",
        "tenure_library(base SOURCES built.cc)\n",
        "tenure_library(base SOURCES rebuilt.cc)  # built.cc\n",
    ),
    (
        collisions.names_that_meet,
        "sidecar/support/base/a.cc",
        "namespace {\nint Two(int a) {\n}\n}  // namespace\n",
        "namespace {\nint One(int a) {\n}\n}  // namespace\n",
    ),
    (sources.too_long, "sidecar/support/base/a.h", "\n" * 150, "\n" * 151),
    (sources.too_long, "sidecar/support/base/a.h", "  // why\n" * 151, "int a;  // why\n" * 151),
    *(
        (includes.direction, f"sidecar/{part}/a.cc", f'#include "sidecar/{kept}/b.h"\n',
         f'#include "sidecar/{broken}/b.h"\n')
        for part, kept, broken in (
            ("daemon", "kubernetes/cluster", "exec/process"),
            ("exec/steps", "exec/fence", "daemon"),
            ("manifests/check", "config", "exec/probe"),
            ("admin/runs", "manifests/check", "daemon"),
            ("admin", "kubernetes/kube", "cli"),
        )
    ),
    (
        includes.kernel_independence,
        "sidecar/core/authority/kernel/a.cc",
        '#include "sidecar/core/authority/output.h"\n',
        '#include "sidecar/core/authority/policy/demand.h"\n',
    ),
    (sources.too_long, "sidecar/support/base/a.cc", "\n" * 600, "\n" * 601),
    (sources.too_long, "tests/unit/a_test.cc", "\n" * 400, "\n" * 401),
    (
        words.machine_paths,
        "docs/a.md",
        "see /var/run/tenure and $HOME/work/x\n",
        "see /wo" "rk/main/a\n",
    ),
    (words.machine_paths, "Makefile", "a: /usr/bin/python3\n", "a: /ro" "ot/x\n"),
    (words.registry_hosts, "a.sh", "apt-get install x\n", "get deb.deb" "ian.org\n"),
    (
        words.clock_reads,
        "sidecar/kubernetes/kube/a.cc",
        "time_point last_time(now);\n",
        "auto t = std::chrono::steady_clock::now();\n",
    ),
    (words.clock_reads, "sidecar/kubernetes/kube/a.cc", "time_(0);\n", "time(nullptr);\n"),
    (words.unlimited_json, "sidecar/kubernetes/kube/a.cc", "ParseJson(a);\n", "json::parse(a);\n"),
    (words.sleeps, "sidecar/kubernetes/kube/a.cc", "Oversleep(3);\n", "sleep(3);\n"),
    (words.left_for_later, "sidecar/a.h", "// done\n", "// TO" "DO: more\n"),
    (
        documents.unknown_commands,
        "README.md",
        "Run `make run`, and make sure.\n",
        "Run `make believe`.\n",
    ),
    (
        documents.broken_links,
        "docs/a.md",
        "[make](../Makefile#run) [out](https://example.com)\n",
        "[gone](gone.md)\n",
    ),
    (documents.missing_pages, "lab/a.cc", "// docs/README.md\n", "// docs/gone.md\n"),
    (
        documents.broken_anchors,
        "docs/a.md",
        "## Why `a`, not b?\n[why](#why-a-not-b) [there](a.md#why-a-not-b)\n",
        "## Why\n[why](a.md#how)\n",
    ),
    (
        documents.unknown_tests,
        "docs/development/testing.md",
        "| S1 | golden `a_story…` |\n",
        "| S1 | golden `a_story` |\n",
    ),
]


def small_tree(root):
    write(root, "Makefile", "run: build\nbuild:\n")
    write(root, "sidecar/support/base/built.cc", "namespace {\nconst int One = 1;\n}\n")
    write(root, "tests/golden/a_story_told.txt", "")
    write(root, "sidecar/support/base/CMakeLists.txt", "tenure_library(base built.cc)\n")
    for name in (*documents.REQUIRED, "docs/README.md"):
        write(root, name, "")


@pytest.mark.parametrize("rule,path,kept,broken", BREACHES)
def test_a_breach_is_reported_and_only_a_breach(rule, path, kept, broken, tmp_path):
    small_tree(tmp_path)
    write(tmp_path, path, kept)
    assert rule(tmp_path) == []
    write(tmp_path, path, broken)
    assert len(rule(tmp_path)) == 1


def test_only_the_users_pages_count_towards_the_manual(tmp_path):
    small_tree(tmp_path)
    write(tmp_path, "docs/a.md", "word " * (documents.MANUAL_WORDS - 1))
    write(tmp_path, "docs/development/a.md", "word")
    assert documents.long_manual(tmp_path) == []
    write(tmp_path, "clients/README.md", "word")
    assert len(documents.long_manual(tmp_path)) == 1


def test_a_missing_document_is_reported(tmp_path):
    small_tree(tmp_path)
    (tmp_path / "SECURITY.md").unlink()
    assert documents.missing_documents(tmp_path) == ["SECURITY.md is missing"]


@pytest.mark.parametrize(
    "back",
    ["from tenure.a import A", "from . import a", "import tenure.a", "def f(): from .a import A"],
)
def test_a_circular_import_is_reported(tmp_path, back):
    write(tmp_path, f"{imports.PACKAGE}/a.py", "from tenure import b")
    write(tmp_path, f"{imports.PACKAGE}/b.py", "from .c import C")
    assert imports.circular_imports(tmp_path) == []
    write(tmp_path, f"{imports.PACKAGE}/c.py", back)
    assert len(imports.circular_imports(tmp_path)) == 1


def test_a_vague_name_is_reported(tmp_path):
    write(tmp_path, "sidecar/support/base/time_utils.cc", "")
    assert len(sources.vague_names(tmp_path)) == 1


def test_another_librarys_header_stays_in_its_folder(tmp_path):
    private = "// Private to this folder.\n#include <boost/asio.hpp>\n"
    write(tmp_path, "sidecar/kubernetes/kube/connection.h", private)
    write(tmp_path, "sidecar/kubernetes/kube/a.cc", '#include "sidecar/kubernetes/kube/connection.h"\n')
    assert includes.external_headers(tmp_path) == []

    write(tmp_path, "sidecar/cli/b.cc", '#include "sidecar/kubernetes/kube/connection.h"\n')
    assert len(includes.external_headers(tmp_path)) == 1


def test_another_librarys_header_is_seen_through_a_second_one(tmp_path):
    private = "// Private to this folder.\n#include <boost/asio.hpp>\n"
    write(tmp_path, "sidecar/kubernetes/kube/connection.h", private)
    outer = '// Private to this folder.\n#include "sidecar/kubernetes/kube/connection.h"\n'
    write(tmp_path, "sidecar/kubernetes/kube/outer.h", outer)
    write(tmp_path, "sidecar/cli/b.cc", '#include "sidecar/kubernetes/kube/outer.h"\n')
    assert len(includes.external_headers(tmp_path)) == 1


def test_a_private_header_says_so(tmp_path):
    write(tmp_path, "sidecar/kubernetes/kube/connection.h", "#include <boost/asio.hpp>\n")
    assert len(includes.external_headers(tmp_path)) == 1


IMPURE = {
    "clock": "#include <chrono>\nlong f() { return"
    " std::chrono::steady_clock::now().time_since_epoch().count(); }",
    "file": "#include <fstream>\nvoid f() { std::ofstream(\"x\") << 1; }",
    "print": "#include <cstdio>\nvoid f() { std::puts(\"x\"); }",
    "thread": "#include <thread>\nvoid f() { std::thread([] {}).join(); }",
    "chance": "#include <random>\nunsigned f() { return std::random_device()(); }",
    "socket": "#include <sys/socket.h>\nint f() { return socket(1, 1, 0); }",
    "environment": "#include <cstdlib>\nchar* f() { return std::getenv(\"x\"); }",
}
PURE = (
    "#include <map>\n#include <string>\n#include <memory>\n"
    "std::shared_ptr<std::map<std::string, int>> f(std::string s) {"
    " auto m = std::make_shared<std::map<std::string, int>>();"
    " (*m)[s + std::to_string(m->size())] = 1; return m; }"
)


def archive_of(folder, text):
    write(folder, "a.cc", text)
    subprocess.run(
        ["g++", "-std=c++23", "-c", "a.cc", "-o", "a.o"], cwd=folder, check=True
    )
    subprocess.run(["ar", "rcs", "a.a", "a.o"], cwd=folder, check=True)
    return folder / "a.a"


@pytest.mark.parametrize("what", IMPURE)
def test_an_impure_archive_is_reported(what, tmp_path):
    assert purity.impurities(archive_of(tmp_path, IMPURE[what]))


def test_a_pure_archive_is_not_reported(tmp_path):
    assert purity.impurities(archive_of(tmp_path, PURE)) == []


# Two files that say the same, but for what KIND is.
SHARED = {
    "constant": "enum { A, B }; namespace tenure { inline constexpr int kMost = KIND; }"
    " const int* Use() { return &tenure::kMost; }",
    "function": "enum { A, B }; namespace tenure { inline int Most() { return KIND; } }"
    " int Use() { return tenure::Most(); }",
    "class": "namespace tenure { struct Plan { virtual int KIND() { return 0; } }; }"
    " tenure::Plan* Use() { return new tenure::Plan; }",
    "member": "struct A {}; struct B { B(B&&); }; namespace tenure { struct Plan { KIND k; }; }"
    " template <class T> T Move(T& t) { return static_cast<T&&>(t); }"
    " tenure::Plan Use(tenure::Plan& plan) { return Move(plan); }",
}


@pytest.mark.parametrize("what", SHARED)
def test_two_things_under_one_name_are_reported(what, tmp_path):
    write(tmp_path, "a.cc", SHARED[what])
    objects = []
    for name, kind in (("one", "A"), ("same", "A"), ("other", "B")):
        objects.append(tmp_path / f"{name}.o")
        subprocess.run(
            ["g++", "-c", f"-DKIND={kind}", tmp_path / "a.cc", "-o", objects[-1]],
            check=True,
        )
    one, same, other = objects
    assert collisions.collisions([one, same]) == []
    assert collisions.collisions([one, other])
