# Holdfast on one host of a cluster: the same file on every host.
#
#   npm run setup && docker build -f docker/Dockerfile -t holdfast .      (image on every host)
#   docker-compose -f docker/compose.yaml up -d                           (every host)
#   holdfast init                                                         (first host, once: begins the cluster)
#   holdfast join ...                                                     (each other host: as init printed it, within 24 hours)
#
# Then, on any host: docker volume create -d holdfast data
# To stop it for a while, name the service ('stop holdfast'): the other one then tells Docker why there are no volumes.

services:
  holdfast:
    image: ${HOLDFAST_IMAGE:-holdfast:latest}
    # The holdfast command of the host looks for it by this name.
    container_name: holdfast
    # After a crash, Docker stops the containers that are left, and counts them as stopped by hand.
    restart: always
    # Peers reach each other by the host's own addresses, and the peer takes the host's name.
    network_mode: host
    # The mount looks at the programs that use it: whether they are being killed, have woken up from an answer,
    # or rename a file. The last needs SYS_PTRACE.
    pid: host
    # An engine with 'userns-remap' refuses those two otherwise, and only the host's root may mount.
    userns_mode: host
    init: true
    # Mounting needs these three. With LINUX_IMMUTABLE nobody can write
    # into /mnt/cluster while it is not mounted. With SYS_RESOURCE, Holdfast keeps the OOM killer off and grows block volumes
    # in use. Remove that one if the engine says "unable to apply caps" or "invalid CapAdd".
    # With DAC_READ_SEARCH, a program that watches files does not slow down the hosts that write them.
    cap_add: [SYS_ADMIN, LINUX_IMMUTABLE, SYS_PTRACE, DAC_READ_SEARCH, SYS_RESOURCE]
    devices: ["/dev/fuse:/dev/fuse"]
    # Block volumes need /dev/loop-control and loop devices, which appear after the container has started.
    device_cgroup_rules: ["c 10:237 rwm", "b 7:* rwm"]
    security_opt: ["apparmor:unconfined"]
    # All containers wait for this one. On a busy host it counts like about ten of them (25 with cgroup v1).
    cpu_shares: 25600
    stop_grace_period: 90s
    # Variables without a value are handed on when they are set, and not at all otherwise.
    environment:
      - HOLDFAST_JOIN_TOKEN
      - HOLDFAST_JOIN_PEER
      - HOLDFAST_KEY_FILE
      - HOLDFAST_KEY_COMMAND
      - HOLDFAST_NAME
      - HOLDFAST_ADDRESS
      - HOLDFAST_PORT
      - HOLDFAST_SEEDS
      - HOLDFAST_ZONE
      - HOLDFAST_LOG_LEVEL
      - HOLDFAST_USERS
      - HOLDFAST_MEMORY
      - HOLDFAST_OPERATION_WAIT_MS
      - HOLDFAST_MOUNT_METRICS
      - HOLDFAST_UI_BIND
      - HOLDFAST_UI_HTTP
      - HOLDFAST_UI_CERT
      - HOLDFAST_UI_KEY
      - HOLDFAST_BACKUP_PROXY
      # Not the bare names: unset, they would take away Docker's own 'noProxy', and leave its proxy.
      # This spelling comes first where it is not empty.
      - no_proxy=${NO_PROXY:-}
    volumes:
      # The parent of the mount, not the mount: a mount whose container was killed stays behind dead,
      # and a dead folder cannot be bound again. rshared: the mount shows on the host.
      - /mnt:/mnt:rshared
      # Where containers get their volumes from: what they hold gives no rights at /mnt/cluster.
      - /run/holdfast/volumes:/run/holdfast/volumes:rshared
      # The mount notes its open files and unsent changes here. At an upgrade, the next container goes on with them.
      - /run/holdfast/mounts:/run/holdfast/mounts
      - ${HOLDFAST_DATA:-/var/lib/holdfast}:/var/lib/holdfast
      # The configuration, if there is one, and the note by which the host knows that it is a member when
      # its data is lost. It must lie on another disk than the data.
      - /etc/holdfast:/etc/holdfast
      # Where the engine finds the volume driver, and where the driver finds the engine.
      - /run/docker/plugins:/run/docker/plugins
      - /run/docker.sock:/run/docker.sock
      # What the driver leaves here keeps the engine from waiting for it at boot.
      - /etc/docker/plugins:/etc/docker/plugins
      # Local volumes, which 'import' takes over. Nothing there is changed.
      - /var/lib/docker/volumes:/var/lib/docker/volumes:ro
      # Gets the holdfast command, which runs it in this container.
      - /usr/local/bin:/host/bin

  # Answers Docker while the other container is stopped or paused: Docker would wait for it at each question about any volume.
  socket:
    image: ${HOLDFAST_IMAGE:-holdfast:latest}
    container_name: holdfast-socket
    command: ["docker-socket"]
    restart: always
    network_mode: none
    userns_mode: host
    healthcheck: { disable: true }
    volumes:
      - /run/docker/plugins:/run/docker/plugins
      - ${HOLDFAST_DATA:-/var/lib/holdfast}:/var/lib/holdfast:ro
