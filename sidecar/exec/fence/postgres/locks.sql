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
