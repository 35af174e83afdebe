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
