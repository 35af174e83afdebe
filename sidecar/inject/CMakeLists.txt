tenure_library(inject
  SOURCES advice.cc documents.cc inject.cc kustomize.cc marker.cc objects.cc pod.cc probes.cc
          rbac.cc removed_fields.cc replicas.cc stray_annotations.cc workload.cc
  DEPS tenure::workload)
