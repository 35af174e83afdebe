-- A restore without owners can give the schema to a role that cannot manage accounts. That role could
-- have changed anything in it, so only the generations are kept.
IF EXISTS (SELECT FROM pg_namespace n JOIN pg_roles o ON o.oid = n.nspowner, pg_roles own
           WHERE nspname = 'tenure_account' AND own.rolname = current_user AND own.oid <> o.oid
             AND (o.rolname = given_role OR NOT (o.rolsuper OR o.rolcreaterole))
             AND (own.rolsuper OR own.rolcreaterole)) THEN
  -- Reading must run none of its code, and dropping must take no view with it.
  IF EXISTS (SELECT FROM pg_class c WHERE c.oid = to_regclass('tenure_account.lease') AND (
    relkind <> 'r' OR relrowsecurity OR relhassubclass OR relchecks > 0
    OR EXISTS (SELECT FROM pg_attribute WHERE attrelid = c.oid AND atttypid >= 16384)
    OR EXISTS (SELECT FROM pg_depend WHERE refobjid = c.oid AND classid = 'pg_rewrite'::regclass)))
    OR EXISTS (SELECT FROM pg_depend d
      WHERE d.refclassid = 'pg_namespace'::regclass AND d.refobjid = to_regnamespace('tenure_account')
        AND d.deptype = 'n' AND d.objid IS DISTINCT FROM to_regclass('tenure_account.lease')
        AND d.objid NOT IN (SELECT oid FROM pg_class c WHERE relkind = 'm' AND relname = 'secret' AND NOT EXISTS (
          SELECT FROM pg_depend u JOIN pg_rewrite r ON r.oid = u.objid WHERE u.refobjid = c.oid AND r.ev_class <> c.oid))
        AND (d.classid <> 'pg_proc'::regclass OR EXISTS (
          SELECT FROM pg_depend u WHERE (u.refclassid, u.refobjid) = (d.classid, d.objid)
            AND u.objid NOT IN (SELECT oid FROM pg_trigger WHERE tgrelid = to_regclass('tenure_account.lease')))))
  THEN
    RAISE dependent_objects_still_exist USING
      MESSAGE = 'tenure_account.lease needs a new owner, but it was altered, or other objects depend on its schema',
      HINT = 'Move those objects. Or run DROP SCHEMA tenure_account CASCADE, and install each fence again.';
  END IF;
  SELECT string_agg(p.oid::regprocedure::text, ', ') INTO other FROM pg_proc p WHERE pronamespace = to_regnamespace('tenure_account')
    AND NOT EXISTS (SELECT FROM unnest(own_functions) one WHERE to_regprocedure('tenure_account.' || one) = p.oid);
  IF other IS NOT NULL THEN
    RAISE dependent_objects_still_exist USING
      MESSAGE = 'tenure_account needs a new owner, but it has functions that are not the fence''s: ' || other,
      HINT = 'Move them with ALTER ROUTINE ... SET SCHEMA, and install again.';
  END IF;
  IF to_regclass('tenure_account.lease') IS NOT NULL THEN  -- pg_restore --exclude-schema creates an empty schema
    SELECT jsonb_agg(l) INTO restored FROM tenure_account.lease l;
  END IF;
  other := current_setting('client_min_messages');
  SET LOCAL client_min_messages = warning;
  DROP SCHEMA tenure_account CASCADE;
  PERFORM set_config('client_min_messages', other, true);
END IF;

-- The functions run as the owner of the schema, whoever repeats the installation.
IF to_regnamespace('tenure_account') IS NULL THEN
  CREATE SCHEMA tenure_account;
END IF;
PERFORM set_config('role', pg_get_userbyid(nspowner), true)
  FROM pg_namespace WHERE nspname = 'tenure_account';

IF to_regclass('tenure_account.lease') IS NULL THEN
  CREATE TABLE tenure_account.lease (
    name       text   NOT NULL,
    role       name   NOT NULL,  -- has the write privileges
    login      name   NOT NULL,  -- may begin terms
    namespace  text,             -- of the Lease, from its first term
    generation bigint NOT NULL DEFAULT 0,
    holder     text   NOT NULL DEFAULT '',
    salt       uuid,             -- masked; unmasked, and with the login's password, it gives the term's
    PRIMARY KEY (name, role),
    UNIQUE (name, login)
  );
  -- Version 0.2.0 ignored the role's connection limit, so its table lacks this switch.
  COMMENT ON COLUMN tenure_account.lease.role IS 'limited';
  -- Whoever changes a row could get any role, and pg_write_all_data ignores privileges.
  CREATE FUNCTION tenure_account.require_owner() RETURNS trigger
  LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
  BEGIN
    IF NOT pg_has_role((SELECT relowner FROM pg_class WHERE oid = TG_RELID), 'USAGE') THEN
      RAISE insufficient_privilege USING MESSAGE = 'only its owner can change tenure_account.lease';
    END IF;
    RETURN NULL;
  END $$;
  CREATE TRIGGER require_owner BEFORE INSERT OR UPDATE OR DELETE OR TRUNCATE
    ON tenure_account.lease EXECUTE FUNCTION tenure_account.require_owner();
END IF;

-- No login can begin a term of a restored fence until its own installation names one.
FOR finding IN
  INSERT INTO tenure_account.lease (name, role, login, generation, holder, salt)
  SELECT name, role, 'pg_none_' || row_number() OVER (), generation, holder, salt
  FROM jsonb_populate_recordset(NULL::tenure_account.lease, restored) RETURNING name, role
LOOP
  CONTINUE WHEN finding.name = ANY (given_leases) AND finding.role = given_role;
  RAISE WARNING USING MESSAGE =
    concat('install the restored fence of ', finding.name, ' with --role ', finding.role, ' again too');
END LOOP;
