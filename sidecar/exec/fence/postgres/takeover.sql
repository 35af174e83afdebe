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
