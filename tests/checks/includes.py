"""Who may include whom, and where headers of other libraries may stand."""

import pathlib
import re

import tree

INCLUDE = re.compile(r'^\s*#\s*include\s+([<"])([^>"]+)[>"]')

PRODUCT = ("sidecar", "lab")

# A part includes only parts that are named for it here, so `daemon`, `exec` and `manifests` never
# see each other.
_SHARED = {"support", "core", "config", "kubernetes"}
PARTS = {
    "support": set(),
    "core": {"support"},
    "config": {"support", "core"},
    "kubernetes": {"support", "core", "config"},
    "daemon": _SHARED,
    "exec": {"support", "core", "config"},
    "manifests": {"support", "core", "config"},
    "admin": _SHARED | {"manifests"},
    "cli": _SHARED | {"daemon", "exec", "manifests", "admin"},
}
# A folder is a library with a namespace of its own, and includes its subfolders unless they are
# listed too. The pure folders never see os.
_ADAPTER = {"base", "os", "cron", "authority", "group", "http", "ports"}
_DESK = {"base", "os", "authority", "http", "config", "exec", "status"}
_ADMIN = _ADAPTER | {"yaml", "status", "config", "access", "kube", "cluster", "workload", "check"}
ALLOWED = {
    "sidecar/support/base": set(),
    "sidecar/support/os": {"base"},
    "sidecar/support/yaml": {"base"},
    "sidecar/support/cron": {"base"},
    "sidecar/support/http": {"base", "os"},
    "sidecar/core/authority": {"base"},
    "sidecar/core/group": {"base", "cron", "authority"},
    "sidecar/core/status": {"base", "authority", "http"},
    "sidecar/core/work": {"base", "authority", "group", "status"},
    "sidecar/config": {"base", "cron", "os", "yaml", "authority", "group", "http", "status"},
    "sidecar/kubernetes/ports": {"base", "authority", "group"},
    "sidecar/kubernetes/access": {"base", "os", "yaml", "http"},
    "sidecar/kubernetes/kube": _ADAPTER | {"access", "status"},
    "sidecar/kubernetes/cluster": {"base", "os", "http", "config", "access"},
    "sidecar/daemon/coordinator": {"base", "authority", "group", "os", "ports"},
    "sidecar/daemon/report": _ADAPTER | {"coordinator", "access", "status", "kube"},
    "sidecar/daemon/server": _ADAPTER | {"coordinator", "status", "work"},
    "sidecar/daemon/telemetry": _ADAPTER | {"coordinator", "status"},
    "sidecar/daemon": _ADAPTER
    | {"status", "config", "access", "kube", "cluster"}
    | {"coordinator", "report", "server", "telemetry"},
    "sidecar/exec": {"base", "cron", "authority", "os", "http", "status", "work", "config"},
    "sidecar/exec/fence": {"base", "os", "config", "exec"},
    "sidecar/exec/probe": {"base", "os", "http", "config", "exec"},
    "sidecar/exec/steps": _DESK | {"cron", "fence"},
    "sidecar/manifests/workload": {"base", "cron", "yaml", "authority", "config"},
    "sidecar/manifests/inject": {"base", "yaml", "config", "workload"},
    "sidecar/manifests/check": {"base", "yaml", "authority", "http", "config"}
    | {"workload", "inject"},
    "sidecar/admin": _ADMIN,
    "sidecar/cli": _ADMIN | {"daemon", "exec", "fence", "probe", "steps", "inject", "admin"},
    "lab/api_server": _DESK,
    "lab/drill": _DESK,
    "lab/planning": _DESK,
    "lab/verbs": _DESK | {"api_server", "drill", "planning"},
}
# json_fwd.hpp only names types.
EXTERNAL = re.compile(
    r"^(absl|boost|nlohmann|spdlog|cpprest|pplx|yaml-cpp|CLI|prometheus|openssl)/(?!json_fwd)"
)


def included(root, path):
    for number, text in tree.lines(root, path):
        if match := INCLUDE.match(text):
            yield number, match[1], match[2]


def folder_of(path):
    """The innermost folder of ALLOWED that holds the file, or None."""
    return next((up for up in pathlib.Path(path).parents if str(up) in ALLOWED), None)


def _may_include(folder, other):
    if folder.parts[0] == "sidecar":
        part = folder.parts[1]
        if other.parts[0] != "sidecar" or other.parts[1] not in PARTS[part] | {part}:
            return False
    return other == folder or other.name in ALLOWED[str(folder)]


def direction(root):
    """An include that goes up, sideways, or around the one spelling."""
    problems = []
    for path in tree.files(root, ".h", ".cc", under=PRODUCT):
        if not (folder := folder_of(path)):
            problems.append(f"{path}: its folder has no place in the order")
            continue
        for number, quote, name in included(root, path):
            if quote == "<":
                continue
            if not (other := folder_of(name)):
                problems.append(f'{path}:{number}: "{name}" is not a path from the root')
            elif not _may_include(folder, other):
                problems.append(f"{path}:{number}: {folder} includes {other}")
    return problems


def kernel_independence(root):
    """The kernel, and the value types that it shares, include nothing else of the core."""
    values = "authority_options canary control_input input output reasons run_id".split()
    kernel = ("sidecar/core/authority/kernel/", *(f"sidecar/core/authority/{name}.h" for name in values))
    return [
        f"{path}:{number}: the kernel must not depend on {name}"
        for path in tree.files(root, ".h", ".cc", under=PRODUCT)
        if str(path).startswith(kernel)
        for number, quote, name in included(root, path)
        if quote == '"' and not name.startswith(("sidecar/support/base/", *kernel))
    ]


def external_headers(root):
    """A header with another library in it that another folder can see.

    A header may hold one if only .cc files and such headers of its own folder
    include it; then nobody else pays for it, or comes to depend on it.
    """
    private = {
        str(path)
        for path in tree.files(root, ".h", under=PRODUCT)
        if any(EXTERNAL.match(name) for _, _, name in included(root, path))
    }
    # A header that includes a private one is one itself.
    grew = True
    while grew:
        grew = False
        for path in tree.files(root, ".h", under=PRODUCT):
            if str(path) not in private and any(
                name in private for _, _, name in included(root, path)
            ):
                private.add(str(path))
                grew = True
    problems = []
    for path in tree.files(root, ".h", ".cc", under=PRODUCT):
        for number, _, name in included(root, path):
            if name in private and folder_of(name) != folder_of(path):
                problems.append(
                    f"{path}:{number}: {name} brings another library's header"
                    " and belongs to its own folder"
                )
    for name in sorted(private):
        head = "\n".join(text for _, text in tree.lines(root, name)[:15])
        if "rivate" not in head:
            problems.append(
                f"{name}: includes another library's header; say that it is private to"
                " its folder in its first comment"
            )
    return problems
