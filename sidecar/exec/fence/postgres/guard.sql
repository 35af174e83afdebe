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
