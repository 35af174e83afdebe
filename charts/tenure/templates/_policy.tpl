{{- /* A value as a CEL expression. CEL wants all values of a map to be of one type: dyn()
lifts that. A text "cel:EXPR" stands for the expression itself. */ -}}
{{- define "tenure.cel" -}}
{{- if kindIs "map" . -}}
{ {{- range $i, $key := keys . | sortAlpha }}{{ if $i }}, {{ end }}{{ toJson $key }}: dyn({{ include "tenure.cel" (get $ $key) }}){{ end -}} }
{{- else if kindIs "slice" . -}}
[ {{- range $i, $one := . }}{{ if $i }}, {{ end }}dyn({{ include "tenure.cel" $one }}){{ end -}} ]
{{- else if kindIs "string" . -}}
{{- if hasPrefix "cel:" . }}{{ trimPrefix "cel:" . }}{{ else }}{{ toJson . }}{{ end -}}
{{- else if kindIs "float64" . -}}
{{- /* All numbers of YAML. A fraction is an amount, such as 0.5 of a CPU: a text does as well. */ -}}
{{ eq . (floor .) | ternary (int64 .) (toString . | toJson) }}
{{- else -}}
{{ . }}
{{- end -}}
{{- end -}}

{{- /* The containers and volumes of tenure-lib, with what only the pod can tell left open. */ -}}
{{- define "tenure.open" -}}
{{- dict "values" .Values.sidecar "key" "sidecar" "lease" "cel:variables.lease" "drain" "cel:variables.drain" "port" "cel:variables.probePort" "flags" list | toJson -}}
{{- end -}}

{{- /* How every policy reads the annotations. It must compile on Kubernetes 1.30. */ -}}
{{- define "tenure.cel.annotations" -}}
- name: pod  # the pod, or the template of one
  expression: "object.kind == 'Pod' ? dyn(object) : object.kind == 'CronJob' ? dyn(object).spec.jobTemplate.spec.template : dyn(object).spec.template"
- name: notes
  expression: variables.pod.?metadata.annotations.orValue({})
- name: lease
  expression: variables.notes[?'tenure.dev/lease'].orValue('')
- name: init
  expression: variables.pod.spec.?initContainers.orValue([])
- name: containers
  expression: variables.pod.spec.containers + variables.init.filter(c, !(c.name in ['tenure', 'tenure-install']))
- name: main  # the default container, as for `kubectl logs`
  expression: |-
    string((variables.pod.spec.containers.filter(c, c.name == variables.notes[?'kubectl.kubernetes.io/default-container'].orValue('')) + variables.pod.spec.containers)[0].name)
- name: defaulted  # the annotations that mean this container
  expression: |-
    ['tenure.dev/exec', 'tenure.dev/control'].filter(k, variables.notes[?k].orValue('') == 'true' ||
      (k == 'tenure.dev/control' && 'tenure.dev/group' in variables.notes && !variables.notes[?k].orValue('').matches(r'[^,\s]')))
- name: guessed  # tenure.dev/exec: "true" could mean another container
  expression: |-
    'tenure.dev/exec' in variables.defaulted && variables.pod.spec.containers.size() > 1 &&
    variables.notes[?'kubectl.kubernetes.io/default-container'].orValue('') != variables.pod.spec.containers[0].name
{{- range list "exec" "control" }}
- name: {{ . }}
  expression: |-
    'tenure.dev/{{ . }}' in variables.defaulted ? [variables.main] : variables.notes[?'tenure.dev/{{ . }}'].orValue('').findAll(r'[^,\s]+')
{{- end }}
- name: guarded
  expression: variables.containers.filter(c, c.name in variables.exec)
# The others were wrapped by an earlier pass, by `tenure inject` or by hand. In a pod that is
# injected already, a webhook may have put its launcher before the wrapper.
- name: unwrapped
  expression: |-
    variables.guarded.filter(c, c.?command[?0].orValue('') != '/tenure/tenure' &&
      !(variables.init.exists(own, own.name == 'tenure-install') && {{ include "tenure.cel.runs" "exec" }}))
{{- end -}}

{{- /* The variables of `tenure.cel.sidecarFlags`, and whether standbys are ready, as in
`tenure.rollout` of tenure-lib. They follow those of `tenure.cel.annotations`. */ -}}
{{- define "tenure.cel.rollout" -}}
{{ include "tenure.cel.sidecarFlags" . }}
{{- $patterns := include "tenure.flagPatterns" . | fromYaml }}
- name: ends
  expression: variables.pod.spec.?restartPolicy.orValue('') in ['Never', 'OnFailure']
- name: running  # the guarded containers that keep running
  expression: |-
    variables.guarded.filter(c, !variables.ends && !variables.init.exists(own, own.name == c.name && own.?restartPolicy.orValue('') != 'Always'))
- name: onlySchedules
  expression: |-
    variables.guarded.size() > 0 && variables.guarded.all(c, ['', '.' + c.name].exists(own, ('tenure.dev/schedule' + own) in variables.notes) ||
      {{ include "tenure.cel.words" "exec-flags" }}.exists(f, f.startsWith('--schedule')))
- name: standby
  expression: variables.notes[?'tenure.dev/standby'].orValue('')
- name: timeout  # the whole flag, or ''
  expression: |-
    {{ include "tenure.cel.lastFlag" "trial-timeout" }}
- name: asksTrial
  expression: variables.timeout.matches(r'{{ $patterns.nonZero }}')
- name: wrapsProbes
  expression: |-
    variables.notes[?'tenure.dev/probes'].orValue({{ .Values.sidecar.probes | default "wrap" | squote }}) != 'keep'
- name: obstacles  # why the pod can have no trials, as facts of the flag rules
  expression: |-
    (variables.ends || 'rollouts-pod-template-hash' in variables.pod.?metadata.labels.orValue({}) ? ['no-revision'] : []) +
    (variables.exec.size() == 0 || !variables.wrapsProbes || variables.standby == 'unready' ? ['no-wrapper'] : []) +
    (variables.lease.contains(',') || {{ include "tenure.cel.lastFlag" "slots" }}.matches(r'{{ $patterns.nonZero }}') ? ['many-leases'] : [])
# Every replica of a scheduled job is idle between firings. A wrapped probe passes on a standby,
# and that of a shard worker is always wrapped.
- name: readyStandby
  expression: |-
    variables.standby == 'ready' || (variables.standby == '' && variables.wrapsProbes && (variables.asksTrial || variables.onlySchedules ||
      {{ include "tenure.cel.lastFlag" "label-pod" }} == '--label-pod=true' ||
      (variables.running.size() > 0 && variables.running.all(c, !has(c.readinessProbe) || '--for=readiness' in c.?readinessProbe.exec.command.orValue([]) ||
        {{ include "tenure.cel.words" "exec-flags" }}.exists(f, f.startsWith('--shards'))))))
{{- end -}}

{{- /* Whether the container `c` has /tenure/tenure and then these words in `command` or `args`. */ -}}
{{- define "tenure.cel.runs" -}}
([''] + (c.?command.orValue([]) + c.?args.orValue([])).map(w, string(w)) + ['']).join('\n').contains('\n/tenure/tenure\n{{ replace " " "\\n" . }}\n')
{{- end -}}

{{- /* The words of the annotation tenure.dev/KEY for the container `c`. */ -}}
{{- define "tenure.cel.words" -}}
variables.notes[?('tenure.dev/{{ . }}.' + c.name)].orValue(variables.notes[?'tenure.dev/{{ . }}'].orValue('')).findAll(r'\S+')
{{- end -}}

{{- /* The names of the annotations that are options of a schedule, as JSON. */ -}}
{{- define "tenure.jobAnnotations" -}}
{{- $names := list }}{{ range include "tenure.data.jobOptions" . | fromJsonArray }}{{ $names = append $names .flag }}{{ end }}{{ toJson $names -}}
{{- end -}}

{{- /* The flags that they give to the container `c`. Each is one word, with its spaces. */ -}}
{{- define "tenure.cel.jobFlags" -}}
{{ include "tenure.jobAnnotations" . }}.filter(k, ('tenure.dev/' + k) in variables.notes || ('tenure.dev/' + k + '.' + c.name) in variables.notes).map(k, '--' + k + '=' + string(variables.notes[?('tenure.dev/' + k + '.' + c.name)].orValue(variables.notes[?('tenure.dev/' + k)].orValue(''))))
{{- end -}}

{{- /* Whether the annotations in this map ask for a sidecar. */ -}}
{{- define "tenure.cel.asks" -}}
['tenure.dev/lease', 'tenure.dev/group'].exists(k, k in {{ . }})
{{- end -}}

{{- /* Whether a probe of `c` that is to be wrapped names a port that `c` does not declare. */ -}}
{{- define "tenure.cel.unknownPort" -}}
(variables.wrapsProbes && ([c.?startupProbe, c.?livenessProbe] + (variables.readyStandby ? [c.?readinessProbe] : [])).exists(p, [p.?httpGet.port, p.?tcpSocket.port].exists(port, {{ include "tenure.cel.undeclared" . }})))
{{- end -}}

{{- /* Whether the optional `port` is a name that `c` does not declare. */ -}}
{{- define "tenure.cel.undeclared" -}}
type(port.orValue(0)) == string && !c.?ports.orValue([]).exists(own, own.?name == port)
{{- end -}}

{{- /* `tenure.actionWords` of tenure-lib, for `p` in the container `c`. Takes "probe" or "hook". */ -}}
{{- define "tenure.cel.actionWords" -}}
{{- $probe := eq . "probe" -}}
(p.?exec.command.orValue([]).map(w, 'exec=' + w) +
  (has(p.httpGet) ? [p.httpGet.?scheme.orValue('HTTP').lowerAscii() + '=' + p.httpGet.?path.orValue('/')] : []) +
  {{- if $probe }}
  (has(p.tcpSocket) ? ['tcp='] : []) +
  (has(p.grpc) ? ['grpc=' + [p.grpc.?service.orValue('')].map(s, s == null ? '' : s)[0]] : []) +
  {{- end }}
  [p.?httpGet.port{{ if $probe }}, p.?tcpSocket.port, p.?grpc.port{{ end }}].filter(port, port.hasValue()).map(port,
    'port=' + string(type(port.value()) == string ? c.ports.filter(own, own.?name == port)[0].containerPort : port.value())) +
  [p.?httpGet.host{{ if $probe }}, p.?tcpSocket.host{{ end }}].filter(host, host.orValue('') != '').map(host, 'host=' + host.value()) +
  p.?httpGet.httpHeaders.orValue([]).map(h, 'header=' + h.name + ':' + h.value))
{{- end -}}

{{- /* `tenure.probeArguments` of tenure-lib, for the probe of this kind in the container `c`. */ -}}
{{- define "tenure.cel.probeArguments" -}}
(!has(c.{{ . }}Probe) ? [] : [c.{{ . }}Probe].map(p,
  ['delay=' + string(p.?initialDelaySeconds.orValue(0)), 'period=' + string(p.?periodSeconds.orValue(10)),
   'timeout=' + string(p.?timeoutSeconds.orValue(1)), 'failures=' + string(p.?failureThreshold.orValue(3))] +
  {{ include "tenure.cel.actionWords" "probe" }}.map(w, has(p.exec) ? w : w.replace('$', '$$'))
)[0].map(w, '--{{ . }}=' + w))
{{- end -}}

{{- /* What the policy tenure-group-scope allows: `groups` and `leases` by user name, as JSON. */ -}}
{{- define "tenure.scope" -}}
{{- $groups := dict }}
{{- $leases := dict }}
{{- range .Values.groups }}
{{- $account := printf "system:serviceaccount:%s:%s" .namespace (.serviceAccount | default "default") }}
{{- $_ := set $groups $account (append (get $groups $account | default list) .name | uniq) }}
{{- end }}
{{- range .Values.leases }}
{{- $account := printf "system:serviceaccount:%s:%s" .namespace (.serviceAccount | default "default") }}
{{- if hasKey $groups $account }}
{{- $_ := set $leases $account (concat (get $leases $account | default list) (include "tenure.leaseNames" (dict "lease" .name "slots" .slots) | fromJsonArray)) }}
{{- end }}
{{- end }}
{{- dict "groups" $groups "leases" $leases | toJson -}}
{{- end -}}

{{- /* The user name of `variables.account`. */ -}}
{{- define "tenure.cel.username" -}}
'system:serviceaccount:' + request.namespace + ':' + string(variables.account)
{{- end -}}

{{- define "tenure.labels" -}}
app.kubernetes.io/name: tenure
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
{{- /* Flux appends +DIGEST to the version, and a label has no plus. */}}
helm.sh/chart: {{ print .Chart.Name "-" .Chart.Version | replace "+" "_" | trunc 63 | trimAll "-_." | quote }}
{{- end -}}

{{- define "tenure.binds" -}}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ .name }}
  labels:
    {{- include "tenure.labels" .chart | nindent 4 }}
spec:
  policyName: {{ .policy | default .name }}
  validationActions: [{{ .action | default "Deny" }}]
{{- end -}}
