{{- /*
A pod's spec with the sidecar in it:

  spec:
    {{- include "tenure.pod" (dict "chart" . "pod" "my.pod" "lease" "billing") | nindent 4 }}

  chart      the chart's own `.`
  pod        name of the template that has the pod's spec (containers and the rest)
  lease      name of the Lease; several: "a,b"
  group      name of the group for locks and shards, with or without a lease
  exec       containers or init containers, "a,b": their commands run only while the lease is held
  execFlags  flags of `tenure exec`, as one text, or a dict of texts by container
  command    the command of an exec container that has none; a text or a dict, too
  control    containers that get /tenure/tenure and the control socket; with a group, the first
  flags      flags of `tenure run`, as one text
  direct     true, with exec: no sidecar; `tenure exec` holds the lease itself
  accept     "application-token": with a wide Role, the containers may still get the token
  schedule, timeZone, startDeadline, retries, resumes, retryPause, maxRuntime, overdueAfter
             those flags of `tenure exec`; a text or a dict, too
  resources, user, probes, standby   as the annotations of these names
*/ -}}
{{- define "tenure.pod" -}}
{{- include "tenure.pod.arguments" . -}}
{{- $pod := include .pod .chart | fromYaml -}}
{{- $exec := include "tenure.list" .exec | fromJsonArray -}}
{{- $controllers := concat $exec (include "tenure.list" .control | fromJsonArray) | default list -}}
{{- include "tenure.pod.spec" (dict "spec" $pod "pod" .pod "exec" .exec "control" .control "command" .command) -}}
{{- $values := include "tenure.pod.values" (list . $pod) | fromJson -}}
{{- if and .group (not .direct) (not (include "tenure.list" .control | fromJsonArray)) -}}
{{- $controllers = append $controllers (first $pod.containers).name -}}
{{- end -}}
{{- $grace := kindIs "invalid" $pod.terminationGracePeriodSeconds | ternary 30 $pod.terminationGracePeriodSeconds | int -}}
{{- $drain := ternary (sub $grace 10) (add (div $grace 2) 1) (ge $grace 20) -}}
{{- $control := not (empty $controllers) -}}
{{- $words := include "tenure.words" .flags | fromJsonArray -}}
{{- $with := dict "values" $values "lease" .lease "group" .group "flags" $words "control" $control "drain" (printf "%ds" $drain) -}}
{{- /* Only a Job's pods may end; only theirs have the Job's labels. */ -}}
{{- $job := has $pod.restartPolicy (list "Never" "OnFailure") -}}
{{- $sidecarFlags := concat ($values.extraArgs | default list) $words -}}
{{- $checked := dict "leases" (include "tenure.list" .lease | fromJsonArray) "sidecar" $sidecarFlags -}}
{{- $rollout := include "tenure.rollout" (dict "arguments" . "pod" $pod "job" $job "probes" $values.probes) | fromJson -}}
{{- $ours := list -}}
{{- $volumes := list -}}
{{- if .direct -}}
{{- $ours = list (include "tenure.install" $with | fromYaml) -}}
{{- $volumes = include "tenure.parts" (list "volumes" "tenure-bin" "tenure-token") | fromJsonArray | reverse -}}
{{- else -}}
{{- $ours = list (include "tenure.sidecar" $with | fromYaml) -}}
{{- include "tenure.checkFlags" (merge (dict "where" "flags" "words" $sidecarFlags "command" "run" "facts" $rollout.obstacles) $checked) -}}
{{- if $rollout.trial }}{{ $_ := set (first $ours) "env" (concat (first $ours).env (include "tenure.revision" . | fromJsonArray)) }}{{ end -}}
{{- if $control }}{{ $ours = append $ours (include "tenure.install" $with | fromYaml) }}{{ end -}}
{{- $volumes = include "tenure.volumes" $with | fromYamlArray -}}
{{- end -}}
{{- /* For `tenure check`, in place of the annotation. */ -}}
{{- if eq (.standby | default "") "unready" }}{{ $_ := set (last $ours) "env" (list (dict "name" "STANDBY" "value" "unready")) }}{{ end -}}
{{- $init := $pod.initContainers | default list -}}
{{- $targets := $pod.containers -}}
{{- range $init }}{{ if has .name $controllers }}{{ $targets = append $targets . }}{{ end }}{{ end -}}
{{- $probing := include "tenure.probing" . | fromYaml -}}
{{- range $container := $targets -}}
{{- $env := list -}}
{{- $mounts := list -}}
{{- $controller := (include "tenure.controller" $with | fromYaml).volumeMounts -}}
{{- if not $.direct -}}
{{- $reader := include "tenure.reader" $with | fromYaml -}}
{{- $env = list $reader.env -}}
{{- $mounts = has .name $controllers | ternary (concat $reader.volumeMounts $controller) $reader.volumeMounts -}}
{{- end -}}
{{- if has .name $controllers -}}
{{- $env = append $env (include "tenure.signalScope" $with | fromYaml) -}}
{{- if $job }}{{ $env = append $env (include "tenure.jobUid" $with | fromYaml) }}{{ end -}}
{{- end -}}
{{- if has .name $exec -}}
{{- $flags := include "tenure.execWords" (list $ .name) | fromJsonArray -}}
{{- $wrapper := list "/tenure/tenure" "exec" -}}
{{- $grouped := regexMatch (include "tenure.groupFlags" .) (join " " $flags) -}}
{{- if $.direct -}}
{{- $wrapper = concat $wrapper (list "--direct") ($grouped | ternary (list "--group" $.group) (list "--lease" $.lease)) $sidecarFlags -}}
{{- $env = concat $env (include "tenure.identity" $with | fromYamlArray) (include "tenure.variables" (include "tenure.givenSettings" $values | fromJson) | fromYamlArray) -}}
{{- $mounts = list (first $controller) (include "tenure.part" (list "mounts" "tenure-token") | fromJson) -}}
{{- else if and (contains "," ($.lease | default "")) (not $grouped) (not (regexMatch (include "tenure.flagPatterns" . | fromYaml).lease (join " " $flags))) -}}
{{- $wrapper = concat $wrapper (list "--lease" $.lease) -}}
{{- end -}}
{{- if and (not $.direct) (regexMatch (include "tenure.directFlag" .) (join " " $flags)) (not (contains "--kubeconfig" (join " " $flags))) -}}
{{- $token := include "tenure.part" (list "mounts" "tenure-token") | fromJson -}}
{{- $own := false -}}
{{- range .volumeMounts }}{{ $own = or $own (hasPrefix $token.mountPath .mountPath) }}{{ end -}}
{{- if not $own }}{{ $mounts = append $mounts $token }}{{ end -}}
{{- end -}}
{{- if $job }}{{ $env = append $env (include "tenure.jobName" $with | fromYaml) }}{{ end -}}
{{- $finishes := has .name (include "tenure.names" $init | fromJsonArray) | ternary (ne (.restartPolicy | default "") "Always") $job -}}
{{- include "tenure.checkFlags" (merge (dict "where" (printf "execFlags of container %q" .name) "words" (concat (slice $wrapper 2) $flags) "command" "exec" "finishes" $finishes) $checked) -}}
{{- $onTrial := has .name $rollout.onTrial -}}
{{- if and (ne $values.probes "keep") (or $onTrial .livenessProbe .startupProbe (and $rollout.ready .readinessProbe)) -}}
{{- $wrapper = append $wrapper (printf "--probe-state=%s/%s" $probing.mount.mountPath .name) -}}
{{- $env = append $env $probing.env -}}
{{- if $onTrial }}{{ $env = concat $env (include "tenure.trialVariables" (list $container $grace) | fromJsonArray) }}{{ end -}}
{{- include "tenure.wrapProbes" (dict "container" $container "ready" $rollout.ready "trial" $onTrial) -}}
{{- $mounts = append $mounts $probing.mount -}}
{{- $volumes = append $volumes $probing.volume | uniq -}}
{{- end -}}
{{- if not (or $job .readinessProbe (has .name (include "tenure.names" $init | fromJsonArray))) -}}
{{- $env = append $env (include "tenure.part" (list "variables" "TENURE_REQUIRE_EXECUTABLE") | fromJson) -}}
{{- $_ := set . "startupProbe" (.startupProbe | default (include "tenure.data.parts" . | fromYaml).runningProbe) -}}
{{- end -}}
{{- $_ := set . "command" (concat $wrapper $flags (list "--") (.command | default (include "tenure.wordsFor" (list $.command .name) | fromJsonArray))) -}}
{{- end -}}
{{- $given := include "tenure.names" (.env | default list) | fromYamlArray -}}
{{- $ownValues := list -}}
{{- range .env }}{{ $ownValues = append $ownValues (toString .value) }}{{ end -}}
{{- range $env -}}
{{- if has .name $given -}}
{{- else if contains (printf "$(%s)" .name) (join " " $ownValues) -}}
{{- /* Kubernetes expands only the variables that come earlier in the list. */ -}}
{{- $_ := set $container "env" (prepend $container.env .) -}}
{{- else -}}
{{- $_ := set $container "env" (append ($container.env | default list) .) -}}
{{- end -}}
{{- end -}}
{{- if $mounts }}{{ $_ := set . "volumeMounts" (include "tenure.mounted" (list (.volumeMounts | default list) $mounts) | fromJsonArray) }}{{ end -}}
{{- end -}}
{{- if and $job (not $control) (not (hasKey ($values.settings | default dict) "awaitDecision")) -}}
{{- $_ := set (first $ours) "env" (append (first $ours).env (include "tenure.part" (list "variables" "TENURE_AWAIT_DECISION") | fromJson)) -}}
{{- end -}}
{{- if and $job (not $control) (not .direct) -}}
{{- $_ := set (first $ours).lifecycle "preStop" (include "tenure.data.parts" . | fromYaml).stopHook -}}
{{- $_ := set (first $ours) "env" (append (first $ours).env (include "tenure.part" (list "variables" "JOB_NAME") | fromJson)) -}}
{{- end -}}
{{- $at := include "tenure.position" $init | int -}}
{{- $_ := set $pod "initContainers" (concat (slice $init 0 $at | default list) $ours (slice $init $at | default list)) -}}
{{- $_ := set $pod "volumes" (concat ($pod.volumes | default list) $volumes) -}}
{{- $_ := set $pod "serviceAccountName" ($pod.serviceAccountName | default $pod.serviceAccount | default .chart.Release.Name) -}}
{{- $labels := or $values.labelPod (has "--label-pod=true" (include "tenure.flags" $sidecarFlags | fromJsonArray)) -}}
{{- include "tenure.withholdToken" (dict "arguments" . "pod" $pod "wide" (or .group $labels)) -}}
{{- with include "tenure.pullSecrets" (dict "pod" $pod "values" $values) | fromYamlArray }}{{ $_ := set $pod "imagePullSecrets" . }}{{ end -}}
{{- $gates := without ($pod.schedulingGates | default list) (dict "name" "tenure.dev/inject") -}}
{{- if $gates }}{{ $_ := set $pod "schedulingGates" $gates }}{{ else }}{{ $_ := unset $pod "schedulingGates" }}{{ end -}}
{{- toYaml $pod -}}
{{- end -}}

{{- /* The annotations for the pod template, which `tenure.pod` cannot reach. */ -}}
{{- define "tenure.podAnnotations" -}}
{{- $all := dict -}}
{{- range $key, $items := (include "tenure.data.parts" . | fromYaml).annotations }}{{ $_ := set $all $key (join "," $items) }}{{ end -}}
{{- toYaml $all -}}
{{- end -}}

{{- /* Takes (list ARGUMENTS SPEC). This chart's values, overridden by the arguments of one pod. */ -}}
{{- define "tenure.pod.values" -}}
{{- $podLevel := (last .).resources | default dict -}}
{{- with first . -}}
{{- $values := include "tenure.values" .chart | fromJson -}}
{{- $_ := set $values "probes" (.probes | default $values.probes) -}}
{{- if and (eq $values.probes "keep") (eq (.standby | default "") "ready") -}}
{{- fail "\n\ntenure.pod: \"standby\" \"ready\" has to wrap the readinessProbe, but probes is \"keep\". Add \"probes\" \"wrap\"\n" -}}
{{- end -}}
{{- with .user }}{{ $_ := set $values "user" . }}{{ end -}}
{{- $resources := $values.resources | default dict -}}
{{- /* The containers' requests must fit into the pod's, which may leave no room for defaults. */ -}}
{{- range $name := list "cpu" "memory" -}}
{{- if or (hasKey ($podLevel.requests | default dict) $name) (hasKey ($podLevel.limits | default dict) $name) -}}
{{- range list $resources.requests $resources.limits | compact }}{{ $_ := unset . $name }}{{ end -}}
{{- end -}}
{{- end -}}
{{- range include "tenure.list" .resources | fromJsonArray -}}
{{- $key := splitList "=" . | first | splitList "." -}}
{{- $_ := set $resources (first $key) (set (get $resources (first $key) | default dict) (last $key) (splitList "=" . | last)) -}}
{{- end -}}
{{- range list "requests" "limits" }}{{ if not (get $resources .) }}{{ $_ := unset $resources . }}{{ end }}{{ end -}}
{{- set $values "resources" $resources | toJson -}}
{{- end -}}
{{- end -}}

{{- /* The index of Tenure's containers among these init containers. Sidecars end in reverse
order, so Tenure must follow a mesh proxy to release its lease through it. It must also precede
the first init container that uses it. */ -}}
{{- define "tenure.position" -}}
{{- $at := 0 -}}
{{- $used := false -}}
{{- range $i, $container := . -}}
{{- range .volumeMounts }}{{ $used = or $used (has .name (list "tenure-status" "tenure-control" "tenure-bin")) }}{{ end -}}
{{- if and (not $used) (eq (.restartPolicy | default "") "Always") }}{{ $at = add1 $i }}{{ end -}}
{{- end -}}
{{- $at -}}
{{- end -}}

{{- /* The items of "a,b" or "a, b". */ -}}
{{- define "tenure.list" -}}
{{- regexSplit "[,\\s]+" (. | default "") -1 | compact | toJson -}}
{{- end -}}

{{- /* Takes (list ARGUMENT NAME). The argument is one text for all containers, or a dict. */ -}}
{{- define "tenure.wordsFor" -}}
{{- if kindIs "map" (first .) }}{{ include "tenure.words" (get (first .) (last .)) }}{{ else }}{{ include "tenure.words" (first .) }}{{ end -}}
{{- end -}}

{{- /* Takes (list ARGUMENTS NAME). The flags of that container's `tenure exec`. An option of a
schedule is one word, with its spaces. */ -}}
{{- define "tenure.execWords" -}}
{{- $words := include "tenure.wordsFor" (list (first .).execFlags (last .)) | fromJsonArray -}}
{{- range include "tenure.data.jobOptions" . | fromJsonArray -}}
{{- $value := get (first $) .argument -}}
{{- if kindIs "map" $value }}{{ $value = get $value (last $) }}{{ end -}}
{{- if $value }}{{ $words = append $words (printf "--%s=%s" .flag $value) }}{{ end -}}
{{- end -}}
{{- toJson $words -}}
{{- end -}}

{{- /* The pod's own and ours, each once. */ -}}
{{- define "tenure.pullSecrets" -}}
{{- concat (.pod.imagePullSecrets | default list) (.values.imagePullSecrets | default list) | uniq | toJson -}}
{{- end -}}

{{- /* The flags in a text, also if it has several lines. */ -}}
{{- define "tenure.words" -}}
{{- regexSplit "\\s+" (. | default "") -1 | compact | toJson -}}
{{- end -}}

{{- /* A container's mounts and ours. It may have one of ours already, and a token of its own
does as well. */ -}}
{{- define "tenure.mounted" -}}
{{- $all := first . -}}
{{- $wanted := last . -}}
{{- /* A volume at /var/run can hide our mounts below /run, so they are repeated below it. */ -}}
{{- range $all -}}
{{- if and (eq (trimSuffix "/" .mountPath) "/var/run") (not .readOnly) -}}
{{- range last $ -}}
{{- if hasPrefix "/run/" .mountPath }}{{ $wanted = append $wanted (set (deepCopy .) "mountPath" (print "/var" .mountPath)) }}{{ end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- range $ours := $wanted -}}
{{- $there := "" -}}
{{- range $all }}{{ if eq (trimSuffix "/" .mountPath) $ours.mountPath }}{{ $there = .name }}{{ end }}{{ end -}}
{{- range $all -}}
{{- if and $ours.readOnly (hasPrefix (print $ours.mountPath "/") (trimSuffix "/" .mountPath)) -}}
{{- fail (printf "\n\ntenure.pod: a container mounts the volume %q below %s/, which Tenure mounts read-only. Mount it elsewhere\n" .name $ours.mountPath) -}}
{{- end -}}
{{- end -}}
{{- if not $there -}}
{{- $all = append $all $ours -}}
{{- else if not (has $ours.name (list $there "tenure-token")) -}}
{{- fail (printf "\n\ntenure.pod: a container mounts the volume %q at %s, where Tenure's files have to be. Mount it elsewhere\n" $there $ours.mountPath) -}}
{{- end -}}
{{- end -}}
{{- toJson $all -}}
{{- end -}}

{{- define "tenure.names" -}}
{{- $names := list }}{{ range . }}{{ $names = append $names .name }}{{ end }}{{ toJson $names -}}
{{- end -}}

{{- /* The values of this chart, under whatever name the other chart depends on it. */ -}}
{{- define "tenure.values" -}}
{{- $found := dict -}}
{{- range $key := list "tenure-lib" "tenure" "sidecar" -}}
{{- $one := get $.Values $key -}}
{{- if and (not $found) (kindIs "map" $one) -}}
{{- if and (hasKey $one "image") (hasKey $one "labelPod") }}{{ $found = $one }}{{ end -}}
{{- end -}}
{{- end -}}
{{- if not $found -}}
{{- fail "\n\ntenure: found no values of tenure-lib. Chart.yaml has to name it under `dependencies`, with no alias or with alias: tenure\n" -}}
{{- end -}}
{{- toJson $found -}}
{{- end -}}
