{{- /* The Role and RoleBinding of a group's members. The names of a group's Leases are not known
in advance, and RBAC has no prefixes, so the Role covers every Lease of the namespace. */ -}}
{{- define "tenure.groupRole" -}}
{{- $form := (include "tenure.forms" . | fromYaml).group -}}
{{- if not (regexMatch $form.pattern (toString .group)) -}}
{{- fail (printf "\n\ntenure: group: found %q, expected %s\n" (toString .group) $form.expected) -}}
{{- end -}}
{{- $name := printf "%stenure:group:%s:%s" (.prefix | default "") (toString .group) .serviceAccount -}}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name | quote }}
  namespace: {{ .namespace | quote }}
  labels: {app.kubernetes.io/part-of: tenure}
  annotations: {{ include "tenure.keptOnUninstall" . }}
rules:
- {{ include "tenure.rule" (list "group") }}
---
{{ include "tenure.binding" (dict "name" $name "serviceAccount" .serviceAccount "namespace" .namespace) }}
{{- end -}}
