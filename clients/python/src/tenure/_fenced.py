"""fenced() for threads."""

import contextlib
from collections.abc import Callable, Iterator

from . import NotHeld
from ._django import DjangoSession, is_django
from ._drivers import IN_TRANSACTION, reserved
from ._fake_session import FakeSession, is_mock, only_loss
from ._fence import (
    ENDED_EARLY,
    IS_INTACT,
    NOT_BEGUN,
    RELEASE,
    Fence,
    Fenceable,
    Step,
    may_be_takeover,
    sqlstate,
    taken_over,
)
from ._session import Session
from ._sqlalchemy import SqlAlchemySession, is_sqlalchemy


def _session_of(
    connection: object, is_fake: bool
) -> Session | FakeSession | DjangoSession | SqlAlchemySession:
    if is_fake and is_mock(connection):
        return FakeSession(connection)
    if is_django(connection):
        return DjangoSession(connection, is_fake)
    if is_sqlalchemy(connection):
        return SqlAlchemySession(connection, is_fake)
    return FakeSession(connection) if is_fake else Session(connection)


def fenced[Connection](
    handle: Fenceable, generation: Callable[[], int], connection: Connection
) -> contextlib.AbstractContextManager[Connection]:
    session, fence = _session_of(connection, handle._is_fake), Fence(handle)

    def begin_term() -> None:
        statements = fence.to_begin(generation())
        session.begin()
        for statement in statements:
            session.execute(*statement)
        session.commit()
        handle._has_begun = True

    def pass_fence() -> None:
        statement = fence.to_pass(generation())
        session.begin()
        session.execute(*statement)

    def open_transaction() -> None:
        if not (handle._has_begun or handle._is_fake):
            begin_term()
        try:
            pass_fence()
        except Exception as error:
            if sqlstate(error) != NOT_BEGUN:  # as in a second database
                raise
            session.roll_back(error)
            begin_term()
            pass_fence()

    def check() -> None:
        if handle._is_fake:
            with only_loss(handle):
                generation()
            session.execute(RELEASE)
        elif not session.execute(IS_INTACT):
            raise RuntimeError(ENDED_EARLY)

    @contextlib.contextmanager
    def transaction() -> Iterator[Connection]:
        with reserved(session.connection):
            if session.is_busy():
                raise ValueError(IN_TRANSACTION)
            step = Step.OPEN
            try:
                open_transaction()
                step = Step.BLOCK
                yield connection
                step = Step.CHECK
                check()
                step = Step.COMMIT
                session.commit()
            except BaseException as error:
                is_suspect = may_be_takeover(error, step, session.is_closed())
                session.roll_back(error)
                fence.explain(error, step)
                if is_suspect:
                    try:
                        generation()
                    except NotHeld as loss:
                        raise taken_over(loss) from error
                raise

    return transaction()
