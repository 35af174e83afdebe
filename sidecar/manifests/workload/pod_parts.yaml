# What injection adds to a pod, and the permissions that the pod then needs. The build embeds
# this file. Null fields are filled in for each pod; they fix the order of the output.
containers:
- name: tenure
  image:
  imagePullPolicy:
  restartPolicy: Always
  args:
  env:
  - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
  - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
  - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
  - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
  - {name: HOST_IP, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}
  ports:
  - {name: tenure-probe, containerPort: 7422}
  # The next container starts when this hook has returned.
  lifecycle:
    postStart: {exec: {command: [/tenure, probe, post-start, --probe-port=7422]}}
  livenessProbe: {httpGet: {path: /livez, port: 7422}, periodSeconds: 10, timeoutSeconds: 5}
  readinessProbe:
    {httpGet: {path: /readyz, port: 7422}, periodSeconds: 2, timeoutSeconds: 1, failureThreshold: 2}
  volumeMounts:
  - {name: tenure-status, mountPath: /run/tenure}
  - {name: tenure-control, mountPath: /run/tenure-control}
  - {name: tenure-token, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
- name: tenure-install
  image:
  imagePullPolicy:
  args: [install, /tenure-bin]
  volumeMounts:
  - {name: tenure-bin, mountPath: /tenure-bin}
securityContext:
  runAsNonRoot: true
  runAsUser:
  runAsGroup: 65532
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
  seccompProfile: {type: RuntimeDefault}
volumes:
- {name: tenure-status, emptyDir: {}}
- {name: tenure-control, emptyDir: {}}
- {name: tenure-bin, emptyDir: {}}
- {name: tenure-probe, emptyDir: {}}
- name: tenure-token
  projected:
    sources:
    - serviceAccountToken: {path: token, expirationSeconds: 3600}
    - configMap: {name: kube-root-ca.crt, items: [{key: ca.crt, path: ca.crt}]}
    - downwardAPI: {items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]}
mounts:
- {name: tenure-status, mountPath: /run/tenure, readOnly: true}
- {name: tenure-bin, mountPath: /tenure, readOnly: true}
- {name: tenure-control, mountPath: /run/tenure-control, readOnly: true}
- {name: tenure-probe, mountPath: /run/tenure-probe}
- {name: tenure-token, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
variables:
- {name: TENURE_SOCKET, value: /run/tenure/tenure.sock}
- {name: TENURE_SIGNAL_SCOPE, value: command}
- {name: TENURE_POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
# For the sidecar of a pod that ends, if no container has the program to wait with. It gets JOB_NAME
# too, by which it knows the other pods of its Job.
- {name: TENURE_AWAIT_DECISION, value: "true"}
# For a guarded container that keeps running, and has neither a trial nor a readiness probe.
- {name: TENURE_REQUIRE_EXECUTABLE, value: "true"}
# For the sidecar of a pod with trials.
- name: POD_TEMPLATE_HASH
  valueFrom: {fieldRef: {fieldPath: "metadata.labels['pod-template-hash']"}}
- name: CONTROLLER_REVISION_HASH
  valueFrom: {fieldRef: {fieldPath: "metadata.labels['controller-revision-hash']"}}
- name: JOB_NAME
  valueFrom: {fieldRef: {fieldPath: "metadata.labels['batch.kubernetes.io/job-name']"}}
- name: JOB_UID
  valueFrom: {fieldRef: {fieldPath: "metadata.labels['batch.kubernetes.io/controller-uid']"}}
# For the containers with TENURE_REQUIRE_EXECUTABLE. Without any probe, the kubelet can report one
# that has already exited as ready, and the rollout goes on.
runningProbe:
  {exec: {command: [/tenure/tenure, version]}, periodSeconds: 1, timeoutSeconds: 5, failureThreshold: 60}
# For the sidecar with TENURE_AWAIT_DECISION, which gets SIGTERM only after the other containers have
# ended. The kubelet runs this hook at once, so that no other Job skips its work for a deleted pod.
stopHook: {exec: {command: [/tenure, probe, pre-stop]}}
# Pod annotations with a list, to which these items are added. Without this one, the cluster
# autoscaler may keep a node because of the volumes above.
annotations:
  cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes:
    [tenure-status, tenure-control, tenure-bin, tenure-probe]
permissions:
  # For each lease, limited to its name. That also limits `create`, which is a PUT.
  lease: {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, create, update, watch]}
  # Optional reports: the Tenure resource with the lease's name, and Events.
  tenure: {apiGroups: [tenure.dev], resources: [tenures, tenures/status], verbs: [get, create, patch]}
  events: {apiGroups: [events.k8s.io], resources: [events], verbs: [create, patch]}
  # The names of a group's Leases are not known, and RBAC has no prefixes.
  group:
    {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, list, watch, create, update, delete]}
  label: {apiGroups: [""], resources: [pods], verbs: [patch]}
  # There is no such resource. It marks the accounts that the policy tenure-label-pod restricts.
  labelMark: {apiGroups: [tenure.dev], resources: [ownpod], verbs: [label]}
