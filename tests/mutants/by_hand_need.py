"""Mutants by hand (by_hand.py): who needs the lease, and who still relies on
having been told that it is held."""

NEED = "sidecar/core/authority/kernel/promised_validity.cc"
DEMAND = "sidecar/core/authority/policy/demand.cc"
BOARD = "sidecar/daemon/coordinator/snapshot_board.cc"
DRIVER = "sidecar/daemon/coordinator/driver.cc"
KERNEL = "sidecar/core/authority/kernel/lease_kernel.cc"
AUTHORITY = "sidecar/core/authority/lease_authority.cc"
TURNS = "sidecar/core/authority/policy/turns.cc"

MUTANTS = {
    "nobody-relies-on-an-answer": (
        NEED,
        "if (!draining_since_) return promised;",
        "if (!draining_since_) return Duration{0};",
    ),
    "who-asks-while-draining-has-no-grace": (
        NEED,
        "Promise{told_, reader_grace_}.Remaining(now)",
        "Duration{0}",
    ),
    "a-short-validity-cuts-a-longer-one": (
        NEED,
        "std::max(lasts, promise.Remaining(told))",
        "lasts",
    ),
    "a-drain-does-not-wait-for-readers": (
        TURNS,
        "return kernel_.promises().EndsIn(now);",
        "return Duration{0};",
    ),
    "who-steps-aside-does-not-wait-for-readers": (
        TURNS,
        "kernel_.promises().OutlastsWorkBy(now)",
        "Duration{0}",
    ),
    "two-polls-request-the-lease": (
        DEMAND,
        "kPollsToRequest = 3;",
        "kPollsToRequest = 2;",
    ),
    "who-needs-the-lease-steps-aside": (
        DEMAND,
        "std::max({had_turn ? Duration{0} : DeclaredFor(now), ",
        "std::max({",
    ),
    "who-steps-aside-does-not-wait-for-the-work": (
        KERNEL,
        "return WorkRuns() ||",
        "return (WorkRuns() && record().wanted.empty()) ||",
    ),
    "who-was-told-in-a-term-is-forgotten": (
        KERNEL,
        "asked.told_held && holding_or_releasing()",
        "asked.told_held && role_ == Role::kReleasing",
    ),
    "who-was-told-as-the-term-ended-is-forgotten": (
        KERNEL,
        "asked.told_held && holding_or_releasing()",
        "asked.told_held && holding()",
    ),
    "a-term-that-ended-is-released-under-readers": (
        KERNEL,
        "term_.stopped ? Duration{0} : promises_.EndsIn(now);",
        "Duration{0};",
    ),
    "a-release-leaves-with-the-end-of-its-term": (
        AUTHORITY,
        "kernel.SafeIn(RequestKind::kRelease, now)",
        "Duration{0}",
    ),
    "the-next-question-hides-who-was-told": (
        BOARD,
        "if (!all) all = Asked",
        "all = Asked",
    ),
    "a-question-is-taken-again-and-again": (
        BOARD,
        "  return std::exchange(asked_[index], std::nullopt);",
        "  return asked_[index];",
    ),
    "a-late-question-does-not-hold-the-release-back": (
        DRIVER,
        "    if (late && late->told_held) {\n",
        "    if (false) {\n",
    ),
    "a-late-question-is-not-told-to-the-core": (
        DRIVER,
        "    if (late) lane.queue.emplace_back(*late);\n",
        "",
    ),
}
