{{- /*
ServiceAccount, Role and RoleBinding for pods that hold a Lease, in the release's
namespace:

  {{ include "tenure.rights" (dict "chart" . "lease" "billing") }}

  group                 for pods of a group, with or without a lease: allows ALL Leases of the namespace
  serviceAccount        its name, if it is not to be the release's
  createServiceAccount  false, if something else creates it; true also turns off its token's automount
  slots                 3, for pods with the flag --slots=3: the Leases billing-0 to billing-2

The permission comes from objects whose names contain the release and the account, so that
releases can share a lease.
*/ -}}
{{- define "tenure.rights" -}}
{{- $release := .chart.Release -}}
{{- $account := .serviceAccount | default $release.Name -}}
{{- $_ := required "\n\ntenure.rights: \"lease\" is missing. Write: include \"tenure.rights\" (dict \"chart\" . \"lease\" \"NAME\")\n" (.lease | default .group) -}}
{{- $with := dict "lease" .lease "slots" .slots "serviceAccount" $account "namespace" $release.Namespace -}}
{{- $labels := false -}}
{{- range $key := list "tenure-lib" "tenure" "sidecar" -}}
{{- $values := get $.chart.Values $key -}}
{{- if kindIs "map" $values }}{{ $labels = or $labels $values.labelPod }}{{ end -}}
{{- end -}}
{{- $wide := or .group $labels -}}
{{- $creates := include "tenure.createsAccount" (dict "release" $release "name" $account "asked" .createServiceAccount) -}}
{{- include "tenure.checkToken" (list $release $account (dict "wide" $wide "foreign" (and $wide (not $creates)))) -}}
{{- if $creates -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $account | quote }}
  namespace: {{ $release.Namespace | quote }}
  labels: {app.kubernetes.io/part-of: tenure}
  annotations: {helm.sh/resource-policy: keep}
{{- /* Under `helm template`, which cannot see even the account `default`, the account may be someone
else's, whose pods need their tokens. An account that exists keeps its setting, unless its Role is wide. */}}
{{- $found := lookup "v1" "ServiceAccount" $release.Namespace $account }}
{{- $new := and (not $found) (lookup "v1" "ServiceAccount" $release.Namespace "default") }}
{{- if or $wide .createServiceAccount $new (eq "false" (toString $found.automountServiceAccountToken)) }}
automountServiceAccountToken: false
{{- end }}
---
{{ end -}}
{{- with .group -}}
{{ include "tenure.groupRole" (dict "group" . "serviceAccount" $account "namespace" $release.Namespace "prefix" (print $release.Name ":")) }}
{{- if $.lease }}
---
{{ end -}}
{{- end -}}
{{- if .lease -}}
{{- /* Users bind other accounts to the Role `tenure-LEASE`. Only one release can own that name. */ -}}
{{- $plain := merge (dict "component" "tenure-lib") $with -}}
{{- $role := include "tenure.role" $plain -}}
{{- $binding := include "tenure.binding" $plain -}}
{{- if not (include "tenure.foreignObject" (list $release $role)) -}}
{{- range list $role $binding -}}
{{- if and (not (include "tenure.foreignObject" (list $release .))) (include "tenure.rendersFirst" (list $release . $account)) -}}
{{ . }}
---
{{ end -}}
{{- end -}}
{{- end -}}
{{- $_ := set $with "name" (printf "%s:%s:%s" $release.Name (include "tenure.role.name" $with) $account) -}}
{{ include "tenure.role" $with }}
---
{{ include "tenure.binding" $with }}
{{- if $labels }}
---
{{ include "tenure.labelRole" $with }}
{{- end -}}
{{- end -}}
{{- end -}}

{{- /* Unless `asked` says otherwise: every account but one that exists and belongs to
someone else. */ -}}
{{- define "tenure.createsAccount" -}}
{{- if kindIs "bool" .asked -}}
{{- if .asked }}true{{ end -}}
{{- else if not (kindIs "invalid" .asked) -}}
{{- fail (printf "\n\ntenure.rights: \"createServiceAccount\" has to be true or false, without quotes, found %s\n" (toJson .asked)) -}}
{{- else if ne .name "default" -}}
{{- $found := lookup "v1" "ServiceAccount" .release.Namespace .name -}}
{{- if or (not $found) (include "tenure.owns" (list .release $found)) }}true{{ end -}}
{{- end -}}
{{- end -}}

{{- /* Takes a list: a release, and an object from `lookup`. */ -}}
{{- define "tenure.owns" -}}
{{- $notes := (last .).metadata.annotations | default dict -}}
{{- if and (eq (get $notes "meta.helm.sh/release-name") (first .).Name) (eq (get $notes "meta.helm.sh/release-namespace") (first .).Namespace) }}true{{ end -}}
{{- end -}}

{{- /* "KIND/NAMESPACE/NAME" of a manifest. */ -}}
{{- define "tenure.objectKey" -}}
{{- with fromYaml . }}{{ .kind }}/{{ .metadata.namespace }}/{{ .metadata.name }}{{ end -}}
{{- end -}}

{{- /* Takes (list RELEASE MANIFEST). The existing object as JSON, unless it is the release's. */ -}}
{{- define "tenure.foreignObject" -}}
{{- $object := fromYaml (last .) -}}
{{- with lookup $object.apiVersion $object.kind $object.metadata.namespace $object.metadata.name -}}
{{- if not (include "tenure.owns" (list (first $) .)) }}{{ toJson . }}{{ end -}}
{{- end -}}
{{- end -}}

{{- /* Takes (list RELEASE MANIFEST CALLER). Helm refuses an object that a release renders twice,
so only its first caller gets it. The record is in .Release, which all subcharts share. */ -}}
{{- define "tenure.rendersFirst" -}}
{{- $key := print "tenure:" (include "tenure.objectKey" (index . 1)) -}}
{{- if not (hasKey (first .) $key) }}{{ $_ := set (first .) $key (last .) }}{{ end -}}
{{- if eq (get (first .) $key) (last .) }}true{{ end -}}
{{- end -}}

{{- define "tenure.rbacLabels" -}}
{app.kubernetes.io/part-of: tenure{{ with .component }}, app.kubernetes.io/component: {{ . }}{{ end }}}
{{- end -}}

{{- /* Annotations of a permission that survives `helm uninstall`, because a terminating sidecar
needs it to release the lease, but not an upgrade or rollback that drops it.

The capital K makes the difference: Helm ignores the case when it uninstalls, and compares with
"keep" exactly when it upgrades. tests/charts/test_revocation.py checks this for Helm 3 and 4.
Argo CD needs its own annotation. */ -}}
{{- define "tenure.keptOnUninstall" -}}
{helm.sh/resource-policy: Keep, argocd.argoproj.io/sync-options: Delete=false}
{{- end -}}

{{- /* No account, lease or number of slots can have a colon in it. So no two of them give
one name, as `a` with `b-c` and `a-b` with `c` would by a hyphen. */ -}}
{{- define "tenure.role.name" -}}
tenure-{{ .lease }}{{ with .slots }}:{{ . }}{{ end }}
{{- end -}}

{{- /* The least right: one Lease. `create` is limited to it as well, because Tenure
creates by PUT, which carries the name. The rest is for reports, and nothing depends on it. */ -}}
{{- define "tenure.role" -}}
{{- $leases := include "tenure.leaseNames" (dict "lease" .lease "slots" .slots) | fromJsonArray -}}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ .name | default (include "tenure.role.name" .) | quote }}
  {{- with .namespace }}
  namespace: {{ . | quote }}
  {{- end }}
  labels: {{ include "tenure.rbacLabels" . }}
  annotations: {{ include "tenure.keptOnUninstall" . }}
rules:
- {{ include "tenure.rule" (prepend $leases "lease") }}
- {{ include "tenure.rule" (prepend $leases "tenure") }}
- {{ include "tenure.rule" (list "events") }}
{{- end -}}

{{- /* Takes (list PERMISSION NAME...). An RBAC rule of _data.tpl as JSON, limited to any names. */ -}}
{{- define "tenure.rule" -}}
{{- $rule := get (include "tenure.data.parts" . | fromYaml).permissions (first .) -}}
{{- with rest . }}{{ $_ := set $rule "resourceNames" . }}{{ end -}}
{{- toJson $rule -}}
{{- end -}}

{{- define "tenure.binding" -}}
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ .name | default (printf "%s:%s" (include "tenure.role.name" .) .serviceAccount) | quote }}
  namespace: {{ .namespace | quote }}
  labels: {{ include "tenure.rbacLabels" . }}
  annotations: {{ include "tenure.keptOnUninstall" . }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ .name | default (include "tenure.role.name" .) | quote }}}
subjects:
- {kind: ServiceAccount, name: {{ .serviceAccount | quote }}, namespace: {{ .namespace | quote }}}
{{- end -}}

{{- define "tenure.labelRules" -}}
- {{ include "tenure.rule" (list "label") }}
# There is no such resource. It marks the accounts that the policy tenure-label-pod restricts.
- {{ include "tenure.rule" (list "labelMark") }}
{{- end -}}

{{- /* For `labelPod`. It covers all pods of the namespace, so `helm uninstall` deletes it. */ -}}
{{- define "tenure.labelRole" -}}
{{- $name := printf "%s:label-pod" .name | quote -}}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ .namespace | quote }}
  labels: {app.kubernetes.io/part-of: tenure}
rules:
{{ include "tenure.labelRules" . }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  namespace: {{ .namespace | quote }}
  labels: {app.kubernetes.io/part-of: tenure}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
- {kind: ServiceAccount, name: {{ .serviceAccount | quote }}, namespace: {{ .namespace | quote }}}
{{- end -}}
