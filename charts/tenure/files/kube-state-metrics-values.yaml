# Makes kube-state-metrics export when Tenure's runs last succeeded and failed, and when scheduled
# jobs are overdue.
# See docs/operations/monitoring.md.
#
# kube-prometheus-stack:     pass this file to `helm upgrade` with --values.
# kube-state-metrics' chart: use what is under `kube-state-metrics`.
# Without Helm:              put what is under `config` in the file that
#                            --custom-resource-state-config-file names, and add
#                            `extraRules` to the ClusterRole of kube-state-metrics.
#
# Helm replaces lists. If you already set `extraRules` or `resources`, append these entries to yours.
kube-state-metrics:
  rbac:
    extraRules:
    - {apiGroups: [tenure.dev], resources: [tenures], verbs: [list, watch]}
    - {apiGroups: [apiextensions.k8s.io], resources: [customresourcedefinitions], verbs: [list, watch]}
  customResourceState:
    enabled: true
    config:
      kind: CustomResourceStateMetrics
      spec:
        resources:
        - groupVersionKind: {group: tenure.dev, version: v1alpha1, kind: Tenure}
          metricNamePrefix: tenure
          errorLogV: 5  # a Tenure without runs is normal, and would be logged as an error
          labelsFromPath:
            # Not `namespace`: Prometheus renames that label or not, depending on honor_labels
            # and on the labels of the target. This name is the same in every case.
            exported_namespace: [metadata, namespace]
            name: [metadata, name]
          metrics:
          - name: run_last_success_timestamp_seconds
            help: Unix time at which a run last succeeded.
            each:
              type: Gauge
              gauge: {path: [status, runs], valueFrom: [lastSuccess], labelsFromPath: {key: [key]}}
          - name: run_last_failure_timestamp_seconds
            help: Unix time at which a run last failed.
            each:
              type: Gauge
              gauge: {path: [status, runs], valueFrom: [lastFailure], labelsFromPath: {key: [key]}}
          - name: job_overdue_timestamp_seconds
            help: Unix time from which a scheduled job is overdue unless it succeeds.
            each:
              type: Gauge
              gauge: {path: [status, jobs], valueFrom: [overdueAt], labelsFromPath: {key: [key]}}
