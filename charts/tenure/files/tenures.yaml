# What `kubectl get tenures` shows: one object a Lease, named as the Lease.
# Sidecars write its status when a lease changes hands, and never need it to
# hold one. See docs/reference/crd.md.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: tenures.tenure.dev
  labels:
    app.kubernetes.io/name: tenure
    app.kubernetes.io/part-of: tenure
spec:
  group: tenure.dev
  scope: Namespaced
  names:
    kind: Tenure
    listKind: TenureList
    plural: tenures
    singular: tenure
    shortNames: [ten]
  versions:
  - name: v1alpha1
    served: true
    storage: true
    subresources:
      status: {}
    additionalPrinterColumns:
    - name: Holder
      type: string
      description: Pod that took the lease, until it reports the end or another takes it.
      jsonPath: .status.holder
    - name: Generation
      type: integer
      description: Fencing token of the last term.
      jsonPath: .status.generation
    - name: State
      type: string
      description: What was reported last - Acquired, Uncertain, Lost or Released.
      jsonPath: .status.state
    - name: Since
      type: date
      description: How long ago that was.
      jsonPath: .status.since
    - name: Last Seen
      type: date
      description: How long ago the holder said that it is alive. It does so every 5 minutes.
      jsonPath: .status.lastSeen
    - name: Waiting
      type: string
      description: Pod whose application was the first to ask while another pod held the lease.
      jsonPath: .status.waiting
    - name: Reason
      type: string
      priority: 1
      description: Why the state is as it is.
      jsonPath: .status.conditions[?(@.type=="Acquired")].message
    schema:
      openAPIV3Schema:
        type: object
        description: >-
          Tenure says who took the Lease of the same name, and since when. It is
          written for people when the lease changes hands. The Lease itself decides
          who holds, and applications ask their sidecar.
        # At the root, because a rule lower down is not run where its field is
        # removed: status.generation could then be set to null and begin anew.
        x-kubernetes-validations:
        - rule: >-
            !has(oldSelf.status) || !has(oldSelf.status.generation) ||
            (has(self.status) && has(self.status.generation) &&
            self.status.generation >= oldSelf.status.generation)
          message: status.generation may not fall or be removed
        - rule: >-
            !has(oldSelf.status) || !has(oldSelf.status.generation) ||
            !has(self.status) || !has(self.status.generation) ||
            !has(oldSelf.status.state) || !has(self.status.state) ||
            self.status.generation > oldSelf.status.generation ||
            !(oldSelf.status.state in ['Lost', 'Released']) ||
            self.status.state in ['Lost', 'Released']
          message: this generation has ended and cannot be held again
        - rule: >-
            !has(oldSelf.spec) || !has(oldSelf.spec.minGeneration) ||
            (has(self.spec) && has(self.spec.minGeneration) &&
            self.spec.minGeneration >= oldSelf.spec.minGeneration)
          message: spec.minGeneration may not fall or be removed
        properties:
          apiVersion:
            type: string
            description: Version of this schema, tenure.dev/v1alpha1.
          kind:
            type: string
            description: Tenure.
          metadata:
            type: object
          spec:
            type: object
            description: What all pods that share this lease keep to.
            x-kubernetes-validations:
            - rule: "!has(self.preset) || !has(self.rideOut)"
              message: preset and rideOut both set the times; remove one of the two
            properties:
              preset:
                type: string
                enum: [fast, default, patient]
                description: >-
                  Lease duration, renew deadline and renew interval together, as with
                  --preset. New pods get it from the chart's injection; make running
                  ones anew.
              rideOut:
                type: string
                maxLength: 32
                pattern: ^([0-9.]+(ms|s|m|h|d))+$
                description: >-
                  Keep the lease while the API server is away for up to this long, such
                  as 2m. Given to pods as preset is, and used in its place.
              readinessPolicy:
                type: string
                enum: [certain, connected, holder]
                description: >-
                  When a pod is ready, as with --readiness-policy. Given to pods as
                  preset is.
              minGeneration:
                type: integer
                format: int64
                minimum: 0
                maximum: 9007199254740990
                description: >-
                  Every generation is above this number. Set it when a cluster or its
                  datastore was moved or restored, to the highest generation that the
                  application's store has accepted. A sidecar reads it when it starts
                  and when it takes the lease. It can be raised, never lowered.
          status:
            type: object
            description: What sidecars reported last. They write it; people read it.
            x-kubernetes-validations:
            - rule: >-
                has(self.generation) ? has(self.state) && has(self.since) :
                !(has(self.state) || has(self.since) || has(self.holder) || has(self.identity) ||
                has(self.lastSeen) || has(self.waiting) || has(self.conditions))
              message: a status needs generation, state and since
            properties:
              holder:
                type: string
                maxLength: 253
                description: >-
                  Name of the pod that took the lease. Absent once its end was
                  reported. If the pod died and no other pod took the lease, the name
                  stays, and lastSeen grows old.
              identity:
                type: string
                maxLength: 1024
                description: >-
                  Who wrote this status, as in the holderIdentity of the Lease: pod
                  name, pod UID and a random part for each process.
              generation:
                type: integer
                format: int64
                minimum: 1
                maximum: 9007199254740991
                description: >-
                  Fencing token of the last term. The API server refuses to lower or
                  remove it, so the late report of a pod that was replaced changes
                  nothing.
              state:
                type: string
                enum: [Acquired, Uncertain, Lost, Released]
                description: >-
                  What was reported last. Acquired - the holder took the lease.
                  Uncertain - it took it, and could not renew it in time. Lost - its
                  term ended without a release. Released - it gave the lease back.
              since:
                type: string
                format: date-time
                description: When that happened, by the clock of the pod that reported it.
              lastSeen:
                type: string
                format: date-time
                description: >-
                  The last renewal that the holder told of. It tells every 5 minutes.
                  If this is older than 6 minutes, the holder died or cannot reach the
                  API server. Absent without a holder.
              waiting:
                type: string
                maxLength: 253
                description: >-
                  Name of the pod whose application was the first to ask while another
                  pod held the lease. Others that wait are not named, and the name
                  stays until the lease changes hands. Absent if none asked.
              # Without these two, the API server would prune what stored resources have.
              runs:
                type: array
                x-kubernetes-list-type: atomic
                description: The times of runs, as 0.5.0 last stored them. Nothing updates them.
                items: {type: object, description: One key., x-kubernetes-preserve-unknown-fields: true}
              jobs:
                type: array
                x-kubernetes-list-type: atomic
                description: The times of jobs, as 0.5.0 last stored them. Nothing updates them.
                items: {type: object, description: One job., x-kubernetes-preserve-unknown-fields: true}
              conditions:
                type: array
                maxItems: 8
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [type]
                description: >-
                  Acquired is True from the moment a pod took the lease until its end
                  was reported, Unknown while the holder is uncertain, else False.
                items:
                  type: object
                  description: One thing that was reported, in the form that Kubernetes tools know.
                  required: [type, status, lastTransitionTime, reason, message]
                  properties:
                    type:
                      type: string
                      maxLength: 316
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                      description: Name of the condition, Acquired.
                    status:
                      type: string
                      enum: ["True", "False", "Unknown"]
                      description: Whether it applies.
                    observedGeneration:
                      type: integer
                      format: int64
                      minimum: 0
                      description: >-
                        The metadata.generation that this was written for. It has
                        nothing to do with the generation of the lease.
                    lastTransitionTime:
                      type: string
                      format: date-time
                      description: When the status of the condition last changed.
                    reason:
                      type: string
                      minLength: 1
                      maxLength: 1024
                      pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                      description: One word for programs, such as LeaseReleased.
                    message:
                      type: string
                      maxLength: 32768
                      description: One sentence for people.
