"""What `tenure exec --fence` of each release sends to an account fence, and reads from it.

This lets a test be that release's caller without a build of it. Like released/, it never changes.
test_accounts_upgrade.py compares it with the real builds."""

import hmac

from tests.harness.account_database import STANDING, Accounts

LEASE = "billing"


def begin_as_released(db: Accounts, release: str, generation: int) -> tuple[str, str]:
    """The user and the password of the term."""
    term = LEASE, str(generation), f"pod-{generation}"
    return _postgres(db, term) if db.STORE == "postgres" else _mysql(db, term, release)


def problems_as_released(db: Accounts) -> list[tuple[str, str, str]]:
    """The check, the detail and the remedy of each, for `--test-fence` of 295eebd6.

    72c7159f makes the same call on MySQL. On PostgreSQL it has its own queries, and reads only
    the name, role and login of tenure_account.lease."""
    if db.STORE == "postgres":
        sql = "SELECT * FROM tenure_account.problems(%s, session_user)"
        rows = db.connect(db.login, STANDING)(sql, LEASE)
    else:
        sql = "CALL tenure_account.problems(%s)"
        rows = db.connect(db.login, STANDING, database=None)(sql, LEASE)
    return [(_text(row[0]), _text(row[1]), _text(row[2])) for row in rows]


def _text(value: object) -> str:
    return value.decode() if isinstance(value, bytes) else str(value)


def _secret(context: str) -> str:
    return hmac.digest(STANDING.encode(), context.encode(), "sha256").hex().upper()


def _postgres(db: Accounts, term: tuple[str, str, str]) -> tuple[str, str]:
    standing = db.connect(db.login, STANDING)
    ((user,),) = standing("SELECT tenure_account.account(%s, %s)", *term[:2])
    ((salt,),) = standing("SELECT tenure_account.raise_generation(%s, %s, %s, '')", *term)
    password = _secret(_text(salt))
    standing("SELECT tenure_account.open_account(%s, %s, %s)", *term[:2], db.verifier(password))
    assert standing("SELECT tenure_account.unfenced_write(%s)", LEASE) == [(None,)]
    db.connect(user, password)("SELECT tenure_account.adopt_role()")
    return user, password


def _mysql(db: Accounts, term: tuple[str, str, str], release: str) -> tuple[str, str]:
    standing = db.connect(db.login, STANDING, database=None)
    if release != "34f421ad":
        standing("CALL tenure_account.unlock_table(%s, %s)", *term[:2])
    (fenced,) = standing("CALL tenure_account.has_fence(%s)", LEASE)
    (begun,) = standing("CALL tenure_account.begin_term(%s, %s, %s, '')", *term)
    assert fenced[0] == 1 and begun[1] in (0, 1)
    key = _secret(", ".join(term))
    (account,) = standing("CALL tenure_account.open_account(%s, %s, %s)", *term[:2], key)
    return _text(account[0]), _text(account[1])
