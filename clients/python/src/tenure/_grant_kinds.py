"""The kinds of grant: where each is requested, and what its refusals mean."""

import math
import os
import urllib.parse

from . import (
    NotHeld,
    Reader,
    SetupError,
    _check_seconds,
    _check_type,
    _fake_address,
    _limit,
    _log,
    _now,
)
from ._grant import MOST_QUERIES, Grant, Request, Response

STARTS_WITHIN = 30.0  # seconds to wait for an absent sidecar, as `tenure exec` does
VERDICT_WITHIN = 5.5  # seconds; the sidecar waits 5 for the API server, even for a try
LONGEST_KEY = 512  # bytes
LONGEST_HOLD = 366 * 86_400  # seconds

_REMEDY = (
    "in a pod, add the annotation tenure.dev/control; "
    "elsewhere start `tenure run` or set TENURE_CONTROL_SOCKET"
)
_USE_KEY = "a run needs its pod's lease; pass key= to run it in any pod"


class Busy(NotHeld):
    """Another caller has the lock."""

    def __init__(self, why: str, holder: str = "") -> None:
        super().__init__(why)
        self.holder = holder  # the identity of that caller's sidecar; "" if unknown


def find_control_socket(given: str) -> str:
    """The path that `tenure exec` uses. Raises SetupError if the sidecar has none."""
    _check_type("control_socket", given or "", (str, os.PathLike), "a path")
    if fake := _fake_address():
        return fake
    variable = os.environ.get
    path = given or variable("TENURE_CONTROL_SOCKET")
    if path == "none":
        raise SetupError(f"no control socket at none: {_REMEDY}")
    if path:
        return os.path.join(".", path)
    folder = None
    if not variable("KUBERNETES_SERVICE_HOST"):
        folder = variable("XDG_RUNTIME_DIR")
        if not folder and os.geteuid() != 0:
            home = variable("HOME")
            folder = variable("XDG_STATE_HOME") or (home and f"{home}/.local/state")
    instance = variable("TENURE_INSTANCE")
    name = f"control-{instance}.sock" if instance else "control.sock"
    return f"{folder}/tenure/{name}" if folder else f"/run/tenure-control/{name}"


def _lease_obstacle(status: Response) -> str:
    """From a response to /v1/status."""
    if status.field("certainty") == "held":
        runs = status.field("runsUnderWay")
        return f"this pod is running {runs}" if runs else "the lease is being handed over or paused"
    holder = status.field("holder")
    causes = (
        status.field("certainty"),
        holder and f"held by {holder}",
        status.field("refusal"),
        status.field("serverError"),
    )
    return "; ".join(str(cause) for cause in causes if cause) or "no slot is free"


class TermRequest(Request):
    """It ends with a grant or raises."""

    def __init__(self, reader: Reader, timeout: float) -> None:
        super().__init__(reader._address, f"/v1/term{reader._query}", timeout)
        self.inspection = f"/v1/status{reader._query}"

    def is_final(self, response: Response) -> bool:
        if response.status in (400, 404):
            raise SetupError(response.why(self.address))
        return False

    def obstacle(self, inspected: Response) -> str:
        return _lease_obstacle(inspected)

    def remedy(self, refusal: Response) -> str:
        return "wait longer, or move the lease with `tenure hand-over`"


def _query(fields: dict[str, str]) -> str:
    return urllib.parse.urlencode(fields, quote_via=urllib.parse.quote)


class _ControlRequest(Request):
    """A request on the control socket, which a pod may lack."""

    def __init__(
        self, path: str, fields: dict[str, str], timeout: float | None, control_socket: str
    ) -> None:
        limit = _limit(timeout)
        super().__init__(find_control_socket(control_socket), f"{path}?{_query(fields)}", limit)
        self._absent_since = math.inf

    def is_final(self, response: Response) -> bool:
        """Only a run can be done. Raises if only a person can remove the cause."""
        if response.error and not isinstance(response.error, TimeoutError):
            self._check_absence(response.error)
            return False
        self._absent_since = math.inf
        reason = response.field("reason")
        if response.status in (400, 403, 404) or reason == "forbidden":
            raise SetupError(response.why(self.address))
        return self.needs_query and response.status == 409 and reason == "done"

    def _check_reachable(self, error: Exception) -> None:
        """A pod without the annotation lacks the directory. Else the sidecar may be starting."""
        if isinstance(error, PermissionError):
            raise SetupError(
                f"permission denied for the control socket {self.address}: set the pod's fsGroup"
            )
        if not os.path.isdir(os.path.dirname(self.address)):
            raise SetupError(f"no control socket at {self.address} ({error}): {_REMEDY}")

    def _check_absence(self, error: Exception) -> None:
        self._check_reachable(error)
        self._absent_since = min(self._absent_since, _now())
        if _now() >= min(self._absent_since + STARTS_WITHIN, self._deadline):
            raise NotHeld(
                f"no sidecar answers at {self.address} ({error}): it has stopped or has not "
                "started; check its log, or outside a pod start `tenure run`"
            )


class _LeaseRunRequest(_ControlRequest):
    """It ends without a grant if the run is done."""

    def __init__(self, run_id: str, lease: str, timeout: float | None, control_socket: str) -> None:
        named = {"lease": lease} if lease else {}
        super().__init__("/v1/term", {"run": run_id, **named}, timeout, control_socket)
        self.inspection = f"/v1/status?{_query(named)}".rstrip("?")

    def obstacle(self, inspected: Response) -> str:
        obstacle = _lease_obstacle(inspected)
        return f"{obstacle}; {_USE_KEY}" if inspected.field("certainty") == "standby" else obstacle

    def remedy(self, refusal: Response) -> str:
        return _USE_KEY if refusal.field("reason") == "standby" else "wait longer for its outcome"


class LockGrant(Grant):
    """Of a lock, or of a run by key."""

    subject = "lock"
    longest_poll = 1.0
    most_polls = MOST_QUERIES


def _check_key(key: str) -> None:
    _check_type("a lock's key", key, str)
    if not 0 < (size := len(key.encode())) <= LONGEST_KEY:
        raise ValueError(f"a lock's key must have 1 to {LONGEST_KEY} bytes, not {size}")


def check_lock(key: str, timeout: float | None, hold_at_least: float) -> None:
    _check_key(key)
    _limit(timeout)
    _check_seconds("hold_at_least", hold_at_least)
    if not 0 <= hold_at_least <= LONGEST_HOLD:
        raise ValueError(f"hold_at_least must be 0 seconds to 366 days, not {hold_at_least}")


class _KeyRequest(_ControlRequest):
    """A request for a key of the group."""

    grant_type = LockGrant
    verdict_within = VERDICT_WITHIN
    inspection = "/v1/locks"

    def __init__(
        self, path: str, fields: dict[str, str], timeout: float | None, control_socket: str
    ) -> None:
        super().__init__(path, fields, timeout, control_socket)
        self._key = fields["key"]
        self.subject = f"the lock {self._key!r}"

    def is_final(self, response: Response) -> bool:
        if super().is_final(response):
            return True
        reason, error = response.field("reason"), response.field("error")
        if reason == "limit":
            raise NotHeld(response.why(self.address))
        if self._has_time(response):
            return False
        if response.status == 409 and reason == "busy":
            why = f"{self._key!r} is busy: {error}; wait longer, or see `tenure locks`"
            if response.field("callerSilentMs") is not None:
                why += ". The holder is in this pod, and may be this process: locks do not nest"
            raise Busy(why, str(response.field("holder") or ""))
        if error:
            raise NotHeld(f"could not lock {self._key!r}: {error}")
        return False

    def obstacle(self, inspected: Response) -> str:
        for each in inspected.field("locks") or []:
            if (each.get("kind"), each.get("key")) == ("lock", self._key):
                return f"{self._key!r} is held by {each.get('holder')}"
        if not inspected.field("fresh"):
            return "the sidecar cannot read the group from the API server"
        return "no holder is listed; see `tenure locks` and the sidecar's log"


class LockRequest(_KeyRequest):
    """It ends with a grant or raises. The arguments have passed check_lock()."""

    def __init__(
        self, key: str, timeout: float | None, hold_at_least: float, control_socket: str
    ) -> None:
        fields = {"key": key, "holdAtLeast": f"{math.ceil(hold_at_least * 1000)}ms"}
        super().__init__("/v1/lock", fields, timeout, control_socket)
        self.has_hold = hold_at_least > 0


class _KeyRunRequest(_KeyRequest):
    """It ends without a grant if the run is done."""

    def is_final(self, response: Response) -> bool:
        if response.status == 409 and type(ago := response.field("endedAgoMs")) is int:
            self.done_before = ago / 1000 - (_now() - self._began)
        return super().is_final(response)


def run_request(
    run_id: str,
    key: str | None,
    lease: str,
    timeout: float | None,
    lapse: bool,
    control_socket: str,
    is_key_constant: bool = False,
) -> Request:
    """For the arguments of once()."""
    if not run_id:
        raise ValueError("the run id is empty; give one such as billing:2026-11-29")
    _check_type("lease", lease or "", str)
    _check_type("lapse", lapse, bool, "True or False")
    request: Request
    if key is None:
        request = _LeaseRunRequest(run_id, lease, timeout, control_socket)
    elif lease:
        raise ValueError("once() takes a key or a lease, not both: a run by key needs no lease")
    else:
        _check_key(key)
        request = _KeyRunRequest("/v1/once", {"key": key, "run": run_id}, timeout, control_socket)
        request.more_headers = "Tenure-Key: constant\r\n" if is_key_constant else ""
    request.subject = f"the run {run_id}"
    request.run_id, request.run_key = str(run_id), key
    request.lapse = "yes" if lapse else "unconfirmed"
    request.needs_query = True  # until then it may lapse
    return request


def log_skipped(request: Request) -> None:
    key = "" if request.run_key is None else f" of the key {request.run_key!r}"
    _log.debug("Skipped %s%s: it is recorded as done", request.subject, key)


def unfinished(why: str) -> NotHeld:
    """For work that returned after it was told to stop."""
    return NotHeld(f"{why}; the run is not recorded, because its work did not call complete()")


def check_recorded(response: Response) -> None:
    """Raises NotHeld unless this response to the unlock of a run confirms its record."""
    if response.field("reason") == "repeated":
        raise NotHeld(f"the run was repeated: {response.field('error')}")
    if response.status != 200 or response.field("recorded") is not True:
        why = "no answer" if response.error else response.why("")
        raise NotHeld(f"the run is not known to be recorded, and may run again: {why}")


class WorkerGrant(Grant):
    """This pod's share in the shards. Its polls list them."""

    subject = "shard"
    poll_path = "/v1/shards"
    longest_poll = 1.0
    largest_response = 1024 * 1024
    ends_on_drain = False


class JoinRequest(_ControlRequest):
    """It ends with a grant or raises."""

    grant_type = WorkerGrant
    verdict_within = VERDICT_WITHIN
    subject = "a share of the shards"

    def __init__(self, count: int, control_socket: str, has_joined: bool) -> None:
        super().__init__("/v1/join", {"shards": str(count)}, None, control_socket)
        self._has_joined = has_joined

    def _wait_until(self) -> float:
        """Joins have no queue, so an attempt can end to tell its cause."""
        return self._reminder.due

    def is_final(self, response: Response) -> bool:
        """A permission that was there may come back."""
        if self._has_joined and response.field("reason") == "forbidden":
            return False
        return super().is_final(response)

    def _check_absence(self, error: Exception) -> None:
        """A sidecar that was there will be restarted."""
        if not self._has_joined:
            super()._check_absence(error)
