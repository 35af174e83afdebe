-- Printed by tenure fence postgres. One statement, safe to repeat.
-- Removes the fence: the tables accept stale writers again.
DO $tenure$
DECLARE
  given_leases text[] := ARRAY[E'billing', E'shop\x3A\x2A']::text[];
  given_tables text[] := ARRAY[]::text[];
  failed_at text;
  callers_timeout text := current_setting('lock_timeout');
BEGIN

-- Serializes concurrent installations.
PERFORM pg_advisory_xact_lock(hashtextextended('tenure', 0));
-- While this waits for a table, other sessions queue behind it.
IF callers_timeout = '0' THEN
  SET LOCAL lock_timeout = '3s';
END IF;

-- Removes the leases from the tables, and whatever is unused afterwards.
<<removal>>
DECLARE
  targets  regclass[];
  one_name text;
  fence    regclass;
  linked   record;
  -- Earlier installations have no record of their tables.
  recorded boolean := to_regprocedure('tenure.lost_guards(text)') IS NOT NULL;
BEGIN
  IF to_regprocedure('tenure.check_writer()') IS NULL THEN
    RAISE NOTICE 'nothing was removed, because no table has triggers; an account fence needs --role';
    EXIT removal;
  END IF;
  targets := ARRAY(SELECT tenure.find_table(one) FROM unnest(given_tables) one);
  IF targets = '{}' THEN
    targets := ARRAY(SELECT t.relation FROM tenure.triggers() t WHERE t.arguments[2:] && given_leases);
    IF recorded THEN
      targets := targets || ARRAY(SELECT l.relation FROM unnest(given_leases) one, tenure.lost_guards(one) l);
    END IF;
  END IF;

  -- A writer locks the table of fence_pass before its own.
  FOR fence IN SELECT tgrelid FROM pg_trigger WHERE tgname = 'tenure_link'
               AND EXISTS (SELECT FROM tenure.resource WHERE lease = ANY (given_leases)) LOOP
    EXECUTE concat('LOCK TABLE ', fence);
  END LOOP;

  FOREACH one_name IN ARRAY given_leases LOOP
    RAISE NOTICE USING MESSAGE = concat('removing the triggers of ', one_name, ' from ', (
      SELECT coalesce(string_agg(DISTINCT t.relation::text, ', '), 'no table') FROM tenure.triggers() t
      WHERE t.relation = ANY (targets) AND one_name = ANY (t.arguments[2:])));
    PERFORM tenure.unguard(one_name, VARIADIC targets);
    PERFORM tenure.check_parents(targets, NULL, ARRAY[one_name]);
    CONTINUE WHEN EXISTS (SELECT FROM tenure.triggers() t WHERE one_name = ANY (t.arguments[2:]));
    IF recorded THEN
      CONTINUE WHEN EXISTS (SELECT FROM tenure.lost_guards(one_name));
    END IF;
    -- fence_pass continues from the lease's generation.
    FOR linked IN
      DELETE FROM tenure.resource r USING tenure.lease l WHERE r.lease = l.name AND l.name = one_name
      RETURNING r.name, l.generation, l.holder
    LOOP
      CONTINUE WHEN linked.generation IS NULL;
      FOR fence IN SELECT tgrelid FROM pg_trigger WHERE tgname = 'tenure_link' LOOP
        EXECUTE concat('INSERT INTO ', fence, ' AS known (resource, fencing_token, holder)',
          ' VALUES ($1, $2, $3) ON CONFLICT (resource) DO UPDATE SET fencing_token = $2, holder = $3',
          ' WHERE known.fencing_token < $2') USING linked.name, linked.generation, linked.holder;
      END LOOP;
    END LOOP;
    IF to_regprocedure('tenure.repair_replica_identity()') IS NOT NULL THEN
      PERFORM tenure.repair_replica_identity();
    END IF;
    DELETE FROM tenure.lease WHERE name = one_name;
    IF to_regclass('tenure.lock') IS NOT NULL AND right(one_name, 2) = ':*' THEN
      DELETE FROM tenure.lock WHERE lock_group = left(one_name, -2);
    END IF;
  END LOOP;

  IF NOT EXISTS (SELECT FROM tenure.resource) THEN
    FOR fence IN SELECT tgrelid FROM pg_trigger WHERE tgname = 'tenure_link' LOOP
      EXECUTE concat('DROP TRIGGER tenure_link ON ', fence);
    END LOOP;
  END IF;
  EXIT removal WHEN EXISTS (SELECT FROM tenure.lease) OR EXISTS (SELECT FROM tenure.triggers());

  BEGIN
    FOR one_name IN SELECT evtname FROM pg_event_trigger
                    WHERE evtname IN ('tenure_login', 'tenure_children') LOOP
      EXECUTE concat('DROP EVENT TRIGGER ', one_name);
    END LOOP;
    DROP TABLE tenure.lease, tenure.resource;
    EXECUTE (SELECT concat('DROP FUNCTION ', string_agg(one::text, ', ')) FROM (
      SELECT tenure.own_functions() UNION SELECT to_regprocedure('tenure.begin_at_login()')
      UNION SELECT to_regprocedure('tenure.guard_new_children()')) AS every (one));
    IF to_regclass('tenure.lock') IS NOT NULL THEN  -- earlier installations lack it
      DROP TABLE tenure.lock;
    END IF;
  EXCEPTION WHEN insufficient_privilege OR dependent_objects_still_exist THEN
    RAISE NOTICE USING MESSAGE = 'no table is guarded any more, but the schema tenure stays',
      DETAIL = SQLERRM, HINT = 'Run this again as a superuser, after dropping what depends on it.';
    EXIT removal;
  END;
  BEGIN
    DROP SCHEMA tenure;
  EXCEPTION WHEN insufficient_privilege OR dependent_objects_still_exist THEN
    NULL;  -- it is the user's
  END;
END;

-- After a removal, names the fences of both kinds that this database still has.
DECLARE
  remaining text[] := '{}';
BEGIN
  IF to_regclass('tenure_account.lease') IS NOT NULL THEN
    remaining := ARRAY(SELECT concat('accounts (',
                         CASE WHEN name ~ ':' THEN '--group ' || regexp_replace(name, '[:]lock:', ' --lock ') ELSE '--lease ' || name END,
                         ' --role ', role, ')')
                       FROM tenure_account.lease ORDER BY 1);
  END IF;
  IF to_regprocedure('tenure.triggers()') IS NOT NULL THEN
    remaining := remaining || ARRAY(
      SELECT concat('triggers (', CASE right(one, 2) WHEN ':*' THEN '--group ' || left(one, -2)
                                  ELSE '--lease ' || one END, ')')
      FROM tenure.triggers() t, unnest(t.arguments[2:]) one GROUP BY one ORDER BY 1);
  END IF;
  RAISE NOTICE USING MESSAGE = 'fences that remain in this database: ' ||
    coalesce(nullif(array_to_string(remaining, ', '), ''), 'none');
EXCEPTION WHEN insufficient_privilege THEN
  RAISE NOTICE USING MESSAGE = 'cannot list the fences that remain: ' || SQLERRM;
END;

PERFORM set_config('lock_timeout', callers_timeout, true);
EXCEPTION WHEN lock_not_available THEN
  GET STACKED DIAGNOSTICS failed_at = PG_EXCEPTION_CONTEXT;
  RAISE USING ERRCODE = 'lock_not_available',
    MESSAGE = 'the fence is unchanged, because an open transaction holds a lock that it needs',
    DETAIL = split_part(failed_at, E'\n', 1),
    HINT = 'Run this again when that transaction has ended, or set a longer lock_timeout.';
END $tenure$;
