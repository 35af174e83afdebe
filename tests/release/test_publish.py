"""Publishing from a tree of its own, with a `gh` that prints its arguments."""

import json
import os
import shutil
import subprocess

import dist
import oci_image
import pytest
import yaml
from tests.harness import helm
from tests.harness.certificates import CertificateAuthority
from tests.harness.free_port import free_port
from tests.harness.manual import ROOT
from tests.harness.process import Process
from tests.harness.project import VERSION
from tests.harness.waiting import eventually

FILES = f"tenure-{VERSION}.tgz", f"tenure-{VERSION}.jar", f"tenure-shedlock-{VERSION}.jar"
TOKEN, TOKEN_HASH = "token", "$2b$04$Rfa4x0fROwGFgNuGPjii3.PpY/Pf0EcoodxFn5NMbJCInY3amlH/C"


def prepare(tree, files):
    for folder in ("tools", "build/dist"):
        (tree / folder).mkdir(parents=True)
    for name in ("publish.sh", "version.py", "find_tool.sh"):
        shutil.copy(ROOT / "tools" / name, tree / "tools")
    for name in ("CMakeLists.txt", "Makefile"):
        shutil.copy(ROOT / name, tree)
    for name in files:
        (tree / "build/dist" / name).write_text("content")
    (tree / "gh").symlink_to(shutil.which("echo"))
    (tree / "tools/install_packages.sh").symlink_to(shutil.which("true"))


def publish(tree, files):
    prepare(tree, files)
    return subprocess.run(
        [tree / "tools/publish.sh", f"v{VERSION}"], env={"PATH": f"{tree}:{os.defpath}"},
        capture_output=True, text=True, check=False,
    )  # fmt: skip


@pytest.fixture
def registry(tmp_path):
    """The variables with which to reach a registry on loopback that demands TLS and TOKEN."""
    authority = CertificateAuthority(tmp_path / "ca")
    certificate, key = authority.issue("server", "/CN=registry", "serverAuth", "IP:127.0.0.1")
    host = f"127.0.0.1:{free_port()}"
    (tmp_path / "users").write_text(f"actor:{TOKEN_HASH}\n")
    (tmp_path / "registry.json").write_text(json.dumps({
        "version": "0.1",
        "storage": {"inmemory": {}},
        "http": {"addr": host, "tls": {"certificate": str(certificate), "key": str(key)}},
        "auth": {"htpasswd": {"realm": "test", "path": str(tmp_path / "users")}},
    }))  # fmt: skip
    server = Process(
        tmp_path, "registry", ["serve", tmp_path / "registry.json"], program="docker-registry"
    )
    eventually(lambda: "listening on" in server.log.read_text(), what=server.log.read_text)
    yield {"HOST": host, "SSL_CERT_FILE": str(authority.certificate)}
    server.kill()


def test_the_workflow_publishes_with_its_token_under_the_owners_name(tmp_path, registry):
    prepare(tmp_path, FILES)
    try:
        (tmp_path / "helm").symlink_to(helm.find(4))
    except helm.Missing as missing:
        pytest.skip(str(missing))
    name, chart = dist.packaged_chart(helm.CHART)
    (tmp_path / "build/dist" / name).write_bytes(chart)
    layers = {one: oci_image.tar({one: (b"", 0o644)}) for one in ("amd64", "arm64")}
    (tmp_path / "build/dist/tenure.oci.tar").write_bytes(oci_image.pack(layers, "tenure:1", {}))
    workflow = yaml.safe_load((ROOT / ".github/workflows/release.yaml").read_bytes())
    (step,) = (one for one in workflow["jobs"]["publish"]["steps"] if one.get("id") == "publish")
    environment = registry | {
        "PATH": f"{tmp_path}:{os.defpath}", "HOME": str(tmp_path), "XDG_RUNTIME_DIR": str(tmp_path),
        "GH_TOKEN": TOKEN, "GITHUB_ACTOR": "actor", "GITHUB_REPOSITORY_OWNER": "Some-Team",
        "GITHUB_REF_NAME": f"v{VERSION}", "GITHUB_OUTPUT": str(tmp_path / "output"),
    }  # fmt: skip
    assert step["env"].keys() <= environment.keys()

    def run(script):
        command = [step["shell"], "-ec", script]
        return subprocess.check_output(command, cwd=tmp_path, env=environment, text=True)

    assert f"release create v{VERSION} " in run(step["run"])
    owner = f"{registry['HOST']}/some-team"
    index = run(f"skopeo inspect --raw docker://{owner}/tenure:{VERSION} | tee index")
    assert {one["platform"]["architecture"] for one in json.loads(index)["manifests"]} == {*layers}
    attested = f"image={owner}/tenure\ndigest={run('skopeo manifest-digest index')}"
    assert (tmp_path / "output").read_text() == attested
    run(f"helm pull oci://{owner}/charts/tenure --version {VERSION}")
    assert (tmp_path / name).read_bytes() == chart


def test_a_complete_release_is_uploaded(tmp_path):
    done = publish(tmp_path, FILES)
    assert done.returncode == 0, done.stderr
    assert all(name in done.stdout for name in FILES)


@pytest.mark.parametrize("jar", FILES[1:], ids=["client", "shedlock"])
def test_a_release_without_a_jar_is_refused(tmp_path, jar):
    done = publish(tmp_path, set(FILES) - {jar})
    assert (done.returncode, done.stdout) == (66, "")
    assert jar in done.stderr
