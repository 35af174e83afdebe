-- A term has no namespace, so two namespaces with one lease name would end each other's terms.
-- A job may also move to another namespace, which looks the same once its old pod is gone.

-- The namespace of each lease's last term. It is a column's comment, because a new table or column
-- would stop logical subscribers, and would outlast the saved removal of an earlier release.
CREATE OR REPLACE FUNCTION tenure.lease_namespaces() RETURNS jsonb LANGUAGE plpgsql AS $$
BEGIN
  RETURN coalesce(col_description('tenure.lease'::regclass, 1)::jsonb -> 'namespaces', '{}');
EXCEPTION WHEN invalid_text_representation THEN
  RETURN '{}';
END $$;

-- tenure exec calls this in the transaction that begins the terms. It refuses while the holder of
-- another namespace is connected, and otherwise warns of the change.
CREATE OR REPLACE FUNCTION tenure.claim_namespace(terms text, claimed text) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET lock_timeout = '2s' AS $$
DECLARE
  known  jsonb := tenure.lease_namespaces();
  one    record;
  pids   int[];
  remedy constant text := 'Give their leases different names, or each an account for each term.';
BEGIN
  FOR one IN
    SELECT l.name, l.generation, known ->> l.name AS namespace
    FROM tenure.parse_terms(terms) t JOIN tenure.lease l ON l.name = t.lease
    WHERE known ->> l.name IS DISTINCT FROM claimed ORDER BY l.name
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
    known := known || jsonb_build_object(one.name, claimed);
    BEGIN
      EXECUTE 'COMMENT ON COLUMN tenure.lease.name IS ' ||
              quote_literal(jsonb_build_object('namespaces', known));
    EXCEPTION WHEN OTHERS THEN
      NULL;  -- A lock or an event trigger must not stop the term. The next one tries again.
    END;
  END LOOP;
END $$;
