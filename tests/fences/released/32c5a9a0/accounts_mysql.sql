-- Printed by tenure fence mysql. Safe to repeat.
--
-- Creates: the database tenure_account, with the table lease, views and procedures. Each term creates
--   a user tHASH_GENERATION, ends the sessions of the previous one, and drops or locks it. Every 100
--   terms it may reset performance_schema.accounts and users. None of your tables is changed.
-- Runs with the installer's rights: unlock_table, has_fence, begin_term, open_account, problems,
--   list_problems. The first four act only on the caller's fence, and the others only read.
-- Grants: to the standing account, EXECUTE on tenure_account.*, and on MySQL XA_RECOVER_ADMIN.
--   To a term's user, the role, and on MariaDB also that role's privileges except global ones.
-- The calls of install_fence at the end name the lease or key, the role and the standing account.
SET NAMES utf8mb4;
SET @tenure_sql_mode = @@sql_mode;
SET sql_mode = 'STRICT_ALL_TABLES';
DELIMITER //

CREATE DATABASE IF NOT EXISTS tenure_account CHARACTER SET utf8mb4 COLLATE utf8mb4_bin//

-- Whether the definer of the calling procedure has a privilege, globally or on a schema. On MySQL a
-- definer has its default roles and their roles; on MariaDB it has none.
DROP PROCEDURE IF EXISTS tenure_account.installer_has//
CREATE PROCEDURE tenure_account.installer_has(privilege BLOB, on_schema BLOB, OUT answer BOOLEAN)
SQL SECURITY INVOKER
BEGIN
  DECLARE own BLOB DEFAULT REPLACE(CURRENT_USER(), '''', '');
  DECLARE roles BLOB DEFAULT '';
  IF VERSION() NOT LIKE '%MariaDB%' THEN
    SET roles = (
      WITH RECURSIVE held (name) AS (
        SELECT CAST(CONCAT(user, '@', host) AS BINARY) FROM mysql.user
        WHERE LOCATE(CAST(CONCAT('`', user, '`@`', host, '`') AS BINARY), CAST(CURRENT_ROLE() AS BINARY))
        UNION SELECT CAST(CONCAT(from_user, '@', from_host) AS BINARY) FROM mysql.role_edges JOIN held
          ON CAST(CONCAT(to_user, '@', to_host) AS BINARY) = held.name)
      SELECT GROUP_CONCAT(name) FROM held);
  END IF;
  SET answer = EXISTS (
    SELECT 1 FROM (
      SELECT grantee, privilege_type FROM information_schema.user_privileges
      UNION ALL SELECT grantee, privilege_type FROM information_schema.schema_privileges
      WHERE on_schema LIKE CAST(table_schema AS BINARY)) AS granted
    WHERE CAST(privilege_type AS BINARY) = privilege
      AND LOCATE(CONCAT(',', CAST(REPLACE(grantee, '''', '') AS BINARY), ','), CONCAT_WS(',', '', own, roles, '')));
END//

-- Managed services withhold the privilege to end sessions, and offer a procedure instead.
CREATE OR REPLACE SQL SECURITY INVOKER VIEW tenure_account.kill_procedure AS
SELECT CONCAT('mysql.', routine_name) AS name FROM information_schema.routines
WHERE routine_schema = 'mysql' AND routine_name IN ('rds_kill', 'az_kill')//

-- Without these, the server would hide sessions and definers, and report no error.
DROP PROCEDURE IF EXISTS tenure_account.missing_privileges//
CREATE PROCEDURE tenure_account.missing_privileges(OUT missing BLOB) SQL SECURITY INVOKER
BEGIN
  DECLARE rest BLOB DEFAULT 'SELECT,TRIGGER,EVENT,CREATE USER,PROCESS,';
  DECLARE needed BLOB;
  DECLARE held BOOLEAN;
  CALL tenure_account.installer_has('SUPER', NULL, held);
  IF NOT held AND EXISTS (SELECT 1 FROM tenure_account.kill_procedure) THEN
    CALL tenure_account.installer_has('EXECUTE', 'mysql', held);
  END IF;
  IF NOT held THEN
    SET rest = CONCAT(rest, IF(VERSION() LIKE '%MariaDB%', 'CONNECTION ADMIN,', 'CONNECTION_ADMIN,'));
  END IF;
  WHILE rest <> '' DO
    SET needed = SUBSTRING_INDEX(rest, ',', 1);
    SET rest = SUBSTRING(rest, LENGTH(needed) + 2);
    CALL tenure_account.installer_has(needed, NULL, held);
    IF NOT held THEN
      SET missing = CONCAT_WS(', ', missing, needed);
    END IF;
  END WHILE;
END//

-- The procedures run as their installer, so this comes before any that a term uses is replaced.
DROP PROCEDURE IF EXISTS tenure_account.check_installer//
CREATE PROCEDURE tenure_account.check_installer() SQL SECURITY DEFINER
BEGIN
  DECLARE missing VARCHAR(128);
  DECLARE counted BIGINT;
  SELECT COUNT(*) INTO counted FROM information_schema.innodb_trx;
  SELECT COUNT(*) INTO counted FROM mysql.user;
  CALL tenure_account.missing_privileges(missing);
  IF missing IS NOT NULL THEN
    SET missing = CONCAT('the installer needs ', missing, ' ON *.*');
    SIGNAL SQLSTATE '45000' SET MYSQL_ERRNO = 31008, MESSAGE_TEXT = missing;
  END IF;
END//
CALL tenure_account.check_installer()//
DROP PROCEDURE tenure_account.check_installer//

-- Names are bytes, so that no collation makes two of them equal.
CREATE TABLE IF NOT EXISTS tenure_account.lease (
  name        VARBINARY(253) NOT NULL,
  role_name   VARBINARY(512) NOT NULL,             -- has the write privileges
  login       VARBINARY(512) NOT NULL,             -- may begin terms
  prefix      VARBINARY(12)  NOT NULL UNIQUE,      -- with the generation, an account's name
  namespace   VARBINARY(63)  NOT NULL DEFAULT '',  -- of the Lease, from its first term
  generation  BIGINT         NOT NULL DEFAULT 0,
  holder      VARBINARY(1024) NOT NULL DEFAULT '',
  drained     BIGINT         NOT NULL DEFAULT 0,   -- no lower generation has a session
  opened      BIGINT         NOT NULL DEFAULT 0,   -- the last generation that got its account
  salt        VARBINARY(32)  NOT NULL DEFAULT '',  -- with the login's password, it gives the term's
  fingerprint VARBINARY(64)  NOT NULL DEFAULT '',  -- of the term's password
  PRIMARY KEY (name, role_name),
  UNIQUE (name, login)
) ENGINE = InnoDB//

CREATE OR REPLACE SQL SECURITY INVOKER VIEW tenure_account.account AS
SELECT CAST(user AS BINARY) AS name, CAST(host AS BINARY) AS host,
  LEFT(CAST(user AS BINARY), 12) AS prefix,
  CAST(COALESCE(NULLIF(REGEXP_SUBSTR(user, '[0-9]{1,19}$'), ''), '0') AS UNSIGNED) AS generation,
  CONCAT('`', REPLACE(CAST(user AS BINARY), '`', '``'), '`@`',
         REPLACE(CAST(host AS BINARY), '`', '``'), '`') AS quoted,
  ssl_type <> '' AS needs_tls
FROM mysql.user//

-- The clauses of CREATE USER that a term takes from its standing account.
CREATE OR REPLACE SQL SECURITY INVOKER VIEW tenure_account.account_options AS
SELECT CAST(user AS BINARY) AS name, CAST(host AS BINARY) AS host,
  CAST(IF(plugin IN ('mysql_native_password', 'sha256_password', 'caching_sha2_password'),
          CONCAT(' WITH ', plugin), '') AS BINARY) AS plugin,
  CONCAT(
    CASE CAST(ssl_type AS BINARY) WHEN '' THEN '' WHEN 'ANY' THEN ' REQUIRE SSL' WHEN 'X509' THEN ' REQUIRE X509'
    ELSE CONCAT(' REQUIRE',
      IF(LENGTH(ssl_cipher), CONCAT(' CIPHER ', QUOTE(CAST(ssl_cipher AS BINARY))), ''),
      IF(LENGTH(x509_issuer), CONCAT(' ISSUER ', QUOTE(CAST(x509_issuer AS BINARY))), ''),
      IF(LENGTH(x509_subject), CONCAT(' SUBJECT ', QUOTE(CAST(x509_subject AS BINARY))), '')) END,
    ' WITH MAX_QUERIES_PER_HOUR ', max_questions, ' MAX_UPDATES_PER_HOUR ', max_updates,
    ' MAX_CONNECTIONS_PER_HOUR ', max_connections, ' MAX_USER_CONNECTIONS ', max_user_connections
    /*M! , ' MAX_STATEMENT_TIME ', max_statement_time */) AS clauses,
  max_questions OR max_updates OR max_connections OR max_user_connections /*M! OR max_statement_time */
    OR CAST(ssl_type AS BINARY) IN ('X509', 'SPECIFIED')
    OR (VERSION() NOT LIKE '%MariaDB%' AND plugin <> 'caching_sha2_password') AS customized
FROM mysql.user//

-- The views, triggers, routines and events, each with the account that is its definer.
CREATE OR REPLACE SQL SECURITY INVOKER VIEW tenure_account.defined_object AS
SELECT CAST(definer AS BINARY) AS account, CAST(CONCAT(routine_schema, '.', routine_name) AS BINARY) AS name,
  CAST(security_type AS BINARY) = 'DEFINER' AS runs_as_definer FROM information_schema.routines
UNION SELECT CAST(definer AS BINARY), CAST(CONCAT(event_schema, '.', event_name) AS BINARY), TRUE
FROM information_schema.events
UNION SELECT CAST(definer AS BINARY), CAST(CONCAT(trigger_schema, '.', trigger_name) AS BINARY), TRUE
FROM information_schema.triggers
UNION SELECT CAST(definer AS BINARY), CAST(CONCAT(table_schema, '.', table_name) AS BINARY),
  CAST(security_type AS BINARY) = 'DEFINER' FROM information_schema.views//

-- A dump of one database has its definers' names, but not their accounts.
CREATE OR REPLACE SQL SECURITY INVOKER VIEW tenure_account.missing_definer AS
SELECT DISTINCT SUBSTRING_INDEX(account, '@', 1) AS name, SUBSTRING_INDEX(account, '@', -1) AS host
FROM tenure_account.defined_object
WHERE CONVERT(account USING utf8mb4) REGEXP '^t[0-9a-f]{10}_[0-9]+@'
  AND account NOT IN (SELECT CONCAT(a.name, '@', a.host) FROM tenure_account.account a)//

-- While a session runs a trigger or a routine, the process list shows the definer's user and
-- host in place of its own. Only the performance schema has the real user, and it may be off.
CREATE OR REPLACE SQL SECURITY INVOKER VIEW tenure_account.session AS
SELECT p.id, CAST(COALESCE(t.processlist_user, p.user) AS BINARY) AS name,
  p.user = 'unauthenticated user' AS logging_in,
  p.host REGEXP ':[0-9]+$' AS over_tcp,
  t.processlist_user IS NULL AND p.command NOT REGEXP '^(Sleep|Binlog Dump)' AND EXISTS (
    SELECT 1 FROM tenure_account.account a WHERE a.name = CAST(p.user AS BINARY)
      AND a.host = CAST(REGEXP_REPLACE(p.host, ':[0-9]+$', '') AS BINARY)) AS masked
FROM information_schema.processlist p
LEFT JOIN performance_schema.threads t ON t.processlist_id = p.id
-- Standing accounts wait for each other in these procedures. A term may USE this database too.
WHERE p.id <> CONNECTION_ID() AND (NOT CAST(p.db AS BINARY) <=> 'tenure_account'
  OR COALESCE(t.processlist_user, p.user) REGEXP '^t[0-9a-f]{10}_')//

DROP PROCEDURE IF EXISTS tenure_account.run//
CREATE PROCEDURE tenure_account.run(statement MEDIUMBLOB) SQL SECURITY INVOKER
BEGIN
  DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN SET @tenure_statement = NULL; RESIGNAL; END;
  SET @tenure_statement = CONVERT(statement USING utf8mb4);
  PREPARE tenure_statement FROM @tenure_statement;
  SET @tenure_statement = NULL;
  EXECUTE tenure_statement;
  DEALLOCATE PREPARE tenure_statement;
END//

-- MySQL takes 128 characters.
DROP PROCEDURE IF EXISTS tenure_account.fail//
CREATE PROCEDURE tenure_account.fail(code INT, message BLOB) SQL SECURITY INVOKER
BEGIN
  DECLARE shortened VARCHAR(128) DEFAULT LEFT(CONVERT(message USING utf8mb4), 128);
  SIGNAL SQLSTATE '45000' SET MYSQL_ERRNO = code, MESSAGE_TEXT = shortened;
END//

-- Whether terms get account_options, and call forget_statistics. Both could surprise the owner of a
-- fence that version 0.2.0 installed.
SET @tenure_upgrade = IF(EXISTS (
  SELECT 1 FROM information_schema.columns
  WHERE table_schema = 'tenure_account' AND table_name = 'lease' AND column_name = 'inherits'),
  'DO 0', 'ALTER TABLE tenure_account.lease ADD inherits BOOLEAN NOT NULL DEFAULT FALSE')//
CALL tenure_account.run(@tenure_upgrade)//

-- Whether a view, routine, trigger or event needs this account. NULL if that is unknown, because
-- MariaDB skipped a table that another session was changing. It says so in a warning or an error.
DROP PROCEDURE IF EXISTS tenure_account.is_definer//
CREATE PROCEDURE tenure_account.is_definer(account BLOB, OUT answer BOOLEAN) SQL SECURITY INVOKER
BEGIN
  DECLARE pattern TEXT DEFAULT CONCAT(CONVERT(account USING utf8mb4), '@%');
  DECLARE seen, skipped BOOLEAN DEFAULT FALSE;
  DECLARE CONTINUE HANDLER FOR 1684 SET skipped = TRUE;
  -- EXISTS would hide the warning.
  SELECT COUNT(*) > 0 INTO seen FROM (
    SELECT 1 FROM information_schema.routines WHERE definer LIKE pattern
    UNION ALL SELECT 1 FROM information_schema.events WHERE definer LIKE pattern
    UNION ALL SELECT 1 FROM information_schema.triggers WHERE definer LIKE pattern
    UNION ALL SELECT 1 FROM information_schema.views WHERE definer LIKE pattern) AS objects;
  SET answer = IF(skipped AND NOT seen, NULL, seen);
END//

-- MariaDB ignores a definer's roles, so a view or trigger that the account creates would fail.
-- Where the installer may, this grants the privileges of the role and of its roles directly. It
-- leaves out global ones, which a login under way would keep after DROP USER.
DROP PROCEDURE IF EXISTS tenure_account.copy_privileges//
CREATE PROCEDURE tenure_account.copy_privileges(of_role BLOB, account BLOB) SQL SECURITY INVOKER
BEGIN
  DECLARE privileges BLOB;
  DECLARE granted CURSOR FOR
    WITH RECURSIVE roles (name) AS (
      SELECT of_role
      UNION SELECT CAST(m.role AS BINARY) FROM mysql.roles_mapping m JOIN roles r
        ON CAST(m.user AS BINARY) = r.name AND m.host = '')
    SELECT CONCAT(GROUP_CONCAT(DISTINCT privilege), ' ON ', object) FROM (
      SELECT CAST(grantee AS BINARY) AS grantee, CAST(privilege_type AS BINARY) AS privilege, '' AS part,
        CAST(CONCAT('`', REPLACE(table_schema, '`', '``'), '`.*') AS BINARY) AS object
      FROM information_schema.schema_privileges
      UNION ALL
      SELECT grantee, privilege_type, '',
        CONCAT('`', REPLACE(table_schema, '`', '``'), '`.`', REPLACE(table_name, '`', '``'), '`')
      FROM information_schema.table_privileges
      UNION ALL
      SELECT grantee, CONCAT(privilege_type, ' (`', REPLACE(column_name, '`', '``'), '`)'), 'columns',
        CONCAT('`', REPLACE(table_schema, '`', '``'), '`.`', REPLACE(table_name, '`', '``'), '`')
      FROM information_schema.column_privileges
      UNION ALL
      SELECT CAST(CONCAT('''', user, '''@''', host, '''') AS BINARY), 'EXECUTE', '',
        CAST(CONCAT(routine_type, ' `', REPLACE(db, '`', '``'), '`.`',
                    REPLACE(CAST(routine_name AS BINARY), '`', '``'), '`') AS BINARY)
      FROM mysql.procs_priv WHERE FIND_IN_SET('Execute', proc_priv)) AS every
    WHERE grantee IN (SELECT CONCAT('''', name, '''@''''') FROM roles)
    GROUP BY object, part;
  DECLARE EXIT HANDLER FOR NOT FOUND BEGIN END;
  DECLARE CONTINUE HANDLER FOR 1044, 1142, 1143, 1370 BEGIN END;  -- no grant option
  DECLARE CONTINUE HANDLER FOR 1054, 1146, 1305 BEGIN END;  -- the object is gone
  OPEN granted;
  LOOP
    FETCH granted INTO privileges;
    CALL tenure_account.run(CONCAT('GRANT ', privileges, ' TO ', account));
  END LOOP;
END//

DROP PROCEDURE IF EXISTS tenure_account.give_role//
CREATE PROCEDURE tenure_account.give_role(of_role BLOB, account BLOB) SQL SECURITY INVOKER
BEGIN
  DECLARE mariadb BOOLEAN DEFAULT VERSION() LIKE '%MariaDB%';
  DECLARE quoted_role BLOB DEFAULT CONCAT('`', REPLACE(of_role, '`', '``'), '`');
  CALL tenure_account.run(CONCAT('GRANT ', quoted_role, ' TO ', account));
  CALL tenure_account.run(CONCAT('SET DEFAULT ROLE ', quoted_role, IF(mariadb, ' FOR ', ' TO '), account));
  IF mariadb THEN
    CALL tenure_account.copy_privileges(of_role, account);
  END IF;
END//

DROP PROCEDURE IF EXISTS tenure_account.derive_prefix//
CREATE PROCEDURE tenure_account.derive_prefix(of_lease BLOB, of_role BLOB, OUT own BLOB) SQL SECURITY INVOKER
  SET own = CONCAT('t', LEFT(SHA2(CONCAT(of_lease, '/', of_role), 256), 10), '_')//

-- Its start satisfies password policies.
DROP PROCEDURE IF EXISTS tenure_account.derive_password//
CREATE PROCEDURE tenure_account.derive_password(seed BLOB, OUT secret BLOB) SQL SECURITY INVOKER
  SET secret = CONCAT('QxZjKvWq7-3_9-5_', LEFT(SHA2(seed, 256), 48))//

-- Creates the account, or sets its password, for each host of the standing account.
DROP PROCEDURE IF EXISTS tenure_account.create_account//
CREATE PROCEDURE tenure_account.create_account(new_name BLOB, secret BLOB, of_role BLOB, of_login BLOB)
SQL SECURITY INVOKER
BEGIN
  DECLARE mariadb BOOLEAN DEFAULT VERSION() LIKE '%MariaDB%';
  DECLARE identified BLOB DEFAULT CONCAT(' BY ''', secret, '''');
  DECLARE inheriting BOOLEAN DEFAULT NOT EXISTS (
    SELECT 1 FROM tenure_account.lease WHERE prefix = LEFT(new_name, 12) AND NOT inherits);
  DECLARE of_host, account, method, options BLOB;
  DECLARE lifetime INT;  -- of the standing password, in days; 0 is forever
  DECLARE hosts CURSOR FOR
    SELECT host, CONCAT('`', new_name, '`@`', REPLACE(host, '`', '``'), '`'),
      IF(inheriting AND NOT mariadb, plugin, ''),
      IF(inheriting, clauses, IF(clauses LIKE ' REQUIRE%', ' REQUIRE SSL', ''))
    FROM tenure_account.account_options WHERE name = of_login;
  DECLARE EXIT HANDLER FOR NOT FOUND BEGIN END;
  -- MySQL keeps a password out of its logs. MariaDB would write it to the binary log.
  IF mariadb THEN
    SET identified = CONCAT(' BY PASSWORD ''*', UPPER(SHA1(UNHEX(SHA1(secret)))), '''');
  END IF;
  OPEN hosts;
  LOOP
    FETCH hosts INTO of_host, account, method, options;
    IF mariadb THEN
      SET lifetime = (SELECT JSON_VALUE(priv, '$.password_lifetime') FROM mysql.global_priv
                      WHERE CAST(user AS BINARY) = of_login AND CAST(host AS BINARY) = of_host);
    ELSE
      SET lifetime = (SELECT password_lifetime FROM mysql.user
                      WHERE CAST(user AS BINARY) = of_login AND CAST(host AS BINARY) = of_host);
    END IF;
    SET options = CONCAT(options, CASE WHEN lifetime = 0 THEN ' PASSWORD EXPIRE NEVER'
      WHEN lifetime > 0 AND inheriting THEN CONCAT(' PASSWORD EXPIRE INTERVAL ', lifetime, ' DAY') ELSE '' END);
    CALL tenure_account.run(CONCAT(
      IF(EXISTS (SELECT 1 FROM tenure_account.account WHERE quoted = account), 'ALTER', 'CREATE'),
      ' USER ', account, ' IDENTIFIED', method, identified, options, ' ACCOUNT UNLOCK'));
    CALL tenure_account.give_role(of_role, account);
  END LOOP;
END//

DROP PROCEDURE IF EXISTS tenure_account.kill_session//
CREATE PROCEDURE tenure_account.kill_session(session_id BIGINT UNSIGNED) SQL SECURITY INVOKER
BEGIN
  DECLARE provided BLOB;
  DECLARE EXIT HANDLER FOR 1094 BEGIN END;  -- the session has ended by itself
  BEGIN
    DECLARE EXIT HANDLER FOR 1095 SET provided = (SELECT COALESCE(MIN(name), '') FROM tenure_account.kill_procedure);
    KILL CONNECTION session_id;
  END;
  IF provided = '' THEN
    CALL tenure_account.fail(31004, 'the installer of the fence needs CONNECTION_ADMIN (MariaDB: CONNECTION ADMIN) to end a session');
  ELSEIF provided IS NOT NULL THEN
    CALL tenure_account.run(CONCAT('CALL ', provided, '(', session_id, ')'));
  END IF;
END//

-- Frees the locks of a frozen holder, which could block every write. It waits for nothing, because
-- the older accounts can still log in. end_sessions reports a session that cannot be ended.
DROP PROCEDURE IF EXISTS tenure_account.signal_sessions//
CREATE PROCEDURE tenure_account.signal_sessions(of_prefix BLOB, below BIGINT UNSIGNED) SQL SECURITY INVOKER
BEGIN
  DECLARE session_id BIGINT UNSIGNED;
  DECLARE older CURSOR FOR SELECT id FROM tenure_account.session
    WHERE IF(LEFT(name, 12) = of_prefix, CAST(SUBSTRING(name, 13) AS UNSIGNED) < below AND NOT masked, FALSE);
  DECLARE EXIT HANDLER FOR NOT FOUND, 31004 BEGIN END;
  OPEN older;
  LOOP
    FETCH older INTO session_id;
    CALL tenure_account.kill_session(session_id);
  END LOOP;
END//

-- The same from the process list alone. A busy session under a definer's name may be anybody's.
DROP PROCEDURE IF EXISTS tenure_account.signal_listed_sessions//
CREATE PROCEDURE tenure_account.signal_listed_sessions(of_prefix BLOB, below BIGINT UNSIGNED) SQL SECURITY INVOKER
BEGIN
  DECLARE session_id BIGINT UNSIGNED;
  DECLARE account BLOB;
  DECLARE spared BOOLEAN;
  DECLARE older CURSOR FOR SELECT id, user, command <> 'Sleep' AS busy FROM information_schema.processlist
    WHERE IF(LEFT(CAST(user AS BINARY), 12) = of_prefix, CAST(SUBSTRING(user, 13) AS UNSIGNED) < below, FALSE)
    ORDER BY busy;
  DECLARE EXIT HANDLER FOR NOT FOUND, 31004 BEGIN END;
  OPEN older;
  LOOP
    FETCH older INTO session_id, account, spared;
    IF spared THEN
      CALL tenure_account.is_definer(account, spared);
    END IF;
    IF spared IS NOT TRUE THEN
      CALL tenure_account.kill_session(session_id);
    END IF;
  END LOOP;
END//

-- The performance schema keeps the statistics of a dropped account, and cannot forget only one.
DROP PROCEDURE IF EXISTS tenure_account.forget_statistics//
CREATE PROCEDURE tenure_account.forget_statistics(own BLOB) SQL SECURITY INVOKER
BEGIN
  DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN END;  -- list_problems names a missing privilege
  IF @@performance_schema AND LEAST(@@performance_schema_accounts_size, @@performance_schema_users_size) < 0
    AND (SELECT inherits FROM tenure_account.lease WHERE prefix = own)
    AND (SELECT COUNT(*) FROM (
           SELECT user FROM performance_schema.accounts WHERE current_connections = 0
           UNION SELECT user FROM performance_schema.users WHERE current_connections = 0) AS idle
         WHERE user REGEXP '^t[0-9a-f]{10}_[0-9]+$') >= 100
  THEN
    TRUNCATE performance_schema.accounts;
    TRUNCATE performance_schema.users;
  END IF;
END//

-- Returns when no session of an older account is left. KILL returns before a session ends, and
-- the session can still commit. `await_logins` also waits for the logins that are under way.
DROP PROCEDURE IF EXISTS tenure_account.end_sessions//
CREATE PROCEDURE tenure_account.end_sessions(of_prefix BLOB, below BIGINT UNSIGNED, await_logins BOOLEAN)
SQL SECURITY INVOKER
BEGIN
  DECLARE give_up DATETIME(3) DEFAULT SYSDATE(3) + INTERVAL 30 SECOND;
  -- Sessions outside of this range are known to be another user's, or to have come too late.
  DECLARE first_unknown BIGINT UNSIGNED DEFAULT 0;
  DECLARE last_unknown BIGINT UNSIGNED DEFAULT (SELECT MAX(id) FROM information_schema.processlist);
  DECLARE awaited, session_id BIGINT UNSIGNED;
  DECLARE account BLOB;
  DECLARE is_older, is_masked, is_unknown, spared BOOLEAN;
  DECLARE sessions CURSOR FOR
    SELECT id, name, masked, (masked AND over_tcp) OR (await_logins AND logging_in),
      IF(LEFT(name, 12) = of_prefix, CAST(SUBSTRING(name, 13) AS UNSIGNED) < below, FALSE)
    FROM tenure_account.session;
  polling: LOOP
    SET awaited = NULL;
    OPEN sessions;
    BEGIN
      DECLARE EXIT HANDLER FOR NOT FOUND BEGIN END;
      LOOP
        FETCH sessions INTO session_id, account, is_masked, is_unknown, is_older;
        -- Anybody may be running a trigger that an older term has created.
        SET spared = FALSE;
        IF is_older AND is_masked THEN
          CALL tenure_account.is_definer(account, spared);
        END IF;
        IF is_older AND spared IS NOT TRUE THEN
          CALL tenure_account.kill_session(session_id);
          SET is_unknown = TRUE;
        ELSEIF session_id NOT BETWEEN first_unknown AND last_unknown THEN
          SET is_unknown = FALSE;
        END IF;
        IF is_unknown THEN
          SET awaited = LEAST(COALESCE(awaited, session_id), session_id);
        END IF;
      END LOOP;
    END;
    CLOSE sessions;
    IF awaited IS NULL THEN
      LEAVE polling;
    ELSEIF SYSDATE(3) > give_up THEN
      CALL tenure_account.fail(31004, CONCAT('after 30 s, session ', awaited,
        ' may still be of an older term. Wait until it ends, or turn on performance_schema'));
    END IF;
    SET first_unknown = awaited;
    DO SLEEP(0.002);
  END LOOP;
END//

-- Ends the terms under `below`. The account of a definer stays, locked. Those under `lowest` were
-- locked by an earlier term, so none of their logins is under way.
DROP PROCEDURE IF EXISTS tenure_account.end_terms//
CREATE PROCEDURE tenure_account.end_terms(of_prefix BLOB, lowest BIGINT, below BIGINT UNSIGNED)
SQL SECURITY INVOKER
BEGIN
  DECLARE account, account_name BLOB;
  DECLARE recent, needed, kept BOOLEAN DEFAULT FALSE;
  DECLARE older CURSOR FOR
    SELECT quoted, name, generation >= lowest FROM tenure_account.account
    WHERE prefix = of_prefix AND generation < below;
  OPEN older;
  BEGIN
    DECLARE EXIT HANDLER FOR NOT FOUND BEGIN END;
    LOOP
      FETCH older INTO account, account_name, recent;
      CALL tenure_account.run(CONCAT('ALTER USER ', account, ' ACCOUNT LOCK'));
    END LOOP;
  END;
  CLOSE older;
  -- Until its sessions are gone, an account can become a definer.
  CALL tenure_account.end_sessions(of_prefix, below, FALSE);
  OPEN older;
  BEGIN
    DECLARE EXIT HANDLER FOR NOT FOUND BEGIN END;
    DECLARE CONTINUE HANDLER FOR 4006 SET needed = TRUE;  -- by an object that the installer cannot see
    LOOP
      FETCH older INTO account, account_name, recent;
      CALL tenure_account.is_definer(account_name, needed);
      SET needed = needed IS NOT FALSE;  -- if unknown, a later term asks again
      IF NOT needed THEN
        CALL tenure_account.run(CONCAT('DROP USER ', account));
      END IF;
      SET kept = kept OR (needed AND recent);
    END LOOP;
  END;
  -- A login that began before the lock can succeed. After DROP USER it gets no privileges.
  CALL tenure_account.end_sessions(of_prefix, below, kept);
END//

-- `tenure exec` calls unlock_table, has_fence, begin_term and open_account, in this order. All are safe
-- to repeat. They send nothing while they hold the named lock, so a frozen caller cannot keep it.

-- Copies each fence's names into a view that reads no table: a hash of the lease and the login, then the prefix.
DROP PROCEDURE IF EXISTS tenure_account.record_callers//
CREATE PROCEDURE tenure_account.record_callers() SQL SECURITY INVOKER
BEGIN
  DECLARE entry BLOB;
  DECLARE entries MEDIUMBLOB DEFAULT '';
  DECLARE fences CURSOR FOR SELECT CONCAT(SHA2(CONCAT(name, '/', login), 256), prefix, ' ') FROM tenure_account.lease;
  OPEN fences;
  BEGIN
    DECLARE EXIT HANDLER FOR NOT FOUND BEGIN END;
    LOOP
      FETCH fences INTO entry;
      SET entries = CONCAT(entries, entry);
    END LOOP;
  END;
  CALL tenure_account.run(CONCAT(
    'CREATE OR REPLACE SQL SECURITY INVOKER VIEW tenure_account.caller AS SELECT ', QUOTE(entries), ' AS entries'));
END//

-- If a table that begin_term reads before it ends sessions stays locked for a second, ends the sessions
-- of the caller's older terms. To find them it reads information_schema, which nobody can lock.
DROP PROCEDURE IF EXISTS tenure_account.unlock_table//
CREATE PROCEDURE tenure_account.unlock_table(of_lease BLOB, below BIGINT) SQL SECURITY DEFINER
BEGIN
  DECLARE table_wait BIGINT DEFAULT @@lock_wait_timeout;
  DECLARE row_wait BIGINT DEFAULT @@innodb_lock_wait_timeout;
  DECLARE counted BIGINT;
  DECLARE locked BOOLEAN DEFAULT FALSE;
  DECLARE wanted, own BLOB;
  SET SESSION lock_wait_timeout = 1, SESSION innodb_lock_wait_timeout = 1;
  BEGIN
    DECLARE EXIT HANDLER FOR 1205 SET locked = TRUE;
    DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN END;  -- has_fence reports it
    -- A lock that allows this read lasts until begin_term ends its session.
    SELECT COUNT(holder) INTO counted FROM tenure_account.lease WHERE name = of_lease LOCK IN SHARE MODE;
    SELECT COUNT(*) INTO counted FROM tenure_account.session WHERE FALSE;
  END;
  COMMIT;
  SET SESSION lock_wait_timeout = table_wait, SESSION innodb_lock_wait_timeout = row_wait;
  IF locked THEN
    SET wanted = SHA2(CONCAT(of_lease, '/', CAST(REGEXP_REPLACE(USER(), '@[^@]*$', '') AS BINARY)), 256);
    SET own = (SELECT SUBSTRING(view_definition, NULLIF(LOCATE(wanted, CAST(view_definition AS BINARY)), 0) + LENGTH(wanted), 12)
               FROM information_schema.views WHERE table_schema = 'tenure_account' AND table_name = 'caller');
    IF own IS NOT NULL THEN
      CALL tenure_account.signal_listed_sessions(own, below);
      CALL tenure_account.signal_sessions(own, below);
    END IF;
  END IF;
END//

DROP PROCEDURE IF EXISTS tenure_account.find_fence//
CREATE PROCEDURE tenure_account.find_fence(of_lease BLOB, OUT found_prefix VARCHAR(12))
SQL SECURITY INVOKER
  SET found_prefix = (SELECT prefix FROM tenure_account.lease WHERE name = of_lease
    AND login = CAST(REGEXP_REPLACE(USER(), '@[^@]*$', '') AS BINARY))//

DROP PROCEDURE IF EXISTS tenure_account.has_fence//
CREATE PROCEDURE tenure_account.has_fence(of_lease BLOB) SQL SECURITY DEFINER
BEGIN
  DECLARE own VARCHAR(12);
  CALL tenure_account.find_fence(of_lease, own);
  SELECT own IS NOT NULL;
END//

-- Takes the lock of the caller's fence, and refuses a stale generation.
DROP PROCEDURE IF EXISTS tenure_account.lock_current//
CREATE PROCEDURE tenure_account.lock_current(of_lease BLOB, given BIGINT, OUT own VARCHAR(12))
SQL SECURITY INVOKER
BEGIN
  DECLARE newest BIGINT UNSIGNED;
  CALL tenure_account.find_fence(of_lease, own);
  IF own IS NULL THEN
    CALL tenure_account.fail(31005, CONCAT(USER(), ' may not begin a term of ', of_lease));
  ELSEIF CAST(@@GLOBAL.read_only AS CHAR) NOT IN ('0', 'OFF') THEN
    -- The installer may write here all the same, which would stop replication.
    CALL tenure_account.fail(31003, 'this server is read-only; set MYSQL_HOST to the primary');
  ELSEIF IS_USED_LOCK(own) THEN  -- any session can take a named lock
    IF EXISTS (SELECT 1 FROM tenure_account.session WHERE id = IS_USED_LOCK(own) AND LEFT(name, 12) = own) THEN
      CALL tenure_account.signal_sessions(own, given);
    END IF;
  END IF;
  IF GET_LOCK(own, 40) IS NOT TRUE THEN
    CALL tenure_account.fail(31004, 'after 40 s, another term is still beginning');
  END IF;
  -- After a crash or a restore, the accounts can be newer than the row.
  SELECT MAX(generation) INTO newest FROM (
    SELECT generation FROM tenure_account.lease WHERE prefix = own
    UNION ALL SELECT generation FROM tenure_account.account WHERE prefix = own) AS known;
  IF (given >= newest AND given > 0) IS NOT TRUE THEN
    DO RELEASE_LOCK(own);
    CALL tenure_account.fail(31001,
      CONCAT('stale generation ', given, '; the store has ', newest, ' for ', of_lease));
  END IF;
END//

-- Raises the generation and ends the older terms. Returns the role, and whether the caller has
-- to check for prepared transactions, which a procedure cannot list.
DROP PROCEDURE IF EXISTS tenure_account.begin_term//
CREATE PROCEDURE tenure_account.begin_term(of_lease BLOB, given BIGINT, new_holder BLOB, of_namespace BLOB)
SQL SECURITY DEFINER
BEGIN
  DECLARE own VARCHAR(12);
  DECLARE stored_namespace, stored_holder, of_role BLOB;
  DECLARE stored_generation, last_drained, last_opened BIGINT;
  DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN DO RELEASE_ALL_LOCKS(); RESIGNAL; END;
  CALL tenure_account.lock_current(of_lease, given, own);
  SELECT namespace, holder, role_name, generation, drained, opened
    INTO stored_namespace, stored_holder, of_role, stored_generation, last_drained, last_opened
    FROM tenure_account.lease WHERE prefix = own;
  IF of_namespace <> '' AND stored_namespace NOT IN ('', of_namespace) THEN
    CALL tenure_account.fail(31007, CONCAT('this fence belongs to the namespace ', stored_namespace));
  ELSEIF given = stored_generation AND NOT new_holder <=> stored_holder THEN
    CALL tenure_account.fail(31001, CONCAT('generation ', given, ' belongs to ', stored_holder));
  END IF;
  CALL tenure_account.signal_sessions(own, given);
  UPDATE tenure_account.lease
    SET salt = IF(given > stored_generation, RANDOM_BYTES(32), salt), generation = given,
        holder = new_holder, namespace = IF(namespace = '', of_namespace, namespace)
    WHERE prefix = own;
  COMMIT;
  IF last_drained < given THEN
    IF last_drained > 0 OR EXISTS (SELECT 1 FROM tenure_account.account WHERE prefix = own) THEN
      CALL tenure_account.end_terms(own, last_drained, given);
      CALL tenure_account.forget_statistics(own);
    END IF;
    UPDATE tenure_account.lease SET drained = given WHERE prefix = own;
    COMMIT;
  END IF;
  DO RELEASE_LOCK(own);
  SELECT of_role, last_opened < given;
END//

-- Returns the term's account and its password. `client_key` may be logged and the salt may be
-- read, but neither gives the password alone.
DROP PROCEDURE IF EXISTS tenure_account.open_account//
CREATE PROCEDURE tenure_account.open_account(of_lease BLOB, given BIGINT, client_key BLOB)
SQL SECURITY DEFINER
BEGIN
  DECLARE own VARCHAR(12);
  DECLARE secret, of_salt, of_role, of_login, known BLOB;
  DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN DO RELEASE_ALL_LOCKS(); RESIGNAL; END;
  CALL tenure_account.lock_current(of_lease, given, own);
  SELECT MAX(salt), MAX(role_name), MAX(login), MAX(fingerprint)
    INTO of_salt, of_role, of_login, known
    FROM tenure_account.lease WHERE prefix = own AND drained = given;
  CALL tenure_account.derive_password(CONCAT(of_salt, client_key), secret);
  IF secret IS NULL THEN
    CALL tenure_account.fail(31003, 'the term has not begun');
  ELSEIF known <> SHA2(secret, 256)
      OR NOT EXISTS (SELECT 1 FROM tenure_account.account WHERE name = CONCAT(own, given)) THEN
    CALL tenure_account.create_account(CONCAT(own, given), secret, of_role, of_login);
    SET known = SHA2(secret, 256);
    UPDATE tenure_account.lease SET opened = given, fingerprint = known WHERE prefix = own;
    COMMIT;
  END IF;
  DO RELEASE_LOCK(own);
  SELECT CONCAT(own, given), secret;
END//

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

-- GRANT or REVOKE what the standing account needs, for each of its hosts.
DROP PROCEDURE IF EXISTS tenure_account.set_login_privileges//
CREATE PROCEDURE tenure_account.set_login_privileges(of_login BLOB, granted BOOLEAN) SQL SECURITY INVOKER
BEGIN
  DECLARE verb BLOB DEFAULT IF(granted, 'GRANT ', 'REVOKE ');
  DECLARE account BLOB;
  DECLARE hosts CURSOR FOR
    SELECT CONCAT(IF(granted, ' TO ', ' FROM '), quoted) FROM tenure_account.account WHERE name = of_login;
  DECLARE EXIT HANDLER FOR NOT FOUND BEGIN END;
  DECLARE CONTINUE HANDLER FOR 1141 BEGIN END;  -- revoked already
  -- An installer with a partial revoke cannot revoke a global privilege, so XA_RECOVER_ADMIN stays.
  DECLARE CONTINUE HANDLER FOR 3879 IF granted THEN RESIGNAL; END IF;
  OPEN hosts;
  LOOP
    FETCH hosts INTO account;
    CALL tenure_account.run(CONCAT(verb, 'EXECUTE ON tenure_account.*', account));
    IF VERSION() NOT LIKE '%MariaDB%' THEN
      BEGIN
        DECLARE EXIT HANDLER FOR 1227
          CALL tenure_account.fail(31008, 'the installer needs XA_RECOVER_ADMIN WITH GRANT OPTION');
        CALL tenure_account.run(CONCAT(verb, 'XA_RECOVER_ADMIN ON *.*', account));
      END;
    END IF;
  END LOOP;
END//

-- After a restore, creates the locked accounts that the objects of earlier terms run as.
DROP PROCEDURE IF EXISTS tenure_account.restore_definers//
CREATE PROCEDURE tenure_account.restore_definers(own BLOB, of_role BLOB) SQL SECURITY INVOKER
BEGIN
  DECLARE lost, account, secret BLOB;
  DECLARE definers CURSOR FOR
    SELECT name, CONCAT('`', name, '`@`', REPLACE(host, '`', '``'), '`')
    FROM tenure_account.missing_definer WHERE LEFT(name, 12) = own;
  DECLARE EXIT HANDLER FOR NOT FOUND, 1227, 4006 BEGIN END;  -- list_problems names what is left
  OPEN definers;
  LOOP
    FETCH definers INTO lost, account;
    CALL tenure_account.derive_password(RANDOM_BYTES(32), secret);
    CALL tenure_account.run(CONCAT('CREATE USER ', account, ' IDENTIFIED BY ''', secret, ''' ACCOUNT LOCK'));
    CALL tenure_account.give_role(of_role, account);
    UPDATE tenure_account.lease SET fingerprint = '' WHERE CONCAT(prefix, generation) = lost;
    COMMIT;
  END LOOP;
END//

DROP PROCEDURE IF EXISTS tenure_account.install_fence//
CREATE PROCEDURE tenure_account.install_fence(of_lease BLOB, of_role BLOB, of_login BLOB) SQL SECURITY INVOKER
BEGIN
  DECLARE own, other, secret, earlier_login BLOB;
  DECLARE clustered BOOLEAN;
  CALL tenure_account.derive_prefix(of_lease, of_role, own);
  CALL tenure_account.has_other_writers(clustered);
  IF clustered AND NOT EXISTS (SELECT 1 FROM tenure_account.lease WHERE prefix = own) THEN
    CALL tenure_account.fail(31008,
      'this cluster has several writers, and a term ends sessions on only one; use examples/fences/mariadb');
  END IF;
  SELECT MAX(name) INTO other FROM (SELECT of_role AS name UNION SELECT of_login) AS given
    WHERE name NOT IN (SELECT name FROM tenure_account.account);
  IF other IS NOT NULL THEN
    CALL tenure_account.fail(31008, CONCAT('create the role and the login first; there is no ', other));
  END IF;
  -- The accounts of that role would stay valid.
  SELECT MAX(role_name) INTO other FROM tenure_account.lease
    WHERE name = of_lease AND login = of_login AND role_name <> of_role;
  IF other IS NOT NULL THEN
    CALL tenure_account.fail(31008, CONCAT('first remove the fence of this lease and login with the role ', other));
  END IF;
  -- Tries what a term will need, with an account that is older than any term's.
  BEGIN
    DECLARE EXIT HANDLER FOR 1044, 1045, 1227, 1698 BEGIN
      CALL tenure_account.end_terms(own, 0, 1);
      CALL tenure_account.fail(31008, 'the installer needs the role WITH ADMIN OPTION, and on MariaDB also UPDATE ON mysql.*');
    END;
    CALL tenure_account.derive_password(RANDOM_BYTES(32), secret);
    CALL tenure_account.create_account(CONCAT(own, 0), secret, of_role, of_login);
    CALL tenure_account.run(CONCAT('DROP USER ',
      (SELECT GROUP_CONCAT(quoted) FROM tenure_account.account WHERE name = CONCAT(own, 0))));
  END;
  CALL tenure_account.set_login_privileges(of_login, TRUE);
  SELECT MAX(login) INTO earlier_login FROM tenure_account.lease WHERE prefix = own;
  INSERT INTO tenure_account.lease (name, role_name, login, prefix, inherits)
    VALUES (of_lease, of_role, of_login, own, TRUE)
    ON DUPLICATE KEY UPDATE login = of_login, namespace = '';
  COMMIT;
  CALL tenure_account.record_callers();
  IF earlier_login NOT IN (SELECT login FROM tenure_account.lease) THEN
    CALL tenure_account.set_login_privileges(earlier_login, FALSE);
  END IF;
  IF earlier_login <> of_login THEN
    SELECT CONVERT(CONCAT(of_login, ' replaces ', earlier_login, ' as the --login. Only the new one can begin terms. ',
                          'No other program should use it.') USING utf8mb4) AS warning;
  END IF;
  CALL tenure_account.restore_definers(own, of_role);
  CALL tenure_account.list_problems(own);
END//

DELIMITER ;
CALL tenure_account.install_fence('billing', 'billing_writer', 'billing_job');
DROP PROCEDURE tenure_account.install_fence;
DROP PROCEDURE tenure_account.restore_definers;
SELECT 'Backups: restore without the DEFINER clauses that name the account of a term, and install the fence again.' AS note;
SET sql_mode = @tenure_sql_mode;
