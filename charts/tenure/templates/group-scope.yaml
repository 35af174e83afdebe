{{- if and .Values.groups (include "tenure.canValidate" .) }}
{{- $scope := include "tenure.scope" . | fromJson }}
{{- $groups := $scope.groups }}
{{- $leases := $scope.leases }}
{{- $namespaces := list }}
{{- range .Values.groups }}{{ $namespaces = append $namespaces .namespace | uniq }}{{ end }}
# Narrows the Role of a group, which covers every Lease of its namespace. It survives
# `helm uninstall`, as that Role does.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: tenure-group-scope
  labels:
    {{- include "tenure.labels" . | nindent 4 }}
    app.kubernetes.io/part-of: tenure
  annotations: {{ include "tenure.keptOnUninstall" . }}
spec:
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector: {matchExpressions: [{key: kubernetes.io/metadata.name, operator: In, values: {{ toJson $namespaces }}}]}
    resourceRules:
    - {apiGroups: [coordination.k8s.io], apiVersions: [v1], operations: [CREATE, UPDATE, DELETE], resources: [leases]}
  matchConditions:
  - name: account
    expression: |-
      request.userInfo.username in {{ keys $groups | sortAlpha | toJson }} &&
      request.userInfo.username.split(':')[2] == request.namespace
  variables:
  - name: name
    expression: "request.operation == 'DELETE' ? oldObject.metadata.name : object.metadata.name"
  - name: groups
    expression: |-
      {{ toJson $groups }}[request.userInfo.username]
  - name: ofGroup
    expression: "variables.name.split('.')[0] in variables.groups"
  - name: leases
    expression: |-
      dyn({{ toJson $leases }})[?request.userInfo.username].orValue([])
  validations:
  - expression: |-
      (variables.ofGroup && variables.name.matches('^[^.]+[.](member|lock|wait|worker|shard|silence)[.]')) ||
      (variables.ofGroup && variables.name.matches('^[^.]+[.](runs[.][0-9]+|job[.][0-9a-f]+)$') && request.operation != 'DELETE') ||
      (request.operation != 'DELETE' && (variables.name in variables.leases{{ with .Values.namespaces }} || request.namespace in {{ toJson . }}{{ end }}))
    reason: Forbidden
    messageExpression: |-
      "tenure: this service account may write only the Leases of its groups (" + variables.groups.join(", ") + "), and create and update those listed for it. " +
      "Add " + variables.name + " under `leases` in the values of the chart, or its group under `groups`"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: tenure-group-scope
  labels:
    {{- include "tenure.labels" . | nindent 4 }}
    app.kubernetes.io/part-of: tenure
  annotations: {{ include "tenure.keptOnUninstall" . }}
spec:
  policyName: tenure-group-scope
  validationActions: [Deny]
{{- end }}
