{{- /*
With a wide Role, only the sidecar and `exec --direct` have the account's token.

`tenure.pod` and `tenure.rights` each see one half, and Helm renders them in any order. So both
record what they know of an account in .Release, which all subcharts share, and the later one
refuses. Takes (list RELEASE ACCOUNT FACTS), with these facts:

  wide      the account has a wide Role
  foreign   it has one, and the chart does not turn off the account's token
  mounts    the template of a pod that states automountServiceAccountToken: true
  inherits  the template of a pod that leaves it to the account
*/ -}}
{{- define "tenure.checkToken" -}}
{{- $key := print "tenure:token:" (first .).Namespace "/" (index . 1) -}}
{{- $facts := merge (get (first .) $key | default dict) (last .) -}}
{{- $_ := set (first .) $key $facts -}}
{{- with or (and $facts.wide $facts.mounts) (and $facts.foreign $facts.inherits) -}}
{{- fail (printf "\n\ntenure.pod: the service account %s may write every Lease or patch every pod in the namespace, and every container of the template %q would get its token. Set automountServiceAccountToken: false there, or if your program needs the token, add \"accept\" \"application-token\"\n" (index $ 1) .) -}}
{{- end -}}
{{- end -}}

{{- /* Takes a dict with the `arguments` of `tenure.pod`, its `pod` spec, and whether that pod
itself needs a `wide` Role. Changes the spec in place. */ -}}
{{- define "tenure.withholdToken" -}}
{{- $facts := dict "wide" .wide -}}
{{- if .arguments.accept -}}
{{- else if .pod.automountServiceAccountToken -}}
{{- $_ := set $facts "mounts" .arguments.pod -}}
{{- else if .wide -}}
{{- $_ := set .pod "automountServiceAccountToken" false -}}
{{- else if kindIs "invalid" .pod.automountServiceAccountToken -}}
{{- $_ := set $facts "inherits" .arguments.pod -}}
{{- end -}}
{{- include "tenure.checkToken" (list .arguments.chart.Release .pod.serviceAccountName $facts) -}}
{{- end -}}
