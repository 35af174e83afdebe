tenure_library(inject
  SOURCES advice.cc annotations.cc documents.cc inject.cc kustomize.cc objects.cc pod.cc
          pod_fields.cc pod_parts.cc probes.cc rbac.cc request.cc workload.cc
  DEPS tenure::config tenure::yaml)
