FOREACH other IN ARRAY ARRAY[given_role, given_login] LOOP
  IF NOT EXISTS (SELECT FROM pg_roles WHERE rolname::text = other) THEN
    RAISE undefined_object USING MESSAGE = 'there is no role ' || quote_ident(other),
      HINT = 'Name the owner of your tables as the --role, and create the --login without write privileges.';
  END IF;
END LOOP;

IF NOT has_database_privilege(given_role, current_database(), 'CONNECT') THEN
  RAISE insufficient_privilege USING MESSAGE = 'the role ' || given_role || ' may not connect',
    HINT = concat('GRANT CONNECT ON DATABASE ', quote_ident(current_database()), ' TO ',
                  quote_ident(given_role));
END IF;

-- Tries what a term will need, and undoes it.
BEGIN
  other := tenure_account.prefix('', given_role) || '0';
  PERFORM tenure_account.create_account(other, given_role);
  IF NOT pg_has_role(other, 'USAGE') THEN
    RAISE insufficient_privilege USING
      MESSAGE = current_user || ' could not end the sessions of a term',
      HINT = 'It needs INHERIT: ALTER ROLE ' || quote_ident(current_user) || ' INHERIT';
  END IF;
  RAISE no_data_found;
EXCEPTION WHEN no_data_found THEN
  NULL;
END;

-- The accounts of that role would stay valid.
SELECT role INTO other FROM tenure_account.lease
  WHERE name = ANY (given_leases) AND login = given_login AND role <> given_role;
IF FOUND THEN
  RAISE duplicate_object USING
    MESSAGE = given_login || ' already begins the terms of this lease with the role ' || other,
    HINT = 'Remove that fence first, with --remove.';
END IF;
earlier_logins := ARRAY(SELECT login FROM tenure_account.lease WHERE name = ANY (given_leases) AND role = given_role);
IF given_login <> ANY (earlier_logins::text[]) THEN
  RAISE WARNING USING MESSAGE = concat(given_login, ' replaces ', array_to_string(earlier_logins, ', '), ' as the --login'),
    HINT = 'Only the new one can begin terms. No other program should use it.';
END IF;
INSERT INTO tenure_account.lease (name, role, login)
  SELECT DISTINCT unnest(given_leases), given_role, given_login
  ON CONFLICT (name, role) DO UPDATE SET login = excluded.login, namespace = NULL;

PERFORM tenure_account.record_callers();
-- Version 0.2.0 recorded no origin.
PERFORM tenure_account.record_origin(a.account, l)
  FROM tenure_account.lease l, tenure_account.accounts(tenure_account.prefix(l.name, l.role)) a
  WHERE shobj_description(a.id, 'pg_authid') IS NULL AND pg_has_role(a.id, 'USAGE');

other := NULL;
FOR finding IN SELECT * FROM tenure_account.problems(given_leases[1], given_login::name) LOOP
  IF finding.stops AND earlier_logins = '{}' THEN
    other := concat_ws(E'\n', other, finding.problem || '. ' || finding.remedy);
  ELSE
    RAISE WARNING USING MESSAGE = finding.problem, HINT = finding.remedy;
  END IF;
END LOOP;
IF other IS NOT NULL THEN
  RAISE object_not_in_prerequisite_state USING DETAIL = other,
    MESSAGE = 'the fence was not installed, because a term would not work like ' || given_login;
END IF;
