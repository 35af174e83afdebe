-- Printed by tenure fence postgres. One statement, safe to repeat.
-- Removes the fence: ends the current term's sessions, drops its account, and
-- forgets the generation. The last removal also drops tenure_account.
DO $tenure$
DECLARE
  given_leases text[] := ARRAY[E'billing']::text[];
  given_role text := E'billing_writer';
  given_login text := E'billing_job';
  callers_role text := current_setting('role');
  other text;
  finding record;
  restored jsonb;
  earlier_logins name[];
  -- The schema may also have functions of the user's.
  own_functions constant text[] := ARRAY[
    'require_owner()', 'set_readers(name[])', 'invalid_indexes(name)', 'problems(text, name)',
    'prefix(text, name)', 'accounts(text)', 'may_give_replication()', 'create_account(text, name)',
    'disable_accounts(text, numeric, name)', 'end_sessions_of(oid[])', 'end_sessions(text, numeric)',
    'record_callers()', 'unlock_table(text, bigint)', 'reassign(name, name)', 'drop_accounts(text, numeric, name)',
    'origin(text)', 'history(tenure_account.lease)', 'record_origin(text, tenure_account.lease)',
    'salt_for(oid, uuid)', 'find_lost_terms(tenure_account.lease)',
    'account(text, bigint)', 'lock_current(text, bigint)', 'settings_of(name, name)',
    'store_reported_settings(text, name, name)', 'raise_generation(text, bigint, text, text)',
    'await_prepared(text, name)', 'open_account(text, bigint, text)', 'unfenced_write(text)',
    'inherited_settings()', 'inherit_as_owner(text)', 'adopt_role()',
    -- Only version 0.3.0 created these.
    'bypasses(oid, oid)', 'row_security_problems(regrole, regrole)', 'missing_privileges(regrole, regrole)',
    'missing_grants(regrole, regrole)', 'future_problems(regrole, regrole)', 'differing_settings(regrole, regrole)',
    'stops_dump(oid)', 'has_replica()', 'own_functions()'];
BEGIN

-- Serializes concurrent installations.
PERFORM pg_advisory_xact_lock(hashtextextended('tenure', 0));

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
    IF after_0_2 THEN
      PERFORM tenure_account.set_readers(ARRAY[finding.role, finding.login]);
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
      DROP TABLE tenure_account.lease;
      DROP SCHEMA tenure_account;
    EXCEPTION WHEN dependent_objects_still_exist THEN
      GET STACKED DIAGNOSTICS other = PG_EXCEPTION_DETAIL;
      RAISE NOTICE USING MESSAGE = 'the schema tenure_account remains, because other objects depend on it',
        DETAIL = other, HINT = 'Move or drop them, and run this again.';
    END;
  END IF;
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
PERFORM set_config('role', callers_role, true);
END $tenure$;
