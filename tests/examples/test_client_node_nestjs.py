"""clients/node/README.md: the NestJS service with Prisma, from an empty folder."""

import re
import shlex
import signal

import pytest
from node_project import NO_SIDECAR, NO_TELEMETRY, postgres_port  # noqa: F401
from tests.harness import store_server
from tests.harness.guarded_writers import CLIENTS, Writer, call, need
from tests.harness.manual import Terminal, blocks, commands
from tests.harness.waiting import eventually

pytestmark = pytest.mark.thorough

PAGE, HEADING = "clients/node/README.md", "NestJS with Prisma"


def edit(path, pattern, replacement):
    text, count = re.subn(pattern, replacement, path.read_text())
    assert count == 1, text
    path.write_text(text)


def test_the_service_passes_its_test_and_bills_each_firing_once(
    postgres_port, tmp_path, started  # noqa: F811
):
    need("npm", what="the NestJS service")
    terminal = Terminal(tmp_path, started, map(store_server.find, ("psql", "createdb")))
    terminal.environment |= NO_TELEMETRY | {
        "PGHOST": "127.0.0.1", "PGPORT": str(postgres_port), "PGUSER": "postgres", "NO_COLOR": "1",
    }  # fmt: skip

    def run(script, folder, **variables):
        return call("bash", "-ec", script, folder=folder, seconds=1200,
                    environment=terminal.environment | variables)  # fmt: skip

    create, migrate = commands(PAGE, HEADING)
    (install,) = commands(PAGE, "Install")
    install = install.replace("path/to/tenure/clients", shlex.quote(str(CLIENTS)))
    run(create + install, tmp_path, npm_config_yes="true", npm_config_audit="false")
    service = tmp_path / "service"
    for name, _, text in blocks(PAGE, HEADING):
        if name:
            (service / name).write_text(text, encoding="utf-8")
    module, main = service / "src/app.module.ts", service / "src/main.ts"
    edit(module, r"\A", "import { BillingService } from './billing.service.js';\n")
    edit(module, r"providers: \[", r"\g<0>BillingService, ")
    edit(main, r"await app.listen\(.*", "await app.enableShutdownHooks().listen(0, '127.0.0.1');")
    assert "2 passed" in run(migrate, service, **NO_SIDECAR)

    def count(rows):
        return int(terminal.run(f"""psql service -Atc 'SELECT count({rows}) FROM "Invoice"'"""))

    terminal.run("""psql service -c 'TRUNCATE "Invoice"'""")
    terminal.start("tenure run --embedded --group shop")
    eventually((tmp_path / "tenure/control.sock").exists)
    environment = terminal.environment | {"DATABASE_URL": "postgres:///service"}
    replicas = [Writer(["node", "dist/main.js"], service, environment) for _ in range(2)]
    started.extend(replicas)
    eventually(lambda: count("*") >= 4, 120, pause=1)
    for replica in replicas:
        replica.signal(signal.SIGTERM)
    assert [replica.wait() for replica in replicas] == [-signal.SIGTERM] * 2  # Nest raises it again
    assert count("*") == 2 * count("DISTINCT period")
    assert terminal.run("psql service -Atc 'SELECT count(*) FROM tenure.lock'").strip() == "2"
