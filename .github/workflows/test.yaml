# Real pods need control groups of version 1, which hosted runners lack: .ci/run has them.
name: Test
on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
permissions:
  contents: read
jobs:
  make:
    strategy:
      fail-fast: false
      matrix:
        include:
          - {image: "debian:12", targets: test}
          - {image: "debian:13", targets: test image ARCH=amd64}
          - {image: "debian:12", targets: format-check lint left-out}
          - {image: "debian:12", targets: test-tools server-tests}
          - {image: "debian:12", targets: asan-sample}
          - {image: "debian:12", targets: test-tools slow-sample, java: default-jdk-headless maven}
          - {image: "debian:12", targets: test-tools outcomes, java: default-jdk-headless}
          - {image: "debian:12", targets: readme}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: ${{ matrix.image }}
      # Tests create namespaces and firewall rules, and need orphans to be reaped.
      options: --privileged --init
    env:
      TENURE_CACHE: /var/cache/tenure
    steps:
      - run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates git make zstd ${{ matrix.java }}
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      # The compatibility suite and the check of the lint exemptions read earlier commits.
      - uses: actions/checkout@v5
        with: {fetch-depth: 0}
      - uses: actions/setup-go@v6
        with: {go-version-file: tests/apiserver/go/go.mod, cache: false}
      - uses: actions/setup-node@v5
        with: {node-version: 20}
      - uses: mamba-org/setup-micromamba@v2
        with: {init-shell: none}
      - uses: actions/cache@v4
        with:
          path: ${{ env.TENURE_CACHE }}
          key: ${{ matrix.image }}/${{ matrix.targets }}/${{ github.sha }}
          restore-keys: ${{ matrix.image }}/${{ matrix.targets }}/
      - run: make ${{ matrix.targets }}
