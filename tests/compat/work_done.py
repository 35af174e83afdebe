"""Runs one program with several builds at once, and counts the work of each."""

import concurrent.futures
import dataclasses
import pathlib
import shutil
from collections.abc import Sequence

from billing_database import need_postgresql
from breaks import upgraded
from installation import install
from programs import Program
from tests.harness import releases
from tests.harness.process import BINARY
from three_pods import Build, ThreePods

THIS_BUILD = Build("this build", BINARY, BINARY, releases.ROOT)


@dataclasses.dataclass
class WorkDone:
    outcome: dict[str, int]
    details: str  # the ledger, and the processes' stderr


def released_build() -> Build:
    program = releases.program()
    return Build("the release alone", program, program, releases.build())


def released_clients() -> Build:
    """Only the sidecars were upgraded, and not the libraries, `exec` or the database."""
    name = "the release's clients with this sidecar"
    return dataclasses.replace(released_build(), name=name, sidecar=BINARY)


def run(program: Program, builds: Sequence[Build], folder: pathlib.Path) -> dict[Build, WorkDone]:
    if program.database:
        need_postgresql()
    # All compilers finish before a lease has to be renewed.
    installed = {}
    for number, tree in enumerate({build.tree for build in builds}):
        files = folder / f"installed-{number}"
        installed[tree] = files, install(program, tree, files)
    with concurrent.futures.ThreadPoolExecutor(len(builds)) as threads:
        runs = {
            build: threads.submit(_run, program, build, folder / str(n), *installed[build.tree])
            for n, build in enumerate(builds)
        }
    return {build: future.result() for build, future in runs.items()}


def _run(
    program: Program, build: Build, folder: pathlib.Path, files: pathlib.Path, start: str
) -> WorkDone:
    folder.mkdir()
    command = upgraded(program.name, program.command).replace("$RUN", start)
    with ThreePods(folder, build, command, program.formats) as pods:
        shutil.copytree(files, pods.files, symlinks=True)
        if program.database:
            pods.start_database()
        if program.before:
            pods.administer(program.before)
        if program.sidecar:
            pods.start_sidecars(program.sidecar)
        program.scenario(pods)
        if program.after:
            pods.ledger.note("store", pods.administer(program.after).splitlines())
        counts = pods.ledger.outcome(program.continuous).items()
        outcome = {name: count for name, count in counts if name not in program.uncounted}
        return WorkDone(outcome, f"{pods.ledger}\n{pods.errors()}")
