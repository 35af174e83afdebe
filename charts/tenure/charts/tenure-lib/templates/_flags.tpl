{{- /*
Flags with which the sidecar or `tenure exec` could never start. `tenure.checkFlags` below and the
policy tenure-check apply the same table.

A rule looks at each flag that is among its `flags`, or with `others` at each that is not. It
refuses that flag if the value does not match `valid`, all patterns of `with` match the command's
description, and `unless` does not. The description is one line of words:

  run or exec
  the flags, as `tenure.flags` writes them
  one-lease           the sidecar has exactly one lease
  foreign-lease       --lease names a lease that the sidecar does not have
  several-locks       --lock names different keys
  late-deadline       --renew-deadline is not below --lease-duration
  signal-twice        --stop-signal and --reload-signal have a signal in common
*/ -}}
{{- define "tenure.flagRules.table" -}}
{{- $data := include "tenure.data.flags" . | fromYaml -}}
{{- $leases := `' --lease=(\S+,\S|.* --lease=)'` -}}
- {flags: {{ toJson $data.run }}, others: true, with: ['^run '], message: 'unknown flag. `tenure help run` lists the flags'}
- {flags: {{ concat $data.exec $data.run | uniq | toJson }}, others: true, message: 'unknown flag. `tenure help exec` lists the flags'}
- flags: {{ toJson $data.exec }}
  others: true
  with: ['^exec ']
  unless: ' --direct=[^f]'
  message: only --direct takes a flag of the sidecar. Move it to the sidecar's flags
{{ toYaml $data.forms }}
- {flags: [lease], valid: '^[-a-z0-9.,]+$', message: 'expected Lease names of lower-case letters, digits, - and .'}
- {flags: [namespace, group, instance], valid: '^[-a-z0-9]+$', message: 'expected lower-case letters, digits and dashes'}
- {flags: [slots], valid: '^0*([1-5]?[0-9]|6[0-4])$', message: expected 0 to 64}
- {flags: [shards], valid: '^0*([1-9][0-9]{0,2}|10[01][0-9]|102[0-4])$', message: expected 1 to 1024}
- {flags: [timeout-code], valid: '^0*(1?[0-9]{1,2}|2[0-4][0-9]|25[0-5])$', message: expected 0 to 255}
- {flags: [kill-margin], with: [' --kill-margin=(0[a-z]*|[1-4]?[0-9]ms) '], message: expected at least 50ms}
- {flags: [preset], with: [' --ride-out='], message: does not work with --ride-out. Remove one of the two}
- {flags: [renew-deadline], with: [' late-deadline '], message: must be shorter than --lease-duration}
- {flags: [probe], valid: '^true$', with: ['^run '], message: the sidecar's startup probe would never pass. Remove the flag}
- {flags: [probe-port], valid: '[1-9]', with: ['^run '], message: the kubelet cannot probe a random port. Name a port}
- {flags: [instance], with: ['^run '], unless: ' --probe-port=', message: 'an instance takes a random port, which the kubelet cannot probe. Add --probe-port'}
- {flags: [slots], valid: '^0+$', with: ['^run '], unless: ' one-lease ', message: needs exactly one lease}
- {flags: [lease, slots], with: [' --(lock|shards)='], message: 'does not work with --lock or --shards. To hold both, run one `tenure exec` inside the other'}
- {flags: [lock, once, rerun, skip-if-held, hold-at-least], with: [' --shards='], message: 'does not work with --shards, which is for commands that keep running. Remove one of the two'}
- {flags: [rerun], valid: '^false$', with: [' --lock='], message: 'does not work with --lock. Use `tenure runs forget` and --once'}
- {flags: [hold-at-least], with: [' --lock=', ' --once=true '], message: does not work with --once under --lock. Remove one of the two}
- {flags: [once], valid: '^false$', with: [' several-locks '], message: works with one --lock only}
- {flags: [on-uncertain], valid: '^(stop|ignore)$', with: [' several-locks '], message: works with one --lock only}
- {flags: [once, rerun, slots], with: [{{ $leases }}], message: works with one lease only. Name one with --lease}
- {flags: [on-uncertain], valid: '^(stop|ignore)$', with: [{{ $leases }}], message: works with one lease only. Name one with --lease}
- {flags: [reload-signal], with: [' signal-twice '], message: a signal is also a --stop-signal. Remove one}
- {flags: [socket, status-socket, control-socket], with: [' --direct=true '], message: with --direct there is no sidecar to reach. Remove the flag}
- {flags: [group], with: [' --direct=true '], unless: ' --(lock|shards)=', message: 'name what to hold in the group, with --lock or --shards'}
- flags: [lease]
  with: [' foreign-lease ']
  unless: ' --(direct=[^f]|control-socket=|instance=)'
  message: the sidecar does not have every lease named here. Add it to the pod's leases, or add --direct
{{- end -}}

{{- /* The table as JSON, with the names of flags as they are written. */ -}}
{{- define "tenure.flagRules" -}}
{{- $rules := include "tenure.flagRules.table" . | fromYamlArray -}}
{{- range $rules }}{{ $_ := set . "flags" (print "--" (join " --" .flags) | splitList " ") }}{{ end -}}
{{- toJson $rules -}}
{{- end -}}

{{- /* Patterns that the templates and the policies share. */ -}}
{{- define "tenure.flagPatterns" -}}
{{- $data := include "tenure.data.flags" . | fromYaml -}}
{{- $valued := list -}}
{{- range concat $data.run $data.exec | uniq }}{{ if not (has . $data.switches) }}{{ $valued = append $valued . }}{{ end }}{{ end -}}
{{- $letters := keys $data.short | sortAlpha | join "" -}}
# One flag, with its value if that is the next word.
flag: '(--({{ join "|" $valued }})|-[{{ $letters }}])\s+-?[^-\s]\S*|\S+'
short: '^-[{{ $letters }}]'
switch: '^--(no-)?({{ join "|" $data.switches }})(=(|true|True|TRUE|false|False|FALSE))?$'
repeatable: '^--({{ join "|" $data.repeatable }})='
# After such a word the flags are not known: it ends them, or the kubelet expands it.
opaque: '^(--$|[^=]*\$\()'
lease: '(^|\s)(--lease([=\s]|$){{ range $letter, $name := $data.short }}{{ if eq $name "lease" }}|-{{ $letter }}{{ end }}{{ end }})'
# Short enough that parsing it cannot overflow.
duration: '^([0-9]{1,5}(\.[0-9]{1,9})?(h|m|s|ms)){1,4}$'
{{- range $data.forms }}{{ if has "probe-port" .flags }}
probePort: '^--probe-port={{ trimPrefix "^" .valid }}'
{{- end }}{{ end }}
{{- end -}}

{{- /* A list of words as a JSON list of --NAME=VALUE, without short forms, --no-NAME, and flags
that a later one overrides. */ -}}
{{- define "tenure.flags" -}}
{{- $flags := list -}}
{{- if . -}}
{{- $patterns := include "tenure.flagPatterns" . | fromYaml -}}
{{- range include "tenure.longFlags" . | fromJsonArray -}}
{{- $name := splitList "=" . | first -}}
{{- if not (regexMatch $patterns.repeatable .) -}}
{{- range $flags }}{{ if eq $name (splitList "=" . | first) }}{{ $flags = without $flags . }}{{ end }}{{ end -}}
{{- end -}}
{{- $flags = append $flags . -}}
{{- end -}}
{{- end -}}
{{- toJson $flags -}}
{{- end -}}

{{- /* The same, with the overridden flags. */ -}}
{{- define "tenure.longFlags" -}}
{{- $patterns := include "tenure.flagPatterns" . | fromYaml -}}
{{- $flags := list -}}
{{- range regexFindAll $patterns.flag (join " " .) -1 -}}
{{- $flag := replace " " "=" . -}}
{{- if regexMatch $patterns.short . -}}
{{- $flag = printf "--%s=%s" (get (include "tenure.data.flags" . | fromYaml).short (substr 1 2 .)) (substr 2 -1 . | trim) -}}
{{- else if regexMatch $patterns.switch . -}}
{{- $flag = printf "%s=%t" (splitList "=" . | first | replace "--no-" "--") (eq (hasPrefix "--no-" .) (regexMatch "=[fF]" .)) -}}
{{- end -}}
{{- $flags = append $flags $flag -}}
{{- end -}}
{{- toJson $flags -}}
{{- end -}}

{{- /* The sidecar's probe port, for a list of its arguments. */ -}}
{{- define "tenure.probePort" -}}
{{- $port := (first (include "tenure.part" (list "containers" "tenure") | fromJson).ports).containerPort -}}
{{- $pattern := (include "tenure.flagPatterns" . | fromYaml).probePort -}}
{{- range include "tenure.longFlags" . | fromJsonArray -}}
{{- if regexMatch $pattern . }}{{ $port = splitList "=" . | last | atoi | default $port }}{{ end -}}
{{- end -}}
{{- $port -}}
{{- end -}}

{{- /* Takes (list FLAGS NAME), with FLAGS from `tenure.flags`. The values of that flag, split
at commas, as JSON. */ -}}
{{- define "tenure.flagValues" -}}
{{- $prefix := printf "--%s=" (last .) -}}
{{- $values := list -}}
{{- range first . }}{{ if hasPrefix $prefix . }}{{ $values = append $values (trimPrefix $prefix .) }}{{ end }}{{ end -}}
{{- include "tenure.list" (join "," $values) -}}
{{- end -}}

{{- /* Fails at the first rule that refuses a flag. Takes a dict:
  where      the start of the message
  words      the flags, as a list
  command    "run" or "exec"
  leases     the sidecar's leases, as a list
  sidecar    the sidecar's flags, as a list
*/ -}}
{{- define "tenure.checkFlags" -}}
{{- $flags := include "tenure.flags" .words | fromJsonArray -}}
{{- $patterns := include "tenure.flagPatterns" . | fromYaml -}}
{{- range $flags }}{{ if regexMatch $patterns.opaque . }}{{ $flags = list }}{{ end }}{{ end -}}
{{- if $flags -}}
{{- $values := dict -}}
{{- range list "lease" "renew-deadline" "lease-duration" "stop-signal" "reload-signal" -}}
{{- $_ := set $values . (include "tenure.flagValues" (list $flags .) | replace "SIG" "" | fromJsonArray) -}}
{{- end -}}
{{- $facts := prepend $flags .command -}}
{{- if eq 1 (len .leases) }}{{ $facts = append $facts "one-lease" }}{{ end -}}
{{- $slots := include "tenure.flagValues" (list (include "tenure.flags" .sidecar | fromJsonArray) "slots") | fromJsonArray | join "" | atoi -}}
{{- range $values.lease -}}
{{- $slot := and (has (regexReplaceAll "-[0-9]{1,2}$" . "") $.leases) (lt (regexFind "[0-9]*$" . | atoi) $slots) -}}
{{- if not (or (has . $.leases) $slot (contains "$(" .)) }}{{ $facts = append $facts "foreign-lease" }}{{ end -}}
{{- end -}}
{{- $locks := list -}}
{{- range $flags }}{{ if hasPrefix "--lock=" . }}{{ $locks = append $locks . | uniq }}{{ end }}{{ end -}}
{{- if gt (len $locks) 1 }}{{ $facts = append $facts "several-locks" }}{{ end -}}
{{- $times := list -}}
{{- range concat (get $values "renew-deadline") (get $values "lease-duration") -}}
{{- if regexMatch $patterns.duration . }}{{ $times = append $times (toDate "2006" "2000" | dateModify .).UnixMilli }}{{ end -}}
{{- end -}}
{{- if eq 2 (len $times) }}{{ if ge (first $times) (last $times) }}{{ $facts = append $facts "late-deadline" }}{{ end }}{{ end -}}
{{- range get $values "stop-signal" }}{{ if has . (get $values "reload-signal") }}{{ $facts = append $facts "signal-twice" }}{{ end }}{{ end -}}
{{- $line := print (join " " $facts) " " -}}
{{- range $rule := include "tenure.flagRules" . | fromJsonArray -}}
{{- range $flag := $flags -}}
{{- $parts := splitn "=" 2 $flag -}}
{{- $value := $parts._1 | default "" -}}
{{- $refused := ne (has $parts._0 $rule.flags) (hasKey $rule "others") -}}
{{- if $refused -}}
{{- with $rule.valid }}{{ $refused = not (or (contains "$(" $value) (regexMatch . $value)) }}{{ end -}}
{{- range $rule.with }}{{ $refused = and $refused (regexMatch . $line) }}{{ end -}}
{{- with $rule.unless }}{{ $refused = and $refused (not (regexMatch . $line)) }}{{ end -}}
{{- end -}}
{{- if $refused }}{{ fail (printf "\n\ntenure.pod: %s: %s: %s\n" $.where $flag $rule.message) }}{{ end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
