{{- if .Values.sidecar.labelPod }}
# Lets a sidecar set the label tenure.dev/role on its own pod, and change it from holder to
# standby on another pod of its service account. RBAC can say "may patch pods", but neither
# "its own" nor "this label". The token says which pod it was made for, and the policy compares.
#
# Delete the RoleBindings before the policy: without it, whoever has this role may change the
# image of every pod in the namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: tenure-label-pod
  labels:
    {{- include "tenure.labels" . | nindent 4 }}
rules:
{{ include "tenure.labelRules" . }}
{{- $bindings := list }}
{{- range .Values.leases }}
{{- $account := .serviceAccount | default "default" }}
{{- $bindings = append $bindings (dict "name" (print "tenure-label-pod:" $account) "namespace" .namespace "subject" (dict "kind" "ServiceAccount" "name" $account "namespace" .namespace)) }}
{{- end }}
{{- range .Values.namespaces }}
{{- $bindings = append $bindings (dict "name" "tenure-label-pod" "namespace" . "subject" (dict "apiGroup" "rbac.authorization.k8s.io" "kind" "Group" "name" (print "system:serviceaccounts:" .))) }}
{{- end }}
{{- range uniq $bindings }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ .name | quote }}
  namespace: {{ .namespace | quote }}
  labels:
    {{- include "tenure.labels" $ | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: tenure-label-pod}
subjects:
- {{ toJson .subject }}
{{- end }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: tenure-label-pod
  labels:
    {{- include "tenure.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - {apiGroups: [""], apiVersions: [v1], operations: [UPDATE], resources: [pods]}
  matchConditions:
  - name: hasThisRole
    expression: "request.userInfo.username.startsWith('system:serviceaccount:') && authorizer.group('tenure.dev').resource('ownpod').namespace(request.namespace).check('label').allowed()"
  # Administrators have every right, that one too. Whoever may also replace pods is not meant.
  - name: patchOnly
    expression: "!authorizer.group('').resource('pods').namespace(request.namespace).name(request.name).check('update').allowed()"
  # This role is bound only within namespaces, so a cluster-wide `patch` is the account's own.
  - name: notClusterWide
    expression: "!authorizer.group('').resource('pods').check('patch').allowed()"
  variables:
  - name: who
    expression: request.userInfo.?extra['authentication.kubernetes.io/pod-name'].orValue([])
  - name: uid
    expression: request.userInfo.?extra['authentication.kubernetes.io/pod-uid'].orValue([])
  - name: labels
    expression: object.metadata.?labels.orValue({})
  - name: oldLabels
    expression: oldObject.metadata.?labels.orValue({})
  - name: marksPredecessor
    expression: |-
      variables.who.size() == 1 &&
      request.userInfo.username == 'system:serviceaccount:' + request.namespace + ':' + oldObject.spec.?serviceAccountName.orValue('') &&
      variables.oldLabels[?'tenure.dev/role'].orValue('') == 'holder' &&
      variables.labels[?'tenure.dev/role'].orValue('') == 'standby'
  validations:
  - expression: "variables.who == [object.metadata.name] && variables.uid == [string(object.metadata.uid)] || variables.marksPredecessor"
    reason: Forbidden
    message: "tenure: this service account may patch the pod that its token was made for. On its other pods, it may only change the label tenure.dev/role from holder to standby. To exempt it, allow it to update pods"
  - expression: |-
      object.spec == oldObject.spec &&
      object.metadata.?annotations.orValue({}) == oldObject.metadata.?annotations.orValue({}) &&
      object.metadata.?ownerReferences.orValue([]) == oldObject.metadata.?ownerReferences.orValue([]) &&
      object.metadata.?finalizers.orValue([]) == oldObject.metadata.?finalizers.orValue([]) &&
      variables.labels.all(k, k == 'tenure.dev/role' || variables.oldLabels[?k] == optional.of(variables.labels[k])) &&
      variables.oldLabels.all(k, k == 'tenure.dev/role' || k in variables.labels) &&
      variables.labels[?'tenure.dev/role'].orValue('holder') in ['holder', 'standby']
    reason: Forbidden
    message: "tenure: this service account may change nothing of its pod but the label tenure.dev/role, to holder or standby. To exempt it, allow it to update pods"
{{ include "tenure.binds" (dict "chart" . "name" "tenure-label-pod") }}
{{- if include "tenure.canInject" . }}
---
# Warns of a workload whose sidecar could not set the label.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: tenure-label-pod-account
  labels:
    {{- include "tenure.labels" . | nindent 4 }}
spec:
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
    - {apiGroups: [apps], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [deployments, statefulsets, daemonsets]}
  matchConditions:
  - {name: asked, expression: "'tenure.dev/lease' in object.?spec.template.metadata.annotations.orValue({})"}
  # `sidecar.labelPod` does not change a sidecar that the template already has.
  - {name: plain, expression: "!object.spec.template.spec.?initContainers.orValue([]).exists(c, c.name == 'tenure')"}
  variables:
  - name: account
    expression: object.spec.template.spec.?serviceAccountName.orValue('default')
  validations:
  - expression: authorizer.serviceAccount(request.namespace, variables.account).group('').resource('pods').namespace(request.namespace).check('patch').allowed()
    messageExpression: |-
      "tenure: the service account " + variables.account + " may not patch pods, so they will not get the label tenure.dev/role. Name the account under `leases` in the values of the tenure chart"
{{ include "tenure.binds" (dict "chart" . "name" "tenure-label-pod-account" "action" "Warn") }}
{{- end }}
{{- end }}
