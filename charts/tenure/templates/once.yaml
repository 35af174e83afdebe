{{- define "tenure.cel.completions" -}}
- name: job
  expression: "object.kind == 'Job' ? dyn(object).spec : dyn(object).spec.jobTemplate.spec"
- name: notes
  expression: variables.job.template.?metadata.annotations.orValue({})
- name: containers
  expression: variables.job.template.spec.containers + variables.job.template.spec.?initContainers.orValue([])
- name: flags  # of each `tenure exec`: injected, from tenure-lib or written by hand
  expression: |-
    variables.notes.filter(k, k.startsWith('tenure.dev/exec-flags')).map(k, string(variables.notes[k])) +
    variables.containers.map(c, (c.?command.orValue([]) + c.?args.orValue([])).map(w, string(w)).join(' ')).filter(
      line, line.matches(r'^(\S*/)?tenure exec ')).map(line, line.split(' -- ')[0])
- name: ids  # with the keys and leases, because each has its own record of runs
  expression: |-
    variables.flags.filter(f, f.matches(r'(^|\s)--once(=true|=True|=TRUE)?(\s|$)') && !f.contains('--rerun')).map(f, f.findAll(r'--(run-id|lock|lease)[=\s]+\S+').join(' '))
- name: indexed
  expression: variables.job.?completionMode.orValue('') == 'Indexed'
- name: varying  # for each container, the variables that may differ between the pods of a Job
  expression: |-
    variables.containers.map(c, c.?env.orValue([]).filter(e, !(e.name in ['JOB_NAME', 'JOB_UID']) &&
      (e.?valueFrom.fieldRef.hasValue() || e.?value.orValue('').contains('$('))).map(e, string(e.name)))
- name: defaultVaries
  expression: |-
    variables.containers.exists(c, c.?env.orValue([]).exists(e, e.name == 'TENURE_RUN_ID')) ?
      variables.varying.exists(names, 'TENURE_RUN_ID' in names) : variables.indexed
- name: differ
  expression: |-
    variables.ids.all(id, (!id.contains('--run-id') && variables.defaultVaries) ||
      (variables.indexed && id.contains('$(JOB_COMPLETION_INDEX)')) ||
      variables.varying.exists(names, names.exists(name, id.contains('$(' + name + ')'))))
{{- end -}}
{{- if include "tenure.checksPods" . }}
# Refuses a Job whose completions would share one run id: `exec --once` would run the first
# and skip the others. A pod cannot see `completions`, so only admission can check this.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: tenure-once
  labels:
    {{- include "tenure.labels" . | nindent 4 }}
spec:
  failurePolicy: Ignore  # it also sees Jobs that do not use Tenure
  matchConstraints:
    resourceRules:
    - {apiGroups: [batch], apiVersions: [v1], operations: [CREATE], resources: [jobs]}
    - {apiGroups: [batch], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [cronjobs]}
  matchConditions:
  - name: several
    expression: "[object.?spec.completions, object.?spec.jobTemplate.spec.completions].exists(n, n.orValue(1) > 1)"
  {{- include "tenure.notOfCronJob" . | nindent 2 }}
  variables:
  {{- include "tenure.cel.withOld" (include "tenure.cel.completions" .) | nindent 2 }}
  validations:
  {{- include "tenure.refusal" (list "shared-run-id" "variables.job.?completions.orValue(1) > 1 && !variables.differ") | nindent 2 }}
{{ include "tenure.binds" (dict "chart" . "name" "tenure-once") }}
{{- end }}
