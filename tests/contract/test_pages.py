"""Paginated lists, and the watch that follows one: how a group reads its Leases."""

import urllib.parse

import pytest
from api_client import TABLE, Leases, Reply, Server, described, expect

GROUP = {"tenure.dev/group": "shop"}
SELECTOR = "tenure.dev/group=shop"


def page(leases: Leases, token: str = "", **parameters: object) -> Reply:
    return leases.list("?" + urllib.parse.urlencode({"continue": token, **parameters}))


def pages(leases: Leases, **parameters: object) -> list[Reply]:
    found = [page(leases, **parameters)]
    while token := found[-1].metadata.get("continue"):
        found.append(page(leases, token, **parameters))
    return found


def names(*replies: Reply) -> list[str]:
    assert all(reply.code == 200 for reply in replies), replies
    return [item["metadata"]["name"] for reply in replies for item in reply.body["items"]]


@pytest.fixture
def five(leases: Leases) -> None:
    for name in "edcba":
        leases.create(name, labels={} if name in "be" else GROUP)


def test_pages_count_what_remains(leases: Leases, elsewhere: Leases, five: None) -> None:
    elsewhere.create("c")
    found = pages(leases, limit=2)
    assert [names(one) for one in found] == [["a", "b"], ["c", "d"], ["e"]]
    assert [one.metadata.get("remainingItemCount") for one in found] == [3, 1, None]


def test_the_limit_counts_selected_leases(leases: Leases, five: None) -> None:
    found = pages(leases, limit=2, labelSelector=SELECTOR)
    assert [names(one) for one in found] == [["a", "c"], ["d"]]
    assert "remainingItemCount" not in found[0].metadata


def test_the_last_page_can_be_empty(leases: Leases, five: None) -> None:
    found = pages(leases, limit=3, labelSelector=SELECTOR)
    assert [names(one) for one in found] == [["a", "c", "d"], []]


def test_a_watch_continues_the_state_that_all_pages_show(leases: Leases, five: None) -> None:
    first = page(leases, limit=1, labelSelector=SELECTOR)
    before = leases.get("d")
    leases.delete("c")
    leases.patch("d", {"spec": {"holderIdentity": "x"}})
    leases.create("other")
    leases.create("f", labels=GROUP)
    rest = page(leases, first.metadata["continue"], labelSelector=SELECTOR)
    assert names(first, rest) == ["a", "c", "d"]
    assert rest.body["items"][1]["metadata"] == before.metadata
    assert rest.version == first.version
    with leases.watch(resourceVersion=rest.version, labelSelector=SELECTOR) as watch:
        assert described(watch.take(3)) == ["DELETED c", "MODIFIED d", "ADDED f"]


def test_pages_cross_namespaces(leases: Leases, elsewhere: Leases) -> None:
    for where in leases, elsewhere:
        for name in "ab":
            where.create(name, labels={"test": leases.namespace})
    everywhere = Leases(leases.server, "")
    everywhere.path = "/apis/coordination.k8s.io/v1/leases"
    found = pages(everywhere, limit=3, labelSelector=f"test={leases.namespace}")
    assert [names(one) for one in found] == [["a", "b", "a"], ["b"]]


def test_any_version_comes_in_one_page(leases: Leases, five: None) -> None:
    leases.wait_cached("a")
    (found,) = pages(leases, limit=2, resourceVersion=0)
    assert len(names(found)) > 2


def test_kubectl_gets_pages_of_a_table(leases: Leases, five: None) -> None:
    first = leases.list("?limit=3", accept=TABLE)
    rest = leases.list(f"?limit=3&continue={first.metadata['continue']}", accept=TABLE)
    assert [row["cells"][0] for row in rest.body["rows"]] == ["d", "e"]


def test_wrong_parameters_are_refused(leases: Leases, five: None) -> None:
    first = page(leases, limit=1)
    token, version = first.metadata["continue"], first.version
    expect(page(leases, "nonsense"), 400, "BadRequest")
    expect(page(leases, limit="many"), 400, "BadRequest")
    expect(page(leases, token, resourceVersion=version), 400, "BadRequest")
    exact = page(leases, token, resourceVersion=version, resourceVersionMatch="Exact")
    expect(exact, 422, "Invalid")


def test_an_expired_token_is_gone(leases: Leases, five: None) -> None:
    if leases.server.forget is None:
        pytest.skip("this server cannot be made to forget its history")
    token = page(leases, limit=2).metadata["continue"]
    leases.delete("c")
    leases.server.forget()
    gone = page(leases, token, limit=2)
    expect(gone, 410, "Expired")
    assert names(page(leases, gone.metadata["continue"])) == ["d", "e"]


def test_a_full_group_with_its_members_can_be_listed(embedded: Server) -> None:
    """Only the fake server has a capacity. Filling kube-apiserver takes a minute."""
    leases = Leases(embedded, "full-group")
    wanted = [f"shop.lock.{number:05}" for number in range(10_100)]
    for name in wanted:
        reply = leases.create(name, labels=GROUP)
        assert (reply.code, reply.text[:1]) == (201, "{")
    found = pages(leases, limit=500, labelSelector=SELECTOR)
    assert names(*found) == wanted
    assert len(found) == 21 and len({one.version for one in found}) == 1
