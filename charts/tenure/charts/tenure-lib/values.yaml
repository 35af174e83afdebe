image:
  # image.repository -- Required. The repository that you pushed the image to, such as
  # `registry.example.com/tenure`.
  repository: ""
  # image.tag -- The image tag. Quote a numeric tag, or use `--set-string`.
  tag: "0.7.0"
  # image.digest -- A `sha256:...` digest, which overrides the tag.
  digest: ""
  # image.pullPolicy -- Always, IfNotPresent or Never.
  pullPolicy: IfNotPresent

# imagePullSecrets -- Pull secrets for a private registry, such as `[{name:
# registry-login}]`. They must exist in each pod's namespace.
imagePullSecrets: []

# resources -- The sidecar's resources. There is no CPU limit, because a throttled sidecar
# renews late.
resources:
  requests: {cpu: 10m, memory: 16Mi}
  limits: {memory: 32Mi}

# user -- The user id of Tenure's containers. `auto` sets neither user nor group, for
# platforms that assign them, such as OpenShift.
user: 65532

# probes -- `wrap` makes the probes of an `exec` container pass while its command waits.
# `keep` leaves them unchanged.
probes: wrap

# settings -- Sidecar settings for all pods, such as `{rideOut: 2m}` or `{preset: fast}`.
# The `values.schema.json` of `tenure-lib` lists the keys. Pass other settings as flags.
settings: {}

# extraArgs -- Additional sidecar flags, such as `[--events=false]`. Flags override
# `settings`.
extraArgs: []

readinessProbe:
  # readinessProbe.enabled -- Mark a pod not ready while its sidecar is uncertain or
  # unable to acquire the lease. Standbys are ready.
  enabled: true

# labelPod -- Label pods `tenure.dev/role: holder` or `standby`, as a routing hint for
# Services. This grants `patch` on pods, which the `tenure` chart limits to that label.
labelPod: false
