apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  labels:
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
  name: tenure-label-pod
rules:
- apiGroups:
  - ''
  resources:
  - pods
  verbs:
  - patch
- apiGroups:
  - tenure.dev
  resources:
  - ownpod
  verbs:
  - label
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Delete=false
    helm.sh/resource-policy: Keep
  labels:
    app.kubernetes.io/part-of: tenure
  name: tenure-lease
rules:
- apiGroups:
  - coordination.k8s.io
  resources:
  - leases
  verbs:
  - get
  - create
  - update
  - watch
- apiGroups:
  - tenure.dev
  resources:
  - tenures
  - tenures/status
  verbs:
  - get
  - create
  - patch
- apiGroups:
  - events.k8s.io
  resources:
  - events
  verbs:
  - create
  - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  labels:
    app.kubernetes.io/component: monitor
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
  name: tenure-monitor:tenure-system
rules:
- apiGroups:
  - coordination.k8s.io
  resources:
  - leases
  verbs:
  - list
- apiGroups:
  - batch
  resources:
  - cronjobs
  - jobs
  verbs:
  - list
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  labels:
    app.kubernetes.io/component: monitor
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
  name: tenure-monitor:tenure-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: tenure-monitor:tenure-system
subjects:
- kind: ServiceAccount
  name: tenure-monitor
  namespace: tenure-system
---
apiVersion: v1
data:
  tenure.json: |-
    {
     "uid": "tenure",
     "title": "Tenure",
     "tags": [
      "tenure"
     ],
     "timezone": "browser",
     "schemaVersion": 39,
     "refresh": "1m",
     "time": {
      "from": "now-24h",
      "to": "now"
     },
     "templating": {
      "list": [
       {
        "name": "datasource",
        "type": "datasource",
        "query": "prometheus"
       },
       {
        "name": "namespace",
        "type": "query",
        "datasource": {
         "type": "prometheus",
         "uid": "${datasource}"
        },
        "query": {
         "query": "query_result(group by (namespace) ({__name__=~\"tenure_lease_held|tenure_group_member\"}) or group by (namespace) (label_replace(tenure_job_state{source=\"tenure-monitor\"}, \"namespace\", \"$1\", \"exported_namespace\", \"(.*)\")))",
         "refId": "namespace"
        },
        "includeAll": true,
        "multi": true,
        "allValue": ".*",
        "current": {
         "text": "All",
         "value": "$__all"
        },
        "refresh": 2,
        "regex": "/namespace=\"([^\"]+)\"/"
       },
       {
        "name": "lease",
        "type": "query",
        "datasource": {
         "type": "prometheus",
         "uid": "${datasource}"
        },
        "query": {
         "query": "label_values(tenure_lease_held{namespace=~\"$namespace\"}, lease)",
         "refId": "lease"
        },
        "includeAll": true,
        "multi": true,
        "allValue": ".*",
        "current": {
         "text": "All",
         "value": "$__all"
        },
        "refresh": 2
       },
       {
        "name": "group",
        "type": "query",
        "datasource": {
         "type": "prometheus",
         "uid": "${datasource}"
        },
        "query": {
         "query": "label_values(tenure_group_member{namespace=~\"$namespace\"}, group)",
         "refId": "group"
        },
        "includeAll": true,
        "multi": true,
        "allValue": ".*",
        "current": {
         "text": "All",
         "value": "$__all"
        },
        "refresh": 2
       }
      ]
     },
     "panels": [
      {
       "id": 9,
       "type": "table",
       "title": "Has each job done its work?",
       "description": "The table of `tenure runs -A`, which also shows the causes. It comes from the monitor.",
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "gridPos": {
        "h": 10,
        "w": 24,
        "x": 0,
        "y": 0
       },
       "fieldConfig": {
        "defaults": {
         "noValue": "-"
        },
        "overrides": [
         {
          "matcher": {
           "id": "byName",
           "options": "PROBLEM"
          },
          "properties": [
           {
            "id": "mappings",
            "value": [
             {
              "type": "value",
              "options": {
               "true": {
                "text": "yes",
                "color": "red"
               },
               "false": {
                "text": "no",
                "color": "text"
               }
              }
             }
            ]
           },
           {
            "id": "custom.cellOptions",
            "value": {
             "type": "color-text"
            }
           }
          ]
         },
         {
          "matcher": {
           "id": "byName",
           "options": "LAST SUCCESS"
          },
          "properties": [
           {
            "id": "unit",
            "value": "dateTimeFromNow"
           }
          ]
         },
         {
          "matcher": {
           "id": "byName",
           "options": "NEXT"
          },
          "properties": [
           {
            "id": "unit",
            "value": "dateTimeFromNow"
           }
          ]
         }
        ]
       },
       "options": {
        "sortBy": [
         {
          "displayName": "PROBLEM",
          "desc": true
         }
        ]
       },
       "targets": [
        {
         "refId": "A",
         "expr": "max by (exported_namespace, kind, name, state, problem) (tenure_job_state{source=\"tenure-monitor\",exported_namespace=~\"$namespace\"} and on (job, instance) topk by (job) (1, tenure_monitor_last_read_timestamp_seconds{source=\"tenure-monitor\"} and time() - timestamp(tenure_monitor_last_read_timestamp_seconds{source=\"tenure-monitor\"}) < 120))",
         "format": "table",
         "instant": true
        },
        {
         "refId": "B",
         "expr": "1000 * max by (exported_namespace, kind, name) (tenure_job_last_success_timestamp_seconds{source=\"tenure-monitor\",exported_namespace=~\"$namespace\"} and on (job, instance) topk by (job) (1, tenure_monitor_last_read_timestamp_seconds{source=\"tenure-monitor\"} and time() - timestamp(tenure_monitor_last_read_timestamp_seconds{source=\"tenure-monitor\"}) < 120))",
         "format": "table",
         "instant": true
        },
        {
         "refId": "C",
         "expr": "1000 * max by (exported_namespace, kind, name) (tenure_job_next_firing_timestamp_seconds{source=\"tenure-monitor\",exported_namespace=~\"$namespace\"} and on (job, instance) topk by (job) (1, tenure_monitor_last_read_timestamp_seconds{source=\"tenure-monitor\"} and time() - timestamp(tenure_monitor_last_read_timestamp_seconds{source=\"tenure-monitor\"}) < 120))",
         "format": "table",
         "instant": true
        }
       ],
       "transformations": [
        {
         "id": "merge",
         "options": {}
        },
        {
         "id": "organize",
         "options": {
          "excludeByName": {
           "Time": true,
           "kind": true,
           "Value #A": true
          },
          "indexByName": {
           "exported_namespace": 0,
           "name": 1,
           "state": 2,
           "problem": 3,
           "Value #B": 4,
           "Value #C": 5
          },
          "renameByName": {
           "exported_namespace": "NAMESPACE",
           "name": "JOB",
           "state": "STATE",
           "problem": "PROBLEM",
           "Value #B": "LAST SUCCESS",
           "Value #C": "NEXT"
          }
         }
        }
       ]
      },
      {
       "id": 10,
       "type": "timeseries",
       "title": "How long does each scheduled job take?",
       "description": "The duration of its last attempt that succeeded or failed.",
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "gridPos": {
        "h": 8,
        "w": 12,
        "x": 0,
        "y": 10
       },
       "fieldConfig": {
        "defaults": {
         "unit": "s",
         "min": 0,
         "custom": {
          "axisLabel": "last attempt",
          "lineInterpolation": "stepAfter"
         }
        },
        "overrides": []
       },
       "targets": [
        {
         "refId": "A",
         "expr": "max by (namespace, group, key) (tenure_job_last_duration_seconds{namespace=~\"$namespace\",group=~\"$group\"} and time() - timestamp(tenure_job_last_duration_seconds) < 120)",
         "legendFormat": "{{namespace}}/{{group}}/{{key}}"
        }
       ]
      },
      {
       "id": 1,
       "type": "timeseries",
       "title": "Did a scheduled job fail?",
       "description": "Attempts that failed or were interrupted in the hour before. `tenure runs -A` names the jobs and their errors.",
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "gridPos": {
        "h": 8,
        "w": 12,
        "x": 12,
        "y": 10
       },
       "fieldConfig": {
        "defaults": {
         "unit": "short",
         "min": 0,
         "decimals": 0,
         "custom": {
          "axisLabel": "attempts in the last hour",
          "axisSoftMax": 2,
          "lineInterpolation": "stepAfter"
         }
        },
        "overrides": []
       },
       "targets": [
        {
         "refId": "A",
         "expr": "round(sum by (namespace, group) ((max_over_time(tenure_job_attempts_failed_total{namespace=~\"$namespace\",group=~\"$group\"}[1h]) unless last_over_time(tenure_job_attempts_failed_total{namespace=~\"$namespace\",group=~\"$group\"}[1h] offset 1h)) or increase(tenure_job_attempts_failed_total{namespace=~\"$namespace\",group=~\"$group\"}[1h])))",
         "legendFormat": "{{namespace}}/{{group}}"
        },
        {
         "refId": "B",
         "expr": "round(sum by (namespace, group) ((max_over_time(tenure_job_attempts_interrupted_total{namespace=~\"$namespace\",group=~\"$group\"}[1h]) unless last_over_time(tenure_job_attempts_interrupted_total{namespace=~\"$namespace\",group=~\"$group\"}[1h] offset 1h)) or increase(tenure_job_attempts_interrupted_total{namespace=~\"$namespace\",group=~\"$group\"}[1h]))) > 0",
         "legendFormat": "{{namespace}}/{{group}} interrupted"
        }
       ]
      },
      {
       "id": 2,
       "type": "timeseries",
       "title": "Was a firing missed?",
       "description": "Firings that no pod began in time. While a group has no pod, nothing counts them, but `tenure runs -A` shows the job as overdue.",
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "gridPos": {
        "h": 8,
        "w": 12,
        "x": 0,
        "y": 18
       },
       "fieldConfig": {
        "defaults": {
         "unit": "short",
         "min": 0,
         "decimals": 0,
         "custom": {
          "axisLabel": "firings in the last hour",
          "axisSoftMax": 2,
          "lineInterpolation": "stepAfter"
         }
        },
        "overrides": []
       },
       "targets": [
        {
         "refId": "A",
         "expr": "round(sum by (namespace, group) ((max_over_time(tenure_job_firings_missed_total{namespace=~\"$namespace\",group=~\"$group\"}[1h]) unless last_over_time(tenure_job_firings_missed_total{namespace=~\"$namespace\",group=~\"$group\"}[1h] offset 1h)) or increase(tenure_job_firings_missed_total{namespace=~\"$namespace\",group=~\"$group\"}[1h])))",
         "legendFormat": "{{namespace}}/{{group}}"
        }
       ]
      },
      {
       "id": 3,
       "type": "timeseries",
       "title": "Does each lease have a holder?",
       "description": "1 is normal. A paused lease and an unused slot have none. `tenure list -A` names the holders.",
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "gridPos": {
        "h": 8,
        "w": 12,
        "x": 12,
        "y": 18
       },
       "fieldConfig": {
        "defaults": {
         "unit": "short",
         "min": 0,
         "decimals": 0,
         "custom": {
          "axisLabel": "1: held",
          "axisSoftMax": 1,
          "lineInterpolation": "stepAfter"
         }
        },
        "overrides": []
       },
       "targets": [
        {
         "refId": "A",
         "expr": "max by (namespace, lease) (tenure_lease_held{namespace=~\"$namespace\",lease=~\"$lease\"} and time() - timestamp(tenure_lease_held) < 120)",
         "legendFormat": "{{namespace}}/{{lease}}"
        }
       ]
      },
      {
       "id": 4,
       "type": "timeseries",
       "title": "Was a lease, lock or shard lost?",
       "description": "Each loss interrupts work. A pod that loses its membership of a group loses all its locks and shards. The sidecar's log has the reason.",
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "gridPos": {
        "h": 8,
        "w": 12,
        "x": 0,
        "y": 26
       },
       "fieldConfig": {
        "defaults": {
         "unit": "short",
         "min": 0,
         "decimals": 0,
         "custom": {
          "axisLabel": "losses in the last hour",
          "axisSoftMax": 2,
          "lineInterpolation": "stepAfter"
         }
        },
        "overrides": []
       },
       "targets": [
        {
         "refId": "A",
         "expr": "round(sum by (namespace, lease) ((max_over_time(tenure_authority_lost_total{namespace=~\"$namespace\",lease=~\"$lease\",reason!~\"released|wanted\"}[1h]) unless last_over_time(tenure_authority_lost_total{namespace=~\"$namespace\",lease=~\"$lease\",reason!~\"released|wanted\"}[1h] offset 1h)) or increase(tenure_authority_lost_total{namespace=~\"$namespace\",lease=~\"$lease\",reason!~\"released|wanted\"}[1h])))",
         "legendFormat": "lease {{namespace}}/{{lease}}"
        },
        {
         "refId": "B",
         "expr": "round(sum by (namespace, group) ((max_over_time(tenure_grants_lost_total{namespace=~\"$namespace\",group=~\"$group\"}[1h]) unless last_over_time(tenure_grants_lost_total{namespace=~\"$namespace\",group=~\"$group\"}[1h] offset 1h)) or increase(tenure_grants_lost_total{namespace=~\"$namespace\",group=~\"$group\"}[1h])))",
         "legendFormat": "group {{namespace}}/{{group}}"
        },
        {
         "refId": "C",
         "expr": "sum by (namespace, group) (resets(tenure_group_member{namespace=~\"$namespace\",group=~\"$group\"}[1h])) > 0",
         "legendFormat": "membership of {{namespace}}/{{group}}"
        }
       ]
      },
      {
       "id": 5,
       "type": "timeseries",
       "title": "Is a shard's work left undone?",
       "description": "Shards that have no holder, or that keep failing. `tenure locks -A` names them.",
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "gridPos": {
        "h": 8,
        "w": 12,
        "x": 12,
        "y": 26
       },
       "fieldConfig": {
        "defaults": {
         "unit": "short",
         "min": 0,
         "decimals": 0,
         "custom": {
          "axisLabel": "shards",
          "axisSoftMax": 2,
          "lineInterpolation": "stepAfter"
         }
        },
        "overrides": []
       },
       "targets": [
        {
         "refId": "A",
         "expr": "max by (namespace, group) (tenure_shards_free{namespace=~\"$namespace\",group=~\"$group\"} and time() - timestamp(tenure_shards_free) < 120) + sum by (namespace, group) (tenure_shards_failing{namespace=~\"$namespace\",group=~\"$group\"} and time() - timestamp(tenure_shards_failing) < 120)",
         "legendFormat": "{{namespace}}/{{group}}"
        }
       ]
      },
      {
       "id": 6,
       "type": "timeseries",
       "title": "How long do callers wait for a lock?",
       "description": "The longest current wait. `tenure locks -A` names the holder.",
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "gridPos": {
        "h": 8,
        "w": 12,
        "x": 0,
        "y": 34
       },
       "fieldConfig": {
        "defaults": {
         "unit": "s",
         "min": 0
        },
        "overrides": []
       },
       "targets": [
        {
         "refId": "A",
         "expr": "max by (namespace, group) (tenure_locks_longest_wait_seconds{namespace=~\"$namespace\",group=~\"$group\"} and time() - timestamp(tenure_locks_longest_wait_seconds) < 120)",
         "legendFormat": "{{namespace}}/{{group}}"
        }
       ]
      },
      {
       "id": 7,
       "type": "timeseries",
       "title": "Is the API server slow?",
       "description": "The 99th percentile of the time that a lease's renewal takes.",
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "gridPos": {
        "h": 8,
        "w": 12,
        "x": 12,
        "y": 34
       },
       "fieldConfig": {
        "defaults": {
         "unit": "s",
         "min": 0
        },
        "overrides": []
       },
       "targets": [
        {
         "refId": "A",
         "expr": "histogram_quantile(0.99, sum by (namespace, lease, le) (rate(tenure_renew_duration_seconds_bucket{namespace=~\"$namespace\",lease=~\"$lease\"}[$__rate_interval])))",
         "legendFormat": "{{namespace}}/{{lease}}"
        }
       ]
      },
      {
       "id": 8,
       "type": "timeseries",
       "title": "How old is each job's last success?",
       "description": "For each lease and key with recorded runs. It comes from the monitor.",
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "gridPos": {
        "h": 8,
        "w": 24,
        "x": 0,
        "y": 42
       },
       "fieldConfig": {
        "defaults": {
         "unit": "s",
         "min": 0
        },
        "overrides": []
       },
       "targets": [
        {
         "refId": "A",
         "expr": "time() - max by (exported_namespace, name, key) (tenure_run_last_success_timestamp_seconds{source=\"tenure-monitor\",exported_namespace=~\"$namespace\"})",
         "legendFormat": "{{exported_namespace}}/{{name}} {{key}}"
        }
       ]
      }
     ]
    }
kind: ConfigMap
metadata:
  labels:
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/version: X.Y.Z
    grafana_dashboard: '1'
    helm.sh/chart: tenure-X.Y.Z
  name: tenure-dashboard
  namespace: tenure-system
---
apiVersion: apps/v1
kind: Deployment
metadata:
  labels:
    app.kubernetes.io/component: monitor
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
  name: tenure-monitor
  namespace: tenure-system
spec:
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: monitor
      app.kubernetes.io/instance: tenure
      app.kubernetes.io/name: tenure
  template:
    metadata:
      labels:
        app.kubernetes.io/component: monitor
        app.kubernetes.io/instance: tenure
        app.kubernetes.io/managed-by: Helm
        app.kubernetes.io/name: tenure
        app.kubernetes.io/version: X.Y.Z
        helm.sh/chart: tenure-X.Y.Z
    spec:
      containers:
      - args:
        - monitor
        - --listen=:7423
        - --show-key=shop/orders/digest
        image: registry.example.com/tenure@sha256:0000000000000000000000000000000000000000000000000000000000000000
        imagePullPolicy: IfNotPresent
        name: monitor
        ports:
        - containerPort: 7423
          name: metrics
        readinessProbe:
          httpGet:
            path: /readyz
            port: metrics
        resources:
          limits:
            memory: 256Mi
          requests:
            cpu: 10m
            memory: 32Mi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
          runAsGroup: 65532
          runAsNonRoot: true
          runAsUser: 65532
          seccompProfile:
            type: RuntimeDefault
      imagePullSecrets:
      - name: registry-login
      nodeSelector:
        kubernetes.io/os: linux
      serviceAccountName: tenure-monitor
---
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: FlowSchema
metadata:
  labels:
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
  name: tenure-leases
spec:
  distinguisherMethod:
    type: ByUser
  matchingPrecedence: 500
  priorityLevelConfiguration:
    name: tenure-leases
  rules:
  - resourceRules:
    - apiGroups:
      - coordination.k8s.io
      namespaces:
      - '*'
      resources:
      - leases
      verbs:
      - get
      - create
      - update
      - delete
    subjects:
    - group:
        name: system:serviceaccounts
      kind: Group
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
  name: tenure-inject
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: '[''tenure.dev/lease'', ''tenure.dev/group''].exists(k, k in object.metadata.?annotations.orValue({}))'
    name: asked
  - expression: object.spec.?os.name.orValue('') != 'windows'
    name: linux
  matchConstraints:
    resourceRules:
    - apiGroups:
      - ''
      apiVersions:
      - v1
      operations:
      - CREATE
      resources:
      - pods
  mutations:
  - jsonPatch:
      expression: |-
        !variables.withholdsToken ? [] : [JSONPatch{op: "add", path: "/spec/automountServiceAccountToken", value: false}] +
          (object.spec.?volumes.orValue([]).transformList(i, v, v.name.startsWith('kube-api-access-'), i).transformList(removed, at, '/spec/volumes/' + string(at - removed)) +
          object.spec.containers.transformList(index, c, c.?volumeMounts.orValue([]).transformList(i, m, m.name.startsWith('kube-api-access-'), i).transformList(removed, at,
            '/spec/containers/' + string(index) + '/volumeMounts/' + string(at - removed)).join(' ')).join(' ').findAll(r'\S+') +
          variables.init.transformList(index, c, c.?volumeMounts.orValue([]).transformList(i, m, m.name.startsWith('kube-api-access-'), i).transformList(removed, at,
            '/spec/initContainers/' + string(index) + '/volumeMounts/' + string(at - removed)).join(' ')).join(' ').findAll(r'\S+')).map(path, JSONPatch{op: "remove", path: path})
    patchType: JSONPatch
  - jsonPatch:
      expression: |-
        variables.defaulted.map(k,
          JSONPatch{op: "add", path: "/metadata/annotations/" + jsonpatch.escapeKey(k), value: variables.main}) +
        (variables.guessed ? [JSONPatch{op: "add", path: "/metadata/annotations/inject.tenure.dev~1guessed-container", value: variables.main}] : []) +
        [variables.notes[?"cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes"].orValue('')].map(own, JSONPatch{op: "add", path: "/metadata/annotations/" + jsonpatch.escapeKey("cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes"),
          value: ((own == '' ? [] : [string(own)]) + ["tenure-status","tenure-control","tenure-bin","tenure-probe"].filter(item, !(item in own.split(',')))).join(',')}) +
        (variables.sidecarAt.size() > 0 ? [] :
          (has(object.spec.imagePullSecrets) ? [] : [JSONPatch{op: "add", path: "/spec/imagePullSecrets", value: []}]) +
          [dyn({"name": dyn("registry-login")})].filter(s, !object.spec.?imagePullSecrets.orValue([]).exists(own, own.name == s.name)).map(s,
            JSONPatch{op: "add", path: "/spec/imagePullSecrets/-", value: s})) +
        (has(object.spec.volumes) ? [] : [JSONPatch{op: "add", path: "/spec/volumes", value: []}]) +
        (variables.volumes + (variables.probed.size() > 0 ? [dyn({"emptyDir": dyn({}), "name": dyn("tenure-probe")})] : [])).filter(v,
          !object.spec.?volumes.orValue([]).exists(own, own.name == v.name)).map(v, JSONPatch{op: "add", path: "/spec/volumes/-", value: v}) +
        object.spec.?schedulingGates.orValue([]).transformList(i, g, g.name == 'tenure.dev/inject',
          JSONPatch{op: "remove", path: "/spec/schedulingGates/" + string(i)})
    patchType: JSONPatch
  - jsonPatch:
      expression: |-
        variables.targets.filter(t, !has(t.container.env)).map(t, JSONPatch{op: "add", path: t.path + "/env", value: []}) +
        variables.targets.filter(t, !has(t.container.volumeMounts)).map(t, JSONPatch{op: "add", path: t.path + "/volumeMounts", value: []}) +
        variables.targets.filter(t, true && !t.container.?env.orValue([]).exists(e, e.name == "TENURE_SOCKET")).map(t,
          JSONPatch{op: "add", path: t.path + (t.container.?env.orValue([]).exists(e, e.?value.orValue('').contains('$(TENURE_SOCKET)')) ? "/env/0" : "/env/-"),
            value: {"name": dyn("TENURE_SOCKET"), "value": dyn("/run/tenure/tenure.sock")}}) +
        variables.targets.filter(t, t.container.name in variables.controllers && !t.container.?env.orValue([]).exists(e, e.name == "TENURE_SIGNAL_SCOPE")).map(t,
          JSONPatch{op: "add", path: t.path + (t.container.?env.orValue([]).exists(e, e.?value.orValue('').contains('$(TENURE_SIGNAL_SCOPE)')) ? "/env/0" : "/env/-"),
            value: {"name": dyn("TENURE_SIGNAL_SCOPE"), "value": dyn("command")}}) +
        variables.targets.filter(t, variables.job && t.container.name in variables.controllers && !t.container.?env.orValue([]).exists(e, e.name == "JOB_UID")).map(t,
          JSONPatch{op: "add", path: t.path + (t.container.?env.orValue([]).exists(e, e.?value.orValue('').contains('$(JOB_UID)')) ? "/env/0" : "/env/-"),
            value: {"name": dyn("JOB_UID"), "valueFrom": dyn({"fieldRef": dyn({"fieldPath": dyn("metadata.labels['batch.kubernetes.io/controller-uid']")})})}}) +
        variables.targets.filter(t, variables.job && t.container.name in variables.wrapped && !t.container.?env.orValue([]).exists(e, e.name == "JOB_NAME")).map(t,
          JSONPatch{op: "add", path: t.path + (t.container.?env.orValue([]).exists(e, e.?value.orValue('').contains('$(JOB_NAME)')) ? "/env/0" : "/env/-"),
            value: {"name": dyn("JOB_NAME"), "valueFrom": dyn({"fieldRef": dyn({"fieldPath": dyn("metadata.labels['batch.kubernetes.io/job-name']")})})}}) +
        variables.targets.filter(t, t.container.name in variables.probed && !t.container.?env.orValue([]).exists(e, e.name == "TENURE_POD_IP")).map(t,
          JSONPatch{op: "add", path: t.path + (t.container.?env.orValue([]).exists(e, e.?value.orValue('').contains('$(TENURE_POD_IP)')) ? "/env/0" : "/env/-"),
            value: {"name": dyn("TENURE_POD_IP"), "valueFrom": dyn({"fieldRef": dyn({"fieldPath": dyn("status.podIP")})})}}) +
        variables.targets.filter(t, t.container.name in variables.onTrial && !t.container.?env.orValue([]).exists(e, e.name == "TENURE_TRIAL_GRACE_SECONDS")).map(t,
          JSONPatch{op: "add", path: t.path + (t.container.?env.orValue([]).exists(e, e.?value.orValue('').contains('$(TENURE_TRIAL_GRACE_SECONDS)')) ? "/env/0" : "/env/-"),
            value: {"name": dyn("TENURE_TRIAL_GRACE_SECONDS"), "value": dyn(string(variables.grace))}}) +
        variables.targets.filter(t, t.container.name in variables.delays && !t.container.?env.orValue([]).exists(e, e.name == "TENURE_TRIAL_START_SECONDS")).map(t,
          JSONPatch{op: "add", path: t.path + (t.container.?env.orValue([]).exists(e, e.?value.orValue('').contains('$(TENURE_TRIAL_START_SECONDS)')) ? "/env/0" : "/env/-"),
            value: {"name": dyn("TENURE_TRIAL_START_SECONDS"), "value": dyn(variables.delays[t.container.name])}}) +
        variables.targets.filter(t, t.container.name in variables.checks && !t.container.?env.orValue([]).exists(e, e.name == "TENURE_TRIAL_CHECKS")).map(t,
          JSONPatch{op: "add", path: t.path + (t.container.?env.orValue([]).exists(e, e.?value.orValue('').contains('$(TENURE_TRIAL_CHECKS)')) ? "/env/0" : "/env/-"),
            value: {"name": dyn("TENURE_TRIAL_CHECKS"), "value": dyn(variables.checks[t.container.name])}}) +
        variables.targets.filter(t, t.container.name in variables.hooks && !t.container.?env.orValue([]).exists(e, e.name == "TENURE_TRIAL_PRE_STOP")).map(t,
          JSONPatch{op: "add", path: t.path + (t.container.?env.orValue([]).exists(e, e.?value.orValue('').contains('$(TENURE_TRIAL_PRE_STOP)')) ? "/env/0" : "/env/-"),
            value: {"name": dyn("TENURE_TRIAL_PRE_STOP"), "value": dyn(variables.hooks[t.container.name])}}) +
        variables.targets.filter(t, t.container.name in variables.withoutReadiness && !t.container.?env.orValue([]).exists(e, e.name == "TENURE_REQUIRE_EXECUTABLE")).map(t,
          JSONPatch{op: "add", path: t.path + (t.container.?env.orValue([]).exists(e, e.?value.orValue('').contains('$(TENURE_REQUIRE_EXECUTABLE)')) ? "/env/0" : "/env/-"),
            value: {"name": dyn("TENURE_REQUIRE_EXECUTABLE"), "value": dyn("true")}}) +
        variables.targets.filter(t, true && !t.container.?volumeMounts.orValue([]).exists(m, m.name == "tenure-status" && m.mountPath == "/run/tenure")).map(t,
          JSONPatch{op: "add", path: t.path + "/volumeMounts/-", value: {"mountPath": dyn("/run/tenure"), "name": dyn("tenure-status"), "readOnly": dyn(true)}}) +
        variables.targets.filter(t, t.container.name in variables.coverRun && true && !t.container.?volumeMounts.orValue([]).exists(m, m.mountPath == "/var/run/tenure")).map(t,
          JSONPatch{op: "add", path: t.path + "/volumeMounts/-", value: {"mountPath": dyn("/var/run/tenure"), "name": dyn("tenure-status"), "readOnly": dyn(true)}}) +
        variables.targets.filter(t, t.container.name in variables.controllers && !t.container.?volumeMounts.orValue([]).exists(m, m.name == "tenure-bin" && m.mountPath == "/tenure")).map(t,
          JSONPatch{op: "add", path: t.path + "/volumeMounts/-", value: {"mountPath": dyn("/tenure"), "name": dyn("tenure-bin"), "readOnly": dyn(true)}}) +
        variables.targets.filter(t, t.container.name in variables.controllers && !t.container.?volumeMounts.orValue([]).exists(m, m.name == "tenure-control" && m.mountPath == "/run/tenure-control")).map(t,
          JSONPatch{op: "add", path: t.path + "/volumeMounts/-", value: {"mountPath": dyn("/run/tenure-control"), "name": dyn("tenure-control"), "readOnly": dyn(true)}}) +
        variables.targets.filter(t, t.container.name in variables.coverRun && t.container.name in variables.controllers && !t.container.?volumeMounts.orValue([]).exists(m, m.mountPath == "/var/run/tenure-control")).map(t,
          JSONPatch{op: "add", path: t.path + "/volumeMounts/-", value: {"mountPath": dyn("/var/run/tenure-control"), "name": dyn("tenure-control"), "readOnly": dyn(true)}}) +
        variables.targets.filter(t, t.container.name in variables.tokenless && !t.container.?volumeMounts.orValue([]).exists(m, m.name == "tenure-token" && m.mountPath == "/var/run/secrets/kubernetes.io/serviceaccount")).map(t,
          JSONPatch{op: "add", path: t.path + "/volumeMounts/-", value: {"mountPath": dyn("/var/run/secrets/kubernetes.io/serviceaccount"), "name": dyn("tenure-token"), "readOnly": dyn(true)}}) +
        variables.targets.filter(t, t.container.name in variables.probed && !t.container.?volumeMounts.orValue([]).exists(m, m.name == "tenure-probe" && m.mountPath == "/run/tenure-probe")).map(t,
          JSONPatch{op: "add", path: t.path + "/volumeMounts/-", value: {"mountPath": dyn("/run/tenure-probe"), "name": dyn("tenure-probe")}}) +
        variables.targets.filter(t, t.container.name in variables.coverRun && t.container.name in variables.probed && !t.container.?volumeMounts.orValue([]).exists(m, m.mountPath == "/var/run/tenure-probe")).map(t,
          JSONPatch{op: "add", path: t.path + "/volumeMounts/-", value: {"mountPath": dyn("/var/run/tenure-probe"), "name": dyn("tenure-probe")}})
    patchType: JSONPatch
  - jsonPatch:
      expression: |-
        variables.targets.filter(t, t.container.name in variables.wrapped).map(t, [t.container].map(c,
          JSONPatch{op: "add", path: t.path + "/command", value: ["/tenure/tenure", "exec"] +
            (variables.lease.contains(',') && !variables.notes[?('tenure.dev/exec-flags.' + c.name)].orValue(variables.notes[?'tenure.dev/exec-flags'].orValue('')).findAll(r'\S+').join(' ').matches(r'(^|\s)(--lease([=\s]|$)|-l)|(^| )--(lock|shards)[= ]') ? ['--lease', string(variables.lease)] : []) +
            (c.name in variables.probed ? ['--probe-state=/run/tenure-probe/' + c.name] : []) +
            variables.notes[?('tenure.dev/exec-flags.' + c.name)].orValue(variables.notes[?'tenure.dev/exec-flags'].orValue('')).findAll(r'\S+') +
            ["schedule","time-zone","start-deadline","retries","resumes","retry-pause","max-runtime","overdue-after"].filter(k, ('tenure.dev/' + k) in variables.notes || ('tenure.dev/' + k + '.' + c.name) in variables.notes).map(k, '--' + k + '=' + string(variables.notes[?('tenure.dev/' + k + '.' + c.name)].orValue(variables.notes[?('tenure.dev/' + k)].orValue('')))) +
            ["--"] + c.?command.orValue(variables.notes[?('tenure.dev/command.' + c.name)].orValue(variables.notes[?'tenure.dev/command'].orValue('')).findAll(r'\S+'))})[0]) +
        variables.targets.filter(t, t.container.name in variables.probed &&
            (has(t.container.livenessProbe) || has(t.container.startupProbe))).map(t, [t.container].map(c,
          JSONPatch{op: "add", path: t.path + "/livenessProbe", value: {
            "exec": dyn({"command": ["/tenure/tenure", "probe", "--state=/run/tenure-probe/" + c.name, "--for=liveness"] +
              (!has(c.startupProbe) ? [] : [c.startupProbe].map(p,
                ['delay=' + string(p.?initialDelaySeconds.orValue(0)), 'period=' + string(p.?periodSeconds.orValue(10)),
                 'timeout=' + string(p.?timeoutSeconds.orValue(1)), 'failures=' + string(p.?failureThreshold.orValue(3))] +
                (p.?exec.command.orValue([]).map(w, 'exec=' + w) +
                (has(p.httpGet) ? [p.httpGet.?scheme.orValue('HTTP').lowerAscii() + '=' + p.httpGet.?path.orValue('/')] : []) +
                (has(p.tcpSocket) ? ['tcp='] : []) +
                (has(p.grpc) ? ['grpc=' + [p.grpc.?service.orValue('')].map(s, s == null ? '' : s)[0]] : []) +
                [p.?httpGet.port, p.?tcpSocket.port, p.?grpc.port].filter(port, port.hasValue()).map(port,
                  'port=' + string(type(port.value()) == string ? c.ports.filter(own, own.?name == port)[0].containerPort : port.value())) +
                [p.?httpGet.host, p.?tcpSocket.host].filter(host, host.orValue('') != '').map(host, 'host=' + host.value()) +
                p.?httpGet.httpHeaders.orValue([]).map(h, 'header=' + h.name + ':' + h.value)).map(w, has(p.exec) ? w : w.replace('$', '$$'))
              )[0].map(w, '--startup=' + w)) +
              (!has(c.livenessProbe) ? [] : [c.livenessProbe].map(p,
                ['delay=' + string(p.?initialDelaySeconds.orValue(0)), 'period=' + string(p.?periodSeconds.orValue(10)),
                 'timeout=' + string(p.?timeoutSeconds.orValue(1)), 'failures=' + string(p.?failureThreshold.orValue(3))] +
                (p.?exec.command.orValue([]).map(w, 'exec=' + w) +
                (has(p.httpGet) ? [p.httpGet.?scheme.orValue('HTTP').lowerAscii() + '=' + p.httpGet.?path.orValue('/')] : []) +
                (has(p.tcpSocket) ? ['tcp='] : []) +
                (has(p.grpc) ? ['grpc=' + [p.grpc.?service.orValue('')].map(s, s == null ? '' : s)[0]] : []) +
                [p.?httpGet.port, p.?tcpSocket.port, p.?grpc.port].filter(port, port.hasValue()).map(port,
                  'port=' + string(type(port.value()) == string ? c.ports.filter(own, own.?name == port)[0].containerPort : port.value())) +
                [p.?httpGet.host, p.?tcpSocket.host].filter(host, host.orValue('') != '').map(host, 'host=' + host.value()) +
                p.?httpGet.httpHeaders.orValue([]).map(h, 'header=' + h.name + ':' + h.value)).map(w, has(p.exec) ? w : w.replace('$', '$$'))
              )[0].map(w, '--liveness=' + w))}),
            "timeoutSeconds": dyn(!has(c.startupProbe) && !has(c.livenessProbe) ? 5 : 1 + (has(c.startupProbe) ? c.startupProbe.?timeoutSeconds.orValue(1) : 0) + (has(c.livenessProbe) ? c.livenessProbe.?timeoutSeconds.orValue(1) : 0)),
            "periodSeconds": dyn(c.?livenessProbe.periodSeconds.orValue(10)),
            "successThreshold": dyn(c.?livenessProbe.successThreshold.orValue(1)),
            ?"terminationGracePeriodSeconds": (has(c.livenessProbe) ? c.livenessProbe : c.startupProbe).?terminationGracePeriodSeconds,
            "failureThreshold": dyn(has(c.livenessProbe) ? c.livenessProbe.?failureThreshold.orValue(3) : 1)
          }})[0]) +
        variables.targets.filter(t, t.container.name in variables.probed && variables.readyStandby &&
            (t.container.name in variables.onTrial || has(t.container.readinessProbe) || has(t.container.startupProbe))).map(t, [t.container].map(c,
          JSONPatch{op: "add", path: t.path + "/readinessProbe", value: {
            "exec": dyn({"command": ["/tenure/tenure", "probe", "--state=/run/tenure-probe/" + c.name, "--for=readiness"] +
              (!has(c.startupProbe) ? [] : [c.startupProbe].map(p,
                ['delay=' + string(p.?initialDelaySeconds.orValue(0)), 'period=' + string(p.?periodSeconds.orValue(10)),
                 'timeout=' + string(p.?timeoutSeconds.orValue(1)), 'failures=' + string(p.?failureThreshold.orValue(3))] +
                (p.?exec.command.orValue([]).map(w, 'exec=' + w) +
                (has(p.httpGet) ? [p.httpGet.?scheme.orValue('HTTP').lowerAscii() + '=' + p.httpGet.?path.orValue('/')] : []) +
                (has(p.tcpSocket) ? ['tcp='] : []) +
                (has(p.grpc) ? ['grpc=' + [p.grpc.?service.orValue('')].map(s, s == null ? '' : s)[0]] : []) +
                [p.?httpGet.port, p.?tcpSocket.port, p.?grpc.port].filter(port, port.hasValue()).map(port,
                  'port=' + string(type(port.value()) == string ? c.ports.filter(own, own.?name == port)[0].containerPort : port.value())) +
                [p.?httpGet.host, p.?tcpSocket.host].filter(host, host.orValue('') != '').map(host, 'host=' + host.value()) +
                p.?httpGet.httpHeaders.orValue([]).map(h, 'header=' + h.name + ':' + h.value)).map(w, has(p.exec) ? w : w.replace('$', '$$'))
              )[0].map(w, '--startup=' + w)) +
              (!has(c.readinessProbe) ? [] : [c.readinessProbe].map(p,
                ['delay=' + string(p.?initialDelaySeconds.orValue(0)), 'period=' + string(p.?periodSeconds.orValue(10)),
                 'timeout=' + string(p.?timeoutSeconds.orValue(1)), 'failures=' + string(p.?failureThreshold.orValue(3))] +
                (p.?exec.command.orValue([]).map(w, 'exec=' + w) +
                (has(p.httpGet) ? [p.httpGet.?scheme.orValue('HTTP').lowerAscii() + '=' + p.httpGet.?path.orValue('/')] : []) +
                (has(p.tcpSocket) ? ['tcp='] : []) +
                (has(p.grpc) ? ['grpc=' + [p.grpc.?service.orValue('')].map(s, s == null ? '' : s)[0]] : []) +
                [p.?httpGet.port, p.?tcpSocket.port, p.?grpc.port].filter(port, port.hasValue()).map(port,
                  'port=' + string(type(port.value()) == string ? c.ports.filter(own, own.?name == port)[0].containerPort : port.value())) +
                [p.?httpGet.host, p.?tcpSocket.host].filter(host, host.orValue('') != '').map(host, 'host=' + host.value()) +
                p.?httpGet.httpHeaders.orValue([]).map(h, 'header=' + h.name + ':' + h.value)).map(w, has(p.exec) ? w : w.replace('$', '$$'))
              )[0].map(w, '--readiness=' + w))}),
            "timeoutSeconds": dyn(!has(c.startupProbe) && !has(c.readinessProbe) ? 5 : 1 + (has(c.startupProbe) ? c.startupProbe.?timeoutSeconds.orValue(1) : 0) + (has(c.readinessProbe) ? c.readinessProbe.?timeoutSeconds.orValue(1) : 0)),
            "periodSeconds": dyn(c.name in variables.onTrial && c.?readinessProbe.periodSeconds.orValue(10) > 2 ? 2 : c.?readinessProbe.periodSeconds.orValue(10)),
            "successThreshold": dyn(c.?readinessProbe.successThreshold.orValue(1)),
            "failureThreshold": dyn(1)
          }})[0]) +
        variables.targets.filter(t, t.container.name in variables.probed && has(t.container.startupProbe)).map(t, JSONPatch{op: "remove", path: t.path + "/startupProbe"}) +
        variables.targets.filter(t, t.container.name in variables.withoutReadiness && (t.container.name in variables.probed || !has(t.container.startupProbe))).map(t,
          JSONPatch{op: "add", path: t.path + "/startupProbe", value: {"exec": dyn({"command": dyn([dyn("/tenure/tenure"), dyn("version")])}), "failureThreshold": dyn(60), "periodSeconds": dyn(1), "timeoutSeconds": dyn(5)}})
    patchType: JSONPatch
  - jsonPatch:
      expression: |-
        variables.sidecarAt.size() > 0 ? [] : ['/spec/initContainers/' + string(variables.behindProxies)].map(path,
          (has(object.spec.initContainers) ? [] : [JSONPatch{op: "add", path: "/spec/initContainers", value: []}]) +
          [JSONPatch{op: "add", path: path, value: variables.controllers.size() > 0 ? variables.controlled : variables.alone}] +
          (variables.ends && variables.controllers.size() == 0 ?
            [JSONPatch{op: "add", path: path + "/env/-", value: {"name": dyn("TENURE_AWAIT_DECISION"), "value": dyn("true")}}] : []) +
          (variables.ends && variables.controllers.size() == 0 ?
            [JSONPatch{op: "add", path: path + "/env/-", value: {"name": dyn("JOB_NAME"), "valueFrom": dyn({"fieldRef": dyn({"fieldPath": dyn("metadata.labels['batch.kubernetes.io/job-name']")})})}},
             JSONPatch{op: "add", path: path + "/lifecycle/preStop", value: {"exec": dyn({"command": dyn([dyn("/tenure"), dyn("probe"), dyn("pre-stop")])})}}] : []) +
          (variables.asksTrial || variables.tried.size() > 0 ? [dyn({"name": dyn("POD_TEMPLATE_HASH"), "valueFrom": dyn({"fieldRef": dyn({"fieldPath": dyn("metadata.labels['pod-template-hash']")})})}), dyn({"name": dyn("CONTROLLER_REVISION_HASH"), "valueFrom": dyn({"fieldRef": dyn({"fieldPath": dyn("metadata.labels['controller-revision-hash']")})})})] : []).map(e, JSONPatch{op: "add", path: path + "/env/-", value: e}) +
          variables.podLevel.filter(name, name in ["cpu","memory"]).map(name, JSONPatch{op: "remove", path: path + "/resources/requests/" + name}) +
          variables.podLevel.filter(name, name in ["cpu","memory"]).map(name, JSONPatch{op: "remove", path: path + "/resources/limits/" + name}) +
          variables.resources.map(r, JSONPatch{op: "add", path: path + "/resources/" + r.split('=')[0].replace('.', '/'), value: r.split('=')[1]}) +
          (variables.user == 'auto' ? ['runAsUser', 'runAsGroup'].map(key, JSONPatch{op: "remove", path: path + "/securityContext/" + key}) :
           variables.user.matches("^(auto|[1-9][0-9]{0,9})$") ? [JSONPatch{op: "replace", path: path + "/securityContext/runAsUser", value: int(variables.user)}] : []))[0]
    patchType: JSONPatch
  - jsonPatch:
      expression: |-
        variables.installAt.size() > 0 || variables.controllers.size() == 0 ? [] : ['/spec/initContainers/' + string(variables.sidecarAt[0] + 1)].map(path,
          (has(object.spec.initContainers) ? [] : [JSONPatch{op: "add", path: "/spec/initContainers", value: []}]) +
          [JSONPatch{op: "add", path: path, value: variables.install}] +
          variables.podLevel.filter(name, name in ["cpu","memory"]).map(name, JSONPatch{op: "remove", path: path + "/resources/requests/" + name}) +
          variables.podLevel.filter(name, name in ["cpu","memory"]).map(name, JSONPatch{op: "remove", path: path + "/resources/limits/" + name}) +
          variables.resources.map(r, JSONPatch{op: "add", path: path + "/resources/" + r.split('=')[0].replace('.', '/'), value: r.split('=')[1]}) +
          (variables.user == 'auto' ? ['runAsUser', 'runAsGroup'].map(key, JSONPatch{op: "remove", path: path + "/securityContext/" + key}) :
           variables.user.matches("^(auto|[1-9][0-9]{0,9})$") ? [JSONPatch{op: "replace", path: path + "/securityContext/runAsUser", value: int(variables.user)}] : []))[0]
    patchType: JSONPatch
  - jsonPatch:
      expression: |-
        (variables.sidecarAt + variables.installAt).filter(at, at < variables.behindProxies).transformList(moved, at,
          JSONPatch{op: "move", from: "/spec/initContainers/" + string(at - moved), path: "/spec/initContainers/" + string(variables.behindProxies - 1)})
    patchType: JSONPatch
  reinvocationPolicy: IfNeeded
  variables:
  - expression: 'object.kind == ''Pod'' ? dyn(object) : object.kind == ''CronJob'' ? dyn(object).spec.jobTemplate.spec.template
      : dyn(object).spec.template'
    name: pod
  - expression: variables.pod.?metadata.annotations.orValue({})
    name: notes
  - expression: variables.notes[?'tenure.dev/lease'].orValue('')
    name: lease
  - expression: variables.pod.spec.?initContainers.orValue([])
    name: init
  - expression: variables.pod.spec.containers + variables.init.filter(c, !(c.name in ['tenure', 'tenure-install']))
    name: containers
  - expression: string((variables.pod.spec.containers.filter(c, c.name == variables.notes[?'kubectl.kubernetes.io/default-container'].orValue(''))
      + variables.pod.spec.containers)[0].name)
    name: main
  - expression: |-
      ['tenure.dev/exec', 'tenure.dev/control'].filter(k, variables.notes[?k].orValue('') == 'true' ||
        (k == 'tenure.dev/control' && 'tenure.dev/group' in variables.notes && !variables.notes[?k].orValue('').matches(r'[^,\s]')))
    name: defaulted
  - expression: |-
      'tenure.dev/exec' in variables.defaulted && variables.pod.spec.containers.size() > 1 &&
      variables.notes[?'kubectl.kubernetes.io/default-container'].orValue('') != variables.pod.spec.containers[0].name
    name: guessed
  - expression: '''tenure.dev/exec'' in variables.defaulted ? [variables.main] : variables.notes[?''tenure.dev/exec''].orValue('''').findAll(r''[^,\s]+'')'
    name: exec
  - expression: '''tenure.dev/control'' in variables.defaulted ? [variables.main] : variables.notes[?''tenure.dev/control''].orValue('''').findAll(r''[^,\s]+'')'
    name: control
  - expression: variables.containers.filter(c, c.name in variables.exec)
    name: guarded
  - expression: |-
      variables.guarded.filter(c, c.?command[?0].orValue('') != '/tenure/tenure' &&
        !(variables.init.exists(own, own.name == 'tenure-install') && ([''] + (c.?command.orValue([]) + c.?args.orValue([])).map(w, string(w)) + ['']).join('\n').contains('\n/tenure/tenure\nexec\n')))
    name: unwrapped
  - expression: |-
      string(variables.pod.?metadata.annotations[?'tenure.dev/flags'].orValue('')).findAll(r'(--(lease|slots|namespace|group|lock-rate|rebalance-delay|move-timeout|max-shards|generation-offset|preset|ride-out|stop-budget|lease-duration|renew-deadline|renew-interval|min-renew-interval|drift-allowance|absent-lease|min-generation|max-foreign-duration|step-aside-after|trial-timeout|pod-name|pod-uid|kubeconfig|context|embedded-port|embedded-versions|instance|status-socket|control-socket|control-socket-mode|control-socket-group|status-port|probe-port|readiness-policy|host-network|drain-timeout|hand-over-timeout|reader-grace|log-format|log-level|color|config|timeout|timeout-code|on-uncertain|kill-margin|run-id|hold-at-least|probe-state|lock|shards|fence|test-command|skip-check|output|on-acquire|signal-scope|stop-signal|reload-signal|leftover-timeout|schedule|time-zone|start-deadline|retries|resumes|retry-pause|max-runtime|overdue-after)|-[Elnot])\s+-?[^-\s]\S*|\S+').map(f,
        f.matches(r'^-[Elnot]') ? '--' + {"E":"timeout-code","l":"lease","n":"namespace","o":"output","t":"timeout"}[f.substring(1, 2)] + '=' + f.substring(2).trim() :
        f.matches(r'^--(no-)?(foreign-contenders|take-turns|await-decision|watch|embedded|status-tcp|probe|allow-host-network-tcp|events|tenure-resource|label-pod|client-go-metric-alias|direct|skip-if-held|once|rerun|require-fence|test-fence)(=(|true|True|TRUE|false|False|FALSE))?$') ?
          f.split('=')[0].replace('--no-', '--') + '=' + string(f.startsWith('--no-') == f.matches('=[fF]')) : f.findAll(r'\S+').join('='))
    name: flags
  - expression: variables.pod.spec.?restartPolicy.orValue('') in ['Never', 'OnFailure']
    name: ends
  - expression: variables.guarded.filter(c, !variables.ends && !variables.init.exists(own, own.name ==
      c.name && own.?restartPolicy.orValue('') != 'Always'))
    name: running
  - expression: |-
      variables.guarded.size() > 0 && variables.guarded.all(c, ['', '.' + c.name].exists(own, ('tenure.dev/schedule' + own) in variables.notes) ||
        variables.notes[?('tenure.dev/exec-flags.' + c.name)].orValue(variables.notes[?'tenure.dev/exec-flags'].orValue('')).findAll(r'\S+').exists(f, f.startsWith('--schedule')))
    name: onlySchedules
  - expression: variables.notes[?'tenure.dev/standby'].orValue('')
    name: standby
  - expression: '[[''''] + variables.flags.filter(f, f.startsWith(''--trial-timeout=''))].map(items, items[items.size()
      - 1])[0]'
    name: timeout
  - expression: variables.timeout.matches(r'=.*[1-9$]')
    name: asksTrial
  - expression: variables.notes[?'tenure.dev/probes'].orValue('wrap') != 'keep'
    name: wrapsProbes
  - expression: |-
      (variables.ends || 'rollouts-pod-template-hash' in variables.pod.?metadata.labels.orValue({}) ? ['no-revision'] : []) +
      (variables.exec.size() == 0 || !variables.wrapsProbes || variables.standby == 'unready' ? ['no-wrapper'] : []) +
      (variables.lease.contains(',') || [[''] + variables.flags.filter(f, f.startsWith('--slots='))].map(items, items[items.size() - 1])[0].matches(r'=.*[1-9$]') ? ['many-leases'] : [])
    name: obstacles
  - expression: |-
      variables.standby == 'ready' || (variables.standby == '' && variables.wrapsProbes && (variables.asksTrial || variables.onlySchedules ||
        [[''] + variables.flags.filter(f, f.startsWith('--label-pod='))].map(items, items[items.size() - 1])[0] == '--label-pod=true' ||
        (variables.running.size() > 0 && variables.running.all(c, !has(c.readinessProbe) || '--for=readiness' in c.?readinessProbe.exec.command.orValue([]) ||
          variables.notes[?('tenure.dev/exec-flags.' + c.name)].orValue(variables.notes[?'tenure.dev/exec-flags'].orValue('')).findAll(r'\S+').exists(f, f.startsWith('--shards'))))))
    name: readyStandby
  - expression: variables.exec + variables.control
    name: controllers
  - expression: '[[7422] + variables.flags.filter(f, f.matches(r''^--probe-port=(0*([0-9]|[1-9]\d|[1-9]\d\d|[1-9]\d\d\d|[1-5]\d\d\d\d|6[0-4]\d\d\d|65[0-4]\d\d|655[0-2]\d|6553[0-5]))$'')).map(f,
      int(f.split(''='')[1])).filter(port, port > 0)].map(items, items[items.size() - 1])[0]'
    name: probePort
  - expression: variables.notes[?'tenure.dev/flags'].orValue('').findAll(r'\S+')
    name: words
  - expression: '[''run''] + (''tenure.dev/lease'' in variables.notes ? [''--lease'', string(variables.notes[''tenure.dev/lease''])]
      : []) + (''tenure.dev/group'' in variables.notes ? [''--group'', string(variables.notes[''tenure.dev/group''])]
      : [])'
    name: run
  - expression: object.spec.?terminationGracePeriodSeconds.orValue(30)
    name: grace
  - expression: 'string(variables.grace >= 20 ? variables.grace - 10 : variables.grace / 2 + 1) + ''s'''
    name: drain
  - expression: '''batch.kubernetes.io/job-name'' in object.metadata.?labels.orValue({})'
    name: job
  - expression: |-
      variables.unwrapped.filter(c, has(c.command) == (variables.notes[?('tenure.dev/command.' + c.name)].orValue(variables.notes[?'tenure.dev/command'].orValue('')).findAll(r'\S+').size() == 0) &&
        !(variables.wrapsProbes && ([c.?startupProbe, c.?livenessProbe] + (variables.readyStandby ? [c.?readinessProbe] : [])).exists(p, [p.?httpGet.port, p.?tcpSocket.port].exists(port, type(port.orValue(0)) == string && !c.?ports.orValue([]).exists(own, own.?name == port))))).map(c, c.name)
    name: wrapped
  - expression: |-
      variables.running.filter(c, variables.readyStandby && variables.obstacles.size() == 0 && (variables.asksTrial || (variables.timeout == '' &&
        [string(variables.notes[?('tenure.dev/exec-flags.' + c.name)].orValue(variables.notes[?'tenure.dev/exec-flags'].orValue('')).findAll(r'\S+').join(' ')).findAll(r'(--(lease|slots|namespace|group|lock-rate|rebalance-delay|move-timeout|max-shards|generation-offset|preset|ride-out|stop-budget|lease-duration|renew-deadline|renew-interval|min-renew-interval|drift-allowance|absent-lease|min-generation|max-foreign-duration|step-aside-after|trial-timeout|pod-name|pod-uid|kubeconfig|context|embedded-port|embedded-versions|instance|status-socket|control-socket|control-socket-mode|control-socket-group|status-port|probe-port|readiness-policy|host-network|drain-timeout|hand-over-timeout|reader-grace|log-format|log-level|color|config|timeout|timeout-code|on-uncertain|kill-margin|run-id|hold-at-least|probe-state|lock|shards|fence|test-command|skip-check|output|on-acquire|signal-scope|stop-signal|reload-signal|leftover-timeout|schedule|time-zone|start-deadline|retries|resumes|retry-pause|max-runtime|overdue-after)|-[Elnot])\s+-?[^-\s]\S*|\S+').map(f,
          f.matches(r'^-[Elnot]') ? '--' + {"E":"timeout-code","l":"lease","n":"namespace","o":"output","t":"timeout"}[f.substring(1, 2)] + '=' + f.substring(2).trim() :
          f.matches(r'^--(no-)?(foreign-contenders|take-turns|await-decision|watch|embedded|status-tcp|probe|allow-host-network-tcp|events|tenure-resource|label-pod|client-go-metric-alias|direct|skip-if-held|once|rerun|require-fence|test-fence)(=(|true|True|TRUE|false|False|FALSE))?$') ?
            f.split('=')[0].replace('--no-', '--') + '=' + string(f.startsWith('--no-') == f.matches('=[fF]')) : f.findAll(r'\S+').join('='))].all(given,
          !given.filter(f, f.matches(r'^--(lease|lock|fence|skip-check|on-acquire|stop-signal|reload-signal)=') ||
            f == [given.filter(other, other.split('=')[0] == f.split('=')[0])].map(items, items[items.size() - 1])[0]).exists(f, f.matches(r'^--(lock=|(once|direct)=true$)'))))))
    name: triable
  - expression: |-
      variables.triable.filter(each, variables.asksTrial || variables.triable.all(c,
        c.name in variables.wrapped || c.?env.orValue([]).exists(e, e.name == 'TENURE_TRIAL_GRACE_SECONDS')))
    name: tried
  - expression: variables.tried.map(c, c.name).filter(name, name in variables.wrapped)
    name: onTrial
  - expression: |-
      variables.tried.filter(c, c.name in variables.onTrial && c.?livenessProbe.initialDelaySeconds.orValue(0) > 0).transformMapEntry(i, c,
        {string(c.name): string(c.livenessProbe.initialDelaySeconds)})
    name: delays
  - expression: |-
      variables.tried.filter(c, c.name in variables.onTrial && (has(c.startupProbe) || has(c.readinessProbe))).transformMapEntry(i, c,
        {string(c.name): (
          (!has(c.startupProbe) ? [] : [c.startupProbe].map(p,
            ['delay=' + string(p.?initialDelaySeconds.orValue(0)), 'period=' + string(p.?periodSeconds.orValue(10)),
             'timeout=' + string(p.?timeoutSeconds.orValue(1)), 'failures=' + string(p.?failureThreshold.orValue(3))] +
            (p.?exec.command.orValue([]).map(w, 'exec=' + w) +
            (has(p.httpGet) ? [p.httpGet.?scheme.orValue('HTTP').lowerAscii() + '=' + p.httpGet.?path.orValue('/')] : []) +
            (has(p.tcpSocket) ? ['tcp='] : []) +
            (has(p.grpc) ? ['grpc=' + [p.grpc.?service.orValue('')].map(s, s == null ? '' : s)[0]] : []) +
            [p.?httpGet.port, p.?tcpSocket.port, p.?grpc.port].filter(port, port.hasValue()).map(port,
              'port=' + string(type(port.value()) == string ? c.ports.filter(own, own.?name == port)[0].containerPort : port.value())) +
            [p.?httpGet.host, p.?tcpSocket.host].filter(host, host.orValue('') != '').map(host, 'host=' + host.value()) +
            p.?httpGet.httpHeaders.orValue([]).map(h, 'header=' + h.name + ':' + h.value)).map(w, has(p.exec) ? w : w.replace('$', '$$'))
          )[0].map(w, '--startup=' + w)) +
          (!has(c.readinessProbe) ? [] : [c.readinessProbe].map(p,
            ['delay=' + string(p.?initialDelaySeconds.orValue(0)), 'period=' + string(p.?periodSeconds.orValue(10)),
             'timeout=' + string(p.?timeoutSeconds.orValue(1)), 'failures=' + string(p.?failureThreshold.orValue(3))] +
            (p.?exec.command.orValue([]).map(w, 'exec=' + w) +
            (has(p.httpGet) ? [p.httpGet.?scheme.orValue('HTTP').lowerAscii() + '=' + p.httpGet.?path.orValue('/')] : []) +
            (has(p.tcpSocket) ? ['tcp='] : []) +
            (has(p.grpc) ? ['grpc=' + [p.grpc.?service.orValue('')].map(s, s == null ? '' : s)[0]] : []) +
            [p.?httpGet.port, p.?tcpSocket.port, p.?grpc.port].filter(port, port.hasValue()).map(port,
              'port=' + string(type(port.value()) == string ? c.ports.filter(own, own.?name == port)[0].containerPort : port.value())) +
            [p.?httpGet.host, p.?tcpSocket.host].filter(host, host.orValue('') != '').map(host, 'host=' + host.value()) +
            p.?httpGet.httpHeaders.orValue([]).map(h, 'header=' + h.name + ':' + h.value)).map(w, has(p.exec) ? w : w.replace('$', '$$'))
          )[0].map(w, '--readiness=' + w))).map(w, w.replace('\n', '\n ')).join('\n')})
    name: checks
  - expression: |-
      variables.tried.filter(c, c.name in variables.onTrial && c.?lifecycle.preStop.hasValue() && !has(c.lifecycle.preStop.tcpSocket) &&
          ![c.lifecycle.preStop.?httpGet.port].exists(port, type(port.orValue(0)) == string && !c.?ports.orValue([]).exists(own, own.?name == port))).transformMapEntry(i, c,
        {string(c.name): [c.lifecycle.preStop].map(p, has(p.sleep) ? 'sleep=' + string(p.sleep.?seconds.orValue(0)) :
          (p.?exec.command.orValue([]).map(w, 'exec=' + w) +
            (has(p.httpGet) ? [p.httpGet.?scheme.orValue('HTTP').lowerAscii() + '=' + p.httpGet.?path.orValue('/')] : []) +
            [p.?httpGet.port].filter(port, port.hasValue()).map(port,
              'port=' + string(type(port.value()) == string ? c.ports.filter(own, own.?name == port)[0].containerPort : port.value())) +
            [p.?httpGet.host].filter(host, host.orValue('') != '').map(host, 'host=' + host.value()) +
            p.?httpGet.httpHeaders.orValue([]).map(h, 'header=' + h.name + ':' + h.value)).map(w, w.replace('$', '$$').replace('\n', '\n ')).join('\n'))[0]})
    name: hooks
  - expression: |-
      variables.unwrapped.filter(c, c.name in variables.wrapped && variables.wrapsProbes &&
        (c.name in variables.onTrial || has(c.livenessProbe) || has(c.startupProbe) || (variables.readyStandby && has(c.readinessProbe)))).map(c, c.name)
    name: probed
  - expression: |-
      variables.unwrapped.filter(c, c.name in variables.wrapped && !c.?volumeMounts.orValue([]).exists(m, m.mountPath.startsWith("/var/run/secrets/kubernetes.io/serviceaccount")) &&
        [variables.notes[?('tenure.dev/exec-flags.' + c.name)].orValue(variables.notes[?'tenure.dev/exec-flags'].orValue('')).findAll(r'\S+').join(' ')].all(f, f.matches('(^| )--direct(=true)?( |$)') && !f.contains('--kubeconfig'))).map(c, c.name)
    name: tokenless
  - expression: variables.containers.filter(c, c.?volumeMounts.orValue([]).exists(m, m.mountPath in ['/var/run',
      '/var/run/'] && !m.?readOnly.orValue(false))).map(c, c.name)
    name: coverRun
  - expression: |-
      object.spec.containers.transformList(i, c, {'path': dyn('/spec/containers/' + string(i)), 'container': dyn(c)}) +
      variables.init.transformList(i, c, c.name in variables.controllers, {'path': dyn('/spec/initContainers/' + string(i)), 'container': dyn(c)})
    name: targets
  - expression: variables.init.filter(c, !(c.name in ['tenure', 'tenure-install']))
    name: others
  - expression: |-
      (variables.others.transformList(i, c, c.name in variables.controllers ||
        c.?volumeMounts.orValue([]).exists(m, m.name in ['tenure-status', 'tenure-control', 'tenure-bin']), i) + [variables.others.size()])[0]
    name: firstUser
  - expression: variables.others.transformList(i, c, i < variables.firstUser && c.?restartPolicy.orValue('')
      == 'Always', c.name)
    name: proxies
  - expression: ([0] + variables.init.transformList(i, c, c.name in variables.proxies, i + 1)).max()
    name: behindProxies
  - expression: variables.init.transformList(i, c, c.name == 'tenure', i)
    name: sidecarAt
  - expression: variables.init.transformList(i, c, c.name == 'tenure-install', i)
    name: installAt
  - expression: |-
      variables.sidecarAt.size() == 0 && !('application-token' in variables.notes[?'check.tenure.dev/accept'].orValue('').findAll(r'[^,\s]+')) &&
        ('tenure.dev/group' in variables.notes || [[''] + variables.flags.filter(f, f.startsWith('--label-pod='))].map(items, items[items.size() - 1])[0] == '--label-pod=true')
    name: withholdsToken
  - expression: |-
      object.spec.containers.filter(c, !variables.ends && c.name in variables.exec && !has(c.readinessProbe) &&
        !(c.name in variables.onTrial) && !(c.name in variables.probed && variables.readyStandby && has(c.startupProbe))).map(c, c.name)
    name: withoutReadiness
  - expression: variables.notes[?'tenure.dev/user'].orValue('65532')
    name: user
  - expression: '[variables.notes[?''tenure.dev/resources''].orValue('''')].filter(text, text.matches("^[,\\s]*((requests|limits)\\.(cpu|memory|ephemeral-storage)=[0-9]+(\\.[0-9]+)?(m|k|[MGT]|[KMGT]i)?([,\\s]+|$))*$")).join('''').findAll(r''[^,\s]+'')'
    name: resources
  - expression: '[''cpu'', ''memory''].filter(name, name in variables.pod.spec.?resources.requests.orValue({})
      || name in variables.pod.spec.?resources.limits.orValue({}))'
    name: podLevel
  - expression: |-
      variables.controllers.size() > 0 ?
      dyn([dyn({"emptyDir": dyn({}), "name": dyn("tenure-status")}), dyn({"emptyDir": dyn({}), "name": dyn("tenure-control")}), dyn({"emptyDir": dyn({}), "name": dyn("tenure-bin")}), dyn({"name": dyn("tenure-token"), "projected": dyn({"sources": dyn([dyn({"serviceAccountToken": dyn({"expirationSeconds": dyn(3600), "path": dyn("token")})}), dyn({"configMap": dyn({"items": dyn([dyn({"key": dyn("ca.crt"), "path": dyn("ca.crt")})]), "name": dyn("kube-root-ca.crt")})}), dyn({"downwardAPI": dyn({"items": dyn([dyn({"fieldRef": dyn({"fieldPath": dyn("metadata.namespace")}), "path": dyn("namespace")})])})})])})})]) :
      dyn([dyn({"emptyDir": dyn({}), "name": dyn("tenure-status")}), dyn({"name": dyn("tenure-token"), "projected": dyn({"sources": dyn([dyn({"serviceAccountToken": dyn({"expirationSeconds": dyn(3600), "path": dyn("token")})}), dyn({"configMap": dyn({"items": dyn([dyn({"key": dyn("ca.crt"), "path": dyn("ca.crt")})]), "name": dyn("kube-root-ca.crt")})}), dyn({"downwardAPI": dyn({"items": dyn([dyn({"fieldRef": dyn({"fieldPath": dyn("metadata.namespace")}), "path": dyn("namespace")})])})})])})})])
    name: volumes
  - expression: '{"args": dyn(variables.run.map(w, dyn(w)) + [dyn("--status-tcp")] + variables.words.map(w,
      dyn(w))), "env": dyn([dyn({"name": dyn("POD_NAME"), "valueFrom": dyn({"fieldRef": dyn({"fieldPath":
      dyn("metadata.name")})})}), dyn({"name": dyn("POD_UID"), "valueFrom": dyn({"fieldRef": dyn({"fieldPath":
      dyn("metadata.uid")})})}), dyn({"name": dyn("POD_NAMESPACE"), "valueFrom": dyn({"fieldRef": dyn({"fieldPath":
      dyn("metadata.namespace")})})}), dyn({"name": dyn("POD_IP"), "valueFrom": dyn({"fieldRef": dyn({"fieldPath":
      dyn("status.podIP")})})}), dyn({"name": dyn("HOST_IP"), "valueFrom": dyn({"fieldRef": dyn({"fieldPath":
      dyn("status.hostIP")})})}), dyn({"name": dyn("TENURE_CONTROL_SOCKET"), "value": dyn("none")}), dyn({"name":
      dyn("TENURE_DRAIN_TIMEOUT"), "value": dyn(variables.drain)}), dyn({"name": dyn("TENURE_LABEL_POD"),
      "value": dyn("true")}), dyn({"name": dyn("TENURE_LOG_LEVEL"), "value": dyn("debug")}), dyn({"name":
      dyn("TENURE_READER_GRACE"), "value": dyn("250ms")}), dyn({"name": dyn("TENURE_RIDE_OUT"), "value":
      dyn("1m")}), dyn({"name": dyn("TENURE_STATUS_TCP"), "value": dyn("false")})]), "image": dyn("registry.example.com/tenure@sha256:0000000000000000000000000000000000000000000000000000000000000000"),
      "imagePullPolicy": dyn("IfNotPresent"), "lifecycle": dyn({"postStart": dyn({"exec": dyn({"command":
      dyn([dyn("/tenure"), dyn("probe"), dyn("post-start"), dyn(''--probe-port='' + string(variables.probePort))])})})}),
      "livenessProbe": dyn({"httpGet": dyn({"path": dyn("/livez"), "port": dyn(variables.probePort)}),
      "periodSeconds": dyn(10), "timeoutSeconds": dyn(5)}), "name": dyn("tenure"), "ports": dyn([dyn({"containerPort":
      dyn(variables.probePort), "name": dyn("tenure-probe")})]), "readinessProbe": dyn({"failureThreshold":
      dyn(2), "httpGet": dyn({"path": dyn("/readyz"), "port": dyn(variables.probePort)}), "periodSeconds":
      dyn(2), "timeoutSeconds": dyn(1)}), "resources": dyn({"limits": dyn({"cpu": dyn("500m"), "memory":
      dyn("32Mi")}), "requests": dyn({"cpu": dyn("20m"), "memory": dyn("32Mi")})}), "restartPolicy": dyn("Always"),
      "securityContext": dyn({"allowPrivilegeEscalation": dyn(false), "capabilities": dyn({"drop": dyn([dyn("ALL")])}),
      "readOnlyRootFilesystem": dyn(true), "runAsGroup": dyn(65532), "runAsNonRoot": dyn(true), "runAsUser":
      dyn(65532), "seccompProfile": dyn({"type": dyn("RuntimeDefault")})}), "volumeMounts": dyn([dyn({"mountPath":
      dyn("/run/tenure"), "name": dyn("tenure-status")}), dyn({"mountPath": dyn("/var/run/secrets/kubernetes.io/serviceaccount"),
      "name": dyn("tenure-token"), "readOnly": dyn(true)})])}'
    name: alone
  - expression: '{"args": dyn(variables.run.map(w, dyn(w)) + [dyn("--status-tcp")] + variables.words.map(w,
      dyn(w))), "env": dyn([dyn({"name": dyn("POD_NAME"), "valueFrom": dyn({"fieldRef": dyn({"fieldPath":
      dyn("metadata.name")})})}), dyn({"name": dyn("POD_UID"), "valueFrom": dyn({"fieldRef": dyn({"fieldPath":
      dyn("metadata.uid")})})}), dyn({"name": dyn("POD_NAMESPACE"), "valueFrom": dyn({"fieldRef": dyn({"fieldPath":
      dyn("metadata.namespace")})})}), dyn({"name": dyn("POD_IP"), "valueFrom": dyn({"fieldRef": dyn({"fieldPath":
      dyn("status.podIP")})})}), dyn({"name": dyn("HOST_IP"), "valueFrom": dyn({"fieldRef": dyn({"fieldPath":
      dyn("status.hostIP")})})}), dyn({"name": dyn("TENURE_CONTROL_SOCKET"), "value": dyn("/run/tenure-control/control.sock")}),
      dyn({"name": dyn("TENURE_CONTROL_SOCKET_MODE"), "value": dyn("0666")}), dyn({"name": dyn("TENURE_DRAIN_TIMEOUT"),
      "value": dyn(variables.drain)}), dyn({"name": dyn("TENURE_LABEL_POD"), "value": dyn("true")}), dyn({"name":
      dyn("TENURE_LOG_LEVEL"), "value": dyn("debug")}), dyn({"name": dyn("TENURE_READER_GRACE"), "value":
      dyn("250ms")}), dyn({"name": dyn("TENURE_RIDE_OUT"), "value": dyn("1m")}), dyn({"name": dyn("TENURE_STATUS_TCP"),
      "value": dyn("false")})]), "image": dyn("registry.example.com/tenure@sha256:0000000000000000000000000000000000000000000000000000000000000000"),
      "imagePullPolicy": dyn("IfNotPresent"), "lifecycle": dyn({"postStart": dyn({"exec": dyn({"command":
      dyn([dyn("/tenure"), dyn("probe"), dyn("post-start"), dyn(''--probe-port='' + string(variables.probePort))])})})}),
      "livenessProbe": dyn({"httpGet": dyn({"path": dyn("/livez"), "port": dyn(variables.probePort)}),
      "periodSeconds": dyn(10), "timeoutSeconds": dyn(5)}), "name": dyn("tenure"), "ports": dyn([dyn({"containerPort":
      dyn(variables.probePort), "name": dyn("tenure-probe")})]), "readinessProbe": dyn({"failureThreshold":
      dyn(2), "httpGet": dyn({"path": dyn("/readyz"), "port": dyn(variables.probePort)}), "periodSeconds":
      dyn(2), "timeoutSeconds": dyn(1)}), "resources": dyn({"limits": dyn({"cpu": dyn("500m"), "memory":
      dyn("32Mi")}), "requests": dyn({"cpu": dyn("20m"), "memory": dyn("32Mi")})}), "restartPolicy": dyn("Always"),
      "securityContext": dyn({"allowPrivilegeEscalation": dyn(false), "capabilities": dyn({"drop": dyn([dyn("ALL")])}),
      "readOnlyRootFilesystem": dyn(true), "runAsGroup": dyn(65532), "runAsNonRoot": dyn(true), "runAsUser":
      dyn(65532), "seccompProfile": dyn({"type": dyn("RuntimeDefault")})}), "volumeMounts": dyn([dyn({"mountPath":
      dyn("/run/tenure"), "name": dyn("tenure-status")}), dyn({"mountPath": dyn("/run/tenure-control"),
      "name": dyn("tenure-control")}), dyn({"mountPath": dyn("/var/run/secrets/kubernetes.io/serviceaccount"),
      "name": dyn("tenure-token"), "readOnly": dyn(true)})])}'
    name: controlled
  - expression: '{"args": dyn([dyn("install"), dyn("/tenure-bin")]), "image": dyn("registry.example.com/tenure@sha256:0000000000000000000000000000000000000000000000000000000000000000"),
      "imagePullPolicy": dyn("IfNotPresent"), "name": dyn("tenure-install"), "resources": dyn({"limits":
      dyn({"cpu": dyn("500m"), "memory": dyn("32Mi")}), "requests": dyn({"cpu": dyn("20m"), "memory":
      dyn("32Mi")})}), "securityContext": dyn({"allowPrivilegeEscalation": dyn(false), "capabilities":
      dyn({"drop": dyn([dyn("ALL")])}), "readOnlyRootFilesystem": dyn(true), "runAsGroup": dyn(65532),
      "runAsNonRoot": dyn(true), "runAsUser": dyn(65532), "seccompProfile": dyn({"type": dyn("RuntimeDefault")})}),
      "volumeMounts": dyn([dyn({"mountPath": dyn("/tenure-bin"), "name": dyn("tenure-bin")})])}'
    name: install
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
  name: tenure-shared
spec:
  failurePolicy: Ignore
  matchConditions:
  - expression: object.metadata.?annotations[?'tenure.dev/lease'].orValue('') == params.metadata.name
    name: ofThisLease
  - expression: has(params.spec)
    name: says
  matchConstraints:
    resourceRules:
    - apiGroups:
      - ''
      apiVersions:
      - v1
      operations:
      - CREATE
      resources:
      - pods
  mutations:
  - jsonPatch:
      expression: |-
        variables.env.transformList(i, e, variables.wanted.exists(w, w.name == e.name && w.value != e.value),
          JSONPatch{op: "add", path: variables.path + string(i) + "/value", value: variables.wanted.filter(w, w.name == e.name)[0].value}) +
        variables.wanted.filter(w, w.value != '' && variables.sidecar.size() > 0 && !variables.env.exists(e, e.name == w.name)).map(w,
          JSONPatch{op: "add", path: variables.path + "-", value: w})
    patchType: JSONPatch
  paramKind:
    apiVersion: tenure.dev/v1alpha1
    kind: Tenure
  reinvocationPolicy: IfNeeded
  variables:
  - expression: object.metadata.annotations[?'tenure.dev/flags'].orValue('')
    name: flags
  - expression: |-
      !(has(params.spec.preset) || has(params.spec.rideOut)) ||
      variables.flags.matches('--(preset|ride-out|stop-budget|lease-duration|renew-deadline|renew-interval)') ? [] :
      [{"name": "TENURE_PRESET", "value": string(params.spec.?preset.orValue(''))},
       {"name": "TENURE_RIDE_OUT", "value": string(params.spec.?rideOut.orValue(''))}] +
      ["TENURE_LEASE_DURATION","TENURE_RENEW_DEADLINE","TENURE_RENEW_INTERVAL","TENURE_STOP_BUDGET"].map(name, {"name": name, "value": ""})
    name: times
  - expression: 'variables.times + (has(params.spec.readinessPolicy) ? [{"name": "TENURE_READINESS_POLICY",
      "value": string(params.spec.readinessPolicy)}] : [])'
    name: wanted
  - expression: object.spec.?initContainers.orValue([]).transformList(i, c, c.name == 'tenure', i)
    name: sidecar
  - expression: 'variables.sidecar.size() == 0 ? [] : object.spec.initContainers[variables.sidecar[0]].?env.orValue([]).map(e,
      {''name'': e.name, ''value'': e.?value.orValue('''')})'
    name: env
  - expression: '''/spec/initContainers/'' + string(variables.sidecar[0]) + ''/env/'''
    name: path
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
  name: tenure-inject
spec:
  policyName: tenure-inject
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
  name: tenure-shared
spec:
  paramRef:
    parameterNotFoundAction: Allow
    selector: {}
  policyName: tenure-shared
---
apiVersion: v1
kind: Pod
metadata:
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    tenure.dev/lease: tenure-test
  name: tenure-test
  namespace: tenure-system
spec:
  automountServiceAccountToken: false
  containers:
  - command:
    - /tenure
    - wait
    - --for=held
    - --timeout=60s
    image: registry.example.com/tenure@sha256:0000000000000000000000000000000000000000000000000000000000000000
    imagePullPolicy: IfNotPresent
    name: test
    resources:
      limits:
        cpu: 500m
        memory: 32Mi
      requests:
        cpu: 20m
        memory: 32Mi
    securityContext:
      allowPrivilegeEscalation: false
      capabilities:
        drop:
        - ALL
      readOnlyRootFilesystem: true
      runAsGroup: 65532
      runAsNonRoot: true
      runAsUser: 65532
      seccompProfile:
        type: RuntimeDefault
  restartPolicy: Never
  serviceAccountName: tenure-test
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  labels:
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
    release: prometheus
  name: tenure
  namespace: tenure-system
spec:
  namespaceSelector:
    any: true
  podMetricsEndpoints:
  - interval: 15s
    path: /metrics
    port: tenure-probe
  selector: {}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  labels:
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
    release: prometheus
  name: tenure-monitor
  namespace: tenure-system
spec:
  podMetricsEndpoints:
  - interval: 30s
    path: /metrics
    port: metrics
  selector:
    matchLabels:
      app.kubernetes.io/component: monitor
      app.kubernetes.io/instance: tenure
      app.kubernetes.io/name: tenure
---
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: PriorityLevelConfiguration
metadata:
  labels:
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
  name: tenure-leases
spec:
  limited:
    lendablePercent: 0
    limitResponse:
      queuing:
        handSize: 4
        queueLengthLimit: 50
        queues: 16
      type: Queue
    nominalConcurrencyShares: 10
  type: Limited
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  labels:
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
    release: prometheus
  name: tenure
  namespace: tenure-system
spec:
  groups:
  - name: tenure
    rules:
    - alert: TenureLeaseWithoutHolder
      annotations:
        description: 'Its pods run, and none of them may work. See who has it and why the others cannot
          take it: `kubectl -n {{ $labels.namespace }} get lease {{ $labels.lease }} -o yaml` and, in
          one of the pods, `kubectl -n {{ $labels.namespace }} exec POD -c tenure -- /tenure status`.'
        summary: Nobody holds the lease {{ $labels.lease }} in {{ $labels.namespace }}
      expr: max by (namespace, lease) (tenure_lease_holder_missing == 1 and time() - timestamp(tenure_lease_holder_missing)
        < 120) unless on (namespace, lease) (tenure_lease_held == 1 and time() - timestamp(tenure_lease_held)
        < 120)
      for: 2m
      labels:
        severity: critical
    - alert: TenureTwoHolders
      annotations:
        description: A store that compares generations refuses all but the newest holder. Where nothing
          compares them, stop the workload now. Then look for a Lease that was deleted or edited, or a
          node whose clock runs wrong.
        summary: More than one pod holds the lease {{ $labels.lease }} in {{ $labels.namespace }}
      expr: count by (namespace, lease) (max by (namespace, lease, pod) ( tenure_lease_held offset 2m
        == 1 and min_over_time(tenure_lease_held[2m]) == 1 unless tenure_lease_generation offset 2m !=
        last_over_time(tenure_lease_generation[2m]) )) > 1
      for: 30s
      labels:
        severity: critical
    - alert: TenureCannotTakeLease
      annotations:
        description: It cannot take over if the holder stops. Usually a permission is missing. See the
          cause with `kubectl -n {{ $labels.namespace }} exec {{ $labels.pod }} -c tenure -- /tenure status`.
        summary: The pod {{ $labels.pod }} could not take the lease {{ $labels.lease }}
      expr: max by (namespace, lease, pod) ( tenure_acquisition_refused == 1 and time() - timestamp(tenure_acquisition_refused)
        < 120 unless tenure_lease_paused == 1 )
      for: 2m
      labels:
        severity: warning
    - alert: TenureUncertain
      annotations:
        description: 'It does no work until it knows. Usually it cannot reach the API server: `kubectl
          -n {{ $labels.namespace }} logs {{ $labels.pod }} -c tenure`.'
        summary: The pod {{ $labels.pod }} does not know who holds the lease {{ $labels.lease }}
      expr: max by (namespace, lease, pod) ( tenure_authority_state{state="uncertain"} == 1 and time()
        - timestamp(tenure_authority_state{state="uncertain"}) < 120 )
      for: 2m
      labels:
        severity: warning
    - alert: TenureRolloutStalled
      annotations:
        description: Its command crashed or was not ready in time. A crash within two minutes is retried
          three times, in about six minutes. `tenure check -n {{ $labels.namespace }}` names the pod and
          the cause. Roll back or deploy a fix. To try it once more, delete that pod.
        summary: A release under the lease {{ $labels.lease }} in {{ $labels.namespace }} has failed,
          and its rollout has stalled
      expr: max by (namespace, lease) (max_over_time(tenure_rollout_stalled[3m])) == 1
      for: 6m
      labels:
        severity: warning
    - alert: TenureHolderUnready
      annotations:
        description: 'Its command fails its startup or readiness probe, so it may serve no requests. It
          may only be slow or busy: `kubectl -n {{ $labels.namespace }} describe pod {{ $labels.pod }}`.
          If it hangs, delete the pod, and give it a liveness probe.'
        summary: The pod {{ $labels.pod }} holds the lease {{ $labels.lease }}, but has been unready for
          three minutes
      expr: max by (namespace, lease, pod) ( tenure_holder_unready == 1 and time() - timestamp(tenure_holder_unready)
        < 120 )
      labels:
        severity: warning
    - alert: TenureLeaseChangesHands
      annotations:
        description: 'Look for pods that restart, and for why terms end: `sum by (reason) (increase(tenure_authority_lost_total[15m]))`.'
        summary: The lease {{ $labels.lease }} in {{ $labels.namespace }} was lost, or its sidecars restarted,
          {{ $value | printf "%.0f" }} times in 15 minutes
      expr: sum by (namespace, lease) ( increase(tenure_authority_lost_total{reason!~"released|wanted"}[15m])
        or (0 * tenure_lease_held + ignoring (lease) group_left () changes(process_start_time_seconds{pod!=""}[15m]))
        ) > 5
      labels:
        severity: warning
    - alert: TenureRenewalsSlow
      annotations:
        description: The holder loses the lease if they take much longer. Look for a slow API server,
          a slow etcd or an admission webhook that sees Leases.
        summary: Renewals of the lease {{ $labels.lease }} in {{ $labels.namespace }} take {{ $value |
          humanizeDuration }}
      expr: histogram_quantile(0.99, sum by (namespace, lease, le) (rate(tenure_renew_duration_seconds_bucket[5m])))
        > on (namespace, lease) 0.25 * max by (namespace, lease) (tenure_renew_deadline_seconds)
      for: 5m
      labels:
        severity: warning
    - alert: TenureGenerationWentBack
      annotations:
        description: Stores that remember a higher one refuse the real holder. It happens when the cluster
          was restored or moved. Follow docs/operations/restore-and-migration.md.
        summary: The generation of the lease {{ $labels.lease }} in {{ $labels.namespace }} is lower than
          before
      expr: max by (namespace, lease) (tenure_lease_generation and tenure_lease_held == 1 and time() -
        timestamp(tenure_lease_held) < 120) < on (namespace, lease) max by (namespace, lease) (max_over_time(tenure_lease_generation[1h]
        offset 2m))
      for: 2m
      labels:
        severity: critical
    - alert: TenureGroupUnavailable
      annotations:
        description: 'It cannot renew its membership or watch the group, so it gets no new shards and
          may get no locks. Usually a permission is missing or the API server is unreachable: `kubectl
          -n {{ $labels.namespace }} logs {{ $labels.pod }} -c tenure`.'
        summary: The pod {{ $labels.pod }} cannot take part in the group {{ $labels.group }}
      expr: min by (namespace, group, pod) ( tenure_group_member * tenure_group_view_fresh == 0 and time()
        - timestamp(tenure_group_member) < 120 )
      for: 2m
      labels:
        severity: warning
    - alert: TenureShardsUnassigned
      annotations:
        description: Their work is not done. See the holders with `tenure locks -n {{ $labels.namespace
          }} --group {{ $labels.group }}`, and the logs of the workers' sidecars.
        summary: '{{ $value }} shards of the group {{ $labels.group }} in {{ $labels.namespace }} have
          no holder'
      expr: max by (namespace, group) ( tenure_shards_free > 0 and tenure_group_view_fresh == 1 and time()
        - timestamp(tenure_shards_free) < 120 )
      for: 5m
      labels:
        severity: critical
    - alert: TenureShardsStalled
      annotations:
        description: Their work was told to stop over a minute ago, and they cannot move until it returns.
          `tenure locks -n {{ $labels.namespace }} --group {{ $labels.group }}` names the pods. If the
          work hangs, restart them, and give the sidecars --move-timeout.
        summary: '{{ $value }} shards of the group {{ $labels.group }} in {{ $labels.namespace }} do not
          finish draining'
      expr: sum by (namespace, group) (tenure_shards_stalled > 0 and time() - timestamp(tenure_shards_stalled)
        < 120)
      labels:
        severity: warning
    - alert: TenureShardsFailing
      annotations:
        description: Their work is not done, and moving them to another pod has not helped or is not possible.
          `tenure locks -n {{ $labels.namespace }} --group {{ $labels.group }}` names the pods. Read the
          logs of their applications.
        summary: Shards of the group {{ $labels.group }} in {{ $labels.namespace }} keep failing
      expr: max by (namespace, group) (max_over_time(tenure_shards_failing[90s])) > 0
      for: 3m
      labels:
        severity: critical
    - alert: TenureGroupWithoutWorkers
      annotations:
        description: Its sidecars run, but no application asks for shards, so none is done. Look for application
          containers that crash or hang.
        summary: The group {{ $labels.group }} in {{ $labels.namespace }} had shard workers and has none
      expr: max by (namespace, group) ( tenure_group_workers and tenure_group_view_fresh == 1 and time()
        - timestamp(tenure_group_workers) < 120 ) == 0 and max by (namespace, group) (max_over_time(tenure_group_workers[1d]))
        > 0
      for: 5m
      labels:
        severity: critical
    - alert: TenureLockWaitLong
      annotations:
        description: Its work has not started. `tenure locks -n {{ $labels.namespace }} --group {{ $labels.group
          }}` shows who holds the key, and why.
        summary: A caller in the pod {{ $labels.pod }} has waited {{ $value | humanizeDuration }} in the
          group {{ $labels.group }}
      expr: max by (namespace, group, pod) ( tenure_locks_longest_wait_seconds > 300 and time() - timestamp(tenure_locks_longest_wait_seconds)
        < 120 )
      labels:
        severity: warning
    - alert: TenureGenerationsRefused
      annotations:
        description: The cluster's datastore was restored or renumbered. Restarting the pods hides this
          alert and fixes nothing. Follow "Locks and shards" in docs/operations/restore-and-migration.md.
        summary: The group {{ $labels.group }} in {{ $labels.namespace }} refuses locks and shards whose
          generations would fall
      expr: count by (namespace, group) ( increase(tenure_group_generations_refused_total[15m]) > 0 or
        max_over_time(tenure_group_generations_refused_total[15m]) > 0 unless last_over_time(tenure_group_generations_refused_total[1h]
        offset 15m) )
      labels:
        severity: critical
    - alert: TenureGenerationOffsetsDiffer
      annotations:
        description: A fence rejects the members with the lower offset. Give every workload of the group
          the highest one that `tenure locks -n {{ $labels.namespace }} --group {{ $labels.group }}` shows.
        summary: Members of the group {{ $labels.group }} in {{ $labels.namespace }} differ in --generation-offset
      expr: max by (namespace, group) ( tenure_group_offset_disagrees > 0 and time() - timestamp(tenure_group_offset_disagrees)
        < 120 )
      for: 10m
      labels:
        severity: critical
    - alert: TenureRunRepeated
      annotations:
        description: Two callers did the work of the same run. The sidecar's log names it; check its effects
          for duplicates.
        summary: A run in the group {{ $labels.group }} in {{ $labels.namespace }} was done twice
      expr: count by (namespace, group) ( increase(tenure_runs_repeated_total[1h]) > 0 or max_over_time(tenure_runs_repeated_total[1h])
        > 0 unless last_over_time(tenure_runs_repeated_total[1h] offset 1h) )
      labels:
        severity: warning
    - alert: TenureGrantsLost
      annotations:
        description: Work is interrupted again and again. Look for an application that stalls or exceeds
          the drain timeout, a throttled sidecar, or a slow API server.
        summary: Pods of the group {{ $labels.group }} in {{ $labels.namespace }} keep losing locks or
          shards
      expr: count_over_time((sum by (namespace, group) (increase(tenure_grants_lost_total[2m])) > 0)[15m:1m])
        > 5
      labels:
        severity: warning
    - alert: TenureGroupNearlyFull
      annotations:
        description: At 10,000, new locks are refused. Shorten the hold-at-least time, split the group,
          or use shards.
        summary: The group {{ $labels.group }} in {{ $labels.namespace }} has {{ $value }} records
      expr: max by (namespace, group) (tenure_group_records > 8000 and time() - timestamp(tenure_group_records)
        < 120)
      for: 5m
      labels:
        severity: warning
    - alert: TenureJobNotDone
      annotations:
        description: It cannot start, or a firing has failed or is late, and none has succeeded since.
          `tenure runs -n {{ $labels.namespace }}` shows the cause. {{- with printf `tenure_job_removal_info{source="tenure-monitor",
          exported_namespace=%q, name=%q}` $labels.namespace $labels.name | query }} No pod runs it. Repair
          its pods or roll back. If you have retired it, run `{{ . | first | label "command" }}`.{{ end
          }}
        summary: 'The job {{ $labels.name }} in {{ $labels.namespace }} has not done its work {{- with
          printf `tenure_job_state{source="tenure-monitor", problem="true", exported_namespace=%q, name=%q}`
          $labels.namespace $labels.name | query }}: {{ . | first | label "state" }}{{ end }}'
      expr: max by (namespace, name, group, key) (label_replace( ( tenure_job_state{source="tenure-monitor",
        problem="true", state!="abandoned"} and on (job, instance) topk by (job) (1, tenure_monitor_last_read_timestamp_seconds{source="tenure-monitor"})
        or ( last_over_time(tenure_job_state{source="tenure-monitor", problem="true", state!="abandoned"}[150s])
        or last_over_time(tenure_job_state{source="tenure-monitor", problem="true", state!="abandoned"}[1h])
        and on (exported_namespace, name) label_replace( ALERTS{alertname="TenureJobNotDone", alertstate="firing",
        severity="critical"}, "exported_namespace", "$1", "namespace", "(.*)") ) unless on (job) ( tenure_monitor_up_to_date{source="tenure-monitor"}
        == 1 unless on (job, instance) tenure_monitor_forbidden{source="tenure-monitor"} ) unless on (exported_namespace,
        name) tenure_job_state{source="tenure-monitor", problem="false", state!="unknown"} ) unless last_over_time(tenure_job_state{source="tenure-monitor",
        problem="true", kind=~"key|lease", state!="undecodable"}[1h]), "namespace", "$1", "exported_namespace",
        "(.*)"))
      for: 3m
      labels:
        severity: critical
    - alert: TenureJobNotDone
      annotations:
        description: A run ended without success, and none has made up for it. `tenure runs -n {{ $labels.namespace
          }}` shows the cause.
        summary: 'The job {{ $labels.name }} in {{ $labels.namespace }} has not done its work {{- with
          printf `tenure_job_state{source="tenure-monitor", problem="true", exported_namespace=%q, name=%q}`
          $labels.namespace $labels.name | query }}: {{ . | first | label "state" }}{{ end }}'
      expr: max by (namespace, name, group, key) (label_replace( tenure_job_state{source="tenure-monitor",
        problem="true", kind=~"key|lease", state!~"abandoned|undecodable"} and on (job, instance) topk
        by (job) (1, tenure_monitor_last_read_timestamp_seconds{source="tenure-monitor"}) or ( last_over_time(tenure_job_state{source="tenure-monitor",
        problem="true", kind=~"key|lease", state!~"abandoned|undecodable"}[150s]) or last_over_time(tenure_job_state{source="tenure-monitor",
        problem="true", kind=~"key|lease", state!~"abandoned|undecodable"}[1h]) and on (exported_namespace,
        name) label_replace( ALERTS{alertname="TenureJobNotDone", alertstate="firing", severity="warning"},
        "exported_namespace", "$1", "namespace", "(.*)") ) unless on (job) ( tenure_monitor_up_to_date{source="tenure-monitor"}
        == 1 unless on (job, instance) tenure_monitor_forbidden{source="tenure-monitor"} ) unless on (exported_namespace,
        name) tenure_job_state{source="tenure-monitor", problem="false", state!="unknown"}, "namespace",
        "$1", "exported_namespace", "(.*)"))
      for: 3m
      labels:
        severity: warning
    - alert: TenureJobAbandoned
      annotations:
        description: Restore it if it is still needed. Otherwise remove its record with the command that
          `tenure runs -n {{ $labels.namespace }}` prints.
        summary: The CronJob of {{ $labels.name }} in {{ $labels.namespace }} is gone
      expr: max by (namespace, name, group, key) (label_replace( tenure_job_state{source="tenure-monitor",
        state="abandoned"} and on (job, instance) topk by (job) (1, tenure_monitor_last_read_timestamp_seconds{source="tenure-monitor"})
        or ( last_over_time(tenure_job_state{source="tenure-monitor", state="abandoned"}[150s]) or last_over_time(tenure_job_state{source="tenure-monitor",
        state="abandoned"}[1h]) and on (exported_namespace, name) label_replace( ALERTS{alertname="TenureJobAbandoned",
        alertstate="firing", severity="warning"}, "exported_namespace", "$1", "namespace", "(.*)") ) unless
        on (job) ( tenure_monitor_up_to_date{source="tenure-monitor"} == 1 unless on (job, instance) tenure_monitor_forbidden{source="tenure-monitor"}
        ) unless on (exported_namespace, name) tenure_job_state{source="tenure-monitor", problem="false",
        state!="unknown"}, "namespace", "$1", "exported_namespace", "(.*)"))
      for: 3m
      labels:
        severity: warning
    - alert: TenureJobFailed
      annotations:
        description: A later attempt has succeeded. `tenure runs -n {{ $labels.namespace }}` shows the
          last error.
        summary: The job {{ $labels.name }} in {{ $labels.namespace }} has failed three times within an
          hour
      expr: max by (namespace, name, group, key) (label_replace( max_over_time(tenure_job_third_failure_timestamp_seconds{source="tenure-monitor"}[1h]),
        "namespace", "$1", "exported_namespace", "(.*)")) > time() - 3600 unless on (namespace, name)
        last_over_time(ALERTS{alertname="TenureJobNotDone", alertstate="firing"}[1h])
      labels:
        severity: warning
    - alert: TenureMonitorDown
      annotations:
        description: A job whose work is missing may raise no alert. The monitor is not scraped, cannot
          read the API server, lacks a permission or has too many jobs. Find it with `kubectl get pods
          -A -l app.kubernetes.io/name=tenure,app.kubernetes.io/component=monitor`, and read its log.
        summary: Tenure's monitor does not report on every job
      expr: count( last_over_time(tenure_monitor_up_to_date{source="tenure-monitor"}[1h]) unless on (job)
        ( tenure_monitor_up_to_date{source="tenure-monitor"} == 1 and tenure_monitor_up_to_date{source="tenure-monitor"}
        offset 1m == 1 and time() - timestamp(tenure_monitor_up_to_date{source="tenure-monitor"}) < 120
        unless on (job, instance) tenure_monitor_forbidden{source="tenure-monitor"} > 0 unless on (job,
        instance) tenure_monitor_omitted_jobs{source="tenure-monitor"} > 0 )) or absent(count(last_over_time(tenure_monitor_up_to_date{source="tenure-monitor"}[1h])))
      for: 3m
      labels:
        severity: critical
  - name: tenure-runs
    rules:
    - alert: TenureRunOverdue
      annotations:
        description: A success is expected within 25h. See the attempts with `tenure runs -n shop --lease
          billing`. If there are none, look for a suspended CronJob or a scheduler that does not run.
        summary: The job of the lease billing in shop last succeeded {{ $value | humanizeDuration }} ago
      expr: |-
        max(max_over_time(tenure_monitor_last_read_timestamp_seconds{source="tenure-monitor"}[90900s]))
        - max(max_over_time(tenure_run_last_success_timestamp_seconds{source="tenure-monitor", exported_namespace="shop", name="billing", key=""}[90900s])) > 90000
        unless on () (
          ALERTS{alertname="TenureMonitorDown"} unless on () last_over_time(tenure_run_last_success_timestamp_seconds{source="tenure-monitor", exported_namespace="shop", name="billing", key=""}[150s])
          unless on () ALERTS{alertname="TenureRunOverdue", alertstate="firing", namespace="shop", lease="billing"}
        )
        unless on () (ALERTS{alertname="TenureJobNotDone", alertstate="firing", severity="critical", namespace="shop"} and on (name) last_over_time(tenure_cronjob_info{source="tenure-monitor", exported_namespace="shop", uses="billing"}[1h]) unless on () ALERTS{alertname="TenureRunOverdue", alertstate="firing", namespace="shop", lease="billing"})
      for: 300s
      labels:
        lease: billing
        namespace: shop
        reason: late
        severity: critical
    - alert: TenureRunOverdue
      annotations:
        description: A success is expected within 25h. See the attempts with `tenure runs -n shop --lease
          billing`. If there are none, check the names in prometheusRule.jobs, and that the job records
          its runs.
        summary: The job of the lease billing in shop has no known success
      expr: |-
        absent(max(tenure_run_last_success_timestamp_seconds{source="tenure-monitor", exported_namespace="shop", name="billing", key=""}))
        unless on () (
          (ALERTS{alertname="TenureMonitorDown", alertstate="firing"} or ALERTS{alertname="TenureMonitorDown"} and on () last_over_time(tenure_run_last_success_timestamp_seconds{source="tenure-monitor", exported_namespace="shop", name="billing", key=""}[15m]))
          unless on () ALERTS{alertname="TenureRunOverdue", alertstate="firing", namespace="shop", lease="billing"}
        )
        unless on () (ALERTS{alertname="TenureJobNotDone", alertstate="firing", severity="critical", namespace="shop"} and on (name) last_over_time(tenure_cronjob_info{source="tenure-monitor", exported_namespace="shop", uses="billing"}[1h]) unless on () ALERTS{alertname="TenureRunOverdue", alertstate="firing", namespace="shop", lease="billing"})
      for: 90300s
      labels:
        lease: billing
        namespace: shop
        reason: missing
        severity: critical
    - alert: TenureRunOverdue
      annotations:
        description: A success is expected within 1h30m. See the attempts with `tenure runs -n shop --group
          orders`. If there are none, look for a suspended CronJob or a scheduler that does not run.
        summary: The job digest of the group orders in shop last succeeded {{ $value | humanizeDuration
          }} ago
      expr: |-
        max(max_over_time(tenure_monitor_last_read_timestamp_seconds{source="tenure-monitor"}[6900s]))
        - max(max_over_time(tenure_run_last_success_timestamp_seconds{source="tenure-monitor", exported_namespace="shop", name="orders.runs", key="digest"}[6900s])) > 5400
        unless on () (
          ALERTS{alertname="TenureMonitorDown"} unless on () last_over_time(tenure_run_last_success_timestamp_seconds{source="tenure-monitor", exported_namespace="shop", name="orders.runs", key="digest"}[150s])
          unless on () ALERTS{alertname="TenureRunOverdue", alertstate="firing", namespace="shop", group="orders", key="digest"}
        )
        unless on () ((ALERTS{alertname="TenureJobNotDone", alertstate="firing", severity="critical", namespace="shop"} and on (name) last_over_time(tenure_cronjob_info{source="tenure-monitor", exported_namespace="shop", uses="orders/digest"}[1h]) or ALERTS{alertname="TenureJobNotDone", alertstate="firing", severity="critical", namespace="shop", group="orders", key="digest"}) unless on () ALERTS{alertname="TenureRunOverdue", alertstate="firing", namespace="shop", group="orders", key="digest"})
      for: 900s
      labels:
        group: orders
        key: digest
        namespace: shop
        reason: late
        severity: critical
    - alert: TenureRunOverdue
      annotations:
        description: A success is expected within 1h30m. See the attempts with `tenure runs -n shop --group
          orders`. If there are none, check the names in prometheusRule.jobs, and that the job records
          its runs.
        summary: The job digest of the group orders in shop has no known success
      expr: |-
        absent(max(tenure_run_last_success_timestamp_seconds{source="tenure-monitor", exported_namespace="shop", name="orders.runs", key="digest"}))
        unless on () (
          (ALERTS{alertname="TenureMonitorDown", alertstate="firing"} or ALERTS{alertname="TenureMonitorDown"} and on () last_over_time(tenure_run_last_success_timestamp_seconds{source="tenure-monitor", exported_namespace="shop", name="orders.runs", key="digest"}[15m]))
          unless on () ALERTS{alertname="TenureRunOverdue", alertstate="firing", namespace="shop", group="orders", key="digest"}
        )
        unless on () ((ALERTS{alertname="TenureJobNotDone", alertstate="firing", severity="critical", namespace="shop"} and on (name) last_over_time(tenure_cronjob_info{source="tenure-monitor", exported_namespace="shop", uses="orders/digest"}[1h]) or ALERTS{alertname="TenureJobNotDone", alertstate="firing", severity="critical", namespace="shop", group="orders", key="digest"}) unless on () ALERTS{alertname="TenureRunOverdue", alertstate="firing", namespace="shop", group="orders", key="digest"})
      for: 6300s
      labels:
        group: orders
        key: digest
        namespace: shop
        reason: missing
        severity: critical
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Delete=false
    helm.sh/resource-policy: Keep
  labels:
    app.kubernetes.io/part-of: tenure
  name: tenure-billing
  namespace: shop
rules:
- apiGroups:
  - coordination.k8s.io
  resourceNames:
  - billing
  resources:
  - leases
  verbs:
  - get
  - create
  - update
  - watch
- apiGroups:
  - tenure.dev
  resourceNames:
  - billing
  resources:
  - tenures
  - tenures/status
  verbs:
  - get
  - create
  - patch
- apiGroups:
  - events.k8s.io
  resources:
  - events
  verbs:
  - create
  - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Delete=false
    helm.sh/resource-policy: Keep
  labels:
    app.kubernetes.io/part-of: tenure
  name: tenure-ledger
  namespace: books
rules:
- apiGroups:
  - coordination.k8s.io
  resourceNames:
  - ledger
  resources:
  - leases
  verbs:
  - get
  - create
  - update
  - watch
- apiGroups:
  - tenure.dev
  resourceNames:
  - ledger
  resources:
  - tenures
  - tenures/status
  verbs:
  - get
  - create
  - patch
- apiGroups:
  - events.k8s.io
  resources:
  - events
  verbs:
  - create
  - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-weight: '-1'
  name: tenure-test
  namespace: tenure-system
rules:
- apiGroups:
  - coordination.k8s.io
  resourceNames:
  - tenure-test
  resources:
  - leases
  verbs:
  - get
  - create
  - update
  - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Delete=false
    helm.sh/resource-policy: Keep
  labels:
    app.kubernetes.io/part-of: tenure
  name: tenure:group:exports:default
  namespace: books
rules:
- apiGroups:
  - coordination.k8s.io
  resources:
  - leases
  verbs:
  - get
  - list
  - watch
  - create
  - update
  - delete
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Delete=false
    helm.sh/resource-policy: Keep
  labels:
    app.kubernetes.io/part-of: tenure
  name: tenure:group:orders:billing
  namespace: shop
rules:
- apiGroups:
  - coordination.k8s.io
  resources:
  - leases
  verbs:
  - get
  - list
  - watch
  - create
  - update
  - delete
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Delete=false
    helm.sh/resource-policy: Keep
  labels:
    app.kubernetes.io/part-of: tenure
  name: tenure-billing:audit
  namespace: shop
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: tenure-billing
subjects:
- kind: ServiceAccount
  name: audit
  namespace: shop
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Delete=false
    helm.sh/resource-policy: Keep
  labels:
    app.kubernetes.io/part-of: tenure
  name: tenure-billing:billing
  namespace: shop
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: tenure-billing
subjects:
- kind: ServiceAccount
  name: billing
  namespace: shop
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  labels:
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
  name: tenure-label-pod
  namespace: shop
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: tenure-label-pod
subjects:
- apiGroup: rbac.authorization.k8s.io
  kind: Group
  name: system:serviceaccounts:shop
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  labels:
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
  name: tenure-label-pod:audit
  namespace: shop
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: tenure-label-pod
subjects:
- kind: ServiceAccount
  name: audit
  namespace: shop
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  labels:
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
  name: tenure-label-pod:billing
  namespace: shop
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: tenure-label-pod
subjects:
- kind: ServiceAccount
  name: billing
  namespace: shop
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  labels:
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
  name: tenure-label-pod:default
  namespace: books
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: tenure-label-pod
subjects:
- kind: ServiceAccount
  name: default
  namespace: books
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Delete=false
    helm.sh/resource-policy: Keep
  labels:
    app.kubernetes.io/part-of: tenure
  name: tenure-lease
  namespace: shop
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: tenure-lease
subjects:
- apiGroup: rbac.authorization.k8s.io
  kind: Group
  name: system:serviceaccounts:shop
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Delete=false
    helm.sh/resource-policy: Keep
  labels:
    app.kubernetes.io/part-of: tenure
  name: tenure-ledger:default
  namespace: books
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: tenure-ledger
subjects:
- kind: ServiceAccount
  name: default
  namespace: books
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-weight: '-1'
  name: tenure-test
  namespace: tenure-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: tenure-test
subjects:
- kind: ServiceAccount
  name: tenure-test
  namespace: tenure-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Delete=false
    helm.sh/resource-policy: Keep
  labels:
    app.kubernetes.io/part-of: tenure
  name: tenure:group:exports:default
  namespace: books
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: tenure:group:exports:default
subjects:
- kind: ServiceAccount
  name: default
  namespace: books
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Delete=false
    helm.sh/resource-policy: Keep
  labels:
    app.kubernetes.io/part-of: tenure
  name: tenure:group:orders:billing
  namespace: shop
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: tenure:group:orders:billing
subjects:
- kind: ServiceAccount
  name: billing
  namespace: shop
---
apiVersion: v1
kind: ServiceAccount
metadata:
  labels:
    app.kubernetes.io/component: monitor
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
  name: tenure-monitor
  namespace: tenure-system
---
apiVersion: v1
kind: ServiceAccount
metadata:
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-weight: '-1'
  name: tenure-test
  namespace: tenure-system
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
  name: tenure-advice
spec:
  failurePolicy: Ignore
  matchConditions:
  - expression: |-
      [object.?spec.template.metadata, object.?spec.jobTemplate.spec.template.metadata].exists(m,
        ['tenure.dev/lease', 'tenure.dev/group'].exists(k, k in m.?annotations.orValue({})))
    name: asked
  matchConstraints:
    resourceRules:
    - apiGroups:
      - apps
      apiVersions:
      - v1
      operations:
      - CREATE
      - UPDATE
      resources:
      - deployments
      - statefulsets
      - daemonsets
    - apiGroups:
      - batch
      apiVersions:
      - v1
      operations:
      - CREATE
      - UPDATE
      resources:
      - jobs
      - cronjobs
  validations:
  - expression: |-
      !(variables.disabled.size() > 0) ||
      'disabled' in variables.notes[?'check.tenure.dev/accept'].orValue('').findAll(r'[^,\s]+')
    messageExpression: '"tenure: with TENURE_DISABLED, the command of " + string(variables.disabled[0].name)
      + " " + string(variables.disabled[0].env.exists(e, e.name == ''TENURE_DISABLED'' && (has(e.valueFrom)
      || e.?value.orValue('''').contains(''$(''))) ? ''may run'' : ''runs'') + " without the lease; remove
      the variable [disabled]"'
  - expression: |-
      !(variables.guessed) ||
      'guessed-container' in variables.notes[?'check.tenure.dev/accept'].orValue('').findAll(r'[^,\s]+')
    messageExpression: '"tenure: \"true\" guards the container " + string(variables.main) + ", and " +
      string(variables.pod.spec.containers.map(c, string(c.name)).filter(name, name != variables.main)[0])
      + " runs without the lease; write the name of the container that must wait in tenure.dev/exec [guessed-container]"'
  - expression: |-
      !(variables.constant.size() > 0) ||
      'constant-run-id' in variables.notes[?'check.tenure.dev/accept'].orValue('').findAll(r'[^,\s]+')
    messageExpression: '"tenure: the run id of " + string(variables.constant[0].name) + " never changes,
      so --once runs the first Job and skips all later ones; remove the id to get one for each scheduled
      time [constant-run-id]"'
  - expression: |-
      !(variables.undefined.size() > 0) ||
      'undefined-variable' in variables.notes[?'check.tenure.dev/accept'].orValue('').findAll(r'[^,\s]+')
    messageExpression: '"tenure: the run id of " + string(variables.undefined[0][0]) + " refers to " +
      string(variables.undefined[0][1]) + ", which is not defined before it in env, so the container exits
      with 64; define the variable, or remove the id to get the Job''s [undefined-variable]"'
  - expression: |-
      !(variables.hooked.size() > 0) ||
      'post-start-hook' in variables.notes[?'check.tenure.dev/accept'].orValue('').findAll(r'[^,\s]+')
    messageExpression: '"tenure: the postStart hook of " + string(variables.hooked[0].name) + " runs without
      the lease, also on standbys, where the command has not started; move its work into the command or
      into --on-acquire [post-start-hook]"'
  - expression: |-
      !(variables.clashing.size() > 0) ||
      'port-conflict' in variables.notes[?'check.tenure.dev/accept'].orValue('').findAll(r'[^,\s]+')
    messageExpression: '"tenure: " + string(variables.clashing[0].name) + " cannot listen on port " +
      string(variables.probePort) + ", which is the sidecar''s; put tenure into the port''s name if you
      mean the sidecar, or else add --probe-port=PORT to the sidecar''s flags [port-conflict]"'
  - expression: |-
      !(variables.withoutRunId.size() > 0) ||
      'image-variable' in variables.notes[?'check.tenure.dev/accept'].orValue('').findAll(r'[^,\s]+')
    messageExpression: '"tenure: " + string(variables.withoutRunId[0].name) + " starts only if its image
      sets a variable (" + string(''TENURE_RUN_ID, because outside a Job --once has no run id without
      --run-id'') + "); set the variable in env [image-variable]"'
  - expression: |-
      !(variables.withoutLease.size() > 0) ||
      'image-variable' in variables.notes[?'check.tenure.dev/accept'].orValue('').findAll(r'[^,\s]+')
    messageExpression: '"tenure: " + string(variables.withoutLease[0].name) + " starts only if its image
      sets a variable (" + string(''TENURE_LEASE or TENURE_GROUP, because --direct needs its own --lease
      or --group'') + "); set the variable in env [image-variable]"'
  - expression: |-
      !(variables.inheritsUser && variables.pod.spec.?securityContext.runAsUser.orValue(1) == 0) ||
      'root-sidecar' in variables.notes[?'check.tenure.dev/accept'].orValue('').findAll(r'[^,\s]+')
    messageExpression: '"tenure: the sidecar inherits runAsUser: 0 from the pod, and refuses to start
      as root; set tenure.dev/user to a user id such as 65532 [root-sidecar]"'
  - expression: |-
      !(variables.readOnlyRun.size() > 0) ||
      'read-only-run' in variables.notes[?'check.tenure.dev/accept'].orValue('').findAll(r'[^,\s]+')
    messageExpression: '"tenure: " + string(variables.readOnlyRun[0][0]) + " mounts " + string(variables.readOnlyRun[0][1])
      + " read-only, so Tenure''s sockets cannot be mounted below /run, to which /var/run links in most
      images; make that mount writable, or mount only the files that it needs [read-only-run]"'
  - expression: |-
      !(variables.withoutOnce.size() > 0) ||
      'run-id-without-once' in variables.notes[?'check.tenure.dev/accept'].orValue('').findAll(r'[^,\s]+')
    messageExpression: '"tenure: " + string(variables.withoutOnce[0].name) + " has --run-id without --once,
      so another pod repeats a finished run; add --once, or --no-once if the id is only a name [run-id-without-once]"'
  - expression: |-
      !(variables.hasStandbys && variables.unready && variables.standby != 'unready') ||
      'unready-standbys' in variables.notes[?'check.tenure.dev/accept'].orValue('').findAll(r'[^,\s]+')
    messageExpression: '"tenure: the readinessProbe fails on a standby, so a rollout never finishes; add
      the annotation tenure.dev/standby: ready; if a Service reaches the command, also add --label-pod
      to tenure.dev/flags and tenure.dev/role: holder to the Service''s selector [unready-standbys]"'
  - expression: |-
      !(variables.initWaits) ||
      'waiting-init-container' in variables.notes[?'check.tenure.dev/accept'].orValue('').findAll(r'[^,\s]+')
    messageExpression: '"tenure: the init container waits for the lease that another pod''s command holds,
      so a rollout never finishes; if both may run at once, give it a lease of its own with tenure.dev/exec-flags.CONTAINER:
      --direct --lease=OTHER [waiting-init-container]"'
  - expression: |-
      !(variables.unwrappedProbe) ||
      'unwrapped-probe' in variables.notes[?'check.tenure.dev/accept'].orValue('').findAll(r'[^,\s]+')
    messageExpression: '"tenure: an unwrapped livenessProbe or startupProbe restarts a command that waits
      for the lease, again and again; set tenure.dev/probes: wrap [unwrapped-probe]"'
  - expression: |-
      !(variables.takesHostPort) ||
      'host-port' in variables.notes[?'check.tenure.dev/accept'].orValue('').findAll(r'[^,\s]+')
    messageExpression: '"tenure: with hostNetwork the sidecar takes a port of the node, so a rollout''s
      new pod stays Pending unless another node is free; use the strategy Recreate, or maxSurge: 0 [host-port]"'
  variables:
  - expression: 'object.kind == ''Pod'' ? dyn(object) : object.kind == ''CronJob'' ? dyn(object).spec.jobTemplate.spec.template
      : dyn(object).spec.template'
    name: pod
  - expression: variables.pod.?metadata.annotations.orValue({})
    name: notes
  - expression: variables.notes[?'tenure.dev/lease'].orValue('')
    name: lease
  - expression: variables.pod.spec.?initContainers.orValue([])
    name: init
  - expression: variables.pod.spec.containers + variables.init.filter(c, !(c.name in ['tenure', 'tenure-install']))
    name: containers
  - expression: string((variables.pod.spec.containers.filter(c, c.name == variables.notes[?'kubectl.kubernetes.io/default-container'].orValue(''))
      + variables.pod.spec.containers)[0].name)
    name: main
  - expression: |-
      ['tenure.dev/exec', 'tenure.dev/control'].filter(k, variables.notes[?k].orValue('') == 'true' ||
        (k == 'tenure.dev/control' && 'tenure.dev/group' in variables.notes && !variables.notes[?k].orValue('').matches(r'[^,\s]')))
    name: defaulted
  - expression: |-
      'tenure.dev/exec' in variables.defaulted && variables.pod.spec.containers.size() > 1 &&
      variables.notes[?'kubectl.kubernetes.io/default-container'].orValue('') != variables.pod.spec.containers[0].name
    name: guessed
  - expression: '''tenure.dev/exec'' in variables.defaulted ? [variables.main] : variables.notes[?''tenure.dev/exec''].orValue('''').findAll(r''[^,\s]+'')'
    name: exec
  - expression: '''tenure.dev/control'' in variables.defaulted ? [variables.main] : variables.notes[?''tenure.dev/control''].orValue('''').findAll(r''[^,\s]+'')'
    name: control
  - expression: variables.containers.filter(c, c.name in variables.exec)
    name: guarded
  - expression: |-
      variables.guarded.filter(c, c.?command[?0].orValue('') != '/tenure/tenure' &&
        !(variables.init.exists(own, own.name == 'tenure-install') && ([''] + (c.?command.orValue([]) + c.?args.orValue([])).map(w, string(w)) + ['']).join('\n').contains('\n/tenure/tenure\nexec\n')))
    name: unwrapped
  - expression: |-
      string(variables.pod.?metadata.annotations[?'tenure.dev/flags'].orValue('')).findAll(r'(--(lease|slots|namespace|group|lock-rate|rebalance-delay|move-timeout|max-shards|generation-offset|preset|ride-out|stop-budget|lease-duration|renew-deadline|renew-interval|min-renew-interval|drift-allowance|absent-lease|min-generation|max-foreign-duration|step-aside-after|trial-timeout|pod-name|pod-uid|kubeconfig|context|embedded-port|embedded-versions|instance|status-socket|control-socket|control-socket-mode|control-socket-group|status-port|probe-port|readiness-policy|host-network|drain-timeout|hand-over-timeout|reader-grace|log-format|log-level|color|config|timeout|timeout-code|on-uncertain|kill-margin|run-id|hold-at-least|probe-state|lock|shards|fence|test-command|skip-check|output|on-acquire|signal-scope|stop-signal|reload-signal|leftover-timeout|schedule|time-zone|start-deadline|retries|resumes|retry-pause|max-runtime|overdue-after)|-[Elnot])\s+-?[^-\s]\S*|\S+').map(f,
        f.matches(r'^-[Elnot]') ? '--' + {"E":"timeout-code","l":"lease","n":"namespace","o":"output","t":"timeout"}[f.substring(1, 2)] + '=' + f.substring(2).trim() :
        f.matches(r'^--(no-)?(foreign-contenders|take-turns|await-decision|watch|embedded|status-tcp|probe|allow-host-network-tcp|events|tenure-resource|label-pod|client-go-metric-alias|direct|skip-if-held|once|rerun|require-fence|test-fence)(=(|true|True|TRUE|false|False|FALSE))?$') ?
          f.split('=')[0].replace('--no-', '--') + '=' + string(f.startsWith('--no-') == f.matches('=[fF]')) : f.findAll(r'\S+').join('='))
    name: flags
  - expression: variables.pod.spec.?restartPolicy.orValue('') in ['Never', 'OnFailure']
    name: ends
  - expression: variables.guarded.filter(c, !variables.ends && !variables.init.exists(own, own.name ==
      c.name && own.?restartPolicy.orValue('') != 'Always'))
    name: running
  - expression: |-
      variables.guarded.size() > 0 && variables.guarded.all(c, ['', '.' + c.name].exists(own, ('tenure.dev/schedule' + own) in variables.notes) ||
        variables.notes[?('tenure.dev/exec-flags.' + c.name)].orValue(variables.notes[?'tenure.dev/exec-flags'].orValue('')).findAll(r'\S+').exists(f, f.startsWith('--schedule')))
    name: onlySchedules
  - expression: variables.notes[?'tenure.dev/standby'].orValue('')
    name: standby
  - expression: '[[''''] + variables.flags.filter(f, f.startsWith(''--trial-timeout=''))].map(items, items[items.size()
      - 1])[0]'
    name: timeout
  - expression: variables.timeout.matches(r'=.*[1-9$]')
    name: asksTrial
  - expression: variables.notes[?'tenure.dev/probes'].orValue('wrap') != 'keep'
    name: wrapsProbes
  - expression: |-
      (variables.ends || 'rollouts-pod-template-hash' in variables.pod.?metadata.labels.orValue({}) ? ['no-revision'] : []) +
      (variables.exec.size() == 0 || !variables.wrapsProbes || variables.standby == 'unready' ? ['no-wrapper'] : []) +
      (variables.lease.contains(',') || [[''] + variables.flags.filter(f, f.startsWith('--slots='))].map(items, items[items.size() - 1])[0].matches(r'=.*[1-9$]') ? ['many-leases'] : [])
    name: obstacles
  - expression: |-
      variables.standby == 'ready' || (variables.standby == '' && variables.wrapsProbes && (variables.asksTrial || variables.onlySchedules ||
        [[''] + variables.flags.filter(f, f.startsWith('--label-pod='))].map(items, items[items.size() - 1])[0] == '--label-pod=true' ||
        (variables.running.size() > 0 && variables.running.all(c, !has(c.readinessProbe) || '--for=readiness' in c.?readinessProbe.exec.command.orValue([]) ||
          variables.notes[?('tenure.dev/exec-flags.' + c.name)].orValue(variables.notes[?'tenure.dev/exec-flags'].orValue('')).findAll(r'\S+').exists(f, f.startsWith('--shards'))))))
    name: readyStandby
  - expression: |-
      variables.guarded.filter(c, c.?env.orValue([]).exists(e, e.name == 'TENURE_DISABLED' &&
        (has(e.valueFrom) || !(e.?value.orValue('') in ['', '0', 'false', 'False', 'FALSE']))))
    name: disabled
  - expression: |-
      variables.guarded.map(c, [' ' + string(variables.notes[?('tenure.dev/exec-flags.' + c.name)].orValue(variables.notes[?'tenure.dev/exec-flags'].orValue('')).findAll(r'\S+').join(' ')).findAll(r'(--(lease|slots|namespace|group|lock-rate|rebalance-delay|move-timeout|max-shards|generation-offset|preset|ride-out|stop-budget|lease-duration|renew-deadline|renew-interval|min-renew-interval|drift-allowance|absent-lease|min-generation|max-foreign-duration|step-aside-after|trial-timeout|pod-name|pod-uid|kubeconfig|context|embedded-port|embedded-versions|instance|status-socket|control-socket|control-socket-mode|control-socket-group|status-port|probe-port|readiness-policy|host-network|drain-timeout|hand-over-timeout|reader-grace|log-format|log-level|color|config|timeout|timeout-code|on-uncertain|kill-margin|run-id|hold-at-least|probe-state|lock|shards|fence|test-command|skip-check|output|on-acquire|signal-scope|stop-signal|reload-signal|leftover-timeout|schedule|time-zone|start-deadline|retries|resumes|retry-pause|max-runtime|overdue-after)|-[Elnot])\s+-?[^-\s]\S*|\S+').map(f,
          f.matches(r'^-[Elnot]') ? '--' + {"E":"timeout-code","l":"lease","n":"namespace","o":"output","t":"timeout"}[f.substring(1, 2)] + '=' + f.substring(2).trim() :
          f.matches(r'^--(no-)?(foreign-contenders|take-turns|await-decision|watch|embedded|status-tcp|probe|allow-host-network-tcp|events|tenure-resource|label-pod|client-go-metric-alias|direct|skip-if-held|once|rerun|require-fence|test-fence)(=(|true|True|TRUE|false|False|FALSE))?$') ?
            f.split('=')[0].replace('--no-', '--') + '=' + string(f.startsWith('--no-') == f.matches('=[fF]')) : f.findAll(r'\S+').join('=')).map(f, string(f)).join(' ') + ' '].map(line, {
        'name': dyn(c.name), 'line': dyn(line), 'env': dyn(c.?env.orValue([])), 'hasEnvFrom': dyn(c.?envFrom.orValue([]).size() > 0),
        'once': dyn(line.contains(' --once=true ') && !line.contains(' --once=false ')),
        'id': dyn(line.contains(' --run-id=') ? line.find(r' --run-id=\S+') : c.?env.orValue([]).filter(e, e.name == 'TENURE_RUN_ID').map(e,
          has(e.valueFrom) ? '$(TENURE_RUN_ID)' : string(e.?value.orValue(''))).join(''))})[0])
    name: runs
  - expression: |-
      variables.runs.filter(run, run.once && !run.hasEnvFrom).map(run, [string(run.name)] + string(run.id).findAll(r'\$\([^)]*\)').filter(ref,
        !ref.matches(r'\((JOB_NAME|JOB_UID|JOB_COMPLETION_INDEX)\)|_SERVICE_HOST\)|_PORT') &&
        !run.env.exists(e, '$(' + e.name + ')' == ref))).filter(pair, pair.size() > 1)
    name: undefined
  - expression: |-
      variables.runs.filter(run, object.kind == 'CronJob' && run.once && run.id != '' && !run.line.contains(' --rerun=true ') &&
        (string(run.id) + string(run.line).findAll(r' --(lock|lease)=\S+').join('')).findAll(r'\$\([^)]*\)').all(ref,
          run.env.exists(e, '$(' + e.name + ')' == ref && !has(e.valueFrom) && !e.?value.orValue('').contains('$('))))
    name: constant
  - expression: |-
      !(object.kind in ['Job', 'CronJob']) && (object.kind == 'DaemonSet' || dyn(object).spec.?replicas.orValue(1) > 1 ||
        (object.kind == 'Deployment' && dyn(object).spec.?strategy.type.orValue('') != 'Recreate'))
    name: overlaps
  - expression: '!variables.readyStandby && variables.guarded.exists(c, has(c.readinessProbe))'
    name: unready
  - expression: variables.overlaps && (variables.unready || !variables.onlySchedules)
    name: hasStandbys
  - expression: variables.guarded.filter(c, c.?lifecycle.postStart.hasValue() && !c.?lifecycle.postStart.sleep.hasValue())
    name: hooked
  - expression: |-
      variables.init.exists(c, c.name == 'tenure') ? variables.init.filter(c, c.name == 'tenure')[0].?ports[?0].containerPort.orValue(0) :
      [[7422] + variables.flags.filter(f, f.matches(r'^--probe-port=(0*([0-9]|[1-9]\d|[1-9]\d\d|[1-9]\d\d\d|[1-5]\d\d\d\d|6[0-4]\d\d\d|65[0-4]\d\d|655[0-2]\d|6553[0-5]))$')).map(f, int(f.split('=')[1])).filter(port, port > 0)].map(items, items[items.size() - 1])[0]
    name: probePort
  - expression: |-
      variables.containers.filter(c, c.?ports.orValue([]).exists(p,
        p.containerPort == variables.probePort && p.?protocol.orValue('TCP') == 'TCP' && !p.?name.orValue('').contains('tenure')))
    name: clashing
  - expression: |-
      variables.guarded.filter(c, c.?envFrom.orValue([]).size() == 0).map(c, {'name': string(c.name), 'line': ' ' + (
        string(((variables.lease.contains(',') && !variables.notes[?('tenure.dev/exec-flags.' + c.name)].orValue(variables.notes[?'tenure.dev/exec-flags'].orValue('')).findAll(r'\S+').join(' ').matches(r'(^|\s)(--lease([=\s]|$)|-l)|(^| )--(lock|shards)[= ]') ? ['--lease', string(variables.lease)] : []) + variables.notes[?('tenure.dev/exec-flags.' + c.name)].orValue(variables.notes[?'tenure.dev/exec-flags'].orValue('')).findAll(r'\S+')).join(' ')).findAll(r'(--(lease|slots|namespace|group|lock-rate|rebalance-delay|move-timeout|max-shards|generation-offset|preset|ride-out|stop-budget|lease-duration|renew-deadline|renew-interval|min-renew-interval|drift-allowance|absent-lease|min-generation|max-foreign-duration|step-aside-after|trial-timeout|pod-name|pod-uid|kubeconfig|context|embedded-port|embedded-versions|instance|status-socket|control-socket|control-socket-mode|control-socket-group|status-port|probe-port|readiness-policy|host-network|drain-timeout|hand-over-timeout|reader-grace|log-format|log-level|color|config|timeout|timeout-code|on-uncertain|kill-margin|run-id|hold-at-least|probe-state|lock|shards|fence|test-command|skip-check|output|on-acquire|signal-scope|stop-signal|reload-signal|leftover-timeout|schedule|time-zone|start-deadline|retries|resumes|retry-pause|max-runtime|overdue-after)|-[Elnot])\s+-?[^-\s]\S*|\S+').map(f,
          f.matches(r'^-[Elnot]') ? '--' + {"E":"timeout-code","l":"lease","n":"namespace","o":"output","t":"timeout"}[f.substring(1, 2)] + '=' + f.substring(2).trim() :
          f.matches(r'^--(no-)?(foreign-contenders|take-turns|await-decision|watch|embedded|status-tcp|probe|allow-host-network-tcp|events|tenure-resource|label-pod|client-go-metric-alias|direct|skip-if-held|once|rerun|require-fence|test-fence)(=(|true|True|TRUE|false|False|FALSE))?$') ?
            f.split('=')[0].replace('--no-', '--') + '=' + string(f.startsWith('--no-') == f.matches('=[fF]')) : f.findAll(r'\S+').join('=')) +
        c.?env.orValue([]).map(e, string(e.name))).join(' ') + ' '}).filter(c, !c.line.matches(r' \$\('))
    name: commands
  - expression: |-
      variables.commands.filter(c, !(object.kind in ['Job', 'CronJob']) && c.line.matches(' --(once|rerun)=true ') &&
        !c.line.matches(' (--once=false |--run-id=|(TENURE_RUN_ID|JOB_NAME) )'))
    name: withoutRunId
  - expression: |-
      variables.commands.filter(c, c.line.contains(' --direct=true ') && !c.line.matches(' (--config=|TENURE_CONFIG )') &&
        !c.line.matches(c.line.matches(' --(lock|shards)=') ? ' (--group=|TENURE_GROUP )' : ' (--lease=|--embedded=true |TENURE_LEASE )'))
    name: withoutLease
  - expression: variables.runs.filter(run, run.line.contains(' --run-id=') && !run.line.matches(' (--once=|--rerun=true
      )'))
    name: withoutOnce
  - expression: |-
      variables.containers.filter(c, c.name in variables.exec || c.name in variables.control || !variables.init.exists(own, own.name == c.name)).map(c,
        [string(c.name)] + c.?volumeMounts.orValue([]).filter(m, m.?readOnly.orValue(false) && m.mountPath.matches('^(/var)?/run/?$')).map(m, string(m.mountPath))
      ).filter(pair, pair.size() > 1)
    name: readOnlyRun
  - expression: |-
      variables.init.exists(c, c.name == 'tenure') ? variables.init.exists(c, c.name == 'tenure' && !c.?securityContext.runAsUser.hasValue()) :
      variables.notes[?'tenure.dev/user'].orValue('65532') == 'auto'
    name: inheritsUser
  - expression: |-
      !variables.guarded.all(c, (variables.wrapsProbes && variables.unwrapped.exists(u, u.name == c.name)) ||
        [c.?livenessProbe, c.?startupProbe].all(p, !p.hasValue() || p.?exec.command[?0].orValue('') == '/tenure/tenure'))
    name: unwrappedProbe
  - expression: |-
      variables.hasStandbys && !('tenure.dev/group' in variables.notes) && variables.pod.spec.containers.exists(c, c.name in variables.exec) &&
      variables.init.exists(c, c.name in variables.exec && !has(c.restartPolicy) && !('--direct' in variables.notes[?('tenure.dev/exec-flags.' + c.name)].orValue(variables.notes[?'tenure.dev/exec-flags'].orValue('')).findAll(r'\S+')))
    name: initWaits
  - expression: |-
      object.kind == 'Deployment' && variables.pod.spec.?hostNetwork.orValue(false) && !variables.pod.spec.containers.exists(c, has(c.ports)) &&
      dyn(object).spec.?strategy.type.orValue('') != 'Recreate' && !string(dyn(object).spec.?strategy.rollingUpdate.maxSurge.orValue(1)).startsWith('0')
    name: takesHostPort
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
  name: tenure-check
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: |-
      [object.?metadata, object.?spec.template.metadata, object.?spec.jobTemplate.metadata, object.?spec.jobTemplate.spec.template.metadata].exists(m,
        m.?annotations.orValue({}).exists(k, k.startsWith('tenure.dev/')) ||
        m.?labels.orValue({}).exists(k, k in ["tenure.dev/lease", "tenure.dev/group", "tenure.dev/exec", "tenure.dev/exec-flags", "tenure.dev/command", "tenure.dev/flags", "tenure.dev/control", "tenure.dev/probes", "tenure.dev/standby", "tenure.dev/resources", "tenure.dev/user", "tenure.dev/schedule", "tenure.dev/time-zone", "tenure.dev/start-deadline", "tenure.dev/retries", "tenure.dev/resumes", "tenure.dev/retry-pause", "tenure.dev/max-runtime", "tenure.dev/overdue-after"])) ||
      [object.?spec, object.?spec.template.spec, object.?spec.jobTemplate.spec.template.spec].exists(s,
        s.?schedulingGates.orValue([]).exists(g, g.name == 'tenure.dev/inject'))
    name: asked
  - expression: '!has(object.metadata.deletionTimestamp)'
    name: stays
  - expression: |-
      oldObject == null || [object.?spec.template, object.?spec.jobTemplate] != [oldObject.?spec.template, oldObject.?spec.jobTemplate] ||
      [object.metadata.?annotations, object.metadata.?labels].exists(m, m.orValue({}).exists(k, k.startsWith('tenure.dev/')))
    name: changed
  matchConstraints:
    resourceRules:
    - apiGroups:
      - ''
      apiVersions:
      - v1
      operations:
      - CREATE
      resources:
      - pods
    - apiGroups:
      - apps
      apiVersions:
      - v1
      operations:
      - CREATE
      - UPDATE
      resources:
      - deployments
      - statefulsets
      - daemonsets
    - apiGroups:
      - batch
      apiVersions:
      - v1
      operations:
      - CREATE
      - UPDATE
      resources:
      - jobs
      - cronjobs
  validations:
  - expression: variables.unknown.size() == 0
    messageExpression: '''tenure: there is no annotation '' + variables.unknown[0] + ''. There are: tenure.dev/lease,
      tenure.dev/group, tenure.dev/exec, tenure.dev/exec-flags, tenure.dev/command, tenure.dev/flags,
      tenure.dev/control, tenure.dev/probes, tenure.dev/standby, tenure.dev/resources, tenure.dev/user,
      tenure.dev/schedule, tenure.dev/time-zone, tenure.dev/start-deadline, tenure.dev/retries, tenure.dev/resumes,
      tenure.dev/retry-pause, tenure.dev/max-runtime, tenure.dev/overdue-after'''
  - expression: variables.asks
    messageExpression: |-
      "tenure: put tenure.dev/lease: NAME into the annotations of the pod template (" +
      (object.kind == 'CronJob' ? "spec.jobTemplate.spec.template.metadata.annotations" : object.kind == 'Pod' ? "metadata.annotations" : "spec.template.metadata.annotations") +
      "). With another prefix, as a label, or on the " + object.kind + " itself, it does nothing. The same holds for tenure.dev/group"
  - expression: |-
      !('tenure.dev/lease' in variables.notes) ||
      variables.lease.split(',').all(l, l.size() <= 253 && l.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$'))
    messageExpression: '''tenure: tenure.dev/lease: "'' + variables.lease + ''" cannot be the name of
      a Lease. Use small letters, digits, - and . For several leases: a,b'''
  - expression: '!variables.lease.split('','').exists(l, variables.lease.split('','').filter(same, same
      == l).size() > 1)'
    messageExpression: '''tenure: tenure.dev/lease: "'' + variables.lease + ''" has a name twice. Write
      each once'''
  - expression: '!([''tenure.dev/flags'', ''tenure.dev/exec-flags'', ''tenure.dev/command''] + variables.specific).exists(k,
      variables.notes[?k].orValue('''').matches("[\"'']"))'
    message: 'tenure: remove the quotes from tenure.dev/flags, tenure.dev/exec-flags and tenure.dev/command.
      No shell reads them: each space begins a new word. For a word with spaces, write $(NAME) and set
      NAME in the container''s env'
  - expression: '!variables.flags.exists(f, f.split(''='')[0] == ''--lease'')'
    message: 'tenure: tenure.dev/flags: --lease belongs into tenure.dev/lease. For several leases: a,b'
  - expression: '!variables.notes[?''tenure.dev/flags''].orValue('''').matches(r''(^|\s)--group([=\s]|$)'')'
    message: 'tenure: tenure.dev/flags: --group belongs in tenure.dev/group'
  - expression: '''tenure.dev/group'' in variables.notes || !variables.execFlags.exists(f, f.matches(''(^|
      )--(lock|shards)[= ]''))'
    message: 'tenure: tenure.dev/exec-flags: --lock and --shards need a group. Add the annotation tenure.dev/group:
      NAME'
  - expression: '''tenure.dev/lease'' in variables.notes || variables.execFlags.all(f, f.matches(''(^|
      )--(lock|shards)[= ]''))'
    message: 'tenure: the pod has a group and no lease, so say in tenure.dev/exec-flags what the command
      holds: --lock=KEY or --shards=N'
  - expression: variables.exec.size() > 0 || !(['exec', 'exec-flags', 'command', 'probes', 'standby',
      'schedule', 'time-zone', 'start-deadline', 'retries', 'resumes', 'retry-pause', 'max-runtime', 'overdue-after'].map(k,
      'tenure.dev/' + k) + variables.specific).exists(k, k in variables.notes)
    messageExpression: '''tenure: tenure.dev/exec is missing or empty. Write there which container has
      to wait for the lease: '' + variables.names.join('' or '')'
  - expression: variables.exec.all(name, name in variables.names)
    messageExpression: '''tenure: tenure.dev/exec: there is no container "'' + variables.exec.filter(name,
      !(name in variables.names))[0] + ''"; it can be one of: '' + variables.names.join('', '')'
  - expression: variables.control.all(name, name in variables.names)
    messageExpression: '''tenure: tenure.dev/control: there is no container "'' + variables.control.filter(name,
      !(name in variables.names))[0] + ''"; it can be one of: '' + variables.names.join('', '')'
  - expression: variables.strays.size() == 0
    messageExpression: '''tenure: '' + variables.strays[0] + '': that container is not named in tenure.dev/exec.
      Add it there, or remove this annotation'''
  - expression: variables.commandless.size() == 0
    messageExpression: |-
      "tenure: tenure.dev/exec: container \"" + variables.commandless[0].name + "\" sets no `command`, and what its image would run cannot be seen here. " +
      "Write the image's ENTRYPOINT into `command` or into the annotation tenure.dev/command (`docker inspect IMAGE` shows it); without `args`, its CMD too"
  - expression: variables.twoCommands.size() == 0
    messageExpression: '"tenure: container \"" + variables.twoCommands[0].name + "\" sets `command`, and
      tenure.dev/command gives it another. Remove one, or name the container that has none: tenure.dev/command.NAME"'
  - expression: variables.portless.size() == 0
    messageExpression: '"tenure: a probe of container \"" + variables.portless[0].name + "\" names a port
      that is not among the container''s `ports`. Declare it, or use its number"'
  - expression: variables.runIds.all(id, variables.runIds.filter(same, same == id).size() == 1)
    message: 'tenure: two containers have --once with the same run id, so the second would be skipped.
      Give each its own --run-id in tenure.dev/exec-flags.NAME'
  - expression: '!(''tenure.dev/group'' in variables.notes) || variables.notes[''tenure.dev/group''].matches("^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$")'
    message: 'tenure: tenure.dev/group: expected at most 63 lower-case letters, digits and inner dashes'
  - expression: '!(''tenure.dev/probes'' in variables.notes) || variables.notes[''tenure.dev/probes''].matches("^(wrap|keep)$")'
    message: 'tenure: tenure.dev/probes: expected wrap or keep'
  - expression: '!(''tenure.dev/resources'' in variables.notes) || variables.notes[''tenure.dev/resources''].matches("^[,\\s]*((requests|limits)\\.(cpu|memory|ephemeral-storage)=[0-9]+(\\.[0-9]+)?(m|k|[MGT]|[KMGT]i)?([,\\s]+|$))*$")'
    message: 'tenure: tenure.dev/resources: expected a list such as requests.cpu=50m,limits.memory=64Mi'
  - expression: '!(''tenure.dev/standby'' in variables.notes) || variables.notes[''tenure.dev/standby''].matches("^(ready|unready)$")'
    message: 'tenure: tenure.dev/standby: expected ready or unready'
  - expression: '!(''tenure.dev/user'' in variables.notes) || variables.notes[''tenure.dev/user''].matches("^(auto|[1-9][0-9]{0,9})$")'
    message: 'tenure: tenure.dev/user: expected auto, or a user id other than 0'
  - expression: variables.wrapsProbes || !variables.readyStandby
    message: 'tenure: tenure.dev/standby: ready has to wrap the readinessProbe, but probes is set to keep.
      Add tenure.dev/probes: wrap'
  - expression: variables.pod.spec.?os.name.orValue('') != 'windows'
    message: 'tenure: the sidecar needs Linux, and spec.os.name says windows'
  - expression: |-
      !['kubernetes.io/os', 'beta.kubernetes.io/os'].exists(k, variables.pod.spec.?nodeSelector[?k].orValue('') == 'windows') &&
      !(variables.nodeTerms.size() > 0 && variables.nodeTerms.all(term, term.?matchExpressions.orValue([]).exists(e,
        e.key == 'kubernetes.io/os' && e.operator == 'In' && e.?values.orValue([]) == ['windows'])))
    message: 'tenure: the sidecar needs Linux, and the nodeSelector or nodeAffinity selects Windows nodes'
  - expression: variables.flagProblems.size() == 0
    messageExpression: '''tenure: '' + variables.flagProblems[0]'
  - expression: variables.early.size() == 0
    messageExpression: '"tenure: the init container \"" + variables.early[0] + "\" comes before Tenure''s,
      which it needs. Run `tenure inject` after the last patch"'
  - expression: variables.nesting.size() == 0
    messageExpression: '"tenure: container \"" + variables.nesting[0].name + "\" mounts a volume below
      /tenure/, /run/tenure/ or /run/tenure-control/, which Tenure mounts read-only. Mount it elsewhere"'
  - expression: 'variables.pod.spec.?volumes.orValue([]).all(v, v.name == ''tenure-token'' ? has(v.projected)
      : !(v.name in [''tenure-status'', ''tenure-control'', ''tenure-bin'', ''tenure-probe'']) || has(v.emptyDir))'
    message: 'tenure: the pod has a volume of its own with a name that the sidecar''s volumes have: tenure-status,
      tenure-control, tenure-bin, tenure-probe or tenure-token. Rename it'
  - expression: object.kind != 'Pod' || !variables.asks || variables.injected
    message: 'tenure: the pod asks for a lease, but the sidecar was not injected. Does `kubectl get mutatingadmissionpolicies,mutatingadmissionpolicybindings`
      show tenure-inject twice? Does the pod have an init container named tenure of its own? Then remove
      that'
  variables:
  - expression: 'object.kind == ''Pod'' ? dyn(object) : object.kind == ''CronJob'' ? dyn(object).spec.jobTemplate.spec.template
      : dyn(object).spec.template'
    name: pod
  - expression: variables.pod.?metadata.annotations.orValue({})
    name: notes
  - expression: variables.notes[?'tenure.dev/lease'].orValue('')
    name: lease
  - expression: variables.pod.spec.?initContainers.orValue([])
    name: init
  - expression: variables.pod.spec.containers + variables.init.filter(c, !(c.name in ['tenure', 'tenure-install']))
    name: containers
  - expression: string((variables.pod.spec.containers.filter(c, c.name == variables.notes[?'kubectl.kubernetes.io/default-container'].orValue(''))
      + variables.pod.spec.containers)[0].name)
    name: main
  - expression: |-
      ['tenure.dev/exec', 'tenure.dev/control'].filter(k, variables.notes[?k].orValue('') == 'true' ||
        (k == 'tenure.dev/control' && 'tenure.dev/group' in variables.notes && !variables.notes[?k].orValue('').matches(r'[^,\s]')))
    name: defaulted
  - expression: |-
      'tenure.dev/exec' in variables.defaulted && variables.pod.spec.containers.size() > 1 &&
      variables.notes[?'kubectl.kubernetes.io/default-container'].orValue('') != variables.pod.spec.containers[0].name
    name: guessed
  - expression: '''tenure.dev/exec'' in variables.defaulted ? [variables.main] : variables.notes[?''tenure.dev/exec''].orValue('''').findAll(r''[^,\s]+'')'
    name: exec
  - expression: '''tenure.dev/control'' in variables.defaulted ? [variables.main] : variables.notes[?''tenure.dev/control''].orValue('''').findAll(r''[^,\s]+'')'
    name: control
  - expression: variables.containers.filter(c, c.name in variables.exec)
    name: guarded
  - expression: |-
      variables.guarded.filter(c, c.?command[?0].orValue('') != '/tenure/tenure' &&
        !(variables.init.exists(own, own.name == 'tenure-install') && ([''] + (c.?command.orValue([]) + c.?args.orValue([])).map(w, string(w)) + ['']).join('\n').contains('\n/tenure/tenure\nexec\n')))
    name: unwrapped
  - expression: |-
      string(variables.pod.?metadata.annotations[?'tenure.dev/flags'].orValue('')).findAll(r'(--(lease|slots|namespace|group|lock-rate|rebalance-delay|move-timeout|max-shards|generation-offset|preset|ride-out|stop-budget|lease-duration|renew-deadline|renew-interval|min-renew-interval|drift-allowance|absent-lease|min-generation|max-foreign-duration|step-aside-after|trial-timeout|pod-name|pod-uid|kubeconfig|context|embedded-port|embedded-versions|instance|status-socket|control-socket|control-socket-mode|control-socket-group|status-port|probe-port|readiness-policy|host-network|drain-timeout|hand-over-timeout|reader-grace|log-format|log-level|color|config|timeout|timeout-code|on-uncertain|kill-margin|run-id|hold-at-least|probe-state|lock|shards|fence|test-command|skip-check|output|on-acquire|signal-scope|stop-signal|reload-signal|leftover-timeout|schedule|time-zone|start-deadline|retries|resumes|retry-pause|max-runtime|overdue-after)|-[Elnot])\s+-?[^-\s]\S*|\S+').map(f,
        f.matches(r'^-[Elnot]') ? '--' + {"E":"timeout-code","l":"lease","n":"namespace","o":"output","t":"timeout"}[f.substring(1, 2)] + '=' + f.substring(2).trim() :
        f.matches(r'^--(no-)?(foreign-contenders|take-turns|await-decision|watch|embedded|status-tcp|probe|allow-host-network-tcp|events|tenure-resource|label-pod|client-go-metric-alias|direct|skip-if-held|once|rerun|require-fence|test-fence)(=(|true|True|TRUE|false|False|FALSE))?$') ?
          f.split('=')[0].replace('--no-', '--') + '=' + string(f.startsWith('--no-') == f.matches('=[fF]')) : f.findAll(r'\S+').join('='))
    name: flags
  - expression: variables.pod.spec.?restartPolicy.orValue('') in ['Never', 'OnFailure']
    name: ends
  - expression: variables.guarded.filter(c, !variables.ends && !variables.init.exists(own, own.name ==
      c.name && own.?restartPolicy.orValue('') != 'Always'))
    name: running
  - expression: |-
      variables.guarded.size() > 0 && variables.guarded.all(c, ['', '.' + c.name].exists(own, ('tenure.dev/schedule' + own) in variables.notes) ||
        variables.notes[?('tenure.dev/exec-flags.' + c.name)].orValue(variables.notes[?'tenure.dev/exec-flags'].orValue('')).findAll(r'\S+').exists(f, f.startsWith('--schedule')))
    name: onlySchedules
  - expression: variables.notes[?'tenure.dev/standby'].orValue('')
    name: standby
  - expression: '[[''''] + variables.flags.filter(f, f.startsWith(''--trial-timeout=''))].map(items, items[items.size()
      - 1])[0]'
    name: timeout
  - expression: variables.timeout.matches(r'=.*[1-9$]')
    name: asksTrial
  - expression: variables.notes[?'tenure.dev/probes'].orValue('wrap') != 'keep'
    name: wrapsProbes
  - expression: |-
      (variables.ends || 'rollouts-pod-template-hash' in variables.pod.?metadata.labels.orValue({}) ? ['no-revision'] : []) +
      (variables.exec.size() == 0 || !variables.wrapsProbes || variables.standby == 'unready' ? ['no-wrapper'] : []) +
      (variables.lease.contains(',') || [[''] + variables.flags.filter(f, f.startsWith('--slots='))].map(items, items[items.size() - 1])[0].matches(r'=.*[1-9$]') ? ['many-leases'] : [])
    name: obstacles
  - expression: |-
      variables.standby == 'ready' || (variables.standby == '' && variables.wrapsProbes && (variables.asksTrial || variables.onlySchedules ||
        [[''] + variables.flags.filter(f, f.startsWith('--label-pod='))].map(items, items[items.size() - 1])[0] == '--label-pod=true' ||
        (variables.running.size() > 0 && variables.running.all(c, !has(c.readinessProbe) || '--for=readiness' in c.?readinessProbe.exec.command.orValue([]) ||
          variables.notes[?('tenure.dev/exec-flags.' + c.name)].orValue(variables.notes[?'tenure.dev/exec-flags'].orValue('')).findAll(r'\S+').exists(f, f.startsWith('--shards'))))))
    name: readyStandby
  - expression: variables.containers.map(c, c.name)
    name: names
  - expression: variables.notes.filter(k, k.matches(r'^tenure\.dev/(command|exec-flags|schedule|time-zone|start-deadline|retries|resumes|retry-pause|max-runtime|overdue-after)\.'))
    name: specific
  - expression: |-
      (object.metadata.?annotations.orValue({}).map(k, k) + variables.notes.map(k, k)).filter(k,
        k.startsWith('tenure.dev/') && !(k in ["tenure.dev/lease", "tenure.dev/group", "tenure.dev/exec", "tenure.dev/exec-flags", "tenure.dev/command", "tenure.dev/flags", "tenure.dev/control", "tenure.dev/probes", "tenure.dev/standby", "tenure.dev/resources", "tenure.dev/user", "tenure.dev/schedule", "tenure.dev/time-zone", "tenure.dev/start-deadline", "tenure.dev/retries", "tenure.dev/resumes", "tenure.dev/retry-pause", "tenure.dev/max-runtime", "tenure.dev/overdue-after"]) && !(k in variables.specific))
    name: unknown
  - expression: variables.specific.filter(k, !(k.split('.', 3)[2] in variables.exec))
    name: strays
  - expression: variables.unwrapped.filter(c, !has(c.command) && variables.notes[?('tenure.dev/command.'
      + c.name)].orValue(variables.notes[?'tenure.dev/command'].orValue('')).findAll(r'\S+').size() ==
      0)
    name: commandless
  - expression: variables.unwrapped.filter(c, has(c.command) && variables.notes[?('tenure.dev/command.'
      + c.name)].orValue(variables.notes[?'tenure.dev/command'].orValue('')).findAll(r'\S+').size() >
      0)
    name: twoCommands
  - expression: 'variables.unwrapped.filter(c, (variables.wrapsProbes && ([c.?startupProbe, c.?livenessProbe]
      + (variables.readyStandby ? [c.?readinessProbe] : [])).exists(p, [p.?httpGet.port, p.?tcpSocket.port].exists(port,
      type(port.orValue(0)) == string && !c.?ports.orValue([]).exists(own, own.?name == port)))))'
    name: portless
  - expression: |-
      variables.guarded.map(c, variables.notes[?('tenure.dev/exec-flags.' + c.name)].orValue(variables.notes[?'tenure.dev/exec-flags'].orValue('')).findAll(r'\S+').join(' ')).filter(f,
        f.matches('(^| )--once(=true|=True|=TRUE)?( |$)')).map(f, f.find(r'--run-id[= ]\S+').replace(' ', '='))
    name: runIds
  - expression: '[''tenure.dev/lease'', ''tenure.dev/group''].exists(k, k in variables.notes)'
    name: asks
  - expression: variables.guarded.map(c, variables.notes[?('tenure.dev/exec-flags.' + c.name)].orValue(variables.notes[?'tenure.dev/exec-flags'].orValue('')).findAll(r'\S+').join('
      ')).filter(f, !f.matches('(^| )--direct(=true)?( |$)'))
    name: execFlags
  - expression: string(variables.lease).findAll('[^,]+')
    name: leases
  - expression: (variables.flags + [dyn("--status-tcp=true")]).filter(f, f.startsWith('--slots=')).map(f,
      f.split('=', 2)[1]).join(',').findAll('[^,]+').filter(n, n.matches('^[0-9]{1,9}$')).map(n, int(n))
    name: slots
  - expression: |-
      [{'where': dyn('tenure.dev/flags'), 'given': dyn(variables.flags),
        'facts': dyn(['run'] + (variables.leases.size() == 1 ? ['one-lease'] : []) + variables.obstacles)}] +
      variables.guarded.map(c, {
        'where': dyn('tenure.dev/exec-flags of container "' + c.name + '"'),
        'given': dyn(
          string(((variables.lease.contains(',') && !variables.notes[?('tenure.dev/exec-flags.' + c.name)].orValue(variables.notes[?'tenure.dev/exec-flags'].orValue('')).findAll(r'\S+').join(' ').matches(r'(^|\s)(--lease([=\s]|$)|-l)|(^| )--(lock|shards)[= ]') ? ['--lease', string(variables.lease)] : []) + variables.notes[?('tenure.dev/exec-flags.' + c.name)].orValue(variables.notes[?'tenure.dev/exec-flags'].orValue('')).findAll(r'\S+') + ["schedule","time-zone","start-deadline","retries","resumes","retry-pause","max-runtime","overdue-after"].filter(k, ('tenure.dev/' + k) in variables.notes || ('tenure.dev/' + k + '.' + c.name) in variables.notes).map(k, '--' + k + '=' + string(variables.notes[?('tenure.dev/' + k + '.' + c.name)].orValue(variables.notes[?('tenure.dev/' + k)].orValue('')))).map(w, w.findAll(r'\S+').join('\u00a0'))).join(' ')).findAll(r'(--(lease|slots|namespace|group|lock-rate|rebalance-delay|move-timeout|max-shards|generation-offset|preset|ride-out|stop-budget|lease-duration|renew-deadline|renew-interval|min-renew-interval|drift-allowance|absent-lease|min-generation|max-foreign-duration|step-aside-after|trial-timeout|pod-name|pod-uid|kubeconfig|context|embedded-port|embedded-versions|instance|status-socket|control-socket|control-socket-mode|control-socket-group|status-port|probe-port|readiness-policy|host-network|drain-timeout|hand-over-timeout|reader-grace|log-format|log-level|color|config|timeout|timeout-code|on-uncertain|kill-margin|run-id|hold-at-least|probe-state|lock|shards|fence|test-command|skip-check|output|on-acquire|signal-scope|stop-signal|reload-signal|leftover-timeout|schedule|time-zone|start-deadline|retries|resumes|retry-pause|max-runtime|overdue-after)|-[Elnot])\s+-?[^-\s]\S*|\S+').map(f,
            f.matches(r'^-[Elnot]') ? '--' + {"E":"timeout-code","l":"lease","n":"namespace","o":"output","t":"timeout"}[f.substring(1, 2)] + '=' + f.substring(2).trim() :
            f.matches(r'^--(no-)?(foreign-contenders|take-turns|await-decision|watch|embedded|status-tcp|probe|allow-host-network-tcp|events|tenure-resource|label-pod|client-go-metric-alias|direct|skip-if-held|once|rerun|require-fence|test-fence)(=(|true|True|TRUE|false|False|FALSE))?$') ?
              f.split('=')[0].replace('--no-', '--') + '=' + string(f.startsWith('--no-') == f.matches('=[fF]')) : f.findAll(r'\S+').join('='))),
        'facts': dyn(['exec'] + ((variables.init.exists(own, own.name == c.name) ? c.?restartPolicy.orValue('') != 'Always' : variables.ends) ? ['must-finish'] : []))})
    name: commands
  - expression: |-
      variables.commands.filter(command, command.given.size() > 0 && !command.given.exists(f, f.matches(r'^(--$|[^=]*\$\()'))).map(command,
        [command.given.filter(f, f.matches(r'^--(lease|lock|fence|skip-check|on-acquire|stop-signal|reload-signal)=') ||
          f == [command.given.filter(other, other.split('=')[0] == f.split('=')[0])].map(items, items[items.size() - 1])[0])].map(flags, {
          'where': dyn(command.where), 'flags': dyn(flags),
          'line': dyn((command.facts.map(f, string(f)) + flags.map(f, string(f)) +
            (flags.filter(f, f.startsWith('--lease=')).map(f, f.split('=', 2)[1]).join(',').findAll('[^,]+').all(l, l in variables.leases || l.contains('$(') ||
              variables.leases.exists(own, l == own + l.find('-[0-9]{1,2}$') && variables.slots.exists(n, int(l.find('[0-9]+$')) < n))) ? [] : ['foreign-lease']) +
            ([flags.filter(f, f.startsWith('--lock='))].exists(locks, locks.exists(f, f != locks[0])) ? ['several-locks'] : []) +
            (flags.filter(f, f.startsWith('--renew-deadline=')).map(f, f.split('=', 2)[1]).join(',').findAll('[^,]+').exists(deadline, deadline.matches(r'^([0-9]{1,5}(\.[0-9]{1,9})?(h|m|s|ms)){1,4}$') &&
              flags.filter(f, f.startsWith('--lease-duration=')).map(f, f.split('=', 2)[1]).join(',').findAll('[^,]+').exists(whole, whole.matches(r'^([0-9]{1,5}(\.[0-9]{1,9})?(h|m|s|ms)){1,4}$') &&
                duration(deadline) >= duration(whole))) ? ['late-deadline'] : []) +
            (flags.filter(f, f.startsWith('--stop-signal=')).map(f, f.split('=', 2)[1]).join(',').findAll('[^,]+').exists(stop,
              flags.filter(f, f.startsWith('--reload-signal=')).map(f, f.split('=', 2)[1]).join(',').findAll('[^,]+').exists(reload,
                stop.replace('SIG', '') == reload.replace('SIG', ''))) ? ['signal-twice'] : [])).join(' ') + ' ')})[0])
    name: described
  - expression: "[\n  {\"flags\": dyn([\"--lease\",\"--slots\",\"--namespace\",\"--group\",\"--lock-rate\"\
      ,\"--rebalance-delay\",\"--move-timeout\",\"--max-shards\",\"--generation-offset\",\"--preset\"\
      ,\"--ride-out\",\"--stop-budget\",\"--lease-duration\",\"--renew-deadline\",\"--renew-interval\"\
      ,\"--min-renew-interval\",\"--drift-allowance\",\"--foreign-contenders\",\"--absent-lease\",\"--min-generation\"\
      ,\"--max-foreign-duration\",\"--step-aside-after\",\"--take-turns\",\"--await-decision\",\"--trial-timeout\"\
      ,\"--pod-name\",\"--pod-uid\",\"--kubeconfig\",\"--context\",\"--watch\",\"--embedded\",\"--embedded-port\"\
      ,\"--embedded-versions\",\"--instance\",\"--status-socket\",\"--control-socket\",\"--control-socket-mode\"\
      ,\"--control-socket-group\",\"--status-tcp\",\"--status-port\",\"--probe\",\"--probe-port\",\"--readiness-policy\"\
      ,\"--host-network\",\"--allow-host-network-tcp\",\"--drain-timeout\",\"--hand-over-timeout\",\"\
      --reader-grace\",\"--events\",\"--tenure-resource\",\"--label-pod\",\"--log-format\",\"--log-level\"\
      ,\"--color\",\"--client-go-metric-alias\",\"--config\"]), \"message\": dyn(\"unknown flag. `tenure\
      \ help run` lists the flags; those of `tenure exec` belong in the exec flags\"), \"others\": dyn(true),\
      \ \"with\": dyn([\"^run \"])},\n  {\"flags\": dyn([\"--lease\",\"--direct\",\"--timeout\",\"--skip-if-held\"\
      ,\"--timeout-code\",\"--on-uncertain\",\"--kill-margin\",\"--run-id\",\"--once\",\"--rerun\",\"\
      --hold-at-least\",\"--probe-state\",\"--control-socket\",\"--status-socket\",\"--instance\",\"--lock\"\
      ,\"--shards\",\"--fence\",\"--require-fence\",\"--test-fence\",\"--test-command\",\"--skip-check\"\
      ,\"--output\",\"--on-acquire\",\"--signal-scope\",\"--stop-signal\",\"--reload-signal\",\"--leftover-timeout\"\
      ,\"--schedule\",\"--time-zone\",\"--start-deadline\",\"--retries\",\"--resumes\",\"--retry-pause\"\
      ,\"--max-runtime\",\"--overdue-after\",\"--slots\",\"--namespace\",\"--group\",\"--lock-rate\",\"\
      --rebalance-delay\",\"--move-timeout\",\"--max-shards\",\"--generation-offset\",\"--preset\",\"\
      --ride-out\",\"--stop-budget\",\"--lease-duration\",\"--renew-deadline\",\"--renew-interval\",\"\
      --min-renew-interval\",\"--drift-allowance\",\"--foreign-contenders\",\"--absent-lease\",\"--min-generation\"\
      ,\"--max-foreign-duration\",\"--step-aside-after\",\"--take-turns\",\"--await-decision\",\"--trial-timeout\"\
      ,\"--pod-name\",\"--pod-uid\",\"--kubeconfig\",\"--context\",\"--watch\",\"--embedded\",\"--embedded-port\"\
      ,\"--embedded-versions\",\"--control-socket-mode\",\"--control-socket-group\",\"--status-tcp\",\"\
      --status-port\",\"--probe\",\"--probe-port\",\"--readiness-policy\",\"--host-network\",\"--allow-host-network-tcp\"\
      ,\"--drain-timeout\",\"--hand-over-timeout\",\"--reader-grace\",\"--events\",\"--tenure-resource\"\
      ,\"--label-pod\",\"--log-format\",\"--log-level\",\"--color\",\"--client-go-metric-alias\",\"--config\"\
      ]), \"message\": dyn(\"unknown flag. `tenure help exec` lists the flags\"), \"others\": dyn(true)},\n\
      \  {\"flags\": dyn([\"--lease\",\"--direct\",\"--timeout\",\"--skip-if-held\",\"--timeout-code\"\
      ,\"--on-uncertain\",\"--kill-margin\",\"--run-id\",\"--once\",\"--rerun\",\"--hold-at-least\",\"\
      --probe-state\",\"--control-socket\",\"--status-socket\",\"--instance\",\"--lock\",\"--shards\"\
      ,\"--fence\",\"--require-fence\",\"--test-fence\",\"--test-command\",\"--skip-check\",\"--output\"\
      ,\"--on-acquire\",\"--signal-scope\",\"--stop-signal\",\"--reload-signal\",\"--leftover-timeout\"\
      ,\"--schedule\",\"--time-zone\",\"--start-deadline\",\"--retries\",\"--resumes\",\"--retry-pause\"\
      ,\"--max-runtime\",\"--overdue-after\"]), \"message\": dyn(\"only --direct takes a flag of the sidecar.\
      \ Move it to the sidecar's flags\"), \"others\": dyn(true), \"unless\": dyn(\" --direct=[^f]\"),\
      \ \"with\": dyn([\"^exec \"])},\n  {\"flags\": dyn([\"--lease\",\"--namespace\",\"--group\",\"--pod-name\"\
      ,\"--pod-uid\",\"--kubeconfig\",\"--context\",\"--embedded-versions\",\"--instance\",\"--status-socket\"\
      ,\"--control-socket\",\"--control-socket-group\",\"--config\",\"--run-id\",\"--probe-state\",\"\
      --lock\",\"--test-command\",\"--skip-check\",\"--on-acquire\",\"--schedule\",\"--time-zone\"]),\
      \ \"message\": dyn(\"expected a value\"), \"valid\": dyn(\"^(.+)$\")},\n  {\"flags\": dyn([\"--slots\"\
      ]), \"message\": dyn(\"expected 0 to 64\"), \"valid\": dyn(\"^(0*([0-9]|[1-5]\\\\d|6[0-4]))$\")},\n\
      \  {\"flags\": dyn([\"--lock-rate\",\"--generation-offset\",\"--min-generation\"]), \"message\"\
      : dyn(\"expected a whole number\"), \"valid\": dyn(\"^([0-9]+)$\")},\n  {\"flags\": dyn([\"--rebalance-delay\"\
      ,\"--move-timeout\",\"--ride-out\",\"--stop-budget\",\"--lease-duration\",\"--renew-deadline\",\"\
      --renew-interval\",\"--min-renew-interval\",\"--max-foreign-duration\",\"--trial-timeout\",\"--drain-timeout\"\
      ,\"--hand-over-timeout\",\"--timeout\",\"--kill-margin\",\"--hold-at-least\",\"--leftover-timeout\"\
      ,\"--retry-pause\",\"--overdue-after\"]), \"message\": dyn(\"expected a duration such as 15s or\
      \ 1m30s\"), \"valid\": dyn(\"^(0|([0-9]+(\\\\.[0-9]+)?(d|h|m|s|ms|us|\xB5s|ns))+)$\")},\n  {\"flags\"\
      : dyn([\"--max-shards\"]), \"message\": dyn(\"expected 0 to 1024\"), \"valid\": dyn(\"^(0*([0-9]|[1-9]\\\
      \\d|[1-9]\\\\d\\\\d|10[0-1]\\\\d|102[0-4]))$\")},\n  {\"flags\": dyn([\"--preset\"]), \"message\"\
      : dyn(\"expected fast or default or patient\"), \"valid\": dyn(\"^(fast|default|patient)$\")},\n\
      \  {\"flags\": dyn([\"--drift-allowance\"]), \"message\": dyn(\"expected a percentage such as 1%\"\
      ), \"valid\": dyn(\"^([0-9.]+%)$\")},\n  {\"flags\": dyn([\"--foreign-contenders\",\"--take-turns\"\
      ,\"--await-decision\",\"--watch\",\"--embedded\",\"--status-tcp\",\"--probe\",\"--allow-host-network-tcp\"\
      ,\"--events\",\"--tenure-resource\",\"--label-pod\",\"--client-go-metric-alias\",\"--direct\",\"\
      --skip-if-held\",\"--once\",\"--rerun\",\"--require-fence\",\"--test-fence\"]), \"message\": dyn(\"\
      expected true or false\"), \"valid\": dyn(\"^(true|false)$\")},\n  {\"flags\": dyn([\"--absent-lease\"\
      ]), \"message\": dyn(\"expected wait or take\"), \"valid\": dyn(\"^(wait|take)$\")},\n  {\"flags\"\
      : dyn([\"--step-aside-after\"]), \"message\": dyn(\"expected a duration such as 15s or 1m30s, or\
      \ never\"), \"valid\": dyn(\"^(0|([0-9]+(\\\\.[0-9]+)?(d|h|m|s|ms|us|\xB5s|ns))+|never)$\")},\n\
      \  {\"flags\": dyn([\"--embedded-port\",\"--status-port\",\"--probe-port\"]), \"message\": dyn(\"\
      expected a port up to 65535\"), \"valid\": dyn(\"^(0*([0-9]|[1-9]\\\\d|[1-9]\\\\d\\\\d|[1-9]\\\\\
      d\\\\d\\\\d|[1-5]\\\\d\\\\d\\\\d\\\\d|6[0-4]\\\\d\\\\d\\\\d|65[0-4]\\\\d\\\\d|655[0-2]\\\\d|6553[0-5]))$\"\
      )},\n  {\"flags\": dyn([\"--control-socket-mode\"]), \"message\": dyn(\"expected an octal file mode\
      \ such as 0660\"), \"valid\": dyn(\"^(0*[0-7]{1,3})$\")},\n  {\"flags\": dyn([\"--readiness-policy\"\
      ]), \"message\": dyn(\"expected certain or connected or holder\"), \"valid\": dyn(\"^(certain|connected|holder)$\"\
      )},\n  {\"flags\": dyn([\"--host-network\"]), \"message\": dyn(\"expected auto or true or false\"\
      ), \"valid\": dyn(\"^(auto|true|false)$\")},\n  {\"flags\": dyn([\"--reader-grace\"]), \"message\"\
      : dyn(\"expected a duration such as 15s or 1m30s, or told\"), \"valid\": dyn(\"^(0|([0-9]+(\\\\\
      .[0-9]+)?(d|h|m|s|ms|us|\xB5s|ns))+|told)$\")},\n  {\"flags\": dyn([\"--log-format\"]), \"message\"\
      : dyn(\"expected auto or json or text\"), \"valid\": dyn(\"^(auto|json|text)$\")},\n  {\"flags\"\
      : dyn([\"--log-level\"]), \"message\": dyn(\"expected debug or info or warn or error\"), \"valid\"\
      : dyn(\"^(debug|info|warn|error)$\")},\n  {\"flags\": dyn([\"--color\"]), \"message\": dyn(\"expected\
      \ auto or always or never\"), \"valid\": dyn(\"^(auto|always|never)$\")},\n  {\"flags\": dyn([\"\
      --timeout-code\"]), \"message\": dyn(\"expected 0 to 255\"), \"valid\": dyn(\"^(0*([0-9]|[1-9]\\\
      \\d|[1-1]\\\\d\\\\d|2[0-4]\\\\d|25[0-5]))$\")},\n  {\"flags\": dyn([\"--on-uncertain\"]), \"message\"\
      : dyn(\"expected stop or pause or ignore\"), \"valid\": dyn(\"^(stop|pause|ignore)$\")},\n  {\"\
      flags\": dyn([\"--shards\"]), \"message\": dyn(\"expected 1 to 1024\"), \"valid\": dyn(\"^(0*([1-9]|[1-9]\\\
      \\d|[1-9]\\\\d\\\\d|10[0-1]\\\\d|102[0-4]))$\")},\n  {\"flags\": dyn([\"--fence\"]), \"message\"\
      : dyn(\"expected postgres or mysql\"), \"valid\": dyn(\"^(postgres|mysql)$\")},\n  {\"flags\": dyn([\"\
      --output\"]), \"message\": dyn(\"expected text or json or yaml\"), \"valid\": dyn(\"^(text|json|yaml)$\"\
      )},\n  {\"flags\": dyn([\"--signal-scope\"]), \"message\": dyn(\"expected group or command\"), \"\
      valid\": dyn(\"^(group|command)$\")},\n  {\"flags\": dyn([\"--stop-signal\",\"--reload-signal\"\
      ]), \"message\": dyn(\"expected signals such as HUP,USR1\"), \"valid\": dyn(\"^((((SIG)?(HUP|INT|QUIT|TERM|USR1|USR2|WINCH|ALRM|PWR|RTM(IN|AX)([-+][0-9]+)?)|[0-9]+)(,|$))+)$\"\
      )},\n  {\"flags\": dyn([\"--start-deadline\",\"--max-runtime\"]), \"message\": dyn(\"expected a\
      \ duration such as 15s or 1m30s, or none\"), \"valid\": dyn(\"^(0|([0-9]+(\\\\.[0-9]+)?(d|h|m|s|ms|us|\xB5\
      s|ns))+|none)$\")},\n  {\"flags\": dyn([\"--retries\",\"--resumes\"]), \"message\": dyn(\"expected\
      \ 0 to 100\"), \"valid\": dyn(\"^(0*([0-9]|[1-9]\\\\d|10[0-0]))$\")},\n  {\"flags\": dyn([\"--kill-margin\"\
      ]), \"message\": dyn(\"expected at least 50ms\"), \"with\": dyn([\" --kill-margin=(0[a-z]*|([0-9]|[1-4]\\\
      \\d)ms) \"])},\n  {\"flags\": dyn([\"--lease\"]), \"message\": dyn(\"does not work with --shards:\
      \ to hold both, run one `tenure exec` inside the other\"), \"with\": dyn([\" --shards=\"])},\n \
      \ {\"flags\": dyn([\"--skip-if-held\"]), \"message\": dyn(\"does not work with --shards: shards\
      \ are for commands that keep running\"), \"valid\": dyn(\"^false$\"), \"with\": dyn([\" --shards=\"\
      ])},\n  {\"flags\": dyn([\"--once\",\"--rerun\"]), \"message\": dyn(\"does not work with --shards:\
      \ shards are for commands that keep running; the command can run `tenure exec --lock KEY --once`\
      \ itself\"), \"valid\": dyn(\"^false$\"), \"with\": dyn([\" --shards=\"])},\n  {\"flags\": dyn([\"\
      --hold-at-least\"]), \"message\": dyn(\"does not work with --shards: shards are for commands that\
      \ keep running\"), \"with\": dyn([\" --shards=\"])},\n  {\"flags\": dyn([\"--lock\"]), \"message\"\
      : dyn(\"does not work with --shards: the command can run `tenure exec --lock` itself\"), \"with\"\
      : dyn([\" --shards=\"])},\n  {\"flags\": dyn([\"--test-fence\"]), \"message\": dyn(\"does not work\
      \ with --shards: test the group's tables with --lock and any key\"), \"valid\": dyn(\"^false$\"\
      ), \"with\": dyn([\" --shards=\"])},\n  {\"flags\": dyn([\"--schedule\"]), \"message\": dyn(\"does\
      \ not work with --shards: a schedule belongs to the key of a --lock\"), \"with\": dyn([\" --shards=\"\
      ])},\n  {\"flags\": dyn([\"--slots\"]), \"message\": dyn(\"does not work with --shards: it numbers\
      \ a lease\"), \"with\": dyn([\" --shards=\"])},\n  {\"flags\": dyn([\"--schedule\"]), \"message\"\
      : dyn(\"needs --lock KEY in place of a lease: the key names the job; in a pod, put it into tenure.dev/exec-flags\"\
      ), \"unless\": dyn(\" --lock=\")},\n  {\"flags\": dyn([\"--schedule\"]), \"message\": dyn(\"works\
      \ with one --lock only: the key names the job; take the others with a `tenure exec --lock` inside\
      \ this one\"), \"with\": dyn([\" several-locks \"])},\n  {\"flags\": dyn([\"--time-zone\",\"--start-deadline\"\
      ,\"--retries\",\"--resumes\",\"--retry-pause\",\"--max-runtime\",\"--overdue-after\"]), \"message\"\
      : dyn(\"works only with --schedule: add a schedule, or remove it\"), \"unless\": dyn(\" --schedule=\"\
      )},\n  {\"flags\": dyn([\"--timeout\",\"--timeout-code\"]), \"message\": dyn(\"does not work with\
      \ --schedule: it waits for every firing; --start-deadline limits how late one may begin\"), \"with\"\
      : dyn([\" --schedule=\"])},\n  {\"flags\": dyn([\"--skip-if-held\"]), \"message\": dyn(\"does not\
      \ work with --schedule: it waits for every firing; --start-deadline limits how late one may begin\"\
      ), \"valid\": dyn(\"^false$\"), \"with\": dyn([\" --schedule=\"])},\n  {\"flags\": dyn([\"--run-id\"\
      ,\"--hold-at-least\"]), \"message\": dyn(\"does not work with --schedule: each firing is a run,\
      \ whose id is its scheduled time\"), \"with\": dyn([\" --schedule=\"])},\n  {\"flags\": dyn([\"\
      --once\",\"--rerun\"]), \"message\": dyn(\"does not work with --schedule: each firing is a run,\
      \ whose id is its scheduled time\"), \"valid\": dyn(\"^false$\"), \"with\": dyn([\" --schedule=\"\
      ])},\n  {\"flags\": dyn([\"--lease\"]), \"message\": dyn(\"does not work with --lock: to hold both,\
      \ run one `tenure exec` inside the other\"), \"with\": dyn([\" --lock=\"])},\n  {\"flags\": dyn([\"\
      --rerun\"]), \"message\": dyn(\"does not work with --lock: remove the record with `tenure runs --group\
      \ GROUP --lock KEY forget ID`, and use --once\"), \"valid\": dyn(\"^false$\"), \"with\": dyn([\"\
      \ --lock=\"])},\n  {\"flags\": dyn([\"--slots\"]), \"message\": dyn(\"does not work with --lock:\
      \ it numbers a lease\"), \"with\": dyn([\" --lock=\"])},\n  {\"flags\": dyn([\"--on-uncertain\"\
      ]), \"message\": dyn(\"works with one lock only: it would stop the supervisors of the others, too\"\
      ), \"valid\": dyn(\"^(stop|ignore)$\"), \"with\": dyn([\" several-locks \"])},\n  {\"flags\": dyn([\"\
      --once\"]), \"message\": dyn(\"works with one --lock only: a run is recorded under one key; take\
      \ the others with a `tenure exec --lock` inside this one\"), \"valid\": dyn(\"^false$\"), \"with\"\
      : dyn([\" several-locks \"])},\n  {\"flags\": dyn([\"--hold-at-least\"]), \"message\": dyn(\"does\
      \ not work with --once under --lock: the record already skips a late duplicate; remove one of the\
      \ two\"), \"with\": dyn([\" --lock=\",\" --once=true \"])},\n  {\"flags\": dyn([\"--group\"]), \"\
      message\": dyn(\"name what to hold in it, with --lock or --shards\"), \"unless\": dyn(\" --lock=|\
      \ --shards=\"), \"with\": dyn([\" --direct=true \"])},\n  {\"flags\": dyn([\"--once\",\"--rerun\"\
      ]), \"message\": dyn(\"works with one lease only: a run is recorded on one Lease. Name one with\
      \ --lease\"), \"valid\": dyn(\"^false$\"), \"with\": dyn([\" --lease=(\\\\S+,\\\\S|.* --lease=)\"\
      ])},\n  {\"flags\": dyn([\"--test-fence\"]), \"message\": dyn(\"works with one lease only: test\
      \ each lease by itself. Name one with --lease\"), \"valid\": dyn(\"^false$\"), \"with\": dyn([\"\
      \ --lease=(\\\\S+,\\\\S|.* --lease=)\"])},\n  {\"flags\": dyn([\"--slots\"]), \"message\": dyn(\"\
      works with one lease only: it numbers one lease. Name one with --lease\"), \"with\": dyn([\" --lease=(\\\
      \\S+,\\\\S|.* --lease=)\"])},\n  {\"flags\": dyn([\"--on-uncertain\"]), \"message\": dyn(\"works\
      \ with one lease only: it would stop the supervisors of the others, too. Name one with --lease\"\
      ), \"valid\": dyn(\"^(stop|ignore)$\"), \"with\": dyn([\" --lease=(\\\\S+,\\\\S|.* --lease=)\"])},\n\
      \  {\"flags\": dyn([\"--output\",\"--skip-check\",\"--test-command\"]), \"message\": dyn(\"works\
      \ only with --test-fence: remove it\"), \"unless\": dyn(\" --test-fence=[^f]\")},\n  {\"flags\"\
      : dyn([\"--require-fence\"]), \"message\": dyn(\"needs --fence: postgres or mysql\"), \"unless\"\
      : dyn(\" --fence=\"), \"valid\": dyn(\"^false$\")},\n  {\"flags\": dyn([\"--test-fence\"]), \"message\"\
      : dyn(\"needs one --fence: postgres or mysql\"), \"unless\": dyn(\" --fence=\"), \"valid\": dyn(\"\
      ^false$\")},\n  {\"flags\": dyn([\"--test-fence\"]), \"message\": dyn(\"works with one --lock only:\
      \ test each key by itself\"), \"valid\": dyn(\"^false$\"), \"with\": dyn([\" several-locks \"])},\n\
      \  {\"flags\": dyn([\"--lease\"]), \"message\": dyn(\"expected Lease names of lower-case letters,\
      \ digits, - and .\"), \"valid\": dyn(\"^[-a-z0-9.,]+$\")},\n  {\"flags\": dyn([\"--namespace\",\"\
      --group\",\"--instance\"]), \"message\": dyn(\"expected lower-case letters, digits and dashes\"\
      ), \"valid\": dyn(\"^[-a-z0-9]+$\")},\n  {\"flags\": dyn([\"--fence\"]), \"message\": dyn(\"shards\
      \ have no accounts. On MySQL, fence them as in examples/fences/mariadb\"), \"valid\": dyn(\"^(postgres)$\"\
      ), \"with\": dyn([\" --shards=\"])},\n  {\"flags\": dyn([\"--preset\"]), \"message\": dyn(\"does\
      \ not work with --ride-out. Remove one of the two\"), \"with\": dyn([\" --ride-out=\"])},\n  {\"\
      flags\": dyn([\"--renew-deadline\"]), \"message\": dyn(\"must be shorter than --lease-duration\"\
      ), \"with\": dyn([\" late-deadline \"])},\n  {\"flags\": dyn([\"--probe\"]), \"message\": dyn(\"\
      the sidecar's liveness probe would never pass. Remove the flag\"), \"valid\": dyn(\"^true$\"), \"\
      with\": dyn([\"^run \"])},\n  {\"flags\": dyn([\"--probe-port\"]), \"message\": dyn(\"the kubelet\
      \ cannot probe a random port. Name a port\"), \"valid\": dyn(\"[1-9]\"), \"with\": dyn([\"^run \"\
      ])},\n  {\"flags\": dyn([\"--instance\"]), \"message\": dyn(\"an instance takes a random port, which\
      \ the kubelet cannot probe. Add --probe-port\"), \"unless\": dyn(\" --probe-port=\"), \"with\":\
      \ dyn([\"^run \"])},\n  {\"flags\": dyn([\"--slots\"]), \"message\": dyn(\"needs exactly one lease\"\
      ), \"unless\": dyn(\" one-lease \"), \"valid\": dyn(\"^0+$\"), \"with\": dyn([\"^run \"])},\n  {\"\
      flags\": dyn([\"--trial-timeout\"]), \"message\": dyn(\"it does not work with --slots or several\
      \ leases. Remove the flag\"), \"valid\": dyn(\"^[^1-9]*$\"), \"with\": dyn([\" many-leases \"])},\n\
      \  {\"flags\": dyn([\"--trial-timeout\"]), \"message\": dyn(\"it works only in the pods of a Deployment,\
      \ StatefulSet or DaemonSet\"), \"valid\": dyn(\"^[^1-9]*$\"), \"with\": dyn([\" no-revision \"])},\n\
      \  {\"flags\": dyn([\"--trial-timeout\"]), \"message\": dyn(\"it does not work with --direct. Use\
      \ a sidecar\"), \"valid\": dyn(\"^[^1-9]*$\"), \"with\": dyn([\" --direct=true \"])},\n  {\"flags\"\
      : dyn([\"--trial-timeout\"]), \"message\": dyn(\"it needs tenure.dev/exec, and sets the readiness\
      \ of the guarded containers. Remove probes: keep and standby: unready\"), \"valid\": dyn(\"^[^1-9]*$\"\
      ), \"with\": dyn([\" no-wrapper \"])},\n  {\"flags\": dyn([\"--schedule\"]), \"message\": dyn(\"\
      it runs until it is stopped, so a Job, CronJob or init container would never finish. Use a Deployment,\
      \ or --once without a schedule\"), \"with\": dyn([\" must-finish \"])},\n  {\"flags\": dyn([\"--schedule\"\
      ]), \"message\": dyn(\"expected five fields, or a macro such as @daily\"), \"valid\": dyn(\"^\\\\\
      pZ?(@.+|\\\\PZ+(\\\\pZ\\\\PZ+){4})$\")},\n  {\"flags\": dyn([\"--reload-signal\"]), \"message\"\
      : dyn(\"a signal is also a --stop-signal. Remove one\"), \"with\": dyn([\" signal-twice \"])},\n\
      \  {\"flags\": dyn([\"--lease\"]), \"message\": dyn(\"the sidecar does not have every lease named\
      \ here. Add it to the pod's leases, or add --direct\"), \"unless\": dyn(\" --direct=[^f]| --control-socket=|\
      \ --instance=\"), \"with\": dyn([\" foreign-lease \"])},\n  {\"flags\": dyn([\"--control-socket\"\
      ,\"--status-socket\"]), \"message\": dyn(\"with --direct there is no sidecar to reach. Remove the\
      \ flag\"), \"with\": dyn([\" --direct=true \"])}\n]"
    name: flagRules
  - expression: |-
      variables.described.map(command, variables.flagRules.map(rule, command.flags.filter(f,
          (f.split('=')[0] in rule.flags) != has(rule.others) &&
          !(has(rule.valid) && (f.contains('$(') || f.split('=', 2)[?1].orValue('').matches(rule.valid))) &&
          (!has(rule.with) || rule.with.all(pattern, command.line.matches(pattern))) &&
          !(has(rule.unless) && command.line.matches(rule.unless))
        ).map(f, string(command.where) + ': ' + string(f) + ': ' + string(rule.message))).filter(found, found.size() > 0)
      ).filter(found, found.size() > 0).map(found, found[0][0])
    name: flagProblems
  - expression: |-
      variables.containers.filter(c, c.?volumeMounts.orValue([]).exists(m,
        c.name in variables.exec || c.name in variables.control ? m.mountPath.matches('^/(tenure|run/tenure|run/tenure-control)/.') :
        m.mountPath.matches('^/run/tenure/.') && variables.pod.spec.containers.exists(own, own.name == c.name)))
    name: nesting
  - expression: |-
      ['tenure-install', 'tenure'].filter(name, variables.init.exists(c, c.name == name)).map(name,
        variables.init.filter(c, c.name == name || (c.?command[?0].orValue('') == '/tenure/tenure' && c.command[?1].orValue('') == 'exec' &&
          (name != 'tenure' || !(has(c.restartPolicy) || '--direct' in c.command || '--direct=true' in c.command))))[0].name
      ).filter(name, !(name in ['tenure-install', 'tenure']))
    name: early
  - expression: variables.pod.spec.?affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms.orValue([])
    name: nodeTerms
  - expression: |-
      variables.unwrapped.size() == 0 &&
      (variables.init.exists(c, c.name == 'tenure' && c.?restartPolicy.orValue('') == 'Always' && c.?volumeMounts.orValue([]).exists(m, m.name == 'tenure-status')))
    name: injected
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
  name: tenure-group-guard
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: '''tenure.dev/key'' in oldObject.metadata.?annotations.orValue({})'
    name: record
  - expression: oldObject.metadata.?annotations[?'tenure.dev/unguard'].orValue('') != 'yes'
    name: guarded
  matchConstraints:
    objectSelector:
      matchExpressions:
      - key: tenure.dev/group
        operator: Exists
    resourceRules:
    - apiGroups:
      - coordination.k8s.io
      apiVersions:
      - v1
      operations:
      - UPDATE
      - DELETE
      resources:
      - leases
  validations:
  - expression: |-
      request.operation != 'DELETE' || has(namespaceObject.metadata.deletionTimestamp) ||
      dyn(request).?options.?preconditions.?uid.hasValue()
    messageExpression: '''tenure: this lock may be held, and the members of its group remove it when its
      holder ends. To delete it anyway, run this first: '' + variables.unguard'
    reason: Forbidden
  - expression: |-
      request.operation != 'UPDATE' || (object.spec == oldObject.spec &&
        object.metadata.?labels[?'tenure.dev/group'] == oldObject.metadata.?labels[?'tenure.dev/group'] &&
        oldObject.metadata.annotations.all(k, !k.startsWith('tenure.dev/') || k == 'tenure.dev/unguard' || k in ['tenure.dev/failing', 'tenure.dev/proven'] ||
          (k in variables.state && k in object.metadata.?annotations.orValue({})) ||
          object.metadata.?annotations[?k].orValue('') == oldObject.metadata.annotations[k]))
    messageExpression: '''tenure: this part of a record is never changed. To change it anyway, run this
      first: '' + variables.unguard'
    reason: Forbidden
  - expression: |-
      request.operation != 'UPDATE' || dyn(request).?options.?fieldManager.orValue('') == '' ||
      variables.state.all(k, object.metadata.?annotations[?k].orValue('') == oldObject.metadata.annotations[?k].orValue(''))
    messageExpression: '''tenure: only the member that holds this record may change '' + variables.state.join('',
      '') + ''. To change it anyway, run this first: '' + variables.unguard'
    reason: Forbidden
  variables:
  - expression: '''kubectl -n '' + request.namespace + '' annotate lease '' + oldObject.metadata.name
      + '' tenure.dev/unguard=yes'''
    name: unguard
  - expression: '[''tenure.dev/ended'', ''tenure.dev/keep-until'', ''tenure.dev/failing'', ''tenure.dev/proven'']'
    name: state
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
  name: tenure-group-jobs
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: oldObject.metadata.name.startsWith(oldObject.metadata.?labels[?'tenure.dev/group'].orValue('')
      + '.job.')
    name: job
  - expression: oldObject.metadata.?annotations[?'tenure.dev/unguard'].orValue('') != 'yes'
    name: guarded
  matchConstraints:
    objectSelector:
      matchExpressions:
      - key: tenure.dev/group
        operator: Exists
    resourceRules:
    - apiGroups:
      - coordination.k8s.io
      apiVersions:
      - v1
      operations:
      - UPDATE
      - DELETE
      resources:
      - leases
  validations:
  - expression: |-
      request.operation != 'DELETE' || has(namespaceObject.metadata.deletionTimestamp) ||
      dyn(request).?options.?preconditions.?uid.hasValue()
    messageExpression: |-
      "tenure: this Lease records a scheduled job, whose due firing would be lost without it. To remove the job: " + variables.runs +
      " forget. To delete it anyway, run this first: " + variables.unguard
    reason: Forbidden
  - expression: request.operation != 'UPDATE' || object.metadata.?labels[?'tenure.dev/group'].orValue('')
      == variables.group
    messageExpression: '''tenure: the label tenure.dev/group has to stay. To change it anyway, run this
      first: '' + variables.unguard'
    reason: Forbidden
  - expression: |-
      request.operation != 'UPDATE' || dyn(request).?options.?fieldManager.orValue('') == '' ||
      object.metadata.?annotations[?'tenure.dev/job'].orValue('') == oldObject.metadata.?annotations[?'tenure.dev/job'].orValue('')
    messageExpression: |-
      "tenure: an edit of tenure.dev/job can repeat or skip a firing. Use " + variables.runs +
      " with start, pause, resume or forget. To change it anyway, run this first: " + variables.unguard
    reason: Forbidden
  variables:
  - expression: oldObject.metadata.labels['tenure.dev/group']
    name: group
  - expression: '''tenure runs -n '' + request.namespace + '' --group '' + variables.group + '' --lock
      KEY'''
    name: runs
  - expression: '''kubectl -n '' + request.namespace + '' annotate lease '' + oldObject.metadata.name
      + '' tenure.dev/unguard=yes'''
    name: unguard
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
  name: tenure-group-rights
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: '[object.?metadata, object.?spec.template.metadata, object.?spec.jobTemplate.spec.template.metadata].exists(m,
      ''tenure.dev/group'' in m.?annotations.orValue({}))'
    name: asked
  matchConstraints:
    resourceRules:
    - apiGroups:
      - ''
      apiVersions:
      - v1
      operations:
      - CREATE
      resources:
      - pods
    - apiGroups:
      - apps
      apiVersions:
      - v1
      operations:
      - CREATE
      - UPDATE
      resources:
      - deployments
      - statefulsets
      - daemonsets
    - apiGroups:
      - batch
      apiVersions:
      - v1
      operations:
      - CREATE
      - UPDATE
      resources:
      - jobs
      - cronjobs
  validations:
  - expression: variables.group == '' || (variables.mayGet && variables.mayList && variables.mayWatch
      && variables.mayCreate && variables.mayUpdate && variables.mayDelete)
    messageExpression: |-
      "tenure: the service account " + variables.account + " may not get, list, watch, create, update, delete Leases in the namespace " + variables.space + ", which the group " + variables.group + " needs. " +
      "To allow it for every Lease of the namespace: " +
      "kubectl -n " + variables.space + " create role " + variables.role + " --verb=get,list,watch,create,update,delete --resource=leases.coordination.k8s.io" +
      " && kubectl -n " + variables.space + " create rolebinding " + variables.role + " --role=" + variables.role + " --serviceaccount=" + request.namespace + ":" + variables.account
    reason: Forbidden
  - expression: |-
      variables.group == '' || variables.space != request.namespace ||
      variables.group in {"system:serviceaccount:books:default":["exports"],"system:serviceaccount:shop:billing":["orders"]}[?('system:serviceaccount:' + request.namespace + ':' + string(variables.account))].orValue([string(variables.group)])
    messageExpression: |-
      "tenure: the service account " + variables.account + " is listed under `groups` in the values of the chart, so the policy tenure-group-scope denies it the group " + variables.group +
      ". Add that group under `groups`"
    reason: Forbidden
  variables:
  - expression: 'object.kind == ''Pod'' ? dyn(object) : object.kind == ''CronJob'' ? dyn(object.spec.jobTemplate.spec.template)
      : dyn(object.spec.template)'
    name: pod
  - expression: variables.pod.?metadata.annotations[?'tenure.dev/group'].orValue('')
    name: group
  - expression: variables.pod.spec.?serviceAccountName.orValue('default')
    name: account
  - expression: |-
      string(variables.pod.?metadata.annotations[?'tenure.dev/flags'].orValue('')).findAll(r'(--(lease|slots|namespace|group|lock-rate|rebalance-delay|move-timeout|max-shards|generation-offset|preset|ride-out|stop-budget|lease-duration|renew-deadline|renew-interval|min-renew-interval|drift-allowance|absent-lease|min-generation|max-foreign-duration|step-aside-after|trial-timeout|pod-name|pod-uid|kubeconfig|context|embedded-port|embedded-versions|instance|status-socket|control-socket|control-socket-mode|control-socket-group|status-port|probe-port|readiness-policy|host-network|drain-timeout|hand-over-timeout|reader-grace|log-format|log-level|color|config|timeout|timeout-code|on-uncertain|kill-margin|run-id|hold-at-least|probe-state|lock|shards|fence|test-command|skip-check|output|on-acquire|signal-scope|stop-signal|reload-signal|leftover-timeout|schedule|time-zone|start-deadline|retries|resumes|retry-pause|max-runtime|overdue-after)|-[Elnot])\s+-?[^-\s]\S*|\S+').map(f,
        f.matches(r'^-[Elnot]') ? '--' + {"E":"timeout-code","l":"lease","n":"namespace","o":"output","t":"timeout"}[f.substring(1, 2)] + '=' + f.substring(2).trim() :
        f.matches(r'^--(no-)?(foreign-contenders|take-turns|await-decision|watch|embedded|status-tcp|probe|allow-host-network-tcp|events|tenure-resource|label-pod|client-go-metric-alias|direct|skip-if-held|once|rerun|require-fence|test-fence)(=(|true|True|TRUE|false|False|FALSE))?$') ?
          f.split('=')[0].replace('--no-', '--') + '=' + string(f.startsWith('--no-') == f.matches('=[fF]')) : f.findAll(r'\S+').join('='))
    name: flags
  - expression: '[[string(request.namespace)] + variables.flags.filter(f, f.matches(''^--namespace=[a-z0-9][-a-z0-9]*$'')).map(f,
      f.split(''='')[1])].map(items, items[items.size() - 1])[0]'
    name: space
  - expression: authorizer.serviceAccount(request.namespace, variables.account).group('coordination.k8s.io').resource('leases').namespace(variables.space).check('get').allowed()
    name: mayGet
  - expression: authorizer.serviceAccount(request.namespace, variables.account).group('coordination.k8s.io').resource('leases').namespace(variables.space).check('list').allowed()
    name: mayList
  - expression: authorizer.serviceAccount(request.namespace, variables.account).group('coordination.k8s.io').resource('leases').namespace(variables.space).check('watch').allowed()
    name: mayWatch
  - expression: authorizer.serviceAccount(request.namespace, variables.account).group('coordination.k8s.io').resource('leases').namespace(variables.space).check('create').allowed()
    name: mayCreate
  - expression: authorizer.serviceAccount(request.namespace, variables.account).group('coordination.k8s.io').resource('leases').namespace(variables.space).check('update').allowed()
    name: mayUpdate
  - expression: authorizer.serviceAccount(request.namespace, variables.account).group('coordination.k8s.io').resource('leases').namespace(variables.space).check('delete').allowed()
    name: mayDelete
  - expression: '''tenure:groups:all:'' + request.namespace + '':'' + variables.account'
    name: role
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
  name: tenure-group-runs
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: '''tenure.dev/runs-of'' in oldObject.metadata.?labels.orValue({})'
    name: labelled
  - expression: oldObject.metadata.?annotations[?'tenure.dev/unguard'].orValue('') != 'yes'
    name: guarded
  matchConstraints:
    objectSelector:
      matchExpressions:
      - key: tenure.dev/runs-of
        operator: Exists
    resourceRules:
    - apiGroups:
      - coordination.k8s.io
      apiVersions:
      - v1
      operations:
      - UPDATE
      - DELETE
      resources:
      - leases
  validations:
  - expression: request.operation != 'DELETE' || has(namespaceObject.metadata.deletionTimestamp)
    messageExpression: |-
      "tenure: this Lease records completed runs, which could run again without it. To repeat one run: tenure runs -n " + request.namespace + " --group " + variables.group +
      " --lock KEY forget ID. To delete it anyway, run this first: " + variables.unguard
    reason: Forbidden
  - expression: request.operation != 'UPDATE' || object.metadata.?labels[?'tenure.dev/runs-of'].orValue('')
      == variables.group
    messageExpression: '''tenure: the label tenure.dev/runs-of has to stay. To change it anyway, run this
      first: '' + variables.unguard'
    reason: Forbidden
  variables:
  - expression: oldObject.metadata.labels['tenure.dev/runs-of']
    name: group
  - expression: '''kubectl -n '' + request.namespace + '' annotate lease '' + oldObject.metadata.name
      + '' tenure.dev/unguard=yes'''
    name: unguard
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Delete=false
    helm.sh/resource-policy: Keep
  labels:
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/part-of: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
  name: tenure-group-scope
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: |-
      request.userInfo.username in ["system:serviceaccount:books:default","system:serviceaccount:shop:billing"] &&
      request.userInfo.username.split(':')[2] == request.namespace
    name: account
  matchConstraints:
    namespaceSelector:
      matchExpressions:
      - key: kubernetes.io/metadata.name
        operator: In
        values:
        - books
        - shop
    resourceRules:
    - apiGroups:
      - coordination.k8s.io
      apiVersions:
      - v1
      operations:
      - CREATE
      - UPDATE
      - DELETE
      resources:
      - leases
  validations:
  - expression: |-
      (variables.ofGroup && variables.name.matches('^[^.]+[.](member|lock|wait|worker|shard|silence)[.]')) ||
      (variables.ofGroup && variables.name.matches('^[^.]+[.](runs[.][0-9]+|job[.][0-9a-f]+)$') && request.operation != 'DELETE') ||
      (request.operation != 'DELETE' && (variables.name in variables.leases || request.namespace in ["shop"]))
    messageExpression: |-
      "tenure: this service account may write only the Leases of its groups (" + variables.groups.join(", ") + "), and create and update those listed for it. " +
      "Add " + variables.name + " under `leases` in the values of the chart, or its group under `groups`"
    reason: Forbidden
  variables:
  - expression: 'request.operation == ''DELETE'' ? oldObject.metadata.name : object.metadata.name'
    name: name
  - expression: '{"system:serviceaccount:books:default":["exports"],"system:serviceaccount:shop:billing":["orders"]}[request.userInfo.username]'
    name: groups
  - expression: variables.name.split('.')[0] in variables.groups
    name: ofGroup
  - expression: dyn({"system:serviceaccount:books:default":["ledger"],"system:serviceaccount:shop:billing":["billing"]})[?request.userInfo.username].orValue([])
    name: leases
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
  name: tenure-guard
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: oldObject.metadata.?annotations[?'tenure.dev/unguard'].orValue('') != 'yes'
    name: guarded
  matchConstraints:
    objectSelector:
      matchLabels:
        tenure.dev/guarded: 'true'
    resourceRules:
    - apiGroups:
      - coordination.k8s.io
      apiVersions:
      - v1
      operations:
      - UPDATE
      - DELETE
      resources:
      - leases
  validations:
  - expression: '!variables.gone || has(namespaceObject.metadata.deletionTimestamp)'
    messageExpression: |-
      "tenure: the Lease " + oldObject.metadata.name + " has the generation by which stores refuse outdated writers, and a new Lease could begin below it. " +
      "To delete it all the same, run this and delete it again: " + variables.unguard
    reason: Forbidden
  - expression: variables.gone || object.metadata.?labels[?'tenure.dev/guarded'].orValue('') == 'true'
    messageExpression: '''tenure: the label tenure.dev/guarded has to stay. To lift the guard: '' + variables.unguard'
  - expression: |-
      variables.gone || !('tenure.dev/generation' in variables.was) ||
      (variables.is[?'tenure.dev/generation'].orValue('').matches('^[0-9]{1,18}$') &&
       (!variables.was['tenure.dev/generation'].matches('^[0-9]{1,18}$') || int(variables.is['tenure.dev/generation']) >= int(variables.was['tenure.dev/generation'])))
    messageExpression: '''tenure: the annotation tenure.dev/generation may only rise. To change it all
      the same, run this first: '' + variables.unguard'
  - expression: |-
      variables.gone || !variables.tenureWrites || variables.author != variables.holder || variables.holder == variables.oldHolder || !('tenure.dev/generation' in variables.was) ||
      variables.is[?'tenure.dev/generation'].orValue('') != variables.was['tenure.dev/generation']
    message: 'tenure: a new holder needs a new generation'
  - expression: |-
      variables.gone || !variables.tenureHeld ||
      (variables.tenureWrites && variables.author == variables.oldHolder && (variables.holder == '' || variables.holder == variables.oldHolder)) ||
      (variables.tenureWrites && variables.author == variables.holder) ||
      (variables.ended && variables.holder != '' && variables.holder != variables.oldHolder) ||
      (object.spec == oldObject.spec && variables.write == variables.oldWrite)
    messageExpression: |-
      "tenure: " + variables.oldHolder + " holds this Lease, and only it may renew or release it until its claim has ended. To move it: tenure hand-over " + variables.flags +
      ". If that pod is dead: tenure free " + variables.flags + ". To lift the guard: " + variables.unguard
    reason: Forbidden
  - expression: variables.gone || !variables.tenureWrites || variables.pod.size() == 0 || variables.author.startsWith(variables.pod[0]
      + '_')
    message: 'tenure: a pod may hold a Lease in its own name alone. Is POD_NAME of the sidecar set from
      metadata.name?'
    reason: Forbidden
  variables:
  - expression: request.operation == 'DELETE'
    name: gone
  - expression: oldObject.metadata.?annotations.orValue({})
    name: was
  - expression: 'variables.gone ? {} : object.metadata.?annotations.orValue({})'
    name: is
  - expression: oldObject.spec.?holderIdentity.orValue('')
    name: oldHolder
  - expression: 'variables.gone ? '''' : object.spec.?holderIdentity.orValue('''')'
    name: holder
  - expression: variables.was[?'tenure.dev/write'].orValue('')
    name: oldWrite
  - expression: variables.is[?'tenure.dev/write'].orValue('')
    name: write
  - expression: variables.write != variables.oldWrite && variables.write.contains(':')
    name: tenureWrites
  - expression: variables.write.split(':')[0]
    name: author
  - expression: variables.oldHolder != '' && variables.oldWrite.startsWith(variables.oldHolder + ':')
    name: tenureHeld
  - expression: |-
      !variables.gone && has(object.spec.renewTime) && has(oldObject.spec.renewTime) &&
      timestamp(object.spec.renewTime) >= timestamp(oldObject.spec.renewTime) + duration(string(oldObject.spec.?leaseDurationSeconds.orValue(15)) + 's')
    name: ended
  - expression: request.userInfo.?extra['authentication.kubernetes.io/pod-name'].orValue([])
    name: pod
  - expression: '''kubectl -n '' + request.namespace + '' annotate lease '' + oldObject.metadata.name
      + '' tenure.dev/unguard=yes'''
    name: unguard
  - expression: '''-n '' + request.namespace + '' --lease '' + oldObject.metadata.name'
    name: flags
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
  name: tenure-hazards
spec:
  failurePolicy: Ignore
  matchConditions:
  - expression: |-
      [object.?spec.template.metadata, object.?spec.jobTemplate.spec.template.metadata].exists(m,
        ['tenure.dev/lease', 'tenure.dev/group'].exists(k, k in m.?annotations.orValue({})))
    name: asked
  - expression: object.kind != 'Job' || !object.metadata.?ownerReferences.orValue([]).exists(owner, owner.kind
      == 'CronJob')
    name: not-of-cronjob
  matchConstraints:
    resourceRules:
    - apiGroups:
      - apps
      apiVersions:
      - v1
      operations:
      - CREATE
      - UPDATE
      resources:
      - deployments
      - statefulsets
      - daemonsets
    - apiGroups:
      - batch
      apiVersions:
      - v1
      operations:
      - CREATE
      - UPDATE
      resources:
      - jobs
      - cronjobs
  validations:
  - expression: |-
      !(variables.disabled.exists(c, c.env.exists(e, e.name == 'TENURE_DISABLED' && e.?value.orValue('') in ['1', 'true', 'True', 'TRUE']))) ||
      'disabled' in variables.notes[?'check.tenure.dev/accept'].orValue('').findAll(r'[^,\s]+') ||
      (oldObject != null && (variables.old_disabled.exists(c, c.env.exists(e, e.name == 'TENURE_DISABLED' && e.?value.orValue('') in ['1', 'true', 'True', 'TRUE']))))
    messageExpression: |-
      "tenure: with TENURE_DISABLED, the command of " + string(variables.disabled[0].name) + " " + string(variables.disabled[0].env.exists(e, e.name == 'TENURE_DISABLED' && (has(e.valueFrom) || e.?value.orValue('').contains('$('))) ? 'may run' : 'runs') + " without the lease; remove the variable [disabled]" +
      ". If that is intended, annotate the pod template: check.tenure.dev/accept: " +
      (variables.notes[?'check.tenure.dev/accept'].orValue('').findAll(r'[^,\s]+') + ['disabled']).join(',')
  - expression: |-
      !(variables.guessed) ||
      'guessed-container' in variables.notes[?'check.tenure.dev/accept'].orValue('').findAll(r'[^,\s]+') ||
      (oldObject != null && (variables.old_guessed))
    messageExpression: |-
      "tenure: \"true\" guards the container " + string(variables.main) + ", and " + string(variables.pod.spec.containers.map(c, string(c.name)).filter(name, name != variables.main)[0]) + " runs without the lease; write the name of the container that must wait in tenure.dev/exec [guessed-container]" +
      ". If that is intended, annotate the pod template: check.tenure.dev/accept: " +
      (variables.notes[?'check.tenure.dev/accept'].orValue('').findAll(r'[^,\s]+') + ['guessed-container']).join(',')
  - expression: |-
      !(variables.constant.size() > 0 && !dyn(object).spec.?suspend.orValue(false)) ||
      'constant-run-id' in variables.notes[?'check.tenure.dev/accept'].orValue('').findAll(r'[^,\s]+') ||
      (oldObject != null && (variables.old_constant.size() > 0 && !dyn(object).spec.?suspend.orValue(false)))
    messageExpression: |-
      "tenure: the run id of " + string(variables.constant[0].name) + " never changes, so --once runs the first Job and skips all later ones; remove the id to get one for each scheduled time [constant-run-id]" +
      ". If that is intended, annotate the pod template: check.tenure.dev/accept: " +
      (variables.notes[?'check.tenure.dev/accept'].orValue('').findAll(r'[^,\s]+') + ['constant-run-id']).join(',')
  - expression: |-
      !(variables.undefined.size() > 0) ||
      'undefined-variable' in variables.notes[?'check.tenure.dev/accept'].orValue('').findAll(r'[^,\s]+') ||
      (oldObject != null && (variables.old_undefined.size() > 0))
    messageExpression: |-
      "tenure: the run id of " + string(variables.undefined[0][0]) + " refers to " + string(variables.undefined[0][1]) + ", which is not defined before it in env, so the container exits with 64; define the variable, or remove the id to get the Job's [undefined-variable]" +
      ". If that is intended, annotate the pod template: check.tenure.dev/accept: " +
      (variables.notes[?'check.tenure.dev/accept'].orValue('').findAll(r'[^,\s]+') + ['undefined-variable']).join(',')
  variables:
  - expression: 'object.kind == ''Pod'' ? dyn(object) : object.kind == ''CronJob'' ? dyn(object).spec.jobTemplate.spec.template
      : dyn(object).spec.template'
    name: pod
  - expression: variables.pod.?metadata.annotations.orValue({})
    name: notes
  - expression: variables.notes[?'tenure.dev/lease'].orValue('')
    name: lease
  - expression: variables.pod.spec.?initContainers.orValue([])
    name: init
  - expression: variables.pod.spec.containers + variables.init.filter(c, !(c.name in ['tenure', 'tenure-install']))
    name: containers
  - expression: string((variables.pod.spec.containers.filter(c, c.name == variables.notes[?'kubectl.kubernetes.io/default-container'].orValue(''))
      + variables.pod.spec.containers)[0].name)
    name: main
  - expression: |-
      ['tenure.dev/exec', 'tenure.dev/control'].filter(k, variables.notes[?k].orValue('') == 'true' ||
        (k == 'tenure.dev/control' && 'tenure.dev/group' in variables.notes && !variables.notes[?k].orValue('').matches(r'[^,\s]')))
    name: defaulted
  - expression: |-
      'tenure.dev/exec' in variables.defaulted && variables.pod.spec.containers.size() > 1 &&
      variables.notes[?'kubectl.kubernetes.io/default-container'].orValue('') != variables.pod.spec.containers[0].name
    name: guessed
  - expression: '''tenure.dev/exec'' in variables.defaulted ? [variables.main] : variables.notes[?''tenure.dev/exec''].orValue('''').findAll(r''[^,\s]+'')'
    name: exec
  - expression: '''tenure.dev/control'' in variables.defaulted ? [variables.main] : variables.notes[?''tenure.dev/control''].orValue('''').findAll(r''[^,\s]+'')'
    name: control
  - expression: variables.containers.filter(c, c.name in variables.exec)
    name: guarded
  - expression: |-
      variables.guarded.filter(c, c.?command[?0].orValue('') != '/tenure/tenure' &&
        !(variables.init.exists(own, own.name == 'tenure-install') && ([''] + (c.?command.orValue([]) + c.?args.orValue([])).map(w, string(w)) + ['']).join('\n').contains('\n/tenure/tenure\nexec\n')))
    name: unwrapped
  - expression: |-
      variables.guarded.filter(c, c.?env.orValue([]).exists(e, e.name == 'TENURE_DISABLED' &&
        (has(e.valueFrom) || !(e.?value.orValue('') in ['', '0', 'false', 'False', 'FALSE']))))
    name: disabled
  - expression: |-
      variables.guarded.map(c, [' ' + string(variables.notes[?('tenure.dev/exec-flags.' + c.name)].orValue(variables.notes[?'tenure.dev/exec-flags'].orValue('')).findAll(r'\S+').join(' ')).findAll(r'(--(lease|slots|namespace|group|lock-rate|rebalance-delay|move-timeout|max-shards|generation-offset|preset|ride-out|stop-budget|lease-duration|renew-deadline|renew-interval|min-renew-interval|drift-allowance|absent-lease|min-generation|max-foreign-duration|step-aside-after|trial-timeout|pod-name|pod-uid|kubeconfig|context|embedded-port|embedded-versions|instance|status-socket|control-socket|control-socket-mode|control-socket-group|status-port|probe-port|readiness-policy|host-network|drain-timeout|hand-over-timeout|reader-grace|log-format|log-level|color|config|timeout|timeout-code|on-uncertain|kill-margin|run-id|hold-at-least|probe-state|lock|shards|fence|test-command|skip-check|output|on-acquire|signal-scope|stop-signal|reload-signal|leftover-timeout|schedule|time-zone|start-deadline|retries|resumes|retry-pause|max-runtime|overdue-after)|-[Elnot])\s+-?[^-\s]\S*|\S+').map(f,
          f.matches(r'^-[Elnot]') ? '--' + {"E":"timeout-code","l":"lease","n":"namespace","o":"output","t":"timeout"}[f.substring(1, 2)] + '=' + f.substring(2).trim() :
          f.matches(r'^--(no-)?(foreign-contenders|take-turns|await-decision|watch|embedded|status-tcp|probe|allow-host-network-tcp|events|tenure-resource|label-pod|client-go-metric-alias|direct|skip-if-held|once|rerun|require-fence|test-fence)(=(|true|True|TRUE|false|False|FALSE))?$') ?
            f.split('=')[0].replace('--no-', '--') + '=' + string(f.startsWith('--no-') == f.matches('=[fF]')) : f.findAll(r'\S+').join('=')).map(f, string(f)).join(' ') + ' '].map(line, {
        'name': dyn(c.name), 'line': dyn(line), 'env': dyn(c.?env.orValue([])), 'hasEnvFrom': dyn(c.?envFrom.orValue([]).size() > 0),
        'once': dyn(line.contains(' --once=true ') && !line.contains(' --once=false ')),
        'id': dyn(line.contains(' --run-id=') ? line.find(r' --run-id=\S+') : c.?env.orValue([]).filter(e, e.name == 'TENURE_RUN_ID').map(e,
          has(e.valueFrom) ? '$(TENURE_RUN_ID)' : string(e.?value.orValue(''))).join(''))})[0])
    name: runs
  - expression: |-
      variables.runs.filter(run, run.once && !run.hasEnvFrom).map(run, [string(run.name)] + string(run.id).findAll(r'\$\([^)]*\)').filter(ref,
        !ref.matches(r'\((JOB_NAME|JOB_UID|JOB_COMPLETION_INDEX)\)|_SERVICE_HOST\)|_PORT') &&
        !run.env.exists(e, '$(' + e.name + ')' == ref))).filter(pair, pair.size() > 1)
    name: undefined
  - expression: |-
      variables.runs.filter(run, object.kind == 'CronJob' && run.once && run.id != '' && !run.line.contains(' --rerun=true ') &&
        (string(run.id) + string(run.line).findAll(r' --(lock|lease)=\S+').join('')).findAll(r'\$\([^)]*\)').all(ref,
          run.env.exists(e, '$(' + e.name + ')' == ref && !has(e.valueFrom) && !e.?value.orValue('').contains('$('))))
    name: constant
  - expression: 'oldObject.kind == ''Pod'' ? dyn(oldObject) : oldObject.kind == ''CronJob'' ? dyn(oldObject).spec.jobTemplate.spec.template
      : dyn(oldObject).spec.template'
    name: old_pod
  - expression: variables.old_pod.?metadata.annotations.orValue({})
    name: old_notes
  - expression: variables.old_notes[?'tenure.dev/lease'].orValue('')
    name: old_lease
  - expression: variables.old_pod.spec.?initContainers.orValue([])
    name: old_init
  - expression: variables.old_pod.spec.containers + variables.old_init.filter(c, !(c.name in ['tenure',
      'tenure-install']))
    name: old_containers
  - expression: string((variables.old_pod.spec.containers.filter(c, c.name == variables.old_notes[?'kubectl.kubernetes.io/default-container'].orValue(''))
      + variables.old_pod.spec.containers)[0].name)
    name: old_main
  - expression: |-
      ['tenure.dev/exec', 'tenure.dev/control'].filter(k, variables.old_notes[?k].orValue('') == 'true' ||
        (k == 'tenure.dev/control' && 'tenure.dev/group' in variables.old_notes && !variables.old_notes[?k].orValue('').matches(r'[^,\s]')))
    name: old_defaulted
  - expression: |-
      'tenure.dev/exec' in variables.old_defaulted && variables.old_pod.spec.containers.size() > 1 &&
      variables.old_notes[?'kubectl.kubernetes.io/default-container'].orValue('') != variables.old_pod.spec.containers[0].name
    name: old_guessed
  - expression: '''tenure.dev/exec'' in variables.old_defaulted ? [variables.old_main] : variables.old_notes[?''tenure.dev/exec''].orValue('''').findAll(r''[^,\s]+'')'
    name: old_exec
  - expression: '''tenure.dev/control'' in variables.old_defaulted ? [variables.old_main] : variables.old_notes[?''tenure.dev/control''].orValue('''').findAll(r''[^,\s]+'')'
    name: old_control
  - expression: variables.old_containers.filter(c, c.name in variables.old_exec)
    name: old_guarded
  - expression: |-
      variables.old_guarded.filter(c, c.?command[?0].orValue('') != '/tenure/tenure' &&
        !(variables.old_init.exists(own, own.name == 'tenure-install') && ([''] + (c.?command.orValue([]) + c.?args.orValue([])).map(w, string(w)) + ['']).join('\n').contains('\n/tenure/tenure\nexec\n')))
    name: old_unwrapped
  - expression: |-
      variables.old_guarded.filter(c, c.?env.orValue([]).exists(e, e.name == 'TENURE_DISABLED' &&
        (has(e.valueFrom) || !(e.?value.orValue('') in ['', '0', 'false', 'False', 'FALSE']))))
    name: old_disabled
  - expression: |-
      variables.old_guarded.map(c, [' ' + string(variables.old_notes[?('tenure.dev/exec-flags.' + c.name)].orValue(variables.old_notes[?'tenure.dev/exec-flags'].orValue('')).findAll(r'\S+').join(' ')).findAll(r'(--(lease|slots|namespace|group|lock-rate|rebalance-delay|move-timeout|max-shards|generation-offset|preset|ride-out|stop-budget|lease-duration|renew-deadline|renew-interval|min-renew-interval|drift-allowance|absent-lease|min-generation|max-foreign-duration|step-aside-after|trial-timeout|pod-name|pod-uid|kubeconfig|context|embedded-port|embedded-versions|instance|status-socket|control-socket|control-socket-mode|control-socket-group|status-port|probe-port|readiness-policy|host-network|drain-timeout|hand-over-timeout|reader-grace|log-format|log-level|color|config|timeout|timeout-code|on-uncertain|kill-margin|run-id|hold-at-least|probe-state|lock|shards|fence|test-command|skip-check|output|on-acquire|signal-scope|stop-signal|reload-signal|leftover-timeout|schedule|time-zone|start-deadline|retries|resumes|retry-pause|max-runtime|overdue-after)|-[Elnot])\s+-?[^-\s]\S*|\S+').map(f,
          f.matches(r'^-[Elnot]') ? '--' + {"E":"timeout-code","l":"lease","n":"namespace","o":"output","t":"timeout"}[f.substring(1, 2)] + '=' + f.substring(2).trim() :
          f.matches(r'^--(no-)?(foreign-contenders|take-turns|await-decision|watch|embedded|status-tcp|probe|allow-host-network-tcp|events|tenure-resource|label-pod|client-go-metric-alias|direct|skip-if-held|once|rerun|require-fence|test-fence)(=(|true|True|TRUE|false|False|FALSE))?$') ?
            f.split('=')[0].replace('--no-', '--') + '=' + string(f.startsWith('--no-') == f.matches('=[fF]')) : f.findAll(r'\S+').join('=')).map(f, string(f)).join(' ') + ' '].map(line, {
        'name': dyn(c.name), 'line': dyn(line), 'env': dyn(c.?env.orValue([])), 'hasEnvFrom': dyn(c.?envFrom.orValue([]).size() > 0),
        'once': dyn(line.contains(' --once=true ') && !line.contains(' --once=false ')),
        'id': dyn(line.contains(' --run-id=') ? line.find(r' --run-id=\S+') : c.?env.orValue([]).filter(e, e.name == 'TENURE_RUN_ID').map(e,
          has(e.valueFrom) ? '$(TENURE_RUN_ID)' : string(e.?value.orValue(''))).join(''))})[0])
    name: old_runs
  - expression: |-
      variables.old_runs.filter(run, run.once && !run.hasEnvFrom).map(run, [string(run.name)] + string(run.id).findAll(r'\$\([^)]*\)').filter(ref,
        !ref.matches(r'\((JOB_NAME|JOB_UID|JOB_COMPLETION_INDEX)\)|_SERVICE_HOST\)|_PORT') &&
        !run.env.exists(e, '$(' + e.name + ')' == ref))).filter(pair, pair.size() > 1)
    name: old_undefined
  - expression: |-
      variables.old_runs.filter(run, oldObject.kind == 'CronJob' && run.once && run.id != '' && !run.line.contains(' --rerun=true ') &&
        (string(run.id) + string(run.line).findAll(r' --(lock|lease)=\S+').join('')).findAll(r'\$\([^)]*\)').all(ref,
          run.env.exists(e, '$(' + e.name + ')' == ref && !has(e.valueFrom) && !e.?value.orValue('').contains('$('))))
    name: old_constant
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
  name: tenure-label-pod
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: request.userInfo.username.startsWith('system:serviceaccount:') && authorizer.group('tenure.dev').resource('ownpod').namespace(request.namespace).check('label').allowed()
    name: hasThisRole
  - expression: '!authorizer.group('''').resource(''pods'').namespace(request.namespace).name(request.name).check(''update'').allowed()'
    name: patchOnly
  - expression: '!authorizer.group('''').resource(''pods'').check(''patch'').allowed()'
    name: notClusterWide
  matchConstraints:
    resourceRules:
    - apiGroups:
      - ''
      apiVersions:
      - v1
      operations:
      - UPDATE
      resources:
      - pods
  validations:
  - expression: variables.who == [object.metadata.name] && variables.uid == [string(object.metadata.uid)]
      || variables.marksPredecessor
    message: 'tenure: this service account may patch the pod that its token was made for. On its other
      pods, it may only change the label tenure.dev/role from holder to standby. To exempt it, allow it
      to update pods'
    reason: Forbidden
  - expression: |-
      object.spec == oldObject.spec &&
      object.metadata.?annotations.orValue({}) == oldObject.metadata.?annotations.orValue({}) &&
      object.metadata.?ownerReferences.orValue([]) == oldObject.metadata.?ownerReferences.orValue([]) &&
      object.metadata.?finalizers.orValue([]) == oldObject.metadata.?finalizers.orValue([]) &&
      variables.labels.all(k, k == 'tenure.dev/role' || variables.oldLabels[?k] == optional.of(variables.labels[k])) &&
      variables.oldLabels.all(k, k == 'tenure.dev/role' || k in variables.labels) &&
      variables.labels[?'tenure.dev/role'].orValue('holder') in ['holder', 'standby']
    message: 'tenure: this service account may change nothing of its pod but the label tenure.dev/role,
      to holder or standby. To exempt it, allow it to update pods'
    reason: Forbidden
  variables:
  - expression: request.userInfo.?extra['authentication.kubernetes.io/pod-name'].orValue([])
    name: who
  - expression: request.userInfo.?extra['authentication.kubernetes.io/pod-uid'].orValue([])
    name: uid
  - expression: object.metadata.?labels.orValue({})
    name: labels
  - expression: oldObject.metadata.?labels.orValue({})
    name: oldLabels
  - expression: |-
      variables.who.size() == 1 &&
      request.userInfo.username == 'system:serviceaccount:' + request.namespace + ':' + oldObject.spec.?serviceAccountName.orValue('') &&
      variables.oldLabels[?'tenure.dev/role'].orValue('') == 'holder' &&
      variables.labels[?'tenure.dev/role'].orValue('') == 'standby'
    name: marksPredecessor
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
  name: tenure-label-pod-account
spec:
  failurePolicy: Ignore
  matchConditions:
  - expression: '''tenure.dev/lease'' in object.?spec.template.metadata.annotations.orValue({})'
    name: asked
  - expression: '!object.spec.template.spec.?initContainers.orValue([]).exists(c, c.name == ''tenure'')'
    name: plain
  matchConstraints:
    resourceRules:
    - apiGroups:
      - apps
      apiVersions:
      - v1
      operations:
      - CREATE
      - UPDATE
      resources:
      - deployments
      - statefulsets
      - daemonsets
  validations:
  - expression: authorizer.serviceAccount(request.namespace, variables.account).group('').resource('pods').namespace(request.namespace).check('patch').allowed()
    messageExpression: '"tenure: the service account " + variables.account + " may not patch pods, so
      they will not get the label tenure.dev/role. Name the account under `leases` in the values of the
      tenure chart"'
  variables:
  - expression: object.spec.template.spec.?serviceAccountName.orValue('default')
    name: account
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
  name: tenure-once
spec:
  failurePolicy: Ignore
  matchConditions:
  - expression: '[object.?spec.completions, object.?spec.jobTemplate.spec.completions].exists(n, n.orValue(1)
      > 1)'
    name: several
  - expression: object.kind != 'Job' || !object.metadata.?ownerReferences.orValue([]).exists(owner, owner.kind
      == 'CronJob')
    name: not-of-cronjob
  matchConstraints:
    resourceRules:
    - apiGroups:
      - batch
      apiVersions:
      - v1
      operations:
      - CREATE
      resources:
      - jobs
    - apiGroups:
      - batch
      apiVersions:
      - v1
      operations:
      - CREATE
      - UPDATE
      resources:
      - cronjobs
  validations:
  - expression: |-
      !(variables.job.?completions.orValue(1) > 1 && !variables.differ) ||
      'shared-run-id' in variables.notes[?'check.tenure.dev/accept'].orValue('').findAll(r'[^,\s]+') ||
      (oldObject != null && (variables.old_job.?completions.orValue(1) > 1 && !variables.old_differ))
    messageExpression: |-
      "tenure: all completions of this Job would have the same run id, so --once would run one and skip the others; set completionMode: Indexed, and if you give a --run-id, put $(JOB_COMPLETION_INDEX) into it [shared-run-id]" +
      ". If that is intended, annotate the pod template: check.tenure.dev/accept: " +
      (variables.notes[?'check.tenure.dev/accept'].orValue('').findAll(r'[^,\s]+') + ['shared-run-id']).join(',')
  variables:
  - expression: 'object.kind == ''Job'' ? dyn(object).spec : dyn(object).spec.jobTemplate.spec'
    name: job
  - expression: variables.job.template.?metadata.annotations.orValue({})
    name: notes
  - expression: variables.job.template.spec.containers + variables.job.template.spec.?initContainers.orValue([])
    name: containers
  - expression: |-
      variables.notes.filter(k, k.startsWith('tenure.dev/exec-flags')).map(k, string(variables.notes[k])) +
      variables.containers.map(c, (c.?command.orValue([]) + c.?args.orValue([])).map(w, string(w)).join(' ')).filter(
        line, line.matches(r'^(\S*/)?tenure exec ')).map(line, line.split(' -- ')[0])
    name: flags
  - expression: variables.flags.filter(f, f.matches(r'(^|\s)--once(=true|=True|=TRUE)?(\s|$)') && !f.contains('--rerun')).map(f,
      f.findAll(r'--(run-id|lock|lease)[=\s]+\S+').join(' '))
    name: ids
  - expression: variables.job.?completionMode.orValue('') == 'Indexed'
    name: indexed
  - expression: |-
      variables.containers.map(c, c.?env.orValue([]).filter(e, !(e.name in ['JOB_NAME', 'JOB_UID']) &&
        (e.?valueFrom.fieldRef.hasValue() || e.?value.orValue('').contains('$('))).map(e, string(e.name)))
    name: varying
  - expression: |-
      variables.containers.exists(c, c.?env.orValue([]).exists(e, e.name == 'TENURE_RUN_ID')) ?
        variables.varying.exists(names, 'TENURE_RUN_ID' in names) : variables.indexed
    name: defaultVaries
  - expression: |-
      variables.ids.all(id, (!id.contains('--run-id') && variables.defaultVaries) ||
        (variables.indexed && id.contains('$(JOB_COMPLETION_INDEX)')) ||
        variables.varying.exists(names, names.exists(name, id.contains('$(' + name + ')'))))
    name: differ
  - expression: 'oldObject.kind == ''Job'' ? dyn(oldObject).spec : dyn(oldObject).spec.jobTemplate.spec'
    name: old_job
  - expression: variables.old_job.template.?metadata.annotations.orValue({})
    name: old_notes
  - expression: variables.old_job.template.spec.containers + variables.old_job.template.spec.?initContainers.orValue([])
    name: old_containers
  - expression: |-
      variables.old_notes.filter(k, k.startsWith('tenure.dev/exec-flags')).map(k, string(variables.old_notes[k])) +
      variables.old_containers.map(c, (c.?command.orValue([]) + c.?args.orValue([])).map(w, string(w)).join(' ')).filter(
        line, line.matches(r'^(\S*/)?tenure exec ')).map(line, line.split(' -- ')[0])
    name: old_flags
  - expression: variables.old_flags.filter(f, f.matches(r'(^|\s)--once(=true|=True|=TRUE)?(\s|$)') &&
      !f.contains('--rerun')).map(f, f.findAll(r'--(run-id|lock|lease)[=\s]+\S+').join(' '))
    name: old_ids
  - expression: variables.old_job.?completionMode.orValue('') == 'Indexed'
    name: old_indexed
  - expression: |-
      variables.old_containers.map(c, c.?env.orValue([]).filter(e, !(e.name in ['JOB_NAME', 'JOB_UID']) &&
        (e.?valueFrom.fieldRef.hasValue() || e.?value.orValue('').contains('$('))).map(e, string(e.name)))
    name: old_varying
  - expression: |-
      variables.old_containers.exists(c, c.?env.orValue([]).exists(e, e.name == 'TENURE_RUN_ID')) ?
        variables.old_varying.exists(names, 'TENURE_RUN_ID' in names) : variables.old_indexed
    name: old_defaultVaries
  - expression: |-
      variables.old_ids.all(id, (!id.contains('--run-id') && variables.old_defaultVaries) ||
        (variables.old_indexed && id.contains('$(JOB_COMPLETION_INDEX)')) ||
        variables.old_varying.exists(names, names.exists(name, id.contains('$(' + name + ')'))))
    name: old_differ
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
  name: tenure-rights
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: '[object.?metadata, object.?spec.template.metadata, object.?spec.jobTemplate.spec.template.metadata].exists(m,
      ''tenure.dev/lease'' in m.?annotations.orValue({}))'
    name: asked
  matchConstraints:
    resourceRules:
    - apiGroups:
      - ''
      apiVersions:
      - v1
      operations:
      - CREATE
      resources:
      - pods
    - apiGroups:
      - apps
      apiVersions:
      - v1
      operations:
      - CREATE
      - UPDATE
      resources:
      - deployments
      - statefulsets
      - daemonsets
    - apiGroups:
      - batch
      apiVersions:
      - v1
      operations:
      - CREATE
      - UPDATE
      resources:
      - jobs
      - cronjobs
  validations:
  - expression: |-
      variables.lease == '' || (
        (variables.leases.size() <= 0 || (variables.get0 && variables.create0 && variables.update0 && variables.watch0)) &&
        (variables.leases.size() <= 1 || (variables.get1 && variables.create1 && variables.update1 && variables.watch1)) &&
        (variables.leases.size() <= 2 || (variables.get2 && variables.create2 && variables.update2 && variables.watch2)) &&
        (variables.leases.size() <= 3 || (variables.get3 && variables.create3 && variables.update3 && variables.watch3)))
    messageExpression: |-
      "tenure: the service account " + variables.account + " may not get, create, update and watch the Lease " + variables.leases.join(", ") + " in the namespace " + variables.space + ", so its pods would never hold it. Is the name right? Each name in each namespace is a lock of its own. If so, allow it: " +
      "kubectl -n " + variables.space + " create role " + variables.role + " --verb=get,create,update,watch,patch --resource=leases.coordination.k8s.io,tenures.tenure.dev,tenures.tenure.dev/status" + variables.leases.map(l, " --resource-name=" + l).join('') +
      " && kubectl -n " + variables.space + " create rolebinding " + variables.role + " --role=" + variables.role + " --serviceaccount=" + request.namespace + ":" + variables.account
    reason: Forbidden
  - expression: variables.outOfScope.size() == 0
    messageExpression: |-
      "tenure: the service account " + variables.account + " is listed under `groups` in the values of the chart, so the policy tenure-group-scope denies it the Lease " + variables.outOfScope[0] +
      ", and its pods would never hold it. Add the lease under `leases`"
    reason: Forbidden
  variables:
  - expression: 'object.kind == ''Pod'' ? dyn(object) : object.kind == ''CronJob'' ? dyn(object.spec.jobTemplate.spec.template)
      : dyn(object.spec.template)'
    name: pod
  - expression: variables.pod.?metadata.annotations[?'tenure.dev/lease'].orValue('')
    name: lease
  - expression: variables.pod.spec.?serviceAccountName.orValue('default')
    name: account
  - expression: |-
      string(variables.pod.?metadata.annotations[?'tenure.dev/flags'].orValue('')).findAll(r'(--(lease|slots|namespace|group|lock-rate|rebalance-delay|move-timeout|max-shards|generation-offset|preset|ride-out|stop-budget|lease-duration|renew-deadline|renew-interval|min-renew-interval|drift-allowance|absent-lease|min-generation|max-foreign-duration|step-aside-after|trial-timeout|pod-name|pod-uid|kubeconfig|context|embedded-port|embedded-versions|instance|status-socket|control-socket|control-socket-mode|control-socket-group|status-port|probe-port|readiness-policy|host-network|drain-timeout|hand-over-timeout|reader-grace|log-format|log-level|color|config|timeout|timeout-code|on-uncertain|kill-margin|run-id|hold-at-least|probe-state|lock|shards|fence|test-command|skip-check|output|on-acquire|signal-scope|stop-signal|reload-signal|leftover-timeout|schedule|time-zone|start-deadline|retries|resumes|retry-pause|max-runtime|overdue-after)|-[Elnot])\s+-?[^-\s]\S*|\S+').map(f,
        f.matches(r'^-[Elnot]') ? '--' + {"E":"timeout-code","l":"lease","n":"namespace","o":"output","t":"timeout"}[f.substring(1, 2)] + '=' + f.substring(2).trim() :
        f.matches(r'^--(no-)?(foreign-contenders|take-turns|await-decision|watch|embedded|status-tcp|probe|allow-host-network-tcp|events|tenure-resource|label-pod|client-go-metric-alias|direct|skip-if-held|once|rerun|require-fence|test-fence)(=(|true|True|TRUE|false|False|FALSE))?$') ?
          f.split('=')[0].replace('--no-', '--') + '=' + string(f.startsWith('--no-') == f.matches('=[fF]')) : f.findAll(r'\S+').join('='))
    name: flags
  - expression: '[[string(request.namespace)] + variables.flags.filter(f, f.matches(''^--namespace=[a-z0-9][-a-z0-9]*$'')).map(f,
      f.split(''='')[1])].map(items, items[items.size() - 1])[0]'
    name: space
  - expression: '[[''''] + variables.flags.filter(f, f.startsWith(''--slots=''))].map(items, items[items.size()
      - 1])[0].find(''[1-9][0-9]{0,2}$'')'
    name: slots
  - expression: 'variables.slots == '''' ? variables.lease.split('','') : [0,1,2,3,4,5,6,7,8,9,10,11,12,13,14,15,16,17,18,19,20,21,22,23,24,25,26,27,28,29,30,31,32,33,34,35,36,37,38,39,40,41,42,43,44,45,46,47,48,49,50,51,52,53,54,55,56,57,58,59,60,61,62,63].filter(i,
      i < int(variables.slots)).map(i, variables.lease + ''-'' + string(i))'
    name: leases
  - expression: authorizer.serviceAccount(request.namespace, variables.account).group('coordination.k8s.io').resource('leases').namespace(variables.space).name(variables.leases[0])
    name: asks0
  - expression: variables.asks0.check('get').allowed()
    name: get0
  - expression: variables.asks0.check('create').allowed()
    name: create0
  - expression: variables.asks0.check('update').allowed()
    name: update0
  - expression: variables.asks0.check('watch').allowed()
    name: watch0
  - expression: authorizer.serviceAccount(request.namespace, variables.account).group('coordination.k8s.io').resource('leases').namespace(variables.space).name(variables.leases[1])
    name: asks1
  - expression: variables.asks1.check('get').allowed()
    name: get1
  - expression: variables.asks1.check('create').allowed()
    name: create1
  - expression: variables.asks1.check('update').allowed()
    name: update1
  - expression: variables.asks1.check('watch').allowed()
    name: watch1
  - expression: authorizer.serviceAccount(request.namespace, variables.account).group('coordination.k8s.io').resource('leases').namespace(variables.space).name(variables.leases[2])
    name: asks2
  - expression: variables.asks2.check('get').allowed()
    name: get2
  - expression: variables.asks2.check('create').allowed()
    name: create2
  - expression: variables.asks2.check('update').allowed()
    name: update2
  - expression: variables.asks2.check('watch').allowed()
    name: watch2
  - expression: authorizer.serviceAccount(request.namespace, variables.account).group('coordination.k8s.io').resource('leases').namespace(variables.space).name(variables.leases[3])
    name: asks3
  - expression: variables.asks3.check('get').allowed()
    name: get3
  - expression: variables.asks3.check('create').allowed()
    name: create3
  - expression: variables.asks3.check('update').allowed()
    name: update3
  - expression: variables.asks3.check('watch').allowed()
    name: watch3
  - expression: '''tenure:'' + variables.lease + '':'' + variables.account'
    name: role
  - expression: |-
      ['system:serviceaccount:' + request.namespace + ':' + string(variables.account)].map(user,
        user in ["system:serviceaccount:books:default","system:serviceaccount:shop:billing"] && variables.space == request.namespace && !(request.namespace in ["shop"]) ?
        variables.leases.filter(l, l != '' && !(l in dyn({"system:serviceaccount:books:default":["ledger"],"system:serviceaccount:shop:billing":["billing"]})[?user].orValue([]))) : [])[0]
    name: outOfScope
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
  name: tenure-advice
spec:
  policyName: tenure-advice
  validationActions:
  - Warn
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
  name: tenure-check
spec:
  policyName: tenure-check
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
  name: tenure-group-guard
spec:
  policyName: tenure-group-guard
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
  name: tenure-group-jobs
spec:
  policyName: tenure-group-jobs
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
  name: tenure-group-rights-pod
spec:
  matchResources:
    resourceRules:
    - apiGroups:
      - ''
      apiVersions:
      - v1
      operations:
      - CREATE
      resources:
      - pods
  policyName: tenure-group-rights
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
  name: tenure-group-rights-workload
spec:
  matchResources:
    resourceRules:
    - apiGroups:
      - apps
      apiVersions:
      - v1
      operations:
      - CREATE
      - UPDATE
      resources:
      - deployments
      - statefulsets
      - daemonsets
    - apiGroups:
      - batch
      apiVersions:
      - v1
      operations:
      - CREATE
      - UPDATE
      resources:
      - jobs
      - cronjobs
  policyName: tenure-group-rights
  validationActions:
  - Warn
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
  name: tenure-group-runs
spec:
  policyName: tenure-group-runs
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Delete=false
    helm.sh/resource-policy: Keep
  labels:
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/part-of: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
  name: tenure-group-scope
spec:
  policyName: tenure-group-scope
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
  name: tenure-guard
spec:
  policyName: tenure-guard
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
  name: tenure-hazards
spec:
  policyName: tenure-hazards
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
  name: tenure-label-pod
spec:
  policyName: tenure-label-pod
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
  name: tenure-label-pod-account
spec:
  policyName: tenure-label-pod-account
  validationActions:
  - Warn
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
  name: tenure-once
spec:
  policyName: tenure-once
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
  name: tenure-rights-pod
spec:
  matchResources:
    resourceRules:
    - apiGroups:
      - ''
      apiVersions:
      - v1
      operations:
      - CREATE
      resources:
      - pods
  policyName: tenure-rights
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/instance: tenure
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: tenure
    app.kubernetes.io/version: X.Y.Z
    helm.sh/chart: tenure-X.Y.Z
  name: tenure-rights-workload
spec:
  matchResources:
    resourceRules:
    - apiGroups:
      - apps
      apiVersions:
      - v1
      operations:
      - CREATE
      - UPDATE
      resources:
      - deployments
      - statefulsets
      - daemonsets
    - apiGroups:
      - batch
      apiVersions:
      - v1
      operations:
      - CREATE
      - UPDATE
      resources:
      - jobs
      - cronjobs
  policyName: tenure-rights
  validationActions:
  - Warn
