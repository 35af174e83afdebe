"""Handwritten mutants (by_hand.py) of the group member, named after the rule they break."""

EXPIRY = "sidecar/core/group/ownership/expiry.cc"
GRANT = "sidecar/core/group/grants/grant.cc"
MEMBER = "sidecar/core/group/member.cc"
OWNERSHIP = "sidecar/core/group/ownership/ownership.cc"
RECORDS = "sidecar/core/group/records.cc"
RUNS = "sidecar/core/group/runs/runs.cc"
SHARDS = "sidecar/core/group/shards/shards.cc"
VIEW = "sidecar/core/group/view.cc"
WORKER = "sidecar/core/group/shards/shard_grants.cc"

MUTANTS: dict[str, tuple[str, str, str]] = {
    "s14-a-later-term-revives-a-grant": (
        OWNERSHIP,
        "award.term_ended = true;",
        "award.term_ended = term == 0;",
    ),
    "s14-a-reply-outlasts-the-renew-deadline": (
        OWNERSHIP,
        "CertaintyAt(reply->grounds, context_->moment).until_renew_by",
        "kLongestValidity",
    ),
    "s14-an-uncertain-member-extends-a-grant": (GRANT, "!context_->MemberIsHeld()", "false"),
    "s14-the-end-of-a-term-needs-no-step": (
        MEMBER,
        "{certainty.until_renew_by, certainty.until_valid_until}",
        "{certainty.until_renew_by}",
    ),
    "s15-a-201-of-an-earlier-term-grants": (OWNERSHIP, "!same_term ||", ""),
    "s15-a-201-grants-while-uncertain": (OWNERSHIP, "|| !context_->MemberIsHeld()", ""),
    "s15-a-201-goes-to-the-next-caller": (OWNERSHIP, "waiter != sent.grant ||", ""),
    "s15-a-changed-nonce-grants": (OWNERSHIP, "record.mark == wanted.mark &&", ""),
    "s15-a-changed-duration-grants": (OWNERSHIP, "record.seconds == wanted.seconds &&", ""),
    "s15-a-record-that-was-read-is-adopted": (OWNERSHIP, "GROUP_CANARY(kAdoptsRecord) &&", ""),
    "s15-a-lost-create-is-not-read": (
        RECORDS,
        "if (create && error.code == ErrorCode::kOutcomeUnknown) slot->read_due = true;",
        "",
    ),
    "s15-two-requests-for-one-name": (RECORDS, "if (!ownership_->InFlight(name)) {", "{"),
    "s16-the-generation-is-the-members": (OWNERSHIP, "GROUP_CANARY(kGenerationOfMember)", "true"),
    "s16-every-record-has-the-same-nonce": (OWNERSHIP, "context_->random.Next()", "0"),
    "s16-dense-versions-lock": (OWNERSHIP, "membership.versions_too_dense", "false"),
    "s16-a-generation-above-the-highest-grants": (
        OWNERSHIP,
        "context_->GenerationOf(record.version) == 0",
        "false",
    ),
    "s17-a-deletion-names-no-uid": (OWNERSHIP, "GROUP_CANARY(kDeletesByName)", "true"),
    "s17-a-grant-lapses-without-the-drift-allowance": (
        OWNERSHIP,
        "context_->TakeOver(context_->options.lease_duration_seconds)",
        "std::chrono::seconds(context_->options.lease_duration_seconds)",
    ),
    "s17-a-reply-does-not-delay-the-lapse": (
        OWNERSHIP,
        "award.promised_at = context_->now;",
        "award.promised_at = award.awarded_at;",
    ),
    "s17-a-list-of-shards-does-not-delay-their-lapse": (
        WORKER,
        "grants_->ownership()->Promise(shard->id(), &reply);",
        "",
    ),
    "s17-a-lost-grant-is-freed-at-once": (
        GRANT,
        "context_->now < at",
        "context_->now < at && lost_ == nullptr",
    ),
    "s17-shards-end-with-their-worker": (
        WORKER,
        'shard->Lose("its worker has ended");',
        "shard->End();",
    ),
    "s17-any-unlock-of-a-worker-frees-its-shards": (WORKER, "call.caller_gone &&", ""),
    "s17-a-copy-without-a-term-deletes-records": (
        OWNERSHIP,
        "context_->term() != 0 ? Garbage::kOwn : Garbage::kNo",
        "Garbage::kOwn",
    ),
    "s18-the-watch-is-trusted": (EXPIRY, "!GROUP_CANARY(kTrustsTheWatch)", "false"),
    "s18-the-own-duration-does-not-count": (EXPIRY, "{own, peer.seconds,", "{peer.seconds,"),
    "s18-the-records-duration-does-not-count": (EXPIRY, "{own, peer.seconds,", "{own,"),
    "s18-the-leases-duration-does-not-count": (EXPIRY, ", peer.lease_seconds}", "}"),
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
    "s18-an-edited-record-counts-as-seen": (VIEW, "&& old->second.version == object.version", ""),
    "s18-a-record-without-a-duration-is-deleted": (VIEW, "&& object.seconds > 0", ""),
    "s19-a-worker-does-not-list": (WORKER, "GROUP_CANARY(kSkipsShardCheck)", "true"),
    "s19-an-earlier-list-counts": (WORKER, "lists_begun()", "last_complete_list()"),
    "s19-the-list-is-not-read": (
        SHARDS,
        "view_->OtherShardCount(worker->facts().shards) != 0 ||",
        "",
    ),
    "s19-only-workers-have-a-count": (VIEW, "{Kind::kWorker, Kind::kShard}", "{Kind::kWorker}"),
    "s19-a-lost-worker-takes-shards": (SHARDS, "|| worker->lost() ||", "||"),
    "s19-shards-outlive-a-lost-worker": (WORKER, "shard->Lose(why);", ";"),
    "s20-a-held-record-is-marked-as-ended": (RECORDS, "GROUP_CANARY(kEndsWhileHeld)", "true"),
    "s20-a-record-is-marked-while-its-task-may-run": (
        RECORDS,
        "may_work ? std::nullopt",
        "false ? std::nullopt",
    ),
    "s20-a-deletion-names-no-version": (
        OWNERSHIP,
        "garbage == Garbage::kEnded ? entry->version : 0",
        "0",
    ),
    "s20-a-record-that-is-born-ended-grants": (OWNERSHIP, "!record.ended &&", ""),
    "s21-a-lower-version-grants": (OWNERSHIP, "record.version <= sent.highest_version", "false"),
    "s21-grants-outlive-a-rollback": (
        MEMBER,
        'grants_.LoseRecords("the datastore was rolled back");',
        "",
    ),
    "s21-a-later-list-ends-no-grant": (
        OWNERSHIP,
        "view_->last_complete_list() > record.after_list",
        "false",
    ),
    "s21-an-earlier-create-grants": (OWNERSHIP, "sent.rollbacks != context_->rollbacks() ||", ""),
    "s22-an-earlier-read-counts": (RUNS, "run.read != Run::Read::kDone &&", "false &&"),
    "s22-a-run-starts-without-a-write": (RUNS, "else if (!lease.writable)", "else if (false)"),
    "s22-any-success-is-ours": (RUNS, "run.write == Run::Write::kStored ||", "done ||"),
    "s22-a-lost-run-needs-no-proof": (OWNERSHIP, "GROUP_CANARY(kRecordsWithoutProof)", "true"),
    "s22-a-rollback-leaves-the-proof": (
        OWNERSHIP,
        "for (const auto& [name, grant] : holders_) MarkRemoved(name);",
        "",
    ),
    "s21-an-earlier-renewal-starts-the-recheck": (
        OWNERSHIP,
        "context_->membership().version > award.version &&",
        "",
    ),
    "s21-an-earlier-read-passes-the-recheck": (
        OWNERSHIP,
        "&& award->recheck == Award::Recheck::kSent",
        "",
    ),
    "s21-a-promise-outlasts-the-recheck": (
        OWNERSHIP,
        "if (award.AwaitsRecheck())",
        "if (false)",
    ),
}
