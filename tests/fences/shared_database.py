"""A database that a web application shares with a job, run by the blocks of the fence's guide.

Both migrate with Flyway, from one folder. Nobody is a superuser."""

import contextlib
import itertools
import os
import re
import shlex

from test_accounts_drivers import Job, python
from test_postgresql_drivers import java_program
from tests.harness.account_database import MysqlSession, serving
from tests.harness.guarded_database import Session, find_tool
from tests.harness.manual import Terminal, commands

GUIDE = "docs/guides/fence-a-database.md"
BACKUPS = "Back up and restore"


class SharedDatabase:
    """Without `fenced`, the job has the web application's credentials, and no fence exists."""

    name = "shop"

    def __init__(self, kind, fenced, dev, folder, shared_folder):
        self.kind, self.fenced, self.dev = kind, fenced, dev
        self.mariadb = kind == "mariadb"
        self.passwords = {"admin": "a", "backup": "b", "shop": "web-secret"}
        self.terminal = Terminal(folder, [])
        self.running, self.numbers = contextlib.ExitStack(), itertools.count(1)
        self.flyway = java_program(shared_folder, "WithFlyway", f"{find_tool('flyway').parent}/*")
        self.migrations = folder / "sql"
        self.migrations.mkdir()

        self.application, setup, first_run = commands(GUIDE, self.HEADING)
        self.create_login, self.install = setup.rstrip().rsplit("\n", 1)
        self.flags = re.search(r"tenure exec (.*?) -- ", first_run)[1].split()
        self.restore = commands(GUIDE, BACKUPS)[self.BLOCK]
        self.remove = commands(GUIDE, "Remove the fence")[self.BLOCK]
        secret = commands(GUIDE, "Pass the account to your program")[self.BLOCK]
        self.secret = dict(re.findall(r"--from-literal=(\w+)=(\S+)", secret))

    def move_to_new_server(self):
        """It has the application, with one empty table, and a backup user."""
        folder = self.terminal.folder / f"server{next(self.numbers)}"
        folder.mkdir()
        server = self.running.enter_context(serving(self.kind, folder)).args[0]
        self.port = server.port
        self.set_up(server)

    def use_clients_beside(self, program):
        variables = self.terminal.environment
        variables["PATH"] = f"{os.path.dirname(program)}:{variables['PATH']}"

    @property
    def environment(self):
        """The job's."""
        if not self.fenced:
            return self.credentials("shop")
        url = self.secret.get("DATABASE_URL", "").replace("db.shop.svc", f"127.0.0.1:{self.port}")
        placeholders = self.credentials("TENURE_DB_USER", "TENURE_DB_PASSWORD")
        return placeholders | self.secret | self.address | {"DATABASE_URL": url}

    def credentials(self, user, password=None):
        password, place = password or self.passwords[user], f"127.0.0.1:{self.port}/shop"
        return self.address | {
            "PGUSER": user, "PGPASSWORD": password,
            "DATABASE_URL": f"{self.STORE}://{user}:{password}@{place}",
            "FLYWAY_URL": self.JDBC.format(place), "FLYWAY_USER": user, "FLYWAY_PASSWORD": password,
            "FLYWAY_LOCATIONS": f"filesystem:{self.migrations}",
            "FLYWAY_BASELINE_ON_MIGRATE": "true", "FLYWAY_BASELINE_VERSION": "0",
        }  # fmt: skip

    def run(self, user, script):
        options = f"[client]\nuser={user}\npassword={self.passwords[user]}\n"
        (self.terminal.folder / ".my.cnf").write_text(options)
        self.terminal.environment |= self.credentials(user)
        return self.terminal.run(script)

    def sql(self, user, statements):
        return self.run(user, f"{self.CLIENT} {shlex.quote(statements)}")

    def start_job(self, command=None):
        job = Job(
            self, self.dev, self.terminal.folder, f"job{next(self.numbers)}",
            command or python(self.DRIVER)(None), self.flags if self.fenced else [],
        )  # fmt: skip
        self.running.callback(job.stop)
        return job

    def run_job(self, line, command=None):
        job = self.start_job(command)
        try:
            answer = job(line)
        finally:
            job.process.popen.stdin.close()
            code = job.process.wait()
        assert (answer, code) == ("ok", 0)

    def migrate(self, first, statements):
        """Releases a migration. `first` says who starts first, and so applies it."""
        version = next(self.numbers)
        (self.migrations / f"V{version}__release.sql").write_text(statements)
        for side in sorted(["job", "web"], key=first.__ne__):
            if side == "job":
                self.run_job(str(version), self.flyway)
            else:
                said = self.run("shop", f"echo {version} | {shlex.join(self.flyway)}")
                assert "ok" in said.splitlines(), said

    def set_password(self, user, password):
        self.sql("admin", self.SET_PASSWORD.format(user, password))
        self.passwords[user] = password
        if user == "billing_job":
            self.secret[self.PASSWORD] = password


class SharedPostgres(SharedDatabase):
    STORE, HEADING, BLOCK, PASSWORD = "postgres", "PostgreSQL", 0, "PGPASSWORD"
    CLIENT, DRIVER, JDBC = "psql -Atqc", "psycopg", "jdbc:postgresql://{}"
    SET_PASSWORD, SLEEP = "ALTER ROLE {} PASSWORD '{}'", "SELECT pg_sleep({})"
    SERIAL = "id serial PRIMARY KEY"
    DUMP = "pg_dump --format=custom --file=shop.dump"

    @property
    def address(self):
        return {"PGHOST": "127.0.0.1", "PGPORT": str(self.port), "PGDATABASE": "shop"}

    def set_up(self, server):
        root = Session(user="postgres", port=self.port)
        root("CREATE ROLE admin LOGIN CREATEROLE CREATEDB PASSWORD 'a'")
        root.connection.close()
        self.use_clients_beside(server.program("pg_dump"))
        self.run("admin", self.application)
        # The installation must not depend on what the sample application granted.
        self.sql("admin", "REVOKE shop FROM CURRENT_USER; CREATE ROLE backup LOGIN PASSWORD 'b'")
        self.sql("shop", "GRANT SELECT ON invoice TO backup")
        for objects in ("TABLES", "SEQUENCES"):
            grant = f"GRANT SELECT ON {objects} TO backup"
            self.sql("shop", f"ALTER DEFAULT PRIVILEGES IN SCHEMA public {grant}")

    def recreate(self):
        self.sql("admin", "GRANT shop TO CURRENT_USER")
        self.run("admin", "dropdb --force shop; createdb --owner=shop shop")

    def connect(self):
        return Session(user="shop", password=self.passwords["shop"], port=self.port, dbname="shop")


class SharedMysql(SharedDatabase):
    STORE, HEADING, BLOCK, PASSWORD = "mysql", "MySQL and MariaDB", 1, "TENURE_MYSQL_PASSWORD"
    CLIENT, DRIVER = "mysql shop -Ne", "pymysql"
    JDBC = "jdbc:mariadb://{}?sslMode=disable&allowPublicKeyRetrieval=true"
    SET_PASSWORD, SLEEP = "ALTER USER {} IDENTIFIED BY '{}'", "DO SLEEP({})"
    SERIAL = "id int AUTO_INCREMENT PRIMARY KEY"
    DUMP = "mysqldump -h $MYSQL_HOST --single-transaction --no-tablespaces -R shop > shop.sql"
    ADMINISTRATOR = """
        SELECT, INSERT, UPDATE, DELETE, CREATE, DROP, ALTER, INDEX, REFERENCES, LOCK TABLES, EVENT,
        CREATE TEMPORARY TABLES, EXECUTE, CREATE VIEW, SHOW VIEW, CREATE ROUTINE, ALTER ROUTINE,
        TRIGGER, PROCESS, CREATE USER"""

    @property
    def address(self):
        return {"MYSQL_HOST": "127.0.0.1", "MYSQL_TCP_PORT": str(self.port)}

    def set_up(self, server):
        root = MysqlSession(user="root", port=self.port)
        root("CREATE USER admin IDENTIFIED BY 'a'")
        own = "ROLE_ADMIN, CONNECTION_ADMIN, XA_RECOVER_ADMIN"
        if self.mariadb:
            own = "CONNECTION ADMIN, DELETE HISTORY"
        root(f"GRANT {self.ADMINISTRATOR}, {own} ON *.* TO admin WITH GRANT OPTION")
        if not self.mariadb:  # as on a managed service
            root("SET GLOBAL partial_revokes = ON")
            root("REVOKE INSERT, UPDATE, DELETE, CREATE, DROP ON mysql.* FROM admin")
            self.use_clients_beside(find_tool(self.kind))
        root.connection.close()
        self.run("admin", self.application)
        self.sql("admin", """CREATE USER backup IDENTIFIED BY 'b';
            GRANT SELECT, SHOW VIEW, TRIGGER ON shop.* TO backup""")  # fmt: skip

    def recreate(self):
        self.sql("admin", "DROP DATABASE shop; CREATE DATABASE shop")

    def connect(self):
        password = self.passwords["shop"]
        return MysqlSession(user="shop", password=password, port=self.port, database="shop")
