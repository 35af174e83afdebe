"""Work only while this pod holds a Tenure lease, and know under which generation.

    with tenure.held("billing") as term, term.fenced(connection):
        bill(connection)  # one transaction, which the database refuses to a stale holder

README.md has a complete program. Standard library only. Everything here may be used from
several threads and after a fork. tenure.aio is the same API for asyncio.
"""

import contextlib
import functools
import inspect
import itertools
import json
import logging
import math
import mmap
import numbers
import os
import re
import signal
import socket
import threading
import time
import traceback
import urllib.parse
import weakref
from collections.abc import Callable, Iterator
from typing import Any, Generic, ParamSpec, TypeVar

__version__ = "0.7.0"
__all__ = [
    "Busy", "Claim", "Handle", "Lock", "LockHandle", "NotHeld", "Reader", "Run", "RunHandle",
    "ScheduledRun", "ScheduledRunHandle", "SetupError", "Shard", "ShardHandle", "Term",
    "TermHandle",
    "ask", "each_term", "held", "lock", "once", "once_per", "schedule", "shards", "watch",
]  # fmt: skip

ANSWER_WITHIN = 1.0  # seconds: a sidecar that says nothing for so long is lost
ASK_EVERY = 1.0  # seconds, in a forked child that outlives the creator of its term
LARGEST_ANSWER = 64 * 1024
LARGEST_REASON = 300  # characters
LONGEST_CLAIM = 1_000_000_000  # milliseconds: more is a mistake
UNHEARD = 20.0  # seconds between questions while not held and nothing comes
REOPEN_AFTER = 0.5  # seconds
BETWEEN_TERMS = 1.0  # seconds, at least, from the start of one term of a loop to the next
CHECK_STOP_EVERY = 0.1  # seconds
STALLED = 0.1  # seconds: a timeout that is noticed this late was this process's fault
MOST_WATCHES = 4  # for one lease in one process; a sidecar allows 32 in all
FIRST_LOG = 10.0  # seconds until a wait is logged
NEXT_LOG = 60.0  # seconds until it is logged again

_GENERATION = re.compile(r"[1-9][0-9]{0,15}")
_HOLDER = re.compile(r"[!-~]+")
_LENGTH = re.compile(rb"\r\ncontent-length: *([0-9]{1,9})(?:\r\n|$)", re.I)
# A hand-over waits for the validity of the last response, so a caller that
# asks again anyway requests a short one.
_SHORT_VALIDITY = "Tenure-Validity-Ms: 10000\r\n"
_TOO_LATE = "past the time it was told"
_UNCONFIRMED = f"{_TOO_LATE}: the sidecar did not confirm the run"
_NO_ANSWER = "no answer within a second"
_STOPPED = "this term was stopped"
_LEFT = "this term was left"
_DRAINING = "the lease is being handed over or paused"
_Value = TypeVar("_Value")
_Result = TypeVar("_Result")
_Arguments = ParamSpec("_Arguments")
_USED_TWICE = "the result of held() or lock() serves one `with` block: call it for each"
_log = logging.getLogger("tenure")
# Runs on while the machine is suspended, where the system has such a clock.
_CLOCK = getattr(time, "CLOCK_BOOTTIME", time.CLOCK_MONOTONIC)


def _now() -> float:
    return time.clock_gettime(_CLOCK)


def _usual_socket() -> str:
    """Where `tenure run` puts it. No second path is tried: another sidecar may be there."""
    variable = os.environ.get
    in_pod = variable("KUBERNETES_SERVICE_HOST")
    if not in_pod and (named := variable("TENURE_STATUS_SOCKET")):
        return "/dev/null" if named == "none" else os.path.join(".", named)
    folder = variable("XDG_RUNTIME_DIR")
    if not folder and not in_pod and os.geteuid() != 0:
        home = variable("HOME")
        folder = variable("XDG_STATE_HOME") or (home and f"{home}/.local/state")
    instance = variable("TENURE_INSTANCE")
    name = f"tenure-{instance}" if instance else "tenure"
    return f"{folder or '/run'}/tenure/{name}.sock"


class _FakeAddress(str):
    """Where a testing.FakeSidecar is. No variable or argument has this type."""

    __slots__ = ("connect",)
    _numbers = itertools.count(1)
    connect: Callable[[], Any]

    def __new__(cls, connect: Callable[[], Any]) -> "_FakeAddress":
        address = super().__new__(cls, f"fake/{next(cls._numbers)}")
        address.connect = connect
        return address


_fake_addresses: list[_FakeAddress] = []  # of the installed fakes; the last one answers


def _fake_address() -> str:
    """Empty unless a fake is installed."""
    return next(iter(_fake_addresses[-1:]), "")


class NotHeld(Exception):
    """There is no authority to write; the text says why."""


class SetupError(ValueError):
    """The sidecar is missing something or refuses the request. The text names the remedy."""


class Claim:
    """One answer, good for as long as the sidecar said."""

    def __init__(
        self,
        generation: int = 0,
        until: float = 0.0,
        why: str = "",
        status: int = 0,
        holder: str = "",
        lease: str = "",
    ) -> None:
        self.lease = lease  # as a Term's; "" if not held
        self.holder = holder  # as a Term's; "" if not held
        self._generation = generation
        self._until = until
        self._why = why
        self._status = status  # of a refusal; 0: none was heard

    def generation(self) -> int:
        """What to attach to a write that begins now. Raises NotHeld."""
        if not self._generation:
            raise NotHeld(self._why)
        if self.seconds_left() <= 0:
            raise NotHeld(_TOO_LATE)
        return self._generation

    def seconds_left(self) -> float:
        """How long it is still good, if nothing takes the lease away; 0: it is not."""
        return max(0.0, self._until - _now()) if self._generation else 0.0


class Term:
    """From when this pod was found to hold the lease until it may hold it no more.
    A term that ended stays ended."""

    _event_type = threading.Event

    def __init__(
        self, reader: "_Source", claim: Claim, stop: threading.Event | None = None
    ) -> None:
        self.ended = self._event_type()  # set when the term ends, also by leaving
        self.holder = claim.holder  # what a fence asks for beside the generation
        self.lease = claim.lease  # the Lease's name; with slots, that of the slot
        self._fence_name = reader._fence_name or (claim.lease,)
        self._has_begun = False  # in the database of fenced()
        self._is_fake = isinstance(reader._address, _FakeAddress)
        self._reader = reader
        self._claim = claim
        self._stop = stop
        self._why = ""
        self._creator = os.getpid()
        # Shared with forked children: when the creator's claim expires; 0 once its term has ended.
        self._creator_until = memoryview(mmap.mmap(-1, 8)).cast("d")
        self._creator_until[0] = claim._until
        self._start(self._follow)
        _terms.add(self)

    def _start(self, follow: Callable[[], None]) -> None:
        self._lock = threading.Lock()
        if not self._why:
            threading.Thread(target=follow, name="tenure", daemon=True).start()

    def _after_fork(self) -> None:
        """A child has none of the parent's threads, which may have held these locks."""
        threading.Event.__init__(self.ended)  # in place: the program may refer to it
        if self._why:
            self.ended.set()
        self._start(functools.partial(self._follow_creator, os.getppid() == self._creator))

    def generation(self) -> int:
        """What to attach to a write that begins now. Asks the sidecar each time,
        which takes a second at most, or two beside other calls. Raises NotHeld."""
        if not self.ended.is_set():
            claim = self._reader._ask()
            self._hear(claim)
            if not self.ended.is_set():
                return claim.generation()
        raise NotHeld(self._why)

    def fenced(self, connection: _Value) -> contextlib.AbstractContextManager[_Value]:
        """One transaction behind the PostgreSQL trigger fence, on an idle connection of psycopg2
        or psycopg 3. It commits unless the block raises. Raises NotHeld for a stale holder, and
        SetupError if the database lacks the fence."""
        return _fenced.fenced(self, self.generation, connection)

    def _hear(self, claim: Claim, expires: bool = True) -> None:
        """What an answer means for this term. Without one, what was told last is good
        until its time."""
        with self._lock:
            self._claim, why = _continued(self._claim, claim, expires)
            if self._stop and self._stop.is_set():
                why = _STOPPED
            elif not self._creator_until[0]:
                why = "this term ended in the parent process"
            if why:
                self._end(why)
            elif os.getpid() == self._creator:
                self._creator_until[0] = self._claim._until

    def _subject(self) -> str:
        return f"the lease {self.lease}"

    def _end(self, why: str) -> None:
        if self._why:
            return
        self._why, is_creator = why, os.getpid() == self._creator
        if is_creator:
            self._creator_until[0] = 0
        self.ended.set()
        if is_creator:
            _log_loss(self._subject(), why)

    def _leave(self) -> None:
        with self._lock:
            self._end(_LEFT)

    def _follow(self) -> None:
        """Queries the term's grant until it is left."""
        raise NotImplementedError

    def _follow_creator(self, is_parent: bool) -> None:
        """In a forked child. It sends no query, which would keep the creator's term alive."""
        while not self.ended.wait(CHECK_STOP_EVERY):
            until = self._creator_until[0]
            if until and (until <= _now() or (is_parent and os.getppid() != self._creator)):
                self._outlive_creator()
            else:
                self._hear(Claim(self._claim._generation, until, "", 0, self.holder, self.lease))

    def _outlive_creator(self) -> None:
        """The lease is the pod's, so a child that became a daemon has it while the pod does."""
        self._hear(_Status(self._reader)._request("", math.inf))
        self.ended.wait(min(ASK_EVERY, self._claim.seconds_left() / 2))


class _Source:
    """Where claims come from: a lease of a sidecar, or a grant."""

    _path = "/v1/generation"
    _address: str
    _query: str
    _fence_name: tuple[str | int, ...] = ()  # the group and the key, if it is not a lease

    def _parse_claim(self, status: int, document: bytes, asked: float) -> Claim:
        return _read(status, document, asked)

    def _ask(self, headers: str = _SHORT_VALIDITY, limit: float = math.inf) -> Claim:
        """The answer to a request that starts after this call; none after `limit`."""
        shared = _queries.get((self._address, self._query, headers), _SharedQuery)
        return shared.ask(lambda: self._request(headers, limit), limit)

    def _request(self, headers: str, limit: float) -> Claim:
        for _ in range(2):
            asked = _now()  # before asking: the answer may be slow (S1)
            deadline = min(asked + ANSWER_WITHIN, limit)
            try:
                return self._parse_claim(*self._get(self._path, deadline, headers), asked)
            except TimeoutError as error:
                _raise_if_from_signal(error)
                if _now() < deadline + STALLED:
                    break
            except (OSError, ValueError) as error:
                _raise_if_from_signal(error)
                return self._unreachable(error)
        return Claim(why=_NO_ANSWER)

    def _unreachable(self, error: Exception) -> Claim:
        return Claim(why=f"no sidecar answers at {self._address}: {error}")

    def _message(self, path: str, headers: str = "") -> bytes:
        return _message("GET", path + self._query, headers)

    def _open(self, path: str, deadline: float, headers: str = "") -> socket.socket:
        opened = _socket_for(self._address)
        try:
            opened.settimeout(_left(deadline))
            opened.connect(_peer(self._address))
            opened.sendall(self._message(path, headers))
        except BaseException:
            opened.close()
            raise
        return opened

    def _get(self, path: str, deadline: float, headers: str) -> tuple[int, bytes]:
        """The status and the body. One deadline for all of it: an answer that
        comes byte by byte is no answer."""
        answer = b""
        with self._open(path, deadline, headers) as opened:
            while len(answer) <= LARGEST_ANSWER:
                opened.settimeout(_left(deadline))
                part = opened.recv(4096)
                if not part:
                    break
                answer += part
        return _parse(answer)


class _Status(_Source):
    """Claims for a lease that declare no demand for it. No write may rely on them."""

    _path = "/v1/status"

    def __init__(self, reader: _Source) -> None:
        self._address, self._query = reader._address, reader._query

    def _parse_claim(self, status: int, document: bytes, asked: float) -> Claim:
        claim = _read(status, document, asked)
        return claim if claim._generation else Claim(why="the pod has lost the lease", status=409)


class _Block(contextlib.AbstractContextManager[_Value]):
    """A context manager. As a decorator, it refuses a function whose body would run after it."""

    def __init__(self, make: Callable[[], contextlib.AbstractContextManager[_Value]]) -> None:
        self._make = make
        self._context = make()
        self._is_used = False

    def __enter__(self) -> _Value:
        if self._is_used:
            raise RuntimeError(_USED_TWICE)
        self._is_used = True
        return self._context.__enter__()

    def __exit__(self, *error: Any) -> bool | None:
        return self._context.__exit__(*error)

    def __call__(self, work: Callable[_Arguments, _Result]) -> Callable[_Arguments, _Result]:
        _check_work(work)

        @functools.wraps(work)
        def guarded(*arguments: _Arguments.args, **options: _Arguments.kwargs) -> _Result:
            with self._make():
                result = work(*arguments, **options)
                # A plain function may return a generator; a wrapped one has not run yet.
                if inspect.iscoroutine(result) or _is_generator(inspect.unwrap(work)):
                    _check_ran(result)
                return result

        return guarded


class Reader(_Source):
    """Asks one sidecar about one lease."""

    def __init__(self, lease: str = "", address: str = "") -> None:
        """`lease`: needed only where the sidecar has several. `address`: the path of a
        Unix socket, or "127.0.0.1:7421"; else found by the environment."""
        _check_type("lease", lease or "", str)
        _check_type("address", address or "", str)
        self._real_address = address or os.environ.get("TENURE_SOCKET") or _usual_socket()
        self._query = f"?lease={urllib.parse.quote(lease, safe='')}" if lease else ""

    @property
    def _address(self) -> str:  # type: ignore[override]
        return _fake_address() or self._real_address

    def held(
        self,
        timeout: float | None = None,
        *,
        stop: threading.Event | None = None,
        release: bool = False,
    ) -> _Block[Term]:
        """Waits until this pod holds the lease. Raises NotHeld after `timeout` seconds,
        and SetupError if the sidecar does not have this lease. Setting `stop` ends the
        wait with NotHeld, or ends the term.

        A handover or a pause ends the term, and waits until the block is left. Afterwards the
        pod keeps the lease for some seconds, unless `release` is true or `stop` is set."""
        _check_stop(stop)
        _check_type("release", release or False, int, "True or False")
        limit = _limit(timeout)
        return _Block(lambda: self._held(limit, stop, release))

    @contextlib.contextmanager
    def _held(self, limit: float, stop: threading.Event | None, release: bool) -> Iterator[Term]:
        term = _granted_term.begin(self, limit, stop)
        code = None
        try:
            yield term
        except BaseException as error:
            code = 1 if _is_failure(error) else None
            raise
        finally:
            if not release and not (stop and stop.is_set()):
                term._unlock(code)
            term._leave()

    def each_term(
        self, work: Callable[[Term], object], *, stop: threading.Event | None = None
    ) -> None:
        """Waits for the lease, calls `work`, and repeats until `stop` is set.

        An exception from `work` ends the loop, unless it is NotHeld or the lease is no
        longer held. Raises SetupError if the sidecar does not have this lease."""
        _check_work(work)
        _check_stop(stop)
        began = -math.inf
        while not _sleep(began + BETWEEN_TERMS - _now(), stop):
            with contextlib.suppress(NotHeld), self.held(stop=stop) as term:
                began = _now()
                try:
                    _check_ran(work(term))
                except NotHeld:
                    pass
                except Exception:
                    term.generation()  # after a loss, NotHeld replaces the error
                    raise

    def ask(self) -> Claim:
        """The Claim of this moment, within a second, or two beside other calls."""
        return self._ask("")

    def watch(self) -> Iterator[Claim]:
        """A Claim at once, then whenever something may have changed, without end."""
        cues = _Cues(self)
        try:
            while True:
                claim = self._ask()
                yield claim
                cues.wait(claim.seconds_left() if claim._generation else UNHEARD)
        finally:
            cues.close()


class _Reminder:
    """When to log something that lasts: after `first` seconds, and then every minute."""

    def __init__(self, first: float = FIRST_LOG) -> None:
        self.began = _now()
        self.due = self.began + first

    def take(self) -> bool:
        """Whether a line is due. If so, the next one is due in a minute."""
        if _now() < self.due:
            return False
        self.due = _now() + NEXT_LOG
        return True


def _log_wait(subject: str, began: float, why: str) -> None:
    _log.warning("Still waiting for %s after %.0f s: %s", subject, _now() - began, why)


def _log_loss(subject: str, why: str) -> None:
    """An end that the program or an operator asked for is no loss."""
    if why not in (_STOPPED, _LEFT, _DRAINING):
        _log.warning("Tenure has lost %s: %s", subject, why)


class _SharedQuery:
    """Keeps one request open at a time, because a sidecar limits its connections.

    A call never takes the answer to a request that was already open, which may predate
    a loss that the caller knows of. It shares the next request with all who wait."""

    def __init__(self) -> None:
        self._changed = threading.Condition()
        self._sender: int | None = None  # the thread whose request is open
        self._started = 0  # requests so far
        self._answered = 0  # the number of the request that gave _claim
        self._claim = Claim()

    def ask(self, request: Callable[[], Claim], limit: float) -> Claim:
        me = threading.get_ident()
        if self._sender == me:  # a signal handler cannot wait for its own thread
            return request()
        claim = None
        try:
            with self._changed:
                needed = self._started + 1
                if not self._changed.wait_for(
                    lambda: self._answered >= needed or self._sender is None,
                    None if limit == math.inf else limit - _now(),
                ):
                    return Claim(why=_NO_ANSWER)
                if self._answered >= needed:
                    return self._claim
                self._sender = me
                self._started += 1
            claim = request()
            return claim
        finally:
            if self._sender == me:
                with self._changed:
                    # If this caller gave up early, another one sends a new request.
                    if claim and _now() < limit:
                        self._answered, self._claim = self._started, claim
                    self._sender = None
                    self._changed.notify_all()


class _Cues:
    """When to ask again. An event of /v1/watch is only a cue, as it may be old; so is
    the end of the stream."""

    def __init__(self, reader: _Source) -> None:
        self._reader = reader
        self._stream: socket.socket | None = None
        self._lost = False
        self._permits = _watch_permits(reader)
        _cues.add(self)

    def wait(self, seconds: float) -> None:
        """Until a cue comes, and not for longer."""
        deadline = _now() + seconds
        try:
            if not self._stream:
                if self._lost:
                    time.sleep(min(REOPEN_AFTER, seconds))
                self._open(_now() + min(ANSWER_WITHIN, seconds))
            if self._stream and self._read(self._stream, deadline):
                return
        except OSError as error:
            _raise_if_from_signal(error)
            if isinstance(error, TimeoutError):
                return
        self.close()
        self._lost = True

    def _open(self, deadline: float) -> None:
        """Without a permit there is no stream, and the caller polls."""
        if self._permits.acquire(blocking=False):
            try:
                self._stream = self._reader._open("/v1/watch", deadline)
            finally:
                if not self._stream:
                    self._permits.release()

    def _after_fork(self) -> None:
        """The stream is the parent's. The child opens its own."""
        if self._stream:
            self._stream.close()
        self._stream = None
        self._permits = _watch_permits(self._reader)

    def _read(self, stream: socket.socket, deadline: float) -> bool:
        """Waits for an event or the deadline. False at the end of the stream."""
        stream.settimeout(max(0.001, deadline - _now()))
        return bool(stream.recv(LARGEST_ANSWER))

    def close(self) -> None:
        if self._stream:
            with contextlib.suppress(OSError):  # even if a child has a copy of the socket
                self._stream.shutdown(socket.SHUT_RDWR)
            self._stream.close()
            self._permits.release()
        self._stream = None


class _Registry(Generic[_Value]):
    """A thread-safe map whose entries last as long as something refers to them."""

    def __init__(self) -> None:
        self.reset()

    def reset(self) -> None:
        self._lock = threading.RLock()
        self._values: weakref.WeakValueDictionary[object, _Value]
        self._values = weakref.WeakValueDictionary()

    def get(self, key: object, make: Callable[[], _Value]) -> _Value:
        with self._lock:
            return self._values.get(key) or self._values.setdefault(key, make())


_queries = _Registry[_SharedQuery]()
_permits = _Registry[threading.Semaphore]()
_terms: weakref.WeakSet[Term] = weakref.WeakSet()
_cues: weakref.WeakSet[_Cues] = weakref.WeakSet()


def _watch_permits(reader: _Source) -> threading.Semaphore:
    key = reader._address, reader._query
    return _permits.get(key, lambda: threading.Semaphore(MOST_WATCHES))


def _after_fork() -> None:
    _queries.reset()
    _permits.reset()
    for cues in list(_cues):
        cues._after_fork()
    for term in list(_terms):
        term._after_fork()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_after_fork)


def _check_type(name: str, value: object, kind: Any, wanted: str = "a str") -> None:
    if not isinstance(value, kind):
        raise TypeError(f"{name} must be {wanted}, not {type(value).__name__}")


def _check_seconds(name: str, value: float) -> None:
    _check_type(name, value, numbers.Real, "a number of seconds")
    if math.isnan(value):
        raise ValueError(f"{name} must be a number of seconds, not nan")


def _limit(timeout: float | None) -> float:
    if timeout is None:
        return math.inf
    _check_seconds("timeout", timeout)
    return timeout


def _check_stop(stop: object) -> None:
    if stop and not hasattr(stop, "is_set"):
        raise TypeError(f"stop must be a threading.Event, not {type(stop).__name__}")


def _is_generator(work: object) -> bool:
    return inspect.isgeneratorfunction(work) or inspect.isasyncgenfunction(work)


def _check_work(work: object, awaited: bool = False) -> None:
    """Refuses what is known not to run when it is called, or called and `awaited`."""
    if not callable(work):
        raise TypeError(f"the work must be a function, not {type(work).__name__}")
    if _is_generator(work):
        raise TypeError("the work is a generator function, so nothing would run: remove its yield")
    if inspect.iscoroutinefunction(work) and not awaited:
        raise TypeError("the work is a coroutine function: use tenure.aio, and await it")


def _check_ran(result: object) -> None:
    """Calling a coroutine or generator function runs none of its body."""
    if inspect.iscoroutine(result):
        result.close()
        raise TypeError("the work is a coroutine function: use tenure.aio, and await it")
    if inspect.isgenerator(result) or inspect.isasyncgen(result):
        raise TypeError("the work is a generator function, so nothing ran: remove its yield")


def _is_failure(error: BaseException) -> bool:
    """Whether a block that ends with this exception has failed, and was not just stopped."""
    if isinstance(error, SystemExit):
        return error.code not in (None, 0)
    return isinstance(error, Exception)


def _raise_if_from_signal(error: BaseException) -> None:
    """A signal handler's exception, such as a time limit's TimeoutError, is not the socket's."""
    frames = [frame for frame, _ in traceback.walk_tb(error.__traceback__)][1:]
    for number in signal.valid_signals() if frames else ():
        handler = signal.getsignal(number)
        function = getattr(handler, "func", handler)  # of a functools.partial
        for candidate in (function, type(function).__call__):
            if any(frame.f_code is getattr(candidate, "__code__", None) for frame in frames):
                raise error


def _sleep(seconds: float, stop: threading.Event | None) -> bool:
    """Returns whether `stop` is set. It polls, because Event.wait() takes a lock that
    would deadlock a signal handler which sets the event."""
    deadline = _now() + seconds
    while not (stop and stop.is_set()):
        if (left := deadline - _now()) <= 0:
            return False
        time.sleep(min(left, CHECK_STOP_EVERY))
    return True


def _continued(known: Claim, heard: Claim, expires: bool = True) -> tuple[Claim, str]:
    """A term's claim after a query, and why the term ends; "" if it goes on."""
    if heard._status:
        return known, heard._why
    if heard._generation:
        same = (heard._generation, heard.holder, heard.lease)
        if same != (known._generation, known.holder, known.lease):
            return known, f"generation {heard._generation} began"
        if heard._until > known._until:
            known = heard
    return known, _TOO_LATE if expires and not known.seconds_left() else ""


def _left(deadline: float) -> float:
    left = deadline - _now()
    if left <= 0:
        raise TimeoutError
    return left


def _socket_for(address: str) -> socket.socket:
    if isinstance(address, _FakeAddress):
        return address.connect()
    return socket.socket(socket.AF_UNIX if "/" in address else socket.AF_INET, socket.SOCK_STREAM)


def _peer(address: str) -> str | tuple[str, int]:
    host, _, port = address.rpartition(":")
    return address if "/" in address else (host, int(port))


def _message(method: str, target: str, headers: str = "") -> bytes:
    # Under `tenure exec`, the response binds the sidecar only while the command runs.
    if _GENERATION.fullmatch(work := os.environ.get("TENURE_GENERATION", "")):
        headers += f"Tenure-Work: {work}\r\n"
    if method == "POST":
        headers += "Content-Length: 0\r\n"
    return (
        f"{method} {target} HTTP/1.1\r\nHost: localhost\r\n{headers}"
        "Accept: application/json\r\nConnection: close\r\n\r\n"
    ).encode()


def _parse(answer: bytes, largest: int = LARGEST_ANSWER) -> tuple[int, bytes]:
    """The status and the body of a whole HTTP response. Raises ValueError."""
    if len(answer) > largest:
        raise ValueError("an answer without end")
    head, _, body = answer.partition(b"\r\n\r\n")
    words = head.split(b" ", 2)
    if len(words) < 2 or not words[0].startswith(b"HTTP/1."):
        raise ValueError("not an HTTP answer")
    length = _LENGTH.search(head)
    if not length or int(length[1]) != len(body):
        raise ValueError("an answer that was cut short")
    return int(words[1]), body


def _read(status: int, document: bytes, asked: float, holder_field: str = "identity") -> Claim:
    """An answer that is not understood is no authority."""
    if status != 200:
        names = {409: "standby", 503: "uncertain"}
        why = names.get(status) or f"the sidecar answered {status}{_reason(document)}"
        return Claim(why=why, status=status)
    try:
        told = json.loads(document)
        generation, holder = told["generation"], told[holder_field]
        left, lease = told["remainingMs"]["toRenewBy"], told.get("lease", "")
        if not _GENERATION.fullmatch(generation) or type(left) is not int:
            raise ValueError
        if left >= LONGEST_CLAIM or not _HOLDER.fullmatch(holder) or type(lease) is not str:
            raise ValueError
    except (ValueError, TypeError, KeyError, RecursionError):
        return Claim(why="the answer was not understood")
    return Claim(int(generation), asked + left / 1000, holder=holder, lease=lease)


def _reason(document: bytes) -> str:
    """What a refusal says, in one line."""
    try:
        words = json.loads(document)["error"].split()
    except (ValueError, TypeError, KeyError, AttributeError, RecursionError):
        return ""
    return f": {' '.join(words)}"[:LARGEST_REASON]


def held(
    lease: str = "",
    timeout: float | None = None,
    *,
    stop: threading.Event | None = None,
    release: bool = False,
) -> _Block[Term]:
    """Reader(lease).held(timeout, stop=stop, release=release)"""
    return Reader(lease).held(timeout, stop=stop, release=release)


def each_term(
    lease: str, work: Callable[[Term], object], *, stop: threading.Event | None = None
) -> None:
    """Reader(lease).each_term(work, stop=stop)"""
    Reader(lease).each_term(work, stop=stop)


def once(
    run_id: str,
    work: "Callable[[Run], object]",
    *,
    key: str | None = None,
    lease: str = "",
    timeout: float | None = None,
    stop: threading.Event | None = None,
    lapse: bool = False,
    control_socket: str = "",
) -> bool:
    """Calls `work` unless this run is done, in whichever pod, process or thread. Returns
    True if it ran and was recorded, and False if it was done before.

    With `key` the run holds that lock of the group, in any pod; else it needs the pod's lease.
    It stays taken through an outage until `work` returns, so end `work` with complete().
    With `lapse`, a freeze of a lease duration frees the run for another caller.

    An exception from `work` is recorded as a failure and passed on. Raises NotHeld after a
    wait of `timeout` seconds, if `stop` ends the wait, if the term ends before `work` returns
    and it has not called complete(), or if the run cannot be recorded or was repeated. Raises
    SetupError for a bad id, an unknown lease, or a pod without the control socket or the group."""
    _check_work(work)
    _check_stop(stop)
    request = _grant_kinds.run_request(run_id, key, lease, timeout, lapse, control_socket)
    return _run.run(request, work, stop)


def ask(lease: str = "") -> Claim:
    """Reader(lease).ask()"""
    return Reader(lease).ask()


def watch(lease: str = "") -> Iterator[Claim]:
    """Reader(lease).watch()"""
    return Reader(lease).watch()


# Last, because these modules build on this one.
from . import _fenced, _grant_kinds, _granted_term, _run
from ._grant_kinds import Busy
from ._handles import Handle, LockHandle, RunHandle, ScheduledRunHandle, ShardHandle, TermHandle
from ._job_loop import ScheduledRun, schedule
from ._lock import Lock, lock
from ._once_per import once_per
from ._run import Run
from ._shards import Shard, shards
