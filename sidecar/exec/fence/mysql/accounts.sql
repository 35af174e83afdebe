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
