tenure_library(access
  SOURCES certificate_name.cc credential_text.cc exec_credential.cc
          in_cluster_access.cc kubeconfig.cc kubeconfig_access.cc
          kubeconfig_cluster.cc kubeconfig_user.cc request_policy.cc
          refreshing_access.cc server_url.cc status_message.cc tls_context.cc yaml_values.cc
  DEPS tenure::base tenure::os
  PRIVATE_DEPS OpenSSL::SSL tenure::http tenure::yaml)
