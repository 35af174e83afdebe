-- `tenure exec` calls these in this order, each in its own transaction. All are safe to repeat.

-- The caller's account for a term, or null if the lease has no such fence for the caller. The
-- caller is the standing account, or a term's account in a nested exec.
CREATE OR REPLACE FUNCTION tenure_account.account(lease text, generation bigint) RETURNS text
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  PERFORM tenure_account.unlock_table(lease, generation);
  RETURN (SELECT tenure_account.prefix(l.name, l.role) || account.generation FROM tenure_account.lease l
    WHERE l.name = account.lease AND l.login = coalesce(
      (SELECT login FROM tenure_account.lease
       WHERE starts_with(session_user, tenure_account.prefix(name, role))),
      session_user));
END $$;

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
             'If every holder is stale, the cluster was restored or moved: set --min-generation, '
             'or for a key or shard --generation-offset. '
             'In a copy of another database, remove the fence and install it again.';
  END IF;
  RETURN stored;
END $$;

-- The settings of a role and of a standing account. The last of a name counts.
CREATE OR REPLACE FUNCTION tenure_account.settings_of(role name, login name)
RETURNS TABLE (name text, value text) LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp AS $$
  SELECT split_part(one, '=', 1), substr(one, strpos(one, '=') + 1)
  FROM pg_roles r JOIN pg_db_role_setting s ON s.setrole = r.oid, unnest(setconfig) one
  WHERE r.rolname IN (role, login)
    AND setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database()))
    AND split_part(one, '=', 1) NOT IN ('role', 'default_transaction_read_only')
  ORDER BY r.rolname = login, setdatabase
$$;

-- A pooler remembers these from an account's first login, so they cannot wait for adopt_role.
CREATE OR REPLACE FUNCTION tenure_account.store_reported_settings(account text, role name, login name)
RETURNS void LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  setting record;
BEGIN
  FOR setting IN SELECT * FROM tenure_account.settings_of(role, login) WHERE lower(name) IN (
    'client_encoding', 'datestyle', 'intervalstyle', 'search_path', 'standard_conforming_strings', 'timezone')
  LOOP
    EXECUTE concat('ALTER ROLE ', quote_ident(account), ' SET ', setting.name, ' = ', coalesce(
      (SELECT string_agg(quote_literal(coalesce(replace(item[2], '""', '"'), lower(item[1]))), ', ')
       FROM regexp_matches(setting.value, '("(([^"]|"")*)"|[^", ]+)', 'g') item
       WHERE setting.name = 'search_path'),
      quote_literal(setting.value)));
  END LOOP;
END $$;

-- Returns the term's salt. The new account cannot log in yet.
CREATE OR REPLACE FUNCTION tenure_account.raise_generation(
  lease text, generation bigint, holder text, namespace text) RETURNS uuid
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  stored tenure_account.lease := tenure_account.lock_current(lease, generation);
  prefix text := tenure_account.prefix(lease, stored.role);
  plain uuid := tenure_account.toggle_mask(stored);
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
      HINT = 'Stop working. If the cluster was restored or moved, set --min-generation, or for a key --generation-offset.';
  END IF;
  IF current_setting('synchronous_commit') = 'off' THEN
    PERFORM set_config('synchronous_commit', 'on', true);
  END IF;
  PERFORM tenure_account.find_lost_terms(stored);
  IF generation > stored.generation THEN
    plain := gen_random_uuid();
  END IF;
  PERFORM tenure_account.disable_accounts(prefix, generation, stored.role);
  IF to_regrole(prefix || generation) IS NULL THEN
    PERFORM tenure_account.create_account(prefix || generation, stored.role);
    PERFORM tenure_account.record_origin(prefix || generation, stored);
    PERFORM tenure_account.store_reported_settings(prefix || generation, stored.role, stored.login);
    plain := tenure_account.salt_for(to_regrole(prefix || generation), plain);
  END IF;
  stored.generation := generation;
  stored.salt := plain;
  UPDATE tenure_account.lease l
    SET generation = raise_generation.generation, holder = raise_generation.holder,
        salt = tenure_account.toggle_mask(stored),
        namespace = coalesce(l.namespace, nullif(raise_generation.namespace, ''))
    WHERE (l.name, l.role) = (stored.name, stored.role);
  RETURN plain;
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

-- A takeover interrupts CREATE INDEX CONCURRENTLY. IF NOT EXISTS then skips the index, which enforces nothing.
CREATE OR REPLACE FUNCTION tenure_account.invalid_indexes(role name)
RETURNS TABLE (problem text, remedy text) LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp AS $$
  SELECT concat('the index ', c.oid::regclass, ' is invalid, as after an interrupted CREATE INDEX CONCURRENTLY'),
    concat('Unless it is still being built, run REINDEX INDEX CONCURRENTLY ', c.oid::regclass)
  FROM pg_index JOIN pg_class c ON c.oid = indexrelid
  WHERE NOT indisvalid AND relkind = 'i' AND pg_has_role(role, relowner, 'MEMBER') ORDER BY c.oid LIMIT 10
$$;

-- Ends the older terms, and only then lets this term's account log in.
CREATE OR REPLACE FUNCTION tenure_account.open_account(lease text, generation bigint, verifier text)
RETURNS void LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  stored tenure_account.lease := tenure_account.lock_current(lease, generation);
  prefix text := tenure_account.prefix(lease, stored.role);
  found_index record;
BEGIN
  IF generation <> stored.generation OR NOT starts_with(verifier, 'SCRAM-SHA-256$') THEN
    RAISE invalid_parameter_value USING
      MESSAGE = 'expected the generation that was raised, and a SCRAM verifier';
  END IF;
  IF NOT (SELECT rolcanlogin FROM pg_roles WHERE rolname = prefix || generation) THEN
    PERFORM tenure_account.end_sessions(prefix, generation);
    PERFORM tenure_account.await_prepared(prefix, stored.role);
    PERFORM tenure_account.drop_accounts(prefix, generation, stored.role);
    FOR found_index IN SELECT * FROM tenure_account.invalid_indexes(stored.role) LOOP
      RAISE WARNING USING MESSAGE = found_index.problem, HINT = found_index.remedy;
    END LOOP;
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

-- The settings that the calling term's account gets.
CREATE OR REPLACE FUNCTION tenure_account.inherited_settings() RETURNS TABLE (name text, value text)
LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp AS $$
  SELECT s.* FROM tenure_account.lease l, tenure_account.settings_of(l.role, l.login) s
  WHERE starts_with(session_user, tenure_account.prefix(l.name, l.role))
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
  IF EXISTS (SELECT FROM pg_db_role_setting WHERE setrole = quote_ident(session_user)::regrole
             AND 'role=' || fence.role = ANY (setconfig)) THEN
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

-- Those without SECURITY DEFINER run with their caller's privileges.
EXECUTE (SELECT concat('GRANT EXECUTE ON FUNCTION ', string_agg(to_regprocedure('tenure_account.' || one)::text, ', '), ' TO PUBLIC')
         FROM unnest(own_functions) one);
