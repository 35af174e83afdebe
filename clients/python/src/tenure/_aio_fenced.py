"""fenced() for asyncio."""

import contextlib
from collections.abc import AsyncIterator, Awaitable, Callable

from tenure import NotHeld
from tenure._aio_session import Session
from tenure._drivers import IN_TRANSACTION, reserved
from tenure._fake_session import AsyncFakeSession, only_loss
from tenure._fence import (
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


def fenced[Connection](
    handle: Fenceable, generation: Callable[[], Awaitable[int]], connection: Connection
) -> contextlib.AbstractAsyncContextManager[Connection]:
    session = AsyncFakeSession(connection) if handle._is_fake else Session(connection)
    fence = Fence(handle, numbered=session.is_asyncpg)

    async def begin_term() -> None:
        statements = fence.to_begin(await generation())
        await session.begin()
        for statement in statements:
            await session.execute(*statement)
        await session.commit()
        handle._has_begun = True

    async def pass_fence() -> None:
        statement = fence.to_pass(await generation())
        await session.begin()
        await session.execute(*statement)

    async def open_transaction() -> None:
        if not (handle._has_begun or handle._is_fake):
            await begin_term()
        try:
            await pass_fence()
        except Exception as error:
            if sqlstate(error) != NOT_BEGUN:  # as in a second database
                raise
            await session.roll_back(error)
            await begin_term()
            await pass_fence()

    async def check() -> None:
        if handle._is_fake:
            with only_loss(handle):
                await generation()
            await session.execute(RELEASE)
        elif not await session.execute(IS_INTACT):
            raise RuntimeError(ENDED_EARLY)

    @contextlib.asynccontextmanager
    async def transaction() -> AsyncIterator[Connection]:
        with reserved(session.connection):
            if session.is_busy():
                raise ValueError(IN_TRANSACTION)
            step = Step.OPEN
            try:
                await open_transaction()
                step = Step.BLOCK
                yield connection
                step = Step.CHECK
                await check()
                step = Step.COMMIT
                await session.commit()
            except BaseException as error:
                is_suspect = may_be_takeover(error, step, session.is_closed())
                await session.roll_back(error)
                fence.explain(error, step)
                if is_suspect:
                    try:
                        await generation()
                    except NotHeld as loss:
                        raise taken_over(loss) from error
                raise

    return transaction()
