# Builds the images of both programs: `docker build --target group0-node .` and
# `docker build --target group0-operator .`
#
# Each image contains one program and its libraries. It runs as user 65532. The root file system may
# be read-only; a node writes only to /var/lib/group0. `make images` builds the same images without
# Docker.
FROM rust:1.100-slim-bookworm AS build
WORKDIR /source
COPY . .
# For --version: --build-arg GROUP0_COMMIT=$(git rev-parse --short=8 HEAD)
ARG GROUP0_COMMIT
RUN cargo build --profile dist --locked --workspace --bins \
 && for program in group0-node group0-operator; do images/root target/dist/$program /images/$program; done

FROM scratch AS group0-operator
COPY --from=build /images/group0-operator/ /
USER 65532:65532
ENTRYPOINT ["/usr/bin/group0-operator"]

FROM scratch AS group0-node
COPY --from=build /images/group0-node/ /
COPY --from=build --chown=65532:65532 /images/group0-node/var/lib/group0 /var/lib/group0
USER 65532:65532
ENTRYPOINT ["/usr/bin/group0-node"]
