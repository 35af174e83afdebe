"""A test inherits no labels or permissions from the last user of its API server."""

from reusable_plane import ReusablePlane

EDITED = "/api/v1/namespaces/default", "/apis/rbac.authorization.k8s.io/v1/clusterroles/view"
ROLES = "/apis/rbac.authorization.k8s.io/v1/namespaces/kube-system/roles"


def test_emptying_restores_namespaces_and_roles(empty_plane: ReusablePlane) -> None:
    request = empty_plane.request

    def state() -> list[object]:
        labels = [request("GET", path)["metadata"]["labels"] for path in EDITED]
        return [*labels, [one["metadata"]["name"] for one in request("GET", ROLES)["items"]]]

    before, edit = state(), {"metadata": {"labels": {"edited": "true"}}}
    for path in EDITED:
        request("PATCH", path, edit, patch="application/merge-patch+json")
    request("DELETE", ROLES)
    request("POST", ROLES, {"metadata": {"name": "added"}})
    empty_plane.emptied()
    assert state() == before
