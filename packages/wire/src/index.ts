export { BodyBuffers, isBodyBuffer, RECEIVED_BODIES } from './body-buffers.ts';
export { type CallOptions, WireClient, type WireClientOptions } from './client.ts';
export type { WireAnswer, WireConnection, WireRequest } from './connection.ts';
export { Connections } from './connections.ts';
export { addressesOfName, lookUpPeer } from './host-names.ts';
export { identityIn, type PeerIdentity, type PeerRole, type TlsMaterial } from './identity.ts';
export { dropsLargePackets } from './large-packets.ts';
export { WIRE_LIMITS } from './limits.ts';
export { type LocalSocket, localSocketOf } from './local-socket.ts';
export { probePort } from './probe-port.ts';
export { readInPlace } from './read-in-place.ts';
export { withHeader } from './served-request.ts';
export {
  type ShapeOf,
  type WireGate,
  type WireHandler,
  WireServer,
  type WireServerOptions,
} from './server.ts';
export type { Invitation } from './side-socket.ts';
export { checkTlsMaterial } from './tls-material.ts';
export { clientTask, issuerOf, isTrusted, keyText, pemBlocks } from './trust.ts';
export { UnauthenticatedConnections, type UnauthenticatedLimits } from './unauthenticated.ts';
