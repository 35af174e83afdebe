{{- if include "tenure.checksPods" . }}
# Warnings, for the hazards that one object shows. Their names and texts are those of
# `tenure inject` and `tenure check`. The policy tenure-hazards denies some of them.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: tenure-advice
  labels:
    {{- include "tenure.labels" . | nindent 4 }}
spec:
  failurePolicy: Ignore
  {{- include "tenure.annotatedWorkloads" . | nindent 2 }}
  variables:
  {{- include "tenure.cel.annotations" . | nindent 2 }}
  {{- include "tenure.cel.rollout" . | nindent 2 }}
  {{- include "tenure.cel.refusable" . | nindent 2 }}
  - name: overlaps  # several pods run, at least during a roll-out
    expression: |-
      !(object.kind in ['Job', 'CronJob']) && (object.kind == 'DaemonSet' || dyn(object).spec.?replicas.orValue(1) > 1 ||
        (object.kind == 'Deployment' && dyn(object).spec.?strategy.type.orValue('') != 'Recreate'))
  - name: unready
    expression: "!variables.readyStandby && variables.guarded.exists(c, has(c.readinessProbe))"
  - name: hasStandbys
    expression: "variables.overlaps && (variables.unready || !variables.onlySchedules)"
  - name: hooked
    expression: variables.guarded.filter(c, c.?lifecycle.postStart.hasValue() && !c.?lifecycle.postStart.sleep.hasValue())
  - name: probePort  # of the sidecar that the pod has, or will get
    expression: |-
      variables.init.exists(c, c.name == 'tenure') ? variables.init.filter(c, c.name == 'tenure')[0].?ports[?0].containerPort.orValue(0) :
      {{ include "tenure.cel.probePort" . }}
  # A port with "tenure" in its name is meant to be the sidecar's.
  - name: clashing
    expression: |-
      variables.containers.filter(c, c.?ports.orValue([]).exists(p,
        p.containerPort == variables.probePort && p.?protocol.orValue('TCP') == 'TCP' && !p.?name.orValue('').contains('tenure')))
  - name: commands  # the flags and variables of each `tenure exec` whose manifest shows them all
    expression: |-
      variables.guarded.filter(c, c.?envFrom.orValue([]).size() == 0).map(c, {'name': string(c.name), 'line': ' ' + (
        {{ include "tenure.cel.longFlags" (printf "(%s + %s).join(' ')" (include "tenure.cel.leaseArguments" .) (include "tenure.cel.words" "exec-flags")) | indent 8 | trim }} +
        c.?env.orValue([]).map(e, string(e.name))).join(' ') + ' '}).filter(c, !c.line.matches(r' \$\('))
  - name: withoutRunId
    expression: |-
      variables.commands.filter(c, !(object.kind in ['Job', 'CronJob']) && c.line.matches(' --(once|rerun)=true ') &&
        !c.line.matches(' (--once=false |--run-id=|(TENURE_RUN_ID|JOB_NAME) )'))
  - name: withoutLease
    expression: |-
      variables.commands.filter(c, c.line.contains(' --direct=true ') && !c.line.matches(' (--config=|TENURE_CONFIG )') &&
        !c.line.matches(c.line.matches(' --(lock|shards)=') ? ' (--group=|TENURE_GROUP )' : ' (--lease=|--embedded=true |TENURE_LEASE )'))
  - name: withoutOnce
    expression: variables.runs.filter(run, run.line.contains(' --run-id=') && !run.line.matches(' (--once=|--rerun=true )'))
  - name: readOnlyRun  # pairs of a container and a mount point
    expression: |-
      variables.containers.filter(c, c.name in variables.exec || c.name in variables.control || !variables.init.exists(own, own.name == c.name)).map(c,
        [string(c.name)] + c.?volumeMounts.orValue([]).filter(m, m.?readOnly.orValue(false) && m.mountPath.matches('^(/var)?/run/?$')).map(m, string(m.mountPath))
      ).filter(pair, pair.size() > 1)
  - name: inheritsUser
    expression: |-
      variables.init.exists(c, c.name == 'tenure') ? variables.init.exists(c, c.name == 'tenure' && !c.?securityContext.runAsUser.hasValue()) :
      variables.notes[?'tenure.dev/user'].orValue({{ toString .Values.sidecar.user | squote }}) == 'auto'
  - name: unwrappedProbe
    expression: |-
      !variables.guarded.all(c, (variables.wrapsProbes && variables.unwrapped.exists(u, u.name == c.name)) ||
        [c.?livenessProbe, c.?startupProbe].all(p, !p.hasValue() || p.?exec.command[?0].orValue('') == '/tenure/tenure'))
  - name: initWaits
    expression: |-
      variables.hasStandbys && !('tenure.dev/group' in variables.notes) && variables.pod.spec.containers.exists(c, c.name in variables.exec) &&
      variables.init.exists(c, c.name in variables.exec && !has(c.restartPolicy) && !('--direct' in {{ include "tenure.cel.words" "exec-flags" }}))
  - name: takesHostPort
    expression: |-
      object.kind == 'Deployment' && variables.pod.spec.?hostNetwork.orValue(false) && !variables.pod.spec.containers.exists(c, has(c.ports)) &&
      dyn(object).spec.?strategy.type.orValue('') != 'Recreate' && !string(dyn(object).spec.?strategy.rollingUpdate.maxSurge.orValue(1)).startsWith('0')
  validations:
  {{- range concat (include "tenure.refusable" . | fromJsonArray) (list
    (list "post-start-hook" "variables.hooked.size() > 0" "variables.hooked[0].name")
    (list "port-conflict" "variables.clashing.size() > 0" "variables.clashing[0].name" "variables.probePort")
    (list "image-variable" "variables.withoutRunId.size() > 0" "variables.withoutRunId[0].name" "'TENURE_RUN_ID, because outside a Job --once has no run id without --run-id'")
    (list "image-variable" "variables.withoutLease.size() > 0" "variables.withoutLease[0].name" "'TENURE_LEASE or TENURE_GROUP, because --direct needs its own --lease or --group'")
    (list "root-sidecar" "variables.inheritsUser && variables.pod.spec.?securityContext.runAsUser.orValue(1) == 0")
    (list "read-only-run" "variables.readOnlyRun.size() > 0" "variables.readOnlyRun[0][0]" "variables.readOnlyRun[0][1]")
    (list "run-id-without-once" "variables.withoutOnce.size() > 0" "variables.withoutOnce[0].name")
    (list "unready-standbys" "variables.hasStandbys && variables.unready && variables.standby != 'unready'")
    (list "waiting-init-container" "variables.initWaits")
    (list "unwrapped-probe" "variables.unwrappedProbe")
    (list "host-port" "variables.takesHostPort")) }}
  {{- include "tenure.hazard" . | nindent 2 }}
  {{- end }}
{{ include "tenure.binds" (dict "chart" . "name" "tenure-advice" "action" "Warn") }}
{{- end }}
