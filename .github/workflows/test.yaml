# Real pods need control groups of version 1, which hosted runners lack: .ci/run has them,
# and verify.yaml runs pods on kind.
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
          - {image: "debian:12", targets: test core-tests}
          - {image: "debian:13", targets: test install}
          - {image: "debian:12", targets: format-check lint}
          - {image: "debian:12", targets: fuzz-build}
          - {image: "debian:12", targets: test-tools server-tests}
          - {image: "debian:12", targets: test-tools program-tests client-tests}
          - {image: "debian:12", targets: test-tools outcomes release}
    uses: ./.github/workflows/make.yaml
    with:
      image: ${{ matrix.image }}
      targets: ${{ matrix.targets }}
