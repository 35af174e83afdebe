<<removal>>
DECLARE
  after_0_2 constant boolean := to_regproc('tenure_account.find_lost_terms') IS NOT NULL;
BEGIN
  IF to_regclass('tenure_account.lease') IS NULL THEN
    RAISE WARNING USING MESSAGE = 'nothing was removed, because this database has no account fence';
    EXIT removal;
  END IF;
  -- Such an owner, as after a restore without owners, could have changed the functions.
  IF EXISTS (SELECT FROM pg_namespace JOIN pg_roles o ON o.oid = nspowner WHERE nspname = 'tenure_account'
             AND rolname <> current_user AND (rolname = given_role OR NOT (rolsuper OR rolcreaterole))) THEN
    RAISE object_not_in_prerequisite_state USING MESSAGE = 'the owner of tenure_account cannot manage accounts',
      HINT = 'Install the fence again, which takes the schema back, and then remove it.';
  END IF;
  PERFORM set_config('role', pg_get_userbyid(nspowner), true) FROM pg_namespace WHERE nspname = 'tenure_account';
  IF after_0_2 THEN
    PERFORM tenure_account.find_lost_terms(l) FROM tenure_account.lease l
      WHERE name = ANY (given_leases) AND role = given_role;
  END IF;
  FOR finding IN
    DELETE FROM tenure_account.lease WHERE name = ANY (given_leases) AND role = given_role RETURNING *
  LOOP
    other := tenure_account.prefix(finding.name, finding.role);
    PERFORM tenure_account.end_sessions(other, 1e19);
    PERFORM tenure_account.drop_accounts(other, 1e19, given_role::name);
    PERFORM tenure_account.disable_accounts(other, 1e19, given_role::name);
    IF to_regclass('tenure_account.secret') IS NULL AND to_regproc('tenure_account.set_readers') IS NOT NULL THEN
      PERFORM tenure_account.set_readers(ARRAY[finding.role, finding.login]);  -- revokes that version's grants
    END IF;
    RAISE NOTICE USING MESSAGE = concat('removed the accounts of ', finding.name, ' with --role ', finding.role);
  END LOOP;
  IF NOT FOUND THEN
    RAISE WARNING USING MESSAGE = 'nothing was removed, because no fence has this name and role';
  END IF;
  IF after_0_2 THEN
    PERFORM tenure_account.record_callers();
  END IF;
  IF NOT EXISTS (SELECT FROM tenure_account.lease) THEN
    -- All or nothing, because `tenure exec` expects the functions wherever it finds the schema.
    BEGIN
      DROP TRIGGER IF EXISTS require_owner ON tenure_account.lease;
      EXECUTE (SELECT 'DROP FUNCTION ' || string_agg(to_regprocedure('tenure_account.' || one)::text, ', ')
               FROM unnest(own_functions) one);
      IF to_regclass('tenure_account.secret') IS NOT NULL THEN
        DROP MATERIALIZED VIEW tenure_account.secret;
      END IF;
      DROP TABLE tenure_account.lease;
      DROP SCHEMA tenure_account;
    EXCEPTION WHEN dependent_objects_still_exist THEN
      GET STACKED DIAGNOSTICS other = PG_EXCEPTION_DETAIL;
      RAISE NOTICE USING MESSAGE = 'the schema tenure_account remains, because other objects depend on it',
        DETAIL = other, HINT = 'Move or drop them, and run this again.';
    END;
  END IF;
END;
