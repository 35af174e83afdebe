{{- include "tenure.possible" . -}}
{{- if include "tenure.canInject" . }}
{{- $open := include "tenure.open" . | fromJson }}
{{- /* The pod's annotations are patched over these. */}}
{{- $_ := set $open "lease" "" }}
{{- $_ := set $open.values "user" 65532 }}
{{- $_ := set $open.values "resources" (merge ($open.values.resources | default dict) (dict "requests" dict "limits" dict)) }}
{{- $forms := include "tenure.forms" . | fromYaml }}
{{- $probing := include "tenure.probing" . | fromYaml }}
{{- $with := merge (dict "control" true) $open }}
{{- $without := merge (dict "control" false) $open }}
{{- $reader := include "tenure.reader" $open | fromYaml }}
{{- $controller := include "tenure.controller" $open | fromYaml }}
# Puts the sidecar into every new pod that has the annotation tenure.dev/lease or
# tenure.dev/group. The API server does it by itself: there is no webhook that could be down.
#
# Each part is added only where it is missing, so that the policy may run again after
# another policy or a webhook has added a container.
apiVersion: admissionregistration.k8s.io/{{ include "tenure.mutatingApiVersion" . }}
kind: MutatingAdmissionPolicy
metadata:
  name: tenure-inject
  labels:
    {{- include "tenure.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail  # a pod that asked for a lease must not start without one
  reinvocationPolicy: IfNeeded
  matchConstraints:
    resourceRules:
    - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}
  # Cannot fail for a pod without the annotation, so it cannot stop a stranger's pod.
  matchConditions:
  - name: asked
    expression: "{{ include "tenure.cel.asks" "object.metadata.?annotations.orValue({})" }}"
  # The policy tenure-check refuses it, and says why.
  - name: linux
    expression: "object.spec.?os.name.orValue('') != 'windows'"
  variables:
  {{- include "tenure.cel.annotations" . | nindent 2 }}
  {{- include "tenure.cel.rollout" . | nindent 2 }}
  - name: controllers  # containers that get the program and the control socket
    expression: variables.exec + variables.control
  - name: probePort
    expression: |-
      {{ include "tenure.cel.probePort" . }}
  - name: words
    expression: variables.notes[?'tenure.dev/flags'].orValue('').findAll(r'\S+')
  - name: run
    expression: |-
      ['run']{{ range list "lease" "group" }} + ('tenure.dev/{{ . }}' in variables.notes ? ['--{{ . }}', string(variables.notes['tenure.dev/{{ . }}'])] : []){{ end }}
  - name: grace
    expression: object.spec.?terminationGracePeriodSeconds.orValue(30)
  - name: drain  # less than the pod has to end in
    expression: "string(variables.grace >= 20 ? variables.grace - 10 : variables.grace / 2 + 1) + 's'"
  - name: job
    expression: "'batch.kubernetes.io/job-name' in object.metadata.?labels.orValue({})"
  # The policy tenure-check refuses the containers that are left out here, and says why.
  - name: wrapped
    expression: |-
      variables.unwrapped.filter(c, has(c.command) == ({{ include "tenure.cel.words" "command" }}.size() == 0) &&
        !{{ include "tenure.cel.unknownPort" . }}).map(c, c.name)
  - name: triable
    expression: |-
      variables.running.filter(c, variables.readyStandby && variables.obstacles.size() == 0 && (variables.asksTrial || (variables.timeout == '' &&
        [{{ include "tenure.cel.longFlags" (printf "%s.join(' ')" (include "tenure.cel.words" "exec-flags")) | indent 8 | trim }}].all(given,
          !{{ include "tenure.cel.effectiveFlags" "given" | indent 10 | trim }}.exists(f, f.matches(r'{{ (include "tenure.flagPatterns" . | fromYaml).untried }}'))))))
  # A wrapper stays as it is, so one without trials would not give way to a new revision.
  - name: tried
    expression: |-
      variables.triable.filter(each, variables.asksTrial || variables.triable.all(c,
        c.name in variables.wrapped || c.?env.orValue([]).exists(e, e.name == 'TENURE_TRIAL_GRACE_SECONDS')))
  - name: onTrial  # those of them that this pass wraps
    expression: variables.tried.map(c, c.name).filter(name, name in variables.wrapped)
  # By container, the values of `tenure.trialVariables` in tenure-lib.
  - name: delays
    expression: |-
      variables.tried.filter(c, c.name in variables.onTrial && c.?livenessProbe.initialDelaySeconds.orValue(0) > 0).transformMapEntry(i, c,
        {string(c.name): string(c.livenessProbe.initialDelaySeconds)})
  - name: checks
    expression: |-
      variables.tried.filter(c, c.name in variables.onTrial && (has(c.startupProbe) || has(c.readinessProbe))).transformMapEntry(i, c,
        {string(c.name): (
          {{- include "tenure.cel.probeArguments" "startup" | nindent 10 }} +
          {{- include "tenure.cel.probeArguments" "readiness" | nindent 10 }}).map(w, w.replace('\n', '\n ')).join('\n')})
  - name: hooks
    expression: |-
      variables.tried.filter(c, c.name in variables.onTrial && c.?lifecycle.preStop.hasValue() && !has(c.lifecycle.preStop.tcpSocket) &&
          ![c.lifecycle.preStop.?httpGet.port].exists(port, {{ include "tenure.cel.undeclared" . }})).transformMapEntry(i, c,
        {string(c.name): [c.lifecycle.preStop].map(p, has(p.sleep) ? 'sleep=' + string(p.sleep.?seconds.orValue(0)) :
          {{- include "tenure.cel.actionWords" "hook" | nindent 10 }}.map(w, w.replace('$', '$$').replace('\n', '\n ')).join('\n'))[0]})
  - name: probed
    expression: |-
      variables.unwrapped.filter(c, c.name in variables.wrapped && variables.wrapsProbes &&
        (c.name in variables.onTrial || has(c.livenessProbe) || has(c.startupProbe) || (variables.readyStandby && has(c.readinessProbe)))).map(c, c.name)
  {{- $token := include "tenure.part" (list "mounts" "tenure-token") | fromJson }}
  - name: tokenless  # `exec --direct` where the pod or its account turned the token off
    expression: |-
      variables.unwrapped.filter(c, c.name in variables.wrapped && !c.?volumeMounts.orValue([]).exists(m, m.mountPath.startsWith({{ toJson $token.mountPath }})) &&
        [{{ include "tenure.cel.words" "exec-flags" }}.join(' ')].all(f, f.matches('{{ include "tenure.directFlag" . }}') && !f.contains('--kubeconfig'))).map(c, c.name)
  # A volume at /var/run can hide Tenure's mounts below /run, so they are repeated below it.
  - name: coverRun
    expression: |-
      variables.containers.filter(c, c.?volumeMounts.orValue([]).exists(m, m.mountPath in ['/var/run', '/var/run/'] && !m.?readOnly.orValue(false))).map(c, c.name)
  - name: targets  # the containers to change, with their paths
    expression: |-
      object.spec.containers.transformList(i, c, {'path': dyn('/spec/containers/' + string(i)), 'container': dyn(c)}) +
      variables.init.transformList(i, c, c.name in variables.controllers, {'path': dyn('/spec/initContainers/' + string(i)), 'container': dyn(c)})
  # Sidecars end in reverse order, so Tenure must follow a mesh proxy to release its lease
  # through it. It must also precede the first init container that uses it.
  - name: others
    expression: variables.init.filter(c, !(c.name in ['tenure', 'tenure-install']))
  - name: firstUser
    expression: |-
      (variables.others.transformList(i, c, c.name in variables.controllers ||
        c.?volumeMounts.orValue([]).exists(m, m.name in ['tenure-status', 'tenure-control', 'tenure-bin']), i) + [variables.others.size()])[0]
  - name: proxies
    expression: variables.others.transformList(i, c, i < variables.firstUser && c.?restartPolicy.orValue('') == 'Always', c.name)
  - name: behindProxies
    expression: ([0] + variables.init.transformList(i, c, c.name in variables.proxies, i + 1)).max()
  - name: sidecarAt  # empty before the first pass
    expression: variables.init.transformList(i, c, c.name == 'tenure', i)
  - name: installAt
    expression: variables.init.transformList(i, c, c.name == 'tenure-install', i)
  # A pod that has its sidecar was judged by `tenure inject`, by tenure-lib or by the first pass.
  - name: withholdsToken
    expression: |-
      variables.sidecarAt.size() == 0 && !('application-token' in {{ include "tenure.cel.accepted" . }}) &&
        ('tenure.dev/group' in variables.notes || {{ include "tenure.cel.lastFlag" "label-pod" }} == '--label-pod=true')
  - name: withoutReadiness  # guarded containers that keep running, and get no readiness probe
    expression: |-
      object.spec.containers.filter(c, !variables.ends && c.name in variables.exec && !has(c.readinessProbe) &&
        !(c.name in variables.onTrial) && !(c.name in variables.probed && variables.readyStandby && has(c.startupProbe))).map(c, c.name)
  - name: user
    expression: variables.notes[?'tenure.dev/user'].orValue({{ $user := .Values.sidecar.user | default 65532 }}'{{ kindIs "string" $user | ternary $user (int64 $user) }}')
  - name: resources
    expression: |-
      [variables.notes[?'tenure.dev/resources'].orValue('')].filter(text, text.matches({{ toJson $forms.resources.pattern }})).join('').findAll(r'[^,\s]+')
  # The containers' requests must fit into the pod's, which may leave no room for defaults.
  - name: podLevel
    expression: |-
      ['cpu', 'memory'].filter(name, name in variables.pod.spec.?resources.requests.orValue({}) || name in variables.pod.spec.?resources.limits.orValue({}))
  - name: volumes
    expression: |-
      variables.controllers.size() > 0 ?
      dyn({{ include "tenure.cel" (include "tenure.volumes" $with | fromYamlArray) }}) :
      dyn({{ include "tenure.cel" (include "tenure.volumes" $without | fromYamlArray) }})
  {{- range $name, $settings := dict "controlled" $with "alone" $without }}
  {{- $sidecar := include "tenure.sidecar" $settings | fromYaml }}
  {{- $_ := set $sidecar "args" (printf "cel:variables.run.map(w, dyn(w)) + %s + variables.words.map(w, dyn(w))" (include "tenure.cel" (rest $sidecar.args))) }}
  - name: {{ $name }}
    expression: |-
      {{ include "tenure.cel" $sidecar }}
  {{- end }}
  - name: install
    expression: |-
      {{ include "tenure.cel" (include "tenure.install" $with | fromYaml) }}
  # A list that is missing is made in the same mutation that fills it: between two
  # mutations the API server drops empty lists.
  mutations:
  # 1. With a wide Role, remove the token that the API server has already mounted in every
  #    container. Each removal shifts the rest of its list forward. 1.34 has no `flatten`.
  - patchType: JSONPatch
    jsonPatch:
      expression: |-
        !variables.withholdsToken ? [] : [JSONPatch{op: "add", path: "/spec/automountServiceAccountToken", value: false}] +
          (object.spec.?volumes.orValue([]).transformList(i, v, v.name.startsWith('kube-api-access-'), i).transformList(removed, at, '/spec/volumes/' + string(at - removed))
          {{- range $field, $list := dict "containers" "object.spec.containers" "initContainers" "variables.init" }} +
          {{ $list }}.transformList(index, c, c.?volumeMounts.orValue([]).transformList(i, m, m.name.startsWith('kube-api-access-'), i).transformList(removed, at,
            '/spec/{{ $field }}/' + string(index) + '/volumeMounts/' + string(at - removed)).join(' ')).join(' ').findAll(r'\S+')
          {{- end }}).map(path, JSONPatch{op: "remove", path: path})
  # 2. Volumes, pull secrets and the gate. Another policy may put a container first before
  #    this one runs again, so "true" is replaced by what it means. A guess is recorded for
  #    `tenure check`.
  - patchType: JSONPatch
    jsonPatch:
      expression: |-
        variables.defaulted.map(k,
          JSONPatch{op: "add", path: "/metadata/annotations/" + jsonpatch.escapeKey(k), value: variables.main}) +
        (variables.guessed ? [JSONPatch{op: "add", path: "/metadata/annotations/inject.tenure.dev~1guessed-container", value: variables.main}] : []) +
        {{- range $key, $items := (include "tenure.data.parts" . | fromYaml).annotations }}
        [variables.notes[?{{ toJson $key }}].orValue('')].map(own, JSONPatch{op: "add", path: "/metadata/annotations/" + jsonpatch.escapeKey({{ toJson $key }}),
          value: ((own == '' ? [] : [string(own)]) + {{ toJson $items }}.filter(item, !(item in own.split(',')))).join(',')}) +
        {{- end }}
        {{- with .Values.sidecar.imagePullSecrets }}
        (variables.sidecarAt.size() > 0 ? [] :
          (has(object.spec.imagePullSecrets) ? [] : [JSONPatch{op: "add", path: "/spec/imagePullSecrets", value: []}]) +
          {{ include "tenure.cel" . }}.filter(s, !object.spec.?imagePullSecrets.orValue([]).exists(own, own.name == s.name)).map(s,
            JSONPatch{op: "add", path: "/spec/imagePullSecrets/-", value: s})) +
        {{- end }}
        (has(object.spec.volumes) ? [] : [JSONPatch{op: "add", path: "/spec/volumes", value: []}]) +
        (variables.volumes + (variables.probed.size() > 0 ? {{ include "tenure.cel" (list $probing.volume) }} : [])).filter(v,
          !object.spec.?volumes.orValue([]).exists(own, own.name == v.name)).map(v, JSONPatch{op: "add", path: "/spec/volumes/-", value: v}) +
        object.spec.?schedulingGates.orValue([]).transformList(i, g, g.name == 'tenure.dev/inject',
          JSONPatch{op: "remove", path: "/spec/schedulingGates/" + string(i)})
  # 3. Variables and mounts: the status socket for all, the program and the control socket for
  #    the containers that asked. A variable comes first if one of the container's own refers
  #    to it, because Kubernetes expands only those that come earlier.
  {{- $controls := "t.container.name in variables.controllers" }}
  {{- $onTrial := "t.container.name in variables.onTrial" }}
  {{- $probed := "t.container.name in variables.probed" }}
  - patchType: JSONPatch
    jsonPatch:
      expression: |-
        variables.targets.filter(t, !has(t.container.env)).map(t, JSONPatch{op: "add", path: t.path + "/env", value: []}) +
        variables.targets.filter(t, !has(t.container.volumeMounts)).map(t, JSONPatch{op: "add", path: t.path + "/volumeMounts", value: []})
        {{- range list
          (list "true" $reader.env)
          (list $controls (include "tenure.signalScope" . | fromYaml))
          (list (print "variables.job && " $controls) (include "tenure.jobUid" . | fromYaml))
          (list "variables.job && t.container.name in variables.wrapped" (include "tenure.jobName" . | fromYaml))
          (list $probed $probing.env)
          (list $onTrial (dict "name" "TENURE_TRIAL_GRACE_SECONDS" "value" "cel:string(variables.grace)"))
          (list "t.container.name in variables.delays" (dict "name" "TENURE_TRIAL_START_SECONDS" "value" "cel:variables.delays[t.container.name]"))
          (list "t.container.name in variables.checks" (dict "name" "TENURE_TRIAL_CHECKS" "value" "cel:variables.checks[t.container.name]"))
          (list "t.container.name in variables.hooks" (dict "name" "TENURE_TRIAL_PRE_STOP" "value" "cel:variables.hooks[t.container.name]"))
          (list "t.container.name in variables.withoutReadiness" (include "tenure.part" (list "variables" "TENURE_REQUIRE_EXECUTABLE") | fromJson)) }} +
        variables.targets.filter(t, {{ first . }} && !t.container.?env.orValue([]).exists(e, e.name == {{ toJson (last .).name }})).map(t,
          JSONPatch{op: "add", path: t.path + (t.container.?env.orValue([]).exists(e, e.?value.orValue('').contains('$({{ (last .).name }})')) ? "/env/0" : "/env/-"),
            value: {{ include "tenure.cel" (last .) }}})
        {{- end }}
        {{- range list (list "true" $reader.volumeMounts) (list $controls $controller.volumeMounts) (list "t.container.name in variables.tokenless" (list $token)) (list $probed (list $probing.mount)) }}
        {{- $condition := first . }}
        {{- range $mount := last . }}
        {{- $paths := list .mountPath }}
        {{- if hasPrefix "/run/" .mountPath }}{{ $paths = append $paths (print "/var" .mountPath) }}{{ end }}
        {{- range $again, $path := $paths }} +
        variables.targets.filter(t, {{ if $again }}t.container.name in variables.coverRun && {{ end }}{{ $condition }} && !t.container.?volumeMounts.orValue([]).exists(m, {{ if not $again }}m.name == {{ toJson $mount.name }} && {{ end }}m.mountPath == {{ toJson $path }})).map(t,
          JSONPatch{op: "add", path: t.path + "/volumeMounts/-", value: {{ include "tenure.cel" (set (deepCopy $mount) "mountPath" $path) }}})
        {{- end }}
        {{- end }}
        {{- end }}
  # 4. Commands and probes, as in _pod.tpl and _probes.tpl of tenure-lib. `args` stay: the
  #    kubelet puts them behind `command`.
  - patchType: JSONPatch
    jsonPatch:
      expression: |-
        variables.targets.filter(t, t.container.name in variables.wrapped).map(t, [t.container].map(c,
          JSONPatch{op: "add", path: t.path + "/command", value: ["/tenure/tenure", "exec"] +
            {{ include "tenure.cel.leaseArguments" . }} +
            (c.name in variables.probed ? ['--probe-state={{ $probing.mount.mountPath }}/' + c.name] : []) +
            {{ include "tenure.cel.words" "exec-flags" }} +
            {{ include "tenure.cel.jobFlags" . }} +
            ["--"] + c.?command.orValue({{ include "tenure.cel.words" "command" }})})[0]) +
        {{- range $kind := list "liveness" "readiness" }}
        variables.targets.filter(t, {{ $probed }}{{ if eq $kind "readiness" }} && variables.readyStandby{{ end }} &&
            ({{ if eq $kind "readiness" }}t.container.name in variables.onTrial || {{ end }}has(t.container.{{ $kind }}Probe) || has(t.container.startupProbe))).map(t, [t.container].map(c,
          JSONPatch{op: "add", path: t.path + "/{{ $kind }}Probe", value: {
            "exec": dyn({"command": ["/tenure/tenure", "probe", "--state={{ $probing.mount.mountPath }}/" + c.name, "--for={{ $kind }}"] +
              {{- include "tenure.cel.probeArguments" "startup" | nindent 14 }} +
              {{- include "tenure.cel.probeArguments" $kind | nindent 14 }}}),
            "timeoutSeconds": dyn(!has(c.startupProbe) && !has(c.{{ $kind }}Probe) ? 5 : 1 + (has(c.startupProbe) ? c.startupProbe.?timeoutSeconds.orValue(1) : 0) + (has(c.{{ $kind }}Probe) ? c.{{ $kind }}Probe.?timeoutSeconds.orValue(1) : 0)),
            "periodSeconds": dyn({{ if eq $kind "readiness" }}c.name in variables.onTrial && c.?readinessProbe.periodSeconds.orValue(10) > 2 ? 2 : {{ end }}c.?{{ $kind }}Probe.periodSeconds.orValue(10)),
            "successThreshold": dyn(c.?{{ $kind }}Probe.successThreshold.orValue(1)),
            {{- if eq $kind "liveness" }}
            ?"terminationGracePeriodSeconds": (has(c.livenessProbe) ? c.livenessProbe : c.startupProbe).?terminationGracePeriodSeconds,
            "failureThreshold": dyn(has(c.livenessProbe) ? c.livenessProbe.?failureThreshold.orValue(3) : 1)
            {{- else }}
            "failureThreshold": dyn(1)
            {{- end }}
          }})[0]) +
        {{- end }}
        variables.targets.filter(t, {{ $probed }} && has(t.container.startupProbe)).map(t, JSONPatch{op: "remove", path: t.path + "/startupProbe"}) +
        variables.targets.filter(t, t.container.name in variables.withoutReadiness && ({{ $probed }} || !has(t.container.startupProbe))).map(t,
          JSONPatch{op: "add", path: t.path + "/startupProbe", value: {{ include "tenure.cel" (include "tenure.data.parts" . | fromYaml).runningProbe }}})
  # 5. The sidecar, and then the container that copies the program.
  {{- range list
    (list "variables.sidecarAt.size() > 0" "variables.behindProxies" "variables.controllers.size() > 0 ? variables.controlled : variables.alone" (not (hasKey (.Values.sidecar.settings | default dict) "awaitDecision")) true)
    (list "variables.installAt.size() > 0 || variables.controllers.size() == 0" "variables.sidecarAt[0] + 1" "variables.install" false false) }}
  - patchType: JSONPatch
    jsonPatch:
      expression: |-
        {{ index . 0 }} ? [] : ['/spec/initContainers/' + string({{ index . 1 }})].map(path,
          (has(object.spec.initContainers) ? [] : [JSONPatch{op: "add", path: "/spec/initContainers", value: []}]) +
          [JSONPatch{op: "add", path: path, value: {{ index . 2 }}}] +
          {{- if index . 3 }}
          (variables.ends && variables.controllers.size() == 0 ?
            [JSONPatch{op: "add", path: path + "/env/-", value: {{ include "tenure.cel" (include "tenure.part" (list "variables" "TENURE_AWAIT_DECISION") | fromJson) }}}] : []) +
          {{- end }}
          {{- if index . 4 }}
          (variables.ends && variables.controllers.size() == 0 ?
            [JSONPatch{op: "add", path: path + "/env/-", value: {{ include "tenure.cel" (include "tenure.part" (list "variables" "JOB_NAME") | fromJson) }}},
             JSONPatch{op: "add", path: path + "/lifecycle/preStop", value: {{ include "tenure.cel" (include "tenure.data.parts" . | fromYaml).stopHook }}}] : []) +
          (variables.asksTrial || variables.tried.size() > 0 ? {{ include "tenure.cel" (include "tenure.revision" . | fromJsonArray) }} : []).map(e, JSONPatch{op: "add", path: path + "/env/-", value: e}) +
          {{- end }}
          {{- range $side := list "requests" "limits" }}
          variables.podLevel.filter(name, name in {{ get $open.values.resources $side | keys | sortAlpha | toJson }}).map(name, JSONPatch{op: "remove", path: path + "/resources/{{ $side }}/" + name}) +
          {{- end }}
          variables.resources.map(r, JSONPatch{op: "add", path: path + "/resources/" + r.split('=')[0].replace('.', '/'), value: r.split('=')[1]}) +
          (variables.user == 'auto' ? ['runAsUser', 'runAsGroup'].map(key, JSONPatch{op: "remove", path: path + "/securityContext/" + key}) :
           variables.user.matches({{ toJson $forms.user.pattern }}) ? [JSONPatch{op: "replace", path: path + "/securityContext/runAsUser", value: int(variables.user)}] : []))[0]
  {{- end }}
  # 6. A webhook may have appended a proxy since the last pass. Each move shifts the rest forward.
  - patchType: JSONPatch
    jsonPatch:
      expression: |-
        (variables.sidecarAt + variables.installAt).filter(at, at < variables.behindProxies).transformList(moved, at,
          JSONPatch{op: "move", from: "/spec/initContainers/" + string(at - moved), path: "/spec/initContainers/" + string(variables.behindProxies - 1)})
---
apiVersion: admissionregistration.k8s.io/{{ include "tenure.mutatingApiVersion" . }}
kind: MutatingAdmissionPolicyBinding
metadata:
  name: tenure-inject
  labels:
    {{- include "tenure.labels" . | nindent 4 }}
spec:
  policyName: tenure-inject
{{- end }}
