"""A fence in ZooKeeper: `multi` writes only at the token's version.

Under `/fences/RESOURCE`: the node itself holds the token (`42 holder`), `data`
the value, `done/ID` one node for each operation applied.
"""

import functools
import inspect
import re
from collections.abc import Callable
from typing import Any

from kazoo.client import KazooClient
from kazoo.exceptions import BadVersionError, NodeExistsError, NoNodeError

ATTEMPTS = 100  # each lost race means that another writer got through


class StaleGeneration(Exception):
    """A refusal by a Fence with strict=True. `stored` is the store's token."""

    def __init__(self, token: int, stored: int) -> None:
        super().__init__(token, stored)
        self.token, self.stored = token, stored

    def __str__(self) -> str:
        return f"stale generation {self.token}: the store has generation {self.stored}"


def checked(method: Callable[..., tuple[bool, int]]) -> Callable[..., tuple[bool, int]]:
    """Validates a call's token, holder and id, and raises a strict Fence's refusal."""
    signature = inspect.signature(method)

    @functools.wraps(method)
    def call(self: Any, *args: Any, **kwargs: Any) -> tuple[bool, int]:
        given = signature.bind(self, *args, **kwargs).arguments
        if "id" in given and given["id"] in (None, ""):
            raise ValueError("invalid operation id: pass a unique, non-empty id")
        if given.get("fenced", True):
            digits = re.fullmatch(r"([0-9]{1,16})(\.0+)?", str(given["token"]))
            if not digits or not 1 <= int(digits[1]) < 2**53:
                raise ValueError(f"invalid token {given['token']!r:.40}: pass the "
                                 f"generation, an integer from 1 to {2**53 - 1}")
            if given["holder"] is None:
                raise ValueError("invalid holder None: pass TENURE_HOLDER")
            given["token"] = int(digits[1])
        accepted, stored = method(**given)
        if self.strict and not accepted:
            raise StaleGeneration(given["token"], stored)
        return accepted, stored

    return call


class Fence:
    def __init__(self, hosts, *, strict=False):
        self.strict = strict
        # The client does not retry a command: who repeats a write does so with
        # its operation id.
        self._client = KazooClient(
            hosts, timeout=20, connection_retry={"max_tries": 3},
            command_retry={"max_tries": 0})
        self._client.start(timeout=20)

    def close(self):
        self._client.stop()
        self._client.close()

    def _stored(self, path):
        """-> (token, holder, version of the node)."""
        data, stat = self._client.get(path)
        token, _, holder = data.decode().partition(" ")
        return int(token), holder, stat.version

    def _make(self, path):
        for node, data in ((path, b"0 "), (f"{path}/data", b""), (f"{path}/done", b"")):
            try:
                self._client.create(node, data, makepath=True)
            except NodeExistsError:
                pass

    def _send(self, multi: Any) -> list[Any]:
        """The result or exception of each operation in the transaction."""
        return multi.commit()

    def _commit(self, path, token, holder, steps):
        """One multi: `steps`, if no other has raised the token meanwhile."""
        for _ in range(ATTEMPTS):
            try:
                stored, its_holder, version = self._stored(path)
            except NoNodeError:
                self._make(path)
                continue
            if token < stored or (token == stored and holder != its_holder):
                return False, stored
            multi = self._client.transaction()
            if token == stored:
                multi.check(path, version)
            else:
                multi.set_data(path, f"{token} {holder}".encode(), version)
            steps(multi)
            results = self._send(multi)
            if not any(isinstance(each, Exception) for each in results):
                return True, token
            if any(isinstance(each, NodeExistsError) for each in results):
                return True, stored  # applied before: the answer was lost
            if any(isinstance(each, NoNodeError) for each in results):
                self._make(path)  # another writer has not finished that, or has crashed in it
            elif not any(isinstance(each, BadVersionError) for each in results):
                raise next(each for each in results if isinstance(each, Exception))
        raise TimeoutError(f"lost {ATTEMPTS} races for {path}")

    @checked
    def raise_token(self, resource, token, holder):
        """-> (accepted, the highest token that ZooKeeper showed)."""
        return self._commit(f"/fences/{resource}", token, holder, lambda multi: None)

    @checked
    def write(self, resource, token, holder, id, value, fenced=True):
        if "/" in str(id):
            raise ValueError(f"invalid operation id {id!r}: it names a node; remove the /")
        path = f"/fences/{resource}"
        done = f"{path}/done/{id}"

        def steps(multi):
            multi.create(done, str(token).encode())
            multi.set_data(f"{path}/data", value.encode())

        if not fenced:
            return self._write_whatever_the_token(path, token, steps)
        accepted, stored = self._commit(path, token, holder, steps)
        if not accepted:
            # Refused now, but perhaps applied before the token rose. `sync`
            # makes the server that we ask catch up with the leader first.
            self._client.sync(path)
            accepted = self._client.exists(done) is not None
        return accepted, stored

    def _write_whatever_the_token(self, path, token, steps):
        self._make(path)
        multi = self._client.transaction()
        steps(multi)
        for each in self._send(multi):
            if isinstance(each, NodeExistsError):
                break
            if isinstance(each, Exception):
                raise each
        return True, token

    def read(self, resource):
        """-> (token, holder, value, writes); the version counts the writes."""
        path = f"/fences/{resource}"
        for _ in range(ATTEMPTS):
            self._client.sync(path)
            try:
                token, holder, version = self._stored(path)
                value, stat = self._client.get(f"{path}/data")
                if self._stored(path)[2] == version:
                    return token, holder, value.decode(), stat.version
            except NoNodeError:
                return 0, "", "", 0
        raise TimeoutError(f"{path} changed at each of {ATTEMPTS} reads")

    def reset(self, resource):
        try:
            self._client.delete(f"/fences/{resource}", recursive=True)
        except NoNodeError:
            pass
