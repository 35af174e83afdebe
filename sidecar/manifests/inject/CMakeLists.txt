tenure_library(inject
  SOURCES accounts.cc annotate.cc assumptions.cc documents.cc gate.cc hazard_review.cc inject.cc
          kustomize.cc leader.cc marker.cc objects.cc pod.cc probes.cc rbac.cc refusal.cc
          removed_fields.cc replicas.cc services.cc stray_annotations.cc workload.cc
  DEPS tenure::workload
  PRIVATE_DEPS tenure::config)
