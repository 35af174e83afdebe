-- Completes the schema, with or without tables to guard.
DECLARE
  one_name text;
  unlinked text;
  owner    regrole := (SELECT relowner FROM pg_class WHERE oid = 'tenure.lease'::regclass);
BEGIN
  -- If another role updates an installation, what it adds goes to the first owner.
  FOR one_name IN
    SELECT concat('FUNCTION ', oid::regprocedure) FROM pg_proc
    WHERE oid IN (SELECT tenure.own_functions()) AND proowner <> owner
    UNION SELECT 'TABLE tenure.lock' FROM pg_class
    WHERE oid = 'tenure.lock'::regclass AND relowner <> owner
  LOOP
    EXECUTE concat('ALTER ', one_name, ' OWNER TO ', owner);
  END LOOP;

  -- Default privileges may withhold this, and every writer needs it.
  EXECUTE (SELECT concat('GRANT EXECUTE ON FUNCTION ', string_agg(one::text, ', '), ' TO PUBLIC')
           FROM tenure.own_functions() one);

  -- Linking comes first, because a writer locks the table of fence_pass before its own.
  FOREACH one_name IN ARRAY given_leases LOOP
    CONTINUE WHEN right(one_name, 2) = ':*';  -- a group
    -- Without --resource, the resource of fence_pass is the name of the lease.
    IF given_resources = '{}' AND has_table_privilege(tenure.fence_pass_table(), 'TRIGGER')
       AND NOT EXISTS (SELECT FROM tenure.resource WHERE name = one_name AND lease <> one_name) THEN
      PERFORM tenure.link_resource(one_name, one_name);
    END IF;
  END LOOP;
  PERFORM tenure.link_resource(given_leases[1], one) FROM unnest(given_resources) one;
  IF has_table_privilege(tenure.fence_pass_table(), 'SELECT') THEN
    SELECT string_agg(resource, ', ') INTO unlinked FROM (
      SELECT resource FROM fence WHERE resource NOT IN (SELECT name FROM tenure.resource)
      ORDER BY resource LIMIT 5) some_resources;
    IF unlinked IS NOT NULL THEN
      RAISE NOTICE USING MESSAGE = 'fence_pass has resources that are linked to no lease: ' || unlinked,
        DETAIL = 'Their writers count as having no term. At most five are shown.',
        HINT = 'If one of them writes to these tables, name it in --resource.';
    END IF;
  END IF;
END;
