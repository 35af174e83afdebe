{{- /*
Probes of a container whose command waits for the lease. Each becomes `tenure probe --state`,
which passes until the command starts and then runs the original check.
*/ -}}

{{- /* What such a container needs. `tenure exec` and `tenure probe` share a file in the volume. */ -}}
{{- define "tenure.probing" -}}
volume: {{ include "tenure.part" (list "volumes" "tenure-probe") }}
mount: {{ include "tenure.part" (list "mounts" "tenure-probe") }}
env: {{ include "tenure.part" (list "variables" "TENURE_POD_IP") }}
{{- end -}}

{{- /* Takes (list CONTAINER HANDLER). The action of a probe or hook as KEY=VALUE words, in JSON;
none if it names a port that the container does not declare. */ -}}
{{- define "tenure.actionWords" -}}
{{- $words := list -}}
{{- with last . -}}
{{- if .exec -}}
{{- range .exec.command }}{{ $words = append $words (print "exec=" .) }}{{ end -}}
{{- else -}}
{{- $target := .httpGet | default .tcpSocket | default .grpc -}}
{{- if .httpGet -}}
{{- $words = list (printf "%s=%s" ($target.scheme | default "HTTP" | lower) ($target.path | default "/")) -}}
{{- else -}}
{{- $words = list (empty .tcpSocket | ternary (print "grpc=" ($target.service | default "")) "tcp=") -}}
{{- end -}}
{{- $port := $target.port -}}
{{- range (first $).ports }}{{ if eq (toString .name) (toString $target.port) }}{{ $port = .containerPort }}{{ end }}{{ end -}}
{{- $words = append $words (printf "port=%d" (int $port)) -}}
{{- with $target.host }}{{ $words = append $words (print "host=" .) }}{{ end -}}
{{- range $target.httpHeaders }}{{ $words = append $words (printf "header=%s:%s" .name (.value | default "" | toString)) }}{{ end -}}
{{- if or (kindIs "string" $port) (not $port) }}{{ $words = list }}{{ end -}}
{{- end -}}
{{- end -}}
{{- toJson $words -}}
{{- end -}}

{{- /* The probe of `kind` in `container`, as arguments of `tenure probe`. The kubelet expands
$(NAME) in exec probes only, so `$` is escaped in the text of the other kinds. */ -}}
{{- define "tenure.probeArguments" -}}
{{- $arguments := list -}}
{{- with $probe := get .container (print .kind "Probe") -}}
{{- $target := .exec | default .httpGet | default .tcpSocket | default .grpc -}}
{{- if not $target -}}
{{- fail (printf "\n\ntenure.pod: the %sProbe of container %q has no exec, httpGet, tcpSocket or grpc\n" $.kind $.container.name) -}}
{{- end -}}
{{- $action := include "tenure.actionWords" (list $.container .) | fromJsonArray -}}
{{- if not (or $action .exec) -}}
{{- fail (printf "\n\ntenure.pod: the %sProbe of container %q uses the port %s, which is not among the container's `ports`. Declare it, or use its number\n" $.kind $.container.name (toJson $target.port)) -}}
{{- end -}}
{{- $words := list (printf "delay=%d" (int .initialDelaySeconds)) (printf "period=%d" (int .periodSeconds | default 10)) (printf "timeout=%d" (int .timeoutSeconds | default 1)) (printf "failures=%d" (int .failureThreshold | default 3)) -}}
{{- range concat $words $action }}{{ $arguments = append $arguments (printf "--%s=%s" $.kind (empty $probe.exec | ternary (replace "$" "$$" .) .)) }}{{ end -}}
{{- end -}}
{{- toJson $arguments -}}
{{- end -}}

{{- /* Rewrites the probes of `container` in place; the readinessProbe only if `ready`. The kubelet
never repeats a startupProbe that passed on a standby, so the other probes take over its check.
With `trial`, there is always a readinessProbe, and it runs at least every 2 s. */ -}}
{{- define "tenure.wrapProbes" -}}
{{- $container := .container -}}
{{- $startup := $container.startupProbe | default dict -}}
{{- $state := printf "--state=%s/%s" (include "tenure.probing" . | fromYaml).mount.mountPath $container.name -}}
{{- range $kind := .ready | ternary (list "liveness" "readiness") (list "liveness") -}}
{{- $own := get $container (print $kind "Probe") | default dict -}}
{{- $trial := and $.trial (eq $kind "readiness") -}}
{{- if or $own $startup $trial -}}
{{- $command := list "/tenure/tenure" "probe" $state (print "--for=" $kind) -}}
{{- range list "startup" $kind }}{{ $command = concat $command (include "tenure.probeArguments" (dict "container" $container "kind" .) | fromJsonArray) }}{{ end -}}
{{- $timeout := empty (or $own $startup) | ternary 5 1 -}}
{{- range compact (list $startup $own) }}{{ $timeout = add $timeout (int .timeoutSeconds | default 1) }}{{ end -}}
{{- $probe := dict "exec" (dict "command" $command) "timeoutSeconds" $timeout "periodSeconds" (int $own.periodSeconds | default 10) "successThreshold" (int $own.successThreshold | default 1) "failureThreshold" 1 -}}
{{- if $trial }}{{ $_ := set $probe "periodSeconds" (min $probe.periodSeconds 2) }}{{ end -}}
{{- if eq $kind "liveness" -}}
{{- if $own }}{{ $_ := set $probe "failureThreshold" (int $own.failureThreshold | default 3) }}{{ end -}}
{{- with ($own | default $startup).terminationGracePeriodSeconds }}{{ $_ := set $probe "terminationGracePeriodSeconds" (int .) }}{{ end -}}
{{- end -}}
{{- $_ := set $container (print $kind "Probe") $probe -}}
{{- end -}}
{{- end -}}
{{- $_ := unset $container "startupProbe" -}}
{{- end -}}
