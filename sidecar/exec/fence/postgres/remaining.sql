-- After a removal, names the fences of all kinds that this database still has.
DECLARE
  remaining text[] := '{}';
BEGIN
  IF to_regclass('tenure_account.lease') IS NOT NULL THEN
    remaining := ARRAY(SELECT concat('accounts (',
                         CASE WHEN name ~ ':' THEN '--group ' || regexp_replace(name, '[:]lock:', ' --lock ') ELSE '--lease ' || name END,
                         ' --role ', role, ')')
                       FROM tenure_account.lease ORDER BY 1);
  END IF;
  IF to_regprocedure('tenure.triggers()') IS NOT NULL THEN
    remaining := remaining || ARRAY(
      SELECT concat(CASE WHEN bool_or(guards) THEN 'triggers (' ELSE 'no tables (' END,
                    CASE right(one, 2) WHEN ':*' THEN '--group ' || left(one, -2) ELSE '--lease ' || one END, ')')
      FROM (SELECT unnest(t.arguments[2:]), true FROM tenure.triggers() t
            UNION SELECT name, false FROM tenure.lease) fences (one, guards)
      GROUP BY one ORDER BY 1);
  END IF;
  RAISE NOTICE USING MESSAGE = 'fences that remain in this database: ' ||
    coalesce(nullif(array_to_string(remaining, ', '), ''), 'none');
EXCEPTION WHEN insufficient_privilege THEN
  RAISE NOTICE USING MESSAGE = 'cannot list the fences that remain: ' || SQLERRM;
END;
