# Unit tests of the rules for `prometheusRule.jobs`, for `promtool test rules`.
# test_overdue_rules.py renders the jobs of ci/everything-values.yaml: the lease `billing`
# within 25h, and the key `digest` of the group `orders` within 1h30m, for 15m.
# The clock starts at 0, so a value of 3600 is a success at 1h.
rule_files: [rules.yaml]
evaluation_interval: 1m
tests:
- name: a night is missed, and the next success resolves the alert
  interval: 1m
  input_series:
  - &read {series: 'tenure_monitor_last_read_timestamp_seconds{source="tenure-monitor"}', values: 0+60x1515}
  - series: 'tenure_run_last_success_timestamp_seconds{source="tenure-monitor",namespace="monitoring",pod="a",exported_namespace="shop",name="billing"}'
    values: 0x1510 90660x5
  - series: 'tenure_run_last_success_timestamp_seconds{source="tenure-monitor",exported_namespace="other",name="billing"}'
    values: 0+60x1515
  promql_expr_test:
  - {eval_time: 25h5m, expr: &lease 'count by (reason) (ALERTS{alertstate="firing",lease="billing"})'}
  - {eval_time: 25h11m, expr: *lease}
  alert_rule_test:
  - eval_time: 25h6m
    alertname: TenureRunOverdue
    exp_alerts:
    - exp_labels: {severity: critical, reason: late, namespace: shop, lease: billing}
      exp_annotations:
        summary: The job of the lease billing in shop last succeeded 1d 1h 6m 0s ago
        description: >-
          A success is expected within 25h. See the attempts with `tenure runs -n shop --lease billing`.
          If there are none, look for a suspended CronJob or a scheduler that does not run.
    - exp_labels: {severity: critical, reason: missing, namespace: shop, group: orders, key: digest}
      exp_annotations:
        summary: The job digest of the group orders in shop has no known success
        description: >-
          A success is expected within 1h30m. See the attempts with `tenure runs -n shop --group orders`.
          If there are none, check the names in prometheusRule.jobs, and that the job records its runs.
- name: a new job has its period to succeed, and neither a failure nor another key counts
  interval: 1m
  input_series:
  - *read
  - series: 'tenure_run_last_failure_timestamp_seconds{source="tenure-monitor",exported_namespace="shop",name="orders.runs",key="digest"}'
    values: 0+60x130
  - series: 'tenure_run_last_success_timestamp_seconds{source="tenure-monitor",exported_namespace="shop",name="orders.runs",key="other"}'
    values: 0+60x130
  - series: &digest 'tenure_run_last_success_timestamp_seconds{source="tenure-monitor",pod="a",exported_namespace="shop",name="orders.runs",key="digest"}'
    values: _x120 7200x10
  promql_expr_test:
  - {eval_time: 104m, expr: &key 'count by (reason) (ALERTS{alertstate="firing",key="digest"})'}
  - {eval_time: 105m, expr: *key, exp_samples: [&missing {labels: '{reason="missing"}', value: 1}]}
  - {eval_time: 121m, expr: *key}
- name: the series vanishes, and the alert fires on time and without a gap
  interval: 1m
  input_series:
  - *read
  - {series: *digest, values: 0x60 stale}
  promql_expr_test:
  - {eval_time: 105m, expr: *key}
  - {eval_time: 106m, expr: *key, exp_samples: [&late {labels: '{reason="late"}', value: 1}]}
  - {eval_time: 167m, expr: *key, exp_samples: [*late, *missing]}
  - {eval_time: 10h, expr: *key, exp_samples: [*missing]}
- name: the monitor is replaced while a run succeeds just in time
  interval: 1m
  input_series:
  - *read
  - {series: *digest, values: 0x85 stale}
  - series: &replaced 'tenure_run_last_success_timestamp_seconds{source="tenure-monitor",pod="b",exported_namespace="shop",name="orders.runs",key="digest"}'
    values: _x100 5340x70
  promql_expr_test:
  - {eval_time: 170m, expr: 'count_over_time(ALERTS{alertstate="firing",key="digest"}[3h])'}
- name: an outage of the monitor does not resolve the alert, and two replicas raise one
  interval: 1m
  input_series:
  - *read
  - {series: *digest, values: 0x110 stale _x10 0x20}
  - {series: *replaced, values: _x125 0x20}
  promql_expr_test:
  - {eval_time: 118m, expr: *key, exp_samples: [*late]}
  - {eval_time: 130m, expr: *key, exp_samples: [*late]}
