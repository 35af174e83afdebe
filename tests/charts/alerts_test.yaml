# Unit tests of charts/tenure/files/alerts.yaml, for `promtool test rules`. Each alert
# fires for its fault, and none for a roll-out.
# RULES lacks those that read the monitor: see test_job_alerts.py.
rule_files: [RULES]
evaluation_interval: 15s
tests:
- name: a roll-out, with an overlap between two scrapes
  interval: 15s
  input_series:
  - {series: 'tenure_lease_held{namespace="shop",lease="billing",pod="a"}', values: '1x20 stale'}
  - {series: 'tenure_lease_held{namespace="shop",lease="billing",pod="b"}', values: '0x19 1x42'}
  - {series: 'tenure_lease_generation{namespace="shop",lease="billing",pod="b"}', values: '0 40x19 57x41'}
  - {series: 'tenure_authority_state{namespace="shop",lease="billing",pod="b",state="uncertain"}', values: '1x2 0x59'}
  - {series: 'tenure_acquisition_refused{namespace="shop",lease="billing",pod="b"}', values: '0x62'}
  alert_rule_test:
  - {eval_time: 5m, alertname: TenureLeaseWithoutHolder}
  - {eval_time: 5m15s, alertname: TenureTwoHolders}
  - {eval_time: 10m, alertname: TenureTwoHolders}
  - {eval_time: 10m, alertname: TenureUncertain}
  - {eval_time: 10m, alertname: TenureCannotTakeLease}
  - {eval_time: 10m, alertname: TenureLeaseChangesHands}
  - {eval_time: 10m, alertname: TenureGenerationWentBack}
- name: a release fails, and is rolled back at 10m
  interval: 1m
  input_series:
  - {series: 'tenure_rollout_stalled{namespace="shop",lease="billing",pod="old"}', values: '0x15'}
  - {series: 'tenure_rollout_stalled{namespace="shop",lease="billing",pod="new"}', values: '0 1x8 stale'}
  promql_expr_test:
  - {expr: 'ALERTS{alertstate="firing"}', eval_time: 5m}
  - expr: ALERTS{alertstate="firing"}
    eval_time: 7m
    exp_samples:
    - {labels: 'ALERTS{alertname="TenureRolloutStalled",alertstate="firing",lease="billing",namespace="shop",severity="warning"}', value: 1}
  - {expr: 'ALERTS', eval_time: 12m15s}
- name: a release crashes at 1m, and each retry takes two minutes and ends in the other pod
  interval: 1m
  input_series:
  - {series: 'tenure_rollout_stalled{namespace="shop",lease="billing",pod="a"}', values: '0 1 0 0 0 0 0 0 1 1 1 1 0 0 0x5'}
  - {series: 'tenure_rollout_stalled{namespace="shop",lease="billing",pod="b"}', values: '0 0 0 0 1 1 0 0 0 0 0 0 0 0 1x5'}
  promql_expr_test:
  - expr: count_over_time(ALERTS{alertstate="firing"}[11m50s])  # every evaluation since 7m
    eval_time: 18m45s
    exp_samples:
    - {labels: '{alertname="TenureRolloutStalled",alertstate="firing",lease="billing",namespace="shop",severity="warning"}', value: 48}
- name: a holder reports that it is unready from 2m to 5m
  interval: 1m
  input_series:
  - {series: 'tenure_holder_unready{namespace="shop",lease="billing",pod="a"}', values: '0 0 1 1 1 0 0'}
  - {series: 'tenure_holder_unready{namespace="shop",lease="billing",pod="b"}', values: '0x6'}
  promql_expr_test:
  - {expr: 'ALERTS', eval_time: 1m45s}
  - expr: ALERTS
    eval_time: 2m
    exp_samples:
    - {labels: 'ALERTS{alertname="TenureHolderUnready",alertstate="firing",lease="billing",namespace="shop",pod="a",severity="warning"}', value: 1}
  - {expr: 'ALERTS', eval_time: 5m}
- name: one release passes its second retry, and the failed pod of another vanishes without a stale marker
  interval: 1m
  input_series:
  - {series: 'tenure_rollout_stalled{namespace="shop",lease="billing",pod="good"}', values: '0 1x2 0x11'}
  - {series: 'tenure_rollout_stalled{namespace="shop",lease="ledger",pod="gone"}', values: '0 1x2'}
  promql_expr_test:
  - {expr: 'count_over_time(ALERTS{alertstate="firing"}[15m])', eval_time: 15m}
- name: nobody holds
  interval: 15s
  input_series:
  - {series: 'tenure_lease_held{namespace="shop",lease="billing",pod="a"}', values: '1x4 0x20'}
  - {series: 'tenure_lease_held{namespace="shop",lease="billing",pod="b"}', values: '0x24'}
  - {series: 'tenure_lease_holder_missing{namespace="shop",lease="billing",pod="b"}', values: '0x8 1x15'}
  - {series: 'tenure_acquisition_refused{namespace="shop",lease="billing",pod="b"}', values: '1x24'}
  - {series: 'tenure_authority_state{namespace="shop",lease="billing",pod="a",state="uncertain"}', values: '0x4 1x20'}
  promql_expr_test:
  - expr: ALERTS{alertstate="firing"}
    eval_time: 5m
    exp_samples:
    - {labels: 'ALERTS{alertname="TenureLeaseWithoutHolder",alertstate="firing",lease="billing",namespace="shop",severity="critical"}', value: 1}
    - {labels: 'ALERTS{alertname="TenureCannotTakeLease",alertstate="firing",lease="billing",namespace="shop",pod="b",severity="warning"}', value: 1}
    - {labels: 'ALERTS{alertname="TenureUncertain",alertstate="firing",lease="billing",namespace="shop",pod="a",severity="warning"}', value: 1}
- name: two hold, one of them with a generation from before a restore
  interval: 15s
  input_series:
  - {series: 'tenure_lease_held{namespace="shop",lease="billing",pod="a"}', values: '1x24'}
  - {series: 'tenure_lease_held{namespace="shop",lease="billing",pod="b"}', values: '1x24'}
  - {series: 'tenure_lease_generation{namespace="shop",lease="billing",pod="a"}', values: '900x4 12x20'}
  promql_expr_test:
  - expr: ALERTS{alertstate="firing"}
    eval_time: 5m
    exp_samples:
    - {labels: 'ALERTS{alertname="TenureTwoHolders",alertstate="firing",lease="billing",namespace="shop",severity="critical"}', value: 1}
    - {labels: 'ALERTS{alertname="TenureGenerationWentBack",alertstate="firing",lease="billing",namespace="shop",severity="critical"}', value: 1}
- name: it is lost every minute
  interval: 1m
  input_series:
  - {series: 'tenure_authority_lost_total{namespace="shop",lease="billing",pod="a",reason="expired"}', values: '0+1x9'}
  promql_expr_test:
  - expr: count(ALERTS{alertname="TenureLeaseChangesHands",alertstate="firing"})
    eval_time: 8m
    exp_samples: [{value: 1}]
- name: the sidecar restarts every minute
  interval: 1m
  input_series:
  - {series: 'tenure_lease_held{namespace="shop",lease="billing",pod="a"}', values: '1x9'}
  - {series: 'process_start_time_seconds{namespace="shop",pod="a"}', values: '0+60x9'}
  - {series: 'process_start_time_seconds{namespace="shop",pod="unrelated"}', values: '0+60x9'}
  promql_expr_test:
  - expr: count by (lease) (ALERTS{alertname="TenureLeaseChangesHands",alertstate="firing"})
    eval_time: 8m
    exp_samples: [{labels: '{lease="billing"}', value: 1}]
- name: pods take turns with a job every minute
  interval: 1m
  input_series:
  - {series: 'tenure_lease_generation{namespace="shop",lease="billing",pod="a"}', values: '1+1x20'}
  - {series: 'tenure_authority_lost_total{namespace="shop",lease="billing",pod="a",reason="released"}', values: '0+1x20'}
  - {series: 'tenure_authority_lost_total{namespace="shop",lease="billing",pod="a",reason="wanted"}', values: '0+1x20'}
  promql_expr_test:
  - {expr: 'ALERTS', eval_time: 18m}
- name: a Job has finished, and a standby has not read the Lease since
  interval: 1m
  input_series:
  - {series: 'tenure_lease_held{namespace="shop",lease="billing",pod="job"}', values: '1x2 stale'}
  - {series: 'tenure_lease_generation{namespace="shop",lease="billing",pod="job"}', values: '57x2 stale'}
  - {series: 'tenure_lease_held{namespace="shop",lease="billing",pod="b"}', values: '0x20'}
  - {series: 'tenure_lease_holder_missing{namespace="shop",lease="billing",pod="b"}', values: '0x20'}
  - {series: 'tenure_lease_generation{namespace="shop",lease="billing",pod="b"}', values: '40x20'}
  promql_expr_test:
  - {expr: 'ALERTS', eval_time: 10m}
- name: renewals take four seconds
  interval: 15s
  input_series:
  - {series: 'tenure_renew_duration_seconds_bucket{namespace="shop",lease="billing",pod="a",le="2.5"}', values: '0x60'}
  - {series: 'tenure_renew_duration_seconds_bucket{namespace="shop",lease="billing",pod="a",le="5"}', values: '0+7x60'}
  - {series: 'tenure_renew_duration_seconds_bucket{namespace="shop",lease="billing",pod="a",le="+Inf"}', values: '0+7x60'}
  - {series: 'tenure_renew_deadline_seconds{namespace="shop",lease="billing",pod="a"}', values: '10x60'}
  promql_expr_test:
  - expr: count(ALERTS{alertname="TenureRenewalsSlow",alertstate="firing"})
    eval_time: 10m
    exp_samples: [{value: 1}]
- name: a group goes through a roll-out and one outage
  interval: 1m
  input_series:
  - {series: 'tenure_group_member{namespace="shop",group="orders",pod="a"}', values: '0 1x4 0 1x14'}
  - {series: 'tenure_group_view_fresh{namespace="shop",group="orders",pod="a"}', values: '0 1x20'}
  - {series: 'tenure_shards_free{namespace="shop",group="orders",pod="a"}', values: '64 0x3 8 64 0x14'}
  - {series: 'tenure_group_workers{namespace="shop",group="orders",pod="a"}', values: '2x4 0 0 2x13'}
  - {series: 'tenure_grants_lost_total{namespace="shop",group="orders",pod="a"}', values: '0x5 64x14'}
  - {series: 'tenure_group_records{namespace="shop",group="orders",pod="a"}', values: '70x20'}
  promql_expr_test:
  - {expr: 'ALERTS{alertstate="firing"}', eval_time: 7m}
  - {expr: 'ALERTS{alertstate="firing"}', eval_time: 12m}
- name: a member cannot watch its group
  interval: 1m
  input_series:
  - {series: 'tenure_group_member{namespace="shop",group="orders",pod="a"}', values: '1x20'}
  - {series: 'tenure_group_view_fresh{namespace="shop",group="orders",pod="a"}', values: '0x20'}
  - {series: 'tenure_shards_free{namespace="shop",group="orders",pod="a"}', values: '8x20'}
  promql_expr_test:
  - expr: count by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 10m
    exp_samples: [{labels: '{alertname="TenureGroupUnavailable"}', value: 1}]
- name: shards stay free
  interval: 1m
  input_series:
  - {series: 'tenure_group_view_fresh{namespace="shop",group="orders",pod="a"}', values: '1x20'}
  - {series: 'tenure_shards_free{namespace="shop",group="orders",pod="a"}', values: '8x20'}
  promql_expr_test:
  - expr: count by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 10m
    exp_samples: [{labels: '{alertname="TenureShardsUnassigned"}', value: 1}]
- name: grants are lost every minute
  interval: 1m
  input_series:
  - {series: 'tenure_grants_lost_total{namespace="shop",group="orders",pod="a"}', values: '0+1x20'}
  promql_expr_test:
  - expr: count by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 10m
    exp_samples: [{labels: '{alertname="TenureGrantsLost"}', value: 1}]
- name: records pile up
  interval: 1m
  input_series:
  - {series: 'tenure_group_records{namespace="shop",group="orders",pod="a"}', values: '9000x20'}
  promql_expr_test:
  - expr: count by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 10m
    exp_samples: [{labels: '{alertname="TenureGroupNearlyFull"}', value: 1}]
- name: a shard fails briefly, and later for good
  interval: 1m
  input_series:
  - {series: 'tenure_shards_failing{namespace="shop",group="orders",pod="a"}', values: '0 1 0x3 1x10'}
  promql_expr_test:
  - {expr: 'ALERTS{alertstate="firing"}', eval_time: 3m}
  - expr: count by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 10m
    exp_samples: [{labels: '{alertname="TenureShardsFailing"}', value: 1}]
- name: a shard hangs while it drains
  interval: 1m
  input_series:
  - {series: 'tenure_shards_stalled{namespace="shop",group="orders",pod="a"}', values: '0 1'}
  promql_expr_test:
  - {expr: 'ALERTS{alertstate="firing"}', eval_time: 0m}
  - expr: count by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 1m
    exp_samples: [{labels: '{alertname="TenureShardsStalled"}', value: 1}]
- name: two pods take turns at a failing shard
  interval: 30s
  input_series:
  - {series: 'tenure_shards_failing{namespace="shop",group="orders",pod="a"}', values: '1 1 1 0x4 1 1 1 0x4'}
  - {series: 'tenure_shards_failing{namespace="shop",group="orders",pod="b"}', values: '0x3 1 1 1 0x4 1 1 1'}
  promql_expr_test:
  - expr: count by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 6m
    exp_samples: [{labels: '{alertname="TenureShardsFailing"}', value: 1}]
- name: the last worker leaves, and later the last member
  interval: 1m
  input_series:
  - {series: 'tenure_group_view_fresh{namespace="shop",group="orders",pod="a"}', values: '1x20 stale'}
  - {series: 'tenure_group_workers{namespace="shop",group="orders",pod="a"}', values: '2x3 0x16 stale'}
  promql_expr_test:
  - {expr: 'ALERTS{alertstate="firing"}', eval_time: 7m}
  - expr: count by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 15m
    exp_samples: [{labels: '{alertname="TenureGroupWithoutWorkers"}', value: 1}]
  - {expr: 'ALERTS{alertstate="firing"}', eval_time: 25m}
- name: a group that only locks
  interval: 1m
  input_series:
  - {series: 'tenure_group_view_fresh{namespace="shop",group="orders",pod="a"}', values: '1x20'}
  - {series: 'tenure_group_workers{namespace="shop",group="orders",pod="a"}', values: '0x20'}
  promql_expr_test:
  - {expr: 'ALERTS{alertstate="firing"}', eval_time: 15m}
- name: a caller waits
  interval: 1m
  input_series:
  - {series: 'tenure_locks_longest_wait_seconds{namespace="shop",group="orders",pod="a"}', values: '0+60x10 0x5'}
  promql_expr_test:
  - {expr: 'ALERTS{alertstate="firing"}', eval_time: 4m}
  - expr: count by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 8m
    exp_samples: [{labels: '{alertname="TenureLockWaitLong"}', value: 1}]
  - {expr: 'ALERTS{alertstate="firing"}', eval_time: 13m}
- name: generations are refused
  interval: 1m
  input_series:
  - {series: 'tenure_group_generations_refused_total{namespace="shop",group="orders",pod="a"}', values: '0x20 3x30'}
  promql_expr_test:
  - {expr: 'ALERTS{alertstate="firing"}', eval_time: 20m}
  - expr: count by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 22m
    exp_samples: [{labels: '{alertname="TenureGenerationsRefused"}', value: 1}]
  - {expr: 'ALERTS{alertstate="firing"}', eval_time: 45m}
- name: generations are refused before the first scrape
  interval: 1m
  input_series:
  - {series: 'tenure_group_generations_refused_total{namespace="shop",group="orders",pod="a"}', values: '3x30'}
  promql_expr_test:
  - expr: count by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 2m
    exp_samples: [{labels: '{alertname="TenureGenerationsRefused"}', value: 1}]
  - {expr: 'ALERTS{alertstate="firing"}', eval_time: 25m}
- name: offsets differ during a roll-out, and later for good
  interval: 1m
  input_series:
  - {series: 'tenure_group_offset_disagrees{namespace="shop",group="orders",pod="a"}', values: '1x5 0x3 2x20'}
  promql_expr_test:
  - {expr: 'ALERTS{alertstate="firing"}', eval_time: 5m}
  - expr: count by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 25m
    exp_samples: [{labels: '{alertname="TenureGenerationOffsetsDiffer"}', value: 1}]
- name: a run is repeated
  interval: 1m
  input_series:
  - {series: 'tenure_runs_repeated_total{namespace="shop",group="orders",pod="a"}', values: '0x70 1x80'}
  promql_expr_test:
  - {expr: 'ALERTS{alertstate="firing"}', eval_time: 70m}
  - expr: count by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 75m
    exp_samples: [{labels: '{alertname="TenureRunRepeated"}', value: 1}]
  - {expr: 'ALERTS{alertstate="firing"}', eval_time: 140m}
- name: a run is repeated in a pod that is scraped once
  interval: 1m
  input_series:
  - {series: 'tenure_runs_repeated_total{namespace="shop",group="orders",pod="a"}', values: '1 stale'}
  promql_expr_test:
  - expr: count by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 30m
    exp_samples: [{labels: '{alertname="TenureRunRepeated"}', value: 1}]
  - {expr: 'ALERTS{alertstate="firing"}', eval_time: 70m}
