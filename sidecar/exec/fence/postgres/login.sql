-- Connecting begins the session's terms, so the image needs no psql.
IF current_setting('server_version_num')::int < 170000 THEN
  RAISE USING ERRCODE = 'feature_not_supported',
    MESSAGE = '--login-trigger needs PostgreSQL 17 or later, found '
              || current_setting('server_version'),
    HINT = 'Omit it, and let tenure exec begin the term with psql or --on-acquire.';
END IF;

-- An error here refuses the connection, so sessions without a term return first.
CREATE OR REPLACE FUNCTION tenure.begin_at_login() RETURNS event_trigger
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  IF coalesce(current_setting('tenure.term', true), '') = ''
     OR current_setting('transaction_read_only')::boolean THEN  -- also on a standby
    RETURN;
  END IF;
  BEGIN
    PERFORM tenure.begin_terms();
  EXCEPTION WHEN SQLSTATE 'FE005' OR insufficient_privilege OR serialization_failure THEN
    -- The session is for another database's lease, only reads, or lost a race with
    -- another connection of its pool. Its writes are checked in any case.
    NULL;
  END;
END $$;
ALTER FUNCTION tenure.begin_at_login() OWNER TO CURRENT_USER;

IF NOT EXISTS (SELECT FROM pg_event_trigger WHERE evtname = 'tenure_login') THEN
  -- Through EXECUTE, so that older versions get as far as the message above.
  EXECUTE 'CREATE EVENT TRIGGER tenure_login ON login EXECUTE FUNCTION tenure.begin_at_login()';
END IF;
