export {
  allAddressesFor,
  checkOwnAddress,
  checkPortsFree,
  DASHBOARD_PORT_OFFSET,
  DEFAULT_PORT,
  firstAddress,
  isOwnAddress,
  joinAddress,
  listenFailure,
  multiaddrHost,
  PORT_OFFSETS,
  type Ports,
  peerAddressesAt,
  portsFrom,
  splitAddress,
} from './addresses.ts';
export { callerVersion } from './caller-version.ts';
export { RpcClient } from './client.ts';
export {
  AUTHORITY_REQUEST,
  type AuthorityRequest,
  commandOf,
  EXECUTE,
  HEARTBEAT,
  type HeartbeatAnswer,
  type HeartbeatRequest,
  JOIN_REQUEST,
  type JoinAnswer,
  type JoinRequest,
  MAP,
  type MapAnswer,
  type MapRequest,
  REGISTRY_VIEW,
  RENEW,
  type RegistryView,
  type RegistryViewAnswers,
  type RenewAnswer,
  RPC,
  type RpcAnswer,
  type RpcAnswers,
  type TwinAnswer,
} from './messages.ts';
export { PeerChannel } from './peer-channel.ts';
export { Peers } from './peers.ts';
export { type MemberCall, RpcServer } from './server.ts';
