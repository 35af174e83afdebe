apiVersion: v2
name: tenure-lib
type: library
description: Puts the Tenure sidecar into the pods of your own chart by one include line
version: 0.7.0
appVersion: "0.7.0"
# The sidecar is an init container that keeps running: Kubernetes 1.29.
kubeVersion: ">=1.29.0-0"
keywords: [lease, leader-election, fencing, cronjob, sidecar]
annotations:
  artifacthub.io/license: Apache-2.0
  artifacthub.io/category: integration-delivery
