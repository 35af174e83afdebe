"""The files with which krew installs `kubectl tenure`."""

import gzip
import hashlib
import json
import os
from pathlib import Path

import oci_image
import packages
import version


def download_folder() -> str:
    """Where the release's files will be. Without it, `krew install` needs --archive."""
    if url := os.environ.get("RELEASE_URL"):
        return url.rstrip("/") + "/"
    server, repository = os.environ.get("GITHUB_SERVER_URL"), os.environ.get("GITHUB_REPOSITORY")
    if server and repository:
        return f"{server}/{repository}/releases/download/v{version.current()}/"
    return ""


def write(builds: dict[str, Path], notices: str, to: Path) -> None:
    """krew cannot unpack the link in the release's tarball, so it gets archives of its own."""
    platforms = []
    for architecture, build in sorted(builds.items()):
        files = {name: ((build / name).read_bytes(), 0o755) for name in ("tenure", "tenure-lab")}
        files["LICENSE"] = (packages.ROOT / "LICENSE").read_bytes(), 0o644
        files[packages.NOTICES] = notices.encode(), 0o644
        archive = gzip.compress(oci_image.tar(files), 6, mtime=0)
        name = f"tenure-krew-{version.current()}-{architecture}.tar.gz"
        (to / name).write_bytes(archive)
        platforms.append({
            "selector": {"matchLabels": {"os": "linux", "arch": architecture}},
            "uri": download_folder() + name,
            "sha256": hashlib.sha256(archive).hexdigest(),
            "bin": "tenure",
        })  # fmt: skip
    manifest = {
        "apiVersion": "krew.googlecontainertools.github.com/v1alpha2",
        "kind": "Plugin",
        "metadata": {"name": "tenure"},
        "spec": {
            "version": f"v{version.current()}",
            "shortDescription": "Inject, check and inspect Tenure leases",
            "description": f"Commands for the Tenure sidecar, with which pods {packages.SUMMARY}.",
            "platforms": platforms,
        },
    }
    # The file must be named after the plugin. JSON is valid YAML.
    (to / "tenure.yaml").write_text(json.dumps(manifest, indent=2) + "\n", encoding="utf-8")
