"""Who may include whom, and where headers of other libraries may stand."""

import re

import tree

INCLUDE = re.compile(r'^\s*#\s*include\s+([<"])([^>"]+)[>"]')

PRODUCT = ("sidecar", "lab")

# base < authority < coordinator < adapters < cli. os is beside the coordinator:
# below every adapter, and never seen by the pure folders. What the adapters to the
# API server share is in access and http, below them.
_ADAPTER = {"base", "os", "cron", "authority", "group", "http", "coordinator"}
_DESK = {"base", "os", "authority", "http", "config", "exec", "status"}
ALLOWED = {
    "sidecar/support/base": set(),
    "sidecar/support/os": {"base"},
    "sidecar/support/yaml": {"base"},
    "sidecar/support/cron": {"base"},
    "sidecar/core/status": {"base", "authority", "http"},
    "sidecar/support/http": {"base", "os"},
    "sidecar/core/authority": {"base"},
    "sidecar/core/group": {"base", "cron", "authority"},
    "sidecar/core/work": {"base", "authority", "group", "status"},
    "sidecar/daemon/coordinator": {"base", "authority", "group", "os"},
    "sidecar/kubernetes/access": {"base", "os", "yaml", "http"},
    "sidecar/kubernetes/kube": _ADAPTER | {"access", "status"},
    # It is above kube, whose codec and connection it needs for the attempts on a Lease.
    "sidecar/daemon/report": _ADAPTER | {"access", "status", "kube"},
    "sidecar/daemon/server": _ADAPTER | {"status", "work"},
    "sidecar/daemon/telemetry": _ADAPTER | {"status"},
    "sidecar/config": {"base", "cron", "os", "yaml", "authority", "group", "http"},
    "sidecar/manifests/workload": {"base", "cron", "yaml", "authority", "config"},
    "sidecar/manifests/inject": {"base", "yaml", "config", "workload"},
    "sidecar/exec": {"base", "cron", "authority", "os", "http", "status", "work", "config"},
    "sidecar/manifests/check": {"base", "yaml", "authority", "http", "config", "workload", "inject"},
    "sidecar/exec/fence": {"base", "os", "config", "exec"},
    "sidecar/exec/probe": {"base", "os", "http", "config", "exec"},
    # The composition root of the sidecar.
    "sidecar/daemon": _ADAPTER
    | {"access", "kube", "report", "server", "status", "telemetry", "config", "exec"},
    "sidecar/cli": _ADAPTER
    | {"access", "kube", "report", "telemetry", "config", "exec", "status", "yaml"}
    | {"fence", "probe", "daemon", "workload", "check", "inject"},
    "lab/api_server": _DESK,
    "lab/drill": _DESK,
    "lab/planning": _DESK,
    "lab/verbs": _DESK | {"lab/api_server", "lab/drill", "lab/planning"},
}
# json_fwd.hpp only names types.
EXTERNAL = re.compile(
    r"^(absl|boost|nlohmann|spdlog|cpprest|pplx|yaml-cpp|CLI|prometheus|openssl)/(?!json_fwd)"
)


def included(root, path):
    for number, text in tree.lines(root, path):
        if match := INCLUDE.match(text):
            yield number, match[1], match[2]


def direction(root):
    """An include that goes up, sideways, or around the one spelling."""
    problems = []
    for path in tree.files(root, ".h", ".cc", under=PRODUCT):
        folder = "/".join(path.parts[:2])
        if folder not in ALLOWED:
            problems.append(f"{path}: folder {folder} has no place in the order")
            continue
        for number, quote, name in included(root, path):
            if quote == "<":
                continue
            parts = name.split("/")
            if parts[0] not in PRODUCT or len(parts) < 3:
                problems.append(
                    f'{path}:{number}: "{name}" is not "sidecar/<folder>/<file>.h"'
                )
                continue
            other = "/".join(parts[:2])
            if other != folder and other.removeprefix("sidecar/") not in ALLOWED[folder]:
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


def runs_stay_private(root):
    """The other subcommands share nothing with `tenure runs` but what is in sidecar/cli itself."""
    folder = "sidecar/cli/runs/"
    return [
        f"{path}:{number}: only {folder} may include {name}"
        for path in tree.files(root, ".h", ".cc", under=PRODUCT)
        if not str(path).startswith(folder)
        for number, _, name in included(root, path)
        if name.startswith(folder)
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
            if name in private and name.split("/")[:2] != list(path.parts[:2]):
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
