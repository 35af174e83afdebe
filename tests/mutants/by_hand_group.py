"""Handwritten mutants (by_hand.py) of the group member, named after the rule they break."""

CREATION = "sidecar/group/record_creation.cc"
EXPIRY = "sidecar/group/expiry.cc"
GRANTS = "sidecar/group/grants.cc"
MEMBER = "sidecar/group/member.cc"
QUERIES = "sidecar/group/grant_queries.cc"
RECORDS = "sidecar/group/records.cc"
RUNS = "sidecar/group/runs.cc"
SHARDS = "sidecar/group/shards.cc"
UPKEEP = "sidecar/group/record_upkeep.cc"
VIEW = "sidecar/group/view.cc"

MUTANTS: dict[str, tuple[str, str, str]] = {
    "s14-a-later-term-revives-a-grant": (
        GRANTS,
        "grant->term != context_->term &&",
        "context_->term == 0 &&",
    ),
    "s14-a-reply-outlasts-the-renew-deadline": (
        QUERIES,
        "std::min(kValidity, context_->certainty.until_renew_by)",
        "kValidity",
    ),
    "s14-an-uncertain-member-extends-a-grant": (QUERIES, "else if (!held)", "else if (false)"),
    "s14-the-end-of-a-term-needs-no-step": (
        MEMBER,
        "{certainty.until_renew_by, certainty.until_valid_until}",
        "{certainty.until_renew_by}",
    ),
    "s15-a-201-of-an-earlier-term-grants": (CREATION, "!same_term ||", ""),
    "s15-a-201-grants-while-uncertain": (
        CREATION,
        "context_->rollbacks || context_->certainty.certainty != Certainty::kHeld",
        "context_->rollbacks",
    ),
    "s15-a-201-goes-to-the-next-caller": (
        CREATION,
        "grant->facts.grant != slot->created_for ||",
        "",
    ),
    "s15-a-changed-nonce-grants": (CREATION, "record.mark != sent.mark ||", ""),
    "s15-a-changed-duration-grants": (CREATION, "record.seconds != sent.seconds ||", ""),
    "s15-a-record-that-was-read-is-adopted": (RECORDS, "GROUP_CANARY(kAdoptsRecord) &&", ""),
    "s15-a-lost-create-is-not-read": (
        RECORDS,
        "if (create && error.code == ErrorCode::kOutcomeUnknown) slot->read_due = true;",
        "",
    ),
    "s15-two-requests-for-one-name": (RECORDS, "slot.in_flight ? kNever :", ""),
    "s16-the-generation-is-the-members": (GRANTS, "GROUP_CANARY(kGenerationOfMember)", "true"),
    "s16-every-record-has-the-same-nonce": (CREATION, "context_->random.Next()", "0"),
    "s16-dense-versions-lock": (CREATION, "context_->membership.versions_too_dense", "false"),
    "s16-a-generation-above-the-highest-grants": (
        CREATION,
        "context_->GenerationOf(record.version) == 0",
        "false",
    ),
    "s17-a-deletion-names-no-uid": (RECORDS, "GROUP_CANARY(kDeletesByName)", "true"),
    "s17-a-grant-lapses-without-the-drift-allowance": (
        GRANTS,
        "context_->TakeOver(context_->options.lease_duration_seconds)",
        "std::chrono::seconds(context_->options.lease_duration_seconds)",
    ),
    "s17-a-reply-does-not-delay-the-lapse": (QUERIES, "grant->answered = context_->now;", ""),
    "s17-a-list-of-shards-does-not-delay-their-lapse": (
        QUERIES,
        "shard->answered = context_->now;",
        "",
    ),
    "s17-a-lost-grant-is-freed-at-once": (
        GRANTS,
        "context_->now >= lapses_at",
        "context_->now >= lapses_at || grant->lost != nullptr",
    ),
    "s17-shards-end-with-their-worker": (
        GRANTS,
        'Lose(Find(id), "its worker has ended");',
        "End(Find(id));",
    ),
    "s17-any-unlock-of-a-worker-frees-its-shards": (
        GRANTS,
        "call.caller_gone && !grant->shards.empty()",
        "!grant->shards.empty()",
    ),
    "s17-a-copy-without-a-term-deletes-records": (
        UPKEEP,
        "if (context_->term == 0) at = std::max(at, context_->now + kWatchLag);",
        "",
    ),
    "s18-the-watch-is-trusted": (EXPIRY, "!GROUP_CANARY(kTrustsTheWatch)", "false"),
    "s18-the-own-duration-does-not-count": (VIEW, "{own, peer.seconds,", "{peer.seconds,"),
    "s18-the-records-duration-does-not-count": (VIEW, "{own, peer.seconds,", "{own,"),
    "s18-the-leases-duration-does-not-count": (VIEW, ", peer.lease_seconds}", "}"),
    "s18-an-absent-member-is-dead-at-once": (EXPIRY, "GROUP_CANARY(kAbsentIsDead)", "true"),
    "s18-an-absence-covers-later-records": (
        EXPIRY,
        "suspect.absence_covers = suspect.covers;",
        "suspect.absence_covers = view_->serial();",
    ),
    "s18-a-deletion-covers-later-records": (
        EXPIRY,
        "view_->Expire(name, suspect.covers);",
        "view_->Expire(name, view_->serial());",
    ),
    "s18-a-404-to-the-deletion-is-an-absence": (
        EXPIRY,
        "if (read && suspect.absent_since",
        "if (suspect.absent_since",
    ),
    "s18-any-refused-read-is-an-absence": (
        EXPIRY,
        "code == ErrorCode::kNotFound",
        "code == ErrorCode::kNotFound || read",
    ),
    "s18-a-renewal-does-not-restart-the-wait": (
        VIEW,
        "peer.restarted = false; peer.unchanged_since",
        "peer.restarted = false; if (!peer.renewed) peer.unchanged_since",
    ),
    "s18-an-edited-record-counts-as-seen": (
        VIEW,
        "&& old->second.version == object.version",
        "",
    ),
    "s18-a-record-without-a-duration-is-deleted": (VIEW, "&& object.seconds > 0", ""),
    "s19-a-worker-does-not-list": (GRANTS, "!GROUP_CANARY(kSkipsShardCheck)", "false"),
    "s19-an-earlier-list-counts": (GRANTS, "view_->lists_begun()", "view_->last_complete_list()"),
    "s19-the-list-is-not-read": (
        SHARDS,
        "view_->OtherShardCount(worker->facts.shards) != 0 ||",
        "",
    ),
    "s19-only-workers-have-a-count": (VIEW, "{Kind::kWorker, Kind::kShard}", "{Kind::kWorker}"),
    "s19-a-lost-worker-takes-shards": (SHARDS, "|| worker->lost ||", "||"),
    "s19-shards-outlive-a-lost-worker": (GRANTS, "Lose(Find(id), why);", ";"),
    "s20-a-held-record-is-marked-as-ended": (UPKEEP, "GROUP_CANARY(kEndsWhileHeld)", "true"),
    "s20-a-record-is-marked-while-its-task-may-run": (
        UPKEEP,
        "may_work ? std::nullopt",
        "false ? std::nullopt",
    ),
    "s20-a-deletion-names-no-version": (UPKEEP, "version = entry->version;", ""),
    "s20-a-record-that-is-born-ended-grants": (CREATION, "record.ended ||", ""),
    "s21-a-lower-version-grants": (CREATION, "record.version <= slot->highest_version", "false"),
    "s21-grants-outlive-a-rollback": (
        MEMBER,
        'grants_.LoseAll("the datastore was rolled back");',
        "",
    ),
    "s21-a-later-list-ends-no-grant": (
        UPKEEP,
        "view_->last_complete_list() > own.after_list",
        "false",
    ),
    "s21-an-earlier-create-grants": (CREATION, "slot->rollbacks != context_->rollbacks ||", ""),
    "s22-an-earlier-read-counts": (RUNS, "run.read != Run::Read::kDone &&", "false &&"),
    "s22-a-run-starts-without-a-write": (RUNS, "else if (!lease.writable)", "else if (false)"),
    "s22-any-success-is-ours": (RUNS, "run.write == Run::Write::kStored ||", "done ||"),
    "s22-a-lost-run-needs-no-proof": (GRANTS, "GROUP_CANARY(kRecordsWithoutProof)", "true"),
    "s22-a-rollback-leaves-the-proof": (GRANTS, "LoseRecord(grant, why);", "Lose(grant, why);"),
}
