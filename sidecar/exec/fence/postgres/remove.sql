-- Removes the leases from the tables, and whatever is unused afterwards.
<<removal>>
DECLARE
  targets  regclass[];
  one_name text;
  fence    regclass;
  linked   record;
  -- Earlier installations have no record of their tables.
  recorded boolean := to_regprocedure('tenure.lost_guards(text)') IS NOT NULL;
  standalone text[] := '{}';
BEGIN
  IF to_regprocedure('tenure.check_writer()') IS NULL THEN
    RAISE NOTICE 'nothing was removed, because there is no schema tenure; an account fence needs --role';
    EXIT removal;
  END IF;
  targets := ARRAY(SELECT tenure.find_table(one) FROM unnest(given_tables) one);
  IF targets = '{}' THEN
    targets := ARRAY(SELECT t.relation FROM tenure.triggers() t WHERE t.arguments[2:] && given_leases);
    IF recorded THEN
      targets := targets || ARRAY(SELECT l.relation FROM unnest(given_leases) one, tenure.lost_guards(one) l);
    END IF;
  END IF;

  -- What was installed without tables is removed only without tables.
  IF to_regprocedure('tenure.standalone()') IS NOT NULL THEN
    standalone := tenure.standalone();
    IF given_tables = '{}' AND standalone && given_leases THEN
      standalone := ARRAY(SELECT unnest(standalone) EXCEPT SELECT unnest(given_leases));
      PERFORM tenure.record_standalone(standalone);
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
    CONTINUE WHEN one_name = ANY (standalone)
      OR EXISTS (SELECT FROM tenure.triggers() t WHERE one_name = ANY (t.arguments[2:]));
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
  EXIT removal WHEN EXISTS (SELECT FROM tenure.triggers())
    OR EXISTS (SELECT FROM tenure.lease WHERE name <> ALL (standalone));

  BEGIN
    FOR one_name IN SELECT evtname FROM pg_event_trigger
                    WHERE evtname IN ('tenure_login', 'tenure_children') LOOP
      EXECUTE concat('DROP EVENT TRIGGER ', one_name);
    END LOOP;
    FOR one_name IN SELECT oid::regprocedure FROM pg_proc WHERE pronamespace = 'tenure'::regnamespace
                    AND proname IN ('begin_at_login', 'guard_new_children') LOOP
      EXECUTE concat('DROP FUNCTION ', one_name);
    END LOOP;
    EXIT removal WHEN standalone <> '{}';
    DROP TABLE tenure.lease, tenure.resource;
    EXECUTE (SELECT concat('DROP FUNCTION ', string_agg(one::text, ', ')) FROM tenure.own_functions() one);
    IF to_regclass('tenure.lock') IS NOT NULL THEN  -- earlier installations lack it
      DROP TABLE tenure.lock;
    END IF;
  EXCEPTION WHEN insufficient_privilege OR dependent_objects_still_exist THEN
    RAISE NOTICE USING MESSAGE = 'no table is guarded any more, but parts of the schema tenure stay',
      DETAIL = SQLERRM, HINT = 'Run this again as a superuser, after dropping what depends on it.';
    EXIT removal;
  END;
  BEGIN
    DROP SCHEMA tenure;
  EXCEPTION WHEN insufficient_privilege OR dependent_objects_still_exist THEN
    NULL;  -- it is the user's
  END;
END;
