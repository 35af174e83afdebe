"""Mutants by hand (by_hand.py): what is seen of the Lease and asked by people,
and what readers are told."""

OBSERVATION = "sidecar/core/authority/kernel/observation.cc"
LEASE_RECORD = "sidecar/core/authority/kernel/lease_record.cc"
WORK_REGISTRY = "sidecar/core/authority/kernel/work_registry.cc"
KERNEL = "sidecar/core/authority/kernel/lease_kernel.cc"
TURNS = "sidecar/core/authority/policy/turns.cc"
SERVER_INPUTS = "sidecar/core/authority/server_inputs.cc"
APPLICATION_INPUTS = "sidecar/core/authority/application_inputs.cc"
CERTAINTY = "sidecar/core/authority/kernel/certainty.cc"

MUTANTS = {
    "an-event-settles-an-acquisition": (
        KERNEL,
        "CHECK(!observation_.IsOld(record));",
        "if (role_ == Role::kUnsettled && own_writes_.Has(record.write)) return OnRead(record);\n"
        "CHECK(!observation_.IsOld(record));",
    ),
    "any-event-replaces-the-read-that-is-due": (
        KERNEL,
        "if (own_writes_.unsettled().empty() && (role_ == Role::kStandby || holding()))",
        "",
    ),
    "a-lease-created-anew-leaves-the-term": (
        KERNEL,
        "record.uid != term_.uid",
        "false",
    ),
    "a-higher-generation-leaves-the-term": (
        KERNEL,
        "return EndReason::kGeneration;",
        "",
    ),
    "a-copys-write-leaves-the-term": (
        KERNEL,
        "return EndReason::kCopied;",
        "return std::nullopt;",
    ),
    "no-fresh-read-is-overtaken": (
        SERVER_INPUTS,
        "input.asked.boot > policies_.pacer.record_heard().boot",
        "true",
    ),
    "old-events-are-believed": (
        SERVER_INPUTS,
        "if (kernel_.observation().IsOld(input.record)) return;",
        "",
    ),
    "only-the-last-duration-counts": (
        OBSERVATION,
        "        same_holder ? std::max(longest_under_holder_, seconds) : seconds;\n",
        "      seconds;\n",
    ),
    "a-deletion-shortens-the-wait": (
        OBSERVATION,
        "  longest_under_name_ = std::max(longest_under_name_, seconds);\n",
        "",
    ),
    "a-record-that-cannot-be-read-has-a-new-holder": (
        OBSERVATION,
        "  if (record.unreadable.empty()) {\n    const bool restated",
        "  {\n    const bool restated",
    ),
    "what-somebody-typed-is-remembered": (
        OBSERVATION,
        "  if (record.generation && !record.write.empty()) {",
        "  if (record.generation) {",
    ),
    "an-absence-does-not-restart-the-wait": (
        OBSERVATION,
        "  if (changed) since_ = received;\n",
        "",
    ),
    "a-relabelling-restarts-the-wait": (
        LEASE_RECORD,
        "  return before.uid != after.uid ||",
        "  return before.resource_version != after.resource_version ||\n"
        "         before.uid != after.uid ||",
    ),
    "the-marks-repeat": (
        LEASE_RECORD,
        "word : entropy)",
        "word : Entropy{})",
    ),
    "an-emptied-holder-is-free": (
        LEASE_RECORD,
        "  return record.unreadable.empty() && record.holder.empty() &&\n"
        "         record.duration_seconds == 1;\n",
        "  return record.unreadable.empty() && record.holder.empty();\n",
    ),
    "becoming-unreadable-is-no-change": (
        LEASE_RECORD,
        " ||\n"
        "         before.unreadable != after.unreadable;",
        ";",
    ),
    "a-new-mark-is-no-change": (
        LEASE_RECORD,
        "before.generation != after.generation || before.write != after.write ||",
        "before.generation != after.generation ||",
    ),
    "a-mark-is-known-by-its-beginning": (
        LEASE_RECORD,
        "record.write.compare(0, colon, record.holder) == 0",
        "record.write.starts_with(record.holder)",
    ),
    "a-release-does-not-wait-for-the-work": (
        APPLICATION_INPUTS,
        "if (kernel_.WorkRuns()) {",
        "if (false) {",
    ),
    "a-drain-does-not-wait-for-the-work": (
        KERNEL,
        "return WorkRuns() ||",
        "return",
    ),
    "work-starts-while-a-release-waits": (
        TURNS,
        "if (draining_ || ends_now_)",
        "if (draining_)",
    ),
    "any-generation-may-be-given-up": (
        APPLICATION_INPUTS,
        "const GiveUp& input) { if (!kernel_.InTerm(input.generation))",
        "const GiveUp& input) { if (!kernel_.holding())",
    ),
    "a-floor-ends-no-term": (
        KERNEL,
        "holding() && floor_ >= term_.generation",
        "false",
    ),
    "a-floor-can-be-lowered": (
        KERNEL,
        "floor_ = std::max(floor_, floor);",
        "floor_ = floor;",
    ),
    "one-done-ends-all-work-of-its-generation": (
        WORK_REGISTRY,
        "    if (--found->second == 0) by_hand_.erase(found);",
        "    by_hand_.erase(found);",
    ),
    "work-of-a-silent-wrapper-is-forgotten-too-early": (
        WORK_REGISTRY,
        "    return ShortestElapsed(one.heard, now) >= forget_after_;",
        "    return LongestElapsed(one.heard, now) >= forget_after_;",
    ),
    "a-drain-waits-for-the-work-of-a-dead-wrapper": (
        KERNEL,
        "work_.ForgetSilent(now.instant);",
        "",
    ),
    "the-wall-clock-is-looked-at-only-to-renew": (
        KERNEL,
        "next = std::min(next, kCompareClocksEvery);",
        "",
    ),
    "a-reader-sees-no-hidden-pause": (
        CERTAINTY,
        "  if (term.clock_doubt || PauseWasHidden(term.sent, now)) {",
        "  if (term.clock_doubt) {",
    ),
    "a-reader-sees-no-silence": (
        CERTAINTY,
        "  if (LongestElapsed(grounds.server_seen, now.instant) >=\n"
        "      grounds.silence_limit) {",
        "  if (false) {",
    ),
    "a-reader-sees-no-end-of-the-claim": (
        CERTAINTY,
        "    if (elapsed < term.valid_for) return",
        "    return",
    ),
}
