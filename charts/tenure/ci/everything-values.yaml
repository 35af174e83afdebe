sidecar:
  image:
    repository: registry.example.com/tenure
    digest: sha256:0000000000000000000000000000000000000000000000000000000000000000
  resources:
    requests: {cpu: 20m, memory: 32Mi}
    limits: {cpu: 500m, memory: 32Mi}
  settings: {rideOut: 1m, logLevel: debug}
  extraArgs: [--status-tcp]
  imagePullSecrets: [{name: registry-login}]
  labelPod: true
leases:
- {name: billing, namespace: shop, serviceAccount: billing}
- {name: billing, namespace: shop, serviceAccount: audit}
- {name: ledger, namespace: books}
groups:
- {name: exports, namespace: books}
- {name: orders, namespace: shop, serviceAccount: billing}
namespaces: [shop]
podMonitor: {enabled: true, labels: {release: prometheus}}
prometheusRule:
  enabled: true
  labels: {release: prometheus}
  jobs:
  - {namespace: shop, lease: billing, expectWithin: 25h}
  - {namespace: shop, group: orders, key: digest, expectWithin: 1h30m, for: 15m}
dashboard: {enabled: true}
flowSchema: {enabled: true}
