"""Helm 3 and 4, from PATH or conda-forge: see tools/find_tool.sh."""

import functools
import json
import os
import pathlib
import shutil
import subprocess
import sys

from tests.harness.project import VERSION

ROOT = pathlib.Path(__file__).resolve().parents[2]
CHART = ROOT / "charts/tenure"
LIBRARY = CHART / "charts/tenure-lib"


class Missing(Exception):
    """Helm is not there and cannot be fetched; the message says why."""


@functools.cache
def find(major):
    done = subprocess.run(
        [ROOT / "tools/find_tool.sh", f"helm{major}"], capture_output=True, text=True, check=False
    )
    if done.returncode == 69:  # no installer
        raise Missing(f"no Helm {major} on PATH or from conda-forge: {done.stderr[-300:]}")
    assert done.returncode == 0, done.stderr
    return pathlib.Path(done.stdout.strip())


def make_chart_with_library(folder):
    """A chart without templates that depends on tenure-lib."""
    (folder / "templates").mkdir()
    (folder / "charts").mkdir()
    (folder / "charts/tenure-lib").symlink_to(LIBRARY)
    depends = [{"name": "tenure-lib", "version": VERSION}]
    described = {"apiVersion": "v2", "name": "c", "version": "1.0.0", "dependencies": depends}
    (folder / "Chart.yaml").write_text(json.dumps(described))


def copy_with_library(chart, folder):
    """A copy in `folder` of a chart that depends on tenure-lib, ready for `helm
    dependency update`, which writes into it."""
    copy = folder / chart.name
    shutil.copytree(chart, copy)
    described = copy / "Chart.yaml"
    place = f"file://{LIBRARY}"
    described.write_text(described.read_text().replace("file://LIBRARY", place))
    return copy


class Helm:
    """One version of Helm, with folders of its own and, if given, a cluster."""

    def __init__(self, major, folder, kubeconfig=None):
        self.major = major
        self.program = find(major)
        self._environment = {
            "PATH": os.environ["PATH"],
            "GOGC": "off",  # less CPU time: it collects garbage only near the limit
            "GOMEMLIMIT": "256MiB",
            "HOME": str(folder),
            "KUBECONFIG": str(kubeconfig or "/dev/null"),
        }

    def __call__(self, *words, fails=False):
        """stdout; or, where it is meant to fail, what it says."""
        done = subprocess.run(
            [str(word) for word in (self.program, *words)],
            capture_output=True, text=True, timeout=120, check=False,
            env=self._environment,
        )
        assert (done.returncode != 0) == fails, done
        return done.stderr if fails else done.stdout


if __name__ == "__main__":
    # For a person who wants one: tests/harness/helm.py prints where it is.
    try:
        print(find(sys.argv[1] if sys.argv[1:] else "4"))
    except Missing as missing:
        sys.exit(f"helm.py: {missing}")
