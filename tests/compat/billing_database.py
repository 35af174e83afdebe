"""A PostgreSQL server with the tables of the READMEs, which logs each committed write."""

import contextlib

from tests.harness import store_server

TABLES = r"""
CREATE TABLE invoice (customer text);
CREATE TABLE export (id text, total int);
CREATE TABLE account AS SELECT generate_series(1, 8) id, 0 settled;
CREATE TABLE write (id serial, pod text, line text);

CREATE FUNCTION log_write() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
  generation text := substring(current_setting('tenure.term', true) FROM '/(\d+)/[^/]*$');
BEGIN
  IF starts_with(session_user, 'tenure_') THEN
    generation := substring(session_user FROM '\d+$');
  ELSIF generation IS NULL THEN
    generation := (SELECT max(fencing_token) FROM fence);
  END IF;
  INSERT INTO write (pod, line) VALUES (
    current_setting('application_name'),
    format('%s %s, generation %s', TG_TABLE_NAME, to_jsonb(NEW) ->> TG_ARGV[0], generation));
  RETURN NULL;
END $$;
CREATE TRIGGER log AFTER INSERT ON invoice FOR EACH ROW EXECUTE FUNCTION log_write(customer);
CREATE TRIGGER log AFTER INSERT ON export FOR EACH ROW EXECUTE FUNCTION log_write(id);
CREATE TRIGGER log AFTER UPDATE ON account FOR EACH ROW EXECUTE FUNCTION log_write(id);
"""


def need_postgresql() -> None:
    programs = ["initdb", "postgres", "psql"]
    store_server.need("postgresql", programs, ["psycopg2"], "clients")


class BillingDatabase(contextlib.ExitStack):
    """The programs name their database, so each run needs a server of its own."""

    def __init__(self) -> None:
        # These are missing where `need_postgresql` skips the test.
        import psycopg2
        from tests.harness.postgresql_server import PostgresqlServer

        super().__init__()
        server = self.enter_context(store_server.running(PostgresqlServer))
        for name, statement in (("postgres", "CREATE DATABASE billing"), ("billing", TABLES)):
            connection = psycopg2.connect(server.url, dbname=name)
            self.callback(connection.close)
            connection.autocommit = True
            self._sql = connection.cursor()
            self._sql.execute(statement)
        self._seen: list[int] = []
        self.environment = {
            "PGHOST": "127.0.0.1", "PGPORT": str(server.port), "PGUSER": "postgres",
            "PGDATABASE": "billing", "PGSSLMODE": "disable",
        }  # fmt: skip

    def new_writes(self) -> list[tuple[str, str]]:
        """The pod and the description of each. Ids do not commit in order."""
        query = "SELECT id, pod, line FROM write WHERE id <> ALL (%s) ORDER BY id"
        self._sql.execute(query, (self._seen,))
        rows = self._sql.fetchall()
        self._seen += [row[0] for row in rows]
        return [row[1:] for row in rows]
