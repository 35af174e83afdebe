"""The order of the folders in sidecar/core/group. The safety kernel sees no policy."""

import pathlib

import includes
import tree

GROUP = "sidecar/core/group/"
# "" stands for the values and the view, which lie in sidecar/core/group itself.
ORDER = ("", "ownership", "grants", "locks", "records", "runs", "jobs", "shards", "member")


def layer(path: str) -> int:
    first = path.removeprefix(GROUP).split("/")[0].split(".")[0]
    return ORDER.index(first) if first in ORDER else 0


def upward_includes(root: pathlib.Path) -> list[str]:
    return [
        f"{path}:{number}: {name} is in a higher layer of the group"
        for path in tree.files(root, ".h", ".cc", under=("sidecar",))
        if str(path).startswith(GROUP)
        for number, _, name in includes.included(root, path)
        if name.startswith(GROUP) and layer(name) > layer(str(path))
    ]
