{{- $lease := "tenure-test" }}
{{- define "tenure.test.pod" }}
restartPolicy: Never
serviceAccountName: tenure-test
automountServiceAccountToken: false
containers:
- name: test
  command: [/tenure, wait, --for=held, --timeout=60s]
  {{- include "tenure.container" (dict "values" .Values.sidecar "key" "sidecar") | nindent 2 }}
{{- end }}
{{- if .Values.sidecar.image.repository }}
# `helm test`: a pod that ends well once its sidecar is there, may use its Lease and holds it.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: tenure-test
  namespace: {{ .Release.Namespace | quote }}
  annotations: {helm.sh/hook: test, helm.sh/hook-weight: "-1", helm.sh/hook-delete-policy: "before-hook-creation,hook-succeeded"}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: tenure-test
  namespace: {{ .Release.Namespace | quote }}
  annotations: {helm.sh/hook: test, helm.sh/hook-weight: "-1", helm.sh/hook-delete-policy: "before-hook-creation,hook-succeeded"}
rules:
- {{ include "tenure.rule" (list "lease" $lease) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: tenure-test
  namespace: {{ .Release.Namespace | quote }}
  annotations: {helm.sh/hook: test, helm.sh/hook-weight: "-1", helm.sh/hook-delete-policy: "before-hook-creation,hook-succeeded"}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: tenure-test}
subjects:
- {kind: ServiceAccount, name: tenure-test, namespace: {{ .Release.Namespace | quote }}}
---
apiVersion: v1
kind: Pod
metadata:
  name: tenure-test
  namespace: {{ .Release.Namespace | quote }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    {{- if include "tenure.canInject" . }}
    tenure.dev/lease: {{ $lease }}
    {{- end }}
spec:
  {{- if include "tenure.canInject" . }}
  {{- include "tenure.test.pod" . | nindent 2 }}
  {{- else }}
  {{- include "tenure.pod" (dict "chart" . "pod" "tenure.test.pod" "lease" $lease) | nindent 2 }}
  {{- end }}
{{- end }}
