# Builds from this tree, for the architecture of the machine that runs Docker:
#   docker build -t registry.example.com/tenure:0.7.0 .   the sidecar's image
#   docker build --target tutorial -t tenure-tutorial .   a shell for docs/getting-started.md
# BASE can be any image of Debian 12 or 13.
ARG BASE=docker.io/library/debian:13
ARG MICROMAMBA=docker.io/mambaorg/micromamba:2

FROM ${MICROMAMBA} AS micromamba

FROM ${BASE} AS libraries
WORKDIR /src
COPY --from=micromamba /bin/micromamba /usr/local/bin/
COPY tools/install_packages.sh tools/install_toolchain.sh tools/
RUN tools/install_packages.sh build release && tools/install_toolchain.sh /usr/local
COPY cmake/build_static_dependencies.sh cmake/
COPY cmake/patches cmake/patches
RUN cmake/build_static_dependencies.sh

FROM libraries AS build
COPY . .
RUN make install PREFIX=/opt/tenure

FROM ${BASE} AS tutorial
RUN apt-get update && apt-get install -y --no-install-recommends curl procps \
  && rm -rf /var/lib/apt/lists/*
COPY --from=build /opt/tenure /usr/local
WORKDIR /root
CMD ["bash"]

# The last stage is the default. tools/oci_image.py writes the same files.
FROM scratch
COPY --from=build /opt/tenure/bin/tenure /tenure
COPY --from=build /src/LICENSE /opt/tenure/share/doc/tenure/third-party-licences.txt /licenses/
USER 65532:65532
ENTRYPOINT ["/tenure"]
