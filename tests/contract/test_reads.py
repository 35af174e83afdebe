"""GET of one and of many: versions, selectors, pages, forms."""

import random
import urllib.parse

import pytest

from api_client import TABLE, expect

METADATA = "application/json;as=PartialObjectMetadata{};v=v1;g=meta.k8s.io"


def names(reply):
    assert reply.code == 200, reply.text
    return [item["metadata"]["name"] for item in reply.body["items"]]


@pytest.fixture
def three(leases):
    leases.create("a", {"holderIdentity": "x"}, labels={"k": "1"})
    leases.create("b", labels={"k": "2", "z": "1"})
    leases.create("c")


def test_an_absent_lease_is_not_found(leases):
    expect(leases.get("a"), 404, "NotFound")
    expect(leases.get("Bad_Name"), 404, "NotFound")


def test_an_empty_list_has_items_and_a_version(leases):
    empty = leases.list().body
    assert empty["kind"] == "LeaseList" and empty["items"] == []
    assert int(empty["metadata"]["resourceVersion"]) > 0


def test_a_list_is_sorted_and_its_items_carry_no_kind(leases, three):
    listed = leases.list()
    assert names(listed) == ["a", "b", "c"]
    assert not any("kind" in item for item in listed.body["items"])
    assert int(listed.version) >= int(leases.get("c").version)


def test_all_namespaces_can_be_listed(leases, elsewhere, three):
    elsewhere.create("a")
    every = leases.call("GET", "/apis/coordination.k8s.io/v1/leases").body
    found = {
        (item["metadata"]["namespace"], item["metadata"]["name"])
        for item in every["items"]
    }
    ours = {(leases.namespace, name) for name in "abc"}
    assert ours | {(elsewhere.namespace, "a")} <= found
    assert names(leases.list()) == ["a", "b", "c"]


@pytest.mark.parametrize(
    "selector, expected",
    [
        ("fieldSelector=metadata.name%3Db", "b"),
        ("fieldSelector=metadata.name%3D%3Db", "b"),
        ("labelSelector=k%3D1", "a"),
        ("labelSelector=k%3D%3D2,z%3D1", "b"),
        ("labelSelector=k", "ab"),
        ("fieldSelector=metadata.name!%3Db", "ac"),
        ("fieldSelector=metadata.namespace%3Dnowhere", ""),
        ("fieldSelector=metadata.name%3Da,metadata.name%3Db", ""),
        ("labelSelector=k!%3D1", "bc"),
        ("labelSelector=k%3D", ""),
        ("labelSelector=!k", "c"),
        ("labelSelector=k&fieldSelector=metadata.name%3Da", "a"),
    ],
)
def test_selectors(leases, three, selector, expected):
    assert names(leases.list("?" + selector)) == list(expected)


def test_an_old_version_is_a_floor(leases, three):
    for name in "abc":
        leases.wait_cached(name)
    version = leases.get("a").version
    for query in ("0", "1", version, f"{version}&resourceVersionMatch=NotOlderThan"):
        listed = leases.list(f"?resourceVersion={query}")
        assert names(listed) == ["a", "b", "c"]
    assert leases.get("a", f"?resourceVersion={version}").version == version


def test_a_get_is_current_after_every_write(leases):
    made = leases.create("a", {"leaseTransitions": 0})
    for count in range(1, 30):
        patch = {"spec": {"leaseTransitions": count}}
        written = leases.patch("a", patch).version
        assert leases.get("a").version == written
    assert int(written) > int(made.version)


def test_limits_without_effect(leases, three):
    for query in ("limit=0", "limit=-1", "limit=3", "limit=100"):
        listed = leases.list("?" + query)
        assert names(listed) == ["a", "b", "c"]
        assert "continue" not in listed.metadata


def test_unknown_parameters_are_ignored(leases, three):
    assert leases.get("a", "?foo=bar&fieldSelector=metadata.name%3Dzz").code == 200
    assert names(leases.list("?foo=bar")) == ["a", "b", "c"]


@pytest.mark.parametrize("timeout", ["5s", "1m30s", "0s", "-1s", "500h"])
def test_any_go_duration_is_a_timeout(leases, timeout):
    leases.create("a")
    assert leases.get("a", f"?timeout={timeout}").code == 200


def test_kubectl_gets_a_table(leases, three):
    table = leases.list(accept=TABLE).body
    assert table["kind"] == "Table" and table["apiVersion"] == "meta.k8s.io/v1"
    columns = [column["name"] for column in table["columnDefinitions"]]
    assert columns == ["Name", "Holder", "Age"]
    cells = [row["cells"] for row in table["rows"]]
    assert [cell[:2] for cell in cells] == [["a", "x"], ["b", ""], ["c", ""]]
    assert all(cell[2].endswith("s") for cell in cells)
    assert table["rows"][0]["object"]["kind"] == "PartialObjectMetadata"
    one = leases.get("a", "?includeObject=Object", accept=TABLE).body
    assert one["rows"][0]["object"]["kind"] == "Lease"
    expect(leases.get("zz", accept=TABLE), 404, "NotFound")


@pytest.mark.parametrize("seed", range(5))
def test_set_selectors_select_as_sets_do(leases, three, seed):
    draw = random.Random(seed)
    wanted, unwanted = draw.sample("123", 2), draw.sample("123", draw.randint(1, 2))
    comma = draw.choice([",", ", ", " , "])
    selector = f"k in ({comma.join(wanted)}){comma}k notin ({comma.join(unwanted)})"
    left = set(wanted) - set(unwanted)
    found = leases.list("?labelSelector=" + urllib.parse.quote(selector))
    assert names(found) == [name for name, k in (("a", "1"), ("b", "2")) if k in left]


@pytest.mark.parametrize("selector", ["k%3D%3D%3D1", "k%20in%201", "k%20in%20(1", "!k%3D1"])
def test_a_malformed_selector_is_a_bad_request(leases, selector):
    expect(leases.list("?labelSelector=" + selector), 400, "BadRequest")
