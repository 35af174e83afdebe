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
