"""`make image` and `make dist`: what is in the archives that they write."""

import hashlib
import io
import json
import os
import shutil
import subprocess
import tarfile
import time

import dist
import oci_image
import pytest
import sbom

PROGRAMS = {"amd64": b"one program", "arm64": b"another"}
NAME = "localhost/tenure:test"
MINUTE = 60


@pytest.fixture
def programs(tmp_path):
    for architecture, content in PROGRAMS.items():
        (tmp_path / architecture).mkdir()
        (tmp_path / architecture / "tenure").write_bytes(content)
        (tmp_path / architecture / "third-party-licences.txt").write_text(architecture)
    return {architecture: tmp_path / architecture / "tenure" for architecture in PROGRAMS}


@pytest.fixture
def blobs(programs):
    """The archive's files, and a reader of a descriptor's blob."""
    files = unpacked(oci_image.archive(programs, NAME, {"a": "b"}))

    def read(descriptor):
        content = files["blobs/" + descriptor["digest"].replace(":", "/")]
        assert len(content) == descriptor["size"]
        assert hashlib.sha256(content).hexdigest() == descriptor["digest"][7:]
        return content

    return files, read


def unpacked(archive):
    with tarfile.open(fileobj=io.BytesIO(archive)) as packed:
        entries = packed.getmembers()
        assert [e.name for e in entries] == sorted(e.name for e in entries)
        assert {(e.mtime, e.uid, e.gid, e.uname) for e in entries} == {(0, 0, 0, "")}
        return {e.name: packed.extractfile(e).read() for e in entries}


def test_each_architecture_has_one_layer_with_the_program_and_its_licences(blobs):
    files, read = blobs
    assert json.loads(files["oci-layout"]) == {"imageLayoutVersion": "1.0.0"}
    (top,) = json.loads(files["index.json"])["manifests"]
    assert set(top["annotations"].values()) == {NAME}
    images = json.loads(read(top))["manifests"]
    assert [image["platform"]["architecture"] for image in images] == ["amd64", "arm64"]
    for image in images:
        manifest = json.loads(read(image))
        config = json.loads(read(manifest["config"]))
        (layer,) = manifest["layers"]
        architecture = image["platform"]["architecture"]
        with tarfile.open(fileobj=io.BytesIO(read(layer)), mode="r:gz") as packed:
            assert {e.name: (packed.extractfile(e).read(), e.mode) for e in packed} == {
                "tenure": (PROGRAMS[architecture], 0o755),
                "licenses/LICENSE": ((dist.ROOT / "LICENSE").read_bytes(), 0o644),
                "licenses/third-party-licences.txt": (architecture.encode(), 0o644),
            }
        assert config["architecture"] == architecture
        assert config["config"] == {
            "User": "65532:65532", "Entrypoint": ["/tenure"], "Labels": {"a": "b"},
        }


def test_there_is_no_image_without_the_licences(programs):
    programs["arm64"].with_name("third-party-licences.txt").unlink()
    with pytest.raises(SystemExit, match="arm64/third-party-licences.txt is missing"):
        oci_image.archive(programs, NAME, {})


def test_the_same_programs_give_the_same_bytes(programs):
    reverse = dict(reversed(programs.items()))
    assert oci_image.archive(programs, NAME, {}) == oci_image.archive(reverse, NAME, {})


def test_a_chart_is_packed_without_what_it_ignores(tmp_path):
    for name, text in {
        "Chart.yaml": 'apiVersion: v2\nname: thing\nversion: "1.2.3"\n',
        "templates/a.yaml": "a",
        "charts/part/Chart.yaml": "name: part\nversion: 9.9.9\n",
        "ci/x-values.yaml": "x",
        ".helmignore": "# not shipped\nci/\n.helmignore\n",
    }.items():
        path = tmp_path / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
    name, packed = dist.packaged_chart(tmp_path)
    assert name == "thing-1.2.3.tgz"
    with tarfile.open(fileobj=io.BytesIO(packed)) as archive:
        assert archive.getnames() == [
            "thing/Chart.yaml", "thing/charts/part/Chart.yaml", "thing/templates/a.yaml",
        ]


@pytest.fixture
def architecture(program):
    return "arm64" if program.parent.name.endswith("arm64") else "amd64"


@pytest.fixture
def linked(program):
    return sbom.parts(program.parent, "tenure")


def test_the_list_of_parts_names_all_that_is_linked(architecture, linked):
    assert "libsqlite3-dev" not in {name for name, _, _ in linked}
    assert {"cpprest", "prometheus-cpp", "libssl-dev", "libc6-dev", "libabsl-dev", "tzdata"} <= {
        name for name, _, _ in linked
    }
    programs = {f"tenure-linux-{architecture}": (architecture, "0" * 64, linked)}
    text = sbom.document("1", "2026-01-01T00:00:00Z", programs)
    document = json.loads(text)
    known = {package["SPDXID"] for package in document["packages"]}
    assert len(known) == len(document["packages"]) == len(linked) + 2  # program and system
    for relation in document["relationships"]:
        assert relation["relatedSpdxElement"] in known


def test_the_compilers_libraries_have_the_version_that_built_the_program(program, linked):
    (version,) = (version for name, version, _ in linked if name == sbom.GCC)
    comments = subprocess.check_output(["readelf", "-p", ".comment", program], text=True)
    assert f") {version}\n" in comments


def test_a_library_that_is_older_in_one_program_is_named():
    old = [("libssl-dev", "3.0.19", "x"), ("libc6-dev", "2.36", "x")]
    new = [("libssl-dev", "3.0.22", "x"), ("libc6-dev", "2.36", "x")]
    assert dist.unequal({"arm64": new, "amd64": old}) == [
        "libssl-dev: 3.0.19 for amd64, 3.0.22 for arm64"
    ]


def test_the_notices_are_those_of_what_is_linked(linked):
    text = sbom.notices(linked)
    for name, _, licence in linked:
        assert (f"{name}\n=" in text) == (licence not in sbom.SILENT), name
    assert "Copyright: Microsoft Corporation" in text
    assert "GNU LESSER GENERAL PUBLIC LICENSE" in text


def test_only_the_program_for_desks_has_a_database(program):
    lab = {name for name, _, _ in sbom.parts(program.parent, "tenure-lab")}
    assert "libsqlite3-dev" in lab


def test_each_verb_has_a_manual_page(tmp_path, program, architecture, emulator):
    dist.write_man_pages(dist.runnable({architecture: program.parent}), tmp_path / "man")
    pages = {path.stem: path.read_text() for path in (tmp_path / "man").iterdir()}
    assert {"tenure-run", "tenure-exec", "tenure-drill"} <= set(pages)
    for name, page in pages.items():
        assert ".SH SYNOPSIS" in page, name
        assert name.removeprefix("tenure-") in page, name
    assert ".SH OPTIONS" in pages["tenure-drill"]
    for name, page in pages.items():
        assert '.SS "Example' not in page and ".SH EXAMPLES\n.nf\n" in page, name
    assert "\n  tenure runs \\-A\n  tenure runs " in pages["tenure-runs"]


def test_containerd_runs_the_image(tmp_path, program, programs, emulator):
    """One of the test's own, started on folders of the test."""
    if not shutil.which("containerd") or not shutil.which("ctr"):
        pytest.skip("containerd is not installed")
    if os.geteuid() != 0 or emulator:
        pytest.skip("containerd needs root, and a program for this machine")
    archive = tmp_path / "image.tar"
    architecture = subprocess.run(
        ["dpkg", "--print-architecture"], stdout=subprocess.PIPE, text=True, check=True
    ).stdout.strip()
    programs[architecture] = program
    archive.write_bytes(oci_image.archive(programs, NAME, {}))
    socket = tmp_path / "c.sock"
    config = tmp_path / "config.toml"
    config.write_text('version = 2\ndisabled_plugins = ["io.containerd.grpc.v1.cri"]\n')
    ctr = ["ctr", "--address", str(socket)]
    with open(tmp_path / "log", "w") as log, subprocess.Popen(
        ["containerd", "--config", config, "--root", tmp_path / "lib"]
        + ["--state", tmp_path / "state", "--address", socket],
        stdout=log, stderr=log,
    ) as daemon:
        try:
            deadline = time.monotonic() + MINUTE
            while subprocess.run([*ctr, "version"], capture_output=True).returncode:
                assert time.monotonic() < deadline, (tmp_path / "log").read_text()
                time.sleep(0.1)
            for command in (
                ["images", "import", archive],
                # On cgroup v2, runc cannot give CPU shares inside a container.
                ["run", "--rm", "--cpu-shares=0", "--snapshotter", "native", NAME, "test",
                 "/tenure", "version"],
            ):
                done = subprocess.run(
                    [*ctr, *command], capture_output=True, text=True, timeout=MINUTE
                )
                assert done.returncode == 0, done.stderr
            assert done.stdout.startswith("tenure ")
        finally:
            daemon.terminate()
