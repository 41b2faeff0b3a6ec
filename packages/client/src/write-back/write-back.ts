/** What the write-back of all volumes shares: the journal, the intent logs and the limits on memory. */
import type {
  NodeReference,
  OperationAnswer,
  PeerNumber,
  ShardId,
  VolumeNumber,
} from '@holdfast/protocol';
import type { Delegation } from '../delegation/delegation.ts';
import { IntentLog, type IntentLogOptions } from '../fsync/intent-log.ts';
import type { VolumeAddress } from '../session/session.ts';
import type { DirtyChunks } from './data/dirty-chunks.ts';
import { isOfKernel } from './journal/change-log.ts';
import { recoverChanges } from './journal/recovery.ts';
import { LateAnswers } from './late-answers.ts';
import { MemoryBudget } from './memory-budget.ts';
import { leaveRefusal } from './outcomes.ts';
import { VolumeChanges, type VolumeChangesOptions } from './volume-changes.ts';

/**
 * Writes are gathered while all volumes have fewer unsent bytes. This exceeds one volume's limit.
 */
const GATHERED_BYTES_MAX = 20 * 2 ** 20;

/** What {@link WriteBack} works with. */
export interface WriteBackOptions
  extends Pick<
    VolumeChangesOptions,
    'session' | 'log' | 'isForBulkOnly' | 'mayPack' | 'runBytesMin' | 'nowNs'
  > {
  /** How to open an intent log on a peer, and a shard's voters. Omit for no intent logs. */
  readonly intents?: Pick<IntentLogOptions, 'open' | 'onSlow'> & {
    readonly votersOf: (shard: ShardId) => readonly PeerNumber[];
  };
  /** The written contents of files. */
  readonly contents: Pick<DirtyChunks, 'dirtyBytes' | 'damage'> & VolumeChangesOptions['contents'];
  /** See VolumeChangesOptions. */
  readonly beforeOthersRead: (volume: VolumeNumber) => Promise<void>;
  /** Called when acknowledged changes are lost, while VolumeChanges.hasUnsent still shows them. */
  readonly onLost: (volume: VolumeNumber, reason: unknown) => void;
  /** Reports where an earlier process's journal is damaged. See {@link recoverChanges}. */
  readonly onDamage?: ((where: string) => void) | undefined;
}

/** Resumes an earlier process's journal, and gives each volume its part of what they share. */
export class WriteBack {
  readonly #options: WriteBackOptions;
  readonly #volumes = new Map<VolumeNumber, VolumeChanges>();
  readonly #budget = new MemoryBudget(async (volume) =>
    this.#volumes.get(volume)?.transitions.refresh(),
  );
  readonly #late: LateAnswers | undefined;
  readonly #intents = new Map<ShardId, IntentLog>();
  /** See {@link hasRepeats}. */
  readonly #repeats: Set<number>;

  constructor(options: WriteBackOptions) {
    this.#options = options;
    const { log, session } = options;
    this.#repeats = new Set([...session.requests(), ...log.requests].filter(isOfKernel));
    if (options.isForBulkOnly !== true) this.#late = new LateAnswers(session, log);
    const damage = recoverChanges(session, log, options.contents);
    if (damage !== undefined) options.onDamage?.(damage);
  }

  /** Makes the write-back of a volume, once. It begins to send what an earlier process has left. */
  open(address: VolumeAddress, delegation: Delegation): VolumeChanges {
    const { volume, shard } = address;
    const { beforeOthersRead, onLost } = this.#options;
    const changes: VolumeChanges = new VolumeChanges({
      ...this.#options,
      address,
      delegation,
      intents: this.#intentsOf(shard),
      budget: this.#budget,
      hasRepeats: () => this.hasRepeats,
      beforeOthersRead: () => beforeOthersRead(volume),
      // The shard detects deadlocks across its volumes, and an unsent unlock would cause a false one.
      beforeLockWait: () =>
        Promise.all(
          this.#volumesOf(shard)
            .filter((other) => other !== changes && other.hasLockWaits)
            .map((other) => other.sync().catch(leaveRefusal)),
        ),
      onLost: (reason) => onLost(volume, reason),
    });
    this.#volumes.set(volume, changes);
    return changes;
  }

  #volumesOf(shard: ShardId): readonly VolumeChanges[] {
    return [...this.#volumes.values()].filter(({ address }) => address.shard === shard);
  }

  #intentsOf(shard: ShardId): IntentLog | undefined {
    const { session, intents, nowNs, isForBulkOnly } = this.#options;
    if (isForBulkOnly === true) return undefined;
    const known = this.#intents.get(shard);
    if (known !== undefined || intents === undefined) return known;
    const log = new IntentLog({
      shard,
      session,
      open: intents.open,
      onSlow: intents.onSlow,
      voters: () => intents.votersOf(shard),
      settle: async () => {
        await Promise.all(this.#volumesOf(shard).map((changes) => changes.sync()));
      },
      hurry: (volume) => this.#volumes.get(volume)?.sendSoon(),
      newEpoch: () => Number(nowNs() / 1_000_000n),
    });
    this.#intents.set(shard, log);
    return log;
  }

  /** A shard reports on which peers it would look for this session's intent logs. */
  intentsAreOn(shard: ShardId, peers: readonly PeerNumber[]): void {
    this.#intentsOf(shard)?.followVoters(peers);
  }

  /**
   * Whether the kernel may still repeat requests that an earlier process has executed. No
   * delegation is requested until they are answered: a write delegation would execute one twice,
   * and a cache would take its old reply for the current state.
   */
  get hasRepeats(): boolean {
    return this.#repeats.size > 0;
  }

  /** Drops the records that were fetched under write delegations, unless that would have to wait for the cluster. */
  emptyCaches(): void {
    if (this.dirtyBytes === 0) this.#budget.empty();
  }

  /** Bytes of unsent changes, and of contents that are not stored yet. */
  get dirtyBytes(): number {
    return this.#options.contents.dirtyBytes + this.#options.log.unsentBytes;
  }

  /**
   * Whether bytes that could have a chunk of their own may wait for a batch instead. The file must
   * be under a write delegation, and the log must have space. A majority of the shard's voters must
   * also be at least `minReplicas`, because `fsync` may leave the bytes on those peers alone.
   */
  mayGather({ volume, ino }: NodeReference, minReplicas: number): boolean {
    const { log, intents } = this.#options;
    const changes = this.#volumes.get(volume);
    if (changes?.transitions.delegationEpochOf(ino) === undefined) return false;
    const voters = intents?.votersOf(changes.address.shard).length ?? 0;
    const majority = Math.floor(voters / 2) + 1;
    return minReplicas <= majority && log.unsentBytes < GATHERED_BYTES_MAX;
  }

  /**
   * Resolves when the shards have applied all earlier changes. It waits for all volumes even if one
   * fails, because sync(2) reports no errors. Throws outages, and SESSION_EXPIRED if changes are lost.
   */
  async syncAll(): Promise<void> {
    const syncs = [...this.#volumes.values()].map((changes) => changes.sync());
    await Promise.allSettled(syncs);
    await Promise.all(syncs);
  }

  /** See SessionOptions.onExecuted. */
  executed(request: number, answer: OperationAnswer): void {
    this.#late?.executed(request, answer);
  }

  /** As Session.answered. */
  answered(requestId: number): void {
    this.#repeats.delete(requestId);
    this.#late?.answered(requestId);
    this.#options.log.answered(requestId);
    this.#options.session.answered(requestId);
  }

  /** As Session.resumed. */
  resumed(isUnderWay: (requestId: number) => boolean): void {
    const { log, session } = this.#options;
    for (const request of this.#repeats) if (!isUnderWay(request)) this.#repeats.delete(request);
    log.resumed(isUnderWay);
    session.resumed((request) => isUnderWay(request) || log.isSending(request));
  }

  /** Sends what is left, as far as the shards can be reached. Returns false if something stays unsent. */
  async close(): Promise<boolean> {
    const sent = await Promise.allSettled(this.#volumes.values().map((changes) => changes.sync()));
    this.abandon();
    return sent.every(({ status }) => status === 'fulfilled');
  }

  /** Stops without sending. The next process to open the log sends the rest. */
  abandon(): void {
    for (const changes of this.#volumes.values()) changes.abandon();
    for (const log of this.#intents.values()) log.close();
    this.#options.log.close();
  }
}
