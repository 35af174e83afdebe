{{- /* What `tenure.pod` was given: it ends here, with words, where a pod would not start. */ -}}
{{- define "tenure.pod.arguments" -}}
{{- $call := "include \"tenure.pod\" (dict \"chart\" . \"pod\" \"TEMPLATE\" \"lease\" \"NAME\")" -}}
{{- $names := include "tenure.data.annotations" . | replace "tenure.dev/" "" | replace "exec-flags" "execFlags" -}}
{{- range include "tenure.data.jobOptions" . | fromJsonArray }}{{ $names = replace .flag .argument $names }}{{ end -}}
{{- $known := concat (list "chart" "pod" "direct" "accept") (fromJsonArray $names) -}}
{{- $byContainer := include "tenure.containerArguments" . | fromJsonArray -}}
{{- /* Helm reads a number in the values as a float, and would print a large one with an exponent. */ -}}
{{- range $key, $value := pick . "user" "retries" "resumes" -}}
{{- if and (has (kindOf $value) (list "float64" "int" "int64")) (eq (float64 $value) (floor $value)) }}{{ $_ := set $ $key (int64 $value | toString) }}{{ end -}}
{{- end -}}
{{- range $key, $value := . -}}
{{- if not (has $key $known) -}}
{{- fail (printf "\n\ntenure.pod: found %q, expected one of: %s\n" $key (join ", " $known)) -}}
{{- end -}}
{{- $kind := eq $key "direct" | ternary "bool" "string" -}}
{{- $each := list $value -}}
{{- if and (has $key $byContainer) (kindIs "map" $value) }}{{ $each = values $value }}{{ end -}}
{{- range $one := $each -}}
{{- if and (ne $key "chart") (not (kindIs $kind $one)) (not (kindIs "invalid" $one)) -}}
{{- fail (printf "\n\ntenure.pod: %q has to be %s, found %s\n" $key (eq $kind "bool" | ternary "true or false, without quotes" "a text in quotes") (toJson $one)) -}}
{{- end -}}
{{- if and (has $key (list "flags" "execFlags" "command")) (regexMatch "[\"']" ($one | default "" | toString)) -}}
{{- fail (printf "\n\ntenure.pod: remove the quotes from %s: %s\nNo shell reads them: each space begins a new word\n" $key $one) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- range $key := list "chart" "pod" (.group | empty | ternary "lease" "group") -}}
{{- if not (get $ $key) -}}
{{- fail (printf "\n\ntenure.pod: %q is missing. Write: %s\n" $key $call) -}}
{{- end -}}
{{- end -}}
{{- if regexMatch (include "tenure.flagPatterns" . | fromYaml).lease (.flags | default "") -}}
{{- fail "\n\ntenure.pod: flags: remove --lease, and write \"lease\" \"NAME\" beside \"flags\". For several leases: \"a,b\"\n" -}}
{{- end -}}
{{- if regexMatch "(^|\\s)--group([=\\s]|$)" (.flags | default "") -}}
{{- fail "\n\ntenure.pod: flags: remove --group, and write \"group\" \"NAME\" beside \"flags\"\n" -}}
{{- end -}}
{{- if and .accept (ne .accept "application-token") -}}
{{- fail (printf "\n\ntenure.pod: accept: found %q, expected application-token\n" .accept) -}}
{{- end -}}
{{- if and .direct (not .exec) -}}
{{- fail "\n\ntenure.pod: direct needs exec: the name of the container whose command runs under the lease\n" -}}
{{- end -}}
{{- if .lease }}{{ $_ := include "tenure.leaseNames" (dict "lease" .lease) }}{{ end -}}
{{- range $key, $form := include "tenure.forms" . | fromYaml -}}
{{- with get $ $key -}}
{{- if not (regexMatch $form.pattern .) -}}
{{- fail (printf "\n\ntenure.pod: %s: found %q, expected %s\n" $key . $form.expected) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- include "tenure.pod.execArguments" . -}}
{{- end -}}

{{- /* The arguments that may be a dict by container, as JSON. */ -}}
{{- define "tenure.containerArguments" -}}
{{- $keys := list "execFlags" "command" -}}
{{- range include "tenure.data.jobOptions" . | fromJsonArray }}{{ $keys = append $keys .argument }}{{ end -}}
{{- toJson $keys -}}
{{- end -}}

{{- /* The grammar of arguments and of the annotations with the same names. */ -}}
{{- define "tenure.forms" -}}
resources:
  pattern: '^[,\s]*((requests|limits)\.(cpu|memory|ephemeral-storage)=[0-9]+(\.[0-9]+)?(m|k|[MGT]|[KMGT]i)?([,\s]+|$))*$'
  expected: a list such as requests.cpu=50m,limits.memory=64Mi
group: {pattern: '^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$', expected: 'at most 63 lower-case letters, digits and inner dashes'}
user: {pattern: '^(auto|[1-9][0-9]{0,9})$', expected: 'auto, or a user id other than 0'}
probes: {pattern: '^(wrap|keep)$', expected: wrap or keep}
standby: {pattern: '^(ready|unready)$', expected: ready or unready}
{{- end -}}

{{- /* Matches flags of `tenure exec` that use the group instead of a lease. */ -}}
{{- define "tenure.groupFlags" -}}
(^| )--(lock|shards)[= ]
{{- end -}}

{{- /* Refuses arguments that would have no effect on the containers in `exec`. */ -}}
{{- define "tenure.pod.execArguments" -}}
{{- $exec := include "tenure.list" .exec | fromJsonArray | uniq -}}
{{- range $key := concat (include "tenure.containerArguments" . | fromJsonArray) (list "probes" "standby") -}}
{{- $value := get $ $key -}}
{{- if and $value (not $exec) -}}
{{- fail (printf "\n\ntenure.pod: %s needs exec: the name of the container whose command runs under the lease\n" $key) -}}
{{- end -}}
{{- range kindIs "map" $value | ternary $value dict | keys -}}
{{- if not (has . $exec) }}{{ fail (printf "\n\ntenure.pod: %s: container %q is not named in exec\n" $key .) }}{{ end -}}
{{- end -}}
{{- end -}}
{{- if and .direct (ne 1 (concat $exec (include "tenure.list" .control | fromJsonArray) | uniq | len)) -}}
{{- fail "\n\ntenure.pod: with direct there is no sidecar to share. Name one container in exec and no other in control, or remove direct\n" -}}
{{- end -}}
{{- $ids := list -}}
{{- range $exec -}}
{{- $flags := include "tenure.wordsFor" (list $.execFlags .) | fromJsonArray | join " " -}}
{{- $grouped := regexMatch (include "tenure.groupFlags" .) $flags -}}
{{- if regexMatch "(^| )--direct(=true)?( |$)" $flags -}}
{{- else if and $grouped (not $.group) -}}
{{- fail "\n\ntenure.pod: execFlags: --lock and --shards need a group. Add \"group\" \"NAME\"\n" -}}
{{- else if not (or $grouped $.lease) -}}
{{- fail (printf "\n\ntenure.pod: the pod has a group and no lease, so say in execFlags what container %q holds: --lock=KEY or --shards=N\n" .) -}}
{{- end -}}
{{- if regexMatch "(^| )--once(=true|=True|=TRUE)?( |$)" $flags }}{{ $ids = append $ids (regexFind "--run-id[= ]\\S+" $flags | replace " " "=") }}{{ end -}}
{{- end -}}
{{- if ne (len $ids) (len (uniq $ids)) -}}
{{- fail "\n\ntenure.pod: two containers have --once with the same run id, so the second would be skipped. Make execFlags a dict, and give each its own --run-id\n" -}}
{{- end -}}
{{- end -}}

{{- /* Names of the Leases as JSON: "a,b" are two, and `slots` 2 makes NAME-0 and NAME-1. */ -}}
{{- define "tenure.leaseNames" -}}
{{- $names := splitList "," (toString .lease) -}}
{{- if .slots -}}
{{- $names = list -}}
{{- range $i := until (int .slots) }}{{ $names = append $names (printf "%s-%d" $.lease $i) }}{{ end -}}
{{- end -}}
{{- range $name := $names -}}
{{- if or (gt (len $name) 253) (not (regexMatch "^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$" $name)) -}}
{{- fail (printf "\n\ntenure: %q cannot be the name of a Lease. Use at most 253 small letters, digits, - and .\n" $name) -}}
{{- end -}}
{{- end -}}
{{- toJson $names -}}
{{- end -}}

{{- /* The pod's spec, as the template made it (`spec`). */ -}}
{{- define "tenure.pod.spec" -}}
{{- if hasKey .spec "Error" -}}
{{- fail (printf "\n\ntenure.pod: the template %q is not YAML: %s\n" .pod .spec.Error) -}}
{{- end -}}
{{- if not (and .spec.containers (kindIs "slice" .spec.containers)) -}}
{{- fail (printf "\n\ntenure.pod: the template %q has no list of `containers`. It has to be the spec of a pod\n" .pod) -}}
{{- end -}}
{{- if eq "windows" (dig "os" "name" "" .spec) -}}
{{- fail (printf "\n\ntenure.pod: the template %q is for Windows (os.name), and the sidecar needs Linux\n" .pod) -}}
{{- end -}}
{{- if include "tenure.selectsWindows" .spec -}}
{{- fail (printf "\n\ntenure.pod: the template %q selects Windows nodes (nodeSelector or nodeAffinity), and the sidecar needs Linux\n" .pod) -}}
{{- end -}}
{{- $names := list -}}
{{- $all := concat .spec.containers (.spec.initContainers | default list) -}}
{{- range $all -}}
{{- if not (kindIs "map" . | ternary . dict | dig "name" "") -}}
{{- fail (printf "\n\ntenure.pod: a container of the template %q has no `name`: %s\n" $.pod (toJson . | trunc 80)) -}}
{{- end -}}
{{- $names = append $names .name -}}
{{- end -}}
{{- range $key := list "exec" "control" -}}
{{- range include "tenure.list" (get $ $key) | fromJsonArray -}}
{{- if not (has . $names) -}}
{{- fail (printf "\n\ntenure.pod: %s: there is no container %q; it can be one of: %s\n" $key . (join ", " $names)) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- range $all -}}
{{- if has .name (include "tenure.list" $.exec | fromJsonArray) -}}
{{- $given := include "tenure.wordsFor" (list $.command .name) | fromJsonArray -}}
{{- if and .command $given -}}
{{- fail (printf "\n\ntenure.pod: container %q sets `command`, and the argument \"command\" gives it another. Remove one\n" .name) -}}
{{- else if not (or $given (and .command (kindIs "slice" .command))) -}}
{{- fail (printf "\n\ntenure.pod: container %q sets no `command`, so there is nothing to put `tenure exec` before. Write the image's ENTRYPOINT into `command`, as a list (`docker inspect IMAGE` shows it); without `args`, its CMD too\n" .name) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- range $key, $ours := dict "initContainers" (list "tenure" "tenure-install") "volumes" (list "tenure-status" "tenure-control" "tenure-bin" "tenure-token" "tenure-probe") -}}
{{- range get $.spec $key | default list -}}
{{- if has .name $ours -}}
{{- fail (printf "\n\ntenure.pod: the template %q has %s of its own with the name %q, which `tenure.pod` adds. Remove it\n" $.pod $key .name) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- /* Whether a pod with this spec can be scheduled on Windows nodes only. */ -}}
{{- define "tenure.selectsWindows" -}}
{{- $required := ((.affinity | default dict).nodeAffinity | default dict).requiredDuringSchedulingIgnoredDuringExecution | default dict -}}
{{- $windows := not (empty $required.nodeSelectorTerms) -}}
{{- range $required.nodeSelectorTerms -}}
{{- $windows = and $windows (has (dict "key" "kubernetes.io/os" "operator" "In" "values" (list "windows")) (.matchExpressions | default list)) -}}
{{- end -}}
{{- if or $windows (has "windows" (pick (.nodeSelector | default dict) "kubernetes.io/os" "beta.kubernetes.io/os" | values)) }}true{{ end -}}
{{- end -}}

{{- /* Matches flags of `tenure exec` that make it hold its lease without the sidecar. */ -}}
{{- define "tenure.directFlag" -}}
(^| )--direct(=true)?( |$)
{{- end -}}
