PERFORM tenure_account.find_lost_terms(l) FROM tenure_account.lease l
  WHERE name = ANY (given_leases) AND role = given_role;
FOR finding IN
  DELETE FROM tenure_account.lease WHERE name = ANY (given_leases) AND role = given_role RETURNING *
LOOP
  other := tenure_account.prefix(finding.name, finding.role);
  PERFORM tenure_account.end_sessions(other, 1e19);
  PERFORM tenure_account.drop_accounts(other, 1e19, given_role::name);
  PERFORM tenure_account.disable_accounts(other, 1e19, given_role::name);
  PERFORM tenure_account.set_readers(ARRAY[finding.role, finding.login]);
  RAISE NOTICE USING MESSAGE = concat('removed the accounts of --lease ', finding.name, ' --role ', finding.role);
END LOOP;
IF NOT FOUND THEN
  RAISE WARNING USING MESSAGE = 'nothing was removed, because no fence has this lease and role';
END IF;
PERFORM tenure_account.record_callers();
IF NOT EXISTS (SELECT FROM tenure_account.lease) THEN
  -- All or nothing, because `tenure exec` expects the functions wherever it finds the schema.
  BEGIN
    DROP TRIGGER IF EXISTS require_owner ON tenure_account.lease;
    EXECUTE 'DROP FUNCTION ' || tenure_account.own_functions();
    DROP TABLE tenure_account.lease;
    DROP SCHEMA tenure_account;
  EXCEPTION WHEN dependent_objects_still_exist THEN
    GET STACKED DIAGNOSTICS other = PG_EXCEPTION_DETAIL;
    RAISE NOTICE USING MESSAGE = 'the schema tenure_account remains, because other objects depend on it',
      DETAIL = other, HINT = 'Move or drop them, and run this again.';
  END;
END IF;
