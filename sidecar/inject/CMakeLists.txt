tenure_library(inject
  SOURCES documents.cc hazard_review.cc inject.cc kustomize.cc marker.cc objects.cc pod.cc probes.cc
          rbac.cc removed_fields.cc replicas.cc stray_annotations.cc workload.cc
  DEPS tenure::workload)
