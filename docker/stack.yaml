# Holdfast on every host of a Swarm, also on those that join it later. docs/tutorials/swarm.md goes through it.
#
# A service of Swarm may not mount. So this one only keeps a container on each host that does: 'holdfast', the
# same as docker/compose.yaml makes. It stays when this service is updated, moved off a host or removed.
version: "3.8"

services:
  keeper:
    image: ${HOLDFAST_IMAGE:-holdfast:latest}
    command: ["install", "--keep", "--token-file", "/run/secrets/holdfast-token"]
    secrets: [holdfast-token]
    volumes: ["/run/docker.sock:/run/docker.sock"]
    networks: [host]
    # Docker asks the container itself how Holdfast is.
    healthcheck: { disable: true }
    deploy:
      mode: global

secrets:
  holdfast-token:
    external: true

networks:
  host:
    external: true
    name: host
