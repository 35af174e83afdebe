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
