{{- /*
Flags with which the sidecar or `tenure exec` could never start. `tenure.checkFlags` below and the
policy tenure-check apply the same table. Its rules about values and combinations are generated
from the tables in sidecar/config.

A rule looks at each flag that is among its `flags`, or with `others` at each that is not. It
refuses that flag if the value does not match `valid`, all patterns of `with` match the command's
description, and `unless` does not. The description is one line of words:

  run or exec
  the flags, as `tenure.flags` writes them
  one-lease           the sidecar has exactly one lease
  many-leases         it has more than one, or slots
  no-revision         the pod ends, or belongs to an Argo Rollout
  no-wrapper          it has no guarded container, keeps its probes, or has unready standbys
  foreign-lease       --lease names a lease that the sidecar does not have
  several-locks       --lock names different keys
  late-deadline       --renew-deadline is not below --lease-duration
  signal-twice        --stop-signal and --reload-signal have a signal in common
  must-finish         the container belongs to a Job, or is an ordinary init container

The spaces within a word, as in a schedule, are written as one no-break space.
*/ -}}
{{- define "tenure.flagRules.table" -}}
{{- $data := include "tenure.data.flags" . | fromYaml -}}
- {flags: {{ toJson $data.run }}, others: true, with: ['^run '], message: 'unknown flag. `tenure help run` lists the flags; those of `tenure exec` belong in the exec flags'}
- {flags: {{ concat $data.exec $data.run | uniq | toJson }}, others: true, message: 'unknown flag. `tenure help exec` lists the flags'}
- flags: {{ toJson $data.exec }}
  others: true
  with: ['^exec ']
  unless: ' --direct=[^f]'
  message: only --direct takes a flag of the sidecar. Move it to the sidecar's flags
{{ include "tenure.data.flagRules" . }}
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
# Short enough that parsing it cannot overflow. Helm and CEL cannot parse days, so only the program compares those.
duration: '^([0-9]{1,5}(\.[0-9]{1,9})?(h|m|s|ms)){1,4}$'
# A number or duration that is not 0, or that the kubelet expands.
nonZero: '=.*[1-9$]'
# A command with such a flag does not run for good under the sidecar's lease or shards.
untried: '^--(lock=|(once|direct)=true$)'
probePort: '^--probe-port=({{ $data.probePort }})$'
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
{{- $words := list -}}
{{- range . }}{{ $words = append $words (regexFindAll "\\S+" (toString .) -1 | join "\u00a0") }}{{ end -}}
{{- range regexFindAll $patterns.flag (join " " $words) -1 -}}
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

{{- /* Takes the same. "on" or "off" as that flag's value is not 0 or is 0; empty without the flag. */ -}}
{{- define "tenure.flagState" -}}
{{- $pattern := (include "tenure.flagPatterns" . | fromYaml).nonZero -}}
{{- range first . }}{{ if hasPrefix (printf "--%s=" (last $)) . }}{{ regexMatch $pattern . | ternary "on" "off" }}{{ end }}{{ end -}}
{{- end -}}

{{- /* Fails at the first rule that refuses a flag. Takes a dict:
  where      the start of the message
  words      the flags, as a list
  command    "run" or "exec"
  leases     the sidecar's leases, as a list
  sidecar    the sidecar's flags, as a list
  finishes   the fact must-finish
  facts      more facts, as a list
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
{{- $facts := concat (prepend $flags .command) (.facts | default list) -}}
{{- if .finishes }}{{ $facts = append $facts "must-finish" }}{{ end -}}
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
