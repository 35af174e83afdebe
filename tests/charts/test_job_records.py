"""What the chart's policies allow on the record of a scheduled job."""

import pytest
from administrator import Administrator
from cluster import PATHS
from test_groups import GROUP, admin, token, write  # noqa: F401
from tests.harness.control_plane import ApiError
from tests.harness.fixtures import started  # noqa: F401
from tests.harness.waiting import eventually

pytestmark = [pytest.mark.validation, pytest.mark.thorough]
NAME = "orders.job." + "0f" * 16


@pytest.mark.ci
def test_members_write_the_record_and_kubectl_does_not(admin: Administrator) -> None:  # noqa: F811
    leases = PATHS["Lease"].format(admin.namespace)
    path = f"{leases}/{NAME}"
    metadata = {
        "name": NAME,
        "labels": {"tenure.dev/group": "orders"},
        "annotations": {"tenure.dev/job": "1"},
    }
    admin.server.request("POST", leases, {"metadata": metadata}, token=token(admin))
    delete = f"kubectl delete lease {NAME}"
    eventually(lambda: "a scheduled job" in admin.run(f"{delete} --dry-run=server || :"))

    record = admin.server.request("GET", path)
    record["metadata"]["annotations"]["tenure.dev/job"] = "2"
    admin.server.request("PUT", path, record, token=token(admin))

    annotate = f"kubectl annotate --overwrite lease {NAME}"
    for change in ("tenure.dev/job=3", "tenure.dev/job-"):
        assert "repeat or skip a firing" in admin.run(f"{annotate} {change}", 1)
    assert "has to stay" in admin.run(f"kubectl label lease {NAME} tenure.dev/group-", 1)
    admin.run(f"{annotate} note=kept")

    # As `tenure runs forget` deletes it.
    options = {"preconditions": {"uid": record["metadata"]["uid"]}, "dryRun": ["All"]}
    admin.server.request("DELETE", path, options)
    with pytest.raises(ApiError, match="only the Leases of its groups"):
        admin.server.request("DELETE", path, options, token=token(admin))
    for name in ("other.job.0f", "orders.job.x", "orders.job.0f.x"):
        assert f"Add {name} under `leases`" in write(admin, "POST", name)

    admin.run(f"{annotate} tenure.dev/unguard=yes && {annotate} tenure.dev/job=3 && {delete}")
