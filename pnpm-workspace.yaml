packages:
  - packages/*
  - test

# `pnpm exec node` is the Node of the lockfile (node-linux-*), whatever the system has.
nodeVersion: 26.15.1
saveExact: true
verifyDepsBeforeRun: false

# One version of what more than one package uses.
catalog:
  "@fastify/swagger": 9.10.0
  "@grpc/grpc-js": 1.14.7
  "@types/node": 26.6.13
  commander: 15.1.0
  fast-check: 5.0.1
  fastest-levenshtein: 1.0.16
  fastify: 5.12.10
  fastify-type-provider-zod: 7.0.0
  koffi: 3.5.1
  level: 10.0.0
  lru-cache: 11.6.12
  msgpackr: 2.1.6
  pino: 10.4.0
  prom-client: 15.1.3
  reflect-metadata: 0.2.2
  vitest: 5.1.2
  yaml: 2.9.1
  zod: 4.7.3

# No dependency runs a script while installing: all of these ship prebuilt binaries or need none.
allowBuilds:
  classic-level: false
  koffi: false
  msgpackr-extract: false
  protobufjs: false
minimumReleaseAgeExclude:
  - "@types/react@19.3.5"
