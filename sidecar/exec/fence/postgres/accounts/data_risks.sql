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
