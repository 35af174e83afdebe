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
