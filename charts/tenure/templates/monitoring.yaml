{{- if .Values.podMonitor.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: tenure
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- merge (include "tenure.labels" . | fromYaml) (.Values.podMonitor.labels | default dict) | toYaml | nindent 4 }}
spec:
  namespaceSelector: {any: true}
  selector: {}  # every pod that has a port of this name
  podMetricsEndpoints:
  - {port: tenure-probe, path: /metrics, interval: {{ .Values.podMonitor.interval }}}
{{- end }}
{{- if .Values.prometheusRule.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: tenure
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- merge (include "tenure.labels" . | fromYaml) (.Values.prometheusRule.labels | default dict) | toYaml | nindent 4 }}
spec:
  {{- .Files.Get "files/alerts.yaml" | nindent 2 }}
  {{- if .Values.prometheusRule.jobs }}
  {{- include "tenure.overdue.group" . | nindent 2 }}
  {{- end }}
{{- end }}
{{- if .Values.dashboard.enabled }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: tenure-dashboard
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- merge (include "tenure.labels" . | fromYaml) (.Values.dashboard.labels | default dict) | toYaml | nindent 4 }}
data:
  tenure.json: |-
    {{- .Files.Get "files/dashboard.json" | nindent 4 }}
{{- end }}
