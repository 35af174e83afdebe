{{- /*
Which parts of the chart this cluster gets. A switch is true, false or "auto". With "auto" a
part is installed where it works, and NOTES.txt reports the result. With true, a part that
cannot work fails the installation (`tenure.possible`).

Each template takes the chart's own `.`. Empty text means no.
*/ -}}

{{- /* The API version of MutatingAdmissionPolicy: "v1", "v1beta1", or empty if there is none.
The beta API is off by default, so only discovery shows it. Helm's offline defaults list API
groups without kinds, and do not match. */ -}}
{{- define "tenure.mutatingApiVersion" -}}
{{- if semverCompare ">=1.36.0-0" .Capabilities.KubeVersion.Version -}}
v1
{{- else if .Capabilities.APIVersions.Has "admissionregistration.k8s.io/v1beta1/MutatingAdmissionPolicy" -}}
v1beta1
{{- end -}}
{{- end -}}

{{- /* Whether validating admission policies may be installed. */ -}}
{{- define "tenure.canValidate" -}}
{{- if not (include "tenure.whyNoValidation" .) }}true{{ end -}}
{{- end -}}

{{- /* Whether to install the policies that check pods and workloads. A cluster has one set. */ -}}
{{- define "tenure.checksPods" -}}
{{- if not (include "tenure.whyNoChecks" .) }}true{{ end -}}
{{- end -}}

{{- /* Whether to install the mutating admission policies. It includes `injection.enabled`. */ -}}
{{- define "tenure.canInject" -}}
{{- if not (include "tenure.whyNoInjection" .) }}true{{ end -}}
{{- end -}}

{{- define "tenure.whyNoValidation" -}}
{{- if eq (toString .Values.validation.enabled) "false" -}}
validation.enabled is false
{{- else if semverCompare "<1.30.0-0" .Capabilities.KubeVersion.Version -}}
it needs Kubernetes 1.30
{{- end -}}
{{- end -}}

{{- /* With "auto", a release that does not inject leaves the checks to the cluster's first release.
Its values have to show that too, because `helm template` cannot see the other release. */ -}}
{{- define "tenure.whyNoChecks" -}}
{{- with include "tenure.whyNoValidation" . -}}
{{ . }}
{{- else -}}
{{- if or (include "tenure.canInject" .) (ne (toString .Values.validation.enabled) "auto") -}}
{{- else if include "tenure.asksNothingClusterWide" . -}}
{{- if not (and (include "tenure.mayHaveChecks" .) (eq (include "tenure.releaseWithChecks" .) (print .Release.Namespace "/" .Release.Name))) -}}
injection, guard and customResource are all disabled; to have it, set validation.enabled=true
{{- end -}}
{{- else -}}
{{- $owner := include "tenure.releaseWithChecks" . -}}
{{- if not (has $owner (list "" (print .Release.Namespace "/" .Release.Name))) -}}
the Helm release {{ $owner }} provides it
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- define "tenure.asksNothingClusterWide" -}}
{{- if not (or .Values.injection.enabled .Values.guard.enabled .Values.customResource.enabled) }}true{{ end -}}
{{- end -}}

{{- /* "NAMESPACE/NAME", or empty if the cluster has no checks. */ -}}
{{- define "tenure.releaseWithChecks" -}}
{{- with (lookup "admissionregistration.k8s.io/v1" "ValidatingAdmissionPolicy" "" "tenure-check").metadata -}}
{{ dig "annotations" "meta.helm.sh/release-namespace" $.Release.Namespace . }}/{{ dig "labels" "app.kubernetes.io/instance" $.Release.Name . }}
{{- end -}}
{{- end -}}

{{- /* A `lookup` that is forbidden fails the upgrade, and the installer may be confined to the
release's namespace. So the RoleBindings there tell first whether the last revision had no checks,
by the label from rights.yaml. */ -}}
{{- define "tenure.mayHaveChecks" -}}
{{- if .Release.IsUpgrade -}}
{{- $may := true -}}
{{- range (lookup "rbac.authorization.k8s.io/v1" "RoleBinding" .Release.Namespace "").items -}}
{{- if and (include "tenure.owns" (list $.Release .)) (eq (dig "metadata" "labels" "app.kubernetes.io/component" "" .) "permissions-only") -}}
{{- $may = false -}}
{{- end -}}
{{- end -}}
{{- if $may }}true{{ end -}}
{{- end -}}
{{- end -}}

{{- define "tenure.whyNoInjection" -}}
{{- if not .Values.injection.enabled -}}
injection.enabled is false
{{- else if not (include "tenure.mutatingApiVersion" .) -}}
it needs Kubernetes 1.36, or 1.34 with the MutatingAdmissionPolicy beta API
{{- else if not .Values.sidecar.image.repository -}}
it needs an image: --set sidecar.image.repository=registry.example.com/tenure
{{- else -}}
{{- /* The injection skips a pod that it cannot guard, and relies on validation to refuse it. */ -}}
{{- include "tenure.whyNoValidation" . -}}
{{- end -}}
{{- end -}}

{{- /* After `helm upgrade --reuse-values`, the values may have no `monitor`. */ -}}
{{- define "tenure.monitor.enabled" -}}
{{- $switch := .Values.monitor | default dict | dig "enabled" "auto" | toString -}}
{{- if or (eq $switch "true") (and (eq $switch "auto") .Values.prometheusRule.enabled) }}true{{ end -}}
{{- end -}}

{{- define "tenure.monitor.name" -}}
{{- eq .Release.Name "tenure" | ternary "tenure" (print "tenure-" .Release.Name | replace "." "-" | trunc 55 | trimSuffix "-") }}-monitor
{{- end -}}

{{- /* One line for each part that depends on the cluster. */ -}}
{{- define "tenure.features" -}}
{{- $validation := include "tenure.whyNoValidation" . -}}
{{- $guard := not .Values.guard.enabled | ternary "guard.enabled is false" $validation -}}
Sidecar injection: {{ with include "tenure.whyNoInjection" . }}off ({{ . }}){{ else }}on{{ end }}
Refusal of annotated pods without a sidecar: {{ with include "tenure.whyNoChecks" . }}off ({{ . }}){{ else }}on{{ end }}
Lease guard policy: {{ with $guard }}off ({{ . }}){{ else }}on{{ end }}
{{- end -}}

{{- /* Fails if a setting cannot be honoured. One message lists all of them. */ -}}
{{- define "tenure.possible" -}}
{{- $cannot := list -}}
{{- $injection := toString .Values.injection.enabled -}}
{{- with include "tenure.whyNoInjection" . -}}
{{- $why := . -}}
{{- if eq $injection "true" -}}
{{- $cannot = append $cannot (list "injection.enabled" "injection.enabled" $why) -}}
{{- else if eq $injection "auto" -}}
{{- range $key := list "settings" "extraArgs" -}}
{{- if get $.Values.sidecar $key -}}
{{- $cannot = append $cannot (list (printf "sidecar.%s, for injected pods" $key) "injection.enabled" $why) -}}
{{- end -}}
{{- end -}}
{{- /* An upgrade that forgot its values must not switch the injection off. */ -}}
{{- with and $.Release.IsUpgrade (include "tenure.mutatingApiVersion" $) -}}
{{- $policy := lookup (printf "admissionregistration.k8s.io/%s" .) "MutatingAdmissionPolicy" "" "tenure-inject" -}}
{{- if eq (dig "metadata" "labels" "app.kubernetes.io/instance" "" $policy) $.Release.Name -}}
{{- $cannot = append $cannot (list "the injection that is installed" "injection.enabled" $why) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- with $why := include "tenure.whyNoValidation" . -}}
{{- $asked := dict "validation.enabled" (toString $.Values.validation.enabled) "guard.enabled" $.Values.guard.enabled "sidecar.labelPod" $.Values.sidecar.labelPod -}}
{{- range $key, $value := $asked -}}
{{- if eq (toString $value) "true" }}{{ $cannot = append $cannot (list $key $key $why) }}{{ end -}}
{{- end -}}
{{- end -}}
{{- if $cannot -}}
{{- $text := printf "\n\ntenure: these settings cannot work on Kubernetes %s with these values:\n" .Capabilities.KubeVersion.Version -}}
{{- range $cannot -}}
{{- $text = printf "%s  %s: %s\n    To do without it: --set %s=false\n" $text (index . 0) (index . 2) (index . 1) -}}
{{- end -}}
{{- fail (print $text "`helm template` does not ask the cluster for its version. Pass it, for example: --kube-version 1.37\n") -}}
{{- end -}}
{{- range $key, $kind := dict "podMonitor" "PodMonitor" "prometheusRule" "PrometheusRule" -}}
{{- if and (get $.Values $key).enabled (not ($.Capabilities.APIVersions.Has (printf "monitoring.coreos.com/v1/%s" $kind))) -}}
{{- fail (printf "\n\ntenure: %s.enabled needs the Prometheus Operator, and this cluster does not know its kind %s. Install the operator first, or add:\n  --set %s.enabled=false\nFor `helm template`, say that it is there: --api-versions monitoring.coreos.com/v1/%s\n" $key $kind $key $kind) -}}
{{- end -}}
{{- end -}}
{{- end -}}
