-- Installs the leases and groups without tables, for writers that call tenure.pass.
DECLARE
  guarded text;
BEGIN
  PERFORM tenure.record_standalone(tenure.standalone() || given_leases);
  INSERT INTO tenure.lease (name) SELECT DISTINCT one FROM unnest(given_leases) one
    WHERE NOT EXISTS (SELECT FROM tenure.lease l WHERE l.name = one);
  SELECT string_agg(DISTINCT t.relation::text, ', ') INTO guarded FROM tenure.triggers() t
    WHERE t.arguments[2:] && given_leases;
  IF guarded IS NOT NULL THEN
    RAISE NOTICE USING MESSAGE = 'these tables keep their triggers: ' || guarded,
      HINT = 'To drop them and keep the generations, add --remove and --table for each.';
  END IF;
END;
