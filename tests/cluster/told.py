"""What an operator reads about a lease, asked as a person types it:
docs/operations/troubleshooting.md has the commands."""

import re

from tests.harness.waiting import eventually

# The reason of an Event, and how the sidecar's log says the same.
LOGGED = {
    "LeaseAcquired": "Acquired lease",
    "LeaseUncertain": "Became uncertain",
    "LeaseLost": "Lost lease",
    "LeaseReleased": "Released lease",
}
SECONDS = 40  # reports that failed are tried again later and later


def told(shop, lease, holder, *news, state="Acquired"):
    """`kubectl get tenures` shows this pod and this state. And each of the `news`, pairs
    of a pod and the reason of an Event, stands in the Events of the pod, in the
    description of the Lease and in the sidecar's log."""
    missing = None

    def everything():
        nonlocal missing
        missing = next(_missing(shop, lease, (holder, state), news), None)
        return not missing

    try:
        eventually(everything, SECONDS, pause=0.3)
    except AssertionError:
        raise AssertionError(f"an operator misses {missing}") from None


def _missing(shop, lease, wanted, news):
    said = shop.kubectl("get", "tenures", lease, check=False).stdout
    if [(row["HOLDER"], row["STATE"]) for row in table(said)] != [wanted]:
        yield f"{' '.join(wanted)} in `kubectl get tenures`:\n{said}"
    for pod, reason in news:
        for line, *command in (
            (reason, "events", "--for", f"pod/{pod}"),
            (f"{reason} .*{pod}", "describe", "lease", lease),
            (LOGGED[reason], "logs", pod, "-c", "tenure"),
        ):
            said = shop.kubectl(*command, check=False).stdout
            if not re.search(line, said):
                yield f"{line!r} in `kubectl {' '.join(command)}`:\n{said}"


def table(text):
    """The rows that kubectl printed, by their headings. A cell may be empty."""
    head, *lines = text.splitlines() or [""]
    starts = [heading.start() for heading in re.finditer(r"\S+( \S+)*", head)]
    cells = [slice(*ends) for ends in zip(starts, [*starts[1:], None])]
    return [{head[c].strip(): line[c].strip() for c in cells} for line in lines]
