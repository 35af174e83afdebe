  callers_role text := current_setting('role');
  other text;
  finding record;
  restored jsonb;
  earlier_logins name[];
  -- The schema may also have functions of the user's.
  own_functions constant text[] := ARRAY[
    'require_owner()', 'toggle_mask(tenure_account.lease)', 'invalid_indexes(name)', 'problems(text, name)',
    'prefix(text, name)', 'accounts(text)', 'may_give_replication()', 'create_account(text, name)',
    'disable_accounts(text, numeric, name)', 'end_sessions_of(oid[])', 'end_sessions(text, numeric)',
    'record_callers()', 'unlock_table(text, bigint)', 'reassign(name, name)', 'drop_accounts(text, numeric, name)',
    'origin(text)', 'history(tenure_account.lease)', 'record_origin(text, tenure_account.lease)',
    'salt_for(oid, uuid)', 'find_lost_terms(tenure_account.lease)',
    'account(text, bigint)', 'lock_current(text, bigint)', 'settings_of(name, name)',
    'store_reported_settings(text, name, name)', 'raise_generation(text, bigint, text, text)',
    'await_prepared(text, name)', 'open_account(text, bigint, text)', 'unfenced_write(text)',
    'inherited_settings()', 'inherit_as_owner(text)', 'adopt_role()',
    -- Only earlier versions created these.
    'bypasses(oid, oid)', 'row_security_problems(regrole, regrole)', 'missing_privileges(regrole, regrole)',
    'missing_grants(regrole, regrole)', 'future_problems(regrole, regrole)', 'differing_settings(regrole, regrole)',
    'stops_dump(oid)', 'has_replica()', 'own_functions()', 'set_readers(name[])'];
