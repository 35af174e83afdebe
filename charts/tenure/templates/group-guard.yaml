{{- if and .Values.guard.enabled (include "tenure.canValidate" .) }}
# Guards the records of groups. Deleting a held lock would let a second holder in, so only a
# delete with a uid precondition passes: members send one, and kubectl does not. Like
# tenure-guard, it stops accidents and not attacks.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: tenure-group-guard
  labels:
    {{- include "tenure.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    objectSelector: {matchExpressions: [{key: tenure.dev/group, operator: Exists}]}
    resourceRules:
    - {apiGroups: [coordination.k8s.io], apiVersions: [v1], operations: [UPDATE, DELETE], resources: [leases]}
  matchConditions:
  # Deleting or editing a member's own Lease cannot cause an overlap.
  - name: record
    expression: "'tenure.dev/key' in oldObject.metadata.?annotations.orValue({})"
  - name: guarded
    expression: "oldObject.metadata.?annotations[?'tenure.dev/unguard'].orValue('') != 'yes'"
  variables:
  - name: unguard
    expression: "'kubectl -n ' + request.namespace + ' annotate lease ' + oldObject.metadata.name + ' tenure.dev/unguard=yes'"
  # The annotations that a member updates. They decide when a lock is free and where a shard runs.
  - name: state
    expression: "['tenure.dev/ended', 'tenure.dev/keep-until', 'tenure.dev/failing', 'tenure.dev/proven']"
  validations:
  - expression: |-
      request.operation != 'DELETE' || has(namespaceObject.metadata.deletionTimestamp) ||
      dyn(request).?options.?preconditions.?uid.hasValue()
    reason: Forbidden
    messageExpression: "'tenure: this lock may be held, and the members of its group remove it when its holder ends. To delete it anyway, run this first: ' + variables.unguard"
  - expression: |-
      request.operation != 'UPDATE' || (object.spec == oldObject.spec &&
        object.metadata.?labels[?'tenure.dev/group'] == oldObject.metadata.?labels[?'tenure.dev/group'] &&
        oldObject.metadata.annotations.all(k, !k.startsWith('tenure.dev/') || k == 'tenure.dev/unguard' || k in ['tenure.dev/failing', 'tenure.dev/proven'] ||
          (k in variables.state && k in object.metadata.?annotations.orValue({})) ||
          object.metadata.?annotations[?k].orValue('') == oldObject.metadata.annotations[k]))
    reason: Forbidden
    messageExpression: "'tenure: this part of a record is never changed. To change it anyway, run this first: ' + variables.unguard"
  # kubectl, Helm and GitOps tools name a field manager in each request, and members do not.
  - expression: |-
      request.operation != 'UPDATE' || dyn(request).?options.?fieldManager.orValue('') == '' ||
      variables.state.all(k, object.metadata.?annotations[?k].orValue('') == oldObject.metadata.annotations[?k].orValue(''))
    reason: Forbidden
    messageExpression: "'tenure: only the member that holds this record may change ' + variables.state.join(', ') + '. To change it anyway, run this first: ' + variables.unguard"
{{ include "tenure.binds" (dict "chart" . "name" "tenure-group-guard") }}
---
# Guards the Leases that record a group's runs by key, as tenure-guard does for runs by lease.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: tenure-group-runs
  labels:
    {{- include "tenure.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    objectSelector: {matchExpressions: [{key: tenure.dev/runs-of, operator: Exists}]}
    resourceRules:
    - {apiGroups: [coordination.k8s.io], apiVersions: [v1], operations: [UPDATE, DELETE], resources: [leases]}
  matchConditions:
  - name: labelled  # the selector also matches an update that adds the label
    expression: "'tenure.dev/runs-of' in oldObject.metadata.?labels.orValue({})"
  - name: guarded
    expression: "oldObject.metadata.?annotations[?'tenure.dev/unguard'].orValue('') != 'yes'"
  variables:
  - name: group
    expression: oldObject.metadata.labels['tenure.dev/runs-of']
  - name: unguard
    expression: "'kubectl -n ' + request.namespace + ' annotate lease ' + oldObject.metadata.name + ' tenure.dev/unguard=yes'"
  validations:
  - expression: request.operation != 'DELETE' || has(namespaceObject.metadata.deletionTimestamp)
    reason: Forbidden
    messageExpression: |-
      "tenure: this Lease records completed runs, which could run again without it. To repeat one run: tenure runs -n " + request.namespace + " --group " + variables.group +
      " --lock KEY forget ID. To delete it anyway, run this first: " + variables.unguard
  - expression: request.operation != 'UPDATE' || object.metadata.?labels[?'tenure.dev/runs-of'].orValue('') == variables.group
    reason: Forbidden
    messageExpression: "'tenure: the label tenure.dev/runs-of has to stay. To change it anyway, run this first: ' + variables.unguard"
{{ include "tenure.binds" (dict "chart" . "name" "tenure-group-runs") }}
---
# Guards the records of scheduled jobs. Any member updates one, and `tenure runs forget` deletes
# it with a uid precondition, which kubectl does not send.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: tenure-group-jobs
  labels:
    {{- include "tenure.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    objectSelector: {matchExpressions: [{key: tenure.dev/group, operator: Exists}]}
    resourceRules:
    - {apiGroups: [coordination.k8s.io], apiVersions: [v1], operations: [UPDATE, DELETE], resources: [leases]}
  matchConditions:
  - name: job  # the selector also matches an update that adds the label
    expression: "oldObject.metadata.name.startsWith(oldObject.metadata.?labels[?'tenure.dev/group'].orValue('') + '.job.')"
  - name: guarded
    expression: "oldObject.metadata.?annotations[?'tenure.dev/unguard'].orValue('') != 'yes'"
  variables:
  - name: group
    expression: oldObject.metadata.labels['tenure.dev/group']
  - name: runs
    expression: "'tenure runs -n ' + request.namespace + ' --group ' + variables.group + ' --lock KEY'"
  - name: unguard
    expression: "'kubectl -n ' + request.namespace + ' annotate lease ' + oldObject.metadata.name + ' tenure.dev/unguard=yes'"
  validations:
  - expression: |-
      request.operation != 'DELETE' || has(namespaceObject.metadata.deletionTimestamp) ||
      dyn(request).?options.?preconditions.?uid.hasValue()
    reason: Forbidden
    messageExpression: |-
      "tenure: this Lease records a scheduled job, whose due firing would be lost without it. To remove the job: " + variables.runs +
      " forget. To delete it anyway, run this first: " + variables.unguard
  - expression: request.operation != 'UPDATE' || object.metadata.?labels[?'tenure.dev/group'].orValue('') == variables.group
    reason: Forbidden
    messageExpression: "'tenure: the label tenure.dev/group has to stay. To change it anyway, run this first: ' + variables.unguard"
  # kubectl, Helm and GitOps tools name a field manager in each request. Members and `tenure runs` do not.
  - expression: |-
      request.operation != 'UPDATE' || dyn(request).?options.?fieldManager.orValue('') == '' ||
      object.metadata.?annotations[?'tenure.dev/job'].orValue('') == oldObject.metadata.?annotations[?'tenure.dev/job'].orValue('')
    reason: Forbidden
    messageExpression: |-
      "tenure: an edit of tenure.dev/job can repeat or skip a firing. Use " + variables.runs +
      " with start, pause, resume or forget. To change it anyway, run this first: " + variables.unguard
{{ include "tenure.binds" (dict "chart" . "name" "tenure-group-jobs") }}
{{- end }}
