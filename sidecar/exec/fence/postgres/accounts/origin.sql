-- An account's comment records its origin: "DATABASE-OID LEASE TIMELINE HISTORY". It survives a rename
-- of the database, does not fit a copy, and shows that a replica was promoted since.

CREATE OR REPLACE FUNCTION tenure_account.origin(lease text) RETURNS text
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  place constant text := concat((SELECT oid FROM pg_database WHERE datname = current_database()), ' ', lease, ' ');
BEGIN
  RETURN place || left(pg_walfile_name(pg_current_wal_lsn()), 8);
EXCEPTION WHEN OTHERS THEN  -- a managed service may withhold these functions
  RETURN place;
END $$;

-- The OIDs of a fence's accounts, which is all that the server shows of a dropped account's sessions:
-- {LOW, HIGH, OLDEST, ..., LATEST}. Accounts that are not listed lie from LOW to HIGH; both are 0 if
-- there are none. Null if the latest account has no record.
CREATE OR REPLACE FUNCTION tenure_account.history(fence tenure_account.lease) RETURNS bigint[]
LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp AS $$
  SELECT CASE WHEN fence.generation = 0 THEN '{0,0}'
    WHEN starts_with(recorded, substring(tenure_account.origin(fence.name) FROM '^.* '))
    THEN substring(recorded FROM ' ([{][0-9]{1,10}(,[0-9]{1,10}){2,}[}])$')::bigint[] END
  FROM shobj_description(to_regrole(tenure_account.prefix(fence.name, fence.role) || fence.generation), 'pg_authid') recorded
$$;

-- `fence`: its row before the account's term.
CREATE OR REPLACE FUNCTION tenure_account.record_origin(account text, fence tenure_account.lease) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  listed constant int := 100;
  own constant bigint := to_regrole(account)::oid;
  role constant bigint := to_regrole(quote_ident(fence.role))::oid;
  -- Unrecorded accounts were created between the role and this one, unless the OIDs have wrapped around.
  history bigint[] := coalesce(tenure_account.history(fence),
    CASE WHEN role < own THEN ARRAY[role, own] ELSE ARRAY[1, 4294967295] END) || own;
BEGIN
  IF cardinality(history) > 2 + listed THEN
    history := ARRAY[least(nullif(history[1], 0), history[3]), greatest(history[2], history[3])] || history[4:];
  END IF;
  EXECUTE concat('COMMENT ON ROLE ', quote_ident(account), ' IS ',
                 quote_literal(concat(tenure_account.origin(fence.name), ' ', history)));
END $$;

-- A term's salt ends with a checksum of its account's OID, which identifies the sessions of a dropped
-- account. In a restored table it fits no user. A new column would stop the table's subscribers.
CREATE OR REPLACE FUNCTION tenure_account.salt_for(account oid, salt uuid) RETURNS uuid
LANGUAGE sql STABLE STRICT SET search_path = pg_catalog, pg_temp AS $$
  SELECT (kept || left(encode(sha256(convert_to(
    ROW(kept, account, d.oid, 'tenure_account.lease'::regclass::oid)::text, 'UTF8')), 'hex'), 8))::uuid
  FROM pg_database d, left(salt::text, -8) kept WHERE datname = current_database()
$$;

-- Deals with the older terms that cannot be found by today's prefix.
CREATE OR REPLACE FUNCTION tenure_account.find_lost_terms(fence tenure_account.lease) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  last constant text := tenure_account.prefix(fence.name, fence.role) || fence.generation;
  origin constant text := tenure_account.origin(fence.name);
  salt constant uuid := tenure_account.toggle_mask(fence);
  renamed name;
  promoted boolean;
  history bigint[];
  known oid[];
  doubtful oid[];
BEGIN
  IF to_regrole(last) IS NULL THEN
    SELECT r.rolname INTO renamed FROM pg_roles r JOIN pg_auth_members m ON m.member = r.oid
    WHERE m.roleid = to_regrole(quote_ident(fence.role))
      AND r.rolname ~ concat('^tenure_[0-9a-f]{12}_', fence.generation, '$')
      AND starts_with(shobj_description(r.oid, 'pg_authid'), substring(origin FROM '^.* '));
    IF FOUND THEN
      EXECUTE concat('ALTER ROLE ', renamed, ' RENAME TO ', last);
    END IF;
  END IF;
  -- A session keeps its role after its account is dropped. On a former replica it can be of any past term.
  promoted := substring(origin FROM ' ([0-9A-F]{8})$') COLLATE "C" >
    substring(shobj_description(to_regrole(last), 'pg_authid') FROM '^[0-9]+ .+ ([0-9A-F]{8}) [{]');
  history := tenure_account.history(fence);
  SELECT array_agg(id) FILTER (WHERE ours),
    array_agg(id) FILTER (WHERE ours IS NOT TRUE AND promoted AND here AND id::bigint BETWEEN history[1] AND history[2])
  INTO known, doubtful FROM (
    SELECT usesysid AS id, datname = current_database() AS here,
      usesysid::bigint = ANY (history[3:]) OR tenure_account.salt_for(usesysid, salt) = salt AS ours
    FROM pg_stat_activity WHERE usesysid IS NOT NULL AND usename IS NULL) dropped;
  IF doubtful IS NOT NULL THEN
    RAISE WARNING USING MESSAGE = concat('ending the sessions of the dropped users ', doubtful,
      ', because this server was promoted and they may be of early terms');
  END IF;
  PERFORM tenure_account.end_sessions_of(coalesce(known || doubtful, '{}'));
END $$;
