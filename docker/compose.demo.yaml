# Three peers on one machine, to look around: no volume driver, data in volumes of their own, one mount
# for each peer below /mnt/holdfast-demo.
#
#   npm run setup && docker build -f docker/Dockerfile -t holdfast .
#   docker-compose -f docker/compose.demo.yaml up -d
#   mkdir /mnt/holdfast-demo/peer1/photos; ls /mnt/holdfast-demo/peer2
#   docker-compose -f docker/compose.demo.yaml kill peer3      (peer1 and peer2 go on without it)
#   docker-compose -f docker/compose.demo.yaml down -v

x-peer: &peer
  image: ${HOLDFAST_IMAGE:-holdfast:latest}
  restart: on-failure
  init: true
  cap_add: [SYS_ADMIN]
  devices: ["/dev/fuse:/dev/fuse"]
  security_opt: ["apparmor:unconfined"]
  stop_grace_period: 90s
  tmpfs: ["/run/holdfast/mounts:mode=0755"]
  entrypoint: ["sh", "-ec"]

x-joiner: &joiner # Waits for the token that peer1 leaves, joins once, and runs.
  command:
    - |
      until [ -s /token/node ]; do sleep 0.2; done
      export HOLDFAST_JOIN_TOKEN="$$(cat /token/node)" HOLDFAST_JOIN_PEER=peer1:7400
      exec holdfast run --no-driver --mount-path /mnt/holdfast-demo/$$HOLDFAST_NAME

services:
  peer1:
    <<: *peer
    command:
      - |
        [ -e /var/lib/holdfast/identity/identity.json ] || holdfast init
        if [ ! -s /token/node ]; then # Asked of the running peer, so that a kill at any moment costs nothing.
          (until holdfast token create 2>/dev/null >/token/new && mv /token/new /token/node; do sleep 0.5; done &)
        fi
        exec holdfast run --no-driver --mount-path /mnt/holdfast-demo/peer1
    environment: [HOLDFAST_NAME=peer1, HOLDFAST_ADDRESS=peer1]
    volumes: ["/mnt:/mnt:rshared", "data1:/var/lib/holdfast", "token:/token"]
  peer2:
    <<: [*peer, *joiner]
    environment: [HOLDFAST_NAME=peer2, HOLDFAST_ADDRESS=peer2]
    volumes: ["/mnt:/mnt:rshared", "data2:/var/lib/holdfast", "token:/token:ro"]
  peer3:
    <<: [*peer, *joiner]
    environment: [HOLDFAST_NAME=peer3, HOLDFAST_ADDRESS=peer3]
    volumes: ["/mnt:/mnt:rshared", "data3:/var/lib/holdfast", "token:/token:ro"]

volumes:
  token:
  data1:
  data2:
  data3:
