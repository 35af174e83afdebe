"""Marks that choose the timings of the sidecars in a test, or in a file (`pytestmark`).

With the fast preset, a stall of over 1.5 s can make `tenure exec` stop its command. So use
`steady` unless the test waits for a lease to expire or has to outlast one.
"""

import pytest
from tests.harness.sidecar import FAST

STEADY_DURATION = 15  # seconds
STEADY = f"--lease-duration={STEADY_DURATION}s", "--renew-deadline=10s", "--renew-interval=500ms"

steady = pytest.mark.lease_times(*STEADY)
short_lease = pytest.mark.lease_times(*FAST)


def marked_times(request: pytest.FixtureRequest) -> tuple[str, ...]:
    """A test's own mark overrides that of its file."""
    mark = request.node.get_closest_marker("lease_times")
    return mark.args if mark else FAST
