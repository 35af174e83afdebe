apiVersion: v2
name: tenure
description: Two annotations on a pod template, and a lease with a fencing generation guards its work
version: 0.7.0
appVersion: "0.7.0"
kubeVersion: ">=1.29.0-0"
keywords: [lease, leader-election, fencing, cronjob, sidecar]
annotations:
  artifacthub.io/license: Apache-2.0
  artifacthub.io/category: integration-delivery
  artifacthub.io/crds: |
    - kind: Tenure
      version: v1alpha1
      name: tenures.tenure.dev
      displayName: Tenure
      description: The holder and generation of a lease
dependencies:
# It lies in charts/, and its values are this chart's `sidecar`.
- name: tenure-lib
  alias: sidecar
  version: 0.7.0
  repository: ""
