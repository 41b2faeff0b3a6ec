export { ConsensusDriver } from './driver.ts';
export { EarlierIntents, shardLogs } from './earlier-intents.ts';
export { forceVoters } from './force-voters.ts';
export { ConsensusMetrics } from './metrics.ts';
export { openLog } from './second-log.ts';
export type {
  AppliedEntry,
  LeaderChange,
  ShardCallOptions,
  ShardHost,
  StateMachine,
} from './shard-host.ts';
export { readStoppedLog, type StoppedLog } from './stopped-log.ts';
export { GrpcRaftTransport, type RaftAdmission } from './transport.ts';
export { Wal } from './wal.ts';
