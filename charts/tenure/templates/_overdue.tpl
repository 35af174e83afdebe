{{- /* The rule group with the alerts for `prometheusRule.jobs`. Takes the chart's own `.`. */ -}}
{{- define "tenure.overdue.group" -}}
- name: tenure-runs
  rules:
{{- $seen := dict }}
{{- $watched := include "tenure.monitor.enabled" . | empty | ternary list (.Values.monitor | default dict).namespaces }}
{{- range $index, $job := .Values.prometheusRule.jobs }}
{{- $where := printf "\n\ntenure: prometheusRule.jobs[%d]" $index }}
{{- if eq (empty .lease) (empty .group) }}
{{- fail (printf "%s: give either `lease`, or `group` and `key`\n" $where) }}
{{- end }}
{{- if and $watched (not (has .namespace $watched)) }}
{{- fail (printf "%s: the monitor does not read the namespace %s. Add it to monitor.namespaces\n" $where .namespace) }}
{{- end }}
{{- $within := include "tenure.overdue.seconds" .expectWithin | atoi }}
{{- $delay := include "tenure.overdue.seconds" (.for | default "5m") | atoi }}
{{- if or (eq $within 0) (gt (add $within $delay) (mul 1000 86400)) }}
{{- fail (printf "%s: `expectWithin` must be above 0s, and with `for` at most 1000d. For a daily job, write 25h\n" $where) }}
{{- end }}
{{- $name := .lease | default (print .group ".runs") }}
{{- $series := printf "tenure_run_last_success_timestamp_seconds{source=\"tenure-monitor\", exported_namespace=%q, name=%q, key=%q}" .namespace $name (.key | default "") }}
{{- if hasKey $seen $series }}
{{- fail (printf "%s is the same job as jobs[%d]. Remove one of them\n" $where (get $seen $series)) }}
{{- end }}
{{- $_ := set $seen $series $index }}
{{- include "tenure.overdue.rules" (dict "job" $job "series" $series "within" $within "delay" $delay) | nindent 2 }}
{{- end }}
{{- end -}}

{{- /* The two rules of one job. They need different values of `for`, because a job that was
just listed has no series until its first success. */ -}}
{{- define "tenure.overdue.rules" -}}
{{- $job := .job -}}
{{- /* Prometheus expands labels and annotations as templates. */ -}}
{{- $key := $job.key | default "" | replace "{{" "{{ `{{` }}" -}}
{{- $labels := printf "namespace: %q, lease: %q" $job.namespace $job.lease -}}
{{- $selector := printf "namespace=%q, lease=%q" $job.namespace $job.lease -}}
{{- $subject := printf "The job of the lease %s in %s" $job.lease $job.namespace -}}
{{- $list := printf "`tenure runs -n %s --lease %s`" $job.namespace $job.lease -}}
{{- if $job.group -}}
{{- $labels = printf "namespace: %q, group: %q, key: %q" $job.namespace $job.group $key -}}
{{- $selector = printf "namespace=%q, group=%q, key=%q" $job.namespace $job.group $job.key -}}
{{- $subject = printf "The job %s of the group %s in %s" $key $job.group $job.namespace -}}
{{- $list = printf "`tenure runs -n %s --group %s`" $job.namespace $job.group -}}
{{- end -}}
{{- /* A series that vanishes with the monitor raises no alert, and resolves none. The ranges in
`unless` keep a short gap from restarting `for`. If the series alone vanishes, $range keeps the first
rule firing until the second one does. */ -}}
{{- $range := printf "[%ds]" (add .within .delay 600) -}}
{{- $down := `ALERTS{alertname="TenureMonitorDown"}` -}}
{{- $firing := printf `ALERTS{alertname="TenureRunOverdue", alertstate="firing", %s}` $selector -}}
{{- /* A schedule or CronJob that has paged already raises no second alert. */ -}}
{{- $page := printf `alertname="TenureJobNotDone", alertstate="firing", severity="critical", namespace=%q` $job.namespace -}}
{{- $uses := $job.lease | default (print $job.group "/" $job.key) -}}
{{- $paged := printf `ALERTS{%s} and on (name) last_over_time(tenure_cronjob_info{source="tenure-monitor", exported_namespace=%q, uses=%q}[1h])` $page $job.namespace $uses -}}
{{- if $job.group -}}
{{- $paged = printf `(%s or ALERTS{%s, group=%q, key=%q})` $paged $page $job.group $job.key -}}
{{- end -}}
- alert: TenureRunOverdue
  expr: |-
    max(max_over_time(tenure_monitor_last_read_timestamp_seconds{source="tenure-monitor"}{{ $range }}))
    - max(max_over_time({{ .series }}{{ $range }})) > {{ .within }}
    unless on () (
      {{ $down }} unless on () last_over_time({{ .series }}[150s])
      unless on () {{ $firing }}
    )
    unless on () ({{ $paged }} unless on () {{ $firing }})
  for: {{ .delay }}s
  labels: {severity: critical, reason: late, {{ $labels }}}
  annotations:
    summary: {{ print $subject " last succeeded {{ $value | humanizeDuration }} ago" | quote }}
    description: >-
      A success is expected within {{ $job.expectWithin }}. See the attempts with {{ $list }}.
      If there are none, look for a suspended CronJob or a scheduler that does not run.
- alert: TenureRunOverdue
  expr: |-
    absent(max({{ .series }}))
    unless on () (
      (ALERTS{alertname="TenureMonitorDown", alertstate="firing"} or {{ $down }} and on () last_over_time({{ .series }}[15m]))
      unless on () {{ $firing }}
    )
    unless on () ({{ $paged }} unless on () {{ $firing }})
  for: {{ add .within .delay }}s
  labels: {severity: critical, reason: missing, {{ $labels }}}
  annotations:
    summary: {{ print $subject " has no known success" | quote }}
    description: >-
      A success is expected within {{ $job.expectWithin }}. See the attempts with {{ $list }}.
      If there are none, check the names in prometheusRule.jobs, and that the job records its runs.
{{- end -}}

{{- /* Takes a duration such as "1h30m". */ -}}
{{- define "tenure.overdue.seconds" -}}
{{- $total := 0 -}}
{{- range regexFindAll "[0-9]+[smhd]" . -1 -}}
{{- $unit := get (dict "s" 1 "m" 60 "h" 3600 "d" 86400) (trunc -1 .) -}}
{{- $total = add $total (mul (trimAll "smhd" . | atoi) $unit) -}}
{{- end -}}
{{- $total -}}
{{- end -}}
