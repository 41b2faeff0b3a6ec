/** A shard for tests: the real state machine, called as a session calls it. */
import { apply, MemoryState, type ViewRequest, view } from '@holdfast/metadata';
import {
  type Command,
  type CommandResult,
  type DelegationOffer,
  HoldfastError,
  INTERNAL_SESSION,
  mayBeSentLater,
  type Operation,
  type RequestContext,
  ROOT_INODE,
  type SessionId,
  type ShardId,
  type VolumeNumber,
} from '@holdfast/protocol';
import type { CallOutcome } from '../cluster/cluster.ts';

/** The only shard. */
export const SHARD = 1 as ShardId;
/** Its only volume. */
export const ADDRESS = { shard: SHARD, volume: 1 as VolumeNumber };

/** Applies what it is sent. */
export class SessionShard {
  readonly state = new MemoryState();
  /** The received commands in order, except those that open sessions. */
  readonly commands: Command[] = [];
  /** All sessions that were opened. */
  readonly sessions = new Set<SessionId>();
  /** Called before a command is applied. */
  before: (command: Command) => Promise<void> = async () => {};
  /** What a change is offered, until the sender's process gets a write delegation of that volume. */
  offer: DelegationOffer = 'volume';
  readonly #granted = new Set<string>();
  #sequence = 1;

  constructor() {
    const policy = { mode: 0o755, uid: 0, gid: 0, quotaBytes: 0, quotaInodes: 0 };
    this.internal({ op: 'init-volume', name: 'v', ...policy }, ADDRESS.volume);
  }

  internal(operation: Operation, volume = 0 as VolumeNumber): void {
    const numbers = { sequence: this.#sequence, answeredBelow: 0, timeNs: BigInt(this.#sequence) };
    const command = { v: 1, session: INTERNAL_SESSION, ...numbers, volume, operation } as const;
    this.#sequence += 1;
    const result = apply(this.state, command);
    if (!result.ok) throw new HoldfastError('INTERNAL', `the shard refuses: ${result.code}`);
  }

  /** Makes offers again, as a leader does after its backoff. */
  offerAgain(): void {
    this.#granted.clear();
  }

  expire(expired: SessionId): void {
    this.internal({ op: 'expire-session', expired });
  }

  callLeader = async <T>(
    _shard: ShardId,
    method: string,
    header: unknown,
  ): Promise<CallOutcome<T>> => {
    if (method === 'meta.view') {
      const answer = await view(this.state, header as ViewRequest);
      return { header: answer as T, retried: false };
    }
    if (method !== 'meta.execute') return { header: { hasAmpleSpace: true } as T, retried: false };
    const { command } = header as { command: Command };
    // As the decoder of commands does.
    if (command.sequence < 1) throw new HoldfastError('BAD_REQUEST', "'sequence' is from 1");
    if (command.operation.op === 'open-session') this.sessions.add(command.session);
    else {
      this.commands.push(command);
      await this.before(command);
    }
    return { header: this.#withOffer(command, apply(this.state, command)) as T, retried: false };
  };

  #withOffer(
    { operation, session, process, volume }: Command,
    result: CommandResult,
  ): CommandResult {
    if (!result.ok) return result;
    const key = `${session}/${process}/${volume}`;
    if (operation.op === 'acquire-delegation' && operation.mode === 'write') this.#granted.add(key);
    if (!mayBeSentLater(operation) || this.#granted.has(key)) return result;
    return { ok: true, answer: { ...result.answer, offer: this.offer } };
  }
}

/** An operation that creates a file in the root. */
export function create(name: string): Operation {
  const none = { rdev: 0, target: '', uid: 0, gid: 0 };
  return {
    op: 'create',
    parent: ROOT_INODE,
    name,
    kind: 'file',
    mode: 0o644,
    exclusive: true,
    ...none,
  };
}

/** A request of the kernel. */
export function request(requestId: number): RequestContext {
  return { uid: 0, gid: 0, pid: 0, requestId };
}
