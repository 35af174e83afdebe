# The values under `sidecar` are those of the chart `tenure-lib`; its README.md has
# them all.
sidecar:
  image:
    # sidecar.image.repository -- The repository that you pushed the image to. The
    # admission policy, the monitor and `helm test` need it.
    repository: ""

injection:
  # injection.enabled -- Let the admission policy add the sidecar to annotated pods.
  # `auto` does so where possible; `true` fails the installation elsewhere.
  enabled: auto

validation:
  # validation.enabled -- Refuse an annotated pod that has no sidecar. `auto` follows the
  # cluster, and leaves that to the first of several releases. `injection`, `guard` and
  # `sidecar.labelPod` cannot work with `false`.
  enabled: auto

# leases -- Leases and the service accounts that may hold them: `[{name: billing,
# namespace: shop, serviceAccount: billing}]`. `serviceAccount` defaults to `default`. For
# pods with `--slots=3`, add `slots: 3`.
leases: []

# groups -- [Groups](../../docs/reference/rbac.md#groups) and the service accounts of
# their pods: `[{name: shop, namespace: shop, serviceAccount: shop}]`. Without
# `validation`, such an account can write every Lease of its namespace.
groups: []

# namespaces -- Namespaces in which every pod may use every Lease, including those of
# other programs. Prefer `leases`.
namespaces: []

guard:
  # guard.enabled -- Deny accidental changes to the Leases that Tenure created. `auto`
  # follows the cluster.
  enabled: auto

customResource:
  # customResource.enabled -- Install the optional `Tenure` CRD, for `kubectl get
  # tenures`. It remains after `helm uninstall`.
  enabled: true

podMonitor:
  # podMonitor.enabled -- Let the Prometheus Operator scrape every sidecar.
  enabled: false
  # podMonitor.labels -- Labels by which your Prometheus chooses its PodMonitors.
  labels: {}
  # podMonitor.interval -- The scrape interval. The alerts expect at most a minute.
  interval: 15s

prometheusRule:
  # prometheusRule.enabled -- Install the alerts, for the Prometheus Operator.
  enabled: false
  # prometheusRule.labels -- Labels by which your Prometheus chooses its rules.
  labels: {}
  # prometheusRule.jobs -- Jobs that [raise an alert](../../docs/operations/monitoring.md#alert-on-a-missed-run)
  # unless a run succeeds in time: `[{namespace: shop, lease: billing, expectWithin: 25h}]`.
  # Their keys become public.
  jobs: []

monitor:
  # monitor.enabled -- Run the [monitor](../../docs/operations/monitoring.md#collect-metrics), which
  # all job alerts read. `auto` follows `prometheusRule.enabled`. With `false`, run one yourself.
  enabled: auto
  # monitor.namespaces -- Limit the monitor and its permissions to these namespaces.
  namespaces: []
  # monitor.resources -- The monitor's resources.
  resources:
    requests: {cpu: 10m, memory: 32Mi}
    limits: {memory: 256Mi}

dashboard:
  # dashboard.enabled -- Install the Grafana dashboard, as a ConfigMap that Grafana's
  # sidecar finds by its label.
  enabled: false
  # dashboard.labels -- The label that your Grafana looks for.
  labels: {grafana_dashboard: "1"}

flowSchema:
  # flowSchema.enabled -- Reserve API server concurrency for Lease requests, so that other
  # clients cannot crowd out renewals. Applies to all service accounts, not only Tenure's.
  enabled: false
  # flowSchema.shares -- The concurrency shares to reserve. Kubernetes' built-in priority
  # levels total 245.
  shares: 10
