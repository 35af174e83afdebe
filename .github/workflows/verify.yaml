# Each part of `make verify` is a job. A release waits for all of them.
# The parts with real pods need cgroup v1, which hosted runners lack. They run only if the variable
# POD_RUNNER has the label of a runner with it. The job `journey` runs pods on kind in any case.
name: Verify
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
  workflow_call:
permissions:
  contents: read
jobs:
  list:
    runs-on: ubuntu-24.04
    outputs:
      parts: ${{ steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - id: list
        shell: bash
        env:
          POD_RUNNER: ${{ vars.POD_RUNNER }}
        run: |
          parts=$(make verify PARTS=list | cut -d' ' -f1)
          if [ -z "$POD_RUNNER" ]; then
            note="Not run, because POD_RUNNER is not set: $(grep '^pods-' <<<"$parts" | xargs)"
            echo "::warning::$note"
            echo "$note" >>"$GITHUB_STEP_SUMMARY"
            parts=$(grep -v '^pods-' <<<"$parts")
          fi
          echo "parts=[\"${parts//$'\n'/\",\"}\"]" >>"$GITHUB_OUTPUT"
  part:
    needs: list
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.list.outputs.parts) }}
    uses: ./.github/workflows/make.yaml
    with:
      targets: verify PARTS=${{ matrix.part }}
      runner: ${{ startsWith(matrix.part, 'pods-') && vars.POD_RUNNER || 'ubuntu-24.04' }}
  # What the release workflow builds, so that a tag is not the first to try it.
  dist:
    uses: ./.github/workflows/make.yaml
    with:
      image: debian:13
      targets: test-tools release dist lgpl-sources
  # The runner comes with Docker, kind and kubectl.
  journey:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - run: kind create cluster --wait 5m
      - name: The README's docker build and kind load
        run: |
          commands=$(python3 -c 'from tests.harness.front_page import BUILD, LOAD; print(BUILD); print(LOAD)')
          bash -exc "$commands"
      - run: make journey IMAGE="registry.example.com/tenure:$(tools/version.py --print)"
