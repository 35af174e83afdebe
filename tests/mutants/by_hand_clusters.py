"""Mutants by hand (by_hand.py): what differs from cluster to cluster: other
programs' releases, slow writes, mute watches, large resource versions."""

GENERATION = "sidecar/core/authority/kernel/generation.cc"
LEASE_RECORD = "sidecar/core/authority/kernel/lease_record.cc"
OBSERVATION = "sidecar/core/authority/kernel/observation.cc"
WATCH_HEALTH = "sidecar/core/authority/policy/watch_health.cc"
KERNEL = "sidecar/core/authority/kernel/lease_kernel.cc"
PACER = "sidecar/core/authority/policy/pacer.cc"

MUTANTS = {
    "any-release-form-is-believed": (
        OBSERVATION,
        "  if (CANARY(kBelievesAnyRelease) || ReleasedByTenure(next)) return true;\n",
        "  return true;\n",
    ),
    "a-release-is-believed-though-the-count-fell": (
        OBSERVATION,
        "    return next.write == record_.write &&\n"
        "           next.transitions >= record_.transitions;\n",
        "    return next.write == record_.write;\n",
    ),
    "a-release-is-believed-though-the-mark-is-anothers": (
        OBSERVATION,
        "    return next.write == record_.write &&\n"
        "           next.transitions >= record_.transitions;\n",
        "    return next.transitions >= record_.transitions;\n",
    ),
    "a-release-needs-no-sign": (
        OBSERVATION,
        "  return next.write.empty() && (seen_before || !foreign_contenders_);",
        "  return seen_before || !foreign_contenders_;",
    ),
    "who-just-started-believes-an-electors-release": (
        OBSERVATION,
        "  return next.write.empty() && (seen_before || !foreign_contenders_);",
        "  return next.write.empty();",
    ),
    "a-belief-outlasts-the-record": (
        OBSERVATION,
        "    free_at_once_ = BelievesRelease(record);\n",
        "    free_at_once_ = free_at_once_ || BelievesRelease(record);\n",
    ),
    "a-lease-deleted-after-a-release-is-free": (
        OBSERVATION,
        "  free_at_once_ = false;\n",
        "",
    ),
    "an-old-sign-is-good-for-any-release": (
        LEASE_RECORD,
        "record.released.has_value() &&\n"
        "         record.released == record.renew_time;",
        "record.released.has_value();",
    ),
    "an-answer-that-was-overtaken-counts": (
        KERNEL,
        "IsOlder(record, observation_.record())",
        "false",
    ),
    "an-answer-that-was-overtaken-is-not-looked-up": (
        KERNEL,
        "must_read_ = true; effects.write = Effects::Write::kOvertaken;",
        "",
    ),
    "an-unknown-acquisition-is-forgotten-with-its-claim": (
        KERNEL,
        "work_.ForgetSilent(now.instant);",
        "if (role_ == Role::kUnsettled && !MayHold(now.instant)) role_ = Role::kStandby;\n"
        "work_.ForgetSilent(now.instant);",
    ),
    "a-read-without-an-answer-settles-an-acquisition": (
        KERNEL,
        "if (IsNote(request.kind)) return effects;",
        "if (request.kind == RequestKind::kRead && role_ == Role::kUnsettled)\n"
        "  End(EndReason::kOther, &effects);\n"
        "if (IsNote(request.kind)) return effects;",
    ),
    "an-unknown-acquisition-may-hold-until-renew-by-only": (
        KERNEL,
        "now) < valid_for_;",
        "now) < options_.times.renew_deadline;",
    ),
    "a-slow-write-gets-no-more-time": (
        PACER,
        "    return slow ? std::max(usual, LongestWrite()) : usual;\n",
        "    return usual;\n",
    ),
    "a-slow-acquisition-gets-more-time-than-a-renewal": (
        PACER,
        "std::max(usual, LongestWrite())",
        "std::max(usual, times().renew_deadline)",
    ),
    "a-slow-renewal-outlasts-renew-by": (
        PACER,
        "age < times().renew_deadline ? times().renew_deadline : ValidFor(times());",
        "ValidFor(times());",
    ),
    "an-open-watch-is-believed": (
        WATCH_HEALTH,
        "std::max(std::min(OverdueIn(now, interval), limit - silent),",
        "std::max(limit - silent,",
    ),
    "a-watch-that-missed-a-change-is-believed": (
        WATCH_HEALTH,
        "  if (news) missed_ = true;\n",
        "",
    ),
    "a-mute-watch-is-left-as-it-is": (
        WATCH_HEALTH,
        "  ++round_;\n",
        "",
    ),
    "a-standby-never-looks-less-often": (
        WATCH_HEALTH,
        "    calm_ = std::min(calm_ + 1, kMostCalm);\n",
        "",
    ),
    "a-late-watch-is-taken-for-a-clock": (
        WATCH_HEALTH,
        "  if (late > kSlack || (late < -kSlack && !usual_)) {\n",
        "  if (false) {\n",
    ),
    "a-standby-looks-less-often-for-ever": (
        WATCH_HEALTH,
        "  if (news) calm_ = 0;\n",
        "",
    ),
    "a-generation-falls-where-versions-are-large": (
        GENERATION,
        "(version - kLargestExactVersion) / kVersionsPerGeneration;",
        "version / kVersionsPerGeneration - kLargestExactVersion;",
    ),
    "a-generation-of-a-large-version-is-above-the-highest": (
        GENERATION,
        "(version - kLargestExactVersion) / kVersionsPerGeneration;",
        "(version - kLargestExactVersion) / 2048;",
    ),
}
