# Builds the same image as `./dev image`, on any machine with Docker or Podman, for that machine's architecture.
ARG BASE=debian:12

# This stage is also the devcontainer, and `./dev test` runs in it on a system without apt.
FROM $BASE AS tools
COPY packaging/prerequisites.sh /tmp/
RUN bash /tmp/prerequisites.sh @build ca-certificates git && git config --system safe.directory '*'
WORKDIR /src

FROM tools AS build
COPY . .
# Git needs an objects folder to name the commit, and .dockerignore leaves the history out.
RUN --mount=type=cache,target=/root/.cache/ccache \
    if [ -d .git ]; then mkdir -p .git/objects; fi && ./dev image --root /image && rm -r build

FROM scratch
COPY --from=build /image/ /
LABEL org.opencontainers.image.title=Moldau
USER 10001:10001
WORKDIR /
ENV PATH=/usr/bin SSL_CERT_FILE=/etc/ssl/certs/ca-certificates.crt
EXPOSE 8081 9092 9094 9644
STOPSIGNAL SIGTERM
CMD ["moldau"]
