-- The problems that only the installer can see. The installation and `tenure exec --test-fence` report
-- them. A kind is the name of a check of that test, or `note` for a limit that fails no check.

-- Whether other servers accept writes too. Their sessions cannot be seen or ended from here.
DROP PROCEDURE IF EXISTS tenure_account.has_other_writers//
CREATE PROCEDURE tenure_account.has_other_writers(OUT answer BOOLEAN) SQL SECURITY INVOKER
BEGIN
  DECLARE CONTINUE HANDLER FOR 1193 BEGIN END;  -- this server has no such variable
  SET @tenure_galera = FALSE, @tenure_group = FALSE;
  CALL tenure_account.run('SET @tenure_galera = @@wsrep_on AND @@wsrep_provider <> ''none''');
  CALL tenure_account.run('SET @tenure_group = NOT @@group_replication_single_primary_mode');
  SET answer = (@tenure_galera OR @tenure_group) IS TRUE;
END//

DROP PROCEDURE IF EXISTS tenure_account.list_problems//
CREATE PROCEDURE tenure_account.list_problems(own BLOB) SQL SECURITY DEFINER
BEGIN
  DECLARE clustered, may_drop BOOLEAN;
  DECLARE missing, of_login BLOB;
  DECLARE inheriting BOOLEAN;
  DECLARE opt_in BLOB DEFAULT CONCAT('UPDATE tenure_account.lease SET inherits = TRUE WHERE prefix = ''', own, '''');
  SELECT login, inherits INTO of_login, inheriting FROM tenure_account.lease WHERE prefix = own;
  CALL tenure_account.has_other_writers(clustered);
  CALL tenure_account.missing_privileges(missing);
  CALL tenure_account.installer_has('DROP', 'performance_schema', may_drop);
  SELECT 'server' AS kind,
    CAST('this cluster has several writers, and a term ends sessions on only one' AS BINARY) AS warning,
    CAST('Compare the generation in each transaction, as examples/fences/mariadb does' AS BINARY) AS remedy
  FROM DUAL WHERE clustered
  UNION SELECT 'privileges', CONCAT('the installer lacks ', missing), 'Grant the installer its missing privileges ON *.*'
  FROM DUAL WHERE missing IS NOT NULL
  UNION SELECT 'server', 'performance_schema keeps the statistics of every past term in memory',
    CONCAT('Set performance_schema_accounts_size and performance_schema_users_size, or ',
           IF(may_drop, opt_in, 'GRANT DROP ON performance_schema.* to the installer'))
  FROM DUAL WHERE @@performance_schema AND NOT (may_drop AND inheriting)
    AND LEAST(@@performance_schema_accounts_size, @@performance_schema_users_size) < 0
  UNION SELECT 'note', 'every 100 terms, the fence resets the statistics by user, account and thread in performance_schema, for everybody',
    'To keep them, set performance_schema_accounts_size and performance_schema_users_size'
  FROM DUAL WHERE @@performance_schema AND may_drop AND inheriting
    AND LEAST(@@performance_schema_accounts_size, @@performance_schema_users_size) < 0
  UNION SELECT 'replicas', 'a term''s connection to a replica can write from its promotion until the next term',
    CONCAT('Make sure that the job connects to replicas only as the standing account, and that they still replicate: ',
           'a replication filter must pass tenure_account')
  FROM information_schema.processlist WHERE command LIKE 'Binlog Dump%'
  UNION SELECT 'limits', CONCAT('terms do not get the limits, certificate rules or password plugin of ', of_login), opt_in
  FROM tenure_account.account_options o WHERE o.name = of_login AND o.customized AND NOT inheriting
  UNION SELECT 'privileges', CONCAT(s.name, ' runs as ', of_login, ', and fails for everybody without that account''s privileges'),
    CONCAT('Before you revoke the privileges of ', of_login, ', recreate each object that runs as it, in a term or with ',
           'another DEFINER. Dropping a routine also drops the grants on it, so grant those again')
  FROM tenure_account.defined_object s
  WHERE s.runs_as_definer AND s.account = CONCAT(of_login, '@', SUBSTRING_INDEX(s.account, '@', -1))
  UNION SELECT 'privileges', CONCAT('the definer ', d.name, ' of a view, trigger, routine or event is missing'),
    'Run the SQL of `tenure fence mysql` again, as an administrator with ALLOW_NONEXISTENT_DEFINER (before MySQL 8.2, SET_USER_ID)'
  FROM tenure_account.missing_definer d WHERE LEFT(d.name, 12) = own;
END//

DROP PROCEDURE IF EXISTS tenure_account.problems//
CREATE PROCEDURE tenure_account.problems(of_lease BLOB) SQL SECURITY DEFINER
BEGIN
  DECLARE own VARCHAR(12);
  CALL tenure_account.find_fence(of_lease, own);
  CALL tenure_account.list_problems(own);
END//
