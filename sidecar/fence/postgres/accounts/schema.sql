-- The functions run as the owner of the schema, whoever repeats the installation.
IF to_regnamespace('tenure_account') IS NULL THEN
  CREATE SCHEMA tenure_account;
END IF;
PERFORM set_config('role', pg_get_userbyid(nspowner), true)
  FROM pg_namespace WHERE nspname = 'tenure_account';

IF to_regclass('tenure_account.lease') IS NULL THEN
  CREATE TABLE tenure_account.lease (
    name       text   NOT NULL,
    role       name   NOT NULL,  -- has the write privileges
    login      name   NOT NULL,  -- may begin terms
    namespace  text,             -- of the Lease, from its first term
    generation bigint NOT NULL DEFAULT 0,
    holder     text   NOT NULL DEFAULT '',
    salt       uuid,             -- with the login's password, it gives the term's
    PRIMARY KEY (name, role),
    UNIQUE (name, login)
  );
  -- Whoever changes a row could get any role, and pg_write_all_data ignores privileges.
  CREATE FUNCTION tenure_account.require_owner() RETURNS trigger
  LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
  BEGIN
    IF NOT pg_has_role((SELECT relowner FROM pg_class WHERE oid = TG_RELID), 'USAGE') THEN
      RAISE insufficient_privilege USING MESSAGE = 'only its owner can change tenure_account.lease';
    END IF;
    RETURN NULL;
  END $$;
  CREATE TRIGGER require_owner BEFORE INSERT OR UPDATE OR DELETE OR TRUNCATE
    ON tenure_account.lease EXECUTE FUNCTION tenure_account.require_owner();
END IF;

-- Default privileges may have given others more than reading.
FOR other IN
  SELECT DISTINCT CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END
  FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace, aclexplode(relacl || nspacl)
  WHERE c.oid = 'tenure_account.lease'::regclass AND grantee <> c.relowner
LOOP
  EXECUTE 'REVOKE INSERT, UPDATE, DELETE, TRUNCATE, REFERENCES, TRIGGER '
          'ON tenure_account.lease FROM ' || other;
  EXECUTE 'REVOKE CREATE ON SCHEMA tenure_account FROM ' || other;
END LOOP;
GRANT USAGE ON SCHEMA tenure_account TO PUBLIC;
GRANT SELECT (name, role, login, namespace, generation, holder) ON tenure_account.lease TO PUBLIC;
