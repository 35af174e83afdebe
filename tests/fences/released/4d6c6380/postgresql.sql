-- The fence: one row for each protected resource, and one function that is
-- called first in the transaction that writes the data.

CREATE TABLE IF NOT EXISTS fence (
  resource      text   PRIMARY KEY,
  fencing_token bigint NOT NULL,
  holder        text   NOT NULL
);

-- Which operations were done: an answer that was lost may be asked for again.
CREATE TABLE IF NOT EXISTS fence_operation (
  resource text        NOT NULL,
  id       text        NOT NULL,
  done_at  timestamptz NOT NULL DEFAULT now(),
  PRIMARY KEY (resource, id)
);

-- Internal. Publishes this transaction's token as the keys of two advisory
-- locks, because other sessions can see locks but not uncommitted rows. The
-- server's lock table is small, so it returns false after 32 different calls.
CREATE OR REPLACE FUNCTION fence_announce(of_resource text, token bigint)
RETURNS boolean LANGUAGE plpgsql STRICT AS $$
DECLARE
  key   bigint := hashtextextended(of_resource, 7422);
  high  int := token >> 32;
  entry text := key || '/' || token;
  done  text[] := string_to_array(current_setting('fence.announced', true), ' ');
BEGIN
  IF entry = ANY (done) THEN
    RETURN true;
  ELSIF cardinality(done) >= 32 THEN
    RETURN false;
  END IF;
  PERFORM pg_advisory_xact_lock_shared((key >> 32)::int, high),
          pg_advisory_xact_lock_shared(key::bit(32)::int # high, token::bit(32)::int),
          set_config('fence.announced', array_to_string(done || entry, ' '), true);
  RETURN true;
END $$;

-- Internal. The sessions whose open transaction has announced only lower tokens.
-- Another schema may have its own tables, with the same resource names.
CREATE OR REPLACE FUNCTION fence_older(of_resource text, token bigint)
RETURNS TABLE (pid int, blocked boolean) LANGUAGE sql AS $$
  WITH locks AS (SELECT * FROM pg_locks),
  held AS (
    SELECT l.pid, l.classid::int AS first, l.objid
    FROM locks l JOIN pg_database d ON d.oid = l.database
    WHERE l.locktype = 'advisory' AND l.objsubid = 2 AND d.datname = current_database())
  SELECT high.pid, high.pid IN (SELECT l.pid FROM locks l WHERE NOT l.granted)
  FROM hashtextextended(of_resource, 7422) key, held high JOIN held low USING (pid)
  WHERE high.first = (key >> 32)::int AND low.first = key::bit(32)::int # high.objid::int
    AND high.pid IN (SELECT l.pid FROM locks l
                     WHERE l.relation IN (to_regclass('fence'), to_regclass('fence_operation')))
  GROUP BY high.pid HAVING max(high.objid::bigint << 32 | low.objid::bigint) < token
$$;

-- Internal. Terminates them. Returns false if the role may not, and warns if asked to.
CREATE OR REPLACE FUNCTION fence_terminate(of_resource text, token bigint, warn boolean)
RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
  older   int;
  allowed boolean := true;
BEGIN
  FOR older IN SELECT pid FROM fence_older(of_resource, token) LOOP
    BEGIN
      PERFORM pg_terminate_backend(older);
    EXCEPTION WHEN insufficient_privilege THEN
      allowed := false;
      IF warn THEN
        RAISE WARNING 'no permission to terminate process %, an older holder of %',
          older, of_resource
          USING HINT = 'Connect all holders with one role, or grant them pg_signal_backend.';
      END IF;
    END;
  END LOOP;
  RETURN allowed;
END $$;

-- Internal. The committed token, or null. Also null at SERIALIZABLE, where
-- reading it would make the transactions of different resources conflict.
CREATE OR REPLACE FUNCTION fence_known(of_resource text) RETURNS bigint
LANGUAGE plpgsql AS $$
BEGIN
  IF current_setting('transaction_isolation') = 'serializable' THEN
    RETURN NULL;
  END IF;
  RETURN (SELECT fencing_token FROM fence WHERE resource = of_resource);
END $$;

-- Internal. Compares and stores the token, and locks the row.
CREATE OR REPLACE FUNCTION fence_store(of_resource text, token bigint, by_holder text)
RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  INSERT INTO fence AS known VALUES (of_resource, token, by_holder)
  ON CONFLICT (resource) DO UPDATE
    SET fencing_token = token, holder = by_holder
    WHERE known.fencing_token < token
       OR (known.fencing_token = token AND known.holder = by_holder);
  IF NOT FOUND THEN
    RAISE EXCEPTION 'stale generation % of %', token, of_resource
      USING ERRCODE = 'FE001', DETAIL = (
        SELECT format('The store has generation %s, held by %s.', fencing_token, holder)
        FROM fence WHERE resource = of_resource);
  END IF;
END $$;

-- Internal. The same for a token that may be higher. Transactions of lower tokens
-- get one second to finish; then their sessions are terminated, because a frozen
-- holder never finishes. `patience` is the caller's lock_timeout, or null.
CREATE OR REPLACE FUNCTION fence_take_over(
  of_resource text, token bigint, by_holder text, patience interval)
RETURNS void LANGUAGE plpgsql SET lock_timeout = 0 AS $$
DECLARE
  began timestamptz := clock_timestamp();
  turn  interval := '1 s';
  warn  boolean := true;
BEGIN
  LOOP
    turn := greatest(least(turn, began + patience - clock_timestamp()), '1 ms');
    PERFORM set_config('lock_timeout', ceil(extract(epoch FROM turn) * 1000)::text, true);
    BEGIN
      PERFORM fence_store(of_resource, token, by_holder);
      EXIT;
    EXCEPTION WHEN lock_not_available THEN
      IF clock_timestamp() >= began + patience THEN
        RAISE;
      END IF;
    END;
    warn := fence_terminate(of_resource, token, warn) AND warn;
    -- The server looks for a deadlock only in a wait of this length.
    turn := current_setting('deadlock_timeout')::interval + '100 ms';
  END LOOP;
  -- A holder that is frozen after fence_first_time would block the retry of its
  -- operation. A blocked session is about to be refused anyway.
  WHILE EXISTS (SELECT FROM fence_older(of_resource, token) WHERE NOT blocked) LOOP
    IF clock_timestamp() >= began + '1 s' THEN
      PERFORM fence_terminate(of_resource, token, warn);
      EXIT;
    END IF;
    PERFORM pg_sleep(0.01);
  END LOOP;
END $$;

-- CREATE OR REPLACE resets attributes such as SECURITY DEFINER and SET. This block
-- replaces the two public functions and restores their attributes in one step.
DO $install$
DECLARE
  home     oid := (SELECT oid FROM pg_namespace WHERE nspname = current_schema());
  commands text[] := ARRAY(
    SELECT format('ALTER FUNCTION %s %s', oid::regprocedure, attributes)
    FROM pg_proc, substring(pg_get_functiondef(oid) FROM 'LANGUAGE plpgsql\n(.*?)AS \$') attributes
    WHERE pronamespace = home AND proname IN ('fence_pass', 'fence_first_time')
      AND prokind = 'f' AND attributes <> '');
  command  text;
BEGIN

-- Raises the token, or refuses with SQLSTATE FE001, which leaves nothing of the
-- transaction. It raises an exception rather than answering false so that
-- nobody can forget to look.
--
-- The row stays locked until the transaction ends: what follows the call is
-- behind the fence. The next holder waits one second for it.
CREATE OR REPLACE FUNCTION fence_pass(of_resource text, token bigint, by_holder text)
RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  BEGIN
    IF fence_announce(of_resource, token) AND (fence_known(of_resource) >= token) IS NOT TRUE THEN
      PERFORM fence_take_over(of_resource, token, by_holder,
                              nullif(current_setting('lock_timeout')::interval, '0'));
      RETURN;
    END IF;
  EXCEPTION WHEN insufficient_privilege OR undefined_function THEN
    NULL;  -- This caller cannot terminate a frozen holder, and waits for it below.
  END;
  -- Repeats fence_store, because the caller may be unable to call that.
  INSERT INTO fence AS known VALUES (of_resource, token, by_holder)
  ON CONFLICT (resource) DO UPDATE
    SET fencing_token = token, holder = by_holder
    WHERE known.fencing_token < token
       OR (known.fencing_token = token AND known.holder = by_holder);
  IF NOT FOUND THEN
    RAISE EXCEPTION 'stale generation % of %', token, of_resource
      USING ERRCODE = 'FE001', DETAIL = (
        SELECT format('The store has generation %s, held by %s.', fencing_token, holder)
        FROM fence WHERE resource = of_resource);
  END IF;
END $$;

-- True once for each operation; false where it was done before. A second one
-- waits here until the first has committed or not.
CREATE OR REPLACE FUNCTION fence_first_time(of_resource text, of_id text)
RETURNS boolean LANGUAGE plpgsql AS $$
BEGIN
  BEGIN
    PERFORM fence_announce(of_resource, fence_known(of_resource));
  EXCEPTION WHEN OTHERS THEN
    NULL;  -- Optional. Privileges, row security or the search path may prevent it.
  END;
  INSERT INTO fence_operation (resource, id) VALUES (of_resource, of_id)
  ON CONFLICT DO NOTHING;
  RETURN FOUND;
END $$;

FOREACH command IN ARRAY commands LOOP
  EXECUTE command;
END LOOP;

-- If an administrator runs this file, the owner of fence_pass can still run it later.
FOR command IN
  SELECT format('ALTER FUNCTION %s OWNER TO %s', added.oid::regprocedure, pass.proowner::regrole)
  FROM pg_proc added JOIN pg_proc pass USING (pronamespace)
  WHERE pronamespace = home AND pass.proname = 'fence_pass' AND added.proowner <> pass.proowner
    AND has_schema_privilege(pass.proowner, home, 'CREATE')
    AND added.proname IN ('fence_announce', 'fence_older', 'fence_terminate', 'fence_known',
                          'fence_store', 'fence_take_over')
LOOP
  EXECUTE command;
END LOOP;
END $install$;
