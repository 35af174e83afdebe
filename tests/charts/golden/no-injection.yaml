apiVersion: v1
kind: Pod
metadata:
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
  name: tenure-test
  namespace: tenure-system
spec:
  automountServiceAccountToken: false
  containers:
  - command:
    - /tenure
    - wait
    - --for=held
    - --timeout=60s
    env:
    - name: TENURE_SOCKET
      value: /run/tenure/tenure.sock
    image: registry.example.com/tenure:X.Y.Z
    imagePullPolicy: IfNotPresent
    name: test
    resources:
      limits:
        memory: 32Mi
      requests:
        cpu: 10m
        memory: 16Mi
    securityContext:
      allowPrivilegeEscalation: false
      capabilities:
        drop:
        - ALL
      readOnlyRootFilesystem: true
      runAsGroup: 65532
      runAsNonRoot: true
      runAsUser: 65532
      seccompProfile:
        type: RuntimeDefault
    volumeMounts:
    - mountPath: /run/tenure
      name: tenure-status
      readOnly: true
  initContainers:
  - args:
    - run
    - --lease
    - tenure-test
    env:
    - name: POD_NAME
      valueFrom:
        fieldRef:
          fieldPath: metadata.name
    - name: POD_UID
      valueFrom:
        fieldRef:
          fieldPath: metadata.uid
    - name: POD_NAMESPACE
      valueFrom:
        fieldRef:
          fieldPath: metadata.namespace
    - name: POD_IP
      valueFrom:
        fieldRef:
          fieldPath: status.podIP
    - name: HOST_IP
      valueFrom:
        fieldRef:
          fieldPath: status.hostIP
    - name: TENURE_CONTROL_SOCKET
      value: none
    - name: TENURE_DRAIN_TIMEOUT
      value: 20s
    - name: TENURE_READER_GRACE
      value: 250ms
    - name: TENURE_STATUS_TCP
      value: 'false'
    - name: TENURE_AWAIT_DECISION
      value: 'true'
    - name: JOB_NAME
      valueFrom:
        fieldRef:
          fieldPath: metadata.labels['batch.kubernetes.io/job-name']
    image: registry.example.com/tenure:X.Y.Z
    imagePullPolicy: IfNotPresent
    lifecycle:
      postStart:
        exec:
          command:
          - /tenure
          - probe
          - post-start
          - --probe-port=7422
      preStop:
        exec:
          command:
          - /tenure
          - probe
          - pre-stop
    livenessProbe:
      httpGet:
        path: /livez
        port: 7422
      periodSeconds: 10
      timeoutSeconds: 5
    name: tenure
    ports:
    - containerPort: 7422
      name: tenure-probe
    readinessProbe:
      failureThreshold: 2
      httpGet:
        path: /readyz
        port: 7422
      periodSeconds: 2
      timeoutSeconds: 1
    resources:
      limits:
        memory: 32Mi
      requests:
        cpu: 10m
        memory: 16Mi
    restartPolicy: Always
    securityContext:
      allowPrivilegeEscalation: false
      capabilities:
        drop:
        - ALL
      readOnlyRootFilesystem: true
      runAsGroup: 65532
      runAsNonRoot: true
      runAsUser: 65532
      seccompProfile:
        type: RuntimeDefault
    volumeMounts:
    - mountPath: /run/tenure
      name: tenure-status
    - mountPath: /var/run/secrets/kubernetes.io/serviceaccount
      name: tenure-token
      readOnly: true
  restartPolicy: Never
  serviceAccountName: tenure-test
  volumes:
  - emptyDir: {}
    name: tenure-status
  - name: tenure-token
    projected:
      sources:
      - serviceAccountToken:
          expirationSeconds: 3600
          path: token
      - configMap:
          items:
          - key: ca.crt
            path: ca.crt
          name: kube-root-ca.crt
      - downwardAPI:
          items:
          - fieldRef:
              fieldPath: metadata.namespace
            path: namespace
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Delete=false
    helm.sh/resource-policy: Keep
  labels:
    app.kubernetes.io/component: permissions-only
    app.kubernetes.io/part-of: tenure
  name: tenure-billing
  namespace: shop
rules:
- apiGroups:
  - coordination.k8s.io
  resourceNames:
  - billing
  resources:
  - leases
  verbs:
  - get
  - create
  - update
  - watch
- apiGroups:
  - tenure.dev
  resourceNames:
  - billing
  resources:
  - tenures
  - tenures/status
  verbs:
  - get
  - create
  - patch
- apiGroups:
  - events.k8s.io
  resources:
  - events
  verbs:
  - create
  - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-weight: '-1'
  name: tenure-test
  namespace: tenure-system
rules:
- apiGroups:
  - coordination.k8s.io
  resourceNames:
  - tenure-test
  resources:
  - leases
  verbs:
  - get
  - create
  - update
  - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Delete=false
    helm.sh/resource-policy: Keep
  labels:
    app.kubernetes.io/component: permissions-only
    app.kubernetes.io/part-of: tenure
  name: tenure-billing:default
  namespace: shop
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: tenure-billing
subjects:
- kind: ServiceAccount
  name: default
  namespace: shop
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-weight: '-1'
  name: tenure-test
  namespace: tenure-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: tenure-test
subjects:
- kind: ServiceAccount
  name: tenure-test
  namespace: tenure-system
---
apiVersion: v1
kind: ServiceAccount
metadata:
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-weight: '-1'
  name: tenure-test
  namespace: tenure-system
