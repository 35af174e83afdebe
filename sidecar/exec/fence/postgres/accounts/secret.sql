-- Everybody may read the table, because pg_dump must. But a salt is a term's only secret if the standing
-- account has no password, so the table has it masked by a key. The key is in a materialized view, which
-- pg_dump neither reads nor locks. A restore makes a new one.
DECLARE
  is_new constant boolean := to_regclass('tenure_account.secret') IS NULL;
BEGIN
  IF is_new THEN
    CREATE MATERIALIZED VIEW tenure_account.secret AS SELECT gen_random_uuid() AS key WITH NO DATA;
  END IF;
  IF NOT (SELECT relispopulated FROM pg_class WHERE oid = 'tenure_account.secret'::regclass) THEN
    REFRESH MATERIALIZED VIEW tenure_account.secret;
  END IF;

  -- Masks the row's salt, or unmasks a masked one. It needs the owner's privileges.
  CREATE OR REPLACE FUNCTION tenure_account.toggle_mask(fence tenure_account.lease) RETURNS uuid
  LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp AS $$
    SELECT string_agg(lpad(to_hex(get_byte(uuid_send(fence.salt), i) # get_byte(mask, i)), 2, '0'), '' ORDER BY i)::uuid
    FROM tenure_account.secret, generate_series(0, 15) i,
      sha256(convert_to(ROW(key, fence.name, fence.role, fence.generation)::text, 'UTF8')) mask
  $$;

  -- Up to version 0.5.0, a salt was stored as it is. Its checksum shows that, also after a downgrade.
  UPDATE tenure_account.lease l SET salt = tenure_account.toggle_mask(l) WHERE is_new
    OR salt = tenure_account.salt_for(to_regrole(tenure_account.prefix(name, role) || generation), salt);
END;

-- Default privileges may have given others more.
FOR other IN
  SELECT DISTINCT CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END
  FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace, aclexplode(relacl || nspacl)
  WHERE c.oid IN ('tenure_account.lease'::regclass, 'tenure_account.secret'::regclass) AND grantee <> c.relowner
LOOP
  EXECUTE concat('REVOKE ALL ON tenure_account.lease, tenure_account.secret FROM ', other, ' CASCADE');
  EXECUTE 'REVOKE CREATE ON SCHEMA tenure_account FROM ' || other;
END LOOP;
GRANT USAGE ON SCHEMA tenure_account TO PUBLIC;
GRANT SELECT ON tenure_account.lease TO PUBLIC;
