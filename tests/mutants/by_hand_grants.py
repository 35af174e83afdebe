"""Handwritten mutants (by_hand.py) of the grant routes: terms, runs, locks and shards."""

EXCHANGE = "sidecar/server/grant_exchange.cc"
GROUP = "sidecar/server/group_grants.cc"
TERMS = "sidecar/server/term_grants.cc"

MUTANTS: dict[str, tuple[str, str, str]] = {
    "a-grant-is-sent-after-its-validity": (
        EXCHANGE,
        "answer.until_renew_by = std::min(answer.until_renew_by, validity);",
        "",
    ),
    "a-composed-grant-stays-true": (EXCHANGE, "return !composed_valid_ ||", "return true ||"),
    "a-grant-that-was-not-sent-is-kept": (EXCHANGE, "LetGo(status != 200)", "LetGo(false)"),
    "a-bound-grant-outlives-its-connection": (EXCHANGE, "LetGo(true);", "LetGo(false);"),
    "a-run-without-a-code-has-succeeded": (EXCHANGE, "IsRun() ? 1 : 0", "IsRun() ? 0 : 0"),
    "a-caller-that-dies-ends-its-hold": (GROUP, "!told;", "true;"),
    "a-term-is-granted-under-another-generation": (
        TERMS,
        "&& view.answer.generation == grant->generation",
        "",
    ),
    "a-later-term-continues-a-grant": (TERMS, "&& snapshot->term->generation == generation", ""),
    "a-term-ends-before-its-promised-time": (
        TERMS,
        "AtLeastZero(grant->promised.after - silent)",
        "Duration{0}",
    ),
    "a-short-validity-cuts-a-terms-promise": (
        TERMS,
        "std::max(reply.validity.after, earlier)",
        "reply.validity.after",
    ),
    "a-run-that-outlived-its-term-is-recorded": (
        TERMS,
        "began && view.InTerm(grant->generation)",
        "began",
    ),
    "a-run-that-is-under-way-starts-again": (
        TERMS,
        "std::ranges::count(snapshot.runs_under_way, grant->run.id) == 0",
        "true",
    ),
}
