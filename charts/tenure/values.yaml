# The values under `sidecar` are those of the chart `tenure-lib`; its README.md has
# them all.
sidecar:
  image:
    # sidecar.image.repository -- The repository that you pushed the image to, such as
    # `registry.example.com/tenure`. The injection and `helm test` need it.
    repository: ""

injection:
  # injection.enabled -- Inject the sidecar into new pods that have the `tenure.dev/lease`
  # or `tenure.dev/group` annotation. Needs an image and Kubernetes 1.36, or 1.34 with the
  # MutatingAdmissionPolicy beta API. `auto` injects where that is possible; `true` fails
  # the installation where it is not.
  enabled: auto

validation:
  # validation.enabled -- Install validating admission policies, which refuse an annotated
  # pod that has no sidecar. Needs Kubernetes 1.30; `auto` follows the cluster, and
  # leaves that refusal to the first of several releases. The injection, the guard and
  # `sidecar.labelPod` cannot work with `false`.
  enabled: auto

# leases -- Leases and the service accounts that may hold them: `[{name: billing,
# namespace: shop, serviceAccount: billing}]`. Each entry creates a Role for one Lease.
# `serviceAccount` defaults to `default`. For pods with `--slots=3`, add `slots: 3` to
# cover `billing-0` to `billing-2`.
leases: []

# groups -- Groups for locks and shards, and the service accounts of their pods: `[{name:
# shop, namespace: shop, serviceAccount: shop}]`. RBAC has no prefixes, so the Role covers
# every Lease of the namespace. With `validation`, a policy limits the account's writes to
# its groups and its entries under `leases`.
groups: []

# namespaces -- Namespaces in which every pod may use every Lease, including those of
# other programs. Prefer `leases`.
namespaces: []

guard:
  # guard.enabled -- Install the validating policy that denies deleting a Lease that
  # Tenure created, lowering its generation, releasing it on the holder's behalf,
  # changing or deleting a lock by hand, and deleting the record of a group's runs or jobs. Needs
  # Kubernetes 1.30; `auto` follows the cluster.
  enabled: auto

customResource:
  # customResource.enabled -- Install the optional `Tenure` CRD, for `kubectl get
  # tenures`. It remains after `helm uninstall`.
  enabled: true

podMonitor:
  # podMonitor.enabled -- Let the Prometheus Operator scrape every sidecar.
  enabled: false
  # podMonitor.labels -- Labels by which your Prometheus chooses its PodMonitors, for
  # example `{release: kube-prometheus-stack}`.
  labels: {}
  # podMonitor.interval -- The scrape interval.
  interval: 15s

prometheusRule:
  # prometheusRule.enabled -- Install the alerts, for the Prometheus Operator.
  enabled: false
  # prometheusRule.labels -- Labels by which your Prometheus chooses its rules.
  labels: {}
  # prometheusRule.jobs -- Jobs that [raise an alert](../../docs/operations/monitoring.md#alert-on-a-missed-run)
  # unless a run succeeds in time: `[{namespace: shop, lease: billing, expectWithin: 25h}]`.
  # For runs by key, give `group` and `key` instead of `lease`. The optional `for` delays the
  # alert, by default for `5m`. Needs kube-state-metrics.
  jobs: []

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
