"""Two of Debian's daemons as images. Each needs PostgreSQL to start, listens on the leader guide's
port, and can tell a client the $NAME that it was started with."""

import dataclasses
import pathlib
import re
import subprocess
import tempfile
from collections.abc import Callable
from typing import Any

import images
from tests.harness import binaries

Image = tuple[bytes, dict[str, Any]]
CONFIG = {"Env": ["PATH=/usr/bin:/bin"], "WorkingDir": "/tmp"}
POWERDNS_PACKAGES = "pdns-server", "pdns-backend-pgsql"


@dataclasses.dataclass(frozen=True)
class Daemon:
    name: str
    image: Callable[[], Image]
    schema: Callable[[], str]
    prepare: str  # a shell command that precedes `command`
    command: str
    ready: str  # the paths of its probes
    live: str
    name_path: str
    headers: tuple[tuple[str, str], ...] = ()


def unpack_powerdns() -> pathlib.Path:
    """Installing it would start a name server on this machine."""
    root = binaries.cache_root() / "images/powerdns"
    if root.exists():
        return root
    root.parent.mkdir(parents=True, exist_ok=True)
    plan = ["apt-get", "install", "--simulate", "--no-install-recommends", *POWERDNS_PACKAGES]
    missing = re.findall(r"(?m)^Inst (\S+)", subprocess.check_output(plan, text=True))
    with tempfile.TemporaryDirectory(dir=root.parent) as folder:
        packages = {*POWERDNS_PACKAGES, *missing}
        subprocess.run(["apt-get", "download", "-qq", *packages], cwd=folder, check=True)
        for package in pathlib.Path(folder).glob("*.deb"):
            subprocess.run(["dpkg", "--extract", package, f"{folder}/root"], check=True)
        pathlib.Path(folder, "root").rename(root)
    return root


def _with_shell_and_psql() -> images.Layer:
    layer = images.Layer()
    layer.add_busybox()
    psql = max(pathlib.Path("/usr/lib/postgresql").glob("*/bin/psql"))
    layer.add(psql, "usr/bin/psql")
    layer.add_libraries(psql)
    return layer


def _powerdns() -> Image:
    root, layer = unpack_powerdns(), _with_shell_and_psql()
    programs = [root / "usr/sbin/pdns_server", *root.glob("usr/lib/*/pdns/*.so")]
    for file in (*programs, *root.glob("usr/lib/*/lib*.so.*")):
        layer.add(file, file.relative_to(root))
        layer.add_libraries(file)
    return layer.bytes(), CONFIG


def _prometheus() -> Image:
    layer = _with_shell_and_psql()
    layer.add_with_libraries("/usr/bin/prometheus")
    return layer.bytes(), CONFIG


POWERDNS = Daemon(
    "powerdns",
    _powerdns,
    lambda: next(unpack_powerdns().glob("usr/share/*/schema/schema.pgsql.sql")).read_text(),
    prepare="touch pdns.conf",
    command="/usr/sbin/pdns_server --config-dir=. --socket-dir=. --disable-syslog --launch=gpgsql"
    " --gpgsql-host=$PGHOST --gpgsql-port=$PGPORT --gpgsql-user=$PGUSER"
    " --gpgsql-dbname=$PGDATABASE --primary --local-address=0.0.0.0 --security-poll-suffix="
    " --webserver --webserver-address=0.0.0.0 --webserver-port=8080"
    " --webserver-allow-from=0.0.0.0/0 --webserver-loglevel=none --api --api-key=test"
    " --server-id=$NAME",
    ready="/metrics",
    live="/style.css",
    name_path="/api/v1/servers/localhost/config",
    headers=(("X-API-Key", "test"),),
)
PROMETHEUS = Daemon(
    "prometheus",
    _prometheus,
    lambda: "CREATE TABLE configuration AS SELECT 'global: {scrape_interval: 1m}' AS text",
    prepare="psql -Atc 'SELECT text FROM configuration' > prometheus.yml",
    command="prometheus --config.file=prometheus.yml --storage.tsdb.path=data"
    " --web.listen-address=:8080 --log.level=warn --web.page-title=$NAME",
    ready="/-/ready",
    live="/-/healthy",
    name_path="/api/v1/status/flags",
)
