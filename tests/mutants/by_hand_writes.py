"""Mutants by hand (by_hand.py): what is written, and when."""

GENERATION = "sidecar/core/authority/kernel/generation.cc"
RENEWAL_SCHEDULE = "sidecar/core/authority/renewal_schedule.cc"
KERNEL = "sidecar/core/authority/kernel/lease_kernel.cc"
PACER = "sidecar/core/authority/policy/pacer.cc"
POLICIES = "sidecar/core/authority/policy/policies.cc"
TIMING = "sidecar/core/authority/kernel/timing.cc"

MUTANTS = {
    "any-mark-acknowledges": (
        KERNEL,
        "record.write == write.nonce",
        "true",
    ),
    "no-write-carries-a-uid": (
        KERNEL,
        "CANARY(kSendsNoUid)",
        "true",
    ),
    "no-write-carries-a-resource-version": (
        KERNEL,
        "return Request{",
        "write.resource_version.clear();\n"
        "return Request{",
    ),
    "the-document-is-not-handed-back": (
        KERNEL,
        "write.document = record().document;",
        "",
    ),
    "the-generation-is-kept-on-return": (
        KERNEL,
        "CANARY(kReturnsWithItsGeneration) && returns",
        "returns",
    ),
    "the-term-outlives-its-release": (
        KERNEL,
        "if (holding()) { grounds.term",
        "if (holding_or_releasing()) { grounds.term",
    ),
    "a-create-names-its-holder": (
        KERNEL,
        "write.duration_seconds = options_.times.lease_duration_seconds; break;",
        "write.holder = options_.identity;\n"
        "write.duration_seconds = options_.times.lease_duration_seconds; break;",
    ),
    "a-create-is-the-release-form": (
        KERNEL,
        "write.duration_seconds = options_.times.lease_duration_seconds; break;",
        "write.duration_seconds = 1; break;",
    ),
    "the-own-name-is-enough-to-return": (
        KERNEL,
        "&& own_writes_.Has(record().write);",
        ";",
    ),
    "returning-does-not-wait-for-the-work": (
        KERNEL,
        "&& (work_.running() == 0 || expired_);",
        ";",
    ),
    "another-uid-acknowledges": (
        KERNEL,
        "record.unreadable.empty() && record.uid == write.uid &&",
        "record.unreadable.empty() &&",
    ),
    "another-generation-acknowledges": (
        KERNEL,
        "         record.generation == std::to_string(write.generation) &&\n",
        "",
    ),
    "another-duration-acknowledges": (
        KERNEL,
        " &&\n"
        "         record.duration_seconds == options_.times.lease_duration_seconds;",
        ";",
    ),
    "another-holder-acknowledges": (
        KERNEL,
        "         record.holder == options_.identity &&\n"
        "         (CANARY",
        "         (CANARY",
    ),
    "any-mark-of-ours-acknowledges": (
        KERNEL,
        "record.write == write.nonce",
        "own_writes_.Has(record.write)",
    ),
    "every-renewal-counts-as-sent-after-the-doubt": (
        KERNEL,
        ".after_doubt = term_.clock_doubt",
        ".after_doubt = true",
    ),
    "the-floor-is-no-witness": (
        KERNEL,
        ".floor = floor_",
        ".floor = 0",
    ),
    "the-configured-minimum-is-no-witness": (
        KERNEL,
        ".min_generation = options_.min_generation,",
        "",
    ),
    "only-our-own-generations-are-witnesses": (
        KERNEL,
        "std::max(highest_acquired_, observation_.highest_generation())",
        "highest_acquired_",
    ),
    "only-the-generations-seen-are-witnesses": (
        KERNEL,
        "std::max(highest_acquired_, observation_.highest_generation())",
        "observation_.highest_generation()",
    ),
    "a-silence-is-no-reason-to-read": (
        POLICIES,
        "if (pacer.Silent(now)) return read;",
        "",
    ),
    "a-doubt-does-not-hurry-the-renewal": (
        POLICIES,
        "term.clock_doubt || runs.renewal_due()",
        "runs.renewal_due()",
    ),
    "what-is-deleted-is-created-at-once": (
        PACER,
        "create_after_ = Deadline{kernel_.now().instant, schedule_.Interval()};",
        ";",
    ),
    "a-renewal-restates-the-records-duration": (
        KERNEL,
        "release ? 1 : options_.times.lease_duration_seconds;",
        "release ? 1 : record().duration_seconds.value_or(2);",
    ),
    "the-resource-version-is-no-witness": (
        GENERATION,
        "  highest = std::max(highest, *version);\n",
        "",
    ),
    "the-generation-is-not-raised": (
        GENERATION,
        "  return highest + 1;\n",
        "  return highest;\n",
    ),
    "renewals-are-not-jittered": (
        RENEWAL_SCHEDULE,
        "  return interval -\n"
        "         most * static_cast<std::int64_t>(jitter_.Below(1000)) / 1000;\n",
        "  return interval - 0 * most;\n",
    ),
    "the-claim-has-no-drift": (
        TIMING,
        "  if (!times.foreign_contenders) return Stretched(full, -times.drift_ppm);\n",
        "  if (!times.foreign_contenders) return full;\n",
    ),
    "the-wait-has-no-drift": (
        TIMING,
        "  return Stretched(seconds(seconds_good), drift_ppm);\n",
        "  return seconds(seconds_good);\n",
    ),
    "a-foreign-contenders-drift-is-not-allowed-for": (
        TIMING,
        "  return Duration(cut.count() / (kMillion + times.drift_ppm) * kMillion);",
        "  return cut;",
    ),
    "a-foreign-contenders-second-is-not-allowed-for": (
        TIMING,
        "Stretched(full - seconds(1), -times.drift_ppm)",
        "Stretched(full, -times.drift_ppm)",
    ),
}
