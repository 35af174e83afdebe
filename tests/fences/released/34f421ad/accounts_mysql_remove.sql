-- Printed by tenure fence mysql. Safe to repeat.
SET NAMES utf8mb4;
SET @tenure_sql_mode = @@sql_mode;
SET sql_mode = 'STRICT_ALL_TABLES';
DELIMITER //

CREATE DATABASE IF NOT EXISTS tenure_account CHARACTER SET utf8mb4 COLLATE utf8mb4_bin//

-- The procedures run as their installer, so this comes before any of them is replaced.
-- Without these, the server would hide sessions and definers, and report no error. MySQL does
-- not list the privileges of an installer's roles, so for such an installer this checks only
-- PROCESS.
DROP PROCEDURE IF EXISTS tenure_account.check_installer//
CREATE PROCEDURE tenure_account.check_installer() SQL SECURITY DEFINER
BEGIN
  DECLARE missing VARCHAR(128);
  DECLARE counted BIGINT;
  SELECT COUNT(*) INTO counted FROM information_schema.innodb_trx;
  SELECT COUNT(*) INTO counted FROM mysql.user;
  SELECT GROUP_CONCAT(needed SEPARATOR ', ') INTO missing FROM (
    SELECT 'SELECT' AS needed UNION SELECT 'TRIGGER' UNION SELECT 'EVENT' UNION SELECT 'CREATE USER'
    UNION SELECT 'PROCESS'
    UNION SELECT IF(VERSION() LIKE '%MariaDB%', 'CONNECTION ADMIN', 'CONNECTION_ADMIN')) AS every
  WHERE NOT EXISTS (
    SELECT 1 FROM information_schema.user_privileges
    WHERE CAST(REPLACE(grantee, '''', '') AS BINARY) = CAST(REPLACE(CURRENT_USER(), '''', '') AS BINARY)
      AND (CAST(privilege_type AS BINARY) = needed OR (privilege_type = 'SUPER' AND needed LIKE 'CONN%')));
  IF missing IS NOT NULL AND (VERSION() LIKE '%MariaDB%' OR CURRENT_ROLE() = 'NONE') THEN
    SET missing = CONCAT('the installer needs ', missing, ' ON *.*');
    SIGNAL SQLSTATE '45000' SET MYSQL_ERRNO = 31008, MESSAGE_TEXT = missing;
  END IF;
END//
CALL tenure_account.check_installer()//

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
-- Only standing accounts run these procedures, where they wait for each other.
WHERE p.id <> CONNECTION_ID() AND NOT CAST(p.db AS BINARY) <=> 'tenure_account'//

DROP PROCEDURE IF EXISTS tenure_account.run//
CREATE PROCEDURE tenure_account.run(statement BLOB) SQL SECURITY INVOKER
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

-- Whether a view, routine, trigger or event needs this account.
DROP PROCEDURE IF EXISTS tenure_account.is_definer//
CREATE PROCEDURE tenure_account.is_definer(account BLOB, OUT answer BOOLEAN) SQL SECURITY INVOKER
BEGIN
  DECLARE pattern TEXT DEFAULT CONCAT(CONVERT(account USING utf8mb4), '@%');
  SET answer = EXISTS (SELECT 1 FROM information_schema.routines WHERE definer LIKE pattern)
    OR EXISTS (SELECT 1 FROM information_schema.events WHERE definer LIKE pattern)
    OR EXISTS (SELECT 1 FROM information_schema.triggers WHERE definer LIKE pattern)
    OR EXISTS (SELECT 1 FROM information_schema.views WHERE definer LIKE pattern);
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
  DECLARE quoted_role BLOB DEFAULT CONCAT('`', REPLACE(of_role, '`', '``'), '`');
  DECLARE identified BLOB DEFAULT CONCAT(' IDENTIFIED BY ''', secret, '''');
  DECLARE account, options BLOB;
  DECLARE hosts CURSOR FOR
    SELECT CONCAT('`', new_name, '`@`', REPLACE(host, '`', '``'), '`'), IF(needs_tls, ' REQUIRE SSL', '')
    FROM tenure_account.account WHERE name = of_login;
  DECLARE EXIT HANDLER FOR NOT FOUND BEGIN END;
  -- MySQL keeps a password out of its logs. MariaDB would write it to the binary log.
  IF mariadb THEN
    SET identified = CONCAT(' IDENTIFIED BY PASSWORD ''*', UPPER(SHA1(UNHEX(SHA1(secret)))), '''');
  END IF;
  OPEN hosts;
  LOOP
    FETCH hosts INTO account, options;
    CALL tenure_account.run(CONCAT(
      IF(EXISTS (SELECT 1 FROM tenure_account.account WHERE quoted = account), 'ALTER', 'CREATE'),
      ' USER ', account, identified, options, ' ACCOUNT UNLOCK'));
    CALL tenure_account.run(CONCAT('GRANT ', quoted_role, ' TO ', account));
    CALL tenure_account.run(CONCAT('SET DEFAULT ROLE ', quoted_role, IF(mariadb, ' FOR ', ' TO '), account));
    IF mariadb THEN
      CALL tenure_account.copy_privileges(of_role, account);
    END IF;
  END LOOP;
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
  DECLARE CONTINUE HANDLER FOR 1094 BEGIN END;  -- the session has ended by itself
  DECLARE EXIT HANDLER FOR 1095
    CALL tenure_account.fail(31004, 'the installer of the fence needs CONNECTION_ADMIN (MariaDB: CONNECTION ADMIN) to end a session');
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
        IF is_older AND NOT spared THEN
          KILL CONNECTION session_id;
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
      IF NOT needed THEN
        CALL tenure_account.run(CONCAT('DROP USER ', account));
      END IF;
      SET kept = kept OR (needed AND recent);
    END LOOP;
  END;
  -- A login that began before the lock can succeed. After DROP USER it gets no privileges.
  CALL tenure_account.end_sessions(of_prefix, below, kept);
END//

-- `tenure exec` calls has_fence, begin_term and open_account, in this order. All are safe to
-- repeat. They send nothing while they hold the named lock, so a frozen caller cannot keep it.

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
  ELSEIF GET_LOCK(own, 40) IS NOT TRUE THEN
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
  UPDATE tenure_account.lease
    SET salt = IF(given > stored_generation, RANDOM_BYTES(32), salt), generation = given,
        holder = new_holder, namespace = IF(namespace = '', of_namespace, namespace)
    WHERE prefix = own;
  COMMIT;
  IF last_drained < given THEN
    IF last_drained > 0 OR EXISTS (SELECT 1 FROM tenure_account.account WHERE prefix = own) THEN
      CALL tenure_account.end_terms(own, last_drained, given);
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

DROP PROCEDURE IF EXISTS tenure_account.remove_fence//
CREATE PROCEDURE tenure_account.remove_fence(of_lease BLOB, of_role BLOB) SQL SECURITY INVOKER
BEGIN
  DECLARE own, of_login BLOB;
  SELECT MAX(prefix), MAX(login) INTO own, of_login FROM tenure_account.lease
    WHERE name = of_lease AND role_name = of_role;
  IF own IS NOT NULL THEN
    DO GET_LOCK(CONVERT(own USING utf8mb4), 40);
    CALL tenure_account.end_terms(own, 0, ~0);
    DELETE FROM tenure_account.lease WHERE prefix = own;
    COMMIT;
    IF NOT EXISTS (SELECT 1 FROM tenure_account.lease WHERE login = of_login) THEN
      CALL tenure_account.set_login_privileges(of_login, FALSE);
    END IF;
    DO RELEASE_LOCK(CONVERT(own USING utf8mb4));
  END IF;
END//

DROP PROCEDURE IF EXISTS tenure_account.install_fence//
CREATE PROCEDURE tenure_account.install_fence(of_lease BLOB, of_role BLOB, of_login BLOB) SQL SECURITY INVOKER
BEGIN
  DECLARE own BLOB DEFAULT CONCAT('t', LEFT(SHA2(CONCAT(of_lease, '/', of_role), 256), 10), '_');
  DECLARE other, secret, earlier_login BLOB;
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
  INSERT INTO tenure_account.lease (name, role_name, login, prefix) VALUES (of_lease, of_role, of_login, own)
    ON DUPLICATE KEY UPDATE login = of_login, namespace = '';
  COMMIT;
  IF earlier_login NOT IN (SELECT login FROM tenure_account.lease) THEN
    CALL tenure_account.set_login_privileges(earlier_login, FALSE);
  END IF;
END//

DELIMITER ;
CALL tenure_account.remove_fence('billing', 'billing_writer');
SET @tenure_statement = IF(EXISTS (SELECT 1 FROM tenure_account.lease), 'DO 0', 'DROP DATABASE tenure_account');
PREPARE tenure_statement FROM @tenure_statement;
EXECUTE tenure_statement;
SET sql_mode = @tenure_sql_mode;
