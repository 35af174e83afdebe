-- An account's name is this prefix and its generation. Roles belong to the whole server, so the
-- prefix includes the database.
CREATE OR REPLACE FUNCTION tenure_account.prefix(lease text, role name) RETURNS text
LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp AS $$
  SELECT 'tenure_' || left(encode(sha256(convert_to(
    ROW(current_database(), lease, role)::text, 'UTF8')), 'hex'), 12) || '_'
$$;

CREATE OR REPLACE FUNCTION tenure_account.accounts(prefix text)
RETURNS TABLE (id oid, account name, generation numeric, can_login boolean)
LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp AS $$
  SELECT oid, rolname, substring(rolname FROM '_([0-9]+)$')::numeric, rolcanlogin
  FROM pg_roles WHERE starts_with(rolname, prefix)
$$;

CREATE OR REPLACE FUNCTION tenure_account.may_give_replication() RETURNS boolean
LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp AS $$
  SELECT rolsuper OR (rolreplication AND current_setting('server_version_num')::int >= 160000)
  FROM pg_roles r JOIN pg_namespace ON nspowner = r.oid WHERE nspname = 'tenure_account'
$$;

-- Membership lets the owner end the account's sessions and reassign its objects.
CREATE OR REPLACE FUNCTION tenure_account.create_account(account text, role name) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  EXECUTE 'CREATE ROLE ' || quote_ident(account) || ' IN ROLE ' || quote_ident(role) || ' CONNECTION LIMIT ' ||
    coalesce((SELECT nullif(rolconnlimit, 0) FROM pg_roles WHERE rolname = role
              AND col_description('tenure_account.lease'::regclass, 2) = 'limited'), -1);
  -- The server checks this attribute before a session takes its role.
  IF (SELECT rolreplication FROM pg_roles WHERE rolname = role) AND tenure_account.may_give_replication() THEN
    EXECUTE 'ALTER ROLE ' || quote_ident(account) || ' REPLICATION';
  END IF;
  IF NOT (SELECT rolsuper FROM pg_roles WHERE rolname = current_user) THEN
    -- Version 16 gives a creator the admin option, and demands it also for an account from before an upgrade.
    EXECUTE concat('GRANT ', quote_ident(account), ' TO CURRENT_USER',
      CASE WHEN current_setting('server_version_num')::int < 160000 THEN ' WITH ADMIN OPTION' END);
  END IF;
EXCEPTION
  WHEN insufficient_privilege THEN
    RAISE insufficient_privilege USING DETAIL = SQLERRM,
      MESSAGE = current_user || ' cannot create an account with the role ' || role,
      HINT = concat('It needs CREATEROLE and the admin option: ALTER ROLE ',
                    quote_ident(current_user), ' CREATEROLE; GRANT ', quote_ident(role), ' TO ',
                    quote_ident(current_user), ' WITH ADMIN OPTION');
  WHEN invalid_grant_operation THEN
    RAISE invalid_grant_operation USING
      MESSAGE = 'the role ' || role || ' has the privileges of ' || current_user ||
                ', which manages the accounts',
      HINT = 'Give the write privileges to a separate role, or install as another user.';
END $$;

CREATE OR REPLACE FUNCTION tenure_account.disable_accounts(prefix text, below numeric, role name)
RETURNS void LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp
SET client_min_messages = error AS $$
DECLARE
  old name;
BEGIN
  -- A frozen holder may have a lock on its own account. end_sessions waits, and reports a refusal.
  PERFORM pg_terminate_backend(s.pid) FROM pg_stat_activity s JOIN tenure_account.accounts(prefix) a
    ON a.id = s.usesysid WHERE a.generation < below AND pg_has_role(a.id, 'USAGE');
  FOR old IN SELECT account FROM tenure_account.accounts(prefix) WHERE generation < below LOOP
    EXECUTE 'ALTER ROLE ' || quote_ident(old) || ' NOLOGIN PASSWORD NULL';
    CONTINUE WHEN to_regrole(quote_ident(role)) IS NULL;
    EXECUTE 'REVOKE ' || quote_ident(role) || ' FROM ' || quote_ident(old);
  END LOOP;
END $$;

-- Returns when no session of these accounts is left. A signalled session can still commit.
CREATE OR REPLACE FUNCTION tenure_account.end_sessions_of(older oid[]) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp SET client_min_messages = error AS $$
DECLARE
  give_up timestamptz := clock_timestamp() + interval '30 s';
  starting text[];
  remaining int[];
BEGIN
  IF older = '{}' THEN
    RETURN;
  END IF;
  LOOP
    -- A session that logged in before its account was disabled may not be listed yet. Until it
    -- is, it holds this lock. One that takes the lock later finds its account without the role.
    starting := ARRAY(
      SELECT virtualtransaction FROM pg_locks
      WHERE locktype = 'object' AND classid = 'pg_database'::regclass AND mode = 'RowExclusiveLock'
        AND granted AND pid IS NOT NULL
        AND (starting IS NULL OR virtualtransaction = ANY (starting)));
    PERFORM pg_stat_clear_snapshot();
    remaining := ARRAY(SELECT pid FROM pg_stat_activity WHERE usesysid = ANY (older));
    PERFORM pg_terminate_backend(pid) FROM unnest(remaining) AS pid;
    EXIT WHEN remaining = '{}' AND starting = '{}';
    IF clock_timestamp() > give_up THEN
      RAISE USING ERRCODE = 'FE004',
        MESSAGE = 'after 30 s, a session of an older term has not ended, or a login has not finished',
        DETAIL = concat('Processes: ', remaining || ARRAY(
          SELECT DISTINCT pid FROM pg_locks WHERE virtualtransaction = ANY (starting))),
        HINT = 'Try again when they have ended.';
    END IF;
    PERFORM pg_sleep(0.002);
  END LOOP;
EXCEPTION WHEN insufficient_privilege THEN
  RAISE USING ERRCODE = 'FE004', DETAIL = SQLERRM,
    MESSAGE = concat('cannot end the processes ', remaining, ', which may be of an older term'),
    HINT = 'End them, or GRANT pg_signal_backend TO ' || quote_ident(current_user);
END $$;

CREATE OR REPLACE FUNCTION tenure_account.end_sessions(prefix text, below numeric) RETURNS void
LANGUAGE sql SET search_path = pg_catalog, pg_temp AS $$
  SELECT tenure_account.end_sessions_of(ARRAY(SELECT id FROM tenure_account.accounts(prefix) WHERE generation < below))
$$;

-- Copies each fence's names into the comment on unlock_table, which no lock on a table can hide.
CREATE OR REPLACE FUNCTION tenure_account.record_callers() RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  EXECUTE 'COMMENT ON FUNCTION tenure_account.unlock_table(text, bigint) IS ' || quote_nullable(
    (SELECT jsonb_agg(l) FROM (SELECT name, role, login FROM tenure_account.lease) l));
END $$;

-- Ends the sessions of the caller's older terms that lock the fence's table for more than reading, as a
-- role with pg_write_all_data can. It must not read that table.
CREATE OR REPLACE FUNCTION tenure_account.unlock_table(lease text, below bigint) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET client_min_messages = error AS $$
DECLARE
  lockers constant int[] := ARRAY(
    SELECT pid FROM pg_locks WHERE relation = 'tenure_account.lease'::regclass AND mode <> 'AccessShareLock');
BEGIN
  IF lockers <> '{}' THEN
    PERFORM pg_terminate_backend(s.pid)
    FROM jsonb_to_recordset(obj_description('tenure_account.unlock_table(text, bigint)'::regprocedure, 'pg_proc')::jsonb)
        AS l (name text, role name, login name),
      tenure_account.accounts(tenure_account.prefix(l.name, l.role)) a JOIN pg_stat_activity s ON s.usesysid = a.id
    WHERE l.name = lease AND l.login = session_user AND a.generation < below
      AND s.pid = ANY (lockers) AND s.datname = current_database() AND pg_has_role(a.id, 'USAGE');
  END IF;
EXCEPTION WHEN data_exception THEN  -- somebody has replaced the comment, so the caller waits for the lock
  NULL;
END $$;

CREATE OR REPLACE FUNCTION tenure_account.reassign(old name, heir name) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp SET client_min_messages = error AS $$
BEGIN
  EXECUTE 'REASSIGN OWNED BY ' || quote_ident(old) || ' TO ' || quote_ident(heir);
  EXECUTE 'DROP OWNED BY ' || quote_ident(old);
END $$;

-- An account that cannot be dropped stays disabled, and the next term tries again.
CREATE OR REPLACE FUNCTION tenure_account.drop_accounts(prefix text, below numeric, heir name)
RETURNS void LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp SET lock_timeout = '250ms' AS $$
DECLARE
  old name;
  details text;
BEGIN
  FOR old IN SELECT account FROM tenure_account.accounts(prefix) WHERE generation < below LOOP
    BEGIN
      IF EXISTS (SELECT FROM pg_shdepend WHERE refobjid = quote_ident(old)::regrole) THEN
        PERFORM tenure_account.reassign(old, heir);
      END IF;
      BEGIN
        EXECUTE 'DROP ROLE ' || quote_ident(old);
      EXCEPTION WHEN dependent_objects_still_exist THEN
        GET STACKED DIAGNOSTICS details = PG_EXCEPTION_DETAIL;
        RAISE WARNING USING MESSAGE = SQLERRM, DETAIL = details,
          HINT = 'The account is disabled. As a superuser, run REASSIGN OWNED and DROP OWNED for it.';
      END;
    EXCEPTION WHEN lock_not_available OR deadlock_detected OR insufficient_privilege
                OR undefined_object THEN
      RAISE WARNING USING MESSAGE = 'the account ' || old || ' is disabled, but was not dropped',
        DETAIL = SQLERRM;
    END;
  END LOOP;
END $$;
