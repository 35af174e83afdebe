"""Callers of the first fence_pass keep working, however their access was restricted."""

from tests.harness import store_server

store_server.need("postgresql", ["initdb", "postgres"], ["psycopg2"])

import pytest  # noqa: E402
from released_fences import released  # noqa: E402
from tests.harness.guarded_database import FENCE_PASS  # noqa: E402

BODY = """
  SELECT {0}fence_first_time('billing', id); SELECT {0}fence_pass('billing', token, 'pod');
  INSERT INTO public.invoice VALUES (token)"""
NO_TABLES = "REVOKE ALL ON fence, fence_operation FROM app;"


def bill(security="INVOKER", schema=""):
    return f"""CREATE FUNCTION bill(token int, id text) RETURNS void SECURITY {security}
      LANGUAGE sql AS $${BODY.format(schema)}$$; GRANT EXECUTE ON FUNCTION bill TO app;"""


def both(change):
    return f"ALTER FUNCTION fence_pass {change}; ALTER FUNCTION fence_first_time {change};"


WRAPPER = bill("DEFINER") + NO_TABLES + "REVOKE ALL ON invoice FROM app;"
GRANT = "GRANT EXECUTE ON FUNCTION fence_pass, fence_first_time, bill TO app;"
ONLY_GRANTED = "REVOKE EXECUTE ON ALL FUNCTIONS IN SCHEMA public FROM PUBLIC;" + GRANT
MOVED = """CREATE SCHEMA private; GRANT USAGE ON SCHEMA private TO app;
  ALTER TABLE fence SET SCHEMA private; ALTER TABLE fence_operation SET SCHEMA private;"""
# What a superuser ran after the first installation.
SETUPS = {
    "unrestricted": bill(),
    "a definer wrapper": WRAPPER,
    "a definer wrapper without statistics": WRAPPER + "ALTER FUNCTION bill SET track_counts = off",
    "default privileges": bill() + ONLY_GRANTED + """
        ALTER DEFAULT PRIVILEGES FOR ROLE owner, postgres
        REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC""",
    "no SELECT on fence": bill() + """REVOKE ALL ON fence FROM app;
        ALTER FUNCTION fence_pass SECURITY DEFINER""",
    "definer functions": bill() + NO_TABLES + both("SECURITY DEFINER"),
    "SET search_path": bill() + MOVED + both("""SET search_path = "it's", private, pg_temp"""),
    "SET role": bill() + NO_TABLES + both("SET role = other") + "GRANT other TO app",
    "row security": bill() + """ALTER TABLE fence ENABLE ROW LEVEL SECURITY;
        CREATE POLICY own ON fence USING (resource = current_setting('shop.resource'));
        ALTER FUNCTION fence_pass SET shop.resource = 'billing'""",
    "functions off the search path": bill(schema="public.") + MOVED + """
        ALTER FUNCTION bill SET search_path = private""",
    "hidden catalogs": bill() + "REVOKE SELECT ON pg_locks, pg_stat_activity FROM PUBLIC",
}  # fmt: skip


def takes_over(db, token):
    """The outcomes for a successor, and then for its predecessor."""
    session = db.connect()
    return [session.outcome("SELECT bill(%s, %s)", n, f"{token}/{n}") for n in (token, token - 1)]


@pytest.fixture
def first(db):
    db.owner(released("0f8e0ab", "postgresql.sql"))
    yield
    db.admin("REVOKE other FROM app")


pytestmark = pytest.mark.usefixtures("first")


@pytest.mark.parametrize("setup", SETUPS)
def test_a_successor_takes_over_after_the_upgrade(db, setup):
    db.admin(SETUPS[setup])
    assert takes_over(db, 7) == ["ok", "FE001"]
    db.admin(FENCE_PASS.read_text())
    assert takes_over(db, 8) == ["ok", "FE001"]
    assert db.rows() == [7, 8]


@pytest.mark.parametrize("setup", SETUPS)
def test_a_successor_takes_over_after_its_resource_is_linked(db, setup):
    db.admin(SETUPS[setup])
    assert takes_over(db, 7) == ["ok", "FE001"]
    db.admin("SET search_path = public, private")
    db.fence(session=db.admin)
    assert takes_over(db, 8) == ["ok", "FE001"]
    db.admin(FENCE_PASS.read_text())
    assert takes_over(db, 9) == ["ok", "FE001"]
    assert db.admin("SELECT generation FROM tenure.lease") == [(9,)]
    assert db.rows() == [7, 8, 9]


def test_a_link_lets_no_other_role_begin_a_term(db):
    db.fence()
    reader = db.connect("reader")
    reader("""CREATE TEMP TABLE own (resource text, fencing_token bigint, holder text);
        CREATE TRIGGER own AFTER INSERT ON own FOR EACH ROW
        EXECUTE FUNCTION tenure.follow_fence_pass()""")
    assert reader.outcome("INSERT INTO own VALUES ('billing', 9, 'a')") == "42501"
    assert reader.outcome("SELECT tenure.begin_term('billing', 9, 'a')") == "42501"


def test_the_grants_of_an_old_deployment_script_are_enough(db):
    db.owner(FENCE_PASS.read_text() + bill() + ONLY_GRANTED)
    assert takes_over(db, 8) == ["ok", "FE001"]


def test_the_upgrade_keeps_the_attributes_owner_and_grants_of_the_functions(db):
    db.owner(bill() + ONLY_GRANTED + both("STRICT SECURITY DEFINER COST 7 SET lock_timeout = 900"))
    attributes = """SELECT proowner, proacl, prosecdef, proisstrict, procost, proconfig FROM pg_proc
        WHERE proname IN ('fence_pass', 'fence_first_time') ORDER BY proname"""
    before = db.admin(attributes)
    for session in (db.admin, db.owner):
        session(FENCE_PASS.read_text())
        assert db.admin(attributes) == before


def test_tenants_with_their_own_tables_do_not_terminate_each_other(db):
    db.owner(FENCE_PASS.read_text())
    db.owner("CREATE SCHEMA b; CREATE TABLE b.fence (LIKE fence INCLUDING ALL)")
    one, other = db.connect(), db.connect(options="-c search_path=b,public")
    one("BEGIN; SELECT fence_pass('billing', 7, 'a')")
    other("SELECT fence_pass('billing', 8, 'b')")
    assert one.outcome("COMMIT") == "ok"
