-- Printed by tenure fence postgres. One statement, safe to repeat.
DO $tenure$
DECLARE
  given_leases text[] := ARRAY[E'billing']::text[];
  given_role text := E'billing_writer';
  given_login text := E'billing_job';
  callers_role text := current_setting('role');
  other text;
BEGIN

-- Serializes concurrent installations.
PERFORM pg_advisory_xact_lock(hashtextextended('tenure', 0));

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
    salt       uuid,             -- with the login's password, it gives the term's
    PRIMARY KEY (name, role),
    UNIQUE (name, login)
  );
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

-- Default privileges may have given others more than reading.
FOR other IN
  SELECT DISTINCT CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END
  FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace, aclexplode(relacl || nspacl)
  WHERE c.oid = 'tenure_account.lease'::regclass AND grantee <> c.relowner
LOOP
  EXECUTE 'REVOKE INSERT, UPDATE, DELETE, TRUNCATE, REFERENCES, TRIGGER '
          'ON tenure_account.lease FROM ' || other;
  EXECUTE 'REVOKE CREATE ON SCHEMA tenure_account FROM ' || other;
END LOOP;
GRANT USAGE ON SCHEMA tenure_account TO PUBLIC;
GRANT SELECT (name, role, login, namespace, generation, holder) ON tenure_account.lease TO PUBLIC;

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

-- Membership lets the owner end the account's sessions and reassign its objects.
CREATE OR REPLACE FUNCTION tenure_account.create_account(account text, role name) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  EXECUTE 'CREATE ROLE ' || quote_ident(account) || ' IN ROLE ' || quote_ident(role);
  IF NOT (SELECT rolsuper FROM pg_roles WHERE rolname = current_user) THEN
    EXECUTE 'GRANT ' || quote_ident(account) || ' TO CURRENT_USER';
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
  FOR old IN SELECT account FROM tenure_account.accounts(prefix) WHERE generation < below LOOP
    EXECUTE 'ALTER ROLE ' || quote_ident(old) || ' NOLOGIN PASSWORD NULL';
    CONTINUE WHEN to_regrole(quote_ident(role)) IS NULL;
    EXECUTE 'REVOKE ' || quote_ident(role) || ' FROM ' || quote_ident(old);
  END LOOP;
END $$;

-- Returns when no session of an older account is left. A signalled session can still commit.
CREATE OR REPLACE FUNCTION tenure_account.end_sessions(prefix text, below numeric) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp SET client_min_messages = error AS $$
DECLARE
  older oid[] := ARRAY(SELECT id FROM tenure_account.accounts(prefix) WHERE generation < below);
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

-- `tenure exec` calls these in this order, each in its own transaction. All are safe to repeat.

-- The caller's account for a term, or null if the lease has no such fence for the caller. The
-- caller is the standing account, or a term's account in a nested exec.
CREATE OR REPLACE FUNCTION tenure_account.account(lease text, generation bigint) RETURNS text
LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp AS $$
  SELECT tenure_account.prefix(l.name, l.role) || account.generation FROM tenure_account.lease l
  WHERE l.name = account.lease AND l.login = coalesce(
    (SELECT login FROM tenure_account.lease
     WHERE starts_with(session_user, tenure_account.prefix(name, role))),
    session_user)
$$;

CREATE OR REPLACE FUNCTION tenure_account.lock_current(lease text, generation bigint)
RETURNS tenure_account.lease LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  stored tenure_account.lease;
  newest numeric;
BEGIN
  SELECT * INTO stored FROM tenure_account.lease l
    WHERE l.name = lock_current.lease AND l.login = session_user FOR UPDATE;
  IF NOT FOUND THEN
    RAISE USING ERRCODE = 'FE005',
      MESSAGE = session_user || ' may not begin a term of ' || lease,
      HINT = 'Connect as the --login of `tenure fence postgres`.';
  END IF;
  -- After a restore of this database alone, the accounts are newer than the row.
  SELECT greatest(max(a.generation), stored.generation) INTO newest
    FROM tenure_account.accounts(tenure_account.prefix(lease, stored.role)) a;
  IF (generation >= newest AND generation > 0) IS NOT TRUE THEN
    RAISE USING ERRCODE = 'FE001',
      MESSAGE = concat('stale generation ', generation, ' of ', lease, '; the store has ', newest),
      HINT = 'Another holder has taken over. Stop working; do not retry. '
             'If every holder is stale, the cluster was restored or moved: set --min-generation. '
             'An --embedded sidecar also needs that after a restart.';
  END IF;
  RETURN stored;
END $$;

-- Returns the term's salt. The new account cannot log in yet.
CREATE OR REPLACE FUNCTION tenure_account.raise_generation(
  lease text, generation bigint, holder text, namespace text) RETURNS uuid
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  stored tenure_account.lease := tenure_account.lock_current(lease, generation);
  prefix text := tenure_account.prefix(lease, stored.role);
BEGIN
  IF nullif(namespace, '') <> stored.namespace THEN
    RAISE USING ERRCODE = 'FE007',
      MESSAGE = concat('the fence of ', lease, ' for ', stored.login, ' belongs to the namespace ',
                       stored.namespace, ', and this lease is in ', namespace),
      HINT = 'Give each namespace its own --role and --login. '
             'If the job has moved, run the SQL of `tenure fence postgres` again.';
  END IF;
  IF generation = stored.generation AND holder IS DISTINCT FROM stored.holder THEN
    RAISE USING ERRCODE = 'FE001',
      MESSAGE = concat('generation ', generation, ' of ', lease, ' belongs to ', stored.holder),
      HINT = 'Stop working. If the cluster was restored or moved, set --min-generation.';
  END IF;
  IF current_setting('synchronous_commit') = 'off' THEN
    PERFORM set_config('synchronous_commit', 'on', true);
  END IF;
  IF generation > stored.generation THEN
    stored.salt := gen_random_uuid();
  END IF;
  UPDATE tenure_account.lease l
    SET generation = raise_generation.generation, holder = raise_generation.holder,
        salt = stored.salt, namespace = coalesce(l.namespace, nullif(raise_generation.namespace, ''))
    WHERE (l.name, l.role) = (stored.name, stored.role);
  PERFORM tenure_account.disable_accounts(prefix, generation, stored.role);
  IF to_regrole(prefix || generation) IS NULL THEN
    PERFORM tenure_account.create_account(prefix || generation, stored.role);
  END IF;
  RETURN stored.salt;
END $$;

-- A term works as the role, so a prepared transaction does not tell which term it is from.
-- Those of other leases with the same role end by themselves.
CREATE OR REPLACE FUNCTION tenure_account.await_prepared(prefix text, role name) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  give_up timestamptz := clock_timestamp() + interval '2 s';
  names text[] := ARRAY(SELECT gid FROM pg_prepared_xacts
                        WHERE starts_with(owner, prefix) OR pg_has_role(role, owner, 'MEMBER'));
BEGIN
  WHILE names <> '{}' LOOP
    IF clock_timestamp() > give_up THEN
      RAISE USING ERRCODE = 'FE004',
        MESSAGE = 'an older term has the prepared transaction ' || quote_literal(names[1]),
        HINT = 'End it with COMMIT PREPARED or ROLLBACK PREPARED, and try again.';
    END IF;
    PERFORM pg_sleep(0.02);
    names := ARRAY(SELECT gid FROM pg_prepared_xacts WHERE gid = ANY (names));
  END LOOP;
END $$;

-- Ends the older terms, and only then lets this term's account log in.
CREATE OR REPLACE FUNCTION tenure_account.open_account(lease text, generation bigint, verifier text)
RETURNS void LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  stored tenure_account.lease := tenure_account.lock_current(lease, generation);
  prefix text := tenure_account.prefix(lease, stored.role);
BEGIN
  IF generation <> stored.generation OR NOT starts_with(verifier, 'SCRAM-SHA-256$') THEN
    RAISE invalid_parameter_value USING
      MESSAGE = 'expected the generation that was raised, and a SCRAM verifier';
  END IF;
  IF NOT (SELECT rolcanlogin FROM pg_roles WHERE rolname = prefix || generation) THEN
    PERFORM tenure_account.end_sessions(prefix, generation);
    PERFORM tenure_account.await_prepared(prefix, stored.role);
    PERFORM tenure_account.drop_accounts(prefix, generation, stored.role);
  END IF;
  EXECUTE 'ALTER ROLE ' || quote_ident(prefix || generation) || ' LOGIN PASSWORD ' ||
          quote_literal(verifier);
END $$;

-- How the caller can write without a term, or null.
CREATE OR REPLACE FUNCTION tenure_account.unfenced_write(lease text) RETURNS text
LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp AS $$
  SELECT CASE WHEN pg_has_role(session_user, l.role, 'MEMBER') THEN 'as ' || l.role ELSE (
    SELECT c.oid::regclass::text FROM pg_class c
    WHERE relkind IN ('r', 'p', 'v', 'f') AND relpersistence <> 't'
      AND relnamespace NOT IN ('pg_catalog'::regnamespace, 'information_schema'::regnamespace)
      AND (has_table_privilege(session_user, c.oid, 'DELETE, TRUNCATE')
           OR has_any_column_privilege(session_user, c.oid, 'INSERT, UPDATE'))
      AND (has_table_privilege(l.role, c.oid, 'DELETE, TRUNCATE')
           OR has_any_column_privilege(l.role, c.oid, 'INSERT, UPDATE'))
    LIMIT 1) END
  FROM tenure_account.lease l WHERE l.name = unfenced_write.lease AND l.login = session_user
$$;

-- For a term's account: its role's and its standing account's settings. The last of a name counts.
CREATE OR REPLACE FUNCTION tenure_account.inherited_settings() RETURNS TABLE (name text, value text)
LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp AS $$
  SELECT split_part(one, '=', 1), substr(one, strpos(one, '=') + 1)
  FROM tenure_account.lease l JOIN pg_roles r ON r.rolname IN (l.role, l.login)
    JOIN pg_db_role_setting s ON s.setrole = r.oid, unnest(setconfig) one
  WHERE starts_with(session_user, tenure_account.prefix(l.name, l.role))
    AND setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database()))
    AND split_part(one, '=', 1) NOT IN ('role', 'default_transaction_read_only')
  ORDER BY r.rolname = l.login, setdatabase
$$;

-- Lends the owner's privileges for a setting that the account may not store, such as a custom one.
CREATE OR REPLACE FUNCTION tenure_account.inherit_as_owner(setting text) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  one text;
BEGIN
  IF setting ~ '_preload_libraries$' THEN  -- a list, which would be stored as one item
    RAISE insufficient_privilege USING MESSAGE = 'libraries are not inherited';
  END IF;
  FOR one IN SELECT value FROM tenure_account.inherited_settings() WHERE name = setting LOOP
    EXECUTE 'ALTER ROLE ' || quote_ident(session_user) || ' SET ' || quote_ident(setting) || ' = ' ||
      quote_literal(one);
  END LOOP;
END $$;

-- The term's account calls this, because a SECURITY DEFINER function may not set `role`. Its
-- sessions then act as the role, which thus owns what they create. They also get the settings of
-- the role and of the standing account, such as search_path. This function has no SET clause,
-- which would undo that setting for the calling session.
CREATE OR REPLACE FUNCTION tenure_account.adopt_role() RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  fence record;
  setting record;
  path text;
BEGIN
  SELECT role, login INTO fence FROM tenure_account.lease
    WHERE starts_with(session_user, tenure_account.prefix(name, role));
  IF NOT FOUND THEN
    RAISE USING ERRCODE = 'FE005', MESSAGE = 'the term''s account was logged in as ' || session_user,
      HINT = 'A pooler must pass the client''s user on. In PgBouncer, remove user= from the database.';
  END IF;
  PERFORM pg_advisory_xact_lock(hashtextextended(session_user, 0));
  IF EXISTS (SELECT FROM pg_db_role_setting WHERE setrole = quote_ident(session_user)::regrole) THEN
    RETURN;
  END IF;
  EXECUTE 'ALTER ROLE SESSION_USER SET role = ' || quote_literal(fence.role);
  FOR setting IN SELECT * FROM tenure_account.inherited_settings() LOOP
    BEGIN
      PERFORM set_config(setting.name, setting.value, false);
      EXECUTE 'ALTER ROLE SESSION_USER SET ' || quote_ident(setting.name) || ' FROM CURRENT';
    EXCEPTION WHEN insufficient_privilege OR cant_change_runtime_param THEN
      BEGIN
        PERFORM tenure_account.inherit_as_owner(setting.name);
      EXCEPTION WHEN insufficient_privilege OR cant_change_runtime_param THEN
        RAISE WARNING USING DETAIL = SQLERRM,
          MESSAGE = 'the term''s account does not get the setting ' || setting.name,
          HINT = 'Run GRANT SET ON PARAMETER for the role, or put the setting into PGOPTIONS.';
      END;
    END;
  END LOOP;
  -- "$user" now means the role, and the program may expect the standing account's schema.
  IF to_regnamespace(quote_ident(fence.login)) IS NOT NULL THEN
    path := replace(current_setting('search_path'), '"$user"', quote_ident(fence.login) || ', "$user"');
    PERFORM set_config('search_path', path, false);
    ALTER ROLE SESSION_USER SET search_path FROM CURRENT;
  END IF;
  PERFORM set_config('role', fence.role, false);  -- a pooler may keep this connection
END $$;

-- The others run with their caller's privileges.
GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA tenure_account TO PUBLIC;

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
PERFORM set_config('role', callers_role, true);
END $tenure$;
