-- Printed by tenure fence postgres. One statement, safe to repeat.
--
-- Creates: the schema tenure, its tables lease, lock and resource, its functions, and triggers named
--   tenure_* on its own tables, on given_tables with their children, and on the table of fence_pass.
--   With tables, for a superuser also the event trigger tenure_children, and with --login-trigger,
--   tenure_login.
-- Runs with the first installer's rights: admit, is_raise, try_raise, prepare_lease, claim_namespace,
--   old_count_writers, terminate_as_owner, prune_locks.
-- Grants: to PUBLIC, USAGE on the schema, EXECUTE on its functions, and SELECT on its tables.
DO $tenure$
DECLARE
  given_leases text[] := ARRAY[E'billing', E'shop\x3A\x2A']::text[];
  given_tables text[] := ARRAY[E'invoice']::text[];
  given_resources text[] := ARRAY[]::text[];
  given_mode text := E'exclusive';
  failed_at text;
  callers_timeout text := current_setting('lock_timeout');
BEGIN

-- Serializes concurrent installations.
PERFORM pg_advisory_xact_lock(hashtextextended('tenure', 0));
-- While this waits for a table, other sessions queue behind it.
IF callers_timeout = '0' THEN
  SET LOCAL lock_timeout = '3s';
END IF;

-- Terms, and the check that runs before every write.
--
-- The files of this folder are the body of one DO statement. They contain no
-- percent sign, question mark or colon before a name, because some database
-- drivers take those for parameters.

IF to_regnamespace('tenure') IS NULL THEN
  CREATE SCHEMA tenure;
END IF;
GRANT USAGE ON SCHEMA tenure TO PUBLIC;

-- The setting tenure.term is a comma-separated list of LEASE/GENERATION/HOLDER.
-- Percent signs, commas and a lease's slashes are percent-encoded.
CREATE OR REPLACE FUNCTION tenure.encoded(plain text) RETURNS text
LANGUAGE sql IMMUTABLE AS $$
  SELECT replace(replace(plain, E'\x25', E'\x2525'), ',', E'\x252C')
$$;

CREATE OR REPLACE FUNCTION tenure.decoded(encoded text) RETURNS text
LANGUAGE sql IMMUTABLE AS $$
  SELECT replace(replace(replace(encoded, E'\x252F', '/'), E'\x252C', ','), E'\x2525', E'\x25')
$$;

CREATE OR REPLACE FUNCTION tenure.term_text(lease text, generation bigint, holder text)
RETURNS text LANGUAGE sql IMMUTABLE AS $$
  SELECT replace(tenure.encoded(lease), '/', E'\x252F') || '/' || generation::text || '/'
    || tenure.encoded(holder)
$$;

CREATE OR REPLACE FUNCTION tenure.parse_terms(terms text)
RETURNS TABLE (lease text, generation bigint, holder text) LANGUAGE plpgsql IMMUTABLE AS $$
DECLARE
  entry text;
  parts text[];
BEGIN
  FOREACH entry IN ARRAY string_to_array(coalesce(terms, ''), ',') LOOP
    parts := regexp_match(entry, '^([^/]+)/([0-9]{1,19})/(.*)$');
    IF parts IS NULL OR parts[2]::numeric > 9223372036854775807 THEN
      RAISE USING ERRCODE = 'invalid_parameter_value',
        MESSAGE = 'expected LEASE/GENERATION/HOLDER in tenure.term, found ' || quote_literal(entry),
        HINT = 'Let tenure exec --fence postgres set it, or build it with tenure.term_text().';
    END IF;
    lease := tenure.decoded(parts[1]);
    generation := parts[2];
    holder := tenure.decoded(parts[3]);
    RETURN NEXT;
  END LOOP;
END $$;

-- The latest term of each lease. The generation is null before the first one.
IF to_regclass('tenure.lease') IS NULL THEN
  CREATE TABLE tenure.lease (
    name       text PRIMARY KEY CHECK (name ~ '^[^\n]+$'),
    generation bigint,
    holder     text,
    term       text GENERATED ALWAYS AS (tenure.term_text(name, generation, holder)) STORED
  );
  -- The resources of fence_pass that share a lease's generation.
  CREATE TABLE tenure.resource (
    name  text PRIMARY KEY,
    lease text NOT NULL
  );
END IF;
GRANT SELECT ON tenure.lease, tenure.resource TO PUBLIC;

-- Writers hold this advisory lock in shared mode until they commit, so they do
-- not wait for each other. A new term takes it exclusively.
CREATE OR REPLACE FUNCTION tenure.lock_key(lease text) RETURNS bigint
LANGUAGE sql IMMUTABLE AS $$ SELECT hashtextextended(lease, 7421) $$;

-- A new term has to interrupt its wait for that lock to terminate frozen holders, and
-- each time the queued writers would get in. So it also holds this second lock in shared
-- mode, and writers that have to wait do so here.
CREATE OR REPLACE FUNCTION tenure.queue_key(lease text) RETURNS bigint
LANGUAGE sql IMMUTABLE AS $$ SELECT hashtextextended(lease, 7423) $$;

CREATE OR REPLACE FUNCTION tenure.wait_to_write(lease text) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  BEGIN
    PERFORM pg_advisory_xact_lock(tenure.queue_key(lease));
    RAISE SQLSTATE 'FE999';  -- the rollback releases it
  EXCEPTION WHEN SQLSTATE 'FE999' THEN
    NULL;
  END;
  PERFORM pg_advisory_xact_lock_shared(tenure.lock_key(lease));
END $$;

CREATE OR REPLACE FUNCTION tenure.check_arguments(lease text, generation bigint, holder text)
RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  IF (lease <> '' AND generation >= 0 AND holder IS NOT NULL) IS NOT TRUE THEN
    RAISE USING ERRCODE = 'invalid_parameter_value',
      MESSAGE = concat('expected a lease, a generation and a holder, found ', quote_nullable(lease),
                       ', ', quote_nullable(generation), ', ', quote_nullable(holder)),
      HINT = 'Pass the values of TENURE_LEASE, TENURE_GENERATION and TENURE_HOLDER.';
  END IF;
END $$;

-- Fails unless this is the current term, which then lasts until the transaction ends.
CREATE OR REPLACE FUNCTION tenure.admit(lease text, generation bigint, holder text)
RETURNS void LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  stored  record;
  details text;
BEGIN
  IF NOT pg_try_advisory_xact_lock_shared(tenure.lock_key(lease)) THEN
    PERFORM tenure.wait_to_write(lease);
  END IF;
  SELECT l.generation, l.holder, l.xmax <> '0' AS touched INTO stored
    FROM tenure.lease l WHERE l.name = lease;
  IF NOT FOUND THEN
    IF tenure.group_of(lease) IS NOT NULL THEN
      PERFORM tenure.admit_lock(lease, generation, holder);
      RETURN;
    ELSIF NOT tenure.is_installed(lease) THEN
      RAISE USING ERRCODE = 'FE005',
        MESSAGE = concat('database ', current_database(), ' has no fence for lease ', lease),
        HINT = 'Check the name, or run the SQL of tenure fence postgres in this database.';
    END IF;
  END IF;
  -- An old snapshot can hide a newer term. Locking the row then fails with 40001.
  -- A read-only transaction cannot lock it, and sees none of that term's writes either.
  IF stored.touched AND current_setting('transaction_isolation') IN ('repeatable read', 'serializable')
     AND NOT current_setting('transaction_read_only')::boolean
  THEN
    PERFORM FROM tenure.lease l WHERE l.name = lease FOR SHARE;
  END IF;
  IF (generation, holder) = (stored.generation, stored.holder) THEN
    RETURN;
  END IF;
  details := coalesce(
    'The store has generation ' || stored.generation || ', held by ' || stored.holder || '.',
    'The store has no generation yet.');
  IF generation <= stored.generation THEN
    RAISE USING ERRCODE = 'FE001', DETAIL = details,
      MESSAGE = concat('stale generation ', generation, ' of ', lease,
                       '; the store has ', stored.generation),
      HINT = 'Another holder has taken over. Stop working; do not retry. '
             'If every holder is stale, the cluster was restored or moved: set --min-generation, '
             'or for a key or shard --generation-offset. '
             'In a copy of another database, remove the fence and install it again.';
  END IF;
  -- Raising here would be too late, because the writer may have read already.
  RAISE USING ERRCODE = 'FE003', DETAIL = details,
    MESSAGE = concat('generation ', generation, ' of ', lease, ' has not begun; the store has ',
                     coalesce(stored.generation::text, 'none')),
    HINT = 'Commit tenure.begin_term(lease, generation, holder) before the first read. '
           'tenure exec --fence postgres does so if the PG* variables are set. '
           'Otherwise use --on-acquire, or tenure fence postgres --login-trigger.';
EXCEPTION WHEN SQLSTATE 'FE999' THEN
  RAISE;  -- keeps the locks, as in tenure.check_writer
END $$;

-- Names a term for one transaction, in addition to the session's other leases.
CREATE OR REPLACE FUNCTION tenure.pass(lease text, generation bigint, holder text)
RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  terms text := tenure.term_text(lease, generation, holder);
  entry text;
BEGIN
  PERFORM tenure.check_arguments(lease, generation, holder);
  PERFORM tenure.admit(lease, generation, holder);
  FOREACH entry IN ARRAY string_to_array(coalesce(current_setting('tenure.term', true), ''), ',')
  LOOP
    IF tenure.decoded(split_part(entry, '/', 1)) <> lease THEN
      terms := terms || ',' || entry;
    END IF;
  END LOOP;
  PERFORM set_config('tenure.term', terms, true);
END $$;

-- The trigger of a guarded table. Its arguments are the mode and the leases. A
-- writer needs one of the leases, or a lock or shard of a group among them. Each
-- that it names must be current.
CREATE OR REPLACE FUNCTION tenure.check_writer() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
  terms   text;
  checked text;
  entry   text;
  lease   text;
  named   boolean;
  details text;
BEGIN
  -- A shortcut for a session with one term and a table without a row trigger. Every
  -- expression here shows in the benchmark. A row without xmax is the latest version.
  -- A writer without a term must not take the lock, or a new term would terminate it.
  -- It may also lack access to this schema, so tenure.lock_key is spelled out.
  IF (CASE WHEN TG_NAME = 'tenure_guard'
            AND starts_with(current_setting('tenure.term', true), TG_ARGV[1] || '/')
           THEN pg_try_advisory_xact_lock_shared(hashtextextended(TG_ARGV[1], 7421)) END) THEN
    PERFORM FROM tenure.lease l
      WHERE l.name = TG_ARGV[1] AND l.term = current_setting('tenure.term', true) AND l.xmax = '0';
    IF FOUND THEN
      RETURN NULL;
    END IF;
  END IF;

  terms := current_setting('tenure.term', true);
  checked := concat(array_to_string(TG_ARGV, E'\n'), E'\n', terms);
  -- The lock and this setting have the same lifetime, also across savepoints.
  IF current_setting('tenure.checked', true) = checked THEN
    RETURN NULL;
  END IF;
  FOREACH entry IN ARRAY string_to_array(coalesce(terms, ''), ',') LOOP
    lease := tenure.decoded(split_part(entry, '/', 1));
    CONTINUE WHEN lease <> ALL (TG_ARGV[1:])
      AND coalesce(tenure.group_of(lease), '') <> ALL (TG_ARGV[1:]);
    named := true;
    IF pg_try_advisory_xact_lock_shared(tenure.lock_key(lease)) THEN
      PERFORM FROM tenure.lease l WHERE l.name = lease AND l.term = entry AND l.xmax = '0';
      CONTINUE WHEN FOUND;
    END IF;
    PERFORM tenure.admit(t.lease, t.generation, t.holder) FROM tenure.parse_terms(entry) t;
  END LOOP;
  IF named IS NULL THEN
    IF terms <> '' THEN  -- a malformed term must not count as no term
      PERFORM FROM tenure.parse_terms(terms);
    END IF;
    IF TG_ARGV[0] <> 'shared' THEN
      BEGIN
        SELECT string_agg(concat('The store has ', coalesce('generation ' || l.generation,
                                 'no generation'), ' of ', l.name, '.'), ' ' ORDER BY l.name)
        INTO details FROM tenure.lease l
        WHERE l.name = ANY (TG_ARGV[1:]) AND right(l.name, 2) <> ':*';
      EXCEPTION WHEN insufficient_privilege THEN
        details := 'This role cannot read tenure.lease.';
      END;
      IF NOT EXISTS (SELECT FROM unnest(TG_ARGV[1:]) one WHERE right(one, 2) <> ':*') THEN
        RAISE USING ERRCODE = 'FE002', SCHEMA = TG_TABLE_SCHEMA, TABLE = TG_TABLE_NAME,
          MESSAGE = concat('table ', TG_RELID::regclass, ' accepts writes only under a lock or shard ',
                           'of group ', replace(array_to_string(TG_ARGV[1:], ' or '), ':*', ''),
                           '; this writer has no generation'),
          HINT = 'Call tenure.pass_lock or tenure.pass_shard in the transaction that writes, not '
                 'in autocommit. Or run the program with tenure exec --fence postgres; JDBC then '
                 'needs PGOPTIONS as the connection parameter "options".';
      END IF;
      RAISE USING ERRCODE = 'FE002', SCHEMA = TG_TABLE_SCHEMA, TABLE = TG_TABLE_NAME,
        MESSAGE = concat('table ', TG_RELID::regclass, ' accepts writes only under lease ',
                         array_to_string(TG_ARGV[1:], ' or '), '; this writer has no generation'),
        DETAIL = concat(details),
        HINT = 'Run the program with tenure exec --fence postgres. If its driver ignores '
               'PGOPTIONS, as JDBC and asyncpg do, pass the value as the connection parameter "options". '
               'Through PgBouncer, call tenure.pass(lease, generation, holder) in each transaction.';
    END IF;
  END IF;
  checked := set_config('tenure.checked', checked, true);
  RETURN NULL;
EXCEPTION WHEN SQLSTATE 'FE999' THEN
  -- Never raised. With this clause the function is a subtransaction, which hands its
  -- locks to the transaction. Otherwise a cursor would own them, and a cursor that
  -- fails releases its locks but keeps its writes.
  RAISE;
END $$;

-- The names of a group's terms: the group, "lock" or "shard", and the key, joined
-- by colons. A table is guarded by the whole group, under the name "GROUP:*".

-- Must match PostgresLockName in sidecar/fence/postgres_sql.cc. The name is ASCII,
-- so it is the same in PGOPTIONS and in a database of any encoding.
CREATE OR REPLACE FUNCTION tenure.lock_name(lock_group text, key bytea) RETURNS text
LANGUAGE plpgsql IMMUTABLE AS $$
BEGIN
  IF (lock_group COLLATE "C" ~ '^[a-z0-9-]+$' AND length(key) BETWEEN 1 AND 512) IS NOT TRUE THEN
    RAISE USING ERRCODE = 'invalid_parameter_value',
      MESSAGE = concat('expected a group and a key of 1 to 512 bytes, found ',
                       quote_nullable(lock_group), ' and ', coalesce(length(key), 0), ' bytes'),
      HINT = 'Pass the group and the key of the lock.';
  END IF;
  RETURN concat_ws(':', lock_group, 'lock', (
    SELECT string_agg(CASE WHEN byte BETWEEN 33 AND 126 AND byte <> 37 THEN chr(byte)
                           ELSE chr(37) || upper(lpad(to_hex(byte), 2, '0')) END, '' ORDER BY i)
    FROM generate_series(0, length(key) - 1) i, get_byte(key, i) byte));
END $$;

CREATE OR REPLACE FUNCTION tenure.lock_name(lock_group text, key text) RETURNS text
LANGUAGE sql STABLE AS $$ SELECT tenure.lock_name(lock_group, convert_to(key, 'UTF8')) $$;

CREATE OR REPLACE FUNCTION tenure.shard_name(lock_group text, shard bigint, shards bigint)
RETURNS text LANGUAGE plpgsql IMMUTABLE AS $$
BEGIN
  IF (lock_group COLLATE "C" ~ '^[a-z0-9-]+$' AND shards <= 1024
      AND shard >= 0 AND shard < shards) IS NOT TRUE THEN
    RAISE USING ERRCODE = 'invalid_parameter_value',
      MESSAGE = concat('expected a group, a shard from 0, and a higher count of at most 1024, found ',
                       quote_nullable(lock_group), ', ', quote_nullable(shard), ', ',
                       quote_nullable(shards)),
      HINT = 'Pass the group, and the values of TENURE_SHARD and TENURE_SHARDS.';
  END IF;
  RETURN concat_ws(':', lock_group, 'shard', concat(shard, '-of-', shards));
END $$;

-- "GROUP:*" for the name of a lock or a shard, otherwise null.
CREATE OR REPLACE FUNCTION tenure.group_of(name text) RETURNS text LANGUAGE sql IMMUTABLE AS $$
  SELECT CASE WHEN split_part(name, ':', 2) IN ('lock', 'shard')
              THEN split_part(name, ':', 1) || ':*' END
$$;

-- Whether this is a lock or shard of an installed group, and not a lease.
CREATE OR REPLACE FUNCTION tenure.is_lock(name text) RETURNS boolean LANGUAGE sql STABLE AS $$
  SELECT EXISTS (SELECT FROM tenure.lease l WHERE l.name = tenure.group_of($1))
    AND NOT EXISTS (SELECT FROM tenure.lease l WHERE l.name = $1)
$$;

-- For a shard, the name of an advisory lock that all shards of its group share.
-- A change of the count takes it exclusively. Otherwise null.
CREATE OR REPLACE FUNCTION tenure.all_shards(name text) RETURNS text LANGUAGE sql IMMUTABLE AS $$
  SELECT CASE WHEN split_part(name, ':', 2) = 'shard' THEN split_part(name, ':', 1) || ':#' END
$$;

-- For a shard, a name that all shards of its group and count share. Otherwise null.
CREATE OR REPLACE FUNCTION tenure.same_count(name text) RETURNS text LANGUAGE sql IMMUTABLE AS $$
  SELECT tenure.all_shards(name) || split_part(split_part(name, ':', 3), '-of-', 2)
$$;

-- Guarded tables. A guard is a trigger, so it follows its table through renames,
-- dumps and drops. The tables' names are recorded only to notice a lost guard.

-- Each trigger argument in tgargs ends with a zero byte.
CREATE OR REPLACE FUNCTION tenure.triggers()
RETURNS TABLE (relation regclass, name name, per_row boolean, cloned boolean, arguments text[])
LANGUAGE sql STABLE AS $$
  SELECT t.tgrelid::regclass, t.tgname, t.tgtype & 1 = 1, t.tgparentid <> 0,
         ARRAY(SELECT convert_from(decode(hex[1], 'hex'), getdatabaseencoding())
               FROM regexp_matches(encode(t.tgargs, 'hex'), '(([1-9a-f].|0[1-9a-f])*)00', 'g') hex)
  FROM pg_trigger t WHERE t.tgfoid = 'tenure.check_writer()'::regprocedure
$$;

-- The triggers of one lease. It decodes no arguments, because every begin calls it.
CREATE OR REPLACE FUNCTION tenure.triggers_of(lease text)
RETURNS TABLE (relation oid, per_row boolean, enabled boolean) LANGUAGE sql STABLE AS $$
  SELECT t.tgrelid, t.tgtype & 1 = 1, t.tgenabled IN ('O', 'A')
  FROM pg_trigger t, decode('00', 'hex') zero
  WHERE t.tgfoid = 'tenure.check_writer()'::regprocedure
    AND position(zero || convert_to(lease, getdatabaseencoding()) || zero IN t.tgargs) > 0
$$;

-- The leases and groups that were installed without a table. The record is the body of
-- a function, so that it survives a schema-only dump and a test's TRUNCATE.
CREATE OR REPLACE FUNCTION tenure.record_standalone(names text[]) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE 'CREATE OR REPLACE FUNCTION tenure.standalone() RETURNS text[] LANGUAGE sql STABLE AS '
    || quote_literal(concat('SELECT ', quote_literal(
         ARRAY(SELECT DISTINCT unnest(names) COLLATE "C" ORDER BY 1)), '::text[]'));
END $$;

IF to_regprocedure('tenure.standalone()') IS NULL THEN
  PERFORM tenure.record_standalone('{}');
END IF;

-- Whether only the writers that call tenure.pass are checked for this lease or group.
CREATE OR REPLACE FUNCTION tenure.guards_nothing(name text) RETURNS boolean
LANGUAGE sql STABLE AS $$
  SELECT $1 = ANY (tenure.standalone()) AND NOT EXISTS (SELECT FROM tenure.triggers_of($1))
$$;

-- Whether this lease or group is installed. After a schema-only restore it has no row.
CREATE OR REPLACE FUNCTION tenure.is_installed(name text) RETURNS boolean
LANGUAGE plpgsql STABLE AS $$
BEGIN
  RETURN EXISTS (SELECT FROM tenure.lease l WHERE l.name = is_installed.name)
    OR name = ANY (tenure.standalone()) OR EXISTS (SELECT FROM tenure.triggers_of(name));
END $$;

-- The record is the body of a function, not rows, so that it goes where the triggers
-- go: into a schema-only dump, and not to a logical replica.
IF to_regprocedure('tenure.recorded_tables()') IS NULL THEN
  CREATE FUNCTION tenure.recorded_tables() RETURNS jsonb
  LANGUAGE sql STABLE AS $$ SELECT jsonb '[]' $$;
END IF;

-- Each recorded name, with the table that has it now, or null.
CREATE OR REPLACE FUNCTION tenure.expected_guards()
RETURNS TABLE (lease text, schema_name name, table_name name, relation oid)
LANGUAGE sql STABLE AS $$
  SELECT r.*, (SELECT c.oid FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
               WHERE (n.nspname, c.relname) = (r.schema_name, r.table_name)
                 AND c.relkind IN ('r', 'p', 'f'))
  FROM jsonb_to_recordset(tenure.recorded_tables()) r (lease text, schema_name name, table_name name)
$$;

-- The mode of a table's trigger, or else the recorded one. Records before version 0.4.0 have none.
CREATE OR REPLACE FUNCTION tenure.mode_of(schema_name name, table_name name) RETURNS text
LANGUAGE sql STABLE AS $$
  SELECT coalesce(
    (SELECT min(t.arguments[1]) FROM tenure.triggers() t
       JOIN pg_class c ON c.oid = t.relation JOIN pg_namespace n ON n.oid = c.relnamespace
     WHERE (n.nspname, c.relname) = ($1, $2) AND NOT t.per_row),
    (SELECT min(r.mode) FROM jsonb_to_recordset(tenure.recorded_tables()) r (schema_name name, table_name name, mode text)
     WHERE (r.schema_name, r.table_name) = ($1, $2)))
$$;

-- Adds the guarded tables to the record, except children of guarded parents. For the
-- lease `removed`, it forgets these tables and the names that no table has.
CREATE OR REPLACE FUNCTION tenure.record_tables(removed text, tables oid[])
RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  wanted jsonb;
BEGIN
  WITH guarded AS (
    SELECT t.relation::oid, unnest(t.arguments[2:]) AS lease FROM tenure.triggers() t
    WHERE NOT t.per_row),
  roots AS (
    SELECT * FROM guarded
    EXCEPT SELECT i.inhrelid, g.lease FROM guarded g JOIN pg_inherits i ON i.inhparent = g.relation)
  SELECT coalesce(jsonb_agg(to_jsonb(every) || jsonb_build_object('mode', tenure.mode_of(schema_name, table_name))
                            ORDER BY every), '[]') INTO wanted FROM (
    SELECT e.lease, e.schema_name, e.table_name FROM tenure.expected_guards() e
    WHERE e.lease IS DISTINCT FROM removed OR (e.relation IS NOT NULL AND e.relation <> ALL (tables))
    UNION SELECT r.lease, n.nspname, c.relname
    FROM roots r JOIN pg_class c ON c.oid = r.relation JOIN pg_namespace n ON n.oid = c.relnamespace
    WHERE c.relpersistence <> 't') every;
  IF wanted <> tenure.recorded_tables() THEN
    EXECUTE 'CREATE OR REPLACE FUNCTION tenure.recorded_tables() RETURNS jsonb LANGUAGE sql STABLE AS '
      || quote_literal('SELECT jsonb ' || quote_literal(wanted::text));
  END IF;
END $$;

-- The tables of a lease that a stale holder could write. A dropped table is not one.
CREATE OR REPLACE FUNCTION tenure.lost_guards(lease text)
RETURNS TABLE (relation regclass, reason text) LANGUAGE plpgsql STABLE AS $$
BEGIN
  RETURN QUERY
  WITH own AS (SELECT * FROM tenure.triggers_of(lease)),
  guarded AS (SELECT o.relation FROM own o WHERE NOT o.per_row)
  SELECT e.relation::regclass, 'has no trigger' FROM tenure.expected_guards() e
    WHERE e.lease = lost_guards.lease AND e.relation IS NOT NULL AND e.relation NOT IN (TABLE guarded)
  UNION SELECT o.relation, 'has a disabled trigger' FROM own o WHERE NOT o.enabled
  UNION SELECT i.inhrelid, 'can be written through an unguarded parent' FROM pg_inherits i
    WHERE i.inhrelid IN (TABLE guarded EXCEPT SELECT o.relation FROM own o WHERE o.per_row)
      AND i.inhparent NOT IN (TABLE guarded);
END $$;

-- Runs before each begin. Fails if a guard is lost, and adds a missing row of tenure.lease.
CREATE OR REPLACE FUNCTION tenure.prepare_lease(lease text) RETURNS void LANGUAGE plpgsql
SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET lock_timeout = '5s' AS $$
DECLARE
  whole constant text :=
    CASE WHEN tenure.is_installed(lease) THEN lease ELSE coalesce(tenure.group_of(lease), lease) END;
  lost  text;
BEGIN
  SELECT string_agg(one, ', ') INTO lost FROM (
    SELECT concat('table ', l.relation, ' ', l.reason) AS one FROM tenure.lost_guards(whole) l
    ORDER BY 1 LIMIT 5) first_five;
  IF lost IS NOT NULL THEN
    RAISE USING ERRCODE = 'FE006',
      MESSAGE = concat('no term of ', lease, ' can begin, because a guard is lost: ', lost),
      HINT = concat('Outside tenure exec, run the SQL of tenure fence postgres again with ', (
        SELECT string_agg(flags, ', and again with ') FROM (
          SELECT concat(string_agg(DISTINCT '--table ' || l.relation::text, ' '), ' --mode ',
                        coalesce(mode, 'shared if others write there too, or else exclusive')) AS flags
          FROM tenure.lost_guards(whole) l JOIN pg_class c ON c.oid = l.relation
            JOIN pg_namespace n ON n.oid = c.relnamespace, tenure.mode_of(n.nspname, c.relname) mode
          GROUP BY mode ORDER BY mode) repairs),
        '. If a table needs no guard any more, add --remove.');
  END IF;
  IF NOT EXISTS (SELECT FROM tenure.lease l WHERE l.name = whole) AND tenure.is_installed(whole) THEN
    PERFORM tenure.check_may_raise(lease);
    INSERT INTO tenure.lease (name) VALUES (whole) ON CONFLICT DO NOTHING;
  END IF;
END $$;

-- Accepts a name as SQL writes it, or as it is stored.
CREATE OR REPLACE FUNCTION tenure.find_table(given text) RETURNS regclass LANGUAGE plpgsql AS $$
DECLARE
  parts   text[] := regexp_match(given, '^([^.]+)[.](.+)$');
  matches regclass[] := '{}';
  spelled text;
BEGIN
  FOREACH spelled IN ARRAY
    ARRAY[given, quote_ident(given), quote_ident(parts[1]) || '.' || quote_ident(parts[2])]
  LOOP
    BEGIN
      IF to_regclass(spelled) <> ALL (matches) AND to_regclass(spelled) IS NOT NULL THEN
        matches := matches || to_regclass(spelled);
      END IF;
    EXCEPTION WHEN invalid_name OR syntax_error OR feature_not_supported THEN
      NULL;  -- not a name in this spelling
    END;
  END LOOP;
  IF cardinality(matches) = 0 THEN
    RAISE USING ERRCODE = 'undefined_table',
      MESSAGE = concat('table ', given, ' does not exist in database ', current_database()),
      HINT = 'Create it first, or write SCHEMA.TABLE if it is not on the search path.';
  ELSIF cardinality(matches) > 1 THEN
    RAISE USING ERRCODE = 'ambiguous_alias',
      MESSAGE = concat(given, ' can mean ', array_to_string(matches, ' or ')),
      HINT = 'Put the schema and the table in double quotes.';
  ELSIF (SELECT relkind NOT IN ('r', 'p', 'f') FROM pg_class WHERE oid = matches[1]) THEN
    RAISE USING ERRCODE = 'wrong_object_type', MESSAGE = concat(matches[1], ' is not a table'),
      HINT = 'To guard a view, name the tables that it writes to.';
  END IF;
  RETURN matches[1];
END $$;

-- The tables with their partitions and inheritance children, parents first.
CREATE OR REPLACE FUNCTION tenure.with_children(tables regclass[]) RETURNS SETOF regclass
LANGUAGE sql STABLE AS $$
  WITH RECURSIVE tree (relation, depth) AS (
    SELECT unnest(tables)::oid, 0
    UNION SELECT i.inhrelid, depth + 1 FROM tree JOIN pg_inherits i ON i.inhparent = relation)
  SELECT relation::regclass FROM tree GROUP BY relation ORDER BY max(depth), relation
$$;

-- Gives one table the triggers for this mode and these leases; with no lease, none.
-- A table whose triggers are right already is not locked.
CREATE OR REPLACE FUNCTION tenure.set_triggers(target regclass, mode text, leases text[])
RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  wanted   text[] := mode || ARRAY(SELECT DISTINCT unnest(leases) COLLATE "C" ORDER BY 1);
  action   text := ' EXECUTE FUNCTION tenure.check_writer('
    || (SELECT string_agg(quote_literal(one), ', ') FROM unnest(wanted) one) || ')';
  kind     "char" := (SELECT relkind FROM pg_class WHERE oid = target);
  in_tree  boolean := kind = 'p' OR EXISTS (SELECT FROM pg_inherits WHERE inhrelid = target);
  named    name := CASE WHEN in_tree THEN 'tenure_guard_tree' ELSE 'tenure_guard' END;
  -- Replacing a trigger does not block readers, but dropping one does.
  replaces boolean := current_setting('server_version_num')::int >= 140000;
  command  text := concat('CREATE ', CASE WHEN replaces THEN 'OR REPLACE ' END, 'TRIGGER ');
  outdated name;
BEGIN
  FOR outdated IN
    SELECT t.name FROM tenure.triggers() t WHERE t.relation = target AND NOT t.cloned
      AND (cardinality(leases) = 0 OR (t.arguments <> wanted AND NOT replaces)
           OR (NOT t.per_row AND t.name <> named))
  LOOP
    EXECUTE concat('DROP TRIGGER ', quote_ident(outdated), ' ON ', target);
  END LOOP;
  IF cardinality(leases) = 0 THEN
    RETURN;
  END IF;
  IF NOT EXISTS (SELECT FROM tenure.triggers() t
                 WHERE t.relation = target AND NOT t.per_row AND t.arguments = wanted) THEN
    EXECUTE concat(command, named, ' BEFORE INSERT OR UPDATE OR DELETE',
      -- Foreign tables have TRUNCATE triggers from PostgreSQL 16.
      CASE WHEN kind <> 'f' OR current_setting('server_version_num')::int >= 160000
           THEN ' OR TRUNCATE' END,
      ' ON ', target, ' FOR EACH STATEMENT', action);
  END IF;
  -- A statement trigger fires only for the table that the statement names. A row
  -- trigger also sees writes through an unguarded parent, and PostgreSQL clones it
  -- to new partitions. After the first check of a transaction, WHEN skips it.
  SELECT t.name INTO outdated FROM tenure.triggers() t
    WHERE t.relation = target AND t.per_row AND NOT t.cloned AND t.arguments <> wanted;
  IF FOUND OR (in_tree AND NOT EXISTS (
    SELECT FROM tenure.triggers() t WHERE t.relation = target AND t.per_row AND t.arguments = wanted))
  THEN
    EXECUTE concat(command, coalesce(quote_ident(outdated), 'tenure_guard_rows_' || target::oid),
      ' AFTER INSERT OR UPDATE OR DELETE ON ', target,
      ' FOR EACH ROW WHEN (current_setting(''tenure.checked'', true) IS DISTINCT FROM concat(',
      quote_literal(array_to_string(wanted, E'\n') || E'\n'),
      ', current_setting(''tenure.term'', true)))', action);
  END IF;
END $$;

-- Adds a lease to the tables, and sets their mode.
CREATE OR REPLACE FUNCTION tenure.guard(lease text, mode text, VARIADIC tables regclass[])
RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  target regclass;
BEGIN
  IF (mode IN ('exclusive', 'shared')) IS NOT TRUE THEN
    RAISE USING ERRCODE = 'invalid_parameter_value',
      MESSAGE = 'expected the mode exclusive or shared, found ' || quote_nullable(mode);
  END IF;
  INSERT INTO tenure.lease (name) SELECT lease
    WHERE NOT EXISTS (SELECT FROM tenure.lease l WHERE l.name = lease);
  FOR target IN SELECT tenure.with_children(tables) LOOP
    PERFORM tenure.set_triggers(target, mode, lease ||
      (SELECT t.arguments[2:] FROM tenure.triggers() t WHERE t.relation = target AND NOT t.per_row));
  END LOOP;
END $$;

CREATE OR REPLACE FUNCTION tenure.unguard(lease text, VARIADIC tables regclass[])
RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  target    regclass;
  arguments text[];
BEGIN
  FOR target IN SELECT tenure.with_children(tables) LOOP
    SELECT t.arguments INTO arguments FROM tenure.triggers() t
      WHERE t.relation = target AND NOT t.cloned;
    IF FOUND THEN
      PERFORM tenure.set_triggers(target, arguments[1], array_remove(arguments[2:], lease));
    END IF;
    IF EXISTS (SELECT FROM pg_trigger WHERE tgrelid = target AND tgname = 'tenure_guard_replica')
       AND NOT EXISTS (SELECT FROM tenure.triggers() t WHERE t.relation = target) THEN
      EXECUTE concat('DROP TRIGGER tenure_guard_replica ON ', target);
    END IF;
  END LOOP;
  PERFORM tenure.record_tables(lease, ARRAY(SELECT tenure.with_children(tables)::oid));
END $$;

-- Fails if one of the tables has this mode or one of these leases from a parent, whose
-- row trigger cannot be changed for one partition.
CREATE OR REPLACE FUNCTION tenure.check_parents(tables regclass[], mode text, leases text[])
RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  kept record;
BEGIN
  SELECT t.relation, origin.relation AS parent INTO kept
  FROM tenure.triggers() t JOIN tenure.triggers() origin ON origin.name = t.name AND NOT origin.cloned
  WHERE t.relation = ANY (tables) AND t.cloned AND (t.arguments[1] = mode OR t.arguments[2:] && leases);
  IF FOUND THEN
    RAISE USING ERRCODE = 'object_not_in_prerequisite_state',
      MESSAGE = concat(kept.relation, ' is guarded as a partition of ', kept.parent),
      HINT = concat('Name ', kept.parent, ' in --table, or detach the partition first.');
  END IF;
END $$;

-- The trigger on the table of fence_pass, which writes its row at every call. The
-- call then also begins the lease's term, and names it for the transaction. A lost
-- guard does not stop it, because fence_pass fences its callers without one.
CREATE OR REPLACE FUNCTION tenure.follow_fence_pass() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
  lease text := (SELECT r.lease FROM tenure.resource r WHERE r.name = NEW.resource);
BEGIN
  IF lease IS NULL THEN
    RETURN NULL;
  ELSIF tenure.is_raise(lease, NEW.fencing_token) THEN
    BEGIN
      PERFORM tenure.take_over(lease, NEW.fencing_token, NEW.holder,
                               clock_timestamp() + interval '1 s');
    EXCEPTION WHEN insufficient_privilege THEN
      -- This role cannot look for frozen holders, as without SELECT on pg_locks. It waits.
      PERFORM tenure.try_raise(lease, NEW.fencing_token, NEW.holder, '5 s');
    END;
  END IF;
  PERFORM tenure.pass(lease, NEW.fencing_token, NEW.holder);
  RETURN NULL;
END $$;

-- The table of fence_pass on the search path, or null.
CREATE OR REPLACE FUNCTION tenure.fence_pass_table() RETURNS regclass LANGUAGE sql STABLE AS $$
  SELECT attrelid::regclass FROM pg_attribute
  WHERE attrelid = to_regclass('fence') AND attname IN ('resource', 'fencing_token', 'holder')
  GROUP BY attrelid HAVING count(*) = 3
$$;

CREATE OR REPLACE FUNCTION tenure.link_resource(lease text, resource text)
RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  fence  regclass := tenure.fence_pass_table();
  linked text := (SELECT r.lease FROM tenure.resource r WHERE r.name = resource);
  stored record;
BEGIN
  IF fence IS NULL THEN
    RAISE USING ERRCODE = 'undefined_table',
      MESSAGE = 'the table "fence" of fence_pass is not on the search path',
      HINT = 'Add its schema to search_path, or omit --resource.';
  ELSIF linked <> lease THEN
    RAISE USING ERRCODE = 'duplicate_object',
      MESSAGE = concat('resource ', resource, ' already belongs to lease ', linked),
      HINT = 'Generations of two leases are not comparable. Remove that lease first.';
  END IF;
  IF NOT EXISTS (SELECT FROM pg_trigger WHERE tgrelid = fence AND tgname = 'tenure_link') THEN
    EXECUTE concat('CREATE TRIGGER tenure_link AFTER INSERT OR UPDATE ON ', fence,
                   ' FOR EACH ROW EXECUTE FUNCTION tenure.follow_fence_pass()');
  END IF;
  IF linked IS NULL THEN
    -- No call of fence_pass may fall between the copy of its token and the link.
    EXECUTE concat('LOCK TABLE ', fence, ' IN SHARE ROW EXCLUSIVE MODE');
    INSERT INTO tenure.lease (name) VALUES (lease) ON CONFLICT DO NOTHING;
    INSERT INTO tenure.resource VALUES (resource, lease);
    EXECUTE concat('SELECT fencing_token, holder FROM ', fence, ' WHERE resource = $1')
      INTO stored USING resource;
    IF stored.fencing_token > (SELECT coalesce(l.generation, -1) FROM tenure.lease l
                               WHERE l.name = lease) THEN
      PERFORM tenure.take_over(lease, stored.fencing_token, stored.holder,
                               clock_timestamp() + interval '1 s');
    END IF;
  END IF;
END $$;

-- Listed by name, because the schema may also hold functions of the user.
CREATE OR REPLACE FUNCTION tenure.own_functions() RETURNS SETOF regprocedure
LANGUAGE sql STABLE AS $$
  SELECT oid::regprocedure FROM pg_proc WHERE pronamespace = 'tenure'::regnamespace AND proname IN (
    'admit', 'announce', 'announced', 'begin_term', 'begin_terms', 'check_arguments',
    'check_may_raise', 'check_parents', 'check_writer', 'decoded', 'encoded', 'end_sessions',
    'fence_pass_table', 'find_table', 'follow_fence_pass', 'guard', 'is_raise', 'link_resource',
    'lock_key', 'old_transactions', 'old_writers', 'own_functions', 'parse_terms', 'pass',
    'set_triggers', 'take_over', 'term_text', 'terminate', 'terminate_as_login_role',
    'terminate_as_owner', 'triggers', 'try_raise', 'unguard', 'with_children',
    'admit_lock', 'all_shards', 'begin_lock', 'begin_shard', 'check_lock_snapshot', 'group_of',
    'is_lock', 'lock_floor', 'lock_holders', 'lock_name', 'new_lock', 'old_count_writers',
    'pass_lock', 'pass_shard', 'prune_locks', 'same_count', 'shard_name', 'store_lock',
    'use_shard_count', 'expected_guards', 'is_installed', 'lost_guards', 'prepare_lease',
    'record_tables', 'recorded_tables', 'triggers_of', 'accept_replicated_row',
    'repair_replica_identity', 'check_replica_writer', 'guard_replica_role', 'queue_key',
    'wait_to_write', 'claim_namespace', 'lease_namespaces', 'mode_of', 'standalone',
    'record_standalone', 'guards_nothing', 'may_write')
$$;

-- Beginning a term. Open transactions of older terms get one second to finish.
-- Then their sessions are terminated, because a frozen holder never finishes.

-- An uncommitted generation is invisible, but locks are not. A transaction that
-- raises publishes its generation as the keys of two advisory locks, so that an
-- equal or lower generation never terminates it.
CREATE OR REPLACE FUNCTION tenure.announce(lease text, generation bigint) RETURNS void
LANGUAGE sql AS $$
  SELECT pg_advisory_xact_lock_shared((key >> 32)::int, high),
         pg_advisory_xact_lock_shared(key::bit(32)::int # high, generation::bit(32)::int)
  FROM tenure.lock_key(lease) key, CAST(generation >> 32 AS int) high
$$;

CREATE OR REPLACE FUNCTION tenure.announced(lease text)
RETURNS TABLE (pid int, generation bigint) LANGUAGE sql AS $$
  WITH held AS (SELECT l.pid, l.classid::int AS first, l.objid FROM pg_locks l
                WHERE l.locktype = 'advisory' AND l.objsubid = 2)
  SELECT high.pid, high.objid::bigint << 32 | low.objid::bigint
  FROM tenure.lock_key(lease) key, held high JOIN held low USING (pid)
  WHERE high.first = (key >> 32)::int AND low.first = key::bit(32)::int # high.objid::int
$$;

CREATE OR REPLACE FUNCTION tenure.may_write(role oid, relation oid) RETURNS boolean
LANGUAGE sql STABLE AS $$
  SELECT has_any_column_privilege(role, relation, 'INSERT, UPDATE')
    OR has_table_privilege(role, relation, 'DELETE, TRUNCATE')
$$;

-- Refuses roles that could not write any of the lease's tables.
CREATE OR REPLACE FUNCTION tenure.check_may_raise(lease text) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  -- An installation without tables is for all of the application's. That leaves out the
  -- system's and the extensions', some of which anybody may write.
  IF tenure.standalone() && ARRAY[lease, tenure.group_of(lease)] THEN
    PERFORM FROM pg_roles r, pg_class c
    WHERE r.rolname IN (session_user, current_setting('role')) AND c.oid >= 16384
      AND c.relkind IN ('r', 'p', 'v', 'f') AND c.relpersistence <> 't' AND tenure.may_write(r.oid, c.oid)
      AND NOT EXISTS (SELECT FROM pg_depend WHERE (classid, objid, deptype) = (c.tableoid, c.oid, 'e'))
    LIMIT 1;
    IF FOUND THEN
      RETURN;
    END IF;
  END IF;
  -- fence_pass may run as the owner of a SECURITY DEFINER function, who cannot be seen
  -- from here. That it has written its table proves the privilege.
  IF pg_trigger_depth() > 0 AND EXISTS (
    SELECT FROM pg_trigger t JOIN pg_class c ON c.oid = t.tgrelid
    WHERE t.tgfoid = 'tenure.follow_fence_pass()'::regprocedure AND c.relpersistence <> 't'
      AND (pg_stat_get_xact_tuples_inserted(c.oid) + pg_stat_get_xact_tuples_updated(c.oid) > 0
           OR NOT current_setting('track_counts')::boolean))
  THEN
    RETURN;
  END IF;
  IF NOT EXISTS (
    SELECT FROM pg_roles r, pg_class c
    WHERE r.rolname IN (session_user, current_setting('role')) AND c.relpersistence <> 't'
      AND c.oid IN (
        SELECT 'tenure.lease'::regclass::oid
        UNION SELECT t.relation FROM tenure.triggers() t
              WHERE t.arguments[2:] && ARRAY[lease, tenure.group_of(lease)]
        UNION SELECT tgrelid FROM pg_trigger
              WHERE tgfoid = 'tenure.follow_fence_pass()'::regprocedure)
      AND tenure.may_write(r.oid, c.oid))
  THEN
    RAISE USING ERRCODE = 'insufficient_privilege',
      MESSAGE = concat('role ', session_user, ' cannot write any table of lease ', lease,
                       ', so it cannot begin a term'),
      HINT = concat('If it writes through views or functions, run GRANT UPDATE ON tenure.lease TO ',
                    quote_ident(session_user), '.');
  END IF;
END $$;

-- Whether the generation is above the latest committed one.
CREATE OR REPLACE FUNCTION tenure.is_raise(lease text, generation bigint) RETURNS boolean
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  IF tenure.is_lock(lease) THEN
    IF generation <= tenure.lock_floor(lease) THEN
      RETURN false;
    ELSIF current_setting('transaction_isolation') IN ('repeatable read', 'serializable') THEN
      PERFORM tenure.check_lock_snapshot(lease);
    END IF;
    RETURN true;
  END IF;
  PERFORM FROM tenure.lease l WHERE l.name = lease AND coalesce(l.generation, -1) < is_raise.generation;
  IF NOT FOUND THEN
    RETURN false;
  END IF;
  IF current_setting('transaction_isolation') IN ('repeatable read', 'serializable') THEN
    BEGIN  -- Fails with 40001 if the snapshot is outdated. The rollback unlocks the row.
      PERFORM FROM tenure.lease l WHERE l.name = lease FOR SHARE SKIP LOCKED;
      RAISE SQLSTATE 'FE999';
    EXCEPTION WHEN SQLSTATE 'FE999' THEN
      NULL;
    END;
  END IF;
  RETURN true;
END $$;

-- A prepared transaction has no pid.
CREATE OR REPLACE FUNCTION tenure.lock_holders(lease text)
RETURNS TABLE (pid int, transaction text, exclusive boolean) LANGUAGE sql AS $$
  SELECT l.pid, l.virtualtransaction, l.mode = 'ExclusiveLock'
  FROM pg_locks l JOIN pg_database d ON d.oid = l.database
  WHERE l.locktype = 'advisory' AND l.objsubid = 1 AND l.granted AND d.datname = current_database()
    AND l.classid::bigint << 32 | l.objid::bigint = tenure.lock_key(lease)
$$;

-- The older sessions of other counts that keep a shard's term from beginning.
-- Sessions that begin shards of the same count are not rivals.
CREATE OR REPLACE FUNCTION tenure.old_count_writers(lease text, generation bigint) RETURNS int[]
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  every   constant text := tenure.all_shards(lease);
  listed  text[] := ARRAY(SELECT h.transaction FROM tenure.lock_holders(every) h);
  spared  int[] := ARRAY(
    SELECT a.pid FROM tenure.announced(every) a WHERE a.generation >= old_count_writers.generation
    UNION SELECT a.pid FROM tenure.announced(tenure.same_count(lease)) a);
  -- If the count is still another, none of the open transactions writes under this one.
  is_set  boolean := EXISTS (SELECT FROM tenure.lock l WHERE l.name = lease);
BEGIN
  -- Listed again, because a transaction that has ended meanwhile announces nothing.
  RETURN ARRAY(SELECT h.pid FROM tenure.lock_holders(every) h
               WHERE h.transaction = ANY (listed) AND (h.exclusive OR NOT is_set)
               EXCEPT SELECT unnest(spared));
END $$;

-- The sessions of older terms that hold the lease's lock.
CREATE OR REPLACE FUNCTION tenure.old_writers(lease text, generation bigint) RETURNS int[]
LANGUAGE plpgsql AS $$
DECLARE
  pids int[] := ARRAY(SELECT h.pid FROM tenure.lock_holders(lease) h);
BEGIN
  IF tenure.all_shards(lease) IS NOT NULL THEN
    pids := pids || tenure.old_count_writers(lease, generation);
  END IF;
  pids := ARRAY(SELECT unnest(pids) EXCEPT SELECT pg_backend_pid() EXCEPT
                SELECT a.pid FROM tenure.announced(lease) a WHERE a.generation >= old_writers.generation);
  -- Checked last. If the generation is still lower, none of these is of the new term.
  RETURN CASE WHEN tenure.is_raise(lease, generation) THEN pids ELSE '{}' END;
END $$;

-- Transactions of older terms that have not written to a guarded table, but may hold
-- locks, as after SELECT FOR UPDATE. Another session's settings are invisible, and
-- its table locks prove nothing, so only the name that tenure exec gives it counts.
-- An advisory lock can outlive transactions, so its session is also listed as a whole.
CREATE OR REPLACE FUNCTION tenure.old_transactions(lease text, generation bigint)
RETURNS TABLE (pid int, transaction text) LANGUAGE plpgsql AS $$
BEGIN
  PERFORM pg_stat_clear_snapshot();
  RETURN QUERY
  WITH locks AS (SELECT * FROM pg_locks)
  SELECT DISTINCT a.pid, coalesce(own.virtualxid, concat('session ', a.pid))
  FROM pg_stat_activity a JOIN locks own ON own.pid = a.pid
    AND (own.virtualxid = own.virtualtransaction OR (own.locktype = 'advisory' AND own.granted))
  WHERE a.datname = current_database() AND a.pid <> pg_backend_pid() AND NOT EXISTS (
    -- A session that waits for the lease's lock is alive, and about to be checked.
    SELECT FROM locks l WHERE l.pid = a.pid AND NOT l.granted AND l.locktype = 'advisory'
      AND l.classid::bigint << 32 | l.objid::bigint
          IN (tenure.lock_key(lease), tenure.lock_key(tenure.all_shards(lease)),
              tenure.queue_key(lease), tenure.queue_key(tenure.all_shards(lease)))
  ) AND starts_with(a.application_name, 'tenure ') AND generation > (
    -- The name is "tenure LEASE/GENERATION ...".
    SELECT max(split_part(word, '/', 2)::numeric)
    FROM unnest(string_to_array(a.application_name, ' ')) word,
      tenure.decoded(split_part(word, '/', 1)) named
    WHERE word ~ '^[^/]+/[0-9]+$' AND (named = lease
      OR (tenure.all_shards(named) = tenure.all_shards(lease)
          AND tenure.same_count(named) <> tenure.same_count(lease))));
END $$;

-- Returns the sessions that the current role may not terminate.
CREATE OR REPLACE FUNCTION tenure.terminate(pids int[]) RETURNS int[]
LANGUAGE plpgsql SET client_min_messages = error AS $$
DECLARE
  pid     int;
  refused int[] := '{}';
BEGIN
  FOREACH pid IN ARRAY pids LOOP
    BEGIN
      PERFORM pg_terminate_backend(pid);
    EXCEPTION WHEN insufficient_privilege THEN
      refused := refused || pid;
    END;
  END LOOP;
  RETURN refused;
END $$;

CREATE OR REPLACE FUNCTION tenure.terminate_as_login_role(pids int[]) RETURNS int[]
LANGUAGE sql SET role = 'none' AS $$ SELECT tenure.terminate(pids) $$;

-- Lends the owner's privileges, but only against sessions of older terms.
CREATE OR REPLACE FUNCTION tenure.terminate_as_owner(lease text, generation bigint, pids int[])
RETURNS int[] LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  PERFORM tenure.check_may_raise(lease);
  RETURN tenure.terminate(ARRAY(
    SELECT unnest(pids) INTERSECT (
      SELECT unnest(tenure.old_writers(lease, generation))
      UNION SELECT t.pid FROM tenure.old_transactions(lease, generation) t)));
END $$;

-- Every role may terminate its own sessions, so the usual case needs no grant.
CREATE OR REPLACE FUNCTION tenure.end_sessions(lease text, generation bigint, pids int[])
RETURNS int[] LANGUAGE plpgsql AS $$
BEGIN
  pids := tenure.terminate(pids);
  IF pids <> '{}' AND current_setting('role') <> 'none' THEN
    BEGIN
      pids := tenure.terminate_as_login_role(pids);
    EXCEPTION WHEN insufficient_privilege THEN
      NULL;  -- inside a SECURITY DEFINER function
    END;
  END IF;
  IF pids <> '{}' THEN
    pids := tenure.terminate_as_owner(lease, generation, pids);
  END IF;
  RETURN pids;
END $$;

-- Stores the term, unless its writers keep the lock for longer than `patience`.
CREATE OR REPLACE FUNCTION tenure.try_raise(
  lease text, generation bigint, holder text, patience interval)
RETURNS boolean LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET lock_timeout = 0 AS $$
DECLARE
  stored boolean;
BEGIN
  PERFORM tenure.check_arguments(lease, generation, holder), tenure.check_may_raise(lease);
  PERFORM set_config('lock_timeout', ceil(extract(epoch FROM patience) * 1000)::text, true);
  BEGIN
    PERFORM pg_advisory_xact_lock(tenure.lock_key(lease));
    IF tenure.is_lock(lease) THEN
      stored := tenure.store_lock(lease, generation, holder);
    ELSE
      PERFORM tenure.repair_replica_identity();
      UPDATE tenure.lease l SET generation = try_raise.generation, holder = try_raise.holder
        WHERE l.name = lease AND coalesce(l.generation, -1) < try_raise.generation;
      stored := FOUND;
    END IF;
    IF NOT stored THEN  -- Another session was first. The rollback releases the lock.
      RAISE SQLSTATE 'FE999';
    END IF;
  EXCEPTION WHEN lock_not_available OR deadlock_detected OR SQLSTATE 'FE999' THEN
    RETURN false;
  END;
  -- The try in tenure.admit can fail while others wait, unless the lock is held in that mode.
  PERFORM pg_advisory_xact_lock_shared(tenure.lock_key(one))
    FROM unnest(ARRAY[lease, tenure.all_shards(lease)]) one WHERE one IS NOT NULL;
  PERFORM set_config('tenure.checked', '', true);
  -- A crash must not bring the older term back after the new holder has started.
  IF current_setting('synchronous_commit') = 'off' THEN
    PERFORM set_config('synchronous_commit', 'on', true);
  END IF;
  RETURN true;
END $$;

CREATE OR REPLACE FUNCTION tenure.take_over(
  lease text, generation bigint, holder text, grace_ends timestamptz)
RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  give_up constant timestamptz := clock_timestamp() + interval '5 s';
  step    constant interval := '250 ms';
  stuck   text[];
  older   int[];
  refused int[];
  waiting text[];
  remedy  constant text := concat(
    'Connect all holders with one role, or run GRANT pg_signal_backend TO ',
    (SELECT relowner::regrole FROM pg_class WHERE oid = 'tenure.lease'::regclass),
    '. Only a superuser can terminate a superuser''s session.');
BEGIN
  PERFORM tenure.announce(lease, generation);
  IF tenure.all_shards(lease) IS NOT NULL THEN
    PERFORM tenure.announce(tenure.all_shards(lease), generation),
            tenure.announce(tenure.same_count(lease), 0);
  END IF;
  BEGIN
    LOOP
      stuck := ARRAY(SELECT h.transaction FROM unnest(ARRAY[lease, tenure.all_shards(lease)]) one,
                     tenure.lock_holders(one) h WHERE one IS NOT NULL);
      EXIT WHEN tenure.try_raise(lease, generation, holder,
                                 greatest(grace_ends - clock_timestamp(), step));
      IF NOT tenure.is_raise(lease, generation) THEN
        RAISE SQLSTATE 'FE999';
      END IF;
      PERFORM pg_try_advisory_xact_lock_shared(tenure.queue_key(one))
        FROM unnest(ARRAY[lease, tenure.all_shards(lease)]) one WHERE one IS NOT NULL;
      -- When the first wait ends, queued writers get the lock. They may commit before the
      -- signal, and behind a pooler their process then serves someone else. So only
      -- transactions that outlasted a wait are ended.
      older := tenure.old_writers(lease, generation);
      older := ARRAY(SELECT l.pid FROM pg_locks l WHERE l.pid = ANY (older)
                     AND l.virtualxid = l.virtualtransaction AND l.virtualxid = ANY (stuck));
      refused := tenure.end_sessions(lease, generation, older);
      IF clock_timestamp() > give_up THEN
        RAISE USING ERRCODE = 'FE004',
          MESSAGE = concat('generation ', generation, ' of ', lease, ' cannot begin while another ',
                           'transaction is open; the store has ',
                           coalesce(CASE WHEN tenure.is_lock(lease) THEN tenure.lock_floor(lease) ELSE
                             (SELECT l.generation FROM tenure.lease l WHERE l.name = lease)
                           END::text, 'none')),
          DETAIL = CASE WHEN refused = '{}'
            THEN 'It is a prepared transaction, or it begins this or a newer term.'
            ELSE concat('No permission to terminate process ', array_to_string(refused, ', '), '.') END,
          HINT = CASE WHEN refused = '{}'
            THEN 'Commit after tenure.begin_term, and check pg_prepared_xacts.' ELSE remedy END;
      END IF;
    END LOOP;
  EXCEPTION WHEN SQLSTATE 'FE999' THEN
    RETURN;  -- Another session was first. The rollback releases the queue.
  END;

  -- No stale write can commit now, but other locks could still block the new holder.
  grace_ends := greatest(grace_ends, clock_timestamp() + step);
  waiting := ARRAY(SELECT t.transaction FROM tenure.old_transactions(lease, generation) t);
  WHILE waiting <> '{}' AND clock_timestamp() < grace_ends LOOP
    PERFORM pg_sleep(0.02);
    waiting := ARRAY(SELECT unnest(waiting) INTERSECT
                     SELECT t.transaction FROM tenure.old_transactions(lease, generation) t);
  END LOOP;
  IF waiting <> '{}' THEN
    refused := tenure.end_sessions(lease, generation, ARRAY(
      SELECT DISTINCT t.pid FROM tenure.old_transactions(lease, generation) t
      WHERE t.transaction = ANY (waiting)));
    IF refused <> '{}' THEN
      RAISE WARNING USING HINT = remedy, MESSAGE = concat('no permission to terminate process ',
        array_to_string(refused, ', '), ' of an older term of ', lease, ', which may hold locks');
    END IF;
  END IF;
END $$;

-- Call it once, and commit, before the first read. Repeating it does no harm.
CREATE OR REPLACE FUNCTION tenure.begin_term(lease text, generation bigint, holder text)
RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  PERFORM tenure.check_arguments(lease, generation, holder);
  PERFORM tenure.prepare_lease(lease);
  IF tenure.is_raise(lease, generation) THEN
    PERFORM tenure.take_over(lease, generation, holder, clock_timestamp() + interval '1 s');
  END IF;
  PERFORM tenure.admit(lease, generation, holder);
END $$;

-- The same for a list of terms, by default the session's. A command may also hold
-- leases that guard nothing here, but at least one has to.
CREATE OR REPLACE FUNCTION tenure.begin_terms(terms text DEFAULT current_setting('tenure.term', true))
RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  grace_ends constant timestamptz := clock_timestamp() + interval '1 s';
  known text[];
  term  record;
BEGIN
  IF coalesce(terms, '') = '' THEN
    RAISE USING ERRCODE = 'FE002', MESSAGE = 'this session has no term to begin',
      HINT = 'Connect with the PGOPTIONS of tenure exec --fence postgres, or call '
             'tenure.begin_term(lease, generation, holder).';
  END IF;
  PERFORM tenure.prepare_lease(t.lease) FROM tenure.parse_terms(terms) t;
  -- Read before the loop, whose open query would keep tenure.lease from being altered.
  known := ARRAY(SELECT t.lease FROM tenure.parse_terms(terms) t
                 WHERE t.lease IN (SELECT l.name FROM tenure.lease l) OR tenure.is_lock(t.lease));
  -- Such a session relies on triggers, so without them it would write unfenced.
  IF (SELECT every(tenure.guards_nothing(coalesce(tenure.group_of(one), one))) FROM unnest(known) one) THEN
    RAISE USING ERRCODE = 'FE005',
      MESSAGE = concat('no table in database ', current_database(), ' is guarded by ', array_to_string(known, ' or ')),
      HINT = 'Run the SQL of tenure fence postgres with --table or --role.';
  END IF;
  FOR term IN SELECT t.* FROM tenure.parse_terms(terms) t WHERE t.lease = ANY (known)
              ORDER BY t.lease LOOP
    IF tenure.is_raise(term.lease, term.generation) THEN
      PERFORM tenure.take_over(term.lease, term.generation, term.holder, grace_ends);
    END IF;
    PERFORM tenure.admit(term.lease, term.generation, term.holder);
  END LOOP;
  IF NOT FOUND THEN  -- reports the unknown lease
    PERFORM tenure.admit(t.lease, t.generation, t.holder) FROM tenure.parse_terms(terms) t;
  END IF;
END $$;

-- The terms of a group's locks and shards. They follow the rules of leases, but
-- their rows come and go. The group's row in tenure.lease has the highest
-- generation that was pruned.

-- A group has a row for each shard of one count. Until a shard's first term, its
-- row has no holder, and the highest generation of the previous count.
IF to_regclass('tenure.lock') IS NULL THEN
  CREATE TABLE tenure.lock (
    name       text PRIMARY KEY,
    lock_group text NOT NULL,
    shard      int,
    shards     int,
    generation bigint,
    holder     text,
    begun      timestamptz
  );
  CREATE UNIQUE INDEX lock_shard ON tenure.lock (lock_group, shard) WHERE shard IS NOT NULL;
END IF;
GRANT SELECT ON tenure.lock TO PUBLIC;

-- The row of a term that has none yet. Refuses another spelling of a name, which
-- would get a second row.
CREATE OR REPLACE FUNCTION tenure.new_lock(name text) RETURNS tenure.lock LANGUAGE plpgsql AS $$
DECLARE
  made    tenure.lock := ROW(name, split_part(name, ':', 1), NULL, NULL, NULL, NULL, NULL);
  key     text := substring(name FROM '^[^:]+:[^:]+:(.*)$');
  numbers text[] := regexp_match(key, '^([0-9]{1,4})-of-([0-9]{1,4})$');
  spelled text;
BEGIN
  IF tenure.all_shards(name) IS NOT NULL THEN
    made.shard := numbers[1];
    made.shards := numbers[2];
    spelled := tenure.shard_name(made.lock_group, made.shard, made.shards);
  ELSE
    spelled := tenure.lock_name(made.lock_group, (
      SELECT string_agg(coalesce(decode(part[1], 'hex'), convert_to(part[2], 'UTF8')), '' ORDER BY i)
      FROM regexp_matches(key, '\x25([0-9A-F]{2})|(.)' COLLATE "C", 'g')
        WITH ORDINALITY parts (part, i)));
  END IF;
  IF spelled <> name THEN
    RAISE USING ERRCODE = 'invalid_parameter_value',
      MESSAGE = concat('expected the name ', quote_literal(spelled), ', found ', quote_literal(name)),
      HINT = 'Build it with tenure.lock_name() or tenure.shard_name().';
  END IF;
  RETURN made;
END $$;

-- The generation that a new term has to exceed, or null. Without a row, it is the
-- highest that was pruned, or for a shard the highest of the stored count.
CREATE OR REPLACE FUNCTION tenure.lock_floor(name text) RETURNS bigint LANGUAGE plpgsql STABLE AS $$
DECLARE
  stored tenure.lock;
BEGIN
  SELECT * INTO stored FROM tenure.lock l WHERE l.name = lock_floor.name;
  IF FOUND THEN
    RETURN stored.generation;
  END IF;
  stored := tenure.new_lock(name);
  IF stored.shard IS NULL THEN
    RETURN (SELECT l.generation FROM tenure.lease l WHERE l.name = tenure.group_of(lock_floor.name));
  END IF;
  RETURN (SELECT max(l.generation) FROM tenure.lock l
          WHERE l.lock_group = stored.lock_group AND l.shard IS NOT NULL);
END $$;

-- Fails with 40001 if the transaction's snapshot hides a committed change of
-- lock_floor. It does not wait for an uncommitted one, and keeps no lock.
CREATE OR REPLACE FUNCTION tenure.check_lock_snapshot(name text) RETURNS void
LANGUAGE plpgsql SET lock_timeout = '10ms' AS $$
DECLARE
  made tenure.lock;
BEGIN
  IF EXISTS (SELECT FROM tenure.lock l WHERE l.name = check_lock_snapshot.name) THEN
    PERFORM FROM tenure.lock l WHERE l.name = check_lock_snapshot.name FOR SHARE SKIP LOCKED;
  ELSE
    made := tenure.new_lock(name);
    IF made.shard IS NULL THEN
      PERFORM FROM tenure.lease l WHERE l.name = tenure.group_of(made.name) FOR SHARE SKIP LOCKED;
    ELSE
      PERFORM FROM tenure.lock l WHERE l.lock_group = made.lock_group AND l.shard IS NOT NULL
        FOR SHARE SKIP LOCKED;
      made.shard := 0;  -- every count has it
    END IF;
    -- Only a unique index notices a row that was inserted after the snapshot.
    INSERT INTO tenure.lock VALUES (made.*) ON CONFLICT DO NOTHING;
  END IF;
  RAISE SQLSTATE 'FE999';
EXCEPTION WHEN SQLSTATE 'FE999' OR lock_not_available THEN
  NULL;
END $$;

-- The rest of tenure.admit, for a lock or a shard. A term without a row is refused.
CREATE OR REPLACE FUNCTION tenure.admit_lock(name text, generation bigint, holder text)
RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  stored     record;
  floor      bigint;
  details    text;
  kind       constant text := split_part(name, ':', 2);
  may_be_old constant boolean :=
    current_setting('transaction_isolation') IN ('repeatable read', 'serializable')
    AND NOT current_setting('transaction_read_only')::boolean;
BEGIN
  IF kind = 'shard' THEN
    IF NOT pg_try_advisory_xact_lock_shared(tenure.lock_key(tenure.all_shards(name))) THEN
      PERFORM tenure.wait_to_write(tenure.all_shards(name));
    END IF;
  END IF;
  SELECT l.generation, l.holder, l.xmax <> '0' AS touched INTO stored
    FROM tenure.lock l WHERE l.name = admit_lock.name;
  IF (generation, holder) = (stored.generation, stored.holder) THEN
    IF stored.touched AND may_be_old THEN
      PERFORM FROM tenure.lock l WHERE l.name = admit_lock.name FOR SHARE;
    END IF;
    RETURN;
  END IF;
  IF NOT tenure.is_installed(tenure.group_of(name)) THEN
    RAISE USING ERRCODE = 'FE005',
      MESSAGE = concat('database ', current_database(), ' has no fence for group ', split_part(name, ':', 1)),
      HINT = 'Check the name, or run the SQL of tenure fence postgres --group in this database.';
  END IF;
  floor := tenure.lock_floor(name);
  details := CASE
    WHEN floor IS NULL THEN 'The store has no generation yet.'
    WHEN stored.holder IS NOT NULL
      THEN concat('The store has generation ', stored.generation, ', held by ', stored.holder, '.')
    WHEN kind = 'shard' THEN concat('Another shard count has reached generation ', floor, '.')
    ELSE concat('Locks were pruned up to generation ', floor, '.') END;
  IF generation <= floor THEN
    RAISE USING ERRCODE = 'FE001', DETAIL = details,
      MESSAGE = concat('stale generation ', generation, ' of ', name, '; the store has ', floor),
      HINT = CASE WHEN kind = 'lock' AND stored.holder IS NULL
        THEN 'Stop working, and take the lock again. Prune only locks that are no longer held.'
        ELSE 'Another holder has taken over. Stop working; do not retry.' END
        || ' If every holder is stale, the cluster was restored or moved: set --generation-offset. '
           'In a copy of another database, remove the fence and install it again.';
  END IF;
  IF may_be_old THEN
    PERFORM tenure.check_lock_snapshot(name);
  END IF;
  RAISE USING ERRCODE = 'FE003', DETAIL = details,
    MESSAGE = concat('generation ', generation, ' of ', name, ' has not begun; the store has ',
                     coalesce(floor::text, 'none')),
    HINT = concat('Commit tenure.begin_', kind, ' before the first read. tenure exec --fence '
                  'postgres does so if the PG* variables are set.');
END $$;

-- Gives the group the rows of this shard's count, unless it has them. Returns
-- false if the caller has to look again. Fences the shards of the stored count.
CREATE OR REPLACE FUNCTION tenure.use_shard_count(name text, generation bigint)
RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
  key   constant bigint := tenure.lock_key(tenure.all_shards(name));
  made  tenure.lock;
  floor bigint;
BEGIN
  IF EXISTS (SELECT FROM tenure.lock l WHERE l.name = use_shard_count.name) THEN
    PERFORM pg_advisory_xact_lock_shared(key);
    RETURN true;
  END IF;
  PERFORM pg_advisory_xact_lock(key);
  made := tenure.new_lock(name);
  floor := tenure.lock_floor(name);
  IF generation <= floor OR EXISTS (SELECT FROM tenure.lock l WHERE l.name = made.name) THEN
    RETURN false;
  END IF;
  DELETE FROM tenure.lock l WHERE l.lock_group = made.lock_group AND l.shard IS NOT NULL;
  INSERT INTO tenure.lock (name, lock_group, shard, shards, generation)
    SELECT tenure.shard_name(made.lock_group, i, made.shards), made.lock_group, i, made.shards, floor
    FROM generate_series(0, made.shards - 1) i ON CONFLICT DO NOTHING;
  RETURN true;
END $$;

-- The rest of tenure.try_raise, for a lock or a shard. The caller holds the name's
-- advisory lock, and rolls back if this returns false.
CREATE OR REPLACE FUNCTION tenure.store_lock(name text, generation bigint, holder text)
RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
  is_shard constant boolean := tenure.all_shards(name) IS NOT NULL;
BEGIN
  IF is_shard AND NOT tenure.use_shard_count(name, generation) THEN
    RETURN false;
  END IF;
  UPDATE tenure.lock l
    SET generation = store_lock.generation, holder = store_lock.holder, begun = clock_timestamp()
    WHERE l.name = store_lock.name AND coalesce(l.generation, -1) < store_lock.generation;
  IF FOUND OR is_shard THEN
    RETURN FOUND;
  END IF;
  INSERT INTO tenure.lock (name, lock_group, generation, holder, begun)
    SELECT made.name, made.lock_group, store_lock.generation, store_lock.holder, clock_timestamp()
    FROM tenure.new_lock(store_lock.name) made ON CONFLICT DO NOTHING;
  IF NOT FOUND THEN
    RETURN false;
  END IF;
  -- Read last: the insert has waited for any prune of this key to commit. With an
  -- older snapshot, locking the row fails with 40001.
  IF current_setting('transaction_isolation') IN ('repeatable read', 'serializable') THEN
    BEGIN
      PERFORM FROM tenure.lease l WHERE l.name = tenure.group_of(store_lock.name)
        FOR SHARE SKIP LOCKED;
      RAISE SQLSTATE 'FE999';
    EXCEPTION WHEN SQLSTATE 'FE999' THEN
      NULL;
    END;
  END IF;
  RETURN EXISTS (SELECT FROM tenure.lease l WHERE l.name = tenure.group_of(store_lock.name)
                 AND coalesce(l.generation, -1) < store_lock.generation);
END $$;

-- Deletes the rows of locks that began longer ago than `older_than`. All generations
-- of a group come from one sequence, so the highest deleted one stands in for them.
CREATE OR REPLACE FUNCTION tenure.prune_locks(
  lock_group text, older_than interval, at_most bigint DEFAULT NULL)
RETURNS bigint LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  whole   constant text := lock_group || ':*';
  cutoff  constant timestamptz := clock_timestamp() - older_than;
  deleted bigint;
  highest bigint;
BEGIN
  IF (older_than >= interval '0' AND coalesce(at_most, 0) >= 0) IS NOT TRUE THEN
    RAISE USING ERRCODE = 'invalid_parameter_value',
      MESSAGE = concat('expected an age and a limit that are not negative, found ',
                       quote_nullable(older_than), ', ', quote_nullable(at_most)),
      HINT = 'Pass an age that no lock is held for, such as interval ''7 days''.';
  ELSIF NOT tenure.is_installed(whole) THEN
    RAISE USING ERRCODE = 'FE005',
      MESSAGE = concat('database ', current_database(), ' has no fence for group ', lock_group),
      HINT = 'Check the name, or run the SQL of tenure fence postgres --group in this database.';
  END IF;
  PERFORM tenure.check_may_raise(whole);
  -- A caller that froze before its commit would block these keys for good.
  PERFORM set_config('idle_in_transaction_session_timeout', '3s', true);
  PERFORM tenure.repair_replica_identity();
  WITH gone AS (
    DELETE FROM tenure.lock l WHERE l.name IN (
      SELECT o.name FROM tenure.lock o
      WHERE o.lock_group = prune_locks.lock_group AND o.shard IS NULL AND o.begun < cutoff
      LIMIT at_most FOR UPDATE SKIP LOCKED)
    RETURNING l.generation)
  SELECT count(*), max(gone.generation) INTO deleted, highest FROM gone;
  UPDATE tenure.lease l SET generation = highest
    WHERE l.name = whole AND coalesce(l.generation, -1) < highest;
  RETURN deleted;
END $$;

-- The collation of a key's column must not decide which names are equal.
CREATE OR REPLACE FUNCTION tenure.begin_lock(lock_group text, key text, generation bigint, holder text)
RETURNS void LANGUAGE sql AS $$
  SELECT tenure.begin_term(tenure.lock_name(lock_group, key) COLLATE "default", generation, holder)
$$;

CREATE OR REPLACE FUNCTION tenure.pass_lock(lock_group text, key text, generation bigint, holder text)
RETURNS void LANGUAGE sql AS $$
  SELECT tenure.pass(tenure.lock_name(lock_group, key) COLLATE "default", generation, holder)
$$;

CREATE OR REPLACE FUNCTION tenure.begin_shard(
  lock_group text, shard bigint, shards bigint, generation bigint, holder text)
RETURNS void LANGUAGE sql AS $$
  SELECT tenure.begin_term(tenure.shard_name(lock_group, shard, shards), generation, holder)
$$;

CREATE OR REPLACE FUNCTION tenure.pass_shard(
  lock_group text, shard bigint, shards bigint, generation bigint, holder text)
RETURNS void LANGUAGE sql AS $$
  SELECT tenure.pass(tenure.shard_name(lock_group, shard, shards), generation, holder)
$$;

-- The fence's own tables under logical replication.

-- Fires only for replicated rows. A subscriber has had the same installation as its
-- publisher, so it has rows of the same names, on which replication would stop.
CREATE OR REPLACE FUNCTION tenure.accept_replicated_row() RETURNS trigger
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  IF TG_TABLE_NAME = 'resource' THEN
    DELETE FROM tenure.resource r WHERE r.name = NEW.name;
    RETURN NEW;
  END IF;
  IF EXISTS (SELECT FROM tenure.lease l
             WHERE l.name = NEW.name AND l.generation > coalesce(NEW.generation, -1)) THEN
    RETURN NULL;
  END IF;
  DELETE FROM tenure.lease l
    WHERE l.name = NEW.name AND coalesce(l.generation, -1) <= coalesce(NEW.generation, -1);
  RETURN NEW;
END $$;

DECLARE
  own   regclass;
  state "char";
BEGIN
  FOREACH own IN ARRAY ARRAY['tenure.lease', 'tenure.resource']::regclass[] LOOP
    SELECT tgenabled INTO state FROM pg_trigger WHERE tgrelid = own AND tgname = 'tenure_replicated';
    IF NOT FOUND THEN
      EXECUTE concat('CREATE TRIGGER tenure_replicated BEFORE INSERT ON ', own,
                     ' FOR EACH ROW EXECUTE FUNCTION tenure.accept_replicated_row()');
    END IF;
    IF state IS DISTINCT FROM 'R' THEN
      EXECUTE concat('ALTER TABLE ', own, ' ENABLE REPLICA TRIGGER tenure_replicated');
    END IF;
  END LOOP;
END;

-- Runs before a row of tenure.lease changes. PostgreSQL 18 refuses that if the replica
-- identity is FULL and a publication omits the generated column. The column has to stay
-- generated: subscribers and the functions of earlier releases rely on that.
-- The wait for the table is short, because the writers of all leases queue behind it.
CREATE OR REPLACE FUNCTION tenure.repair_replica_identity() RETURNS void
LANGUAGE plpgsql SET lock_timeout = '250ms' AS $$
BEGIN
  IF (SELECT relreplident FROM pg_class WHERE oid = 'tenure.lease'::regclass) = 'f' THEN
    UPDATE tenure.lease SET holder = holder WHERE false;
  END IF;
EXCEPTION WHEN invalid_column_reference THEN
  ALTER TABLE tenure.lease REPLICA IDENTITY DEFAULT;
  RAISE WARNING USING MESSAGE = 'reset the replica identity of tenure.lease to its primary key',
    DETAIL = 'With FULL, PostgreSQL refuses to update the published table, so no term could begin.',
    HINT = 'To use FULL, set publish_generated_columns = stored on its publications.';
END $$;

-- Sessions with session_replication_role = replica skip the guard. Bulk loads use that
-- setting, and so does replication, which has no term and must be accepted. A trigger of
-- its own checks those that name a term, and costs other writers nothing.

CREATE OR REPLACE FUNCTION tenure.check_replica_writer() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
  leases constant text[] := ARRAY(
    SELECT unnest(t.arguments[2:]) FROM tenure.triggers() t WHERE t.relation = TG_RELID);
BEGIN
  PERFORM tenure.admit(t.lease, t.generation, t.holder)
    FROM tenure.parse_terms(current_setting('tenure.term', true)) t
    WHERE leases && ARRAY[t.lease, tenure.group_of(t.lease)];
  RETURN NULL;
END $$;

-- Gives guarded tables that trigger. An upgrade must not fail for it, so this waits only
-- briefly for a table that is being written.
CREATE OR REPLACE FUNCTION tenure.guard_replica_role(tables regclass[])
RETURNS void LANGUAGE plpgsql SET lock_timeout = '250ms' AS $$
DECLARE
  target record;
BEGIN
  FOR target IN
    SELECT c.oid::regclass AS name, c.relkind, t.tgenabled
    FROM tenure.with_children(tables) one JOIN pg_class c ON c.oid = one
      LEFT JOIN pg_trigger t ON t.tgrelid = c.oid AND t.tgname = 'tenure_guard_replica'
    WHERE t.tgenabled IS DISTINCT FROM 'R' AND pg_has_role(c.relowner, 'USAGE')
  LOOP
    BEGIN
      IF target.tgenabled IS NULL THEN
        EXECUTE concat('CREATE TRIGGER tenure_guard_replica BEFORE INSERT OR UPDATE OR DELETE',
          CASE WHEN target.relkind <> 'f' OR current_setting('server_version_num')::int >= 160000
               THEN ' OR TRUNCATE' END,
          ' ON ', target.name, ' FOR EACH STATEMENT',
          ' WHEN (current_setting(''tenure.term'', true) <> '''')',
          ' EXECUTE FUNCTION tenure.check_replica_writer()');
      END IF;
      EXECUTE concat('ALTER TABLE ONLY ', target.name, ' ENABLE REPLICA TRIGGER tenure_guard_replica');
    EXCEPTION WHEN lock_not_available THEN
      RAISE WARNING USING MESSAGE = concat('run this again when ', target.name, ' is not being written'),
        DETAIL = 'Until then, writers with session_replication_role = replica may not be checked.';
      RETURN;
    END;
  END LOOP;
END $$;

-- A term has no namespace, so two namespaces with one lease name would end each other's terms.
-- A job may also move to another namespace, which looks the same once its old pod is gone.

-- The namespace of each lease's last term. It is a column's comment, because a new table or column
-- would stop logical subscribers, and would outlast the saved removal of an earlier release.
CREATE OR REPLACE FUNCTION tenure.lease_namespaces() RETURNS jsonb LANGUAGE plpgsql AS $$
BEGIN
  RETURN coalesce(col_description('tenure.lease'::regclass, 1)::jsonb -> 'namespaces', '{}');
EXCEPTION WHEN invalid_text_representation THEN
  RETURN '{}';
END $$;

-- tenure exec calls this in the transaction that begins the terms. It refuses while the holder of
-- another namespace is connected, and otherwise warns of the change.
CREATE OR REPLACE FUNCTION tenure.claim_namespace(terms text, claimed text) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET lock_timeout = '2s' AS $$
DECLARE
  known  jsonb := tenure.lease_namespaces();
  one    record;
  pids   int[];
  remedy constant text := 'Give their leases different names, or each an account for each term.';
BEGIN
  FOR one IN
    SELECT l.name, l.generation, known ->> l.name AS namespace
    FROM tenure.parse_terms(terms) t JOIN tenure.lease l ON l.name = t.lease
    WHERE known ->> l.name IS DISTINCT FROM claimed ORDER BY l.name
  LOOP
    PERFORM tenure.check_may_raise(one.name);
    IF one.namespace IS NOT NULL THEN
      pids := ARRAY(
        SELECT pid FROM pg_stat_activity WHERE datname = current_database()
          AND concat(one.name, '/', one.generation) = ANY (string_to_array(application_name, ' '))
        UNION SELECT pid FROM tenure.lock_holders(one.name) EXCEPT SELECT pg_backend_pid());
      IF pids <> '{}' THEN
        RAISE USING ERRCODE = 'FE007', DETAIL = concat('Its processes are ', pids, '.'),
          MESSAGE = concat('a holder of ', one.name, ' from the namespace ', one.namespace,
                           ' is connected, and this lease is in ', claimed),
          HINT = remedy || ' If the job has moved, stop the old one.';
      END IF;
      RAISE WARNING USING HINT = 'If both run it, they refuse each other''s writes. ' || remedy,
        MESSAGE = concat('the last term of ', one.name, ' was from the namespace ', one.namespace,
                         ', and this one is from ', claimed);
    END IF;
    known := known || jsonb_build_object(one.name, claimed);
    BEGIN
      EXECUTE 'COMMENT ON COLUMN tenure.lease.name IS ' ||
              quote_literal(jsonb_build_object('namespaces', known));
    EXCEPTION WHEN OTHERS THEN
      NULL;  -- A lock or an event trigger must not stop the term. The next one tries again.
    END;
  END LOOP;
END $$;

-- Completes the schema, with or without tables to guard.
DECLARE
  one_name text;
  unlinked text;
  owner    regrole := (SELECT relowner FROM pg_class WHERE oid = 'tenure.lease'::regclass);
BEGIN
  -- If another role updates an installation, what it adds goes to the first owner.
  FOR one_name IN
    SELECT concat('FUNCTION ', oid::regprocedure) FROM pg_proc
    WHERE oid IN (SELECT tenure.own_functions()) AND proowner <> owner
    UNION SELECT 'TABLE tenure.lock' FROM pg_class
    WHERE oid = 'tenure.lock'::regclass AND relowner <> owner
  LOOP
    EXECUTE concat('ALTER ', one_name, ' OWNER TO ', owner);
  END LOOP;

  -- Default privileges may withhold this, and every writer needs it.
  EXECUTE (SELECT concat('GRANT EXECUTE ON FUNCTION ', string_agg(one::text, ', '), ' TO PUBLIC')
           FROM tenure.own_functions() one);

  -- Linking comes first, because a writer locks the table of fence_pass before its own.
  FOREACH one_name IN ARRAY given_leases LOOP
    CONTINUE WHEN right(one_name, 2) = ':*';  -- a group
    -- Without --resource, the resource of fence_pass is the name of the lease.
    IF given_resources = '{}' AND has_table_privilege(tenure.fence_pass_table(), 'TRIGGER')
       AND NOT EXISTS (SELECT FROM tenure.resource WHERE name = one_name AND lease <> one_name) THEN
      PERFORM tenure.link_resource(one_name, one_name);
    END IF;
  END LOOP;
  PERFORM tenure.link_resource(given_leases[1], one) FROM unnest(given_resources) one;
  IF has_table_privilege(tenure.fence_pass_table(), 'SELECT') THEN
    SELECT string_agg(resource, ', ') INTO unlinked FROM (
      SELECT resource FROM fence WHERE resource NOT IN (SELECT name FROM tenure.resource)
      ORDER BY resource LIMIT 5) some_resources;
    IF unlinked IS NOT NULL THEN
      RAISE NOTICE USING MESSAGE = 'fence_pass has resources that are linked to no lease: ' || unlinked,
        DETAIL = 'Their writers count as having no term. At most five are shown.',
        HINT = 'If one of them writes to these tables, name it in --resource.';
    END IF;
  END IF;
END;

-- Guards the tables that the command line names.
DECLARE
  targets  regclass[] := ARRAY(SELECT tenure.find_table(one) FROM unnest(given_tables) one);
  changed  text;
  disabled record;
BEGIN
  FOR disabled IN
    SELECT tgrelid::regclass AS relation, quote_ident(tgname) AS name FROM pg_trigger
    WHERE tgfoid = 'tenure.check_writer()'::regprocedure AND tgenabled IN ('D', 'R')
      AND tgrelid IN (SELECT tenure.with_children(targets))
  LOOP
    EXECUTE concat('ALTER TABLE ', disabled.relation, ' ENABLE TRIGGER ', disabled.name);
    RAISE NOTICE USING MESSAGE = concat('enabled trigger ', disabled.name, ' on ', disabled.relation);
  END LOOP;
  SELECT string_agg(c.oid::regclass::text, ', ') INTO changed
  FROM tenure.with_children(targets) one, LATERAL (  -- OFFSET keeps the planner from asking for every table's mode
    SELECT c.oid, tenure.mode_of(n.nspname, c.relname) AS mode
    FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace WHERE c.oid = one OFFSET 0) c
  WHERE c.mode <> given_mode;
  IF changed IS NOT NULL THEN
    RAISE WARNING USING MESSAGE = concat('the mode of ', changed, ' changes to ', given_mode),
      HINT = CASE given_mode
        WHEN 'shared' THEN 'Writers without a term are now accepted. To undo that, install with --mode exclusive.'
        ELSE 'Writers without a term, such as a web application, are now refused. To undo that, install with --mode shared.' END;
  END IF;
  PERFORM tenure.guard(one, given_mode, VARIADIC targets) FROM unnest(given_leases) one;
  PERFORM tenure.record_tables(NULL, '{}');
  IF given_mode = 'shared' THEN
    PERFORM tenure.check_parents(targets, 'exclusive', '{}');
  END IF;
  PERFORM tenure.guard_replica_role(targets);

  -- An event trigger refuses the DDL of stale holders, and guards children that are added
  -- later. It runs for every role, so without a term it calls nothing that the owner of
  -- the schema could replace.
  BEGIN
    CREATE OR REPLACE FUNCTION tenure.guard_new_children() RETURNS event_trigger
    LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
    DECLARE
      names constant name[] := '{tenure_guard, tenure_guard_tree}';
      child record;
      entry text;
    BEGIN
      FOREACH entry IN ARRAY string_to_array(coalesce(current_setting('tenure.term', true), ''), ',')
      LOOP
        BEGIN
          PERFORM tenure.admit(t.lease, t.generation, t.holder) FROM tenure.parse_terms(entry) t;
        EXCEPTION WHEN SQLSTATE 'FE003' OR SQLSTATE 'FE005' OR syntax_error_or_access_rule_violation
          OR invalid_parameter_value THEN
          NULL;  -- not known to be stale
        END;
      END LOOP;
      IF TG_TAG NOT IN ('CREATE TABLE', 'ALTER TABLE', 'CREATE FOREIGN TABLE', 'ALTER FOREIGN TABLE',
                        'CREATE SCHEMA')
         OR NOT EXISTS (SELECT FROM pg_event_trigger_ddl_commands() changed
                        WHERE EXISTS (SELECT FROM pg_inherits WHERE inhrelid = changed.objid)
                           OR EXISTS (SELECT FROM pg_inherits WHERE inhparent = changed.objid))
      THEN
        RETURN;
      END IF;
      LOOP
        SELECT c.oid::regclass AS name, c.relkind, t.tgargs INTO child
        FROM pg_trigger t JOIN pg_inherits i ON i.inhparent = t.tgrelid
          JOIN pg_class c ON c.oid = i.inhrelid
        WHERE t.tgname = ANY (names) AND has_table_privilege(c.oid, 'TRIGGER')
          AND has_schema_privilege(c.relnamespace, 'USAGE')
          AND NOT pg_is_other_temp_schema(c.relnamespace)
          AND NOT EXISTS (SELECT FROM pg_trigger WHERE tgrelid = c.oid AND tgname = ANY (names));
        EXIT WHEN NOT FOUND;
        EXECUTE concat('CREATE TRIGGER tenure_guard_tree BEFORE INSERT OR UPDATE OR DELETE',
          CASE WHEN child.relkind <> 'f' OR current_setting('server_version_num')::int >= 160000
               THEN ' OR TRUNCATE' END,
          ' ON ', child.name, ' FOR EACH STATEMENT EXECUTE FUNCTION tenure.check_writer(',
          (SELECT string_agg(quote_literal(
                    convert_from(decode(hex[1], 'hex'), getdatabaseencoding())), ', ')
           FROM regexp_matches(encode(child.tgargs, 'hex'), '(([1-9a-f].|0[1-9a-f])*)00', 'g') hex),
          ')');
      END LOOP;
    END $$;
    ALTER FUNCTION tenure.guard_new_children() OWNER TO CURRENT_USER;
    IF EXISTS (SELECT FROM pg_event_trigger WHERE evtname = 'tenure_children' AND evttags IS NOT NULL)
    THEN  -- an earlier installation's, for some commands only
      DROP EVENT TRIGGER tenure_children;
    END IF;
    IF NOT EXISTS (SELECT FROM pg_event_trigger WHERE evtname = 'tenure_children') THEN
      CREATE EVENT TRIGGER tenure_children ON ddl_command_end
        EXECUTE FUNCTION tenure.guard_new_children();
    END IF;
    IF EXISTS (SELECT FROM pg_event_trigger WHERE evtname = 'tenure_children' AND evtenabled = 'O') THEN
      ALTER EVENT TRIGGER tenure_children ENABLE ALWAYS;  -- also with session_replication_role = replica
    END IF;
  EXCEPTION WHEN insufficient_privilege THEN
    IF NOT EXISTS (SELECT FROM pg_event_trigger WHERE evtname = 'tenure_children') AND EXISTS (
      SELECT FROM pg_class WHERE oid = ANY (targets) AND (relkind = 'p' OR relhassubclass))
    THEN
      RAISE NOTICE USING MESSAGE = 'run this again after adding a partition or child table',
        DETAIL = 'This role cannot create event triggers. Until then, TRUNCATE of a new partition '
                 'and direct writes to a new inheritance child are not checked.';
    END IF;
  END;
END;

PERFORM set_config('lock_timeout', callers_timeout, true);
EXCEPTION WHEN lock_not_available THEN
  GET STACKED DIAGNOSTICS failed_at = PG_EXCEPTION_CONTEXT;
  RAISE USING ERRCODE = 'lock_not_available',
    MESSAGE = 'the fence is unchanged, because an open transaction holds a lock that it needs',
    DETAIL = split_part(failed_at, E'\n', 1),
    HINT = 'Run this again when that transaction has ended, or set a longer lock_timeout.';
END $tenure$;
