groups:
- name: tenure
  rules:
  - alert: TenureLeaseWithoutHolder
    # The second operand of `or` covers sidecars that lack the first metric.
    expr: >-
      max by (namespace, lease) (
      tenure_lease_holder_missing or (1 - tenure_lease_held unless tenure_lease_paused == 1)
      ) == 1
      unless on (namespace, lease) tenure_lease_held == 1
    for: 2m
    labels: {severity: critical}
    annotations:
      summary: Nobody holds the lease {{ $labels.lease }} in {{ $labels.namespace }}
      description: >-
        Its pods run, and none of them may work. See who has it and why the others cannot take
        it: `kubectl -n {{ $labels.namespace }} get lease {{ $labels.lease }} -o yaml` and, in one
        of the pods, `kubectl -n {{ $labels.namespace }} exec POD -c tenure -- /tenure status`.
  - alert: TenureTwoHolders
    expr: sum by (namespace, lease) (tenure_lease_held) > 1
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: More than one pod holds the lease {{ $labels.lease }} in {{ $labels.namespace }}
      description: >-
        A store that compares generations refuses all but the newest holder. Where nothing
        compares them, stop the workload now. Then look for a Lease that was deleted or edited, or
        a node whose clock runs wrong.
  - alert: TenureCannotTakeLease
    expr: max by (namespace, lease, pod) (tenure_acquisition_refused unless tenure_lease_paused == 1) == 1
    for: 2m
    labels: {severity: warning}
    annotations:
      summary: The pod {{ $labels.pod }} could not take the lease {{ $labels.lease }}
      description: >-
        It cannot take over if the holder stops. Usually a permission is missing. See the cause with
        `kubectl -n {{ $labels.namespace }} exec {{ $labels.pod }} -c tenure -- /tenure status`.
  - alert: TenureUncertain
    expr: max by (namespace, lease, pod) (tenure_authority_state{state="uncertain"}) == 1
    for: 1m
    labels: {severity: warning}
    annotations:
      summary: The pod {{ $labels.pod }} does not know who holds the lease {{ $labels.lease }}
      description: >-
        It does no work until it knows. Usually it cannot reach the API server:
        `kubectl -n {{ $labels.namespace }} logs {{ $labels.pod }} -c tenure`.
  - alert: TenureRolloutStalled
    # Prometheus can repeat the last sample of a vanished pod for five minutes.
    expr: >-
      max by (namespace, lease, pod) (
      tenure_rollout_stalled == 1 and time() - timestamp(tenure_rollout_stalled) < 120
      )
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: The release in the pod {{ $labels.pod }} has failed under the lease {{ $labels.lease }}, and its rollout has stalled
      description: >-
        Its command crashed or was not ready in time: `kubectl -n {{ $labels.namespace }} describe pod {{ $labels.pod }}`.
        Roll back or deploy a fix, then delete the pods of that revision that remain. To try it again, only
        delete them. `tenure list -n {{ $labels.namespace }}` prints the command.
  - alert: TenureLeaseChangesHands
    # Counts lost terms and sidecar restarts. Releases are normal: each Job ends with one.
    expr: >-
      sum by (namespace, lease) (
      increase(tenure_authority_lost_total{reason!~"released|wanted"}[15m])
      or
      (0 * tenure_lease_held + ignoring (lease) group_left () changes(process_start_time_seconds{pod!=""}[15m]))
      ) > 5
    labels: {severity: warning}
    annotations:
      summary: The lease {{ $labels.lease }} in {{ $labels.namespace }} was lost, or its sidecars restarted, {{ $value | printf "%.0f" }} times in 15 minutes
      description: >-
        Look for pods that restart, and for why terms end:
        `sum by (reason) (increase(tenure_authority_lost_total[15m]))`.
  - alert: TenureRenewalsSlow
    expr: >-
      histogram_quantile(0.99, sum by (namespace, lease, le) (rate(tenure_renew_duration_seconds_bucket[5m])))
      > on (namespace, lease) 0.25 * max by (namespace, lease) (tenure_renew_deadline_seconds)
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: Renewals of the lease {{ $labels.lease }} in {{ $labels.namespace }} take {{ $value | humanizeDuration }}
      description: >-
        The holder loses the lease if they take much longer. Look for a slow API server, a slow
        etcd or an admission webhook that sees Leases.
  - alert: TenureGenerationWentBack
    # Only a holder is sure to know the current generation.
    expr: >-
      max by (namespace, lease) (tenure_lease_generation and tenure_lease_held == 1)
      < on (namespace, lease) max by (namespace, lease) (max_over_time(tenure_lease_generation[1h]))
    for: 2m
    labels: {severity: critical}
    annotations:
      summary: The generation of the lease {{ $labels.lease }} in {{ $labels.namespace }} is lower than before
      description: >-
        Stores that remember a higher one refuse the real holder. It happens when the cluster was
        restored or moved. Follow docs/operations/restore-and-migration.md.
  - alert: TenureGroupUnavailable
    expr: min by (namespace, group, pod) (tenure_group_member * tenure_group_view_fresh) == 0
    for: 2m
    labels: {severity: warning}
    annotations:
      summary: The pod {{ $labels.pod }} cannot take part in the group {{ $labels.group }}
      description: >-
        It cannot renew its membership or watch the group, so it gets no new shards and may get no
        locks. Usually a permission is missing or the API server is unreachable:
        `kubectl -n {{ $labels.namespace }} logs {{ $labels.pod }} -c tenure`.
  - alert: TenureShardsUnassigned
    # A member that runs no worker reports no free shards, and a stale view may be wrong.
    expr: max by (namespace, group) (tenure_shards_free and tenure_group_view_fresh == 1) > 0
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: '{{ $value }} shards of the group {{ $labels.group }} in {{ $labels.namespace }} have no holder'
      description: >-
        Their work is not done. See the holders with `tenure locks -n {{ $labels.namespace }} --group
        {{ $labels.group }}`, and the logs of the workers' sidecars.
  - alert: TenureShardsStalled
    # The sidecar has already waited for a minute.
    expr: sum by (namespace, group) (tenure_shards_stalled) > 0
    labels: {severity: warning}
    annotations:
      summary: '{{ $value }} shards of the group {{ $labels.group }} in {{ $labels.namespace }} do not finish draining'
      description: >-
        Their work was told to stop over a minute ago, and they cannot move until it returns.
        `tenure locks -n {{ $labels.namespace }} --group {{ $labels.group }}` names the pods. If the
        work hangs, restart them, and give the sidecars --move-timeout.
  - alert: TenureShardsFailing
    # The pods take turns at such a shard, and a scrape can fall between two turns.
    expr: max by (namespace, group) (max_over_time(tenure_shards_failing[1m])) > 0
    for: 3m
    labels: {severity: critical}
    annotations:
      summary: Shards of the group {{ $labels.group }} in {{ $labels.namespace }} keep failing
      description: >-
        Their work is not done, and moving them to another pod has not helped or is not possible.
        `tenure locks -n {{ $labels.namespace }} --group {{ $labels.group }}` names the pods. Read the
        logs of their applications.
  - alert: TenureGroupWithoutWorkers
    # Needs a running member, so a workload that is scaled to zero or deleted raises no alert.
    expr: >-
      max by (namespace, group) (tenure_group_workers and tenure_group_view_fresh == 1) == 0
      and max by (namespace, group) (max_over_time(tenure_group_workers[1d])) > 0
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: The group {{ $labels.group }} in {{ $labels.namespace }} had shard workers and has none
      description: >-
        Its sidecars run, but no application asks for shards, so none is done. Look for application
        containers that crash or hang.
  - alert: TenureLockWaitLong
    expr: max by (namespace, group, pod) (tenure_locks_longest_wait_seconds) > 300
    labels: {severity: warning}
    annotations:
      summary: A caller in the pod {{ $labels.pod }} has waited {{ $value | humanizeDuration }} in the group {{ $labels.group }}
      description: >-
        Its work has not started. `tenure locks -n {{ $labels.namespace }} --group {{ $labels.group }}`
        shows who holds the key, and why.
  - alert: TenureGenerationsRefused
    # The second operand covers a pod that counted before its first scrape.
    expr: >-
      count by (namespace, group) (
      increase(tenure_group_generations_refused_total[15m]) > 0
      or (tenure_group_generations_refused_total > 0 unless tenure_group_generations_refused_total offset 15m)
      )
    labels: {severity: critical}
    annotations:
      summary: The group {{ $labels.group }} in {{ $labels.namespace }} refuses locks and shards whose generations would fall
      description: >-
        The cluster's datastore was restored or renumbered. Restarting the pods hides this alert and
        fixes nothing. Follow "Locks and shards" in docs/operations/restore-and-migration.md.
  - alert: TenureGenerationOffsetsDiffer
    # A rollout that changes the offset may take this long.
    expr: max by (namespace, group) (tenure_group_offset_disagrees) > 0
    for: 10m
    labels: {severity: critical}
    annotations:
      summary: Members of the group {{ $labels.group }} in {{ $labels.namespace }} differ in --generation-offset
      description: >-
        A fence rejects the members with the lower offset. Give every workload of the group the highest
        one that `tenure locks -n {{ $labels.namespace }} --group {{ $labels.group }}` shows.
  - alert: TenureRunRepeated
    # The second operand covers a pod that counted before its first scrape, and may have exited since.
    expr: >-
      count by (namespace, group) (
      increase(tenure_runs_repeated_total[1h]) > 0
      or (max_over_time(tenure_runs_repeated_total[1h]) > 0 unless tenure_runs_repeated_total offset 1h)
      )
    labels: {severity: warning}
    annotations:
      summary: A run in the group {{ $labels.group }} in {{ $labels.namespace }} was done twice
      description: >-
        Two callers did the work of the same run. The sidecar's log names it; check its effects for duplicates.
  - alert: TenureJobOverdue
    # The metric comes from kube-state-metrics, whose restart the range covers. The range is shorter
    # than `for`, so a job that is paused before its time raises no alert.
    expr: >-
      time() - max by (namespace, group, key) (
      label_replace(label_replace(last_over_time(tenure_job_overdue_timestamp_seconds[3m]),
      "namespace", "$1", "exported_namespace", "(.*)"), "group", "$1", "name", "(.*)[.]runs")
      ) > 0
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: The job {{ $labels.key }} of the group {{ $labels.group }} in {{ $labels.namespace }} has been overdue for {{ $value | humanizeDuration }}
      description: >-
        A firing was due, and none has succeeded since. `tenure runs -n {{ $labels.namespace }} --group
        {{ $labels.group }}` shows whether it failed, still runs or never began.
  - alert: TenureJobNotDone
    # Each pod that declares a job reports it. While none does, as in a crash loop, the last hour counts.
    # A pod with an outdated view cannot raise this, because another one has seen the success.
    expr: >-
      (
      max by (namespace, group, key) (tenure_job_undone_firing_timestamp_seconds)
      or max by (namespace, group, key) (last_over_time(tenure_job_undone_firing_timestamp_seconds[1h]))
      ) > max by (namespace, group, key) (max_over_time(tenure_job_done_firing_timestamp_seconds[1h]))
    labels: {severity: critical}
    annotations:
      summary: The job {{ $labels.key }} of the group {{ $labels.group }} in {{ $labels.namespace }} has not done its work
      description: >-
        A firing ended without success or is overdue, and none has succeeded since.
        `tenure runs -n {{ $labels.namespace }}` shows the cause.
  - alert: TenureJobFailed
    # The first operand covers a pod that counted before its first scrape, and may have exited since.
    expr: >-
      sum by (namespace, group) (
      (max_over_time(tenure_job_attempts_failed_total[1h]) unless last_over_time(tenure_job_attempts_failed_total[1h] offset 1h))
      or increase(tenure_job_attempts_failed_total[1h])
      ) > 0
    labels: {severity: warning}
    annotations:
      summary: A scheduled job of the group {{ $labels.group }} in {{ $labels.namespace }} failed within the last hour
      description: >-
        `tenure runs -n {{ $labels.namespace }}` names the job and its error, and shows whether it has
        succeeded since.
  - alert: TenureGrantsLost
    # Counts the minutes with a loss, because one incident loses all the grants of a pod.
    expr: >-
      count_over_time((sum by (namespace, group) (increase(tenure_grants_lost_total[2m])) > 0)[15m:1m]) > 5
    labels: {severity: warning}
    annotations:
      summary: Pods of the group {{ $labels.group }} in {{ $labels.namespace }} keep losing locks or shards
      description: >-
        Work is interrupted again and again. Look for an application that stalls or exceeds the drain
        timeout, a throttled sidecar, or a slow API server.
  - alert: TenureGroupNearlyFull
    expr: max by (namespace, group) (tenure_group_records) > 8000
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: The group {{ $labels.group }} in {{ $labels.namespace }} has {{ $value }} records
      description: >-
        At 10,000, new locks are refused. Shorten the hold-at-least time, split the group, or use shards.
