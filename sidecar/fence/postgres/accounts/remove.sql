FOR other IN
  DELETE FROM tenure_account.lease WHERE name = ANY (given_leases) AND role = given_role
  RETURNING tenure_account.prefix(name, role)
LOOP
  PERFORM tenure_account.end_sessions(other, 1e19);
  PERFORM tenure_account.drop_accounts(other, 1e19, given_role::name);
  PERFORM tenure_account.disable_accounts(other, 1e19, given_role::name);
END LOOP;
IF NOT EXISTS (SELECT FROM tenure_account.lease) THEN
  other := current_setting('client_min_messages');
  SET LOCAL client_min_messages = warning;
  DROP SCHEMA tenure_account CASCADE;
  PERFORM set_config('client_min_messages', other, true);
ELSIF NOT FOUND THEN
  RAISE WARNING USING MESSAGE = 'nothing was removed, because no fence has this lease and role',
    HINT = 'SELECT name, role FROM tenure_account.lease lists the fences.';
END IF;
