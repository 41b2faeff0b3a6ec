# One image for everything a host runs: peer, mount, volume driver, and the holdfast command.
#   npm run setup && docker build -f docker/Dockerfile -t holdfast .
# Any base with a shell, glibc and libstdc++ will do, also one made without a registry. A base that
# has Node.js 26 or newer keeps its own; otherwise that of the workspace is copied. Without e2fsprogs
# and apt, block volumes use the host's e2fsprogs.
ARG BASE_IMAGE=debian:13-slim

FROM ${BASE_IMAGE} AS workspace
COPY . /workspace/
WORKDIR /workspace
RUN if [ ! -e node_modules/.bin/node ]; then echo "run 'npm run setup' before docker build" >&2; exit 1; fi
# The commit is read from .git. A linked worktree has none of its own: --build-arg HOLDFAST_COMMIT=$(git rev-parse HEAD)
ARG HOLDFAST_COMMIT
RUN if [ -n "$HOLDFAST_COMMIT" ]; then echo "$HOLDFAST_COMMIT" >COMMIT; fi
RUN bin/holdfast-node docker/copy-product.ts /opt/holdfast

FROM ${BASE_IMAGE}
# From 13 on, Debian's images lack e2fsprogs, and some hosts of Kubernetes have none to lend.
RUN if [ -x /usr/bin/apt-get ] && [ ! -x /sbin/mkfs.ext4 ]; then \
  apt-get update && apt-get install -y --no-install-recommends e2fsprogs && rm -rf /var/lib/apt/lists/*; fi
COPY --from=workspace /opt/holdfast /opt/holdfast
# The version is asked for so that a base without the needed libraries fails here and not at night.
RUN mkdir -p /usr/local/bin /mnt /var/lib /run && ln -s /opt/holdfast/bin/holdfast /usr/local/bin/holdfast && holdfast --version
# With Docker's 'userns-remap' the image's files are not root's. A set-user-ID mount would run as their owner, and fail.
# Not 'command -v': the shell of a static busybox answers with no path.
RUN for file in /bin/mount /bin/umount /usr/bin/mount /usr/bin/umount; do if [ -u $file ]; then chmod u-s $file; fi; done
# By this file commands know that most paths are not the host's, and refuse to write results there.
RUN touch /.holdfast-image
# Among the host's processes, Docker's init is not number 1: this has it bury ended processes all the same.
ENV TINI_SUBREAPER=1
# gRPC, chunks and sessions, admin, discovery, the dashboard; 7404 is for local probes only.
EXPOSE 7400 7401 7402 7403 7405
HEALTHCHECK --interval=15s --timeout=10s --start-period=60s --retries=3 \
  CMD ["/opt/holdfast/bin/holdfast-node", "/opt/holdfast/lib/healthcheck.js"]
ENTRYPOINT ["/opt/holdfast/docker/entrypoint"]
CMD ["run", "--wait"]
