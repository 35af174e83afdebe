"""clients/: no language writes without a clear and present yes."""

import os
import re
import signal
import subprocess
import time

import false_sidecar as says
import pytest
from fenced_store import FencedStore
from tests.harness.guarded_writers import VARIANTS, Writer, built, variants
from tests.harness.process import BINARY, Process
from tests.harness.waiting import eventually

RENEW_DEADLINE = 2.0  # of the fast preset: no claim is longer


@pytest.fixture(params=variants())
def language(request):
    return request.param


@pytest.fixture
def command(language, shared_folder):
    return built(language, shared_folder)


@pytest.fixture
def store(started):
    made = FencedStore()
    started.append(made)
    return made


@pytest.fixture
def writer(command, tmp_path, store, started):
    """Starts one: writer(address of a sidecar)."""

    def start(address, *mode):
        made = Writer([*command, address, store.address, *mode], tmp_path)
        started.append(made)
        return made

    return start


@pytest.fixture
def holder(sidecar):
    """A sidecar that holds."""
    made = sidecar("holder", "--absent-lease", "take")
    made.wait_for("held")
    return made


def tcp(holder):
    host, port = holder.tcp_address()
    return f"{host}:{port}"


def asks_until(writer, start):
    return eventually(lambda: (said := writer.say("ask")).startswith(start) and said)


# The smoke test: CI runs it for every client whose toolchain is installed.
@pytest.mark.parametrize("language", VARIANTS)
def test_writes_with_the_generation_and_is_refused_once_that_is_stale(
    writer, store, holder
):
    one = writer(holder.status_socket)
    assert one.say("write early").startswith("not written")
    generation = int(writes_until(one, "first", "wrote").split()[1])
    assert set(store.accepted) == {(generation, "first")}
    assert store.holder == holder.status()["identity"]  # as TENURE_HOLDER
    assert generation <= int(holder.wait_for("held")["generation"])
    store.raise_to(generation + 1000)
    writes_until(one, "second", "stale")
    assert {value for _, value in store.accepted} == {"first"}
    asks_until(writer(tcp(holder)), "held")  # each of them knows TCP


def test_a_frozen_sidecar_ends_in_no_write(writer, store, holder):
    one = writer(holder.status_socket)
    writes_until(one, "before", "wrote")
    holder.signal(signal.SIGSTOP)
    frozen = time.monotonic()
    # Until the end of the claim it had, it may write; not from then on.
    time.sleep(max(0.0, frozen + RENEW_DEADLINE - time.monotonic()))
    assert one.say("write after") == "not written: past the time it was told"
    assert one.say("ask") == "not held: no answer within a second"
    assert one.say("write after").startswith("not written")
    assert {value for _, value in store.accepted} == {"before"}
    holder.signal(signal.SIGCONT)
    writes_until(one, "again", "wrote")
    holder.kill()
    assert one.say("ask").startswith("not held")
    assert one.say("write killed").startswith("not written")


def writes_until(writer, value, start):
    """Asks before each try: on a busy machine a claim may end in between."""

    def attempt():
        writer.say("ask")
        return (said := writer.say(f"write {value}")).startswith(start) and said

    return eventually(attempt)


def refuses(writer, store, false, act, why=""):
    """With `act`, after a claim that was good for an hour; and says why."""
    false.act = says.whole(says.held())
    asks_until(writer, "held 42")
    before = len(store.accepted)
    assert writer.say("write good") == "wrote 42"
    assert len(store.accepted) == before + 1
    false.act = act
    asked = false.asked

    def refused():
        said = [writer.say("ask"), writer.say("write bad")]
        assert said[0].startswith("not held"), (act, said)
        assert said[1].startswith("not written"), (act, said)
        # A busy machine may be the first reason.
        return false.asked > asked and said[0].endswith(why)

    eventually(refused)
    assert len(store.accepted) == before + 1


def test_every_answer_but_a_clear_yes_ends_in_no_write(writer, store, false):
    one = writer(false.address)
    standby = says.answer(409, says.document("standby"))
    refuses(one, store, false, says.whole(standby), "standby")
    uncertain = says.answer(503, says.document("uncertain"))
    refuses(one, store, false, says.whole(uncertain), "uncertain")
    for status in (204, 301, 400, 404, 500):
        odd = says.answer(status, says.document("held"))
        refuses(one, store, false, says.whole(odd))
    for reply in says.NOTHING_CLEAR:
        refuses(one, store, false, says.whole(reply))
    refuses(one, store, false, says.endless)


def test_silence_drips_and_a_refused_connection_end_in_no_write(writer, store, false):
    one = writer(false.address)
    for act in (says.silent, says.dripping):
        refuses(one, store, false, act, "no answer within a second")
    false.act = says.whole(says.held())
    asks_until(one, "held 42")
    false.close()
    assert one.say("ask").startswith("not held")
    assert one.say("write refused").startswith("not written")
    assert {value for _, value in store.accepted} == {"good"}


def test_time_is_counted_from_before_asking_and_then_ends(writer, store, false):
    one = writer(false.address)
    # Answered in time, but with less left than the answer took.
    slow = says.late(0.6, says.held(left=500))
    refuses(one, store, false, slow, "past the time it was told")
    false.act = says.whole(says.held(left=1000))
    asks_until(one, "held")
    time.sleep(1.0)
    assert one.say("write late") == "not written: past the time it was told"
    assert {value for _, value in store.accepted} == {"good"}


def test_an_event_is_only_a_cue_to_ask(writer, false):
    one = writer(false.address, "watch")
    one.hear_until("held 42")
    eventually(false.streams)
    # The claim is good for an hour: it is the event that makes it ask. What the
    # event says itself, a generation of 99, is not believed.
    false.act = says.whole(says.answer(409, says.document("standby")))
    false.feed()
    one.hear_until("not held: standby")
    false.act = says.whole(says.held("43"))
    eventually(false.streams)
    false.feed()
    one.hear_until("held 43")
    assert "held 99" not in one.heard


def test_the_end_of_the_stream_is_a_cue_and_it_is_opened_again(writer, false):
    one = writer(false.address, "watch")
    one.hear_until("held 42")
    eventually(false.streams)
    false.close()
    one.hear_until("not held")
    false.act = says.whole(says.held("43"))
    false.open()
    one.hear_until("held 43")


def test_loss_is_noticed_without_an_event(writer, holder):
    one = writer(holder.status_socket, "watch")
    first = int(one.hear_until("held").split()[1])
    holder.signal(signal.SIGSTOP)
    one.hear_until("not held")
    holder.signal(signal.SIGCONT)
    assert int(one.hear_until("held").split()[1]) >= first
    holder.kill()
    one.hear_until("not held")


NEVER = "300"  # seconds: longer than any test waits for the lease


def test_a_term_ends_with_the_first_clear_no_and_stays_ended(writer, store, false):
    one = writer(false.address, "hold", NEVER)
    one.hear_until("began")
    assert one.say("write good") == "wrote 42"
    assert store.holder == says.HOLDER
    false.act = says.whole(says.answer(409, says.document("standby")))
    one.hear_until("ended")
    false.act = says.whole(says.held())
    assert one.say("write late").startswith("not written")
    assert {value for _, value in store.accepted} == {"good"}


@pytest.mark.parametrize(
    "generation,holder", [("43", says.HOLDER), ("42", "after-a-restore")]
)
def test_another_generation_or_holder_is_another_term(
    writer, store, false, generation, holder
):
    one = writer(false.address, "hold", NEVER)
    one.hear_until("began")
    false.act = says.whole(says.held(generation, identity=holder))
    heard = {one.say("write late"), one.hear()}  # the end may be heard first
    assert heard == {"ended", f"not written: generation {generation} began"}
    assert not store.accepted


def test_a_term_outlives_silence_until_the_time_it_was_told(writer, store, false):
    false.act = says.whole(says.held(left=3000))
    one = writer(false.address, "hold", NEVER)
    one.hear_until("began")
    false.act = says.silent
    silent = time.monotonic()
    assert one.say("write unheard") == "not written: no answer within a second"
    one.hear_until("ended")
    # 3 s after a question, of which there is one each second; the shell's term looks
    # at the clock only that often.
    assert 1.5 < time.monotonic() - silent < 10
    false.act = says.whole(says.held())
    assert one.say("write late").startswith("not written")
    assert not store.accepted


def test_a_term_keeps_the_lease_from_whoever_waits_until_it_is_left(
    writer, store, sidecar
):
    seconds = 2.0
    flags = ("--step-aside-after", f"{seconds:.0f}s")
    first = sidecar("first", "--absent-lease", "take", *flags)
    one = writer(first.status_socket, "hold", NEVER)
    assert one.hear() == "began"
    second = sidecar("second", *flags)
    second.wait_for("standby")
    two = writer(second.status_socket, "hold", NEVER)
    eventually(lambda: first.status().get("wantedBy"))
    assert one.say("write good").startswith("wrote")
    assert store.holder == first.status()["identity"]
    time.sleep(seconds)  # nobody asks for it but the term itself
    assert "ended" not in one.heard
    one.stop()
    assert two.hear() == "began"


def test_the_lease_is_waited_for(writer, false):
    false.act = says.whole(says.answer(409, says.document("standby")))
    one = writer(false.address, "hold", NEVER)
    eventually(lambda: false.asked > 1)
    false.act = says.whole(says.held())
    assert one.hear() == "began"


@pytest.mark.parametrize("status,reason", [(409, "standby"), (503, "limit")])
def test_the_lease_is_waited_for_no_longer_than_asked(writer, false, status, reason):
    false.routes[b"/v1/term"] = says.whole(says.denied(status, reason))
    one = writer(false.address, "hold", "1")
    assert re.match(f"not held: .*{reason}", one.hear())
    assert false.count("/v1/term") > 1


def test_a_lease_that_the_sidecar_does_not_have_is_not_waited_for(writer, false):
    error = 'no lease "biling" in this sidecar; here are: billing'
    false.act = says.whole(says.refused(error))
    one = writer(false.address, "hold", NEVER)
    assert one.hear().endswith(f": the sidecar answered 404: {error}")


def test_no_more_than_a_line_of_a_refusal_is_passed_on(writer, false):
    one = writer(false.address)
    for error in ("none " * 2000, "none\n" * 2000):
        false.act = says.whole(says.refused(error))
        said = asks_until(one, "not held: the sidecar answered 404")
        assert len(said) < 400
        assert one.say("write bad").startswith("not written: the sidecar")
    for odd in (b"", b"none", b"[]", b'{"error":7}', b'{"error":"'):
        false.act = says.whole(says.answer(404, odd))
        asks_until(one, "not held: the sidecar answered 404")


@pytest.fixture
def user(tmp_path_factory):
    """A home with a short path, and the words that run a command as its user: not
    root, not in a pod, without XDG_RUNTIME_DIR."""
    home = tmp_path_factory.mktemp("h")
    words = ["env", "-i", f"PATH={os.environ['PATH']}", f"HOME={home}"]
    if os.geteuid() == 0:
        words = ["unshare", "--map-user=1000", *words]
        if subprocess.run([*words, "true"], check=False).returncode:
            pytest.skip("THE LOOKUP OF THE SOCKET DID NOT RUN: no user namespaces")
    return home, words


@pytest.mark.parametrize("given", [
    "", "TENURE_INSTANCE=b", "XDG_STATE_HOME=~", "XDG_RUNTIME_DIR=~ TENURE_INSTANCE=b",
    "TENURE_STATUS_SOCKET=own.sock",
])
def test_finds_the_sidecar_of_its_environment_and_no_other(
    command, user, store, dev, started, given
):
    home, words = user
    words = [*words, *given.replace("~", str(home)).split()]
    run = [BINARY, "run", "--kubeconfig", dev.kubeconfig, "--lease", "job",
           "--absent-lease", "take", "--no-status-tcp", "--no-probe"]
    started.append(Process(home, "own", ["-C", home, *words, *run], program="env"))
    started.append(one := Writer([*words, *command, "", store.address], home))
    asks_until(one, "held")
    words += ["TENURE_STATUS_SOCKET=", "TENURE_INSTANCE=c"]
    started.append(other := Writer([*words, *command, "", store.address], home))
    assert re.match(rf"not held: .* at {home}\S*/tenure-c\.sock", other.say("ask"))


@pytest.mark.parametrize("given,path", [
    ("KUBERNETES_SERVICE_HOST=x", "/run/tenure/tenure.sock"),
    ("TENURE_SOCKET=/by/exec.sock TENURE_INSTANCE=b", "/by/exec.sock"),
    ("TENURE_STATUS_SOCKET=none", "/dev/null"),
])
def test_says_where_it_found_no_sidecar(command, user, store, started, given, path):
    home, words = user
    one = Writer([*words, *given.split(), *command, "", store.address], home)
    started.append(one)
    assert one.say("ask").startswith(f"not held: no sidecar answers at {path}")
