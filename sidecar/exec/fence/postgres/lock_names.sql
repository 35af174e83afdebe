-- The names of a group's terms: the group, "lock" or "shard", and the key, joined
-- by colons. A table is guarded by the whole group, under the name "GROUP:*".

-- Must match PostgresLockName in sidecar/exec/fence/postgres_sql.cc. The name is ASCII,
-- so it is the same in PGOPTIONS and in a database of any encoding.
CREATE OR REPLACE FUNCTION tenure.lock_name(lock_group text, key bytea) RETURNS text
LANGUAGE plpgsql IMMUTABLE AS $$
BEGIN
  IF (lock_group COLLATE "C" ~ '^[a-z0-9-]+$' AND length(key) BETWEEN 1 AND 512) IS NOT TRUE THEN
    RAISE USING ERRCODE = 'invalid_parameter_value',
      MESSAGE = concat('expected a group and a key of 1 to 512 bytes, found ',
                       quote_nullable(lock_group), ' and ', coalesce(length(key), 0), ' bytes'),
      HINT = 'Pass the group and the key of the lock.';
  END IF;
  RETURN concat_ws(':', lock_group, 'lock', (
    SELECT string_agg(CASE WHEN byte BETWEEN 33 AND 126 AND byte <> 37 THEN chr(byte)
                           ELSE chr(37) || upper(lpad(to_hex(byte), 2, '0')) END, '' ORDER BY i)
    FROM generate_series(0, length(key) - 1) i, get_byte(key, i) byte));
END $$;

CREATE OR REPLACE FUNCTION tenure.lock_name(lock_group text, key text) RETURNS text
LANGUAGE sql STABLE AS $$ SELECT tenure.lock_name(lock_group, convert_to(key, 'UTF8')) $$;

CREATE OR REPLACE FUNCTION tenure.shard_name(lock_group text, shard bigint, shards bigint)
RETURNS text LANGUAGE plpgsql IMMUTABLE AS $$
BEGIN
  IF (lock_group COLLATE "C" ~ '^[a-z0-9-]+$' AND shards <= 1024
      AND shard >= 0 AND shard < shards) IS NOT TRUE THEN
    RAISE USING ERRCODE = 'invalid_parameter_value',
      MESSAGE = concat('expected a group, a shard from 0, and a higher count of at most 1024, found ',
                       quote_nullable(lock_group), ', ', quote_nullable(shard), ', ',
                       quote_nullable(shards)),
      HINT = 'Pass the group, and the values of TENURE_SHARD and TENURE_SHARDS.';
  END IF;
  RETURN concat_ws(':', lock_group, 'shard', concat(shard, '-of-', shards));
END $$;

-- "GROUP:*" for the name of a lock or a shard, otherwise null.
CREATE OR REPLACE FUNCTION tenure.group_of(name text) RETURNS text LANGUAGE sql IMMUTABLE AS $$
  SELECT CASE WHEN split_part(name, ':', 2) IN ('lock', 'shard')
              THEN split_part(name, ':', 1) || ':*' END
$$;

-- Whether this is a lock or shard of an installed group, and not a lease.
CREATE OR REPLACE FUNCTION tenure.is_lock(name text) RETURNS boolean LANGUAGE sql STABLE AS $$
  SELECT EXISTS (SELECT FROM tenure.lease l WHERE l.name = tenure.group_of($1))
    AND NOT EXISTS (SELECT FROM tenure.lease l WHERE l.name = $1)
$$;

-- For a shard, the name of an advisory lock that all shards of its group share.
-- A change of the count takes it exclusively. Otherwise null.
CREATE OR REPLACE FUNCTION tenure.all_shards(name text) RETURNS text LANGUAGE sql IMMUTABLE AS $$
  SELECT CASE WHEN split_part(name, ':', 2) = 'shard' THEN split_part(name, ':', 1) || ':#' END
$$;

-- For a shard, a name that all shards of its group and count share. Otherwise null.
CREATE OR REPLACE FUNCTION tenure.same_count(name text) RETURNS text LANGUAGE sql IMMUTABLE AS $$
  SELECT tenure.all_shards(name) || split_part(split_part(name, ':', 3), '-of-', 2)
$$;
