-- A term has no namespace, so two namespaces with one lease name would end each other's terms.
-- A job may also move to another namespace, which looks the same once its old pod is gone.

-- Unlogged, so that no publication includes it: a subscriber that lacks a table stops.
IF to_regclass('tenure.lease_namespace') IS NULL THEN
  CREATE UNLOGGED TABLE tenure.lease_namespace (lease text PRIMARY KEY, namespace text NOT NULL);
END IF;
GRANT SELECT ON tenure.lease_namespace TO PUBLIC;

-- tenure exec calls this in the transaction that begins the terms. It refuses while the holder of
-- another namespace is connected, and otherwise warns of the change.
CREATE OR REPLACE FUNCTION tenure.claim_namespace(terms text, claimed text) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  one    record;
  pids   int[];
  remedy constant text := 'Give their leases different names, or each an account for each term.';
BEGIN
  FOR one IN
    SELECT l.name, l.generation, n.namespace
    FROM tenure.parse_terms(terms) t JOIN tenure.lease l ON l.name = t.lease
    LEFT JOIN tenure.lease_namespace n ON n.lease = l.name
    WHERE n.namespace IS DISTINCT FROM claimed ORDER BY l.name
  LOOP
    PERFORM tenure.check_may_raise(one.name);
    IF one.namespace IS NOT NULL THEN
      pids := ARRAY(
        SELECT pid FROM pg_stat_activity WHERE datname = current_database()
          AND concat(one.name, '/', one.generation) = ANY (string_to_array(application_name, ' '))
        UNION SELECT pid FROM tenure.lock_holders(one.name) EXCEPT SELECT pg_backend_pid());
      IF pids <> '{}' THEN
        RAISE USING ERRCODE = 'FE007', DETAIL = concat('Its processes are ', pids, '.'),
          MESSAGE = concat('a holder of ', one.name, ' from the namespace ', one.namespace,
                           ' is connected, and this lease is in ', claimed),
          HINT = remedy || ' If the job has moved, stop the old one.';
      END IF;
      RAISE WARNING USING HINT = 'If both run it, they refuse each other''s writes. ' || remedy,
        MESSAGE = concat('the last term of ', one.name, ' was from the namespace ', one.namespace,
                         ', and this one is from ', claimed);
    END IF;
    INSERT INTO tenure.lease_namespace VALUES (one.name, claimed)
      ON CONFLICT (lease) DO UPDATE SET namespace = claimed;
  END LOOP;
END $$;
