"""CronJobs that run plain_bills.py on the databases of tests/harness/account_database.py."""

from collections.abc import Callable
from typing import Any

import network
from frozen_job import POSTGRES_SESSIONS, TABLES, Counts, FrozenJob, job_prefix
from pods import Pod, Shop

IMAGE = "plain-bills:1"
DAMAGE = "with stale rows", "with stale DDL", "with duplicates", "blocked successors"
# A statement that runs for longer is blocked. It is generous, for an overloaded machine.
LONGEST_WAIT = 6  # seconds


class AccountJob(FrozenJob):
    BILLS = 30
    # The short delay aims at the begin of the term.
    INSTANTS = (False, 0.4), (True, 0.03), (False, 0.4), (True, 0.3), (False, 0.4)

    def __init__(self, shop: Shop, database: Any, variables: dict[str, str], fenced: bool) -> None:
        super().__init__(shop, database, f"bills-{database.name}")
        command = ["python3", "plain_bills.py", str(self.BILLS)]
        self.deploy(IMAGE, command, variables, database.STORE if fenced else None)

    def install_fence(self, shell: Callable[..., str], installer: str) -> None:
        database = self.database
        names = f"--lease {self.name} --role {database.role} --login {database.login}"
        done = database.client(shell(f"tenure fence {database.STORE} {names}"), installer)
        assert done.returncode == 0, done.stderr

    def trial(self, at_start: bool, delay: float) -> Counts:
        found = super().trial(at_start, delay)
        if found["freezes"]:
            self.database.admin(f"DROP TABLE {', '.join(self._reports())}")
        return found

    def tables(self, pod: Pod) -> set[str]:
        prefix = f"report_{job_prefix(pod).replace('-', '_')}"
        return {name for name in self._reports() if name.startswith(prefix)}

    def _reports(self) -> list[str]:
        rows = self.database.admin(
            "SELECT table_name FROM information_schema.tables "
            "WHERE table_schema IN ('public', %s) AND table_name LIKE %s",
            self.database.name, "report%",
        )  # fmt: skip
        return [name for (name,) in rows]


class PostgresJob(AccountJob):
    """Reads its credentials from the PG* variables."""

    def __init__(self, shop: Shop, database: Any, fenced: bool) -> None:
        database.admin(";".join([f"SET ROLE {database.role}", *TABLES, "RESET ROLE"]))
        variables = {**database.environment, "PGHOST": network.ADDRESS}
        if not fenced:
            database.admin(f"GRANT {database.role} TO {database.login}")
        super().__init__(shop, database, variables, fenced)

    def is_blocked(self) -> bool:
        waits = f"state = 'active' AND query_start < now() - interval '{LONGEST_WAIT} s'"
        return self.value(POSTGRES_SESSIONS + waits) > 0

    def in_transaction(self) -> bool:
        return self.value(POSTGRES_SESSIONS + "state = 'idle in transaction'") > 0


class MysqlJob(AccountJob):
    """Reads its credentials from a URL."""

    def __init__(self, shop: Shop, database: Any, fenced: bool) -> None:
        for sql in TABLES:
            database.admin(sql)
        variables = {**database.environment, "MYSQL_HOST": network.ADDRESS} if fenced else {}
        account = "TENURE_DB_USER:TENURE_DB_PASSWORD" if fenced else f"{database.other}:x"
        url = f"mysql://{account}@{network.ADDRESS}:{database.port}/{database.name}"
        # Without TLS, PyMySQL needs another package to log in to MySQL.
        variables["DATABASE_URL"] = url if database.mariadb else f"{url}?tls"
        super().__init__(shop, database, variables, fenced)

    def install_fence(self, shell: Callable[..., str], installer: str) -> None:
        self.database.admin(f"GRANT {self.database.role} TO {installer} WITH ADMIN OPTION")
        super().install_fence(shell, installer)

    def is_blocked(self) -> bool:
        # A session that begins a term has the fence's database. A killed one keeps its idle time.
        waiting = self.database.admin(
            "SELECT time, db, state, LEFT(info, 200) FROM information_schema.processlist "
            "WHERE command = 'Query' AND time >= %s AND db IN (%s, 'tenure_account')",
            LONGEST_WAIT, self.database.name,
        )  # fmt: skip
        if waiting:
            print(f"{self.name} is blocked: {waiting}")
        return bool(waiting)

    def in_transaction(self) -> bool:
        return self.value(
            "SELECT count(*) FROM information_schema.innodb_trx "
            "JOIN information_schema.processlist ON id = trx_mysql_thread_id "
            "WHERE db = %s AND command = 'Sleep'", self.database.name,
        ) > 0  # fmt: skip
