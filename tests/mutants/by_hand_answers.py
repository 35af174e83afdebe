"""Mutants by hand (by_hand.py): what becomes of answers and terms."""

AUTHORITY = "sidecar/core/authority/lease_authority.cc"
KERNEL = "sidecar/core/authority/kernel/lease_kernel.cc"
PACER = "sidecar/core/authority/policy/pacer.cc"
TURNS = "sidecar/core/authority/policy/turns.cc"

MUTANTS = {
    "a-term-counts-from-the-answer": (
        KERNEL,
        "CANARY(kCountsFromTheAnswer)",
        "write.kind == RequestKind::kAcquire",
    ),
    "a-renewal-counts-from-the-answer": (
        KERNEL,
        "CANARY(kCountsFromTheAnswer)",
        "write.kind == RequestKind::kRenew",
    ),
    "a-term-begins-without-doubt": (
        KERNEL,
        "PauseWasHidden(write.sent, now_)",
        "(write.kind == RequestKind::kRenew && PauseWasHidden(write.sent, now_))",
    ),
    "a-draining-term-outlives-a-suspension": (
        AUTHORITY,
        "policies.OnEffects(kernel.PassTime(now, late > kStall));",
        "Moment at = now;\n"
        "const Instant sent = kernel.term().sent.instant;\n"
        "if (policies.turns.draining() && kernel.holding())\n"
        "  at.instant.boot = sent.boot + ShortestElapsed(sent, now.instant);\n"
        "policies.OnEffects(kernel.PassTime(at, late > kStall));",
    ),
    "a-late-answer-is-taken-for-the-newest": (
        KERNEL,
        "!in_flight_ || in_flight_->id != response.id",
        "!in_flight_",
    ),
    "a-renewal-of-any-term-extends": (
        KERNEL,
        "InTerm(write.generation)",
        "holding()",
    ),
    "an-unknown-acquisition-is-a-failure": (
        KERNEL,
        "|| !maybe_applied) return effects;",
        "|| !conflict) return effects;",
    ),
    "a-settled-acquisition-counts-from-the-read": (
        KERNEL,
        "if (applied) effects.write",
        "if (applied && applied->kind == RequestKind::kAcquire) applied->sent = now_;\n"
        "if (applied) effects.write",
    ),
    "a-settled-renewal-counts-from-the-read": (
        KERNEL,
        "if (applied) effects.write",
        "if (applied && applied->kind == RequestKind::kRenew) applied->sent = now_;\n"
        "if (applied) effects.write",
    ),
    "any-renewal-clears-the-doubt": (
        KERNEL,
        "(term_.clock_doubt && !write.after_doubt) ||",
        "",
    ),
    "a-term-begins-under-the-floor": (
        KERNEL,
        "write.generation <= floor_",
        "false",
    ),
    "a-term-begins-though-its-claim-is-over": (
        KERNEL,
        "LongestElapsed(write.sent.instant, now_.instant) >= valid_for_",
        "false",
    ),
    "a-release-is-over-whatever-is-read": (
        KERNEL,
        "if (!reason) return;",
        "if (!reason && role_ == Role::kReleasing) End(EndReason::kOther, effects);\n"
        "if (!reason) return;",
    ),
    "any-release-form-acknowledges-ours": (
        KERNEL,
        "IsReleased(record) && own_writes_.Has(record.write)",
        "IsReleased(record)",
    ),
    "a-renewal-answered-201-ends-nothing": (
        KERNEL,
        "End(EndReason::kRecreated, &effects);",
        "",
    ),
    "retry-after-is-believed-without-a-limit": (
        PACER,
        "RetryAfter(const StoreError& error) const {",
        "RetryAfter(const StoreError& error) const { return error.retry_after;",
    ),
    "a-409-to-a-renewal-is-not-read": (
        KERNEL,
        "if (acquisition && conflict &&",
        "if (conflict &&",
    ),
    "a-409-to-an-acquisition-is-not-settled": (
        KERNEL,
        "} own_writes_.AddUnsettled(request);",
        "} if (!acquisition || !conflict) own_writes_.AddUnsettled(request);",
    ),
    "an-unknown-acquisition-is-standby": (
        KERNEL,
        "role_ = Role::kUnsettled;",
        "",
    ),
    "an-unreadable-record-settles-what-is-unknown": (
        KERNEL,
        "must_read_ = role_ == Role::kUnsettled;",
        "must_read_ = false;\n"
        "if (role_ == Role::kUnsettled) End(EndReason::kOther, &effects);",
    ),
    "a-contested-mark-is-forgotten": (
        KERNEL,
        "if (!maybe_applied) own_writes_",
        "if (code != ErrorCode::kOutcomeUnknown) own_writes_",
    ),
    "a-mark-of-unknown-outcome-is-forgotten": (
        KERNEL,
        "if (!maybe_applied) own_writes_",
        "if (!conflict) own_writes_",
    ),
    "a-release-is-given-up-while-others-still-wait": (
        KERNEL,
        "age >= take_over_wait_",
        "age >= valid_for_",
    ),
    "who-released-does-not-stand-back": (
        TURNS,
        "demand_.OnReleased(",
        "if (false) demand_.OnReleased(",
    ),
}
