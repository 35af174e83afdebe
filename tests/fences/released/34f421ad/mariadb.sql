-- The fence: one row for each protected resource, and a procedure that is
-- called first in the transaction that writes the data. MariaDB and MySQL.
-- To install or upgrade it: mariadb --delimiter=// DATABASE < fence.sql
--
-- Names are VARBINARY: the usual collations take 'a' and 'A' for one holder.

CREATE TABLE IF NOT EXISTS fence (
  resource      VARBINARY(200) PRIMARY KEY,
  fencing_token BIGINT         NOT NULL DEFAULT 0,
  holder        VARBINARY(253) NOT NULL DEFAULT ''
) ENGINE = InnoDB;

-- Which operations were done: an answer that was lost may be asked for again.
CREATE TABLE IF NOT EXISTS fence_operation (
  resource VARBINARY(200) NOT NULL,
  id       VARBINARY(200) NOT NULL,
  done_at  TIMESTAMP      NOT NULL DEFAULT CURRENT_TIMESTAMP,
  PRIMARY KEY (resource, id)
) ENGINE = InnoDB;

-- The procedures run as the user who creates them. If that user cannot write the
-- table, stop here, before a working procedure is replaced.
INSERT INTO fence (resource) SELECT resource FROM fence WHERE FALSE
  ON DUPLICATE KEY UPDATE holder = '';

-- Applications call the last three procedures; the others are internal. They
-- come first so that an upgrade never leaves a caller without them. Only
-- MariaDB runs the comments marked M!, and only MySQL those marked 80029.
--
-- MySQL can replace a procedure only by dropping it, with its grants. It therefore
-- keeps the existing ones, and a changed internal procedure needs a new name.
--
-- Parameters are wider than their columns, and tokens arrive as text, because
-- the server would otherwise truncate or round them before they can be checked.

-- Returns the token as a number, or fails with error 31002.
CREATE /*M! OR REPLACE */ PROCEDURE /*!80029 IF NOT EXISTS */ fence_check_arguments(
  of_resource VARBINARY(255), token VARCHAR(64) CHARACTER SET latin1,
  OUT generation BIGINT)
BEGIN
  DECLARE exact DECIMAL(65, 30);
  DECLARE message VARCHAR(128);

  IF of_resource IS NULL OR LENGTH(of_resource) > 200 THEN
    SIGNAL SQLSTATE '22023' SET MYSQL_ERRNO = 31002,
      MESSAGE_TEXT = 'invalid resource: pass a name of at most 200 bytes';
  END IF;
  -- Some drivers send every number as a double, which reads 42.0 or 1.7e15.
  IF token REGEXP '^[0-9]{1,16}([.][0-9]{1,30})?(e[+]?1?[0-9])?$' THEN
    SET exact = token;
  END IF;
  IF exact BETWEEN 1 AND 9007199254740991 AND exact = FLOOR(exact) THEN
    SET generation = exact;
  ELSE
    SET message = CONCAT('invalid token ', QUOTE(LEFT(token, 20)),
      ': pass the generation, an integer from 1 to 9007199254740991');
    SIGNAL SQLSTATE '22023' SET MYSQL_ERRNO = 31002, MESSAGE_TEXT = message;
  END IF;
END;

-- Fails with error 31003 in autocommit mode, where a savepoint does not outlive
-- its statement. MySQL has no variable for this.
CREATE /*M! OR REPLACE */ PROCEDURE /*!80029 IF NOT EXISTS */ fence_require_transaction()
BEGIN
  DECLARE EXIT HANDLER FOR 1305
    SIGNAL SQLSTATE '25000' SET MYSQL_ERRNO = 31003, MESSAGE_TEXT =
      'no transaction: run START TRANSACTION before the fence and the write';
  SAVEPOINT fence_probe;
  RELEASE SAVEPOINT fence_probe;
END;

-- Does nothing, but a trigger or stored function may not call it (error 1422).
CREATE /*M! OR REPLACE */ PROCEDURE /*!80029 IF NOT EXISTS */ fence_probe_top_level()
BEGIN
  IF FALSE THEN
    COMMIT;
  END IF;
END;

-- Takes or releases the named locks that spell out a token: PREFIX0, and PREFIXn
-- for each power of two n in it. A server without named locks skips this.
CREATE /*M! OR REPLACE */ PROCEDURE /*!80029 IF NOT EXISTS */ fence_set_locks(
  prefix VARCHAR(48) CHARACTER SET ascii, bits BIGINT, taking BOOLEAN)
BEGIN
  DECLARE lowest BIGINT DEFAULT 0;
  DECLARE EXIT HANDLER FOR 1235 BEGIN END;
  REPEAT
    DO IF(taking, GET_LOCK(CONCAT(prefix, lowest), 0),
                  RELEASE_LOCK(CONCAT(prefix, lowest)));
    SET bits = bits - lowest;
    SET lowest = bits & ~(bits - 1);
  UNTIL bits = 0 END REPEAT;
END;

-- Shows other sessions which token this one uses for a resource. A table cannot
-- do that: an uncommitted row is invisible, and reading one before the fence
-- would give the caller an outdated snapshot. Named locks are not transactional.
--
-- @fence_tokens lists the session's 16 most recent resources, in entries of 34
-- characters: "SCOPE:TOKEN,". The locks change only when an entry does.
CREATE /*M! OR REPLACE */ PROCEDURE /*!80029 IF NOT EXISTS */ fence_publish_token(
  scope CHAR(16) CHARACTER SET ascii, generation BIGINT)
BEGIN
  DECLARE entries VARCHAR(600) CHARACTER SET ascii
    DEFAULT COALESCE(@fence_tokens, '');
  DECLARE entry CHAR(34) CHARACTER SET ascii
    DEFAULT CONCAT(scope, ':', LPAD(generation, 16, '0'), ',');
  DECLARE replaced CHAR(34) CHARACTER SET ascii DEFAULT '';
  DECLARE place INT DEFAULT LOCATE(CONCAT(scope, ':'), entries);

  IF place > 0 OR LENGTH(entries) >= 16 * 34 THEN
    SET replaced = SUBSTRING(entries, GREATEST(place, 1), 34);
  END IF;
  IF replaced <> entry THEN
    IF replaced <> '' THEN
      CALL fence_set_locks(
        CONCAT('fence.', LEFT(replaced, 16), '.', CONNECTION_ID(), '.'),
        SUBSTRING(replaced, 18, 16), FALSE);
    END IF;
    CALL fence_set_locks(
      CONCAT('fence.', scope, '.', CONNECTION_ID(), '.'), generation, TRUE);
  END IF;
  SET @fence_tokens = CONCAT(REPLACE(entries, replaced, ''), entry);
END;

-- Closes the sessions that last used a lower token for this resource and have
-- been silent for 2 s. The server rolls their transactions back.
CREATE /*M! OR REPLACE */ PROCEDURE /*!80029 IF NOT EXISTS */ fence_close_stale_sessions(
  scope CHAR(16) CHARACTER SET ascii, generation BIGINT)
BEGIN
  DECLARE other BIGINT UNSIGNED;
  DECLARE theirs, weight BIGINT;
  DECLARE silent CURSOR FOR
    SELECT id FROM information_schema.processlist
      WHERE command = 'Sleep' AND time >= 2
        AND IS_USED_LOCK(CONCAT('fence.', scope, '.', id, '.0')) = id;
  DECLARE EXIT HANDLER FOR NOT FOUND, 1235 BEGIN END;
  -- The session has ended already, or the definer may not end it.
  DECLARE CONTINUE HANDLER FOR 1094, 1095 BEGIN END;

  OPEN silent;
  LOOP
    FETCH silent INTO other;
    SET theirs = 0, weight = 1 << 52;
    WHILE weight > 0 DO
      IF IS_USED_LOCK(CONCAT('fence.', scope, '.', other, '.', weight)) THEN
        SET theirs = theirs + weight;
      END IF;
      SET weight = weight >> 1;
    END WHILE;
    IF theirs BETWEEN 1 AND generation - 1 THEN
      KILL CONNECTION other;
    END IF;
  END LOOP;
END;

-- Records the operation `of_id`, or raises the token if `of_id` is NULL. Waits
-- for a row lock as long as the session allows, and looks for stale sessions
-- after each second.
CREATE /*M! OR REPLACE */ PROCEDURE /*!80029 IF NOT EXISTS */ fence_execute(
  of_resource VARBINARY(200), generation BIGINT, by_holder VARBINARY(253),
  of_id VARBINARY(200), OUT accepted BOOLEAN, OUT known BIGINT)
BEGIN
  DECLARE scope CHAR(16) CHARACTER SET ascii DEFAULT
    LEFT(SHA2(CONCAT(HEX(DATABASE()), '.', HEX(of_resource)), 256), 16);
  DECLARE patience BIGINT DEFAULT @@innodb_lock_wait_timeout;
  -- With this setting a short timeout would undo the caller's transaction.
  DECLARE step BIGINT DEFAULT
    IF(@@innodb_rollback_on_timeout, patience, LEAST(patience, 1));
  DECLARE waited BIGINT DEFAULT 0;
  DECLARE blocked BOOLEAN;

  BEGIN
    -- Inside a trigger or function, no handler can catch a lock timeout.
    DECLARE EXIT HANDLER FOR 1422 SET step = patience;
    CALL fence_probe_top_level();
  END;
  CALL fence_publish_token(scope, generation);
  attempt: LOOP
    SET blocked = FALSE;
    BEGIN
      DECLARE EXIT HANDLER FOR 1062 SET accepted = FALSE;
      DECLARE EXIT HANDLER FOR 1205 BEGIN
        SET blocked = TRUE, waited = waited + step;
        IF waited >= patience THEN
          /*!80029 SET SESSION innodb_lock_wait_timeout = patience; */
          RESIGNAL;
        END IF;
      END;
      DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN
        /*!80029 SET SESSION innodb_lock_wait_timeout = patience; */
        RESIGNAL;
      END;

      /*!80029 SET SESSION innodb_lock_wait_timeout = step; */
      IF of_id IS NOT NULL THEN
        /*M! SET STATEMENT innodb_lock_wait_timeout = step FOR */
        INSERT INTO fence_operation (resource, id) VALUES (of_resource, of_id);
        SET accepted = TRUE;
      ELSE
        -- One statement compares and raises, so the token cannot go down even
        -- if each statement commits separately. It locks the row, new or old.
        /*M! SET STATEMENT innodb_lock_wait_timeout = step FOR */
        INSERT INTO fence (resource, fencing_token, holder)
          VALUES (of_resource, generation, by_holder)
          ON DUPLICATE KEY UPDATE
            holder = IF(generation > fencing_token, by_holder, holder),
            fencing_token = GREATEST(fencing_token, generation);
        /*M! SET STATEMENT innodb_lock_wait_timeout = step FOR */
        SELECT fencing_token = generation AND holder = by_holder, fencing_token
          INTO accepted, known
          FROM fence WHERE resource = of_resource FOR UPDATE;
      END IF;
    END;
    /*!80029 SET SESSION innodb_lock_wait_timeout = patience; */
    IF NOT blocked THEN
      LEAVE attempt;
    END IF;
    CALL fence_close_stale_sessions(scope, generation);
  END LOOP;
END;

-- Raises the token, or refuses with error 31001. Unlike PostgreSQL, the
-- error alone does not end the transaction: ROLLBACK, and write nothing.
--
-- The row stays locked until the transaction ends: what follows the call is
-- behind the fence. In autocommit mode it only raises the token.
CREATE /*M! OR REPLACE */ PROCEDURE /*!80029 IF NOT EXISTS */ fence_pass(
  of_resource VARBINARY(255), token VARCHAR(64) CHARACTER SET latin1,
  by_holder VARBINARY(255))
BEGIN
  DECLARE generation, known BIGINT;
  DECLARE accepted BOOLEAN;
  DECLARE message VARCHAR(128);

  CALL fence_check_arguments(of_resource, token, generation);
  IF by_holder IS NULL OR LENGTH(by_holder) > 253 THEN
    SIGNAL SQLSTATE '22023' SET MYSQL_ERRNO = 31002,
      MESSAGE_TEXT = 'invalid holder: pass TENURE_HOLDER, at most 253 bytes';
  END IF;
  CALL fence_execute(of_resource, generation, by_holder, NULL, accepted, known);
  IF accepted IS NOT TRUE THEN
    SET message = CONCAT('stale generation ', generation,
      ': the store has generation ', COALESCE(known, 0),
      IF(known = generation, ' from another holder', ''));
    SIGNAL SQLSTATE '45000' SET MYSQL_ERRNO = 31001, MESSAGE_TEXT = message;
  END IF;
END;

-- fence_pass for a write: fails with error 31003 outside a transaction, where
-- the statements that follow would not be behind the fence.
CREATE /*M! OR REPLACE */ PROCEDURE /*!80029 IF NOT EXISTS */ fence_pass_strict(
  of_resource VARBINARY(255), token VARCHAR(64) CHARACTER SET latin1,
  by_holder VARBINARY(255))
BEGIN
  CALL fence_require_transaction();
  CALL fence_pass(of_resource, token, by_holder);
END;

-- Records an operation in the current transaction. `first_time` is false if it
-- was done before. The token is not compared; it decides which sessions may be
-- closed if they hold the same id in an open transaction.
CREATE /*M! OR REPLACE */ PROCEDURE /*!80029 IF NOT EXISTS */ fence_first_time(
  of_resource VARBINARY(255), of_id VARBINARY(255),
  token VARCHAR(64) CHARACTER SET latin1, OUT first_time BOOLEAN)
BEGIN
  DECLARE generation, unused BIGINT;

  CALL fence_require_transaction();
  CALL fence_check_arguments(of_resource, token, generation);
  IF of_id IS NULL OR LENGTH(of_id) NOT BETWEEN 1 AND 200 THEN
    SIGNAL SQLSTATE '22023' SET MYSQL_ERRNO = 31002,
      MESSAGE_TEXT = 'invalid operation id: pass a unique id of 1 to 200 bytes';
  END IF;
  CALL fence_execute(of_resource, generation, NULL, of_id, first_time, unused);
END;

-- On MySQL, says so if it has kept the first version of fence_pass.
SELECT CONCAT('fence_pass is an earlier version. To replace it, run DROP PROCEDURE ',
              'fence_pass, load this file, and repeat your grants on it.') AS notice
  FROM information_schema.parameters
  WHERE specific_schema = DATABASE() AND specific_name = 'fence_pass'
    AND parameter_name = 'token' AND data_type = 'bigint';
