"""The account fence behind the store protocol: what PostgreSQL and MySQL share.

Nothing here compares tokens. A request is refused only if the server refuses to begin its term,
or denies the term's account.
"""

import abc
import contextlib
import hashlib
import hmac
import pathlib
import secrets
import shutil
import subprocess
import sys
from collections.abc import Callable
from typing import Any, NamedTuple

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent))

from store_protocol import before_commit, one_line, serve  # noqa: E402

ROLE, LOGIN = "tenure_drill_writer", "tenure_drill_job"


class Refused(Exception):
    """The server rejected a stale generation, or denied an account."""


class Account(NamedTuple):
    user: str
    password: str


class Term(NamedTuple):
    lease: str
    generation: int
    holder: str


class Session(abc.ABC):
    """A connection in autocommit mode."""

    connection: Any

    @abc.abstractmethod
    def __call__(self, sql: str, *values: object) -> list[Any]:
        """Returns the statement's rows. May raise Refused."""

    def close(self) -> None:
        self.connection.close()


def lease_of(resource: str) -> str:
    """Not every resource name is a valid lease name."""
    return "drill-" + hashlib.sha256(resource.encode()).hexdigest()[:16]


def derived_secret(password: str, context: str) -> str:
    return hmac.new(password.encode(), context.encode(), "sha256").hexdigest()


class AccountStore(abc.ABC):
    KIND: str  # as `tenure fence` names the server
    ROLE_COLUMN: str  # of tenure_account.lease
    CREATE_SCHEMA: str
    CREATE_ENTRY: tuple[str, ...]  # the table that terms write, and the role's privileges
    DROP: tuple[str, ...]

    def __init__(self, url: str) -> None:
        self.url = url
        self.admin = self.connect(None)
        self.sessions: dict[Term, Session] = {}

    @abc.abstractmethod
    def connect(self, account: Account | None) -> Session:
        """Logs in, with None as the URL's user. Raises Refused if `account` is denied."""

    @abc.abstractmethod
    def run_script(self, script: str) -> None:
        """Runs the output of `tenure fence`."""

    @abc.abstractmethod
    def create_roles(self, password: str) -> None:
        """Creates ROLE and LOGIN if they are missing, and sets LOGIN's password."""

    @abc.abstractmethod
    def open_account(self, standing: Session, password: str, term: Term) -> Account:
        """Calls the fence's routines as `tenure exec --fence` does."""

    def fence(self, lease: str, flag: str) -> None:
        if not shutil.which("tenure"):
            raise FileNotFoundError("the adapter runs `tenure fence`; put tenure on PATH")
        command = ["tenure", "fence", self.KIND, f"--lease={lease}", f"--role={ROLE}", flag]
        self.run_script(subprocess.check_output(command, stdin=subprocess.DEVNULL, text=True))

    def fenced_leases(self) -> list[str]:
        if not self.admin(
            "SELECT 1 FROM information_schema.tables "
            "WHERE table_schema = 'tenure_account' AND table_name = 'lease'"
        ):
            return []
        sql = f"SELECT name FROM tenure_account.lease WHERE {self.ROLE_COLUMN} = %s"
        return [name for (name,) in self.admin(sql, ROLE)]

    def standing_password(self) -> str | None:
        rows = self.admin("SELECT password FROM tenure_drill.account WHERE name = %s", LOGIN)
        return rows[0][0] if rows else None

    def remember(self, term: Term, account: Account) -> None:
        """The drill sends a dead holder's write from another process, which needs its account."""
        self.admin("INSERT INTO tenure_drill.account VALUES (%s, %s, %s, %s, %s)", *term, *account)

    def recall(self, term: Term) -> Account | None:
        rows = self.admin(
            "SELECT name, password FROM tenure_drill.account "
            "WHERE lease = %s AND generation = %s AND holder = %s",
            *term,
        )
        return Account(*rows[0]) if rows else None

    def reset(self, resource: str) -> None:
        lease = lease_of(resource)
        self.close_terms()
        self.admin(self.CREATE_SCHEMA)
        self.admin(
            "CREATE TABLE IF NOT EXISTS tenure_drill.account "
            "(lease text, generation bigint, holder text, name text, password text)"
        )
        password = self.standing_password()
        if password is None:
            password = "Aa1-" + secrets.token_hex(14)  # its start satisfies password policies
            self.remember(Term("", 0, ""), Account(LOGIN, password))
        self.create_roles(password)
        for sql in self.CREATE_ENTRY:
            self.admin(sql)
        if lease in self.fenced_leases():
            self.fence(lease, "--remove")  # which forgets the generation
        self.fence(lease, f"--login={LOGIN}")
        for table in ("account", "entry"):
            self.admin(f"DELETE FROM tenure_drill.{table} WHERE lease = %s", lease)

    def remove(self) -> None:
        if leases := self.fenced_leases():
            self.fence(",".join(leases), "--remove")
        for sql in self.DROP:
            self.admin(sql)

    def begin(self, term: Term) -> Account:
        password = self.standing_password()
        if password is None:
            raise LookupError("there is no standing account; send reset first")
        try:
            standing = self.connect(Account(LOGIN, password))
        except Refused as error:  # which says nothing about the term
            raise ConnectionError(f"the standing account cannot log in: {error}") from error
        with contextlib.closing(standing):
            account = self.open_account(standing, password, term)
        if self.recall(term) is None:
            self.remember(term, account)
        return account

    def raise_token(self, resource: str, token: int, holder: str) -> tuple[bool, int]:
        try:
            self.begin(Term(lease_of(resource), token, holder))
        except Refused:
            return False, self.read(resource)[0]
        return True, self.read(resource)[0]

    def write(
        self, resource: str, token: int, holder: str, id: str, value: str, fenced: bool
    ) -> tuple[bool, int]:
        term = Term(lease_of(resource), token, holder)
        insert = "INSERT INTO tenure_drill.entry (lease, id, value) VALUES (%s, %s, %s)"
        repeated = "SELECT 1 FROM tenure_drill.entry WHERE lease = %s AND id = %s"
        if self.admin(repeated, term.lease, id):
            return True, self.read(resource)[0]
        if not fenced:
            before_commit()
            self.admin(insert, term.lease, id, value)
            return True, self.read(resource)[0]
        try:
            # A connection that the server has ended gives "unknown". The retry logs in again.
            if term not in self.sessions:
                self.sessions[term] = self.connect(self.recall(term) or self.begin(term))
            session = self.sessions[term]
            session("BEGIN")
            session(insert, term.lease, id, value)
            before_commit()
            session("COMMIT")
        except Refused:
            self.close_terms()
            return False, self.read(resource)[0]
        return True, self.read(resource)[0]

    def read(self, resource: str) -> tuple[int, str, str, int]:
        ((token, holder, value, writes),) = self.admin(
            f"""SELECT generation, holder,
              (SELECT value FROM tenure_drill.entry WHERE lease = %s ORDER BY n DESC LIMIT 1),
              (SELECT count(*) FROM tenure_drill.entry WHERE lease = %s)
            FROM tenure_account.lease WHERE name = %s AND {self.ROLE_COLUMN} = %s""",
            *[lease_of(resource)] * 3,
            ROLE,
        ) or [(0, "", "", 0)]
        return token, holder, value or "", writes

    def close_terms(self) -> None:
        while self.sessions:
            self.sessions.popitem()[1].close()

    def close(self) -> None:
        self.close_terms()
        self.admin.close()


def main(connect: Callable[[str], AccountStore]) -> None:
    match sys.argv[1:]:
        case ["--remove", url]:
            try:
                with contextlib.closing(connect(url)) as store:
                    store.remove()
            except Exception as error:  # whatever a client library raises
                sys.exit(f"--remove failed: {one_line(error)}")
        case [url] if not url.startswith("-"):
            serve(connect, can_pause=True)
        case _:
            sys.exit(f"usage: {sys.argv[0]} [--remove] URL")
