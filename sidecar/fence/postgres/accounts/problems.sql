-- What makes a term differ from its standing account, or lets an older one write. The installation
-- and `tenure exec --test-fence` both report these. A kind is the name of a check of that test.

CREATE OR REPLACE FUNCTION tenure_account.bypasses(role oid, secured oid) RETURNS boolean
LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp AS $$
  SELECT rolsuper OR rolbypassrls OR (pg_has_role(role, relowner, 'USAGE') AND NOT relforcerowsecurity)
  FROM pg_roles r, pg_class c WHERE r.oid = role AND c.oid = secured
$$;

CREATE OR REPLACE FUNCTION tenure_account.row_security_problems(role regrole, login regrole)
RETURNS TABLE (problem text, remedy text) LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp AS $$
  WITH secured AS (
    SELECT c.oid::regclass AS name,
      tenure_account.bypasses(role, c.oid) AS role_exempt, tenure_account.bypasses(login, c.oid) AS login_exempt
    FROM pg_class c WHERE c.relrowsecurity AND has_any_column_privilege(role, c.oid, 'SELECT, INSERT, UPDATE')),
  policies AS (
    SELECT s.*, concat(quote_ident(polname), ' ON ', s.name) AS policy, polroles,
      concat(pg_get_expr(polqual, polrelid), ' ', pg_get_expr(polwithcheck, polrelid)) AS rule,
      EXISTS (SELECT FROM unnest(polroles) r WHERE pg_has_role(role, nullif(r, 0), 'USAGE')) AS for_role,
      EXISTS (SELECT FROM unnest(polroles) r WHERE pg_has_role(login, nullif(r, 0), 'USAGE')) AS for_login
    FROM secured s JOIN pg_policy ON polrelid = s.name)
  SELECT concat(login, ' bypasses the row security of ', name, ', and ', role, ' does not'),
    concat('Make ', role, ' the owner of the table, or give it BYPASSRLS')
  FROM secured WHERE login_exempt AND NOT role_exempt
  UNION ALL
  SELECT concat('the policy ', policy, ' applies to ', login, ', but not to ', role),
    CASE WHEN for_role THEN concat('ALTER TABLE ', name, ' FORCE ROW LEVEL SECURITY; ALTER ROLE ', role,
                                   ' NOBYPASSRLS')
    ELSE concat('ALTER POLICY ', policy, ' TO ', array_to_string(polroles::regrole[] || role, ', ')) END
  FROM policies WHERE for_login AND NOT login_exempt AND (role_exempt OR NOT for_role)
  UNION ALL
  -- A policy for the role shows that somebody has considered the role's name.
  SELECT concat('the policy ', policy, ' depends on the name of the user, which differs in a term'),
    concat('Add a policy TO ', role, ' alone that admits the job''s rows without SESSION_USER')
  FROM policies p WHERE NOT role_exempt AND (for_role OR polroles = '{0}')
    AND rule ~ '\m(SESSION_USER|CURRENT_USER|CURRENT_ROLE|USER)\M'
    AND NOT EXISTS (SELECT FROM policies o WHERE o.name = p.name AND o.polroles = ARRAY[role::oid]
                    AND o.rule !~ 'SESSION_USER')
$$;

-- What the standing account may do beyond tables and routines, and the role may not.
CREATE OR REPLACE FUNCTION tenure_account.missing_privileges(role regrole, login regrole)
RETURNS TABLE (problem text, remedy text) LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp AS $$
  SELECT concat(login, ' has ', attribute, ', and ', role, ' does not'),
    concat('ALTER ROLE ', role, ' ', attribute, '. If the job does not need it, remove it from ', login)
  FROM pg_roles j, pg_roles w, LATERAL (VALUES ('CREATEDB', j.rolcreatedb > w.rolcreatedb),
    ('CREATEROLE', j.rolcreaterole > w.rolcreaterole), ('REPLICATION', j.rolreplication > w.rolreplication)) a (attribute, missing)
  WHERE j.oid = login AND w.oid = role AND missing
  UNION ALL
  SELECT concat('the installer cannot give REPLICATION to the terms of ', role),
    'Install as a superuser, or from PostgreSQL 16 give the installer REPLICATION'
  FROM pg_roles WHERE oid = login AND rolreplication AND NOT tenure_account.may_give_replication()
  UNION ALL
  SELECT DISTINCT concat(login, ' is a member of ', roleid::regrole, ', and ', role, ' is not'),
    concat('GRANT ', roleid::regrole, ' TO ', role, '. If the job does not need it, revoke it from ', login)
  FROM pg_auth_members WHERE member = login
    AND NOT pg_has_role(role, roleid, 'MEMBER') AND NOT pg_has_role(roleid, role, 'MEMBER')
  UNION ALL
  SELECT concat(login, ' has ', one, ' on ', place, ', and ', role, ' does not'), concat('GRANT ', one, ' ON ', place, ' TO ', role)
  FROM (SELECT one, 'DATABASE ' || quote_ident(current_database()) FROM unnest('{CREATE, TEMPORARY}'::text[]) one
        WHERE has_database_privilege(login, current_database(), one) > has_database_privilege(role, current_database(), one)
        UNION ALL SELECT 'CREATE', 'SCHEMA ' || quote_ident(nspname) FROM pg_namespace
        WHERE nspname !~ '^pg_' AND has_schema_privilege(login, oid, 'CREATE') > has_schema_privilege(role, oid, 'CREATE')
        LIMIT 10) missing (one, place)
$$;

-- The same for the remaining kinds of object that have privileges. Not every version has each catalog.
CREATE OR REPLACE FUNCTION tenure_account.missing_grants(role regrole, login regrole)
RETURNS SETOF text LANGUAGE plpgsql STABLE SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  kind record;
BEGIN
  FOR kind IN SELECT * FROM (VALUES ('TYPE', 'pg_type', 'typacl'), ('LANGUAGE', 'pg_language', 'lanacl'),
    ('FOREIGN SERVER', 'pg_foreign_server', 'srvacl'), ('FOREIGN DATA WRAPPER', 'pg_foreign_data_wrapper', 'fdwacl'),
    ('LARGE OBJECT', 'pg_largeobject_metadata', 'lomacl'), ('TABLESPACE', 'pg_tablespace', 'spcacl'),
    ('PARAMETER', 'pg_parameter_acl', 'paracl')) kinds (word, source, acl)
    WHERE has_table_privilege(to_regclass(source), 'SELECT')
  LOOP
    RETURN QUERY EXECUTE concat($query$
      SELECT concat(j.privilege_type, ' ON ', $3, ' ', (pg_identify_object(classid, objid, 0)).identity)
      FROM (SELECT oid, $query$, kind.acl, ' AS acl FROM ', kind.source, $query$) o
        JOIN pg_shdepend ON (classid, objid, refobjid) = ($4, o.oid, $2), aclexplode(acl) j
      WHERE j.grantee = $2 AND NOT EXISTS (SELECT FROM aclexplode(acl) w WHERE w.privilege_type = j.privilege_type
        AND pg_has_role($1, nullif(w.grantee, 0), 'USAGE') IS NOT FALSE) LIMIT 10$query$)
    USING role::oid, login::oid, kind.word, replace(kind.source, '_metadata', '')::regclass::oid;
  END LOOP;
END $$;

-- Default privileges that the standing account gets on what others create, such as a migration's new tables.
CREATE OR REPLACE FUNCTION tenure_account.future_problems(role regrole, login regrole)
RETURNS TABLE (kind text, problem text, remedy text) LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp AS $$
  WITH defaults AS (
    SELECT defaclrole::regrole AS creator, defaclnamespace AS place, objects, nullif(grantee, 0) AS grantee, privilege_type AS one,
      concat('ALTER DEFAULT PRIVILEGES FOR ROLE ', defaclrole::regrole,
             ' IN SCHEMA ' || nullif(defaclnamespace, 0)::regnamespace) AS command
    FROM pg_default_acl d JOIN (VALUES ('r', 'tables'), ('S', 'sequences'), ('n', 'schemas'), ('f', 'functions'), ('T', 'types'))
      t (letter, objects) ON letter = defaclobjtype::text, aclexplode(defaclacl)
    -- Without an entry for all schemas, PUBLIC may use new functions and types.
    WHERE defaclrole <> login AND (letter NOT IN ('f', 'T') OR EXISTS (SELECT FROM pg_default_acl o
      WHERE (o.defaclrole, o.defaclobjtype, o.defaclnamespace) = (d.defaclrole, d.defaclobjtype, 0)))),
  standing AS (
    SELECT * FROM defaults WHERE pg_has_role(login, grantee, 'USAGE') IS NOT FALSE
      AND has_schema_privilege(login, nullif(place, 0), 'USAGE') IS NOT FALSE),
  writes AS (
    SELECT command, creator, grantee, string_agg(DISTINCT one, ', ') || ' ON TABLES' AS what FROM standing
    WHERE objects = 'tables' AND one IN ('INSERT', 'UPDATE', 'DELETE', 'TRUNCATE') GROUP BY command, creator, grantee)
  SELECT 'privileges', concat(login, ' gets privileges on the new ', objects, ' of ', creator, ' that ', role, ' lacks'),
    concat('As ', creator, ': ', command, ' GRANT ', string_agg(DISTINCT one, ', '), ' ON ', upper(objects), ' TO ', role)
  FROM standing j WHERE one NOT IN ('REFERENCES', 'TRIGGER', 'MAINTAIN') AND NOT pg_has_role(role, creator, 'USAGE')
    AND (one = 'SELECT' AND pg_has_role(role, to_regrole('pg_read_all_data'), 'USAGE')) IS NOT TRUE
    AND NOT EXISTS (SELECT FROM defaults w WHERE (w.creator, w.objects, w.one) = (j.creator, j.objects, j.one)
      AND w.place IN (0, j.place) AND pg_has_role(role, w.grantee, 'USAGE') IS NOT FALSE)
  GROUP BY command, creator, objects
  UNION ALL
  SELECT 'standing-account', concat(login, ' can write the new tables of ', creator, ' without a term'), CASE
    WHEN grantee <> login THEN concat('End its membership, as with REVOKE ', grantee::regrole, ' FROM ', login)
    WHEN grantee = login THEN concat('As ', creator, ': ', command, ' REVOKE ', what, ' FROM ', login)
    ELSE concat('As ', creator, ': ', command, ' GRANT ', what, ' TO ', role, '; ', command, ' REVOKE ', what,
                ' FROM PUBLIC. Grant the same to your other writers') END
  FROM writes
$$;

-- A term takes this database's settings into every database. The job is taken to use those in
-- which the role has objects or privileges.
CREATE OR REPLACE FUNCTION tenure_account.differing_settings(role regrole, login regrole)
RETURNS TABLE (setting text, other name) LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp AS $$
  WITH effective AS (
    SELECT DISTINCT ON (datname, name) datname, name, one
    FROM pg_database d JOIN pg_db_role_setting ON setdatabase IN (0, d.oid),
      unnest(setconfig) one, split_part(one, '=', 1) name
    WHERE setrole = login AND name NOT IN ('role', 'default_transaction_read_only')
    ORDER BY datname, name, setdatabase DESC)
  SELECT DISTINCT e.name, d.datname FROM pg_database d JOIN effective e ON e.datname IN (d.datname, current_database())
  WHERE d.datname <> current_database() AND NOT datistemplate AND has_database_privilege(role, d.oid, 'CONNECT')
    AND EXISTS (SELECT FROM pg_shdepend WHERE dbid = d.oid AND pg_has_role(role, refobjid, 'USAGE'))
  GROUP BY d.datname, e.name, e.one HAVING count(*) = 1 ORDER BY 2, 1 LIMIT 10
$$;

-- A takeover interrupts CREATE INDEX CONCURRENTLY. IF NOT EXISTS then skips the index, which enforces nothing.
CREATE OR REPLACE FUNCTION tenure_account.invalid_indexes(role name)
RETURNS TABLE (problem text, remedy text) LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp AS $$
  SELECT concat('the index ', c.oid::regclass, ' is invalid, as after an interrupted CREATE INDEX CONCURRENTLY'),
    concat('Unless it is still being built, run REINDEX INDEX CONCURRENTLY ', c.oid::regclass)
  FROM pg_index JOIN pg_class c ON c.oid = indexrelid
  WHERE NOT indisvalid AND relkind = 'i' AND pg_has_role(role, relowner, 'MEMBER') ORDER BY c.oid LIMIT 10
$$;

-- The job may run pg_dump, as Rails does. If it may not read some table of the user's, it could not before.
CREATE OR REPLACE FUNCTION tenure_account.stops_dump(role oid) RETURNS boolean
LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp AS $$
  SELECT ARRAY['tenure_account.lease'::regclass::oid] = ARRAY(
    SELECT oid FROM pg_class WHERE relkind IN ('r', 'p') AND NOT has_table_privilege(role, oid, 'SELECT')
      AND relnamespace::regnamespace::text !~ '^(pg_|information_schema$)')
$$;

-- Whether a physical replica is connected. A logical connection has a database. Only privileged users
-- see the state, so the server's backup tools are known by their names.
CREATE OR REPLACE FUNCTION tenure_account.has_replica() RETURNS boolean
LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp AS $$
  SELECT EXISTS (SELECT FROM pg_stat_replication r JOIN pg_stat_activity a USING (pid)
    WHERE a.datid IS NULL AND coalesce(r.state, '') NOT IN ('startup', 'backup')
      AND r.application_name NOT IN ('pg_basebackup', 'pg_receivewal'))
$$;

-- `stops`: the job would go wrong without an error, so a new installation fails.
CREATE OR REPLACE FUNCTION tenure_account.problems(lease text, standing name)
RETURNS TABLE (kind text, problem text, remedy text, stops boolean)
LANGUAGE plpgsql STABLE SET search_path = pg_catalog, pg_temp SET jit = off AS $$
DECLARE
  job constant regrole := quote_ident(standing);
  writer constant regrole :=
    (SELECT quote_ident(role) FROM tenure_account.lease l WHERE l.name = problems.lease AND login = standing);
BEGIN
  RETURN QUERY SELECT 'row-security', p.*, true FROM tenure_account.row_security_problems(writer, job) p;

  RETURN QUERY
  WITH defaults AS (
    SELECT defaclrole AS creator, defaclnamespace AS place, defaclobjtype AS type, grantee, privilege_type
    FROM pg_default_acl, aclexplode(defaclacl) WHERE grantee NOT IN (job, writer))
  SELECT DISTINCT 'privileges', concat('the default privileges of ', job, ' do not apply to what ', writer,
    ' creates'), concat('Repeat the default privileges with ALTER DEFAULT PRIVILEGES FOR ROLE ', writer), true
  FROM (SELECT place, type, grantee, privilege_type FROM defaults WHERE creator = job
        EXCEPT SELECT place, type, grantee, privilege_type FROM defaults WHERE creator = writer) missing;

  RETURN QUERY SELECT DISTINCT 'privileges', concat('PUBLIC may use the new ', objects, ' of ', writer, ', but not those of ', job),
    concat('ALTER DEFAULT PRIVILEGES FOR ROLE ', writer, ' REVOKE ALL ON ', upper(objects), ' FROM PUBLIC'), false
  FROM pg_default_acl JOIN (VALUES ('f', 'functions'), ('T', 'types')) t (letter, objects) ON letter = defaclobjtype::text
  WHERE defaclnamespace = 0 AND defaclrole IN (job, writer) AND 0 NOT IN (SELECT grantee FROM aclexplode(defaclacl))
  GROUP BY objects HAVING every(defaclrole <> writer);

  RETURN QUERY SELECT DISTINCT 'row-security',
    concat(writer, ' bypasses the row security of ', c.oid::regclass, ', and ', job, ' does not'),
    concat('ALTER TABLE ', c.oid::regclass, ' FORCE ROW LEVEL SECURITY; ALTER ROLE ', writer,
           ' NOBYPASSRLS. If the job needs all rows, revoke the table from ', job), false
  FROM pg_class c JOIN pg_policy ON polrelid = c.oid
  WHERE relrowsecurity AND polroles = '{0}' AND tenure_account.bypasses(writer, c.oid) > tenure_account.bypasses(job, c.oid)
    AND (has_any_column_privilege(job, c.oid, 'SELECT, INSERT, UPDATE') OR has_table_privilege(job, c.oid, 'DELETE'));

  -- The search path skips a schema that may not be used.
  RETURN QUERY SELECT 'search-path', concat(job, ' may use the schema ', nspname, ', and ', writer, ' may not'),
    concat('GRANT USAGE ON SCHEMA ', quote_ident(nspname), ' TO ', writer), true
  FROM pg_namespace WHERE nspname !~ '^pg_'
    AND has_schema_privilege(job, oid, 'USAGE') AND NOT has_schema_privilege(writer, oid, 'USAGE');

  RETURN QUERY SELECT 'privileges', concat(job, ' has privileges on ', oid::regclass, ' that ', writer, ' lacks'),
    concat('GRANT ', string_agg(one, ', '), ' ON ', oid::regclass, ' TO ', writer), false
  FROM pg_class, unnest(CASE relkind WHEN 'S' THEN '{USAGE, SELECT, UPDATE}' ELSE '{SELECT, INSERT, UPDATE, DELETE, TRUNCATE}'::text[] END) one
  WHERE relkind IN ('r', 'p', 'v', 'm', 'f', 'S') AND relnamespace::regnamespace::text !~ '^(pg_|information_schema$)'
    AND CASE relkind WHEN 'S' THEN has_sequence_privilege(job, oid, one) > has_sequence_privilege(writer, oid, one)
        ELSE has_table_privilege(job, oid, one) > has_table_privilege(writer, oid, one) END
  GROUP BY oid ORDER BY oid LIMIT 10;

  RETURN QUERY SELECT 'privileges', concat(job, ' has privileges on columns of ', attrelid::regclass, ' that ', writer, ' lacks'),
    concat('GRANT ', string_agg(concat(one, ' (', quote_ident(attname), ')'), ', '), ' ON ', attrelid::regclass, ' TO ', writer), false
  FROM pg_attribute, unnest('{SELECT, INSERT, UPDATE}'::text[]) one
  WHERE attacl IS NOT NULL AND has_column_privilege(job, attrelid, attnum, one) > has_column_privilege(writer, attrelid, attnum, one)
  GROUP BY attrelid ORDER BY attrelid LIMIT 10;

  RETURN QUERY SELECT 'privileges', concat(job, ' may call ', oid::regprocedure, ', and ', writer, ' may not'),
    concat('GRANT EXECUTE ON ROUTINE ', oid::regprocedure, ' TO ', writer), false
  FROM pg_proc WHERE proacl IS NOT NULL
    AND has_function_privilege(job, oid, 'EXECUTE') > has_function_privilege(writer, oid, 'EXECUTE')
  ORDER BY oid LIMIT 10;

  RETURN QUERY SELECT 'privileges', p.*, false FROM tenure_account.missing_privileges(writer, job) p;

  RETURN QUERY SELECT p.*, false FROM tenure_account.future_problems(writer, job) p;

  RETURN QUERY SELECT DISTINCT 'privileges', concat(job, ' has ', one, ', and ', writer, ' does not'),
    concat('GRANT ', one, ' TO ', writer), false FROM tenure_account.missing_grants(writer, job) one;

  RETURN QUERY SELECT 'standing-account', concat(job, ' owns the ', o.type, ' ', o.identity, ', so it can change it without a term'),
    concat('REASSIGN OWNED BY ', job, ' TO ', writer), false
  FROM pg_shdepend JOIN pg_database d ON d.oid = dbid,
    pg_identify_object(classid, CASE datname WHEN current_database() THEN objid END, 0) o
  WHERE refobjid = job AND deptype = 'o' AND datname = current_database() AND coalesce(o.schema, '') !~ '^pg_'
    AND o.type NOT IN ('schema', 'extension', 'default acl', 'user mapping') LIMIT 5;

  RETURN QUERY SELECT 'settings', concat('in the database ', other, ', a term would not have the ', setting, ' of ', job),
    concat('Move the setting to ALTER DATABASE, or set one value for ', job, ' in all databases. Or give each database its own role'), true
  FROM tenure_account.differing_settings(writer, job);

  -- Such a lock can stop every login, and one on a view covers its tables. Anybody may lock pg_settings, which has none.
  RETURN QUERY SELECT 'privileges', 'a frozen holder can lock the system catalogs, and so block its successor',
    concat('Give ', writer, ' privileges on the job''s tables in place of SUPERUSER, pg_write_all_data, pg_maintain ',
           'or grants in pg_catalog'), false
  FROM pg_roles r, pg_class c
  WHERE pg_has_role(writer, r.oid, 'MEMBER')
    AND relnamespace = 'pg_catalog'::regnamespace AND relkind IN ('r', 'v') AND relname <> 'pg_settings'
    AND has_table_privilege(r.oid, c.oid, concat('UPDATE, DELETE, TRUNCATE',
      CASE WHEN current_setting('server_version_num')::int >= 170000 THEN ', MAINTAIN' END)) LIMIT 1;

  RETURN QUERY SELECT 'limits', 'a frozen holder can use up the connections of this database, and so block its successor',
    concat('Set a limit below ', datconnlimit, ' with ALTER ROLE ', writer, ' CONNECTION LIMIT'), false
  FROM pg_database, pg_roles w WHERE datname = current_database() AND w.oid = writer
    AND datconnlimit > 0 AND rolconnlimit NOT BETWEEN 1 AND datconnlimit - 1;

  RETURN QUERY SELECT 'limits', concat('the connection limit of ', job, ' does not apply to its terms'),
    concat('ALTER ROLE ', writer, ' CONNECTION LIMIT ', j.rolconnlimit), true
  FROM pg_roles j, pg_roles w WHERE (j.oid, w.oid) = (job, writer) AND j.rolconnlimit > 0 AND w.rolconnlimit <= 0;

  RETURN QUERY SELECT 'limits', concat('the connection limit of ', writer, ' does not apply to its terms'),
    'COMMENT ON COLUMN tenure_account.lease.role IS ''limited''', false
  FROM pg_roles WHERE oid = writer AND rolconnlimit > 0
    AND col_description('tenure_account.lease'::regclass, 2) IS DISTINCT FROM 'limited';

  RETURN QUERY SELECT 'standing-account', concat(job, ' can write as ', r.oid::regrole),
    concat('REVOKE ', r.oid::regrole, ' FROM ', job), false
  FROM pg_roles r WHERE pg_has_role(job, r.oid, 'MEMBER') AND NOT pg_has_role(job, r.oid, 'USAGE')
    AND EXISTS (SELECT FROM pg_class c WHERE relkind IN ('r', 'p', 'f')
                AND has_table_privilege(r.oid, c.oid, 'INSERT, UPDATE, DELETE, TRUNCATE')
                AND has_table_privilege(writer, c.oid, 'INSERT, UPDATE, DELETE, TRUNCATE'));

  RETURN QUERY SELECT 'privileges', concat(writer, ' lacks the user mapping for ', srvname),
    concat('CREATE USER MAPPING FOR ', writer, ' SERVER ', quote_ident(srvname)), false
  FROM pg_user_mappings WHERE umuser = job AND srvid NOT IN (SELECT srvid FROM pg_user_mappings WHERE umuser = writer);

  RETURN QUERY SELECT 'server', concat('the account ', rolname, ' has the role ', writer,
    ', but belongs to no known fence'),
    concat('If another database uses it, update the fence there. Otherwise DROP ROLE ', rolname), false
  FROM pg_roles r WHERE rolname ~ '^tenure_[0-9a-f]{12}_[0-9]+$' AND rolcanlogin
    AND pg_has_role(r.oid, writer, 'MEMBER')
    AND NOT EXISTS (SELECT FROM tenure_account.lease l WHERE starts_with(rolname, tenure_account.prefix(l.name, l.role)))
    AND NOT EXISTS (SELECT FROM pg_database d WHERE starts_with(shobj_description(r.oid, 'pg_authid'), d.oid || ' '));

  RETURN QUERY SELECT 'server', concat('the account ', a.account, ' of a past term could not be dropped'),
    concat('As a superuser, in each database that refers to it: REASSIGN OWNED BY ', a.account, ' TO ', writer,
           '; DROP OWNED BY ', a.account), false
  FROM tenure_account.lease l, tenure_account.accounts(tenure_account.prefix(l.name, l.role)) a
  WHERE l.name = problems.lease AND login = standing AND a.generation < l.generation
    AND EXISTS (SELECT FROM pg_shdepend WHERE refobjid = a.id AND classid <> 'pg_auth_members'::regclass)
  ORDER BY a.generation LIMIT 3;

  RETURN QUERY SELECT 'server', i.*, false FROM tenure_account.invalid_indexes(pg_get_userbyid(writer)) i;

  RETURN QUERY SELECT 'dumps', 'pg_dump fails in a term, because it may not read tenure_account.lease',
    concat('If every standing account of this database has a password, GRANT SELECT ON tenure_account.lease TO ', writer,
           '. Otherwise give any pg_dump of the job --exclude-schema=tenure_account'), false
  WHERE tenure_account.stops_dump(writer);

  RETURN QUERY SELECT 'replicas', 'a term''s connection to a replica can write from its promotion until the next term',
    'Make sure that the job connects to replicas only as the standing account', false
  WHERE tenure_account.has_replica()
    OR EXISTS (SELECT FROM pg_replication_slots WHERE slot_type = 'physical' AND NOT active);

  RETURN QUERY SELECT 'replicas',
    concat('the publication ', pubname, ' includes tenure_account.lease, and a subscriber without that table stops'),
    'Create the table, empty, on each subscriber', false
  FROM pg_publication WHERE puballtables;

  IF tenure_account.has_replica() THEN
    RETURN QUERY SELECT 'privileges', 'after a promotion, the installer could not end the sessions of past terms',
      concat('GRANT pg_signal_backend TO ', nspowner::regrole), false
    FROM pg_namespace WHERE nspname = 'tenure_account' AND NOT pg_has_role(nspowner, 'pg_signal_backend', 'USAGE');
  END IF;
END $$;
