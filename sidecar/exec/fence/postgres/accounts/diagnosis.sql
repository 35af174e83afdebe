-- The queries of `tenure exec --test-fence`, which are never installed. An empty line separates them.
-- Each sees `job` (the standing account), `writer` (the role), `fence_name` and the table `parameters`.
-- A row has the name of a check, a problem, its remedy, and optionally the word "warning".
WITH defaults AS (
  SELECT defaclrole AS creator, defaclnamespace AS place, defaclobjtype AS type, grantee, privilege_type
  FROM pg_default_acl, aclexplode(defaclacl) WHERE grantee NOT IN (job, writer))
SELECT DISTINCT 'privileges', concat('the default privileges of ', job, ' do not apply to what ', writer,
  ' creates'), concat('Repeat the default privileges with ALTER DEFAULT PRIVILEGES FOR ROLE ', writer)
FROM (SELECT place, type, grantee, privilege_type FROM defaults WHERE creator = job
      EXCEPT SELECT place, type, grantee, privilege_type FROM defaults WHERE creator = writer) missing;

SELECT DISTINCT 'privileges', concat('PUBLIC may use the new ', objects, ' of ', writer, ', but not those of ', job),
  concat('ALTER DEFAULT PRIVILEGES FOR ROLE ', writer, ' REVOKE ALL ON ', upper(objects), ' FROM PUBLIC')
FROM pg_default_acl JOIN (VALUES ('f', 'functions'), ('T', 'types')) t (letter, objects) ON letter = defaclobjtype::text
WHERE defaclnamespace = 0 AND defaclrole IN (job, writer) AND 0 NOT IN (SELECT grantee FROM aclexplode(defaclacl))
GROUP BY objects HAVING every(defaclrole <> writer);

SELECT DISTINCT 'row-security',
  concat(writer, ' bypasses the row security of ', c.oid::regclass, ', and ', job, ' does not'),
  concat('ALTER TABLE ', c.oid::regclass, ' FORCE ROW LEVEL SECURITY; ALTER ROLE ', writer,
         ' NOBYPASSRLS. If the job needs all rows, revoke the table from ', job)
FROM pg_class c JOIN pg_policy ON polrelid = c.oid
WHERE relrowsecurity AND polroles = '{0}' AND ARRAY[writer::oid] = ARRAY(SELECT oid FROM pg_roles r WHERE oid IN (writer, job)
    AND (rolsuper OR rolbypassrls OR (pg_has_role(r.oid, relowner, 'USAGE') AND NOT relforcerowsecurity)))
  AND (has_any_column_privilege(job, c.oid, 'SELECT, INSERT, UPDATE') OR has_table_privilege(job, c.oid, 'DELETE'));

SELECT 'privileges', concat(job, ' has privileges on ', oid::regclass, ' that ', writer, ' lacks'),
  concat('GRANT ', string_agg(one, ', '), ' ON ', oid::regclass, ' TO ', writer)
FROM pg_class, unnest(CASE relkind WHEN 'S' THEN '{USAGE, SELECT, UPDATE}' ELSE '{SELECT, INSERT, UPDATE, DELETE, TRUNCATE}'::text[] END) one
WHERE relkind IN ('r', 'p', 'v', 'm', 'f', 'S') AND relnamespace::regnamespace::text !~ '^(pg_|information_schema$)'
  AND CASE relkind WHEN 'S' THEN has_sequence_privilege(job, oid, one) > has_sequence_privilege(writer, oid, one)
      ELSE has_table_privilege(job, oid, one) > has_table_privilege(writer, oid, one) END
GROUP BY oid ORDER BY oid LIMIT 10;

SELECT 'privileges', concat(job, ' has privileges on columns of ', attrelid::regclass, ' that ', writer, ' lacks'),
  concat('GRANT ', string_agg(concat(one, ' (', quote_ident(attname), ')'), ', '), ' ON ', attrelid::regclass, ' TO ', writer)
FROM pg_attribute, unnest('{SELECT, INSERT, UPDATE}'::text[]) one
WHERE attacl IS NOT NULL AND has_column_privilege(job, attrelid, attnum, one) > has_column_privilege(writer, attrelid, attnum, one)
GROUP BY attrelid ORDER BY attrelid LIMIT 10;

SELECT 'privileges', concat(job, ' may call ', oid::regprocedure, ', and ', writer, ' may not'),
  concat('GRANT EXECUTE ON ROUTINE ', oid::regprocedure, ' TO ', writer)
FROM pg_proc WHERE proacl IS NOT NULL
  AND has_function_privilege(job, oid, 'EXECUTE') > has_function_privilege(writer, oid, 'EXECUTE')
ORDER BY oid LIMIT 10;

SELECT 'privileges', * FROM (
  SELECT concat(job, ' has ', attribute, ', and ', writer, ' does not'),
    concat('ALTER ROLE ', writer, ' ', attribute, '. If the job does not need it, remove it from ', job)
  FROM pg_roles j, pg_roles w, LATERAL (VALUES ('CREATEDB', j.rolcreatedb > w.rolcreatedb),
    ('CREATEROLE', j.rolcreaterole > w.rolcreaterole), ('REPLICATION', j.rolreplication > w.rolreplication)) a (attribute, missing)
  WHERE j.oid = job AND w.oid = writer AND missing
  UNION ALL
  SELECT concat('the installer cannot give REPLICATION to the terms of ', writer),
    'Install as a superuser, or from PostgreSQL 16 give the installer REPLICATION'
  FROM pg_roles WHERE oid = job AND rolreplication AND NOT (
    SELECT rolsuper OR (rolreplication AND current_setting('server_version_num')::int >= 160000)
    FROM pg_roles r JOIN pg_namespace ON nspowner = r.oid WHERE nspname = 'tenure_account')
  UNION ALL
  SELECT DISTINCT concat(job, ' is a member of ', roleid::regrole, ', and ', writer, ' is not'),
    concat('GRANT ', roleid::regrole, ' TO ', writer, '. If the job does not need it, revoke it from ', job)
  FROM pg_auth_members WHERE member = job
    AND NOT pg_has_role(writer, roleid, 'MEMBER') AND NOT pg_has_role(roleid, writer, 'MEMBER')
  UNION ALL
  SELECT concat(job, ' has ', one, ' on ', place, ', and ', writer, ' does not'), concat('GRANT ', one, ' ON ', place, ' TO ', writer)
  FROM (SELECT one, 'DATABASE ' || quote_ident(current_database()) FROM unnest('{CREATE, TEMPORARY}'::text[]) one
        WHERE has_database_privilege(job, current_database(), one) > has_database_privilege(writer, current_database(), one)
        UNION ALL SELECT 'CREATE', 'SCHEMA ' || quote_ident(nspname) FROM pg_namespace
        WHERE nspname !~ '^pg_' AND has_schema_privilege(job, oid, 'CREATE') > has_schema_privilege(writer, oid, 'CREATE')
        LIMIT 10) missing (one, place)) lacking;

-- Default privileges on what others create, such as a migration's new tables.
WITH defaults AS (
  SELECT defaclrole::regrole AS creator, defaclnamespace AS place, objects, nullif(grantee, 0) AS grantee, privilege_type AS one,
    concat('ALTER DEFAULT PRIVILEGES FOR ROLE ', defaclrole::regrole,
           ' IN SCHEMA ' || nullif(defaclnamespace, 0)::regnamespace) AS command
  FROM pg_default_acl d JOIN (VALUES ('r', 'tables'), ('S', 'sequences'), ('n', 'schemas'), ('f', 'functions'), ('T', 'types'))
    t (letter, objects) ON letter = defaclobjtype::text, aclexplode(defaclacl)
  -- Without an entry for all schemas, PUBLIC may use new functions and types.
  WHERE defaclrole <> job AND (letter NOT IN ('f', 'T') OR EXISTS (SELECT FROM pg_default_acl o
    WHERE (o.defaclrole, o.defaclobjtype, o.defaclnamespace) = (d.defaclrole, d.defaclobjtype, 0)))),
standing AS (
  SELECT * FROM defaults WHERE pg_has_role(job, grantee, 'USAGE') IS NOT FALSE
    AND has_schema_privilege(job, nullif(place, 0), 'USAGE') IS NOT FALSE),
writes AS (
  SELECT command, creator, grantee, string_agg(DISTINCT one, ', ') || ' ON TABLES' AS what FROM standing
  WHERE objects = 'tables' AND one IN ('INSERT', 'UPDATE', 'DELETE', 'TRUNCATE') GROUP BY command, creator, grantee)
SELECT 'privileges', concat(job, ' gets privileges on the new ', objects, ' of ', creator, ' that ', writer, ' lacks'),
  concat('As ', creator, ': ', command, ' GRANT ', string_agg(DISTINCT one, ', '), ' ON ', upper(objects), ' TO ', writer)
FROM standing j WHERE one NOT IN ('REFERENCES', 'TRIGGER', 'MAINTAIN') AND NOT pg_has_role(writer, creator, 'USAGE')
  AND (one = 'SELECT' AND pg_has_role(writer, to_regrole('pg_read_all_data'), 'USAGE')) IS NOT TRUE
  AND NOT EXISTS (SELECT FROM defaults w WHERE (w.creator, w.objects, w.one) = (j.creator, j.objects, j.one)
    AND w.place IN (0, j.place) AND pg_has_role(writer, w.grantee, 'USAGE') IS NOT FALSE)
GROUP BY command, creator, objects
UNION ALL
SELECT 'standing-account', concat(job, ' can write the new tables of ', creator, ' without a term'), CASE
  WHEN grantee <> job THEN concat('End its membership, as with REVOKE ', grantee::regrole, ' FROM ', job)
  WHEN grantee = job THEN concat('As ', creator, ': ', command, ' REVOKE ', what, ' FROM ', job)
  ELSE concat('As ', creator, ': ', command, ' GRANT ', what, ' TO ', writer, '; ', command, ' REVOKE ', what,
              ' FROM PUBLIC. Grant the same to your other writers') END
FROM writes;

SELECT DISTINCT 'privileges', concat(job, ' has ', one, ', and ', writer, ' does not'),
  concat('GRANT ', one, ' TO ', writer)
FROM (SELECT 'TYPE', tableoid, oid, typacl FROM pg_type
      UNION ALL SELECT 'LANGUAGE', tableoid, oid, lanacl FROM pg_language
      UNION ALL SELECT 'FOREIGN SERVER', tableoid, oid, srvacl FROM pg_foreign_server
      UNION ALL SELECT 'FOREIGN DATA WRAPPER', tableoid, oid, fdwacl FROM pg_foreign_data_wrapper
      UNION ALL SELECT 'LARGE OBJECT', 'pg_largeobject'::regclass, oid, lomacl FROM pg_largeobject_metadata
      UNION ALL SELECT 'TABLESPACE', tableoid, oid, spcacl FROM pg_tablespace
      UNION ALL SELECT 'PARAMETER', * FROM parameters) o (word, catalog, id, acl),
  aclexplode(acl) j, concat(j.privilege_type, ' ON ', word, ' ', (pg_identify_object(catalog, id, 0)).identity) one
WHERE j.grantee = job AND NOT EXISTS (SELECT FROM aclexplode(acl) w WHERE w.privilege_type = j.privilege_type
  AND pg_has_role(writer, nullif(w.grantee, 0), 'USAGE') IS NOT FALSE) LIMIT 20;

SELECT 'standing-account', concat(job, ' owns the ', o.type, ' ', o.identity, ', so it can change it without a term'),
  concat('REASSIGN OWNED BY ', job, ' TO ', writer)
FROM pg_shdepend JOIN pg_database d ON d.oid = dbid,
  pg_identify_object(classid, CASE datname WHEN current_database() THEN objid END, 0) o
WHERE refobjid = job AND deptype = 'o' AND datname = current_database() AND coalesce(o.schema, '') !~ '^pg_'
  AND o.type NOT IN ('schema', 'extension', 'default acl', 'user mapping') LIMIT 5;

-- Such a lock can stop every login, and one on a view covers its tables. Anybody may lock pg_settings, which has none.
SELECT 'privileges', 'a frozen holder can lock the system catalogs, and so block its successor',
  concat('Give ', writer, ' privileges on the job''s tables in place of SUPERUSER, pg_write_all_data, pg_maintain ',
         'or grants in pg_catalog')
FROM pg_roles r, pg_class c
WHERE pg_has_role(writer, r.oid, 'MEMBER')
  AND relnamespace = 'pg_catalog'::regnamespace AND relkind IN ('r', 'v') AND relname <> 'pg_settings'
  AND has_table_privilege(r.oid, c.oid, concat('UPDATE, DELETE, TRUNCATE',
    CASE WHEN current_setting('server_version_num')::int >= 170000 THEN ', MAINTAIN' END)) LIMIT 1;

SELECT 'limits', 'a frozen holder can use up the connections of this database, and so block its successor',
  concat('Set a limit below ', datconnlimit, ' with ALTER ROLE ', writer, ' CONNECTION LIMIT')
FROM pg_database, pg_roles w WHERE datname = current_database() AND w.oid = writer
  AND datconnlimit > 0 AND rolconnlimit NOT BETWEEN 1 AND datconnlimit - 1;

SELECT 'limits', concat('the connection limit of ', job, ' does not apply to its terms'),
  concat('ALTER ROLE ', writer, ' CONNECTION LIMIT ', j.rolconnlimit)
FROM pg_roles j, pg_roles w WHERE (j.oid, w.oid) = (job, writer) AND j.rolconnlimit > 0 AND w.rolconnlimit <= 0;

SELECT 'limits', concat('the connection limit of ', writer, ' does not apply to its terms'),
  'COMMENT ON COLUMN tenure_account.lease.role IS ''limited'''
FROM pg_roles WHERE oid = writer AND rolconnlimit > 0
  AND col_description('tenure_account.lease'::regclass, 2) IS DISTINCT FROM 'limited';

SELECT 'standing-account', concat(job, ' can write as ', r.oid::regrole),
  concat('REVOKE ', r.oid::regrole, ' FROM ', job)
FROM pg_roles r WHERE pg_has_role(job, r.oid, 'MEMBER') AND NOT pg_has_role(job, r.oid, 'USAGE')
  AND EXISTS (SELECT FROM pg_class c WHERE relkind IN ('r', 'p', 'f')
              AND has_table_privilege(r.oid, c.oid, 'INSERT, UPDATE, DELETE, TRUNCATE')
              AND has_table_privilege(writer, c.oid, 'INSERT, UPDATE, DELETE, TRUNCATE'));

SELECT 'privileges', concat(writer, ' lacks the user mapping for ', srvname),
  concat('CREATE USER MAPPING FOR ', writer, ' SERVER ', quote_ident(srvname))
FROM pg_user_mappings WHERE umuser = job AND srvid NOT IN (SELECT srvid FROM pg_user_mappings WHERE umuser = writer);

SELECT 'server', concat('the account ', rolname, ' has the role ', writer,
  ', but belongs to no known fence'),
  concat('If another database uses it, update the fence there. Otherwise DROP ROLE ', rolname)
FROM pg_roles r WHERE rolname ~ '^tenure_[0-9a-f]{12}_[0-9]+$' AND rolcanlogin
  AND pg_has_role(r.oid, writer, 'MEMBER')
  AND NOT EXISTS (SELECT FROM tenure_account.lease l WHERE starts_with(rolname, tenure_account.prefix(l.name, l.role)))
  AND NOT EXISTS (SELECT FROM pg_database d WHERE starts_with(shobj_description(r.oid, 'pg_authid'), d.oid || ' '));

SELECT 'server', concat('the account ', a.account, ' of a past term could not be dropped'),
  concat('As a superuser, in each database that refers to it: REASSIGN OWNED BY ', a.account, ' TO ', writer,
         '; DROP OWNED BY ', a.account)
FROM tenure_account.lease l, tenure_account.accounts(tenure_account.prefix(l.name, l.role)) a
WHERE l.name = fence_name AND l.role = pg_get_userbyid(writer) AND a.generation < l.generation
  AND EXISTS (SELECT FROM pg_shdepend WHERE refobjid = a.id AND classid <> 'pg_auth_members'::regclass)
ORDER BY a.generation LIMIT 3;

SELECT 'server', concat('the index ', c.oid::regclass, ' is invalid, as after an interrupted CREATE INDEX CONCURRENTLY'),
  concat('Unless it is still being built, run REINDEX INDEX CONCURRENTLY ', c.oid::regclass)
FROM pg_index JOIN pg_class c ON c.oid = indexrelid
WHERE NOT indisvalid AND relkind = 'i' AND pg_has_role(writer, relowner, 'MEMBER') ORDER BY c.oid LIMIT 10;

SELECT 'dumps', 'pg_dump fails in a term, because it may not read tenure_account.lease',
  'Run the SQL of `tenure fence` again, to update the fence', 'warning'::text
WHERE ARRAY['tenure_account.lease'::regclass::oid] = ARRAY(
  SELECT oid FROM pg_class WHERE relkind IN ('r', 'p') AND NOT has_table_privilege(writer, oid, 'SELECT')
    AND relnamespace::regnamespace::text !~ '^(pg_|information_schema$)');

SELECT 'privileges', 'after a promotion, the installer could not end the sessions of past terms',
  concat('GRANT pg_signal_backend TO ', nspowner::regrole)
FROM pg_namespace WHERE nspname = 'tenure_account' AND NOT pg_has_role(nspowner, 'pg_signal_backend', 'USAGE')
  AND EXISTS (SELECT FROM pg_stat_replication r JOIN pg_stat_activity a USING (pid)
  WHERE a.datid IS NULL AND coalesce(r.state, '') NOT IN ('startup', 'backup')
    AND r.application_name NOT IN ('pg_basebackup', 'pg_receivewal'));

SELECT 'server', 'the fence is that of version 0.2.0, which can miss an older term after a promotion or a rename',
  'Run the SQL of `tenure fence` again, to update the fence'
WHERE to_regproc('tenure_account.find_lost_terms') IS NULL;

-- This compares with no other account, because a new standing account has no privileges.
WITH secured AS (
  SELECT c.oid::regclass AS name, command, letter
  FROM pg_class c, pg_roles r, (VALUES ('SELECT', 'r'), ('UPDATE', 'w'), ('DELETE', 'd')) commands (command, letter)
  WHERE relrowsecurity AND r.oid = writer
    AND NOT (rolsuper OR rolbypassrls OR (pg_has_role(r.oid, relowner, 'USAGE') AND NOT relforcerowsecurity))
    AND CASE command WHEN 'DELETE' THEN has_table_privilege(writer, c.oid, command)
        ELSE has_any_column_privilege(writer, c.oid, command) END),
admitted AS (
  SELECT name, command, bool_or(polpermissive) IS TRUE AS some_rows,
    (bool_or(polpermissive AND rule = 'true') AND every(polpermissive OR rule = 'true')) IS TRUE AS all_rows
  FROM secured LEFT JOIN pg_policy ON polrelid = name AND polcmd::text IN ('*', letter) AND polqual IS NOT NULL
      AND EXISTS (SELECT FROM unnest(polroles) one WHERE pg_has_role(writer, nullif(one, 0), 'USAGE') IS NOT FALSE),
    pg_get_expr(polqual, polrelid) rule
  GROUP BY name, command)
SELECT 'row-security',
  concat('row security ', CASE WHEN bool_or(some_rows) THEN 'can hide' ELSE 'hides all' END, ' rows of ', name,
         ' from a term''s ', string_agg(command, ', ' ORDER BY command) FILTER (WHERE NOT all_rows)),
  concat('If the job needs all rows, CREATE POLICY ', writer, ' ON ', name, ' TO ', writer,
         ' USING (true), and exempt it from restrictive policies. If it needs none, revoke the table from ', writer),
  CASE WHEN bool_or(some_rows) THEN 'warning' END
FROM admitted GROUP BY name HAVING NOT every(all_rows) ORDER BY name;

-- No catalog shows whether a routine writes.
SELECT 'standing-account', concat('it may call ', p.oid::regprocedure, ', which can write as ', proowner::regrole),
  concat('If it writes, grant EXECUTE on it to ', writer, ' in place of PUBLIC and ', job), 'warning'::text
FROM pg_proc p
WHERE prosecdef AND provolatile = 'v' AND prorettype NOT IN ('trigger'::regtype, 'event_trigger'::regtype)
  AND pronamespace::regnamespace::text NOT IN ('tenure', 'tenure_account')
  AND EXISTS (SELECT FROM pg_roles r WHERE pg_has_role(job, r.oid, 'MEMBER')
              AND has_function_privilege(r.oid, p.oid, 'EXECUTE') AND has_schema_privilege(r.oid, pronamespace, 'USAGE'))
  AND NOT (has_function_privilege('public', p.oid, 'EXECUTE')
           AND EXISTS (SELECT FROM pg_depend WHERE (classid, objid) = (p.tableoid, p.oid) AND deptype = 'e'))
ORDER BY 2 LIMIT 10;
