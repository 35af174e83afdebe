-- Printed by tenure fence postgres. One statement, safe to repeat.
--
-- Creates: the schema tenure_account, its table lease with one trigger, its materialized view secret, and
--   the functions in own_functions below. Each term creates a login role tenure_HASH_GENERATION, ends the
--   sessions of the previous one, and drops it. None of your tables is changed.
-- Runs with the first installer's rights: raise_generation, open_account, unlock_table, inherit_as_owner.
--   The first three act only for given_login, and the last only for a term's account.
-- Grants: to PUBLIC, USAGE on the schema, EXECUTE on the functions, and SELECT on lease.
--   To a term's account, given_role, and REPLICATION if that role has it.
--   To an installer who is no superuser, membership in that account.
DO $tenure$
DECLARE
  given_leases text[] := ARRAY[E'shop\x3Alock\x3Abilling']::text[];
  given_role text := E'billing_writer';
  given_login text := E'billing_job';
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
BEGIN

-- Serializes concurrent installations.
PERFORM pg_advisory_xact_lock(hashtextextended('tenure', 0));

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

-- An account's comment records its origin: "DATABASE-OID LEASE TIMELINE HISTORY". It survives a rename
-- of the database, does not fit a copy, and shows that a replica was promoted since.

CREATE OR REPLACE FUNCTION tenure_account.origin(lease text) RETURNS text
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  place constant text := concat((SELECT oid FROM pg_database WHERE datname = current_database()), ' ', lease, ' ');
BEGIN
  RETURN place || left(pg_walfile_name(pg_current_wal_lsn()), 8);
EXCEPTION WHEN OTHERS THEN  -- a managed service may withhold these functions
  RETURN place;
END $$;

-- The OIDs of a fence's accounts, which is all that the server shows of a dropped account's sessions:
-- {LOW, HIGH, OLDEST, ..., LATEST}. Accounts that are not listed lie from LOW to HIGH; both are 0 if
-- there are none. Null if the latest account has no record.
CREATE OR REPLACE FUNCTION tenure_account.history(fence tenure_account.lease) RETURNS bigint[]
LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp AS $$
  SELECT CASE WHEN fence.generation = 0 THEN '{0,0}'
    WHEN starts_with(recorded, substring(tenure_account.origin(fence.name) FROM '^.* '))
    THEN substring(recorded FROM ' ([{][0-9]{1,10}(,[0-9]{1,10}){2,}[}])$')::bigint[] END
  FROM shobj_description(to_regrole(tenure_account.prefix(fence.name, fence.role) || fence.generation), 'pg_authid') recorded
$$;

-- `fence`: its row before the account's term.
CREATE OR REPLACE FUNCTION tenure_account.record_origin(account text, fence tenure_account.lease) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  listed constant int := 100;
  own constant bigint := to_regrole(account)::oid;
  role constant bigint := to_regrole(quote_ident(fence.role))::oid;
  -- Unrecorded accounts were created between the role and this one, unless the OIDs have wrapped around.
  history bigint[] := coalesce(tenure_account.history(fence),
    CASE WHEN role < own THEN ARRAY[role, own] ELSE ARRAY[1, 4294967295] END) || own;
BEGIN
  IF cardinality(history) > 2 + listed THEN
    history := ARRAY[least(nullif(history[1], 0), history[3]), greatest(history[2], history[3])] || history[4:];
  END IF;
  EXECUTE concat('COMMENT ON ROLE ', quote_ident(account), ' IS ',
                 quote_literal(concat(tenure_account.origin(fence.name), ' ', history)));
END $$;

-- A term's salt ends with a checksum of its account's OID, which identifies the sessions of a dropped
-- account. In a restored table it fits no user. A new column would stop the table's subscribers.
CREATE OR REPLACE FUNCTION tenure_account.salt_for(account oid, salt uuid) RETURNS uuid
LANGUAGE sql STABLE STRICT SET search_path = pg_catalog, pg_temp AS $$
  SELECT (kept || left(encode(sha256(convert_to(
    ROW(kept, account, d.oid, 'tenure_account.lease'::regclass::oid)::text, 'UTF8')), 'hex'), 8))::uuid
  FROM pg_database d, left(salt::text, -8) kept WHERE datname = current_database()
$$;

-- Deals with the older terms that cannot be found by today's prefix.
CREATE OR REPLACE FUNCTION tenure_account.find_lost_terms(fence tenure_account.lease) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  last constant text := tenure_account.prefix(fence.name, fence.role) || fence.generation;
  origin constant text := tenure_account.origin(fence.name);
  salt constant uuid := tenure_account.toggle_mask(fence);
  renamed name;
  promoted boolean;
  history bigint[];
  known oid[];
  doubtful oid[];
BEGIN
  IF to_regrole(last) IS NULL THEN
    SELECT r.rolname INTO renamed FROM pg_roles r JOIN pg_auth_members m ON m.member = r.oid
    WHERE m.roleid = to_regrole(quote_ident(fence.role))
      AND r.rolname ~ concat('^tenure_[0-9a-f]{12}_', fence.generation, '$')
      AND starts_with(shobj_description(r.oid, 'pg_authid'), substring(origin FROM '^.* '));
    IF FOUND THEN
      EXECUTE concat('ALTER ROLE ', renamed, ' RENAME TO ', last);
    END IF;
  END IF;
  -- A session keeps its role after its account is dropped. On a former replica it can be of any past term.
  promoted := substring(origin FROM ' ([0-9A-F]{8})$') COLLATE "C" >
    substring(shobj_description(to_regrole(last), 'pg_authid') FROM '^[0-9]+ .+ ([0-9A-F]{8}) [{]');
  history := tenure_account.history(fence);
  SELECT array_agg(id) FILTER (WHERE ours),
    array_agg(id) FILTER (WHERE ours IS NOT TRUE AND promoted AND here AND id::bigint BETWEEN history[1] AND history[2])
  INTO known, doubtful FROM (
    SELECT usesysid AS id, datname = current_database() AS here,
      usesysid::bigint = ANY (history[3:]) OR tenure_account.salt_for(usesysid, salt) = salt AS ours
    FROM pg_stat_activity WHERE usesysid IS NOT NULL AND usename IS NULL) dropped;
  IF doubtful IS NOT NULL THEN
    RAISE WARNING USING MESSAGE = concat('ending the sessions of the dropped users ', doubtful,
      ', because this server was promoted and they may be of early terms');
  END IF;
  PERFORM tenure_account.end_sessions_of(coalesce(known || doubtful, '{}'));
END $$;

-- Everybody may read the table, because pg_dump must. But a salt is a term's only secret if the standing
-- account has no password, so the table has it masked by a key. The key is in a materialized view, which
-- pg_dump neither reads nor locks. A restore makes a new one.
DECLARE
  is_new constant boolean := to_regclass('tenure_account.secret') IS NULL;
BEGIN
  IF is_new THEN
    CREATE MATERIALIZED VIEW tenure_account.secret AS SELECT gen_random_uuid() AS key WITH NO DATA;
  END IF;
  IF NOT (SELECT relispopulated FROM pg_class WHERE oid = 'tenure_account.secret'::regclass) THEN
    REFRESH MATERIALIZED VIEW tenure_account.secret;
  END IF;

  -- Masks the row's salt, or unmasks a masked one. It needs the owner's privileges.
  CREATE OR REPLACE FUNCTION tenure_account.toggle_mask(fence tenure_account.lease) RETURNS uuid
  LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp AS $$
    SELECT string_agg(lpad(to_hex(get_byte(uuid_send(fence.salt), i) # get_byte(mask, i)), 2, '0'), '' ORDER BY i)::uuid
    FROM tenure_account.secret, generate_series(0, 15) i,
      sha256(convert_to(ROW(key, fence.name, fence.role, fence.generation)::text, 'UTF8')) mask
  $$;

  -- Up to version 0.5.0, a salt was stored as it is. Its checksum shows that, also after a downgrade.
  UPDATE tenure_account.lease l SET salt = tenure_account.toggle_mask(l) WHERE is_new
    OR salt = tenure_account.salt_for(to_regrole(tenure_account.prefix(name, role) || generation), salt);
END;

-- Default privileges may have given others more.
FOR other IN
  SELECT DISTINCT CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END
  FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace, aclexplode(relacl || nspacl)
  WHERE c.oid IN ('tenure_account.lease'::regclass, 'tenure_account.secret'::regclass) AND grantee <> c.relowner
LOOP
  EXECUTE concat('REVOKE ALL ON tenure_account.lease, tenure_account.secret FROM ', other, ' CASCADE');
  EXECUTE 'REVOKE CREATE ON SCHEMA tenure_account FROM ' || other;
END LOOP;
GRANT USAGE ON SCHEMA tenure_account TO PUBLIC;
GRANT SELECT ON tenure_account.lease TO PUBLIC;

-- `stops`: a new installation fails.
CREATE OR REPLACE FUNCTION tenure_account.problems(lease text, standing name)
RETURNS TABLE (kind text, problem text, remedy text, stops boolean)
LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp SET jit = off AS $$
SELECT risks.* FROM (SELECT quote_ident(login)::regrole AS job, quote_ident(role)::regrole AS writer
                     FROM tenure_account.lease WHERE name = $1 AND login = $2) fence, LATERAL (
-- Setups in which a term would miss rows or write to other tables without an error, or an older one could write.
SELECT 'row-security', *, true FROM (
  WITH secured AS (
    SELECT c.oid::regclass AS name, writer = ANY (exempt) AS role_exempt, job = ANY (exempt) AS login_exempt
    FROM pg_class c, LATERAL (SELECT ARRAY(SELECT oid FROM pg_roles r WHERE oid IN (writer, job) AND (
      rolsuper OR rolbypassrls OR (pg_has_role(r.oid, relowner, 'USAGE') AND NOT relforcerowsecurity)))) e (exempt)
    WHERE c.relrowsecurity AND has_any_column_privilege(writer, c.oid, 'SELECT, INSERT, UPDATE')),
  policies AS (
    SELECT s.*, concat(quote_ident(polname), ' ON ', s.name) AS policy, polroles,
      concat(pg_get_expr(polqual, polrelid), ' ', pg_get_expr(polwithcheck, polrelid)) AS rule,
      EXISTS (SELECT FROM unnest(polroles) r WHERE pg_has_role(writer, nullif(r, 0), 'USAGE')) AS for_role,
      EXISTS (SELECT FROM unnest(polroles) r WHERE pg_has_role(job, nullif(r, 0), 'USAGE')) AS for_login
    FROM secured s JOIN pg_policy ON polrelid = s.name)
  SELECT concat(job, ' bypasses the row security of ', name, ', and ', writer, ' does not'),
    concat('Make ', writer, ' the owner of the table, or give it BYPASSRLS')
  FROM secured WHERE login_exempt AND NOT role_exempt
  UNION ALL
  SELECT concat('the policy ', policy, ' applies to ', job, ', but not to ', writer),
    CASE WHEN for_role THEN concat('ALTER TABLE ', name, ' FORCE ROW LEVEL SECURITY; ALTER ROLE ', writer,
                                   ' NOBYPASSRLS')
    ELSE concat('ALTER POLICY ', policy, ' TO ', array_to_string(polroles::regrole[] || writer, ', ')) END
  FROM policies WHERE for_login AND NOT login_exempt AND (role_exempt OR NOT for_role)
  UNION ALL
  -- A policy for the role shows that somebody has considered the role's name.
  SELECT concat('the policy ', policy, ' depends on the name of the user, which differs in a term'),
    concat('Add a policy TO ', writer, ' alone that admits the job''s rows without SESSION_USER')
  FROM policies p WHERE NOT role_exempt AND (for_role OR polroles = '{0}')
    AND rule ~ '\m(SESSION_USER|CURRENT_USER|CURRENT_ROLE|USER)\M'
    AND NOT EXISTS (SELECT FROM policies o WHERE o.name = p.name AND o.polroles = ARRAY[writer::oid]
                    AND o.rule !~ 'SESSION_USER')) hidden
UNION ALL  -- The search path skips a schema that may not be used.
SELECT 'search-path', concat(job, ' may use the schema ', nspname, ', and ', writer, ' may not'),
  concat('GRANT USAGE ON SCHEMA ', quote_ident(nspname), ' TO ', writer), true
FROM pg_namespace WHERE nspname !~ '^pg_' AND has_schema_privilege(job, oid, 'USAGE') > has_schema_privilege(writer, oid, 'USAGE')
UNION ALL  -- A term takes this database's settings into the others in which the role has privileges.
SELECT 'settings', concat('in the database ', datname, ', a term would not have the ', name, ' of ', job),
  concat('Move the setting to ALTER DATABASE, or set one value for ', job, ' in all databases. Or give each database its own role'), true
FROM (
  WITH effective AS (
    SELECT DISTINCT ON (datname, name) datname, name, one
    FROM pg_database d JOIN pg_db_role_setting ON setdatabase IN (0, d.oid),
      unnest(setconfig) one, split_part(one, '=', 1) name
    WHERE setrole = job AND name NOT IN ('role', 'default_transaction_read_only')
    ORDER BY datname, name, setdatabase DESC)
  SELECT DISTINCT e.name, d.datname FROM pg_database d JOIN effective e ON e.datname IN (d.datname, current_database())
  WHERE d.datname <> current_database() AND NOT datistemplate AND has_database_privilege(writer, d.oid, 'CONNECT')
    AND EXISTS (SELECT FROM pg_shdepend WHERE dbid = d.oid AND pg_has_role(writer, refobjid, 'USAGE'))
  GROUP BY d.datname, e.name, e.one HAVING count(*) = 1 ORDER BY 2, 1 LIMIT 10) differing
UNION ALL  -- A logical connection has a database. Not every user sees the state, so backup tools are known by name.
SELECT 'replicas', 'a term''s connection to a replica can write from its promotion until the next term',
  'Make sure that the job connects to replicas only as the standing account', false
WHERE EXISTS (SELECT FROM pg_stat_replication r JOIN pg_stat_activity a USING (pid)
  WHERE a.datid IS NULL AND coalesce(r.state, '') NOT IN ('startup', 'backup')
    AND r.application_name NOT IN ('pg_basebackup', 'pg_receivewal'))
  OR EXISTS (SELECT FROM pg_replication_slots WHERE slot_type = 'physical' AND NOT active)
UNION ALL
SELECT 'replicas', concat('the publication ', pubname, ' includes tenure_account.lease, and a subscriber without that table stops'),
  'Create the table, empty, on each subscriber', false
FROM pg_publication WHERE puballtables
) risks
$$;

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
PERFORM set_config('role', callers_role, true);
END $tenure$;
