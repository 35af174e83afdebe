{{- if include "tenure.checksPods" . }}
{{- $injects := include "tenure.canInject" . }}
{{- $where := "{apiGroups: [\"\"], apiVersions: [v1], operations: [CREATE], resources: [pods]}" }}
{{- $what := list "{apiGroups: [apps], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [deployments, statefulsets, daemonsets]}" "{apiGroups: [batch], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [jobs, cronjobs]}" }}
# Refuses what the injection cannot make right, and says what to do. It looks at pods and
# at the workloads that make them, so that `kubectl apply` and `helm install` fail at once.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: tenure-check
  labels:
    {{- include "tenure.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - {{ $where }}
    {{- range $what }}
    - {{ . }}
    {{- end }}
  # A word about Tenure in the annotations or labels of the object or its pod template, or
  # the scheduling gate that the injection takes off.
  matchConditions:
  - name: asked
    expression: |-
      [object.?metadata, object.?spec.template.metadata, object.?spec.jobTemplate.metadata, object.?spec.jobTemplate.spec.template.metadata].exists(m,
        m.?annotations.orValue({}).exists(k, k.startsWith('tenure.dev/')) ||
        m.?labels.orValue({}).exists(k, k in {{ include "tenure.data.annotations" . }})) ||
      [object.?spec, object.?spec.template.spec, object.?spec.jobTemplate.spec.template.spec].exists(s,
        s.?schedulingGates.orValue([]).exists(g, g.name == 'tenure.dev/inject'))
  # Taking off a finalizer is a change as well: what is refused could never be deleted.
  - {name: stays, expression: "!has(object.metadata.deletionTimestamp)"}
  # A workload from before this policy can still be scaled and suspended.
  - name: changed
    expression: |-
      oldObject == null || [object.?spec.template, object.?spec.jobTemplate] != [oldObject.?spec.template, oldObject.?spec.jobTemplate] ||
      [object.metadata.?annotations, object.metadata.?labels].exists(m, m.orValue({}).exists(k, k.startsWith('tenure.dev/')))
  variables:
  {{- include "tenure.cel.annotations" . | nindent 2 }}
  {{- include "tenure.cel.rollout" . | nindent 2 }}
  - name: names
    expression: variables.containers.map(c, c.name)
  {{- $job := include "tenure.jobAnnotations" . | fromJsonArray }}
  - name: specific  # for one container, such as tenure.dev/command.NAME
    expression: variables.notes.filter(k, k.matches(r'^tenure\.dev/(command|exec-flags|{{ join "|" $job }})\.'))
  - name: unknown
    expression: |-
      (object.metadata.?annotations.orValue({}).map(k, k) + variables.notes.map(k, k)).filter(k,
        k.startsWith('tenure.dev/') && !(k in {{ include "tenure.data.annotations" . }}) && !(k in variables.specific))
  - name: strays
    expression: variables.specific.filter(k, !(k.split('.', 3)[2] in variables.exec))
  - name: commandless
    expression: variables.unwrapped.filter(c, !has(c.command) && {{ include "tenure.cel.words" "command" }}.size() == 0)
  - name: twoCommands
    expression: variables.unwrapped.filter(c, has(c.command) && {{ include "tenure.cel.words" "command" }}.size() > 0)
  - name: portless
    expression: |-
      variables.unwrapped.filter(c, {{ include "tenure.cel.unknownPort" . }})
  - name: runIds
    expression: |-
      variables.guarded.map(c, {{ include "tenure.cel.words" "exec-flags" }}.join(' ')).filter(f,
        f.matches('(^| )--once(=true|=True|=TRUE)?( |$)')).map(f, f.find(r'--run-id[= ]\S+').replace(' ', '='))
  - name: asks
    expression: "{{ include "tenure.cel.asks" "variables.notes" }}"
  - name: execFlags  # of each `tenure exec` that uses the sidecar
    expression: |-
      variables.guarded.map(c, {{ include "tenure.cel.words" "exec-flags" }}.join(' ')).filter(f, !f.matches('{{ include "tenure.directFlag" . }}'))
  {{- include "tenure.cel.flagProblems" . | nindent 2 }}
  - name: nesting  # containers with a mount point inside a read-only volume of Tenure's
    expression: |-
      variables.containers.filter(c, c.?volumeMounts.orValue([]).exists(m,
        c.name in variables.exec || c.name in variables.control ? m.mountPath.matches('^/(tenure|run/tenure|run/tenure-control)/.') :
        m.mountPath.matches('^/run/tenure/.') && variables.pod.spec.containers.exists(own, own.name == c.name)))
  # A Kustomize patch moves the init container that it changes to the front.
  - name: early
    expression: |-
      ['tenure-install', 'tenure'].filter(name, variables.init.exists(c, c.name == name)).map(name,
        variables.init.filter(c, c.name == name || (c.?command[?0].orValue('') == '/tenure/tenure' && c.command[?1].orValue('') == 'exec' &&
          (name != 'tenure' || !(has(c.restartPolicy) || '--direct' in c.command || '--direct=true' in c.command))))[0].name
      ).filter(name, !(name in ['tenure-install', 'tenure']))
  - name: nodeTerms
    expression: variables.pod.spec.?affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms.orValue([])
  - name: injected
    expression: |-
      variables.unwrapped.size() == 0 &&
      (variables.init.exists(c, c.name == 'tenure' && c.?restartPolicy.orValue('') == 'Always' && c.?volumeMounts.orValue([]).exists(m, m.name == 'tenure-status'))
      {{- if not $injects }} ||
       variables.containers.exists(c, {{ include "tenure.cel.runs" "exec --direct" }} &&
         (c.?command[?0].orValue('') == '/tenure/tenure' || variables.init.exists(own, own.name == 'tenure-install')))
      {{- end }})
  validations:
  - expression: variables.unknown.size() == 0
    messageExpression: "'tenure: there is no annotation ' + variables.unknown[0] + '. There are: {{ include "tenure.data.annotations" . | fromJsonArray | join ", " }}'"
  - expression: variables.asks
    messageExpression: |-
      "tenure: put tenure.dev/lease: NAME into the annotations of the pod template (" +
      (object.kind == 'CronJob' ? "spec.jobTemplate.spec.template.metadata.annotations" : object.kind == 'Pod' ? "metadata.annotations" : "spec.template.metadata.annotations") +
      "). With another prefix, as a label, or on the " + object.kind + " itself, it does nothing. The same holds for tenure.dev/group"
  - expression: |-
      !('tenure.dev/lease' in variables.notes) ||
      variables.lease.split(',').all(l, l.size() <= 253 && l.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$'))
    messageExpression: "'tenure: tenure.dev/lease: \"' + variables.lease + '\" cannot be the name of a Lease. Use small letters, digits, - and . For several leases: a,b'"
  - expression: "!variables.lease.split(',').exists(l, variables.lease.split(',').filter(same, same == l).size() > 1)"
    messageExpression: "'tenure: tenure.dev/lease: \"' + variables.lease + '\" has a name twice. Write each once'"
  - expression: |-
      !(['tenure.dev/flags', 'tenure.dev/exec-flags', 'tenure.dev/command'] + variables.specific).exists(k, variables.notes[?k].orValue('').matches("[\"']"))
    message: "tenure: remove the quotes from tenure.dev/flags, tenure.dev/exec-flags and tenure.dev/command. No shell reads them: each space begins a new word. For a word with spaces, write $(NAME) and set NAME in the container's env"
  - expression: "!variables.flags.exists(f, f.split('=')[0] == '--lease')"
    message: "tenure: tenure.dev/flags: --lease belongs into tenure.dev/lease. For several leases: a,b"
  - expression: |-
      !variables.notes[?'tenure.dev/flags'].orValue('').matches(r'(^|\s)--group([=\s]|$)')
    message: "tenure: tenure.dev/flags: --group belongs in tenure.dev/group"
  - expression: "'tenure.dev/group' in variables.notes || !variables.execFlags.exists(f, f.matches('{{ include "tenure.groupFlags" . }}'))"
    message: "tenure: tenure.dev/exec-flags: --lock and --shards need a group. Add the annotation tenure.dev/group: NAME"
  - expression: "'tenure.dev/lease' in variables.notes || variables.execFlags.all(f, f.matches('{{ include "tenure.groupFlags" . }}'))"
    message: "tenure: the pod has a group and no lease, so say in tenure.dev/exec-flags what the command holds: --lock=KEY or --shards=N"
  # Without it the command would run on every pod.
  - expression: "variables.exec.size() > 0 || !(['exec', 'exec-flags', 'command', 'probes', 'standby', '{{ join "', '" $job }}'].map(k, 'tenure.dev/' + k) + variables.specific).exists(k, k in variables.notes)"
    messageExpression: "'tenure: tenure.dev/exec is missing or empty. Write there which container has to wait for the lease: ' + variables.names.join(' or ')"
  {{- range list "exec" "control" }}
  - expression: variables.{{ . }}.all(name, name in variables.names)
    messageExpression: "'tenure: tenure.dev/{{ . }}: there is no container \"' + variables.{{ . }}.filter(name, !(name in variables.names))[0] + '\"; it can be one of: ' + variables.names.join(', ')"
  {{- end }}
  - expression: variables.strays.size() == 0
    messageExpression: "'tenure: ' + variables.strays[0] + ': that container is not named in tenure.dev/exec. Add it there, or remove this annotation'"
  - expression: variables.commandless.size() == 0
    messageExpression: |-
      "tenure: tenure.dev/exec: container \"" + variables.commandless[0].name + "\" sets no `command`, and what its image would run cannot be seen here. " +
      "Write the image's ENTRYPOINT into `command` or into the annotation tenure.dev/command (`docker inspect IMAGE` shows it); without `args`, its CMD too"
  - expression: variables.twoCommands.size() == 0
    messageExpression: |-
      "tenure: container \"" + variables.twoCommands[0].name + "\" sets `command`, and tenure.dev/command gives it another. Remove one, or name the container that has none: tenure.dev/command.NAME"
  - expression: variables.portless.size() == 0
    messageExpression: |-
      "tenure: a probe of container \"" + variables.portless[0].name + "\" names a port that is not among the container's `ports`. Declare it, or use its number"
  - expression: variables.runIds.all(id, variables.runIds.filter(same, same == id).size() == 1)
    message: "tenure: two containers have --once with the same run id, so the second would be skipped. Give each its own --run-id in tenure.dev/exec-flags.NAME"
  {{- range $key, $form := include "tenure.forms" . | fromYaml }}
  - expression: |-
      !('tenure.dev/{{ $key }}' in variables.notes) || variables.notes['tenure.dev/{{ $key }}'].matches({{ toJson $form.pattern }})
    message: "tenure: tenure.dev/{{ $key }}: expected {{ $form.expected }}"
  {{- end }}
  - expression: variables.wrapsProbes || !variables.readyStandby
    message: "tenure: tenure.dev/standby: ready has to wrap the readinessProbe, but probes is set to keep. Add tenure.dev/probes: wrap"
  - expression: variables.pod.spec.?os.name.orValue('') != 'windows'
    message: "tenure: the sidecar needs Linux, and spec.os.name says windows"
  - expression: |-
      !['kubernetes.io/os', 'beta.kubernetes.io/os'].exists(k, variables.pod.spec.?nodeSelector[?k].orValue('') == 'windows') &&
      !(variables.nodeTerms.size() > 0 && variables.nodeTerms.all(term, term.?matchExpressions.orValue([]).exists(e,
        e.key == 'kubernetes.io/os' && e.operator == 'In' && e.?values.orValue([]) == ['windows'])))
    message: "tenure: the sidecar needs Linux, and the nodeSelector or nodeAffinity selects Windows nodes"
  - expression: variables.flagProblems.size() == 0
    messageExpression: "'tenure: ' + variables.flagProblems[0]"
  - expression: variables.early.size() == 0
    messageExpression: |-
      "tenure: the init container \"" + variables.early[0] + "\" comes before Tenure's, which it needs. Run `tenure inject` after the last patch"
  - expression: variables.nesting.size() == 0
    messageExpression: |-
      "tenure: container \"" + variables.nesting[0].name + "\" mounts a volume below /tenure/, /run/tenure/ or /run/tenure-control/, which Tenure mounts read-only. Mount it elsewhere"
  - expression: |-
      variables.pod.spec.?volumes.orValue([]).all(v, v.name == 'tenure-token' ? has(v.projected) : !(v.name in ['tenure-status', 'tenure-control', 'tenure-bin', 'tenure-probe']) || has(v.emptyDir))
    message: "tenure: the pod has a volume of its own with a name that the sidecar's volumes have: tenure-status, tenure-control, tenure-bin, tenure-probe or tenure-token. Rename it"
  {{- if $injects }}
  # After the injection: is it whole? Finds a policy that is missing, off or overruled.
  - expression: object.kind != 'Pod' || !variables.asks || variables.injected
    message: "tenure: the pod asks for a lease, but the sidecar was not injected. Does `kubectl get mutatingadmissionpolicies,mutatingadmissionpolicybindings` show tenure-inject twice? Does the pod have an init container named tenure of its own? Then remove that"
  {{- else }}
  {{- $image := "IMAGE" }}
  {{- if .Values.sidecar.image.repository }}{{ $image = include "tenure.image" (include "tenure.open" . | fromJson) }}{{ end }}
  # Nothing will add the sidecar later, so the workload is refused as well as its pods.
  - expression: "!variables.asks || (variables.injected && !variables.pod.spec.?schedulingGates.orValue([]).exists(g, g.name == 'tenure.dev/inject'))"
    message: "tenure: this cluster does not inject the sidecar, so the work would run without its lease. Inject it into the manifest: tenure inject --image {{ $image }} FILE | kubectl -n NAMESPACE apply -f -"
  {{- end }}
{{ include "tenure.binds" (dict "chart" . "name" "tenure-check") }}
---
# Without a right to its Lease a pod would run and never hold it. So the workload gets a
# warning (its RoleBinding may come a moment later), and the pod is refused (its controller
# tries again).
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: tenure-rights
  labels:
    {{- include "tenure.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - {{ $where }}
    {{- range $what }}
    - {{ . }}
    {{- end }}
  matchConditions:
  - name: asked
    expression: |-
      [object.?metadata, object.?spec.template.metadata, object.?spec.jobTemplate.spec.template.metadata].exists(m, 'tenure.dev/lease' in m.?annotations.orValue({}))
  variables:
  - name: pod
    expression: "object.kind == 'Pod' ? dyn(object) : object.kind == 'CronJob' ? dyn(object.spec.jobTemplate.spec.template) : dyn(object.spec.template)"
  - name: lease
    expression: variables.pod.?metadata.annotations[?'tenure.dev/lease'].orValue('')
  - name: account
    expression: variables.pod.spec.?serviceAccountName.orValue('default')
  {{- include "tenure.cel.sidecarFlags" . | nindent 2 }}
  - name: space  # of the leases
    expression: |-
      {{ include "tenure.cel.leaseNamespace" . }}
  - name: slots  # with the flag --slots=3 it holds one of NAME-0, NAME-1 and NAME-2
    expression: |-
      {{ include "tenure.cel.lastFlag" "slots" }}.find('[1-9][0-9]{0,2}$')
  - name: leases
    expression: "variables.slots == '' ? variables.lease.split(',') : {{ until 64 | toJson }}.filter(i, i < int(variables.slots)).map(i, variables.lease + '-' + string(i))"
  # One check costs a third of what one expression may cost: hence a variable for each. Of
  # many leases the first four are looked at.
  {{- $verbs := (include "tenure.rule" (list "lease") | fromJson).verbs }}
  {{- $withReports := concat $verbs (include "tenure.rule" (list "tenure") | fromJson).verbs | uniq }}
  {{- range $i := until 4 }}
  - name: asks{{ $i }}
    expression: authorizer.serviceAccount(request.namespace, variables.account).group('coordination.k8s.io').resource('leases').namespace(variables.space).name(variables.leases[{{ $i }}])
  {{- range $verbs }}
  - name: {{ . }}{{ $i }}
    expression: variables.asks{{ $i }}.check('{{ . }}').allowed()
  {{- end }}
  {{- end }}
  - name: role  # not as the chart names its own, or Helm would refuse to make that later
    expression: "'tenure:' + variables.lease + ':' + variables.account"
  {{- $scope := include "tenure.scope" . | fromJson }}
  {{- if $scope.groups }}
  - name: outOfScope  # the leases that the policy tenure-group-scope denies
    expression: |-
      [{{ include "tenure.cel.username" . }}].map(user,
        user in {{ keys $scope.groups | sortAlpha | toJson }} && variables.space == request.namespace{{ with .Values.namespaces }} && !(request.namespace in {{ toJson . }}){{ end }} ?
        variables.leases.filter(l, l != '' && !(l in dyn({{ toJson $scope.leases }})[?user].orValue([]))) : [])[0]
  {{- end }}
  validations:
  - expression: |-
      variables.lease == '' || (
      {{- range $i := until 4 }}{{ if $i }} &&{{ end }}
        (variables.leases.size() <= {{ $i }} || ({{ range $n, $verb := $verbs }}{{ if $n }} && {{ end }}variables.{{ $verb }}{{ $i }}{{ end }}))
      {{- end }})
    reason: Forbidden
    # A message may not use `authorizer`, nor a variable that does.
    messageExpression: |-
      "tenure: the service account " + variables.account + " may not {{ initial $verbs | join ", " }} and {{ last $verbs }} the Lease " + variables.leases.join(", ") + " in the namespace " + variables.space + ", so its pods would never hold it. Is the name right? Each name in each namespace is a lock of its own. If so, allow it: " +
      "kubectl -n " + variables.space + " create role " + variables.role + " --verb={{ join "," $withReports }} --resource=leases.coordination.k8s.io,tenures.tenure.dev,tenures.tenure.dev/status" + variables.leases.map(l, " --resource-name=" + l).join('') +
      " && kubectl -n " + variables.space + " create rolebinding " + variables.role + " --role=" + variables.role + " --serviceaccount=" + request.namespace + ":" + variables.account
  {{- if $scope.groups }}
  - expression: variables.outOfScope.size() == 0
    reason: Forbidden
    messageExpression: |-
      "tenure: the service account " + variables.account + " is listed under `groups` in the values of the chart, so the policy tenure-group-scope denies it the Lease " + variables.outOfScope[0] +
      ", and its pods would never hold it. Add the lease under `leases`"
  {{- end }}
{{ include "tenure.binds" (dict "chart" . "name" "tenure-rights-pod" "policy" "tenure-rights") }}
  matchResources:
    resourceRules:
    - {{ $where }}
{{ include "tenure.binds" (dict "chart" . "name" "tenure-rights-workload" "policy" "tenure-rights" "action" "Warn") }}
  matchResources:
    resourceRules:
    {{- range $what }}
    - {{ . }}
    {{- end }}
{{- end }}
