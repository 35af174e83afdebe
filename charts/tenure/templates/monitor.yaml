{{- if include "tenure.monitor.enabled" . }}
{{- $monitor := .Values.monitor | default dict }}
{{- $name := include "tenure.monitor.name" . }}
{{- $selector := dict "app.kubernetes.io/name" "tenure" "app.kubernetes.io/instance" .Release.Name "app.kubernetes.io/component" "monitor" }}
{{- $labels := merge (include "tenure.labels" . | fromYaml) $selector }}
{{- $operator := or .Values.prometheusRule.enabled .Values.podMonitor.enabled }}
{{- if not .Values.sidecar.image.repository }}
{{- fail "\n\ntenure: the monitor, which the job alerts read, needs Tenure's image. Say where you pushed it:\n  --set sidecar.image.repository=registry.example.com/tenure\n" }}
{{- end }}
{{- $values := deepCopy .Values.sidecar }}
{{- /* The default of values.yaml, which `helm upgrade --reuse-values` does not read. */}}
{{- $_ := set $values "resources" (dig "resources" (fromYaml "{requests: {cpu: 10m, memory: 32Mi}, limits: {memory: 256Mi}}") $monitor) }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{ toJson $labels }}
{{- range $namespace := $monitor.namespaces | default (list "") }}
{{- $kind := empty $namespace | ternary "ClusterRole" "Role" }}
{{- /* Releases of one name can exist in several namespaces. */}}
{{- $metadata := dict "name" (print $name ":" $.Release.Namespace) "labels" $labels }}
{{- with $namespace }}{{ $_ := set $metadata "namespace" . }}{{ end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}
metadata: {{ toJson $metadata }}
rules:
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [list]}
- {apiGroups: [batch], resources: [cronjobs, jobs], verbs: [list]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}Binding
metadata: {{ toJson $metadata }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: {{ $kind }}, name: {{ $metadata.name | quote }}}
subjects:
- {kind: ServiceAccount, name: {{ $name }}, namespace: {{ $.Release.Namespace | quote }}}
{{- end }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{ toJson $labels }}
spec:
  replicas: 1
  selector:
    matchLabels: {{ toJson $selector }}
  template:
    metadata:
      labels: {{ toJson $labels }}
      {{- if not $operator }}
      annotations: {prometheus.io/scrape: "true", prometheus.io/port: "7423"}
      {{- end }}
    spec:
      serviceAccountName: {{ $name }}
      nodeSelector: {kubernetes.io/os: linux}
      {{- with $values.imagePullSecrets }}
      imagePullSecrets: {{ toJson . }}
      {{- end }}
      containers:
      - name: monitor
        {{- include "tenure.container" (dict "values" $values "key" "sidecar") | nindent 8 }}
        args:
        - monitor
        - --listen=:7423
        {{- range $monitor.namespaces }}
        - --namespace={{ . }}
        {{- end }}
        {{- range .Values.prometheusRule.jobs }}
        {{- if .key }}
        {{- /* The kubelet expands $(NAME), and turns $$ into $. */}}
        - {{ printf "--show-key=%s/%s/%s" .namespace .group .key | replace "$" "$$" | quote }}
        {{- end }}
        {{- end }}
        ports:
        - {name: metrics, containerPort: 7423}
        readinessProbe:
          httpGet: {path: /readyz, port: metrics}
{{- if $operator }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{ merge (include "tenure.labels" . | fromYaml) (.Values.podMonitor.labels | default dict) (.Values.prometheusRule.labels | default dict) | toJson }}
spec:
  selector:
    matchLabels: {{ toJson $selector }}
  podMetricsEndpoints:
  - {port: metrics, path: /metrics, interval: 30s}
{{- end }}
{{- end }}
