# `tenure inject` as a post-renderer for Helm 4. It needs `tenure` on PATH.
apiVersion: v1
type: postrenderer/v1
name: tenure
version: 0.7.0
runtime: subprocess
runtimeConfig:
  platformCommand:
  - command: sh
    args: ["${HELM_PLUGIN_DIR}/inject.sh"]
