"""Handwritten mutants (by_hand.py) of the grant routes: terms, runs, locks and shards."""

EXCHANGE = "sidecar/daemon/server/grant_exchange.cc"
GROUP = "sidecar/daemon/server/group_grants.cc"
ATTEMPT = "sidecar/core/work/attempt.cc"
CLIENT = "sidecar/core/work/client_grant.cc"
RULES = "sidecar/core/work/run_rules.cc"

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
    "a-term-is-granted-under-another-generation": (ATTEMPT, "&& lease.term == generation_", ""),
    "a-later-term-continues-a-grant": (CLIENT, "== attempt_.generation()", "!= 0"),
    "a-term-ends-before-its-promised-time": (
        CLIENT,
        "AtLeastZero(promised_.after - ShortestElapsed(promised_.from, lease.now))",
        "Duration{0}",
    ),
    "a-short-validity-cuts-a-terms-promise": (CLIENT, "std::max(validity, earlier)", "validity"),
    "a-run-that-outlived-its-term-is-recorded": (
        CLIENT,
        "InTerm(lease) || succeeded_late_ ?",
        "true ?",
    ),
    "a-run-that-is-under-way-starts-again": (RULES, "if (IsUnderWay(run, lease))", "if (false)"),
}
