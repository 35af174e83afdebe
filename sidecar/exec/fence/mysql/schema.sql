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
