/** The registry from any peer: changes go to the leader of the system shard, wherever that is. */
import { randomBytes } from 'node:crypto';
import type { ShardHost } from '@holdfast/consensus';
import {
  encode,
  HoldfastError,
  LIMITS,
  membersOf,
  type PeerNumber,
  SYSTEM_SHARD,
} from '@holdfast/protocol';
import {
  copyGoals,
  type RegistryAnswer,
  type RegistryChange,
  type RegistryCommand,
  type RegistryResult,
  type RegistryState,
  trashedVolumes,
} from '@holdfast/registry';
import {
  commandOf,
  type Peers,
  type RegistryView,
  type RegistryViewAnswers,
  RPC,
  type RpcAnswer,
} from '@holdfast/rpc';
import { BoundedWait, followLeader, type LeaderSearch } from '@holdfast/runtime';
import type { MapCache } from './map-cache.ts';
import type { SystemShard } from './system-shard.ts';

/** Milliseconds that a call waits for a leader (P4). Mounts and the volume driver ask again, or give up, by their own clocks. */
const WAIT_MS = LIMITS.operationWaitMs;
const TRY_MS = 5_000;
/** Milliseconds to find the leader again after a change, to fetch the new map. */
const NEW_MAP_MS = 2_000;

/** What {@link Registry} works with. */
export interface RegistryOptions {
  readonly self: PeerNumber;
  readonly raft: Pick<ShardHost, 'propose' | 'readBarrier' | 'leaderOf' | 'isLeader'>;
  /** The system shard on this peer; undefined while it is no member. */
  readonly shard: () => SystemShard | undefined;
  readonly map: MapCache;
  readonly peers: Peers;
  /** This peer stops: whoever waits for a leader or a quorum waits no longer. */
  readonly stopping: AbortSignal;
}

/** Reads and changes of the registry. */
export class Registry {
  readonly #options: RegistryOptions;

  constructor(options: RegistryOptions) {
    this.#options = options;
  }

  /** Whether this peer leads the system shard, as far as it knows. */
  get isLeader(): boolean {
    return this.#options.shard() !== undefined && this.#options.raft.isLeader(SYSTEM_SHARD);
  }

  /** The leader of the system shard, 0 when unknown. */
  get leader(): PeerNumber | 0 {
    return this.#options.shard() === undefined ? 0 : this.#options.raft.leaderOf(SYSTEM_SHARD);
  }

  /** Throws NOT_LEADER with who leads, as a client expects it. */
  assertLeader(): void {
    if (!this.isLeader)
      throw new HoldfastError('NOT_LEADER', undefined, { detail: { leader: this.leader } });
  }

  /** The state as of now, linearizable; on the leader only. Throws NOT_LEADER, NO_QUORUM. */
  async read(): Promise<RegistryState> {
    this.assertLeader();
    await this.#options.raft.readBarrier(SYSTEM_SHARD, { signal: this.#options.stopping });
    return this.applied();
  }

  /** The state that this peer has applied. Throws NOT_LEADER when it is no member of the system shard. */
  applied(): RegistryState {
    const shard = this.#options.shard();
    if (shard === undefined)
      throw new HoldfastError('NOT_LEADER', undefined, { detail: { leader: 0 } });
    return shard.state;
  }

  /** A change, from any peer. Throws its refusal, or an outage after the bounded wait; then it may still happen. */
  async execute(
    change: RegistryChange,
    id = randomBytes(12).toString('hex'),
  ): Promise<RegistryAnswer> {
    // The id stays through all tries: a change that took effect unseen is answered, not done twice.
    const command = commandOf(change, id, Date.now());
    return this.#withLeader(
      () => this.executeHere(command),
      (leader) => this.#ask(leader, RPC.execute, { command }),
    );
  }

  /**
   * As {@link execute}, for a change of the map. It then fetches the new map, so that the next status here shows the change.
   * If that fails, it succeeds all the same.
   */
  async changeMap(change: RegistryChange): Promise<void> {
    await this.execute(change);
    // A peer that has just removed itself gets no map any more.
    await this.refreshMap(NEW_MAP_MS).catch(() => {});
  }

  /** A change that follows from what this peer has seen as the leader: no other leader is asked. Throws as executeHere. */
  executeAsLeader(change: RegistryChange): Promise<RegistryAnswer> {
    return this.executeHere(commandOf(change, randomBytes(12).toString('hex'), Date.now()));
  }

  /** Runs `here` on the leader, and has any other peer call the leader's `path`. Throws as {@link view}. */
  askLeader<Path extends string>(
    here: () => Promise<RpcAnswer<Path>>,
    path: Path,
    request: unknown,
  ): Promise<RpcAnswer<Path>> {
    return this.#withLeader(here, (leader) => this.#ask(leader, path, request));
  }

  #ask<Path extends string>(
    leader: PeerNumber,
    path: Path,
    request: unknown,
  ): Promise<RpcAnswer<Path>> {
    const { peers, stopping } = this.#options;
    return peers.to(leader).call(path, request, { deadlineMs: TRY_MS, signal: stopping });
  }

  /** A linearizable look, from any peer. Throws an outage after the bounded wait. */
  async view<V extends RegistryView>(view: V): Promise<RegistryViewAnswers[V['view']]> {
    return this.#withLeader<RegistryViewAnswers[V['view']]>(
      () => this.viewHere(view),
      async (leader) => (await this.#ask(leader, RPC.view, view)) as RegistryViewAnswers[V['view']],
    );
  }

  /** Fetches the map, with all changes that were committed before the call. Throws an outage when no leader is found within `waitMs`. */
  async refreshMap(waitMs: number = WAIT_MS): Promise<void> {
    const { map } = this.#options;
    await this.#withLeader<unknown>(
      () => this.read(),
      async (leader) => {
        // Any peer gives out its map. Only one that leads answers a view, when it has applied all.
        await this.#ask(leader, RPC.view, { view: 'token', id: '' } satisfies RegistryView);
        const sinceEpoch = map.current?.epoch ?? 0;
        const answer = await this.#ask(leader, RPC.map, { sinceEpoch });
        if (answer.map !== undefined) map.offer(answer.map);
      },
      waitMs,
    );
  }

  /** {@link view} on the leader. Throws NOT_LEADER, NO_QUORUM. */
  async viewHere<V extends RegistryView>(view: V): Promise<RegistryViewAnswers[V['view']]> {
    return look(await this.read(), view) as RegistryViewAnswers[V['view']];
  }

  /** Proposes a command on this peer. Throws NOT_LEADER, NO_QUORUM, UNKNOWN_OUTCOME or the refusal. */
  async executeHere(command: RegistryCommand): Promise<RegistryAnswer> {
    this.assertLeader();
    const data = encode(command);
    if (data.byteLength > LIMITS.entryBytesMax)
      throw new HoldfastError('BAD_REQUEST', `a command has at most ${LIMITS.entryBytesMax} bytes`);
    const result = (await this.#options.raft.propose(SYSTEM_SHARD, data)) as RegistryResult;
    if (result.ok) return result.answer;
    throw new HoldfastError(result.code, result.message, { detail: result.detail ?? {} });
  }

  #withLeader<T>(
    here: () => Promise<T>,
    there: (leader: PeerNumber) => Promise<T>,
    waitMs: number = WAIT_MS,
  ): Promise<T> {
    const { self, map, stopping } = this.#options;
    const search: LeaderSearch = {
      leader: () => this.leader,
      members: () => membersOf(map.current, SYSTEM_SHARD),
      wait: new BoundedWait(waitMs, stopping, 'SHUTTING_DOWN'),
      atLast: (error) => leaderless(error, waitMs),
    };
    return followLeader(search, (leader) => (leader === self ? here() : there(leader)));
  }
}

/** In the end nobody cares which peer did not lead, but that none does. */
function leaderless(error: HoldfastError, waitMs: number): HoldfastError {
  const waited = `for ${waitMs / 1000} s`;
  const advice =
    "more than half of its members must run and reach each other; 'holdfast status' shows which do, and says what to do";
  if (error.code === 'UNREACHABLE' || error.code === 'DEADLINE') {
    const text = `no leader of the system shard has answered ${waited} (${error.message}): ${advice}`;
    return new HoldfastError(error.code, text, { cause: error, detail: error.detail });
  }
  if (error.code !== 'NOT_LEADER') return error;
  const text = `no peer has led the system shard ${waited}: ${advice}`;
  return new HoldfastError('NO_QUORUM', text, { cause: error });
}

function look(state: RegistryState, view: RegistryView): RegistryViewAnswers[RegistryView['view']] {
  switch (view.view) {
    case 'token': {
      const token = state.token(view.id);
      return token === undefined ? {} : { token };
    }
    case 'tokens':
      return { tokens: [...state.tokens] };
    case 'clients':
      return { clients: state.clients };
    case 'volume': {
      const volume = state.volumeNamed(view.name)?.record;
      return volume === undefined ? {} : { volume };
    }
    case 'volumes':
      return {
        volumes: [...state.volumes].flatMap(({ record }) =>
          record.state === 'trashed' ? [] : [record],
        ),
      };
    case 'repositories':
      return { repositories: state.repositories };
    case 'trash':
      return { volumes: trashedVolumes(state.volumes) };
    case 'copy-goals':
      return { goals: copyGoals(state.volumes) };
    case 'webhook': {
      const url = state.cluster?.webhook;
      return url === undefined ? {} : { url };
    }
    case 'bucket': {
      const bucket = state.cluster?.bucket;
      return bucket === undefined ? {} : { bucket };
    }
    case 'default-schedules':
      return { defaults: state.cluster?.defaultSchedules ?? [] };
    case 'mirrors':
      return { mirrors: state.mirrors };
    case 'peer-key': {
      const key = state.peerKey(view.peer as PeerNumber);
      return key === undefined ? {} : { key };
    }
    case 'revision':
      return { revision: state.revision };
    default:
      throw new HoldfastError('ENOSYS', 'no such view of the registry');
  }
}
