# The rules expect a scrape at least once a minute. Prometheus repeats the last sample of a vanished
# pod for two scrape intervals, or for five minutes if it restarts meanwhile. So a rule that reads a
# sidecar's gauge accepts only samples of the last two minutes, and waits at least that long.
groups:
- name: tenure
  rules:
  - alert: TenureLeaseWithoutHolder
    expr: >-
      max by (namespace, lease) (tenure_lease_holder_missing == 1 and time() - timestamp(tenure_lease_holder_missing) < 120)
      unless on (namespace, lease) (tenure_lease_held == 1 and time() - timestamp(tenure_lease_held) < 120)
    for: 2m
    labels: {severity: critical}
    annotations:
      summary: Nobody holds the lease {{ $labels.lease }} in {{ $labels.namespace }}
      description: >-
        Its pods run, and none of them may work. See who has it and why the others cannot take
        it: `kubectl -n {{ $labels.namespace }} get lease {{ $labels.lease }} -o yaml` and, in one
        of the pods, `kubectl -n {{ $labels.namespace }} exec POD -c tenure -- /tenure status`.
  - alert: TenureTwoHolders
    # Counts the pods that held two minutes ago: each was scraped before and after that time, in the
    # same term. Pods that take turns can otherwise all be scraped during their turn.
    expr: >-
      count by (namespace, lease) (max by (namespace, lease, pod) (
      tenure_lease_held offset 2m == 1 and min_over_time(tenure_lease_held[2m]) == 1
      unless tenure_lease_generation offset 2m != last_over_time(tenure_lease_generation[2m])
      )) > 1
    for: 30s
    labels: {severity: critical}
    annotations:
      summary: More than one pod holds the lease {{ $labels.lease }} in {{ $labels.namespace }}
      description: >-
        A store that compares generations refuses all but the newest holder. Where nothing
        compares them, stop the workload now. Then look for a Lease that was deleted or edited, or
        a node whose clock runs wrong.
  - alert: TenureCannotTakeLease
    expr: >-
      max by (namespace, lease, pod) (
      tenure_acquisition_refused == 1 and time() - timestamp(tenure_acquisition_refused) < 120
      unless tenure_lease_paused == 1
      )
    for: 2m
    labels: {severity: warning}
    annotations:
      summary: The pod {{ $labels.pod }} could not take the lease {{ $labels.lease }}
      description: >-
        It cannot take over if the holder stops. Usually a permission is missing. See the cause with
        `kubectl -n {{ $labels.namespace }} exec {{ $labels.pod }} -c tenure -- /tenure status`.
  - alert: TenureUncertain
    expr: >-
      max by (namespace, lease, pod) (
      tenure_authority_state{state="uncertain"} == 1 and time() - timestamp(tenure_authority_state{state="uncertain"}) < 120
      )
    for: 2m
    labels: {severity: warning}
    annotations:
      summary: The pod {{ $labels.pod }} does not know who holds the lease {{ $labels.lease }}
      description: >-
        It does no work until it knows. Usually it cannot reach the API server:
        `kubectl -n {{ $labels.namespace }} logs {{ $labels.pod }} -c tenure`.
  - alert: TenureRolloutStalled
    # A retry clears the gauge for up to two minutes, and may set it in another pod. The range covers
    # that and a scrape, so the alert needs a failure that lasts for three minutes.
    expr: max by (namespace, lease) (max_over_time(tenure_rollout_stalled[3m])) == 1
    for: 6m
    labels: {severity: warning}
    annotations:
      summary: A release under the lease {{ $labels.lease }} in {{ $labels.namespace }} has failed, and its rollout has stalled
      description: >-
        Its command crashed or was not ready in time. A crash within two minutes is retried three times, in about
        six minutes. `tenure check -n {{ $labels.namespace }}` names the pod and the cause. Roll back or
        deploy a fix. To try it once more, delete that pod.
  - alert: TenureHolderUnready
    # The sidecar has already waited for three minutes.
    expr: >-
      max by (namespace, lease, pod) (
      tenure_holder_unready == 1 and time() - timestamp(tenure_holder_unready) < 120
      )
    labels: {severity: warning}
    annotations:
      summary: The pod {{ $labels.pod }} holds the lease {{ $labels.lease }}, but has been unready for three minutes
      description: >-
        Its command fails its startup or readiness probe, so it may serve no requests. It may only be slow or
        busy: `kubectl -n {{ $labels.namespace }} describe pod {{ $labels.pod }}`. If it hangs, delete the
        pod, and give it a liveness probe.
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
    # Only a holder is sure to know the current generation, and only when it is scraped. The offset
    # leaves out later samples, which may show its successors.
    expr: >-
      max by (namespace, lease) (tenure_lease_generation and tenure_lease_held == 1 and time() - timestamp(tenure_lease_held) < 120)
      < on (namespace, lease) max by (namespace, lease) (max_over_time(tenure_lease_generation[1h] offset 2m))
    for: 2m
    labels: {severity: critical}
    annotations:
      summary: The generation of the lease {{ $labels.lease }} in {{ $labels.namespace }} is lower than before
      description: >-
        Stores that remember a higher one refuse the real holder. It happens when the cluster was
        restored or moved. Follow docs/operations/restore-and-migration.md.
  - alert: TenureGroupUnavailable
    expr: >-
      min by (namespace, group, pod) (
      tenure_group_member * tenure_group_view_fresh == 0 and time() - timestamp(tenure_group_member) < 120
      )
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
    expr: >-
      max by (namespace, group) (
      tenure_shards_free > 0 and tenure_group_view_fresh == 1 and time() - timestamp(tenure_shards_free) < 120
      )
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: '{{ $value }} shards of the group {{ $labels.group }} in {{ $labels.namespace }} have no holder'
      description: >-
        Their work is not done. See the holders with `tenure locks -n {{ $labels.namespace }} --group
        {{ $labels.group }}`, and the logs of the workers' sidecars.
  - alert: TenureShardsStalled
    # The sidecar has already waited for a minute.
    expr: sum by (namespace, group) (tenure_shards_stalled > 0 and time() - timestamp(tenure_shards_stalled) < 120)
    labels: {severity: warning}
    annotations:
      summary: '{{ $value }} shards of the group {{ $labels.group }} in {{ $labels.namespace }} do not finish draining'
      description: >-
        Their work was told to stop over a minute ago, and they cannot move until it returns.
        `tenure locks -n {{ $labels.namespace }} --group {{ $labels.group }}` names the pods. If the
        work hangs, restart them, and give the sidecars --move-timeout.
  - alert: TenureShardsFailing
    # The pods take turns at such a shard, and a scrape can fall between two turns.
    expr: max by (namespace, group) (max_over_time(tenure_shards_failing[90s])) > 0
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
      max by (namespace, group) (
      tenure_group_workers and tenure_group_view_fresh == 1 and time() - timestamp(tenure_group_workers) < 120
      ) == 0
      and max by (namespace, group) (max_over_time(tenure_group_workers[1d])) > 0
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: The group {{ $labels.group }} in {{ $labels.namespace }} had shard workers and has none
      description: >-
        Its sidecars run, but no application asks for shards, so none is done. Look for application
        containers that crash or hang.
  - alert: TenureLockWaitLong
    expr: >-
      max by (namespace, group, pod) (
      tenure_locks_longest_wait_seconds > 300 and time() - timestamp(tenure_locks_longest_wait_seconds) < 120
      )
    labels: {severity: warning}
    annotations:
      summary: A caller in the pod {{ $labels.pod }} has waited {{ $value | humanizeDuration }} in the group {{ $labels.group }}
      description: >-
        Its work has not started. `tenure locks -n {{ $labels.namespace }} --group {{ $labels.group }}`
        shows who holds the key, and why.
  - alert: TenureGenerationsRefused
    # The second operand covers a pod that counted before its first scrape, and may have exited since.
    expr: >-
      count by (namespace, group) (
      increase(tenure_group_generations_refused_total[15m]) > 0
      or max_over_time(tenure_group_generations_refused_total[15m]) > 0
      unless last_over_time(tenure_group_generations_refused_total[1h] offset 15m)
      )
    labels: {severity: critical}
    annotations:
      summary: The group {{ $labels.group }} in {{ $labels.namespace }} refuses locks and shards whose generations would fall
      description: >-
        The cluster's datastore was restored or renumbered. Restarting the pods hides this alert and
        fixes nothing. Follow "Locks and shards" in docs/operations/restore-and-migration.md.
  - alert: TenureGenerationOffsetsDiffer
    # A rollout that changes the offset may take this long.
    expr: >-
      max by (namespace, group) (
      tenure_group_offset_disagrees > 0 and time() - timestamp(tenure_group_offset_disagrees) < 120
      )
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
      or max_over_time(tenure_runs_repeated_total[1h]) > 0 unless last_over_time(tenure_runs_repeated_total[1h] offset 1h)
      )
    labels: {severity: warning}
    annotations:
      summary: A run in the group {{ $labels.group }} in {{ $labels.namespace }} was done twice
      description: >-
        Two callers did the work of the same run. The sidecar's log names it; check its effects for duplicates.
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
    expr: max by (namespace, group) (tenure_group_records > 8000 and time() - timestamp(tenure_group_records) < 120)
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: The group {{ $labels.group }} in {{ $labels.namespace }} has {{ $value }} records
      description: >-
        At 10,000, new locks are refused. Shorten the hold-at-least time, split the group, or use shards.
  # The remaining rules read `tenure monitor`. Its label `source` excludes series of the same names
  # from other exporters. Each monitor has its own scrape `job`, in which a new pod is a new `instance`.
  - alert: TenureJobNotDone
    # The newest reading counts. While the monitor cannot see a job, its problem stands for 150 s, or
    # for an hour once it has paged. `for` outlasts a single wrong reading: the lists are no snapshot.
    expr: >-
      max by (namespace, name, group, key) (label_replace(
      (
      tenure_job_state{source="tenure-monitor", problem="true", state!="abandoned"}
      and on (job, instance) topk by (job) (1, tenure_monitor_last_read_timestamp_seconds{source="tenure-monitor"})
      or (
      last_over_time(tenure_job_state{source="tenure-monitor", problem="true", state!="abandoned"}[150s])
      or last_over_time(tenure_job_state{source="tenure-monitor", problem="true", state!="abandoned"}[1h])
      and on (exported_namespace, name) label_replace(
      ALERTS{alertname="TenureJobNotDone", alertstate="firing", severity="critical"},
      "exported_namespace", "$1", "namespace", "(.*)")
      ) unless on (job) (
      tenure_monitor_up_to_date{source="tenure-monitor"} == 1 unless on (job, instance) tenure_monitor_forbidden{source="tenure-monitor"}
      ) unless on (exported_namespace, name) tenure_job_state{source="tenure-monitor", problem="false", state!="unknown"}
      ) unless last_over_time(tenure_job_state{source="tenure-monitor", problem="true", kind=~"key|lease", state!="undecodable"}[1h]),
      "namespace", "$1", "exported_namespace", "(.*)"))
    for: 3m
    labels: {severity: critical}
    annotations:
      # As a label, a change of state would restart `for`.
      summary: >-
        The job {{ $labels.name }} in {{ $labels.namespace }} has not done its work
        {{- with printf `tenure_job_state{source="tenure-monitor", problem="true", exported_namespace=%q, name=%q}`
        $labels.namespace $labels.name | query }}: {{ . | first | label "state" }}{{ end }}
      description: >-
        It cannot start, or a firing has failed or is late, and none has succeeded since.
        `tenure runs -n {{ $labels.namespace }}` shows the cause.
        {{- with printf `tenure_job_removal_info{source="tenure-monitor", exported_namespace=%q, name=%q}`
        $labels.namespace $labels.name | query }} No pod runs it. Repair its pods or roll back. If you have retired it, run
        `{{ . | first | label "command" }}`.{{ end }}
  - alert: TenureJobNotDone
    # Nothing says that a run without a schedule is still owed, so it does not page.
    expr: >-
      max by (namespace, name, group, key) (label_replace(
      tenure_job_state{source="tenure-monitor", problem="true", kind=~"key|lease", state!~"abandoned|undecodable"}
      and on (job, instance) topk by (job) (1, tenure_monitor_last_read_timestamp_seconds{source="tenure-monitor"})
      or (
      last_over_time(tenure_job_state{source="tenure-monitor", problem="true", kind=~"key|lease", state!~"abandoned|undecodable"}[150s])
      or last_over_time(tenure_job_state{source="tenure-monitor", problem="true", kind=~"key|lease", state!~"abandoned|undecodable"}[1h])
      and on (exported_namespace, name) label_replace(
      ALERTS{alertname="TenureJobNotDone", alertstate="firing", severity="warning"},
      "exported_namespace", "$1", "namespace", "(.*)")
      ) unless on (job) (
      tenure_monitor_up_to_date{source="tenure-monitor"} == 1 unless on (job, instance) tenure_monitor_forbidden{source="tenure-monitor"}
      ) unless on (exported_namespace, name) tenure_job_state{source="tenure-monitor", problem="false", state!="unknown"},
      "namespace", "$1", "exported_namespace", "(.*)"))
    for: 3m
    labels: {severity: warning}
    annotations:
      summary: >-
        The job {{ $labels.name }} in {{ $labels.namespace }} has not done its work
        {{- with printf `tenure_job_state{source="tenure-monitor", problem="true", exported_namespace=%q, name=%q}`
        $labels.namespace $labels.name | query }}: {{ . | first | label "state" }}{{ end }}
      description: >-
        A run ended without success, and none has made up for it.
        `tenure runs -n {{ $labels.namespace }}` shows the cause.
  - alert: TenureJobAbandoned
    expr: >-
      max by (namespace, name, group, key) (label_replace(
      tenure_job_state{source="tenure-monitor", state="abandoned"}
      and on (job, instance) topk by (job) (1, tenure_monitor_last_read_timestamp_seconds{source="tenure-monitor"})
      or (
      last_over_time(tenure_job_state{source="tenure-monitor", state="abandoned"}[150s])
      or last_over_time(tenure_job_state{source="tenure-monitor", state="abandoned"}[1h])
      and on (exported_namespace, name) label_replace(
      ALERTS{alertname="TenureJobAbandoned", alertstate="firing", severity="warning"},
      "exported_namespace", "$1", "namespace", "(.*)")
      ) unless on (job) (
      tenure_monitor_up_to_date{source="tenure-monitor"} == 1 unless on (job, instance) tenure_monitor_forbidden{source="tenure-monitor"}
      ) unless on (exported_namespace, name) tenure_job_state{source="tenure-monitor", problem="false", state!="unknown"},
      "namespace", "$1", "exported_namespace", "(.*)"))
    for: 3m
    labels: {severity: warning}
    annotations:
      summary: The CronJob of {{ $labels.name }} in {{ $labels.namespace }} is gone
      description: >-
        Restore it if it is still needed. Otherwise remove its record with the command that
        `tenure runs -n {{ $labels.namespace }}` prints.
  - alert: TenureJobFailed
    # The monitor counts only failures that a success has followed, so this does not precede a page.
    # The last range keeps it from following one.
    expr: >-
      max by (namespace, name, group, key) (label_replace(
      max_over_time(tenure_job_third_failure_timestamp_seconds{source="tenure-monitor"}[1h]),
      "namespace", "$1", "exported_namespace", "(.*)")) > time() - 3600
      unless on (namespace, name) last_over_time(ALERTS{alertname="TenureJobNotDone", alertstate="firing"}[1h])
    labels: {severity: warning}
    annotations:
      summary: The job {{ $labels.name }} in {{ $labels.namespace }} has failed three times within an hour
      description: >-
        A later attempt has succeeded. `tenure runs -n {{ $labels.namespace }}` shows the last error.
  - alert: TenureMonitorDown
    # A monitor must stay up to date for a minute, or TenureJobNotDone could never fire. All causes
    # share one alert, so that alternating between them does not restart `for`.
    expr: >-
      count(
      last_over_time(tenure_monitor_up_to_date{source="tenure-monitor"}[1h]) unless on (job) (
      tenure_monitor_up_to_date{source="tenure-monitor"} == 1
      and tenure_monitor_up_to_date{source="tenure-monitor"} offset 1m == 1
      and time() - timestamp(tenure_monitor_up_to_date{source="tenure-monitor"}) < 120
      unless on (job, instance) tenure_monitor_forbidden{source="tenure-monitor"} > 0
      unless on (job, instance) tenure_monitor_omitted_jobs{source="tenure-monitor"} > 0
      ))
      or absent(count(last_over_time(tenure_monitor_up_to_date{source="tenure-monitor"}[1h])))
    for: 3m
    labels: {severity: critical}
    annotations:
      summary: Tenure's monitor does not report on every job
      description: >-
        A job whose work is missing may raise no alert. The monitor is not scraped, cannot read the API server,
        lacks a permission or has too many jobs. Find it with `kubectl get pods -A -l
        app.kubernetes.io/name=tenure,app.kubernetes.io/component=monitor`, and read its log.
