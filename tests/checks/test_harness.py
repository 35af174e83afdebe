"""The harness hides no failed installation, and recovers from a damaged cache."""

import os
from pathlib import Path

import pytest
import tree
from tests.harness import helm, store_server


@pytest.mark.parametrize("code, error", [(69, helm.Missing), (1, AssertionError)])
def test_only_a_missing_installer_skips_the_tests_with_helm(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, code: int, error: type[Exception]
) -> None:
    tree.write(tmp_path, "tools/find_tool.sh", f"#!/bin/sh\nexit {code}\n")
    (tmp_path / "tools/find_tool.sh").chmod(0o755)
    monkeypatch.setattr(helm, "ROOT", tmp_path)
    with pytest.raises(error):
        helm.find.__wrapped__("3")


@pytest.mark.parametrize("size", [0, 4096])
def test_a_truncated_archive_of_a_database_is_replaced(
    tmp_path_factory: pytest.TempPathFactory, monkeypatch: pytest.MonkeyPatch, size: int
) -> None:
    def table() -> bytes:
        folder = tmp_path_factory.mktemp("server")
        script = "mkdir data; head -c 50000 /dev/urandom >data/table"
        store_server.initialize(folder, ["/bin/sh", "-c", script])
        return (folder / "data/table").read_bytes()

    monkeypatch.setattr(store_server, "SERVERS", tmp_path_factory.mktemp("cache"))
    first = table()
    (archive,) = store_server.SERVERS.rglob("*.tar")
    os.truncate(archive, size)
    assert first != table() == table()
