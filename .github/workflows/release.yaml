# A tag publishes a GitHub release, and the image and the charts to the owner's GitHub registry.
name: Release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  test:
    uses: ./.github/workflows/test.yaml
  verify:
    uses: ./.github/workflows/verify.yaml
  publish:
    needs: [test, verify]
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: debian:13 # as in the Dockerfile; upstream no longer supports the OpenSSL of Debian 12
      options: --privileged --init
    permissions:
      contents: write
      packages: write
      id-token: write
      attestations: write
    steps:
      # The programs link libc and OpenSSL statically, so upgrade those first.
      - run: |
          apt-get update && apt-get upgrade -y
          apt-get install -y --no-install-recommends ca-certificates git make
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: actions/setup-go@d8cbb8045d7f43706b9177cceb36c1f91a6644d5 # v7.1.0
        with: {go-version-file: clients/go/go.mod, cache: false}
      - uses: mamba-org/setup-micromamba@f457c30a868e4760d3a6fcea5f25dc655b8edf39 # v3.2.1
        with: {init-shell: none}
      - run: tools/install_toolchain.sh /usr/local java
      - run: make test-tools release dist lgpl-sources
      # GitHub offers attestations to private repositories only with Enterprise Cloud.
      - if: ${{ !github.event.repository.private }}
        uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        with: {subject-checksums: build/dist/SHA256SUMS}
      - id: publish
        shell: bash
        env:
          GH_TOKEN: ${{ github.token }}
          HOST: ghcr.io
        run: |
          login=(login "$HOST" --username "$GITHUB_ACTOR" --password-stdin)
          skopeo "${login[@]}" <<<"$GH_TOKEN"
          "$(tools/find_tool.sh helm4)" registry "${login[@]}" <<<"$GH_TOKEN"
          registry=$HOST/${GITHUB_REPOSITORY_OWNER,,} # an image's name has no capitals
          make publish TAG="$GITHUB_REF_NAME" REGISTRY="$registry"
          echo "image=$registry/tenure" >>"$GITHUB_OUTPUT"
          echo "digest=$(cat build/pushed-digest)" >>"$GITHUB_OUTPUT"
      - if: ${{ !github.event.repository.private }}
        uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        with:
          subject-name: ${{ steps.publish.outputs.image }}
          subject-digest: ${{ steps.publish.outputs.digest }}
