tenure_library(inject
  SOURCES annotate.cc documents.cc hazard_review.cc inject.cc kustomize.cc leader.cc marker.cc
          objects.cc pod.cc probes.cc rbac.cc removed_fields.cc replicas.cc services.cc
          stray_annotations.cc workload.cc
  DEPS tenure::workload
  PRIVATE_DEPS tenure::config)
