{{- if include "tenure.checksPods" . }}
# Denies a new hazard that `tenure inject` would refuse too.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: tenure-hazards
  labels:
    {{- include "tenure.labels" . | nindent 4 }}
spec:
  failurePolicy: Ignore
  {{- include "tenure.annotatedWorkloads" . | nindent 2 }}
  {{- include "tenure.notOfCronJob" . | nindent 2 }}
  variables:
  {{- include "tenure.cel.withOld" (print (include "tenure.cel.annotations" .) "\n" (include "tenure.cel.refusable" .)) | nindent 2 }}
  {{- /* The other cases are advice. Only the new object's `suspend` counts, so that a CronJob can be resumed. */}}
  {{- $certain := dict
    "disabled" "variables.disabled.exists(c, c.env.exists(e, e.name == 'TENURE_DISABLED' && e.?value.orValue('') in ['1', 'true', 'True', 'TRUE']))"
    "constant-run-id" "variables.constant.size() > 0 && !dyn(object).spec.?suspend.orValue(false)" }}
  validations:
  {{- range include "tenure.refusable" . | fromJsonArray }}
  {{- include "tenure.refusal" (concat (list (first .) (get $certain (first .) | default (index . 1))) (rest (rest .))) | nindent 2 }}
  {{- end }}
{{ include "tenure.binds" (dict "chart" . "name" "tenure-hazards") }}
{{- end }}
