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
