# Holdfast on every host of a Swarm, also on those that join it later. docs/tutorials/swarm.md goes through it.
#
# A service of Swarm may not mount. So this one only keeps a container on each host that does: 'holdfast', the
# same as docker/compose.yaml makes. It stays when this service is moved off a host or removed.
# When the service gets another image, it upgrades that container, one host after the other.
version: "3.8"

services:
  keeper:
    image: ${HOLDFAST_IMAGE:-holdfast:latest}
    command: ["install", "--keep", "--token-file", "/run/secrets/holdfast-token"]
    environment: [HOLDFAST_MEMORY]
    secrets: [holdfast-token]
    volumes: ["/run/docker.sock:/run/docker.sock"]
    networks: [host]
    # Says only that this host has the image, so that Swarm goes on to the next. Docker asks 'holdfast' itself how it is.
    healthcheck:
      test: ["CMD", "test", "-e", "/dev/shm/holdfast-installed"]
      interval: 5s
      start_period: 15m
    # An upgrade that has begun is finished.
    stop_grace_period: 5m
    deploy:
      mode: global
      # If the new image does not come up on a host, all hosts go back.
      update_config: { parallelism: 1, failure_action: rollback }

secrets:
  holdfast-token:
    external: true

networks:
  host:
    external: true
    name: host
