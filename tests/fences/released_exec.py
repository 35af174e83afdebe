"""What `tenure exec --fence` of the last release sends to an account fence, and reads from it.

This lets a test be that release's caller without a build of it.
test_accounts_upgrade.py compares it with the real build."""

import hmac

from tests.harness.account_database import STANDING, Accounts

LEASE = "billing"


def begin_as_released(db: Accounts, generation: int) -> tuple[str, str]:
    """The user and the password of the term."""
    term = LEASE, str(generation), f"pod-{generation}"
    return _postgres(db, term) if db.STORE == "postgres" else _mysql(db, term)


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


def _mysql(db: Accounts, term: tuple[str, str, str]) -> tuple[str, str]:
    standing = db.connect(db.login, STANDING, database=None)
    standing("CALL tenure_account.unlock_table(%s, %s)", *term[:2])
    (fenced,) = standing("CALL tenure_account.has_fence(%s)", LEASE)
    (begun,) = standing("CALL tenure_account.begin_term(%s, %s, %s, '')", *term)
    assert fenced[0] == 1 and begun[1] in (0, 1)
    key = _secret(", ".join(term))
    (account,) = standing("CALL tenure_account.open_account(%s, %s, %s)", *term[:2], key)
    return _text(account[0]), _text(account[1])
