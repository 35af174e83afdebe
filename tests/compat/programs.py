"""The programs of each release, and how three pods run them. One row is one test."""

import dataclasses
import functools
import pathlib
import shlex
from collections.abc import Callable, Iterator
from typing import Any

import scenarios
from tests.harness.releases import RELEASES, ROOT
from three_pods import ThreePods

LEASE = "--lease", "billing"
GROUP = "--group", "shop", "--rebalance-delay", "1s"


@dataclasses.dataclass(frozen=True)
class Program:
    release: str
    # A folder of the release's tree; PAGE#FILE or PAGE#HEADING for a code block; README.md for a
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
    broken_in: str = ""  # a later release that duplicates or stalls its work
    uncounted: tuple[str, ...] = ()  # the parts of the outcome that a race decides

    @property
    def name(self) -> str:
        page, _, block = self.source.partition("#")
        path = pathlib.PurePath(page)
        name = f"{path.parent.name}/{block}" if block else self.source.removeprefix("examples/")
        return self.label or name

    def __str__(self) -> str:
        return f"{self.release}:{self.name}"


def _readmes(release: str, blocks: str, arguments: str = "", **row: Any) -> Iterator[Program]:
    """`blocks` has the words CLIENT/FILE. Java's programs take the database as first argument."""
    jdbc = '"jdbc:postgresql://127.0.0.1:$PGPORT/billing?user=postgres&ApplicationName=$POD"'
    for block in blocks.split():
        client, _, file = block.rpartition("/")
        page = pathlib.PurePath("clients", client, "README.md")
        url = jdbc if row.get("database") and file.endswith(".java") else ""
        yield Program(release, f"{page}#{file}", f"$RUN {url} {arguments}", **row)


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
INVOICES = {
    "database": True,
    "before": 'psql -v ON_ERROR_STOP=1 -f "$TREE/examples/fences/postgresql/fence.sql"',
}
BOTH_FENCES = INVOICES | {
    "before": f"{INVOICES['before']}; {_fenced('--lease billing', 'invoice')}",
}
ACCOUNTS = {"database": True, "sidecar": GROUP, "before": _fenced("--group shop", "account")}
EXPORTS = {"database": True, "sidecar": GROUP, "before": _fenced("--group shop", "export")}
SETTLED = ACCOUNTS | {"after": "psql -Atc \"SELECT 'settled ' || sum(settled) FROM account\""}
PUBLISHED = (
    r"(?P<work>published) .*\.(?P<generation>\d+)\.csv",
    r"(?P<work>was published already): .*",
)


def _examples_of_every_release(release: str) -> Iterator[Program]:
    yield Program(
        release, "examples/flash-sale",
        "tenure exec --direct --lease flash-sale -- ./shop.py sale.db sell 4 --how fenced",
        sidecar=(), before="./shop.py sale.db open 10", after="./shop.py sale.db stock",
    )  # fmt: skip
    yield Program(
        release, "examples/leader-election", "./app.py ledger.db", formats=("standby",), **LEADER
    )
    yield Program(
        release, "examples/nightly-billing",
        "env TENURE=tenure BILLING_DB=billing.db BUSINESS_DATE=2026-11-29 ./billing.sh",
        before="./bill.py billing.db open anna bert",
        after="./bill.py billing.db invoices 2026-11-29",
    )  # fmt: skip
    yield Program(
        release, "examples/rate-limited-api",
        "xargs -P3 -I@ -a <(seq 3) env POD_NAME=$POD-@"
        " tenure exec --direct --lease api --slots 3 -- ./caller.py $(cat port)",
        scenarios.with_upstream, sidecar=(),
        formats=(r"(?P<work>\d+) in (?P<subject>\S+), generation (?P<generation>\d+)",),
    )  # fmt: skip


def _examples_before_groups(release: str) -> Iterator[Program]:
    yield Program(
        release, "examples/export-worker",
        "tenure exec --lease export -- ./worker.py exports.db render export --into .",
        scenarios.as_jobs if release == "dd7b0af" else scenarios.together,
        sidecar=("--lease", "export"), before="./worker.py exports.db open", formats=PUBLISHED,
    )  # fmt: skip
    yield Program(
        release, "examples/shards", "./transfer.sh bank.db anna bert 10", sidecar=(),
        before="./payments.py open bank.db anna=25 bert=0", after="./payments.py balances bank.db",
    )  # fmt: skip


def _cron_job(release: str) -> Program:
    """The chart puts `tenure exec --` before the container's command."""
    script = "'echo \"billing under generation $TENURE_GENERATION\"'"
    command = f"tenure exec -- sh -c {script}"
    return Program(release, "README.md", command, quoted=(script,), label="exec")


def _readme_command(release: str, label: str, command: str, **row: Any) -> Program:
    quoted = (command, row["before"]) if "before" in row else (command,)
    return Program(release, "README.md", command, quoted=quoted, label=label, **row)


def _of_dd7b0af(release: str = "dd7b0af") -> Iterator[Program]:
    yield _readme_command(
        release, "exec",
        "tenure exec --timeout 10m -- sh -c 'echo \"billing under $TENURE_GENERATION\"'",
        scenario=scenarios.as_jobs, formats=(r"(?P<work>billing) under (?P<generation>\d+)",),
    )  # fmt: skip
    for language in ("python", "node", "go", "java", "cpp", "shell"):
        # It only watches, so it never uses the second address, that of a store.
        yield Program(
            release, f"examples/readers/{language}", "$RUN $SIDECAR $SIDECAR watch",
            formats=(r"(?P<work>held) (?P<generation>\d+)", "not held.*"), **LEADER,
        )  # fmt: skip
    yield from _examples_before_groups(release)


def _of_0f8e0ab(release: str = "0f8e0ab") -> Iterator[Program]:
    def application(file: str, *row: Any, **more: Any) -> Program:
        return Program(release, file, *row, broken_in="20951ecf", **more)

    stamp = r" pod-\d (?P<generation>\d+)"
    rounds = (r"[\d.]+" + stamp,)
    yield application(
        "tick_0f8e0ab.py", f"$RUN {scenarios.TICK_TIMEOUT} {scenarios.TICK_PERIOD}",
        scenarios.ticks, formats=(r"(?P<work>\d+)" + stamp,), label="tick",
        uncounted=("run: pods that worked",),  # the lease is idle between ticks, and may move
    )  # fmt: skip
    yield application("poller_0f8e0ab.py", "$RUN", scenarios.rounds, formats=rounds, label="poller")
    for label, scenario in ("hung", scenarios.hung_leader), ("stopped", scenarios.stopped_leader):
        yield application(
            "leader_0f8e0ab.mjs", "$RUN", scenario, formats=rounds, continuous=True,
            label=f"leader-{label}",
        )  # fmt: skip
    yield application(
        "unclosed_0f8e0ab.go", "$RUN", scenarios.unclosed_terms, formats=(r"(?P<work>began) \d+",),
        label="unclosed",
    )  # fmt: skip
    yield _cron_job(release)
    yield from _readmes(
        release,
        "python/billing.py node/billing.mjs go/billing.go java/Billing.java cpp/billing.cc"
        " shell/billing.sh",
        **LEADER,
    )
    yield Program(
        release, "clients/python/README.md#With a fence", label="python/fence", **INVOICES
    )
    yield from _examples_before_groups(release)


def _since_groups(release: str, invoices: dict[str, Any]) -> Iterator[Program]:
    """`invoices`: the database of the programs that later changed to `fenced`."""
    yield _cron_job(release)
    yield _readme_command(
        release, "exec-fence", "tenure exec --fence postgres -- ./manage.py bill",
        database=True, before=_fenced("--lease billing", "invoice"),
    )  # fmt: skip
    yield _readme_command(
        release, "exec-lock", "tenure exec --lock export:123 -- ./export", sidecar=GROUP
    )
    yield _readme_command(
        release, "exec-shards", "tenure exec --shards 64 -- ./worker", **_shards(64, 64)
    )
    yield from _readmes(
        release,
        "python/billing.py python/billing_asyncio.py node/billing.mjs go/billing.go"
        " java/Billing.java",
        **invoices,
    )
    yield from _readmes(release, "cpp/billing.cc shell/billing.sh", **INVOICES)
    yield from _readmes(
        release,
        "python/leader.py node/leader.cjs go/leader.go java/Leader.java cpp/leader.cc"
        " shell/leader.sh",
        **LEADER,
    )
    yield from _readmes(
        release, "node/nightly.mjs go/nightly.go java/Nightly.java", "2026-11-29", **invoices
    )
    yield from _readmes(release, "scheduled.py cpp/nightly.cc", "2026-11-29", **INVOICES)
    yield from _readmes(release, "shell/nightly.sh", "2026-11-29")
    yield from _readmes(release, "python/export_asyncio.py shell/export.sh", "123", **EXPORTS)
    yield Program(release, "docs/guides/locks.md#export.py", "$RUN 123", **EXPORTS)
    yield from _readmes(
        release, "node/settle.mjs go/settle.go java/Settle.java cpp/settle.cc", **SETTLED
    )
    yield from _readmes(release, "shedlock/Settle.java", scenario=scenarios.in_turn, **SETTLED)
    yield from _readmes(release, "python/settle_asyncio.py", **ACCOUNTS | _shards(8, 8))
    yield Program(release, "docs/guides/shards.md#settle.py", **ACCOUNTS | _shards(8, 8))
    yield from _readmes(
        release, "node/worker.mjs go/worker.go java/Accounts.java cpp/worker.cc",
        **ACCOUNTS | _shards(4, 8),
    )  # fmt: skip
    yield Program(
        release, "examples/export-worker", "./worker.py exports.db render november --into .",
        sidecar=GROUP, before="./worker.py exports.db open", formats=PUBLISHED,
    )  # fmt: skip
    yield Program(
        release, "examples/shards",
        "tenure exec --direct --group payments --rebalance-delay 1s --shards 8"
        " --signal-scope command -- ./payments.py work bank.db",
        scenarios.until_booked, sidecar=(), before="./payments.py queue bank.db 64 20",
        after="./payments.py report bank.db", formats=(r"exit (0|143)",),
    )  # fmt: skip


def _scheduled_jobs(release: str) -> Iterator[Program]:
    def job(block: str, table: str, run_id: str, **row: Any) -> Iterator[Program]:
        return _readmes(
            release, block, scenario=scenarios.within_one_tick, sidecar=GROUP, database=True,
            before=_fenced("--group shop", table),
            formats=(rf"(?P<work>.*){run_id}, generation (?P<generation>\d+)",), **row,
        )  # fmt: skip

    for source, period in (
        ("examples/spring-scheduled", 10), ("docs/guides/local-development.md#tick.py", 5),
    ):  # fmt: skip
        yield Program(
            release, source, scenario=functools.partial(scenarios.named_ticks, period=period),
            sidecar=GROUP, formats=(r"bill\w+ (?P<work>.*)", r"(?!exit \d).*"),
        )  # fmt: skip
    yield from job("python/jobs.py", "report", r" \d{4}-\d\d-\d\d")
    yield from job("go/hourly.go", "invoice", f" at {scenarios.TICK_ID}")
    yield from job("node/scheduler.mjs", "account", "", imports=("jobs.mjs",))


def _of_34f421ad(release: str = "34f421ad") -> Iterator[Program]:
    yield from _scheduled_jobs(release)
    yield from _since_groups(release, BOTH_FENCES)
    # The READMEs show runs by key only as fragments.
    for file in (
        "mail.py", "mail.mjs", "mail.go", "Mail.java", "mail.cc.txt", "mail.sh", "mail_exec.sh",
    ):  # fmt: skip
        yield Program(
            release, f"by_key_34f421ad/{file}", sidecar=GROUP, label=f"by-key/{file}",
            formats=(r"(?P<work>sent (?P<subject>\S+)), generation (?P<generation>\d+)",),
            uncounted=("run: pods that worked",),  # one pod may get both keys
        )  # fmt: skip


def _schedules(release: str) -> Iterator[Program]:
    nightly = {
        "scenario": scenarios.requested_runs,
        "sidecar": GROUP,
        "formats": (r"(?P<work>billing .*) under (?P<generation>\d+)",),
        "uncounted": ("run: pods that worked",),  # any pod may get a firing
    }
    command = "tenure exec --lock billing --schedule '0 2 * * *' -- ./bill"
    yield _readme_command(release, "exec-schedule", command, **nightly)
    yield Program(release, "retried_295eebd6.py", label="retried", **nightly)
    yield from _readmes(release, "python/invoices.py go/invoices.go java/Invoices.java", **nightly)
    yield from _readmes(release, "node/main.mjs", imports=("invoices.mjs",), **nightly)
    yield Program(
        release, "docs/guides/local-development.md#bill.py",
        scenario=functools.partial(scenarios.named_ticks, period=5), sidecar=GROUP,
        formats=(r"billing for (?P<work>.*)",),
    )  # fmt: skip


CREATE_ROLES = (
    "psql -c \"CREATE ROLE billing_writer; CREATE USER billing_job PASSWORD 'change-me';"
    ' GRANT ALL ON invoice, write, write_id_seq TO billing_writer"'
)
LOGIN = "PGUSER=billing_job PGPASSWORD=change-me"


def _account_fence(release: str, run_flags: str = "", test_flags: str = "") -> Iterator[Program]:
    install = (
        "tenure fence postgres --lease billing --role billing_writer --login billing_job"
        " | psql -v ON_ERROR_STOP=1"
    )
    passed = (  # a later build may add checks
        "(?P<work>fence|takeover|old-connections|old-login|standing-account|settings|search-path"
        "|row-security|privileges|limits|server|replicas|pooler|dumps|program) +pass.*"
    )
    checks = {"scenario": scenarios.in_turn, "formats": (passed, r"(?!exit \d).*")}
    for label, words, row in (
        ("exec-account", f"{run_flags}-- ./manage.py bill", {}),
        ("test-fence", f"--test-fence{test_flags}", checks),
    ):  # fmt: skip
        command = f"tenure exec --fence postgres {words}"
        yield Program(
            release, "README.md", f"env {LOGIN} {command}", database=True, label=label,
            before=f"{CREATE_ROLES}; {install}", quoted=(install, LOGIN, command), **row,
        )  # fmt: skip


def _of_295eebd6(release: str = "295eebd6") -> Iterator[Program]:
    """A code block that has not changed keeps only its row of 34f421ad."""
    yield from _schedules(release)
    yield from _account_fence(release)
    repeated = (
        "exec", "exec-lock", "exec-shards", "export-worker", "shards",
        "python/jobs.py", "go/hourly.go", "node/scheduler.mjs", "shell/nightly.sh",
    )  # fmt: skip
    yield from (program for program in _of_34f421ad(release) if program.name in repeated)
    yield from _readmes(release, "cpp/billing.cc shell/billing.sh", **BOTH_FENCES)
    yield from _readmes(
        release, "scheduled.py node/nightly.mjs go/nightly.go java/Nightly.java cpp/nightly.cc",
        "2026-11-29", **BOTH_FENCES,
    )  # fmt: skip


def _of_72c7159f(release: str = "72c7159f") -> Iterator[Program]:
    """A code block that has not changed keeps only its earlier row."""
    repeated = "exec-schedule", "exec-lock", "exec-shards", "export-worker", "shards"
    yield from (program for program in _of_295eebd6(release) if program.name in repeated)
    yield from _account_fence(
        release, "--require-fence ", " --test-command './manage.py showmigrations'"
    )
    # Every build gets the fence as this release installed it.
    fence = ROOT / f"tests/fences/released/{release}/key_accounts_postgres.sql"
    yield Program(
        release, "manage.py",
        f"env {LOGIN} tenure exec --lock billing --fence postgres --require-fence -- ./manage.py",
        sidecar=GROUP, database=True, label="key-account",
        before=f"{CREATE_ROLES}; psql -v ON_ERROR_STOP=1 -f {shlex.quote(str(fence))}",
    )  # fmt: skip
    without_log = (r"(?!exit \d).*",)  # Sequelize prints each statement
    yield from _readmes(release, "node/settle-orm.mjs", formats=without_log, **SETTLED)
    yield Program(
        release, "examples/permits",
        "/usr/bin/python3 -c 'import permits\nwith permits.permit(\"api\", 2): print(\"called\")'",
        sidecar=GROUP,
    )  # fmt: skip


PROGRAMS = [
    *_of_0f8e0ab(),  # the longest first
    *_of_dd7b0af(),
    *_since_groups("20951ecf", INVOICES),
    *_of_34f421ad(),
    *_of_295eebd6(),
    *_of_72c7159f(),
    *(program for release in RELEASES for program in _examples_of_every_release(release)),
]
NOT_RUN = {
    "examples/fences": "tests/fences runs each fence against its store",
    "examples/flash-sale/try.sh": "its result is a race by design; its fenced command has a row",
    "examples/shards/throughput.py of dd7b0af and 0f8e0ab": "it measures speed",
    "examples/spring-scheduled of 295eebd6": "it only adds complete() to that of 34f421ad",
    "examples/spring-scheduled of 72c7159f": "only its version differs from that of 295eebd6",
    "clients/python/README.md#report_asyncio.py": "it imports a module that the page does not show",
    "clients/python/README.md#shop/management/commands/jobs.py": "it needs a Django project",
    "the manifests of the READMEs and examples": "they need a cluster; see tests/cluster",
    "the unnamed code blocks of 0f8e0ab's clients": "all but one are fragments of a program",
    **dict.fromkeys(
        (
            "clients/python/README.md#test_jobs.py", "clients/node/README.md#jobs.test.mjs",
            "clients/go/README.md#billing_test.go", "clients/java/README.md#BillingTest.java",
            "clients/python/README.md#test_invoices.py", "clients/node/README.md#invoices.test.mjs",
            "clients/go/README.md#invoices_test.go", "clients/java/README.md#InvoicesTest.java",
        ),
        "a unit test, which uses no sidecar; tests/examples runs today's version",
    ),
}  # fmt: skip
