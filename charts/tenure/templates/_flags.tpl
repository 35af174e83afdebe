{{- /* _flags.tpl of tenure-lib in CEL. All of it must compile on Kubernetes 1.30. */ -}}

{{- /* `tenure.longFlags`, for an expression that gives the text of the flags. */ -}}
{{- define "tenure.cel.longFlags" -}}
{{- $patterns := include "tenure.flagPatterns" . | fromYaml -}}
string({{ . }}).findAll(r'{{ $patterns.flag }}').map(f,
  f.matches(r'{{ $patterns.short }}') ? '--' + {{ toJson (include "tenure.data.flags" . | fromYaml).short }}[f.substring(1, 2)] + '=' + f.substring(2).trim() :
  f.matches(r'{{ $patterns.switch }}') ?
    f.split('=')[0].replace('--no-', '--') + '=' + string(f.startsWith('--no-') == f.matches('=[fF]')) : f.findAll(r'\S+').join('='))
{{- end -}}

{{- /* The last item of the list that this expression gives. */ -}}
{{- define "tenure.cel.last" -}}
[{{ . }}].map(items, items[items.size() - 1])[0]
{{- end -}}

{{- /* `tenure.flags`, for an expression that gives the result of `tenure.cel.longFlags`. */ -}}
{{- define "tenure.cel.effectiveFlags" -}}
{{ . }}.filter(f, f.matches(r'{{ (include "tenure.flagPatterns" . | fromYaml).repeatable }}') ||
  f == {{ include "tenure.cel.last" (print . ".filter(other, other.split('=')[0] == f.split('=')[0])") }})
{{- end -}}

{{- /* Takes (list FLAGS NAME). `tenure.flagValues`, for an expression that gives the flags. */ -}}
{{- define "tenure.cel.flagValues" -}}
{{ first . }}.filter(f, f.startsWith('--{{ last . }}=')).map(f, f.split('=', 2)[1]).join(',').findAll('[^,]+')
{{- end -}}

{{- /* The variable `flags`: the sidecar's flags in the annotations of `variables.pod`. */ -}}
{{- define "tenure.cel.sidecarFlags" -}}
- name: flags
  expression: |-
    {{- include "tenure.cel.longFlags" "variables.pod.?metadata.annotations[?'tenure.dev/flags'].orValue('')" | nindent 4 }}
{{- end -}}

{{- /* The last --NAME=VALUE with this name, or ''. Needs the variable `flags`. */ -}}
{{- define "tenure.cel.lastFlag" -}}
{{ include "tenure.cel.last" (printf "[''] + variables.flags.filter(f, f.startsWith('--%s='))" .) }}
{{- end -}}

{{- /* The namespace of the pod's Leases. Needs the variable `flags`. */ -}}
{{- define "tenure.cel.leaseNamespace" -}}
{{ include "tenure.cel.last" "[string(request.namespace)] + variables.flags.filter(f, f.matches('^--namespace=[a-z0-9][-a-z0-9]*$')).map(f, f.split('=')[1])" }}
{{- end -}}

{{- /* The sidecar's probe port. Needs the variable `flags`. */ -}}
{{- define "tenure.cel.probePort" -}}
{{- $given := printf "variables.flags.filter(f, f.matches(r'%s')).map(f, int(f.split('=')[1])).filter(port, port > 0)" (include "tenure.flagPatterns" . | fromYaml).probePort -}}
{{ include "tenure.cel.last" (printf "[%s] + %s" (include "tenure.probePort" (.Values.sidecar.extraArgs | default list)) $given) }}
{{- end -}}

{{- /* The arguments that make `tenure exec` in the container `c` wait for all of several leases. */ -}}
{{- define "tenure.cel.leaseArguments" -}}
(variables.lease.contains(',') && !{{ include "tenure.cel.words" "exec-flags" }}.join(' ').matches(r'{{ (include "tenure.flagPatterns" . | fromYaml).lease }}|{{ include "tenure.groupFlags" . }}') ? ['--lease', string(variables.lease)] : [])
{{- end -}}

{{- /* `tenure.checkFlags`. The variable `flagProblems` has a message for each refused command. */ -}}
{{- define "tenure.cel.flagProblems" -}}
{{- $patterns := include "tenure.flagPatterns" . | fromYaml -}}
{{- /* These can only make more flags valid. A pod from `tenure inject` does not get them. */ -}}
{{- $extra := include "tenure.flags" (.Values.sidecar.extraArgs | default list) | fromJsonArray -}}
- name: leases
  expression: string(variables.lease).findAll('[^,]+')
- name: slots
  expression: |-
    {{ include "tenure.cel.flagValues" (list (printf "(variables.flags + %s)" (include "tenure.cel" $extra)) "slots") }}.filter(n, n.matches('^[0-9]{1,9}$')).map(n, int(n))
- name: commands
  expression: |-
    [{'where': dyn('tenure.dev/flags'), 'given': dyn(variables.flags),
      'facts': dyn(['run'{{ range $extra }}{{ if hasPrefix "--probe-port=" . }}, {{ toJson . }}{{ end }}{{ end }}] + (variables.leases.size() == 1 ? ['one-lease'] : []) + variables.obstacles)}] +
    variables.guarded.map(c, {
      'where': dyn('tenure.dev/exec-flags of container "' + c.name + '"'),
      'given': dyn({{ include "tenure.cel.longFlags" (printf "(%s + %s + %s.map(w, w.findAll(r'\\S+').join('\\u00a0'))).join(' ')" (include "tenure.cel.leaseArguments" .) (include "tenure.cel.words" "exec-flags") (include "tenure.cel.jobFlags" .)) | nindent 8 }}),
      'facts': dyn(['exec'] + ((variables.init.exists(own, own.name == c.name) ? c.?restartPolicy.orValue('') != 'Always' : variables.ends) ? ['must-finish'] : []))})
- name: described
  expression: |-
    variables.commands.filter(command, command.given.size() > 0 && !command.given.exists(f, f.matches(r'{{ $patterns.opaque }}'))).map(command,
      [{{ include "tenure.cel.effectiveFlags" "command.given" | indent 6 | trim }}].map(flags, {
        'where': dyn(command.where), 'flags': dyn(flags),
        'line': dyn((command.facts.map(f, string(f)) + flags.map(f, string(f)) +
          ({{ include "tenure.cel.flagValues" (list "flags" "lease") }}.all(l, l in variables.leases || l.contains('$(') ||
            variables.leases.exists(own, l == own + l.find('-[0-9]{1,2}$') && variables.slots.exists(n, int(l.find('[0-9]+$')) < n))) ? [] : ['foreign-lease']) +
          ([flags.filter(f, f.startsWith('--lock='))].exists(locks, locks.exists(f, f != locks[0])) ? ['several-locks'] : []) +
          ({{ include "tenure.cel.flagValues" (list "flags" "renew-deadline") }}.exists(deadline, deadline.matches(r'{{ $patterns.duration }}') &&
            {{ include "tenure.cel.flagValues" (list "flags" "lease-duration") }}.exists(whole, whole.matches(r'{{ $patterns.duration }}') &&
              duration(deadline) >= duration(whole))) ? ['late-deadline'] : []) +
          ({{ include "tenure.cel.flagValues" (list "flags" "stop-signal") }}.exists(stop,
            {{ include "tenure.cel.flagValues" (list "flags" "reload-signal") }}.exists(reload,
              stop.replace('SIG', '') == reload.replace('SIG', ''))) ? ['signal-twice'] : [])).join(' ') + ' ')})[0])
- name: flagRules
  expression: |-
    [
    {{- range $i, $rule := include "tenure.flagRules" . | fromJsonArray }}{{ if $i }},{{ end }}
      { {{- range $n, $key := keys $rule | sortAlpha }}{{ if $n }}, {{ end }}{{ toJson $key }}: dyn({{ get $rule $key | toJson }}){{ end -}} }
    {{- end }}
    ]
- name: flagProblems
  expression: |-
    variables.described.map(command, variables.flagRules.map(rule, command.flags.filter(f,
        (f.split('=')[0] in rule.flags) != has(rule.others) &&
        !(has(rule.valid) && (f.contains('$(') || f.split('=', 2)[?1].orValue('').matches(rule.valid))) &&
        (!has(rule.with) || rule.with.all(pattern, command.line.matches(pattern))) &&
        !(has(rule.unless) && command.line.matches(rule.unless))
      ).map(f, string(command.where) + ': ' + string(f) + ': ' + string(rule.message))).filter(found, found.size() > 0)
    ).filter(found, found.size() > 0).map(found, found[0][0])
{{- end -}}
