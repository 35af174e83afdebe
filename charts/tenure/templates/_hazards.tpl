{{- /* How the policies report the hazards of sidecar/manifests/workload/hazard.cc. A row is
(list NAME CONDITION DETAIL...), all but the first in CEL. */ -}}

{{- /* The message of a row, in CEL. */ -}}
{{- define "tenure.hazardMessage" -}}
{{- $name := first . -}}
{{- $hazard := get (include "tenure.data.hazards" . | fromYaml) $name | required (print "there is no hazard " $name) -}}
{{- $message := printf "tenure: %s; %s [%s]" $hazard.problem $hazard.remedy $name | toJson -}}
{{- range $i, $detail := rest (rest .) -}}
{{- $message = replace (printf "{%d}" $i) (printf "\" + string(%s) + \"" $detail) $message -}}
{{- end -}}
{{ $message }}
{{- end -}}

{{- define "tenure.cel.accepted" -}}
variables.notes[?'{{ include "tenure.data.acceptAnnotation" . }}'].orValue('').findAll(r'[^,\s]+')
{{- end -}}

{{- /* The validation that reports a row, unless `variables.notes` accepts it. */ -}}
{{- define "tenure.hazard" -}}
- expression: |-
    !({{ index . 1 }}) ||
    '{{ first . }}' in {{ include "tenure.cel.accepted" . }}
  messageExpression: |-
    {{ include "tenure.hazardMessage" . }}
{{- end -}}

{{- /* The same for a denial. A workload that already had the hazard can still be changed. The
policy needs `tenure.cel.withOld` and `tenure.notOfCronJob`. */ -}}
{{- define "tenure.refusal" -}}
- expression: |-
    !({{ index . 1 }}) ||
    '{{ first . }}' in {{ include "tenure.cel.accepted" . }} ||
    (oldObject != null && ({{ replace "variables." "variables.old_" (index . 1) }}))
  messageExpression: |-
    {{ include "tenure.hazardMessage" . }} +
    ". If that is intended, annotate the pod template: {{ include "tenure.data.acceptAnnotation" . }}: " +
    ({{ include "tenure.cel.accepted" . }} + ['{{ first . }}']).join(',')
{{- end -}}

{{- /* These variables, and a copy of each, old_NAME, that reads the old object. */ -}}
{{- define "tenure.cel.withOld" -}}
{{ . }}
{{ regexReplaceAll "\\bobject\\b" . "oldObject" | replace "variables." "variables.old_" | replace "- name: " "- name: old_" }}
{{- end -}}

{{- /* A match condition. Denying such a Job would stop an existing CronJob without a word. */ -}}
{{- define "tenure.notOfCronJob" -}}
- name: not-of-cronjob
  expression: "object.kind != 'Job' || !object.metadata.?ownerReferences.orValue([]).exists(owner, owner.kind == 'CronJob')"
{{- end -}}

{{- define "tenure.annotatedWorkloads" -}}
matchConstraints:
  resourceRules:
  - {apiGroups: [apps], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [deployments, statefulsets, daemonsets]}
  - {apiGroups: [batch], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [jobs, cronjobs]}
matchConditions:
- name: asked
  expression: |-
    [object.?spec.template.metadata, object.?spec.jobTemplate.spec.template.metadata].exists(m,
      {{ include "tenure.cel.asks" "m.?annotations.orValue({})" }})
{{- end -}}

{{- /* The rows of the hazards that `tenure inject` refuses and that one object shows, as JSON. */ -}}
{{- define "tenure.refusable" -}}
{{- toJson (list
  (list "disabled" "variables.disabled.size() > 0" "variables.disabled[0].name" "variables.disabled[0].env.exists(e, e.name == 'TENURE_DISABLED' && (has(e.valueFrom) || e.?value.orValue('').contains('$('))) ? 'may run' : 'runs'")
  (list "guessed-container" "variables.guessed" "variables.main" "variables.pod.spec.containers.map(c, string(c.name)).filter(name, name != variables.main)[0]")
  (list "constant-run-id" "variables.constant.size() > 0" "variables.constant[0].name")
  (list "undefined-variable" "variables.undefined.size() > 0" "variables.undefined[0][0]" "variables.undefined[0][1]")) -}}
{{- end -}}

{{- /* Their variables, after those of `tenure.cel.annotations`. */ -}}
{{- define "tenure.cel.refusable" -}}
- name: disabled
  expression: |-
    variables.guarded.filter(c, c.?env.orValue([]).exists(e, e.name == 'TENURE_DISABLED' &&
      (has(e.valueFrom) || !(e.?value.orValue('') in ['', '0', 'false', 'False', 'FALSE']))))
- name: runs  # each `tenure exec`, with its run id before the kubelet expands it
  expression: |-
    variables.guarded.map(c, [' ' + {{ include "tenure.cel.longFlags" (printf "%s.join(' ')" (include "tenure.cel.words" "exec-flags")) | indent 6 | trim }}.map(f, string(f)).join(' ') + ' '].map(line, {
      'name': dyn(c.name), 'line': dyn(line), 'env': dyn(c.?env.orValue([])), 'hasEnvFrom': dyn(c.?envFrom.orValue([]).size() > 0),
      'once': dyn(line.contains(' --once=true ') && !line.contains(' --once=false ')),
      'id': dyn(line.contains(' --run-id=') ? line.find(r' --run-id=\S+') : c.?env.orValue([]).filter(e, e.name == 'TENURE_RUN_ID').map(e,
        has(e.valueFrom) ? '$(TENURE_RUN_ID)' : string(e.?value.orValue(''))).join(''))})[0])
- name: undefined  # pairs of a container and a reference
  expression: |-
    variables.runs.filter(run, run.once && !run.hasEnvFrom).map(run, [string(run.name)] + string(run.id).findAll(r'\$\([^)]*\)').filter(ref,
      !ref.matches(r'\((JOB_NAME|JOB_UID|JOB_COMPLETION_INDEX)\)|_SERVICE_HOST\)|_PORT') &&
      !run.env.exists(e, '$(' + e.name + ')' == ref))).filter(pair, pair.size() > 1)
- name: constant
  expression: |-
    variables.runs.filter(run, object.kind == 'CronJob' && run.once && run.id != '' && !run.line.contains(' --rerun=true ') &&
      (string(run.id) + string(run.line).findAll(r' --(lock|lease)=\S+').join('')).findAll(r'\$\([^)]*\)').all(ref,
        run.env.exists(e, '$(' + e.name + ')' == ref && !has(e.valueFrom) && !e.?value.orValue('').contains('$('))))
{{- end -}}
