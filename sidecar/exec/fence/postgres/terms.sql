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
