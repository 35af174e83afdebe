# Runs Make targets in a Debian container, for the other workflows.
name: Make
on:
  workflow_call:
    inputs:
      targets: {type: string, required: true}
      image: {type: string, default: "debian:12"}
      runner: {type: string, default: ubuntu-24.04}
permissions:
  contents: read
jobs:
  make:
    runs-on: ${{ inputs.runner }}
    timeout-minutes: 120
    container:
      image: ${{ inputs.image }}
      # Tests create namespaces and firewall rules, and need orphans to be reaped.
      options: --privileged --init
    env:
      TENURE_CACHE: /var/cache/tenure
    steps:
      # The runner's user owns the workspace. Some tests change HOME, so --global would not do.
      - run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates git make zstd
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      # The compatibility suite and the check of the lint exemptions read earlier commits.
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: {fetch-depth: 0}
      - uses: actions/setup-go@d8cbb8045d7f43706b9177cceb36c1f91a6644d5 # v7.1.0
        with: {go-version-file: clients/go/go.mod, cache: false}
      - uses: actions/setup-node@8fccf151e3ba8038c300f83b40c8fd1e94f9c5ce # v7.2.0
        with: {node-version: 26}
      - uses: mamba-org/setup-micromamba@f457c30a868e4760d3a6fcea5f25dc655b8edf39 # v3.2.1
        with: {init-shell: none}
      - run: tools/install_toolchain.sh /usr/local java
      - uses: actions/cache@55cc8345863c7cc4c66a329aec7e433d2d1c52a9 # v6.1.0
        with:
          # Without the results of `make verify`: each run judges for itself.
          path: |
            ${{ env.TENURE_CACHE }}/*
            !${{ env.TENURE_CACHE }}/verify
          key: ${{ inputs.image }}/${{ inputs.targets }}/${{ github.sha }}
          restore-keys: ${{ inputs.image }}/${{ inputs.targets }}/
      - run: make ${{ inputs.targets }}
      - if: failure()
        run: tail -n 500 "$TENURE_CACHE"/verify/*/*.log 2>/dev/null || true
