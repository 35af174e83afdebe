"""Databases for the tests of the fence with an account for each term.

Both kinds have the table invoice (n int), a role that may write it, a standing account that
may not, another writer, and an installer that is no superuser. All log in with passwords.
"""

import base64
import concurrent.futures
import contextlib
import functools
import hashlib
import hmac
import itertools
import os
import pathlib
import re
import shutil
import subprocess
import sys
import threading
import uuid

import psycopg2
import pymysql
import pytest
from tests.harness import mysql_server, store_server
from tests.harness.guarded_database import PREPARED, DebianServer, Server18, Session, find_tool
from tests.harness.mariadb_server import MariadbServer
from tests.harness.postgresql_server import PostgresqlServer
from tests.harness.process import BINARY, NO_PUBLIC_CAS, run

STANDING = "standing-s3cret"
POSTGRES, MYSQL = ["postgres15", "postgres18"], ["mariadb", "mysql"]
ALL_STORES = "all" in os.environ.get("TENURE_STORES", "").split()
if ALL_STORES:
    POSTGRES += ["postgres13", "postgres14", "postgres16", "postgres17"]
    MYSQL += ["mysql8", "mysql84"]
# For tests that CI runs on Debian's servers only.
SOME_POSTGRES, SOME_MYSQL = (names if ALL_STORES else names[:1] for names in (POSTGRES, MYSQL))
ERRORS = psycopg2.Error, pymysql.Error
PRINT_ENVIRONMENT = [shutil.which("env"), "-0"]
_numbers = itertools.count()


class MysqlSession:
    """Like guarded_database.Session."""

    def __init__(self, **parameters):
        self.connection = pymysql.connect(host="127.0.0.1", autocommit=True, **parameters)

    @property
    def pid(self):
        return self.connection.thread_id()

    def __call__(self, sql, *values):
        with self.connection.cursor() as cursor:
            cursor.execute(sql, values or None)
            return list(cursor.fetchall())


def fails(action, *arguments):
    try:
        action(*arguments)
    except ERRORS:
        return True
    return False


def printed(done):
    """The variables of a command that ran PRINT_ENVIRONMENT."""
    assert done.returncode == 0, done.stderr
    return dict(entry.split("=", 1) for entry in done.stdout.split("\0") if entry)


class Accounts:
    def __init__(self, server, quick_logins=False):
        """`quick_logins` saves most of the CPU time of a login; benchmarks must not use it."""
        self.quick_logins = quick_logins
        self.server, self.port = server, server.port
        self.name = f"d{next(_numbers)}x{uuid.uuid4().hex[:6]}"
        self.role, self.login, self.other, self.installer = (
            f"{self.name}_{part}" for part in ("writer", "job", "other", "installer")
        )
        self.sessions = []
        self.create()

    def sql(self, *flags, lease="billing", role=None, login=None):
        names = f"--lease={lease}", f"--role={role or self.role}", f"--login={login or self.login}"
        done = run("fence", self.STORE, *names, *flags)
        assert (done.returncode, done.stderr) == (0, "")
        return done.stdout

    def install(self, *flags, user=None, **names):
        """Returns the output, except for the rule on backups that MySQL's installation prints."""
        done = self.client(self.sql(*flags, **names), user or self.installer)
        assert done.returncode == 0, done.stderr
        return re.sub(r"(?m)^note\nBackups: .*\n", "", done.stdout + done.stderr)

    def step(self, generation, lease="billing", holder=None, **variables):
        """The words and variables of exec's begin, at a generation that the test chooses."""
        return [BINARY, "exec-steps", f"--fence={self.STORE}", "--"], {
            **self.environment, "PATH": "/nowhere",
            f"TENURE_GENERATION_{lease.upper()}": str(generation),
            "TENURE_ENCLOSING": f"{lease} {holder or f'pod-{generation}'} by  ", **variables,
        }  # fmt: skip

    def start(self, generation, command=PRINT_ENVIRONMENT, **how):
        words, variables = self.step(generation, **how)
        return subprocess.Popen(
            [*words, *command], env=variables, text=True,
            stdout=subprocess.PIPE, stderr=subprocess.PIPE,
        )  # fmt: skip

    def attempt(self, generation, command=PRINT_ENVIRONMENT, **how):
        words, variables = self.step(generation, **how)
        return subprocess.run(
            [*words, *command], env=variables, input="", text=True, capture_output=True, timeout=90
        )

    def begin(self, generation, **how):
        """Returns a function that connects as the term's account."""
        given = printed(self.attempt(generation, **how))
        return functools.partial(self.connect, given["TENURE_DB_USER"], given["TENURE_DB_PASSWORD"])

    def refusal(self, generation, **how):
        done = self.attempt(generation, **how)
        assert (done.returncode, done.stdout) == (125, ""), done.stderr
        return done.stderr

    def rows(self, table="invoice"):
        return [n for (n,) in self.admin(f"SELECT n FROM {table} ORDER BY n")]

    def close_sessions(self):
        for session in self.sessions:
            with contextlib.suppress(*ERRORS):
                session.connection.close()


class PostgresAccounts(Accounts):
    STORE, ROOT, PORT, PASSWORD = "postgres", "postgres", "PGPORT", "PGPASSWORD"
    SLEEP = "SELECT pg_sleep(30)"

    def create(self):
        self.cluster = Session(user="postgres", port=self.port)
        self.cluster(f"CREATE DATABASE {self.name}")
        self.admin = self.connect("postgres")
        self.admin(f"""
            CREATE ROLE {self.role};
            CREATE ROLE {self.login} LOGIN PASSWORD '{self.verifier(STANDING)}';
            CREATE ROLE {self.other} LOGIN PASSWORD '{self.verifier('x')}';
            CREATE ROLE {self.installer} LOGIN CREATEROLE PASSWORD '{self.verifier('x')}';
            GRANT {self.role} TO {self.installer} WITH ADMIN OPTION;
            GRANT CREATE ON DATABASE {self.name} TO {self.installer};
            GRANT CREATE ON SCHEMA public TO {self.role};
            CREATE TABLE invoice (n int);
            ALTER TABLE invoice OWNER TO {self.role};
            GRANT ALL ON invoice TO {self.other}""")
        self.environment = {
            "PGHOST": "127.0.0.1", "PGPORT": str(self.port), "PGDATABASE": self.name,
            "PGUSER": self.login, "PGPASSWORD": STANDING,
        }  # fmt: skip

    def verifier(self, password):
        """For SCRAM (RFC 5802). libpq's own function always takes 4096 iterations."""
        salt, iterations = os.urandom(16), 1 if self.quick_logins else 4096
        salted = hashlib.pbkdf2_hmac("sha256", password.encode(), salt, iterations)
        stored = hashlib.sha256(hmac.digest(salted, b"Client Key", "sha256")).digest()
        parts = salt, stored, hmac.digest(salted, b"Server Key", "sha256")
        encoded = (base64.b64encode(part).decode() for part in parts)
        return "SCRAM-SHA-256${}:{}${}:{}".format(iterations, *encoded)

    def set_standing_password(self, password):
        self.admin(f"ALTER ROLE {self.login} PASSWORD '{self.verifier(password)}'")

    def connect(self, user, password="x", **parameters):
        parameters = {"port": self.port, "dbname": self.name, **parameters}
        self.sessions.append(Session(user=user, password=password, **parameters))
        return self.sessions[-1]

    def client(self, sql, user):
        return subprocess.run(
            ["psql", "-Xq", "-v", "ON_ERROR_STOP=1"], input=sql, capture_output=True, text=True,
            env={**os.environ, **self.environment, "PGUSER": user, "PGPASSWORD": "x"}, timeout=60,
        )  # fmt: skip

    def accounts(self):
        rows = self.admin("SELECT rolname FROM pg_roles WHERE starts_with(rolname, 'tenure_')")
        return [name for (name,) in rows]

    def is_running(self, session):
        sql = "SELECT 1 FROM pg_stat_activity WHERE pid = %s AND state = 'active'"
        return bool(self.admin(sql, session.pid))

    def prepare(self, session, name):
        session(f"BEGIN; INSERT INTO invoice VALUES (0); PREPARE TRANSACTION '{name}'")

    def roll_back(self, name):
        self.admin(f"ROLLBACK PREPARED '{name}'")

    def logs(self):
        return self.server.log.read_bytes()

    def close(self):
        accounts = self.accounts()
        self.close_sessions()
        self.cluster(f"DROP DATABASE {self.name} WITH (FORCE)")
        for account in accounts:
            self.cluster(f"DROP ROLE {account}")
        self.cluster.connection.close()


class MysqlAccounts(Accounts):
    STORE, ROOT, PORT, PASSWORD = "mysql", "root", "MYSQL_TCP_PORT", "TENURE_MYSQL_PASSWORD"
    SLEEP = "SELECT SLEEP(30)"

    def create(self):
        self.mariadb = isinstance(self.server, MariadbServer)
        self.admin = self.connect("root", "", database=None)
        self.kill_privilege = "CONNECTION ADMIN" if self.mariadb else "CONNECTION_ADMIN"
        for sql in (
            f"CREATE DATABASE {self.name}",
            f"USE {self.name}",
            "CREATE TABLE invoice (n int)",
            f"CREATE ROLE {self.role}",
            f"GRANT ALL ON {self.name}.* TO {self.role}",
            f"CREATE USER {self.login}",
            f"CREATE USER {self.other} IDENTIFIED BY 'x'",
            f"GRANT ALL ON {self.name}.* TO {self.other}",
            f"CREATE USER {self.installer} IDENTIFIED BY 'x'",
            f"GRANT {self.role} TO {self.installer} WITH ADMIN OPTION",
            f"GRANT ALL ON tenure_account.* TO {self.installer} WITH GRANT OPTION",
            f"GRANT SELECT, TRIGGER, EVENT, PROCESS, CREATE USER, {self.kill_privilege} ON *.* "
            f"TO {self.installer}",
            *([
                f"GRANT UPDATE ON mysql.* TO {self.installer}",
                f"GRANT ALL ON {self.name}.* TO {self.installer} WITH GRANT OPTION",
            ] if self.mariadb else [
                f"GRANT DROP ON performance_schema.* TO {self.installer}",
                f"GRANT XA_RECOVER_ADMIN ON *.* TO {self.installer} WITH GRANT OPTION",
            ]),
        ):  # fmt: skip
            self.admin(sql)
        self.set_standing_password(STANDING)
        self.environment = {
            "MYSQL_HOST": "127.0.0.1", "MYSQL_TCP_PORT": str(self.port),
            "TENURE_MYSQL_USER": self.login, "TENURE_MYSQL_PASSWORD": STANDING,
            **(NO_PUBLIC_CAS if self.quick_logins else {}),
        }  # fmt: skip

    def set_standing_password(self, password):
        self.admin("SET sql_log_off = 1, sql_log_bin = 0")
        self.admin(f"ALTER USER {self.login} IDENTIFIED BY '{password}'")

    def connect(self, user, password="x", **parameters):
        parameters = {"port": self.port, "database": self.name, **parameters}
        self.sessions.append(MysqlSession(user=user, password=password, **parameters))
        return self.sessions[-1]

    def stalled_login(self, user, password):
        """Sends the first packet of a login, and returns a function that finishes it."""
        stalled, resume = threading.Event(), threading.Event()

        class Plugin:
            def __init__(self, connection):
                self.connection = connection

            def authenticate(self, packet):
                stalled.set()
                resume.wait()
                self.connection._auth_plugin_map = {}
                return self.connection._process_auth(plugin, packet)

        plugin = b"mysql_native_password" if self.mariadb else b"caching_sha2_password"
        session = MysqlSession(
            port=self.port, database=self.name, user=user, password=password,
            auth_plugin_map={plugin: Plugin}, defer_connect=True,
        )  # fmt: skip
        greet = session.connection._get_server_information

        def ask_for_another_plugin():  # so that the server has a second question
            greet()
            session.connection._auth_plugin_name = "mysql_clear_password"

        session.connection._get_server_information = ask_for_another_plugin
        self.sessions.append(session)
        login = concurrent.futures.ThreadPoolExecutor(1).submit(session.connection.connect)
        assert stalled.wait(30), login.exception(0)
        return lambda: resume.set() or login.result() or session

    def client(self, sql, user):
        words = ["--no-defaults", "-h127.0.0.1", f"-P{self.port}", f"-u{user}"]
        return subprocess.run(
            ["mariadb", *words, *["-px"] * (user != "root")],
            input=sql, capture_output=True, text=True, timeout=60,
            env={**os.environ, **NO_PUBLIC_CAS},
        )  # fmt: skip

    def accounts(self):
        rows = self.admin("SELECT user FROM mysql.user WHERE user REGEXP '^t[0-9a-f]{10}_'")
        return [name for (name,) in rows]

    def is_running(self, session):
        sql = "SELECT 1 FROM information_schema.processlist WHERE id = %s AND command = 'Query'"
        return bool(self.admin(sql, session.pid))

    def prepare(self, session, name):
        session(f"XA START '{name}'")
        session("INSERT INTO invoice VALUES (0)")
        session(f"XA END '{name}'")
        session(f"XA PREPARE '{name}'")

    def roll_back(self, name):
        self.admin(f"XA ROLLBACK '{name}'")

    def logs(self):
        data = self.server.log.parent / "data"
        files = [self.server.log, data / "general.log", *data.glob("binary.0*")]
        assert len(files) > 2
        return b"".join(file.read_bytes() for file in files)

    def close(self):
        self.close_sessions()
        self.admin = self.connect("root", "", database=None)
        self.admin("DROP DATABASE IF EXISTS tenure_account")
        self.admin(f"DROP DATABASE {self.name}")
        for account in self.accounts():
            self.admin(f"DROP USER {account}")
        self.admin.connection.close()


def install_mysql():
    if not mysql_server.PROGRAM.exists():
        if not shutil.which("micromamba"):
            pytest.skip("installing MySQL needs micromamba")
        script = pathlib.Path(__file__).parents[1] / "fences/install_servers.sh"
        subprocess.run([script, "mysql"], check=True, stdout=sys.stderr)


@contextlib.contextmanager
def serving(name, folder, logged=True, address=None):
    """Yields a function that makes a database. With `logged`, the server logs every statement.
    Except for postgres18, it also listens on `address`."""
    options = ["--general-log", "--general-log-file=general.log", "--log-bin=binary"] * logged
    options += ["--log-bin-trust-function-creators"]
    postgres = [DebianServer] if name == "postgres15" else [Server18, name]
    if address:
        options += [f"--bind-address=127.0.0.1,{address}"]
        if name == "postgres15":
            settings = {**PREPARED, "listen_addresses": f"127.0.0.1,{address}"}
            postgres = [PostgresqlServer, "127.0.0.1", settings]
    if name.startswith("mysql"):
        if name == "mysql":
            install_mysql()
        program = mysql_server.PROGRAM if name == "mysql" else find_tool(name)
        server = mysql_server.MysqlServer(folder, options, program)
        try:
            yield functools.partial(MysqlAccounts, server)
        finally:
            server.stop()
    elif name == "mariadb":
        with store_server.running(MariadbServer, options) as server:
            yield functools.partial(MysqlAccounts, server)
    else:
        with store_server.running(*postgres) as server:
            (server.log.parent / "data/pg_hba.conf").write_text(
                "host all postgres all trust\nhost all all all scram-sha-256\n"
            )
            admin = Session(user="postgres", port=server.port)
            admin("ALTER ROLE ALL SET password_encryption = 'scram-sha-256'")  # md5 in version 13
            if logged:
                admin("ALTER ROLE ALL SET log_statement = 'all'")
                admin("ALTER ROLE ALL SET log_min_messages = warning")
            admin("SELECT pg_reload_conf()")
            admin.connection.close()
            yield functools.partial(PostgresAccounts, server)
