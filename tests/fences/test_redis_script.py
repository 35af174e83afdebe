"""The Redis fence's script: both reply forms, damaged keys and eviction."""

import all_stores
import pytest
from released_fences import released

redis = pytest.importorskip("redis")


@pytest.fixture(scope="module")
def store(tmp_path_factory):
    with all_stores.running("redis", tmp_path_factory.mktemp("redis")) as started:
        yield started


def test_a_refusal_is_a_value_unless_the_call_is_strict(direct):
    client = direct()
    assert client.script([client.fence], [43, "b"]) == [1, "43"]
    assert client.script([client.fence], [42, "a"]) == [0, "43"]
    with pytest.raises(redis.ResponseError, match="^STALE generation 42: .* generation 43$"):
        client.write(42, "a", "invoice", "stale", "STRICT")
    assert client.write(43, "b", "invoice", "new", "STRICT") == (True, 43)


@pytest.mark.parametrize("form", ["{}00000000000000", "{}.0e+14", "{}E14", "{}00000000000000\n"])
@pytest.mark.parametrize("release", ["0f8e0ab", "34f421ad"])
def test_tokens_and_records_of_a_released_script_keep_working(direct, request, release, form):
    client = direct()
    request.addfinalizer(lambda: client.server.config_set("maxmemory", 0))
    client.server.config_set("maxmemory-policy", "volatile-lru")
    client.server.config_set("maxmemory", "100mb")
    current = client.script
    client.script = client.server.register_script(released(release, "redis.lua"))
    keys = [client.fence, f"{client.fence}:done:first", client.data]
    assert client.script(keys, [form.format(17), "a", "old"])[0] == 1
    client.script = current
    assert client.write(form.format(17), "a", "first", "repeated") == (True, 17 * 10**14)
    assert client.write(form.format(16), "b", "second", "stale") == (False, 17 * 10**14)
    assert client.write(form.format(18), "c", "second", "new") == (True, 18 * 10**14)
    assert client.server.hgetall(client.data) == {"value": "new", "writes": "2"}


def test_a_value_that_reads_strict_is_only_a_value(direct):
    client = direct()
    assert client.write(43, "b", "first", "STRICT") == (True, 43)
    assert client.write(42, "a", "second", "STRICT") == (False, 43)


def test_a_write_without_its_value_or_data_key_changes_nothing(direct):
    client = direct()
    keys = [client.fence, f"{client.fence}:done:1", client.data]
    for call in ((keys, [43, "b"]), (keys[:2], [43, "b", "value"]), ([], [43, "b"])):
        with pytest.raises(redis.ResponseError, match="^INVALID arguments: pass"):
            client.script(*call)
    assert client.server.exists(*keys) == 0


def test_a_write_that_fails_is_not_half_applied(direct):
    client = direct()
    client.server.hset(client.data, mapping={"value": "kept", "writes": "not a number"})
    with pytest.raises(redis.ResponseError):
        client.write(43, "b", "invoice", "new")
    assert client.server.hget(client.data, "value") == "kept"


@pytest.mark.parametrize("stored", ["NaN", "inf", "text"])
def test_a_damaged_stored_token_admits_nobody_until_it_is_repaired(direct, stored):
    client = direct()
    client.server.hset(client.fence, mapping={"token": stored, "holder": "x"})
    with pytest.raises(redis.ResponseError, match='^INVALID stored token: set the field "token"'):
        client.raise_token(1, "a")
    client.server.hset(client.fence, "token", 42)
    assert client.raise_token(43, "b") == (True, 43)


def test_a_strict_write_refuses_a_server_that_can_evict_its_record(direct, request):
    client = direct()
    request.addfinalizer(lambda: client.server.config_set("maxmemory", 0))
    client.server.config_set("maxmemory-policy", "volatile-lru")
    assert client.write(43, "b", "no limit", "value", "STRICT") == (True, 43)
    client.server.config_set("maxmemory", "100mb")
    with pytest.raises(redis.ResponseError, match="^INVALID maxmemory-policy: .* noeviction"):
        client.write(43, "b", "evictable", "value", "STRICT")
    assert client.write(43, "b", "not strict", "value") == (True, 43)
    client.server.config_set("maxmemory-policy", "noeviction")
    assert client.write(43, "b", "safe", "value", "STRICT") == (True, 43)
    assert client.server.hget(client.data, "writes") == "3"
