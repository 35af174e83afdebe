"""The rules that every fence must follow when it is misused, raced, failed or frozen."""

import concurrent.futures
import json
import random
import threading

import all_stores
import direct_clients
import pytest
from fence_claims import accepted, refused
from tests.harness import process

HIGHEST = 2**53 - 1
MALFORMED = {
    "null": None,
    "empty": "",
    "NaN as text": "NaN",
    "NaN": float("nan"),
    "infinity": "inf",
    "undefined": "undefined",
    "a promise": "[object Promise]",
    "trailing text": "44abc",
    "hexadecimal": "0x2c",
    "a fraction": 44.5,
    "above 64 bits": 10**30,
}


@pytest.fixture(scope="module", params=all_stores.NAMES)
def store(request, tmp_path_factory):
    with all_stores.running(request.param, tmp_path_factory.mktemp(request.param)) as started:
        yield started


def assert_error(call, *arguments):
    with pytest.raises(Exception) as raised:
        call(*arguments)
    # PostgreSQL reports most of these in its own words, and PyMySQL refuses a float NaN.
    if not getattr(raised.value, "pgcode", None):
        raised.match("(?i)invalid|nan can not be used")


def test_a_malformed_or_null_token_is_an_error_and_changes_nothing(direct, observer):
    client = direct()
    assert client.write(43, "b", "first", "kept") == (True, 43)
    before = observer.read()
    for name, token in MALFORMED.items():
        assert_error(client.raise_token, token, "x")
        assert_error(client.write, token, "x", name, "lost")
        assert observer.read() == before, name
    assert client.raise_token(42, "a") == (False, 43)


def test_a_malformed_token_does_not_become_the_first_token(direct, observer):
    client = direct()
    for name, token in MALFORMED.items():
        assert_error(client.raise_token, token, "x")
        assert observer.read()["token"] == "0", name
    assert client.raise_token(1, "a") == (True, 1)


def test_an_integer_that_is_no_generation_is_an_error_or_ordered_exactly(direct, observer, store):
    client = direct()
    if store.name == "postgresql":  # fence_pass takes any bigint, and stored rows may hold one
        for token in (-44, 0, HIGHEST + 1, HIGHEST + 2, 2**63 - 1):
            assert client.raise_token(token, "x")[0]
            assert not client.raise_token(token - 1, "x")[0]
            assert observer.read()["token"] == str(token)
        return
    for token in (0, -44, HIGHEST + 1):
        assert_error(client.raise_token, token, "x")
    assert observer.read()["token"] == "0"
    assert client.raise_token(HIGHEST, "a") == (True, HIGHEST)


def test_a_null_holder_is_an_error(direct, observer):
    client = direct()
    assert client.raise_token(43, "b") == (True, 43)
    before = observer.read()
    for token in (43, 44):
        assert_error(client.raise_token, token, None)
    assert observer.read() == before


def test_a_missing_operation_id_is_never_taken_for_a_retry(direct, observer, store):
    """Otherwise the second write would be accepted and not applied."""
    client = direct()
    if store.name == "redis":
        pytest.skip("the script gets a key that the caller built, not an operation id")
    for value in ("one", "two"):
        assert_error(client.write, 43, "b", None, value)
    assert observer.read()["writes"] == 0


def test_a_token_from_an_environment_variable_compares_as_a_number(direct, observer):
    client = direct()
    assert client.raise_token("9", "a") == (True, 9)
    assert client.raise_token("10", "b") == (True, 10)
    assert client.raise_token("9", "a") == (False, 10)
    assert observer.read()["token"] == "10"


@pytest.mark.parametrize("seed", [1, 2])
def test_random_calls_follow_the_rule(direct, observer, seed):
    chance, client = random.Random(seed), direct()
    stored, owner = 0, ""
    for step in range(80):
        token = max(1, stored + chance.choice([-10, -1, 0, 0, 1, 10 ** chance.randrange(14)]))
        holder = chance.choice(["a", "A", "a ", "é/b c"])
        text = str(token)
        if chance.random() < 0.3:
            at = chance.randrange(len(text) + 1)
            assert_error(client.raise_token, text[:at] + chance.choice("z,'%#") + text[at:], holder)
            continue
        passes = token > stored or (token, holder) == (stored, owner)
        if passes:
            stored, owner = token, holder
        result = client.raise_token(chance.choice([token, text]), holder)
        assert result == (passes, stored), f"seed {seed}, step {step}"
    assert observer.read() == {"token": str(stored), "holder": owner, "value": "", "writes": 0}


def test_racing_raises_leave_the_highest_token(direct, store):
    clients = [direct() for _ in range(3)]
    together = threading.Barrier(len(clients))

    def race(client, token):
        together.wait(60)
        return client.raise_token(token, f"holder-{token}")

    rounds = 300 if store.name in ("mariadb", "postgresql", "redis") else 30
    with concurrent.futures.ThreadPoolExecutor(len(clients)) as pool:
        for highest in range(4, 4 + 3 * rounds, 3):
            tokens = random.Random(highest).sample(range(highest - 2, highest + 1), 3)
            results = dict(zip(tokens, pool.map(race, clients, tokens), strict=True))
            assert results[highest] == (True, highest)
            assert clients[0].raise_token(1, "probe") == (False, highest)


def test_one_of_two_holders_racing_with_an_equal_token_wins(direct):
    clients = [direct(), direct()]
    together = threading.Barrier(2)

    def race(client, token, holder):
        together.wait(60)
        return client.raise_token(token, holder)[0]

    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        for token in range(1, 41):
            assert sum(pool.map(race, clients, [token] * 2, "ab")) == 1, token


def test_a_raise_outside_a_transaction_takes_effect_and_keeps_no_lock(direct, observer):
    old, new = direct(), direct()
    assert old.write(42, "a", "first", "kept") == (True, 42)
    assert new.raise_token(43, "b") == (True, 43)
    assert old.write(42, "a", "second", "stale") == (False, 43)
    assert old.raise_token(42, "a") == (False, 43)
    assert observer.read() == {"token": "43", "holder": "b", "value": "kept", "writes": 1}
    assert new.write(43, "b", "third", "new") == (True, 43)


def test_the_error_form_of_a_refusal_names_the_stored_generation(direct):
    client = direct()
    client.strict_raise(43, "b")
    for token, holder in ((42, "a"), (43, "a")):
        with pytest.raises(Exception, match="(?i)stale") as raised:
            client.strict_raise(token, holder)
        assert direct_clients.stored_token(raised.value) == 43


def test_the_retry_of_a_failed_write_is_applied_once(direct, observer):
    client = direct()
    assert client.raise_token(43, "b") == (True, 43)
    with client.failing_value() as value, pytest.raises(Exception) as failure:
        client.write(43, "b", "invoice", value)
    assert not failure.errisinstance((AssertionError, TypeError, ValueError))
    assert observer.read()["writes"] == 0
    for _ in range(2):
        assert client.write(43, "b", "invoice", "written") == (True, 43)
        assert observer.read() == {"token": "43", "holder": "b", "value": "written", "writes": 1}


def test_a_holder_frozen_in_mid_write_neither_blocks_nor_overwrites_its_successor(adapter):
    old, new = adapter("old"), adapter("new")
    assert old.write(42, "first", "first") == accepted(42)
    assert old.write(42, "invoice", "stale", pause=True) == {"result": "paused"}
    old.pause()
    assert new.ask(40, **new.fields("raise", 43)) == accepted(43)
    assert new.read()["value"] == "first"
    assert new.write(43, "second", "new") == accepted(43)
    old.resume()
    assert old.ask(**old.fields("commit"))["result"] in ("refused", "unknown")
    assert old.write(42, "invoice", "stale") == refused(43)
    assert new.read() == {"token": "43", "holder": "new", "value": "new", "writes": 2}
    # The frozen write left no idempotency record either.
    assert new.write(43, "invoice", "redone") == accepted(43)
    assert new.read()["value"] == "redone"


def test_a_paused_write_is_applied_by_its_commit_and_by_nothing_else(adapter):
    one = adapter("one")
    assert one.ask(**one.fields("reset", pause=True)) == {"result": "ok", "pause": True}
    assert one.ask(**one.fields("commit"))["result"] == "error"
    assert one.write(42, "a", "abandoned", pause=True) == {"result": "paused"}
    assert one.ask(**one.fields("read"))["result"] == "error"
    assert one.read()["writes"] == 0
    assert one.write(42, "a", "committed", pause=True) == {"result": "paused"}
    assert one.ask(**one.fields("commit")) == accepted(42)
    assert one.read() == {"token": "42", "holder": "one", "value": "committed", "writes": 1}


def test_the_drill_passes_with_a_freeze_inside_a_transaction(store, tmp_path):
    done = process.run(
        *("drill", "--drill", "pause-in-transaction", "-o", "json"),
        *("--store", store.url, "--store-path", str(store.folder)),
        folder=tmp_path,
        seconds=300,
    )
    (report,) = json.loads(done.stdout)["drills"]
    assert (report["outcome"], done.returncode) == ("passed", 0), report["why"] + done.stderr
