# A server with probes, and a migration before it.
apiVersion: apps/v1
kind: Deployment
metadata: {name: ledger, namespace: shop}
spec:
  replicas: 2
  strategy: {rollingUpdate: {maxSurge: 25%}}
  template:
    metadata:
      annotations:
        tenure.dev/lease: ledger,audit
        tenure.dev/flags: --label-pod --ride-out=2m
        tenure.dev/exec: migrate,app
        tenure.dev/exec-flags.migrate: --direct -l schema -n db
        tenure.dev/resources: limits.memory=64Mi
    spec:
      serviceAccountName: ledger
      automountServiceAccountToken: false
      schedulingGates: [{name: tenure.dev/inject}]
      terminationGracePeriodSeconds: 60
      initContainers:
      - {name: migrate, image: ledger, command: [migrate]}
      containers:
      - name: app
        image: ledger
        command: [serve]
        env: [{name: DEBUG, value: "no"}]
        ports: [{name: http, containerPort: 8080}]
        livenessProbe: {httpGet: {path: /up, port: http}}
---
apiVersion: v1
kind: Service   # untouched
metadata: {name: ledger}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: export}
spec:
  schedule: 10 2 * * *
  jobTemplate:
    spec:
      template:
        metadata:
          annotations:
            tenure.dev/group: shop
            tenure.dev/exec: "true"
            tenure.dev/exec-flags: --lock=export --once
            tenure.dev/user: auto
            check.tenure.dev/accept: missing-gate,application-token,default-account
        spec:
          restartPolicy: Never
          containers:
          - name: app
            image: export
            command:
            - sh
            - -c
            - |
              export all
              report
