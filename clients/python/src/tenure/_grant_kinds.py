"""The kinds of grant: where each is requested, and what its refusals mean."""

import math
import os
import urllib.parse

from . import NotHeld, Reader, _now
from ._grant import MOST_QUERIES, Grant, Request, Response, check_seconds

STARTS_WITHIN = 30.0  # seconds to wait for an absent sidecar, as `tenure exec` does
VERDICT_WITHIN = 5.5  # seconds; the sidecar waits 5 for the API server, even for a try
LONGEST_KEY = 512  # bytes

_REMEDY = (
    "in a pod, add the annotation tenure.dev/control; "
    "elsewhere start `tenure run` or set TENURE_CONTROL_SOCKET"
)


class Busy(NotHeld):
    """Another caller has the lock."""

    def __init__(self, why: str, holder: str = "") -> None:
        super().__init__(why)
        self.holder = holder  # the identity of that caller's sidecar; "" if unknown


def find_control_socket(given: str) -> str:
    """The path that `tenure exec` uses. Raises ValueError if the sidecar has none."""
    variable = os.environ.get
    path = given or variable("TENURE_CONTROL_SOCKET")
    if path == "none":
        raise ValueError(f"no control socket at none: {_REMEDY}")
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


class TermRequest(Request):
    """It ends without a grant if the sidecar is too old or at its limit. The term then polls."""

    def __init__(self, reader: Reader, timeout: float) -> None:
        super().__init__(reader._address, f"/v1/term{reader._query}", timeout)

    def is_final(self, response: Response) -> bool:
        reason = response.field("reason")
        if response.status == 400 or reason == "lease":
            raise ValueError(response.why(self.address))
        return not response.error and reason not in ("standby", "uncertain")


class _ControlRequest(Request):
    """A request on the control socket, which a pod may lack."""

    _function: str  # in messages

    def __init__(
        self, path: str, fields: dict[str, str], timeout: float | None, control_socket: str
    ) -> None:
        query = urllib.parse.urlencode(fields, quote_via=urllib.parse.quote)
        limit = math.inf if timeout is None else timeout
        super().__init__(find_control_socket(control_socket), f"{path}?{query}", limit)
        self._absent_since = math.inf

    def is_final(self, response: Response) -> bool:
        """Raises if only a person can remove the cause."""
        if response.error and not isinstance(response.error, TimeoutError):
            self._check_absence(response.error)
            return False
        self._absent_since = math.inf
        reason = response.field("reason")
        wrong_socket = "is served on" in str(response.field("error"))
        if response.status == 404 and not reason and not wrong_socket:
            raise ValueError(
                f"the sidecar at {self.address} is too old for {self._function}: upgrade it"
            )
        if response.status in (400, 403, 404) or reason == "forbidden":
            raise ValueError(response.why(self.address))
        return False

    def _check_absence(self, error: Exception) -> None:
        """A pod without the annotation lacks the directory. Else the sidecar may be starting."""
        if isinstance(error, PermissionError) or not os.path.isdir(os.path.dirname(self.address)):
            raise ValueError(f"no control socket at {self.address} ({error}): {_REMEDY}")
        self._absent_since = min(self._absent_since, _now())
        if _now() >= min(self._absent_since + STARTS_WITHIN, self._deadline):
            raise NotHeld(f"no sidecar answers at {self.address} ({error}): {_REMEDY}")


class RunRequest(_ControlRequest):
    """It ends without a grant if the run is done."""

    _function = "once()"

    def __init__(self, run_id: str, lease: str, timeout: float | None, control_socket: str) -> None:
        if not run_id:
            raise ValueError("the run id is empty; give one such as billing:2026-11-29")
        fields = {"run": run_id, "lease": lease} if lease else {"run": run_id}
        super().__init__("/v1/term", fields, timeout, control_socket)

    def is_final(self, response: Response) -> bool:
        super().is_final(response)
        return response.status == 409 and response.field("reason") == "done"

    @staticmethod
    def check_recorded(response: Response) -> None:
        """Raises NotHeld unless this response to an unlock confirms the record."""
        if response.status != 200 or response.field("recorded") is not True:
            why = "no answer" if response.error else response.why("")
            raise NotHeld(f"the run is not known to be recorded, and may run again: {why}")


class LockGrant(Grant):
    subject = "lock"
    longest_poll = 1.0

    def pause(self, seconds_left: float) -> float:
        """Seconds until its next query. 0 if locks are so few that each can keep a query
        open, and so learn of a loss at once."""
        return seconds_left / 3 if len(self.siblings) > MOST_QUERIES else 0.0


class LockRequest(_ControlRequest):
    """It ends with a grant or raises."""

    grant_type = LockGrant
    most_grants = math.inf  # the sidecar reports its limit
    verdict_within = VERDICT_WITHIN
    _function = "lock()"

    def __init__(
        self, key: str, timeout: float | None, hold_at_least: float, control_socket: str
    ) -> None:
        if not isinstance(key, str):
            raise TypeError(f"a lock's key must be a str, not {type(key).__name__}")
        if not 0 < (size := len(key.encode())) <= LONGEST_KEY:
            raise ValueError(f"a lock's key must have 1 to {LONGEST_KEY} bytes, not {size}")
        check_seconds("hold_at_least", hold_at_least)
        if not 0 <= hold_at_least < math.inf:
            raise ValueError(f"hold_at_least must be 0 seconds to 24h, not {hold_at_least}")
        fields = {"key": key, "holdAtLeast": f"{math.ceil(hold_at_least * 1000)}ms"}
        super().__init__("/v1/lock", fields, timeout, control_socket)
        self._key = key
        self.has_hold = hold_at_least > 0

    def is_final(self, response: Response) -> bool:
        super().is_final(response)
        reason, error = response.field("reason"), response.field("error")
        if reason == "limit":
            raise NotHeld(response.why(self.address))
        if _now() < self._deadline:
            return False
        if response.status == 409 and reason == "busy":
            raise Busy(f"{self._key!r} is busy: {error}", str(response.field("holder") or ""))
        if error:
            raise NotHeld(f"could not lock {self._key!r}: {error}")
        return False


class WorkerGrant(Grant):
    """This pod's share in the shards. Its polls list them."""

    subject = "shard"
    poll_path = "/v1/shards"
    longest_poll = 1.0
    largest_response = 1024 * 1024
    ends_on_drain = False


class JoinRequest(_ControlRequest):
    """It ends with a grant or raises, and can be used again."""

    grant_type = WorkerGrant
    most_grants = math.inf
    _function = "shards()"

    def __init__(self, count: int, control_socket: str) -> None:
        super().__init__("/v1/join", {"shards": str(count)}, None, control_socket)
        self.has_joined = False

    def _check_absence(self, error: Exception) -> None:
        """A sidecar that was there will be restarted."""
        if not self.has_joined:
            super()._check_absence(error)
