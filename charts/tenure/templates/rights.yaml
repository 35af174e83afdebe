{{- $permissionsOnly := and (include "tenure.asksNothingClusterWide" .) (not (include "tenure.checksPods" .)) }}
{{- $seen := dict }}
{{- $namespaces := .Values.namespaces | default list }}
{{- range .Values.leases }}
{{- $namespaces = append $namespaces .namespace }}
{{- $with := dict "lease" .name "slots" .slots "namespace" .namespace "serviceAccount" (.serviceAccount | default "default") }}
{{- if $permissionsOnly }}{{ $_ := set $with "component" "permissions-only" }}{{ end }}
{{- /* tenure-lib takes the plain names while they are free, and deletes them with its lease. */ -}}
{{- $taken := false }}
{{- range list (include "tenure.role" $with) (include "tenure.binding" $with) }}
{{- $found := include "tenure.foreignObject" (list $.Release .) | default "{}" | fromJson }}
{{- $taken = or $taken (eq (dig "metadata" "labels" "app.kubernetes.io/component" "" $found) "tenure-lib") (not (include "tenure.rendersFirst" (list $.Release . ":chart"))) }}
{{- end }}
{{- if $taken }}
{{- $_ := set $with "name" (printf "%s:chart:%s:%s" $.Release.Name (include "tenure.role.name" $with) $with.serviceAccount) }}
{{- end }}
{{- range $kind := list "role" "binding" }}
{{- $text := include (printf "tenure.%s" $kind) $with }}
{{- if not (hasKey $seen $text) }}
{{- $_ := set $seen $text true }}
---
{{ $text }}
{{- end }}
{{- end }}
{{- end }}
{{- range .Values.groups }}
{{- $namespaces = append $namespaces .namespace }}
{{- $text := include "tenure.groupRole" (dict "group" .name "namespace" .namespace "serviceAccount" (.serviceAccount | default "default")) }}
{{- if not (hasKey $seen $text) }}
{{- $_ := set $seen $text true }}
---
{{ $text }}
{{- end }}
{{- end }}
{{- if .Values.namespaces }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: tenure-lease
  labels: {app.kubernetes.io/part-of: tenure}
  annotations: {{ include "tenure.keptOnUninstall" . }}
rules:
{{- range list "lease" "tenure" "events" }}
- {{ include "tenure.rule" (list .) }}
{{- end }}
{{- end }}
{{- range .Values.namespaces }}
---
# Only ever by a RoleBinding: for the whole cluster it would cover the nodes' heartbeats and
# the control plane's own election.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: tenure-lease
  namespace: {{ . | quote }}
  labels: {app.kubernetes.io/part-of: tenure}
  annotations: {{ include "tenure.keptOnUninstall" . }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: tenure-lease}
subjects:
- {apiGroup: rbac.authorization.k8s.io, kind: Group, name: "system:serviceaccounts:{{ . }}"}
{{- end }}
{{- /* Without cluster-wide objects, the installer may be confined to the release's namespace. */ -}}
{{- $admin := or (and (include "tenure.canValidate" .) (not $permissionsOnly)) .Values.customResource.enabled }}
{{- /* Fail before Helm has applied half of the release. A parent chart may create the namespace. */ -}}
{{- if and $admin .Chart.IsRoot (lookup "v1" "Namespace" "" "kube-system") }}
{{- if include "tenure.monitor.enabled" . }}{{ $namespaces = concat $namespaces ((.Values.monitor | default dict).namespaces | default list) }}{{ end }}
{{- range without (uniq $namespaces) .Release.Namespace }}
{{- if not (lookup "v1" "Namespace" "" .) }}
{{- fail (printf "\n\ntenure: the namespace %s, named in `leases`, `groups`, `namespaces` or `monitor.namespaces`, does not exist. Remove it from the values, or run:\n  kubectl create namespace %s\n" . .) }}
{{- end }}
{{- end }}
{{- end }}
