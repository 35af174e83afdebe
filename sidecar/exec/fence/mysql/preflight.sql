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
