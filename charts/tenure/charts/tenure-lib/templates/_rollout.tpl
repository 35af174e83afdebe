{{- /*
How a pod rolls out, by the rules of ReadRollout in sidecar/manifests/workload/request.cc. Takes a dict with
the `arguments` of `tenure.pod`, its `pod` spec, `job` and the mode of `probes`. Gives, as JSON:

  ready      standbys are ready
  trial      the sidecar is told the pod's revision
  onTrial    the containers that take part in trials
  obstacles  why the pod can have no trials, as facts of `tenure.checkFlags`
*/ -}}
{{- define "tenure.rollout" -}}
{{- $arguments := .arguments -}}
{{- $exec := include "tenure.list" $arguments.exec | fromJsonArray -}}
{{- $standby := $arguments.standby | default "" -}}
{{- $flags := include "tenure.flags" (include "tenure.words" $arguments.flags | fromJsonArray) | fromJsonArray -}}
{{- $timeout := include "tenure.flagState" (list $flags "trial-timeout") -}}
{{- $asked := eq $timeout "on" -}}
{{- $wraps := and $exec (ne .probes "keep") -}}
{{- $obstacles := .job | ternary (list "no-revision") list -}}
{{- if or (not $wraps) (eq $standby "unready") }}{{ $obstacles = append $obstacles "no-wrapper" }}{{ end -}}
{{- if or (contains "," ($arguments.lease | default "")) (eq "on" (include "tenure.flagState" (list $flags "slots"))) }}{{ $obstacles = append $obstacles "many-leases" }}{{ end -}}
{{- $running := .pod.containers -}}
{{- range .pod.initContainers }}{{ if eq (.restartPolicy | default "") "Always" }}{{ $running = append $running . }}{{ end }}{{ end -}}
{{- $probed := list -}}
{{- $tried := list -}}
{{- range $running -}}
{{- if and (has .name $exec) (not $.job) -}}
{{- $probed = append $probed (and (not (empty .readinessProbe)) (not (contains "\"--shards" (include "tenure.execWords" (list $arguments .name))))) -}}
{{- $untried := false -}}
{{- range include "tenure.flags" (include "tenure.wordsFor" (list $arguments.execFlags .name) | fromJsonArray) | fromJsonArray -}}
{{- $untried = or $untried (regexMatch (include "tenure.flagPatterns" . | fromYaml).untried .) -}}
{{- end -}}
{{- if or $asked (not $untried) }}{{ $tried = append $tried .name }}{{ end -}}
{{- end -}}
{{- end -}}
{{- /* Every replica of a scheduled job is idle between firings. */ -}}
{{- $idle := true -}}
{{- range $exec }}{{ $idle = and $idle (contains "\"--schedule" (include "tenure.execWords" (list $arguments .))) }}{{ end -}}
{{- $implied := or $asked (has "--label-pod=true" $flags) $idle (and $probed (not (has true $probed))) -}}
{{- $ready := or (eq $standby "ready") (and (not $standby) $wraps $implied) -}}
{{- if or $obstacles $arguments.direct (eq $timeout "off") (not $ready) }}{{ $tried = list }}{{ end -}}
{{- dict "ready" (not (empty $ready)) "trial" (or $asked (not (empty $tried))) "onTrial" $tried "obstacles" $obstacles | toJson -}}
{{- end -}}

{{- /* Takes (list CONTAINER GRACE). The variables of a container on trial, as JSON; see
sidecar/support/base/trial_variable.h. Its probes must not be wrapped yet. */ -}}
{{- define "tenure.trialVariables" -}}
{{- $container := first . -}}
{{- $all := list (dict "name" "TENURE_TRIAL_GRACE_SECONDS" "value" (toString (last .))) -}}
{{- with int ($container.livenessProbe | default dict).initialDelaySeconds }}{{ $all = append $all (dict "name" "TENURE_TRIAL_START_SECONDS" "value" (toString .)) }}{{ end -}}
{{- $checks := list -}}
{{- range list "startup" "readiness" -}}
{{- range include "tenure.probeArguments" (dict "container" $container "kind" .) | fromJsonArray }}{{ $checks = append $checks (replace "\n" "\n " .) }}{{ end -}}
{{- end -}}
{{- with $checks }}{{ $all = append $all (dict "name" "TENURE_TRIAL_CHECKS" "value" (join "\n" .)) }}{{ end -}}
{{- $hook := ($container.lifecycle | default dict).preStop | default dict -}}
{{- $words := list -}}
{{- if kindIs "map" $hook.sleep -}}
{{- $words = list (printf "sleep=%d" (int $hook.sleep.seconds)) -}}
{{- else if or $hook.exec $hook.httpGet -}}
{{- range include "tenure.actionWords" (list $container $hook) | fromJsonArray }}{{ $words = append $words (replace "$" "$$" . | replace "\n" "\n ") }}{{ end -}}
{{- end -}}
{{- with $words }}{{ $all = append $all (dict "name" "TENURE_TRIAL_PRE_STOP" "value" (join "\n" .)) }}{{ end -}}
{{- toJson $all -}}
{{- end -}}
