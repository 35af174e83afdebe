"""What the pods run: images made of this machine's programs, in the registry
of the tests' own."""

import io
import os
import pathlib
import platform
import re
import shutil
import subprocess
import sys
import sysconfig
import tarfile
import tempfile
from importlib import metadata

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parent.parent
sys.path += [str(ROOT / "tools"), str(ROOT)]

import oci_image  # noqa: E402
from tests.harness import binaries  # noqa: E402

ARCHITECTURE = {"x86_64": "amd64", "aarch64": "arm64"}[platform.machine()]
BUSYBOX = "/usr/bin/busybox"
DRIVERS = "psycopg2-binary", "redis"
DJANGO = "django", "asgiref", "sqlparse"
# Of the standard library, what no pod imports.
UNUSED = {"site-packages", "test", "idlelib", "ensurepip", "tkinter", "pydoc_data"}
# A program to test in place of `make image`'s. A development build will do.
OWN_BINARY = os.environ.get("TENURE_POD_BINARY")


def unavailable():
    """Why there can be no images here, or None."""
    for program in ("skopeo", "docker-registry", BUSYBOX):
        if not shutil.which(program):
            return f"{program} is not installed: tools/install_packages.sh cluster"
    return None


class Layer:
    """A tar of this machine's files, where they lie here or elsewhere."""

    def __init__(self):
        self._bytes = io.BytesIO()
        self._tar = tarfile.open(fileobj=self._bytes, mode="w")
        self._names = set()

    def add(self, source, name=None):
        """A file or a folder, with what links in it point to."""
        name = str(name or source).lstrip("/")
        if name not in self._names:
            self._names.add(name)
            self._tar.add(pathlib.Path(source).resolve(), name, filter=_of_root)

    def link(self, name, target):
        entry = tarfile.TarInfo(name)
        entry.type, entry.linkname = tarfile.SYMTYPE, target
        self._tar.addfile(entry)

    def write(self, name, text):
        """An executable file."""
        entry = tarfile.TarInfo(name)
        entry.size, entry.mode = len(text.encode()), 0o755
        self._tar.addfile(entry, io.BytesIO(text.encode()))

    def folder(self, name, mode):
        entry = tarfile.TarInfo(name)
        entry.type, entry.mode = tarfile.DIRTYPE, mode
        self._tar.addfile(entry)

    def add_with_libraries(self, program):
        self.add(program)
        self.add_libraries(program)

    def add_libraries(self, *programs):
        listed = subprocess.run(["ldd", *programs], capture_output=True, text=True)
        for library in re.findall(r"(/\S+) \(0x", listed.stdout):
            if "/site-packages/" not in library:  # a wheel brings these
                self.add(library, os.path.normpath(library))
        # It names the libraries that lie outside Debian's folders, such as a newer libstdc++.
        self.add("/etc/ld.so.cache")

    def add_busybox(self):
        self.add(BUSYBOX, "bin/busybox")
        listed = subprocess.run(
            [BUSYBOX, "--list"], capture_output=True, text=True, check=True
        )
        for name in listed.stdout.split():
            if name != "busybox":
                self.link(f"bin/{name}", "busybox")
        self.folder("tmp", 0o1777)
        if OWN_BINARY:  # `tenure exec` runs in this image
            self.add_libraries(OWN_BINARY)

    def add_python(self, *packages):
        """The tests' own Python, where it lies here, with these packages of its environment."""
        interpreter = pathlib.Path(sys.executable).resolve()
        self.add_with_libraries(interpreter)
        self.link("usr/bin/python3", str(interpreter))
        standard = pathlib.Path(sysconfig.get_path("stdlib")).resolve()
        for path in standard.iterdir():
            if path.name not in UNUSED and not path.name.startswith("config-"):
                self.add(path)
        self.add_libraries(*standard.glob("lib-dynload/*.so"))
        # With their bytecode: without it, each pod would compile the modules again.
        files = [file for name in packages for file in metadata.files(name)]
        for file in files:
            if ".." not in file.parts and file.suffix not in (".po", ".mo"):
                self.add(file.locate(), standard / "site-packages" / file)
        self.add_libraries(*(file.locate() for file in files if file.suffix == ".so"))

    def bytes(self):
        self._tar.close()
        return self._bytes.getvalue()


def _of_root(entry):
    entry.uid = entry.gid = 0
    entry.uname = entry.gname = ""
    return entry


def busybox():
    layer = Layer()
    layer.add_busybox()
    return layer.bytes(), {"Env": ["PATH=/bin"]}


def empty():
    """One static program and nothing else. It also holds the pods' namespaces."""
    layer = Layer()
    layer.add(BUSYBOX, "sleep")
    return layer.bytes(), {"Entrypoint": ["/sleep", "999999999"]}


def app():
    """Python with what the application needs, as any team's image is."""
    layer = Layer()
    layer.add_busybox()
    layer.link("usr/bin/env", "/bin/busybox")
    layer.add_python(*DRIVERS)
    layer.add(ROOT / "clients/python/src/tenure", "app/tenure")
    layer.add(ROOT / "examples/fences/redis/fence.lua", "app/fence.lua")
    for name in ("worker.py", "bill.py", "counted_work.py", "shard_worker.py", "scheduled_job.py"):
        layer.add(HERE / name, f"app/{name}")
    return layer.bytes(), {"Env": ["PATH=/usr/bin:/bin"], "WorkingDir": "/app"}


def django():
    """The Django project of tests/fences, and psql."""
    layer = Layer()
    layer.add_busybox()
    layer.add_python(*DRIVERS, *DJANGO)
    layer.add("/usr/share/zoneinfo")
    psql = max(pathlib.Path("/usr/lib/postgresql").glob("*/bin/psql"))
    layer.add_with_libraries(psql)
    layer.link("usr/bin/psql", str(psql))
    layer.add(ROOT / "tests/fences/programs/shop", "app")
    return layer.bytes(), {"Env": ["PATH=/usr/bin:/bin"], "WorkingDir": "/app"}


def plain_bills():
    """A program with drivers for PostgreSQL and MySQL, and no client program."""
    layer = Layer()
    layer.add_busybox()
    layer.add_python(*DRIVERS, "pymysql")
    layer.add(HERE / "plain_bills.py", "app/plain_bills.py")
    return layer.bytes(), {"Env": ["PATH=/usr/bin:/bin"], "WorkingDir": "/app"}


def own_tenure():
    layer = Layer()
    with tempfile.NamedTemporaryFile() as stripped:
        subprocess.run(["strip", "-o", stripped.name, OWN_BINARY], check=True)
        os.chmod(stripped.name, 0o755)
        layer.add(stripped.name, "tenure")
    layer.add_libraries(OWN_BINARY)
    return layer.bytes(), {"Entrypoint": ["/tenure"], "User": "65532:65532"}


def peer():
    """The client-go elector of the API server's ring."""
    layer = Layer()
    layer.add(binaries.find("peer"), "peer")
    return layer.bytes(), {"Entrypoint": ["/peer"]}


IMAGES = {"empty:1": empty, "library/busybox:latest": busybox, "app:1": app}


def push(archive, reference):
    """`archive`: a file as tools/oci_image.py writes it."""
    subprocess.run(
        ["skopeo", "copy", "--quiet", "--all", "--insecure-policy",
         "--dest-tls-verify=false", f"oci-archive:{archive}", f"docker://{reference}"],
        check=True, capture_output=True, text=True,
    )  # fmt: skip


def trust(home, address):
    """Lets whoever has this home, and its `hosts` as /etc/hosts, push to
    registry.example.com, which the README names: the tests' own is there."""
    settings = home / ".config/containers"
    settings.mkdir(parents=True)
    accept = '{"default": [{"type": "insecureAcceptAnything"}]}'
    (settings / "policy.json").write_text(accept)
    (settings / "registries.conf").write_text(
        '[[registry]]\nlocation = "registry.example.com"\ninsecure = true\n'
    )
    (home / "hosts").write_text(f"{address} registry.example.com\n")


def build_and_push(cluster, name, make, *aliases):
    with tempfile.TemporaryDirectory(dir=cluster.folder) as folder:
        layer, config = make()
        archive = pathlib.Path(folder, "image.tar")
        archive.write_bytes(oci_image.pack({ARCHITECTURE: layer}, name, config))
        for one in (name, *aliases):
            cluster.push(archive, one)


def push_all(cluster):
    for name, make in IMAGES.items():
        build_and_push(cluster, name, make)
