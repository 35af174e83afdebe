"""The programs of the last release, and how three pods run them. One row is one test."""

import dataclasses
import functools
import pathlib
import shlex
from collections.abc import Callable, Iterator
from typing import Any

import scenarios
from tests.harness.releases import LAST, ROOT
from three_pods import ThreePods

LEASE = "--lease", "billing"
GROUP = "--group", "shop", "--rebalance-delay", "1s"
JDBC_URL = '"jdbc:postgresql://127.0.0.1:$PGPORT/billing?user=postgres&ApplicationName=$POD"'


@dataclasses.dataclass(frozen=True)
class Program:
    # A folder of the release's tree; PAGE#FILE for a code block; PAGE for a
    # command that `quoted` repeats; or a file of `applications`.
    source: str
    command: str = "$RUN"  # for bash; $RUN starts a client's program
    scenario: Callable[[ThreePods], None] = scenarios.together
    sidecar: tuple[str, ...] = LEASE  # empty for `exec --direct`
    before: str = ""
    after: str = ""  # prints what is in the store
    database: bool = False
    formats: tuple[str, ...] = ()  # see ledger.FORMATS
    continuous: bool = False  # see Ledger.outcome
    quoted: tuple[str, ...] = ()
    imports: tuple[str, ...] = ()  # further code blocks of its page
    label: str = ""  # where the source does not identify the row
    uncounted: tuple[str, ...] = ()  # the parts of the outcome that a race decides

    @property
    def name(self) -> str:
        page, _, block = self.source.partition("#")
        path = pathlib.PurePath(page)
        name = f"{path.parent.name}/{block}" if block else self.source.removeprefix("examples/")
        return self.label or name

    def __str__(self) -> str:
        return self.name


def _readmes(blocks: str, arguments: str = "", **row: Any) -> Iterator[Program]:
    """`blocks` has the words CLIENT/FILE. Java's programs take the database as first argument."""
    for block in blocks.split():
        client, _, file = block.rpartition("/")
        page = pathlib.PurePath("clients", client, "README.md")
        url = JDBC_URL if row.get("database") and file.endswith(".java") else ""
        yield Program(f"{page}#{file}", f"$RUN {url} {arguments}", **row)


def _shards(count: int, subjects: int) -> dict[str, Any]:
    return {
        "scenario": functools.partial(scenarios.shards, count=count, subjects=subjects),
        "formats": (r"(?P<work>(?P<subject>\w+ \d+)), generation (?P<generation>\d+)",),
        "continuous": True,
        "sidecar": GROUP,
    }


def _fenced(subject: str, table: str) -> str:
    return f"tenure fence postgres {subject} --table {table} | psql -v ON_ERROR_STOP=1"


LEADER = {"scenario": scenarios.takeovers}
BOTH_FENCES = {
    "database": True,
    "before": 'psql -v ON_ERROR_STOP=1 -f "$TREE/examples/fences/postgresql/fence.sql"; '
    + _fenced("--lease billing", "invoice"),
}
ACCOUNTS = {"database": True, "sidecar": GROUP, "before": _fenced("--group shop", "account")}
EXPORTS = {"database": True, "sidecar": GROUP, "before": _fenced("--group shop", "export")}
SETTLED = ACCOUNTS | {"after": "psql -Atc \"SELECT 'settled ' || sum(settled) FROM account\""}
PUBLISHED = (
    r"(?P<work>published) .*\.(?P<generation>\d+)\.csv",
    r"(?P<work>was published already): .*",
)


def _examples() -> Iterator[Program]:
    yield Program(
        "examples/flash-sale",
        "tenure exec --direct --lease flash-sale -- ./shop.py sale.db sell 4 --how fenced",
        sidecar=(), before="./shop.py sale.db open 10", after="./shop.py sale.db stock",
    )  # fmt: skip
    yield Program("examples/leader-election", "./app.py ledger.db", formats=("standby",), **LEADER)
    yield Program(
        "examples/nightly-billing",
        "env TENURE=tenure BILLING_DB=billing.db BUSINESS_DATE=2026-11-29 ./billing.sh",
        before="./bill.py billing.db open anna bert",
        after="./bill.py billing.db invoices 2026-11-29",
    )  # fmt: skip
    yield Program(
        "examples/rate-limited-api",
        "xargs -P3 -I@ -a <(seq 3) env POD_NAME=$POD-@"
        " tenure exec --direct --lease api --slots 3 -- ./caller.py $(cat port)",
        scenarios.with_upstream, sidecar=(),
        formats=(r"(?P<work>\d+) in (?P<subject>\S+), generation (?P<generation>\d+)",),
    )  # fmt: skip
    yield Program(
        "examples/export-worker", "./worker.py exports.db render november --into .",
        sidecar=GROUP, before="./worker.py exports.db open", formats=PUBLISHED,
    )  # fmt: skip
    yield Program(
        "examples/shards",
        "tenure exec --direct --group payments --rebalance-delay 1s --shards 8"
        " --signal-scope command -- ./payments.py work bank.db",
        scenarios.until_booked, sidecar=(), before="./payments.py queue bank.db 64 20",
        after="./payments.py report bank.db", formats=(r"exit (0|143)",),
    )  # fmt: skip
    yield Program(
        "examples/permits",
        "python3 -c 'import permits\nwith permits.permit(\"api\", 2): print(\"called\")'",
        sidecar=GROUP,
    )  # fmt: skip


def _cron_job() -> Program:
    """The chart puts `tenure exec --` before the container's command."""
    script = "'echo \"billing under generation $TENURE_GENERATION\"'"
    command = f"tenure exec -- sh -c {script}"
    return Program("docs/guides/cronjobs.md", command, quoted=(script,), label="exec")


def _readme_command(label: str, command: str, **row: Any) -> Program:
    return Program("README.md", command, quoted=(command,), label=label, **row)


def _readme_programs() -> Iterator[Program]:
    yield _cron_job()
    yield Program(
        "manage.py", "tenure exec --fence postgres -- ./manage.py", label="exec-fence",
        database=True, before=_fenced("--lease billing", "invoice"),
    )  # fmt: skip
    yield _readme_command("exec-lock", "tenure exec --lock export:123 -- ./export", sidecar=GROUP)
    yield _readme_command("exec-shards", "tenure exec --shards 64 -- ./worker", **_shards(64, 64))
    yield from _readmes("python/billing_asyncio.py", **BOTH_FENCES)
    yield from _readmes(
        "python/leader.py node/leader.cjs go/leader.go java/Leader.java cpp/leader.cc"
        " shell/leader.sh",
        **LEADER,
    )
    yield from _readmes("shell/nightly.sh", "2026-11-29")
    yield from _readmes("shell/export.sh", "123", **EXPORTS)
    yield Program("docs/guides/locks.md#export.py", "$RUN 123", **EXPORTS)
    yield from _readmes("cpp/settle.cc", **SETTLED)
    without_log = (r"(?!exit \d).*",)  # Sequelize prints each statement
    yield from _readmes("node/settle-orm.mjs", formats=without_log, **SETTLED)
    yield from _readmes("shedlock/Settle.java", scenario=scenarios.in_turn, **SETTLED)
    yield Program("docs/guides/shards.md#settle.py", **ACCOUNTS | _shards(8, 8))
    workers = "node/worker.mjs go/worker.go java/Accounts.java"
    yield from _readmes(workers, **ACCOUNTS | _shards(4, 8))


def _scheduled_jobs() -> Iterator[Program]:
    def job(block: str, table: str, run_id: str) -> Iterator[Program]:
        return _readmes(
            block, scenario=scenarios.within_one_tick, sidecar=GROUP, database=True,
            before=_fenced("--group shop", table),
            formats=(rf"(?P<work>.*){run_id}, generation (?P<generation>\d+)",),
        )  # fmt: skip

    yield Program(
        "examples/spring-scheduled", scenario=functools.partial(scenarios.named_ticks, period=10),
        sidecar=GROUP, formats=(r"bill\w+ (?P<work>.*)", r"(?!exit \d).*"),
    )  # fmt: skip
    yield from job("go/hourly.go", "invoice", f" at {scenarios.TICK_ID}")
    yield from job("node/scheduler.mjs", "account", "")


def _schedules() -> Iterator[Program]:
    nightly = {
        "scenario": scenarios.requested_runs,
        "sidecar": GROUP,
        "formats": (r"(?P<work>billing .*) under (?P<generation>\d+)",),
        "uncounted": ("run: pods that worked",),  # any pod may get a firing
    }
    command = "tenure exec --lock billing --schedule '0 2 * * *' -- ./bill"
    yield _readme_command("exec-schedule", command, **nightly)
    yield Program("retried.py", label="retried", **nightly)


def _services() -> Iterator[Program]:
    """Each firing writes two invoices and prints one line, which all count as its work."""
    log_periods = (
        "ALTER TABLE invoice ADD period text; DROP TRIGGER log ON invoice; CREATE TRIGGER log"
        " AFTER INSERT ON invoice FOR EACH ROW EXECUTE FUNCTION log_write(period)"
    )
    for source, billing in (
        ("docs/guides/build-a-service.md#main.py", "billing.py"),
        ("clients/node/README.md#main.mjs", "billing.mjs"),
        ("clients/go/README.md#main.go", "billing.go"),
        ("clients/java/README.md#Main.java", "Billing.java"),
    ):
        yield Program(
            source, f"env JDBC_URL={JDBC_URL} $RUN",
            functools.partial(scenarios.named_ticks, period=5),
            sidecar=GROUP, database=True, imports=(billing,),
            before=f"psql -v ON_ERROR_STOP=1 -c '{log_periods}';"
            " tenure fence postgres --group shop | psql -v ON_ERROR_STOP=1",
            formats=(
                r"billed (?P<work>.*)", r"invoice (?P<work>.*), generation (?P<generation>\d+)",
            ),
            uncounted=("run: pods that worked",),  # any pod may get a firing
        )  # fmt: skip


CREATE_ROLES = (
    "psql -c \"CREATE ROLE {0}; CREATE USER billing_job PASSWORD 'change-me';"
    ' GRANT ALL ON invoice, write, write_id_seq TO {0}"'
)
LOGIN = "PGUSER=billing_job PGPASSWORD=change-me"


def _runs_by_key() -> Iterator[Program]:
    """The READMEs show them only as fragments."""
    for file in (
        "mail.py", "mail.mjs", "mail.go", "Mail.java", "mail.cc.txt", "mail.sh", "mail_exec.sh",
    ):  # fmt: skip
        yield Program(
            f"by_key/{file}", sidecar=GROUP,
            formats=(r"(?P<work>sent (?P<subject>\S+)), generation (?P<generation>\d+)",),
            uncounted=("run: pods that worked",),  # one pod may get both keys
        )  # fmt: skip


def _account_fence() -> Iterator[Program]:
    install = (
        "tenure fence postgres --lease billing --role shop --login billing_job"
        " | psql -v ON_ERROR_STOP=1"
    )
    passed = (  # a later build may add checks
        "(?P<work>fence|takeover|old-connections|old-login|standing-account|settings|search-path"
        "|row-security|privileges|limits|server|replicas|pooler|dumps|program) +pass.*"
    )
    checks = {"scenario": scenarios.in_turn, "formats": (passed, r"(?!exit \d).*")}
    for label, words, row in (
        ("exec-account", "-- ./manage.py bill", {}),
        ("test-fence", "--test-fence --test-command './manage.py showmigrations'", checks),
    ):
        command = f"tenure exec --fence postgres {words}"
        yield Program(
            "README.md", f"env {LOGIN} {command}", database=True, label=label,
            before=f"{CREATE_ROLES.format('shop')}; {install}", quoted=(install, LOGIN, command),
            **row,
        )  # fmt: skip
    # Every build gets the fence as the release installed it.
    fence = shlex.quote(str(ROOT / f"tests/fences/released/{LAST}/key_accounts_postgres.sql"))
    yield Program(
        "manage.py",
        f"env {LOGIN} tenure exec --lock billing --fence postgres -- ./manage.py",
        sidecar=GROUP, database=True, label="key-account",
        before=f"{CREATE_ROLES.format('billing_writer')}; psql -v ON_ERROR_STOP=1 -f {fence}",
    )  # fmt: skip


PROGRAMS = [
    *_scheduled_jobs(), *_readme_programs(), *_examples(), *_schedules(), *_services(),
    *_runs_by_key(), *_account_fence(),
]  # fmt: skip
NOT_RUN = {
    "examples/fences": "tests/fences runs each fence against its store",
    "examples/flash-sale/try.sh": "its result is a race by design; its fenced command has a row",
    "clients/python/README.md#report_asyncio.py": "it imports a module that the page does not show",
    "clients/python/README.md#shop/management/commands/jobs.py": "it needs a Django project",
    "the manifests of the READMEs and examples": "they need a cluster; see tests/cluster",
    **dict.fromkeys(
        (
            "docs/guides/build-a-service.md#test_billing.py",
            "clients/node/README.md#billing.test.mjs", "clients/go/README.md#billing_test.go",
            "clients/java/README.md#BillingTest.java",
        ),
        "a unit test, which uses no sidecar; tests/examples runs today's version",
    ),
}  # fmt: skip
