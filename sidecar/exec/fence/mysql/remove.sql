-- Only a procedure can branch, so the removal makes one, and drops it at the end.
CREATE DATABASE IF NOT EXISTS tenure_account CHARACTER SET utf8mb4 COLLATE utf8mb4_bin//

-- What the user keeps in this database. It stops the removal of the last fence from dropping it.
CREATE OR REPLACE SQL SECURITY INVOKER VIEW tenure_account.foreign_object AS
SELECT CAST(table_name AS BINARY) AS name FROM information_schema.tables
WHERE table_schema = 'tenure_account' AND CAST(table_name AS BINARY) NOT IN (
  'lease', 'account', 'account_options', 'caller', 'defined_object', 'foreign_object', 'kill_procedure',
  'missing_definer', 'session')
UNION SELECT CAST(event_name AS BINARY) FROM information_schema.events WHERE event_schema = 'tenure_account'
UNION SELECT CAST(routine_name AS BINARY) FROM information_schema.routines
WHERE routine_schema = 'tenure_account' AND (routine_type <> 'PROCEDURE' OR CAST(routine_name AS BINARY) NOT IN (
  'installer_has', 'missing_privileges', 'check_installer', 'run', 'fail',
  'is_definer', 'copy_privileges', 'give_role', 'derive_prefix', 'derive_password', 'create_account', 'kill_session',
  'signal_sessions', 'signal_listed_sessions', 'forget_statistics', 'end_sessions', 'end_terms',
  'record_callers', 'unlock_table', 'find_fence', 'has_fence', 'lock_current', 'begin_term', 'open_account',
  'has_other_writers', 'can_lock_routines', 'list_problems', 'problems',
  'set_login_privileges', 'remove_fence', 'restore_definers', 'install_fence'))//

-- A removal that fails leaves this behind, where standing accounts can call it, so it lends no rights.
DROP PROCEDURE IF EXISTS tenure_account.remove_fence//
CREATE PROCEDURE tenure_account.remove_fence(of_lease BLOB, of_role BLOB) SQL SECURITY INVOKER
removal: BEGIN
  DECLARE own, of_login, missing BLOB;
  DECLARE counted BIGINT;
  SET @tenure_unused = FALSE;
  IF NOT EXISTS (SELECT 1 FROM information_schema.tables WHERE table_schema = 'tenure_account' AND table_name = 'lease') THEN
    SET @tenure_unused = NOT EXISTS (SELECT 1 FROM tenure_account.foreign_object);
    SELECT 'nothing was removed: this server has no fence' AS removal;
    LEAVE removal;
  END IF;
  -- Without these privileges, the server would hide sessions and definers. This table needs PROCESS.
  SELECT COUNT(*) INTO counted FROM information_schema.innodb_trx;
  BEGIN
    DECLARE EXIT HANDLER FOR 1305 BEGIN END;  -- here and below: version 0.2.0 lacks the procedure
    CALL tenure_account.missing_privileges(missing);
  END;
  IF CONVERT(missing USING utf8mb4) REGEXP 'SELECT|TRIGGER|EVENT' THEN
    CALL tenure_account.fail(31008, CONCAT('the removal needs ', missing, ' ON *.*'));
  END IF;
  SELECT MAX(prefix), MAX(login) INTO own, of_login FROM tenure_account.lease
    WHERE name = of_lease AND role_name = of_role;
  IF own IS NOT NULL THEN
    DO GET_LOCK(CONVERT(own USING utf8mb4), 40);
    BEGIN
      DECLARE EXIT HANDLER FOR 1305 BEGIN END;
      CALL tenure_account.signal_sessions(own, ~0);
    END;
    CALL tenure_account.end_terms(own, 0, ~0);
    DELETE FROM tenure_account.lease WHERE prefix = own;
    COMMIT;
    BEGIN
      DECLARE EXIT HANDLER FOR 1305 BEGIN END;
      CALL tenure_account.record_callers();
    END;
    IF NOT EXISTS (SELECT 1 FROM tenure_account.lease WHERE login = of_login) THEN
      BEGIN
        DECLARE EXIT HANDLER FOR 3879 BEGIN END;  -- up to version 0.4.0, the procedure lacks this handler
        CALL tenure_account.set_login_privileges(of_login, FALSE);
      END;
    END IF;
    DO RELEASE_LOCK(CONVERT(own USING utf8mb4));
  END IF;
  SET @tenure_unused = NOT EXISTS (SELECT 1 FROM tenure_account.lease) AND NOT EXISTS (SELECT 1 FROM tenure_account.foreign_object);
  SELECT CONVERT(CONCAT(IF(own IS NULL, 'nothing was removed: there is no', 'removed the'),
                        ' fence of ', of_lease, ' with --role ', of_role) USING utf8mb4) AS removal
  UNION ALL SELECT CONVERT(CONCAT('the account ', name, ' remains, locked, as a definer') USING utf8mb4)
  FROM tenure_account.account WHERE prefix = own
  UNION ALL SELECT CONVERT(CONCAT('the database tenure_account remains, because it has ', name) USING utf8mb4)
  FROM tenure_account.foreign_object WHERE NOT EXISTS (SELECT 1 FROM tenure_account.lease)
  UNION ALL SELECT CONVERT(CONCAT('fences that remain on this server: ', COALESCE(
    GROUP_CONCAT(IF(LOCATE(':', name), CONCAT('--group ', INSERT(name, LOCATE(':', name), 6, ' --lock ')), CONCAT('--lease ', name)),
                 ' --role ', role_name SEPARATOR ', '), 'none')) USING utf8mb4)
  FROM tenure_account.lease;
END//
