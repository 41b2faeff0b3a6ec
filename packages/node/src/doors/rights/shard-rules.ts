/** What a restricted client may ask of a volume shard. */
import { closed } from '@holdfast/api/rights/right';
import type { ShardHost } from '@holdfast/consensus';
import {
  checkCommand,
  checkView,
  nameOfVolume,
  ownRecords,
  type StateReader,
} from '@holdfast/metadata';
import {
  type Command,
  HoldfastError,
  type KnownRecords,
  type Operation,
  type OperationName,
  type ShardId,
  type View,
  type ViewAnswers,
  type VolumeNumber,
  type VolumeRight,
  type VolumeRights,
} from '@holdfast/protocol';
import type { PeerIdentity, WireAnswer } from '@holdfast/wire';
import { checkNamedChunks, type TicketSigner } from './chunk-rules.ts';
import type { RestrictedCall, WireRule } from './rule.ts';
import { SessionShares } from './session-shares.ts';

/** The right that each operation needs. 'session': it concerns no volume, only the caller's own session. */
const OPERATION_NEEDS: Readonly<Record<OperationName, VolumeRight | 'session' | 'never'>> = {
  'open-session': 'session',
  'close-session': 'session',
  'keep-intents': 'session',
  // These two need 'write' in their mode 'write'.
  'acquire-delegation': 'read',
  'set-lock': 'read',
  'downgrade-delegation': 'read',
  'return-delegation': 'read',
  'acknowledge-rollback': 'read',
  'leave-volume': 'read',
  'release-locks': 'read',
  'release-orphans': 'read',
  'use-alone': 'write',
  batch: 'write',
  create: 'write',
  link: 'write',
  unlink: 'write',
  rmdir: 'write',
  rename: 'write',
  'set-attributes': 'write',
  'set-xattr': 'write',
  'remove-xattr': 'write',
  'write-extents': 'write',
  fallocate: 'write',
  'note-accesses': 'write',
  // Clients ask the registry, which keeps the names of schedules. Forged ones would have the real snapshots removed.
  'create-snapshot': 'never',
  'remove-snapshot': 'never',
  'keep-snapshot': 'never',
  'init-volume': 'never',
  'clone-volume': 'never',
  'clone-remote': 'never',
  'hold-snapshot': 'never',
  'release-snapshot': 'never',
  'adopt-base-records': 'never',
  'lend-chunks': 'never',
  'note-loan': 'never',
  'return-chunks': 'never',
  'begin-flatten': 'never',
  flatten: 'never',
  'rollback-volume': 'never',
  'destroy-volume': 'never',
  'trash-volume': 'never',
  'untrash-volume': 'never',
  'set-quota': 'never',
  'set-access': 'never',
  'attach-volume': 'never',
  'detach-volume': 'never',
  'enter-volume': 'never',
  'stop-caching': 'never',
  'resume-caching': 'never',
  'snapshot-before-outage': 'never',
  'move-inline': 'never',
  repack: 'never',
  'expire-session': 'never',
  'note-absence': 'never',
  'replay-intents': 'never',
  reclaim: 'never',
  'chunks-collected': 'never',
  'raise-gc-watermark': 'never',
  'prepare-level': 'never',
  'recall-delegations': 'never',
  'raise-level': 'never',
  'enter-incarnation': 'never',
};

/** The right that each query needs. */
const VIEW_NEEDS: Readonly<Record<View['view'], VolumeRight | 'never'>> = {
  lookup: 'read',
  attributes: 'read',
  'read-directory': 'read',
  'read-link': 'read',
  xattr: 'read',
  'xattr-names': 'read',
  extents: 'read',
  seek: 'read',
  'data-ranges': 'read',
  parent: 'read',
  'test-lock': 'read',
  'wait-for-lock': 'read',
  changes: 'read',
  'open-for-writing': 'read',
  peek: 'read',
  'peek-directory': 'read',
  'peek-path': 'read',
  'shared-memory': 'read',
  space: 'read',
  'stored-bytes': 'read',
  snapshots: 'read',
  generation: 'read',
  'snapshot-space': 'read',
  difference: 'read',
  'changed-ranges': 'read',
  records: 'write',
  'known-chunks': 'never',
  'ended-sessions': 'never',
  chunks: 'never',
  'chunk-users': 'never',
  'base-records': 'never',
  'base-range': 'never',
};

/** What the rules look at. */
export interface ShardRuleParts {
  readonly raft: Pick<ShardHost, 'isLeader' | 'leaderOf' | 'readBarrier'>;
  readonly replicaState: (shard: ShardId) => StateReader | undefined;
}

interface Place {
  readonly shard: ShardId;
  readonly volume: VolumeNumber;
}

type Execution = RestrictedCall<{ shard: ShardId; command: Command }>;
type Query = RestrictedCall<Place & { view: View }>;

/** The rules of the methods `meta.*` and `intents.*`. The methods themselves check whose session a call names. */
export function shardRules(parts: ShardRuleParts, signer: TicketSigner): Record<string, WireRule> {
  const inOwnSession: WireRule = ({ pass }) => pass();
  const shares = new SessionShares();
  return {
    'meta.execute': (call: Execution) => execute(parts, shares, call),
    'meta.view': (call: Query) => query(parts, signer, call),
    'meta.keepalive': inOwnSession,
    'meta.answer': inOwnSession,
    // Its entries are replayed only under a write delegation, and never name a chunk.
    'intents.open': inOwnSession,
  };
}

async function execute(
  parts: ShardRuleParts,
  shares: SessionShares,
  call: Execution,
): Promise<WireAnswer> {
  const { shard, command } = call.header;
  checkCommand(command);
  const need = needOf(call.peer, command.operation);
  if (need !== 'session') await checkRight(parts, call.rights, need, { ...command, shard });
  if (command.operation.op !== 'open-session') return call.pass();
  const state = parts.replicaState(shard);
  // Without a replica this peer does not lead, and the method says who does.
  if (state === undefined) return call.pass();
  return shares.admit(state, { ...call.peer, session: command.session }, () => call.pass());
}

/** Throws FORBIDDEN if no right allows the operation. */
function needOf(client: PeerIdentity, operation: Operation): VolumeRight | 'session' {
  const need = OPERATION_NEEDS[operation.op];
  if (need === 'never') throw closed(operation.op);
  checkNamedChunks(client, operation);
  if (operation.op === 'batch') for (const step of operation.steps) needOf(client, step.operation);
  if (operation.op === 'acquire-delegation') return operation.mode;
  return operation.op === 'set-lock' && operation.lock.type === 'write' ? 'write' : need;
}

async function query(
  parts: ShardRuleParts,
  signer: TicketSigner,
  { header, rights, peer, signal, pass }: Query,
): Promise<WireAnswer> {
  const { shard, volume, view } = header;
  checkView(view);
  const need = VIEW_NEEDS[view.view];
  if (need === 'never') throw closed(view.view);
  await checkRight(parts, rights, need, header);
  if (view.view === 'extents') {
    const answer = (await pass()).header as ViewAnswers['extents'];
    return { header: { ...answer, tickets: signer.ticketsFor(peer, answer.extents) } };
  }
  if (view.view !== 'records') return pass();
  const ask = async (from: Uint8Array, count: number): Promise<KnownRecords> => {
    if (signal.aborted) throw new HoldfastError('EINTR');
    return (await pass({ ...header, view: { ...view, from, count } })).header as KnownRecords;
  };
  const state = parts.replicaState(shard);
  if (state === undefined) throw new HoldfastError('NOT_LEADER');
  return { header: await ownRecords(state, volume, view, ask) };
}

/** Throws as {@link refusal}, NOT_LEADER, and outages. */
async function checkRight(
  parts: ShardRuleParts,
  rights: VolumeRights,
  right: VolumeRight,
  place: Place,
): Promise<void> {
  const { raft } = parts;
  const { shard, volume } = place;
  const known = nameHere(parts, place);
  if (known !== undefined && rights.allows(right, known)) return;
  if (!raft.isLeader(shard))
    throw new HoldfastError('NOT_LEADER', undefined, { detail: { leader: raft.leaderOf(shard) } });
  // A new leader may not yet have applied the making of the volume.
  await raft.readBarrier(shard);
  const name = nameHere(parts, place);
  if (name === undefined || !rights.allows(right, name)) throw refusal(rights, name, volume);
}

function nameHere({ replicaState }: ShardRuleParts, { shard, volume }: Place): string | undefined {
  const state = replicaState(shard);
  return state && nameOfVolume(state, volume);
}

/** ENOENT for a volume that the client may not see, as for one that does not exist; else EROFS. */
function refusal(
  rights: VolumeRights,
  name: string | undefined,
  volume: VolumeNumber,
): HoldfastError {
  if (name === undefined || !rights.allows('read', name))
    return new HoldfastError('ENOENT', `no volume ${volume}`);
  return new HoldfastError('EROFS', `the token of this host does not allow that in '${name}'`);
}
