{{- /*
The sidecar, from the parts in _data.tpl. `tenure.pod` (_pod.tpl) puts it into a chart's own
pods, and the chart `tenure` turns the same text into the admission policy.

Each takes a dict with `values` (the values of this chart) and:
  lease     name of the Lease
  group     name of the group; one of the two may be empty
  flags     list of more flags
  control   whether a container of the pod uses the control socket
  drain     how long to wait for running work after SIGTERM
  port      the probe port, if the flags do not show it
*/ -}}

{{- /* Takes (list SECTION NAME...). Those items of a section of the parts, as a JSON list. */ -}}
{{- define "tenure.parts" -}}
{{- $found := list -}}
{{- range get (include "tenure.data.parts" . | fromYaml) (first .) -}}
{{- if has .name (rest $) }}{{ $found = append $found . }}{{ end -}}
{{- end -}}
{{- toJson $found -}}
{{- end -}}

{{- /* Takes (list SECTION NAME). One item, as JSON. */ -}}
{{- define "tenure.part" -}}
{{- include "tenure.parts" . | fromJsonArray | first | toJson -}}
{{- end -}}

{{- define "tenure.image" -}}
{{- $image := .values.image -}}
{{- if not $image.repository -}}
{{- fail (printf "\n\ntenure: the image of the sidecar is not set. Build it as the project's README says, push it to your registry, and say where it is:\n  --set %s.image.repository=registry.example.com/tenure\n" (.key | default "tenure-lib")) -}}
{{- end -}}
{{- if not (regexMatch "^([a-zA-Z0-9.-]+(:[0-9]+)?/)?[a-z0-9]+([._/-]+[a-z0-9]+)*$" $image.repository) -}}
{{- fail (printf "\n\ntenure: %s.image.repository: %q cannot be the name of an image. Write it in small letters, without https:// and without the tag: registry.example.com/tenure\n" (.key | default "tenure-lib") $image.repository) -}}
{{- end -}}
{{- if $image.digest -}}
{{ $image.repository }}@{{ $image.digest }}
{{- else -}}
{{ $image.repository }}:{{ $image.tag }}
{{- end -}}
{{- end -}}

{{- /* The whole of Pod Security "restricted", at the container: nothing is expected of the pod. */ -}}
{{- define "tenure.container" -}}
{{- $security := (include "tenure.data.parts" . | fromYaml).securityContext -}}
{{- if eq (toString .values.user) "auto" -}}
{{- $security = omit $security "runAsUser" "runAsGroup" -}}
{{- else -}}
{{- $_ := set $security "runAsUser" (.values.user | default 65532 | int64) -}}
{{- end -}}
image: {{ include "tenure.image" . | quote }}
imagePullPolicy: {{ .values.image.pullPolicy }}
resources: {{ .values.resources | default dict | toJson }}
securityContext: {{ toJson $security }}
{{- end -}}

{{- define "tenure.identity" -}}
{{- (include "tenure.part" (list "containers" "tenure") | fromJson).env | toJson -}}
{{- end -}}

{{- /* The variables of a sidecar with trials. */ -}}
{{- define "tenure.revision" -}}
{{- include "tenure.parts" (list "variables" "POD_TEMPLATE_HASH" "CONTROLLER_REVISION_HASH") -}}
{{- end -}}

{{- /* Settings are variables, so that a flag of the pod's own wins over them. */ -}}
{{- define "tenure.settings" -}}
{{- /* Readers have the Unix socket. On a port, whoever takes it while the sidecar
restarts could answer for it. And the kubelet ends the app before the sidecar, so the
lease can be released soon after the app's last question. */ -}}
{{- $all := dict "statusTcp" false "readerGrace" "250ms" "drainTimeout" .drain "controlSocket" "none" -}}
{{- if .control -}}
{{- /* The app runs as another user; the mount decides who can reach the socket. */ -}}
{{- $all = merge (dict "controlSocket" "/run/tenure-control/control.sock" "controlSocketMode" "0666") $all -}}
{{- end -}}
{{- include "tenure.variables" (merge (include "tenure.givenSettings" .values | fromJson) $all) -}}
{{- end -}}

{{- /* The settings that this chart's values ask for. */ -}}
{{- define "tenure.givenSettings" -}}
{{- $given := deepCopy (.settings | default dict) -}}
{{- if .labelPod }}{{ $_ := set $given "labelPod" true }}{{ end -}}
{{- toJson $given -}}
{{- end -}}

{{- define "tenure.variables" -}}
{{- range $name := keys . | sortAlpha }}
- {name: TENURE_{{ $name | snakecase | upper }}, value: {{ get $ $name | toString | quote }}}
{{- end -}}
{{- end -}}

{{- define "tenure.sidecar" -}}
{{- range .values.extraArgs -}}
{{- if regexMatch (include "tenure.flagPatterns" . | fromYaml).lease . -}}
{{- fail "\n\ntenure: extraArgs: remove --lease. They are for all pods, and each pod names its own lease\n" -}}
{{- end -}}
{{- end -}}
{{- $run := list "run" -}}
{{- with .lease }}{{ $run = concat $run (list "--lease" .) }}{{ end -}}
{{- with .group }}{{ $run = concat $run (list "--group" .) }}{{ end -}}
{{- $sidecar := include "tenure.part" (list "containers" "tenure") | fromJson -}}
{{- range $key, $value := include "tenure.container" . | fromYaml }}{{ $_ := set $sidecar $key $value }}{{ end -}}
{{- $_ := set $sidecar "args" (concat $run (.values.extraArgs | default list) (.flags | default list)) -}}
{{- $_ := set $sidecar "env" (concat $sidecar.env (include "tenure.settings" . | fromYamlArray)) -}}
{{- $port := .port | default (include "tenure.probePort" $sidecar.args | atoi) -}}
{{- $_ := set (first $sidecar.ports) "containerPort" $port -}}
{{- $portFlag := kindIs "string" $port | ternary (printf "cel:'--probe-port=' + string(%s)" (toString $port | trimPrefix "cel:")) (print "--probe-port=" $port) -}}
{{- $hook := list -}}
{{- range $sidecar.lifecycle.postStart.exec.command }}{{ $hook = append $hook (hasPrefix "--probe-port=" . | ternary $portFlag .) }}{{ end -}}
{{- $_ := set $sidecar.lifecycle.postStart.exec "command" $hook -}}
{{- range list $sidecar.livenessProbe $sidecar.readinessProbe }}{{ $_ := set .httpGet "port" $port }}{{ end -}}
{{- if not .values.readinessProbe.enabled }}{{ $_ := unset $sidecar "readinessProbe" }}{{ end -}}
{{- range $sidecar.volumeMounts -}}
{{- if and (eq .name "tenure-control") (not $.control) }}{{ $_ := set $sidecar "volumeMounts" (without $sidecar.volumeMounts .) }}{{ end -}}
{{- end -}}
{{- toYaml $sidecar -}}
{{- end -}}

{{- /* Copies the binary to where the app's containers find it. */ -}}
{{- define "tenure.install" -}}
{{- $install := include "tenure.part" (list "containers" "tenure-install") | fromJson -}}
{{- range $key, $value := include "tenure.container" . | fromYaml }}{{ $_ := set $install $key $value }}{{ end -}}
{{- toYaml $install -}}
{{- end -}}

{{- define "tenure.volumes" -}}
{{- include "tenure.parts" (concat (list "volumes" "tenure-status" "tenure-token") (.control | ternary (list "tenure-control" "tenure-bin") list)) -}}
{{- end -}}

{{- /* What each container of the app gets. Read-only: it can use a socket, and not replace it. */ -}}
{{- define "tenure.reader" -}}
env: {{ include "tenure.part" (list "variables" "TENURE_SOCKET") }}
volumeMounts: {{ include "tenure.parts" (list "mounts" "tenure-status") }}
{{- end -}}

{{- /* What a container gets that runs `tenure exec`, or uses the control socket itself. */ -}}
{{- define "tenure.controller" -}}
volumeMounts: {{ include "tenure.parts" (list "mounts" "tenure-bin" "tenure-control") }}
{{- end -}}

{{- /* The run's id for `exec --once`: a CronJob names its Jobs by the scheduled minute. */ -}}
{{- define "tenure.jobName" -}}
{{- include "tenure.part" (list "variables" "JOB_NAME") -}}
{{- end -}}

{{- /* Tells apart Jobs that are created under one name, such as Helm hooks. */ -}}
{{- define "tenure.jobUid" -}}
{{- include "tenure.part" (list "variables" "JOB_UID") -}}
{{- end -}}

{{- /* `exec` signals the command alone, as the kubelet does. */ -}}
{{- define "tenure.signalScope" -}}
{{- include "tenure.part" (list "variables" "TENURE_SIGNAL_SCOPE") -}}
{{- end -}}
