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
