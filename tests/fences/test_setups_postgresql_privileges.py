"""Privileges on PostgreSQL that --test-fence objects to, although the installation succeeds."""

from tests.harness import store_server

store_server.need("postgresql", ["initdb", "psql", "pgbouncer"], ["psycopg2", "pymysql"])

import pytest  # noqa: E402
from test_setups_postgresql import INSERT, SECURED  # noqa: E402
from tests.harness.account_database import SOME_POSTGRES, fails  # noqa: E402
from tests.harness.fence_test import objections, warnings  # noqa: E402

pytestmark = [
    pytest.mark.parametrize("account_server", SOME_POSTGRES, indirect=True),
    pytest.mark.thorough,
]


def test_finer_differences_fail_the_test_but_stop_no_installation(accounts, dev):
    db = accounts
    db.admin(f"""
        GRANT SELECT ON invoice TO {db.login}; ALTER TABLE invoice ENABLE ROW LEVEL SECURITY;
        CREATE POLICY p ON invoice USING (n = 1);
        CREATE TABLE rate (a int); GRANT SELECT (a) ON rate TO {db.login};
        CREATE PROCEDURE tax() LANGUAGE sql AS ''; REVOKE ALL ON ROUTINE tax FROM PUBLIC;
        GRANT ALL ON ROUTINE tax TO {db.login};
        ALTER DEFAULT PRIVILEGES FOR ROLE {db.login} REVOKE ALL ON FUNCTIONS FROM PUBLIC""")
    db.install()
    found = objections(db, dev)
    for check, remedy in (
        ("row-security", "ALTER TABLE public.invoice FORCE ROW LEVEL SECURITY"),
        ("privileges", f"GRANT SELECT (a) ON public.rate TO {db.role}"),
        ("privileges", f"GRANT EXECUTE ON ROUTINE public.tax() TO {db.role}"),
        (
            "privileges",
            f"ALTER DEFAULT PRIVILEGES FOR ROLE {db.role} REVOKE ALL ON FUNCTIONS FROM PUBLIC",
        ),
    ):
        assert found[check].startswith("fail") and remedy in found[check]
        db.admin(remedy)
    assert objections(db, dev) == {}


def test_routines_and_other_users_get_a_warning_but_extensions_pass(accounts, dev):
    db = accounts
    for extension in ("pgcrypto", "citext", "dblink", "pg_stat_statements", "postgres_fdw"):
        db.admin(f"CREATE EXTENSION {extension}")
    db.admin(f"""{SECURED.format(role=db.role)}
        CREATE FUNCTION me() RETURNS name LANGUAGE sql AS 'SELECT current_user';
        CREATE POLICY p ON t USING (who = me());
        CREATE PROCEDURE bill() SECURITY DEFINER LANGUAGE sql AS '{INSERT}' """)
    db.install()
    urls = {
        "URL": "postgres://{}:x@db/a",
        "JDBC": "jdbc:postgresql://db/a?user={}",
        "DSN": "dbname=a user={}",
    }
    found = warnings(db, dev, **{name: url.format(db.other) for name, url in urls.items()})
    assert all(word in found["standing-account"] for word in ("bill()", *urls))
    assert "public.t" in found["row-security"]
    db.admin(
        f"REVOKE ALL ON ROUTINE bill FROM PUBLIC; CREATE POLICY q ON t TO {db.role} USING (true)"
    )
    own = {name: url.format("TENURE_DB_USER") for name, url in urls.items()}
    assert warnings(db, dev, **own, QUEUE="amqp://a:b@postgres") == {}


def test_attributes_memberships_and_creating_are_compared(accounts, dev):
    db = accounts
    db.admin(f"""
        ALTER ROLE {db.login} CREATEDB; GRANT pg_monitor TO {db.login};
        GRANT CREATE ON DATABASE {db.name} TO {db.login};
        CREATE SCHEMA s AUTHORIZATION {db.login}; GRANT USAGE ON SCHEMA s TO {db.role}""")
    db.install()
    found = objections(db, dev)
    for remedy in (
        f"ALTER ROLE {db.role} CREATEDB",
        f"GRANT pg_monitor TO {db.role}",
        f"GRANT CREATE ON DATABASE {db.name} TO {db.role}",
        f"GRANT CREATE ON SCHEMA s TO {db.role}",
    ):
        assert remedy in found["privileges"]
        db.admin(remedy)
    assert objections(db, dev) == {}


def test_a_long_list_of_remedies_cuts_none_short(accounts, dev):
    db = accounts
    schemas = [f"s{number}".ljust(60, "x") for number in range(50)]
    db.install()
    for one in schemas:
        db.admin(f"CREATE SCHEMA {one}; GRANT USAGE ON SCHEMA {one} TO {db.login}")
    remedies = objections(db, dev)["search-path"].rpartition(". ")[2].split("; ")
    assert remedies.pop() == "and more"
    assert len(remedies) > 20
    assert set(remedies) < {f"GRANT USAGE ON SCHEMA {one} TO {db.role}" for one in schemas}


def test_a_term_gets_replication_or_the_test_says_why_not(accounts, dev):
    db = accounts
    db.admin(f"ALTER ROLE {db.login} REPLICATION; ALTER ROLE {db.role} REPLICATION")
    db.install()
    db.begin(1)()(INSERT)
    assert "cannot give REPLICATION" in objections(db, dev)["privileges"]
    db.install("--remove")
    assert db.install(user="postgres") == ""
    stream = db.begin(2)(replication="database")
    assert stream("IDENTIFY_SYSTEM")
    db.begin(3)
    assert fails(stream, "IDENTIFY_SYSTEM")


def test_what_the_standing_account_still_owns_is_named(accounts, dev):
    db = accounts
    db.admin(f"""
        CREATE MATERIALIZED VIEW totals AS SELECT 1; ALTER TABLE totals OWNER TO {db.login};
        GRANT ALL ON totals TO {db.role}; REVOKE ALL ON totals FROM {db.login};
        SELECT lo_create(4242); ALTER LARGE OBJECT 4242 OWNER TO {db.login}""")
    remedy = f"REASSIGN OWNED BY {db.login} TO {db.role}"
    db.install()
    text = objections(db, dev)["standing-account"]
    assert "totals" in text and "4242" in text and remedy in text
    db.admin(remedy)
    assert objections(db, dev) == {}


def test_privileges_on_rarer_objects_are_compared(accounts, dev):
    db = accounts
    db.admin("""
        SELECT lo_create(4242); CREATE TYPE mood AS ENUM (); REVOKE ALL ON TYPE mood FROM PUBLIC;
        CREATE FOREIGN DATA WRAPPER w; CREATE SERVER s FOREIGN DATA WRAPPER w""")
    missing = ["SELECT ON LARGE OBJECT 4242", "USAGE ON TYPE public.mood"]
    missing += ["USAGE ON FOREIGN SERVER s"]
    if db.admin.connection.server_version >= 150000:
        missing += ["SET ON PARAMETER session_replication_role"]
    for privilege in missing:
        db.admin(f"GRANT {privilege} TO {db.login}")
    db.install()
    found = objections(db, dev)["privileges"]
    for privilege in missing:
        remedy = f"GRANT {privilege} TO {db.role}"
        assert remedy in found
        db.admin(remedy)
    assert objections(db, dev) == {}


@pytest.mark.parametrize("place", ["", " IN SCHEMA public"])
def test_privileges_on_future_tables_are_compared(accounts, dev, place):
    db = accounts
    alter = f"ALTER DEFAULT PRIVILEGES FOR ROLE {db.other}{place}"
    db.admin(f"""
        {alter} GRANT INSERT, SELECT ON TABLES TO {db.login};
        {alter} GRANT USAGE ON SEQUENCES TO {db.login};
        ALTER DEFAULT PRIVILEGES FOR ROLE {db.other} GRANT SELECT ON TABLES TO {db.role}""")
    db.install()
    found = objections(db, dev)
    for check, remedy in (
        ("privileges", f"{alter} GRANT INSERT ON TABLES TO {db.role}"),
        ("privileges", f"{alter} GRANT USAGE ON SEQUENCES TO {db.role}"),
        ("standing-account", f"{alter} REVOKE INSERT ON TABLES FROM {db.login}"),
    ):
        assert found[check].startswith("fail") and remedy in found[check]
        db.admin(remedy)
    assert objections(db, dev) == {}


@pytest.mark.parametrize(
    "setup, remedy",
    [
        (
            "GRANT pg_monitor TO {login}, {role}; {alter} GRANT ALL ON TABLES TO pg_monitor",
            "REVOKE pg_monitor FROM {login}",
        ),
        (
            "{alter} GRANT INSERT ON TABLES TO PUBLIC",
            "{alter} GRANT INSERT ON TABLES TO {role}; {alter} REVOKE INSERT ON TABLES FROM PUBLIC",
        ),
        (
            "{alter} REVOKE ALL ON ROUTINES FROM PUBLIC; {alter} GRANT ALL ON ROUTINES TO {login}",
            "{alter} GRANT EXECUTE ON FUNCTIONS TO {role}",
        ),
        (
            """CREATE SCHEMA s; {alter} IN SCHEMA s GRANT ALL ON TABLES TO PUBLIC;
            {alter} IN SCHEMA public GRANT ALL ON FUNCTIONS TO {login}""",
            None,
        ),
        ("GRANT pg_read_all_data TO {role}; {alter} GRANT SELECT ON TABLES TO {login}", None),
    ],
    ids=["a group", "PUBLIC", "functions", "harmless", "a predefined role"],
)
@pytest.mark.ci
def test_default_privileges_count_by_their_effect(accounts, dev, setup, remedy):
    db = accounts
    if "pg_read_all_data" in setup and db.admin.connection.server_version < 140000:
        pytest.skip("pg_read_all_data exists from PostgreSQL 14")
    alter = f"ALTER DEFAULT PRIVILEGES FOR ROLE {db.other}"
    names = {"alter": alter, "login": db.login, "role": db.role}
    db.admin(setup.format(**names))
    db.install()
    if remedy:
        (found,) = objections(db, dev).values()
        assert found.startswith("fail") and remedy.format(**names) in found
        db.admin(remedy.format(**names))
    assert objections(db, dev) == {}
