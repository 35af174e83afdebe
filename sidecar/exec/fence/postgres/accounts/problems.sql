-- `stops`: a new installation fails.
CREATE OR REPLACE FUNCTION tenure_account.problems(lease text, standing name)
RETURNS TABLE (kind text, problem text, remedy text, stops boolean)
LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp SET jit = off AS $$
SELECT risks.* FROM (SELECT quote_ident(login)::regrole AS job, quote_ident(role)::regrole AS writer
                     FROM tenure_account.lease WHERE name = $1 AND login = $2) fence, LATERAL (
@_sql_postgres_accounts_data_risks@) risks
$$;
