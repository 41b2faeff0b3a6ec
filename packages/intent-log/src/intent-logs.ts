/** The intent logs of this peer, as its main thread sees them. */
import type { Socket } from 'node:net';
import { duplicate } from '@holdfast/linux/descriptors';
import {
  codeOf,
  HoldfastError,
  type IntentLogId,
  type SessionId,
  type ShardId,
} from '@holdfast/protocol';
import type { SideSocket } from '@holdfast/wire/side-socket';
import { IntentDirectory } from './disk.ts';
import type { TakenIntent } from './store.ts';
import { IntentThread, type ThreadListener, type ThreadOptions } from './thread.ts';

/** Logs that can be read and freed. */
export interface KeptLogs {
  /** The sessions that have a log. */
  readonly sessions: readonly (readonly [ShardId, SessionId])[];
  /** See IntentStore.take. */
  take(id: IntentLogId, from: number): Promise<readonly TakenIntent[]>;
  /** A session has ended: nobody asks for its logs any more. */
  ended(shard: ShardId, session: SessionId): void;
}

/** What {@link IntentLogs} works with. */
export interface IntentLogsOptions extends ThreadOptions, ThreadListener {
  /** Those that builds below feature level 3 have left in the write-ahead log. */
  readonly earlier?: KeptLogs;
  /** Whether the peer went back in time, so that its logs may lack their ends. */
  readonly isOutdated?: () => boolean;
}

/** A peer that no mount has ever synced to starts no thread. */
export class IntentLogs implements KeptLogs {
  readonly #options: IntentLogsOptions;
  readonly #thread: IntentThread;
  readonly #sessions = new Map<string, readonly [ShardId, SessionId]>();
  #nextSocket = 0;

  private constructor(options: IntentLogsOptions) {
    const { directory, reserveBytes } = options;
    this.#options = options;
    this.#thread = new IntentThread({ directory, reserveBytes }, options);
  }

  /** Finds the logs in a directory, which need not exist yet. Throws DISK_FAILED. */
  static async open(options: IntentLogsOptions): Promise<IntentLogs> {
    const logs = new IntentLogs(options);
    if (new IntentDirectory(options.directory).list().length > 0)
      for (const [shard, session] of await logs.#thread.call('sessions'))
        logs.#note(shard, session);
    return logs;
  }

  #note(shard: ShardId, session: SessionId): void {
    this.#sessions.set(`${shard}/${session}`, [shard, session]);
  }

  get sessions(): KeptLogs['sessions'] {
    return [...this.#sessions.values(), ...(this.#options.earlier?.sessions ?? [])];
  }

  /** See IntentStore.begin. */
  begin({ shard, session, epoch }: IntentLogId, owner: string): Promise<void> {
    this.#note(shard, session);
    return this.#thread.call('begin', { shard, session, epoch }, owner);
  }

  /** Hands a socket over to the thread, to write to a log that was just begun. Returns the function that closes it. */
  attach(id: IntentLogId, { socket, key }: SideSocket): () => void {
    const name = this.#nextSocket++;
    const descriptor = duplicate(descriptorOf(socket));
    socket.destroy();
    // The mount learns of a refusal from its socket.
    if (descriptor >= 0) this.#thread.call('attach', id, { name, descriptor, key }).catch(() => {});
    return () => void this.#thread.call('detach', name).catch(() => {});
  }

  /** Throws as IntentStore.take does, and NO_QUORUM while the logs may be outdated. */
  async take(id: IntentLogId, from: number): Promise<readonly TakenIntent[]> {
    const { earlier, isOutdated } = this.#options;
    if (isOutdated?.() === true)
      throw new HoldfastError('NO_QUORUM', 'this peer went back in time');
    try {
      if (this.#sessions.has(`${id.shard}/${id.session}`))
        return await this.#thread.call('take', id, from);
      throw new HoldfastError('NOT_FOUND', 'this peer does not have that intent log');
    } catch (error) {
      if (earlier === undefined || codeOf(error) !== 'NOT_FOUND') throw error;
      return earlier.take(id, from);
    }
  }

  ended(shard: ShardId, session: SessionId): void {
    this.#options.earlier?.ended(shard, session);
    // If this fails, the next start finds the logs, and frees them.
    if (this.#sessions.delete(`${shard}/${session}`))
      this.#thread.call('ended', shard, session).catch(() => {});
  }

  close(): Promise<void> {
    return this.#thread.close();
  }
}

/** Node.js cannot move a unix socket to another thread, and shows no socket's descriptor. -1 if it is closed. */
function descriptorOf(socket: Socket): number {
  const { _handle: handle } = socket as unknown as { _handle?: { fd: number } | null };
  return handle?.fd ?? -1;
}
