/** All that a client knows of one volume, and the recall that makes it let go. */
import {
  type FileAccess,
  HoldfastError,
  type InodeNumber,
  LIMITS,
  movesAccessTime,
  type Operation,
  type OperationAnswer,
  type RequestContext,
  type SessionNotice,
  type VolumeRecord,
  type VolumeSpace,
} from '@holdfast/protocol';
import { interruptible } from '@holdfast/runtime';
import type { Volumes } from '../admin/volumes.ts';
import type { Invalidations } from '../cache/invalidations.ts';
import { type SharedCaches, VolumeMetadata } from '../cache/volume-metadata.ts';
import { Delegation } from '../delegation/delegation.ts';
import { finishTurn } from '../delegation/turn.ts';
import { attributesOf } from '../file-system/answers.ts';
import type { FilesInUse } from '../file-system/files-in-use.ts';
import { DelegatedSpace } from '../free-space/delegated-space.ts';
import { withFreedSpace } from '../free-space/enospc-retry.ts';
import type { ExecuteOptions, Session, VolumeAddress } from '../session/session.ts';
import { wallClockNs } from '../wall-clock.ts';
import { leaveRefusal } from '../write-back/outcomes.ts';
import type { WriteExtents } from '../write-back/steps.ts';
import type { VolumeChanges } from '../write-back/volume-changes.ts';
import type { WriteBack } from '../write-back/write-back.ts';
import { AccessTimes } from './access-times.ts';
import { Leaving } from './leaving.ts';

/** Milliseconds between refreshes of a volume's options, of whose changes a mount is not notified. */
const REFRESH_MS = 10_000;

type Recall = Extract<SessionNotice, { notice: 'recall' }>;

/** What all open volumes of a client share. */
export interface OpenVolumeOptions {
  readonly session: Session;
  readonly writeBack: WriteBack;
  readonly caches: SharedCaches;
  readonly invalidations: Invalidations;
  readonly inUse: Pick<FilesInUse, 'openIn'>;
  readonly records: Pick<Volumes, 'get'>;
}

/** Owns one volume's delegation, cached metadata, unsent changes and access times. */
export class OpenVolume {
  readonly address: VolumeAddress;
  readonly delegation: Delegation;
  readonly changes: VolumeChanges;
  readonly metadata: VolumeMetadata;
  readonly accessTimes: AccessTimes;
  readonly leaving: Leaving;
  readonly #options: OpenVolumeOptions;
  readonly #space = new DelegatedSpace(() => performance.now());
  /** The shard is being asked whether it takes commands again. */
  #isProbing = false;
  /** A program on this host is removing the volume. */
  #isRemoving = false;
  /** Changes since the volume was opened. */
  #changeCount = 0;
  #refreshedAtMs = Number.NEGATIVE_INFINITY;

  constructor(address: VolumeAddress, options: OpenVolumeOptions) {
    const { session, writeBack, caches, invalidations, inUse } = options;
    const { volume } = address;
    this.address = address;
    this.#options = options;
    const delegation = new Delegation({ address, session });
    this.delegation = delegation;
    this.changes = writeBack.open(address, delegation);
    const accessTimes = new AccessTimes({
      tell: (accesses) => this.#noteAccesses(accesses),
      nowNs: wallClockNs,
    });
    this.accessTimes = accessTimes;
    const source = this.changes;
    this.metadata = new VolumeMetadata({ volume, delegation, source, caches, accessTimes });
    this.leaving = new Leaving({
      openFiles: () => inUse.openIn(volume),
      settled: (ino) => invalidations.lockWanted({ volume, ino }),
      leave: (isUsed) => delegation.leave((validMs) => this.#clear(validMs), isUsed),
    });
  }

  /** Call for each request whose answer could be cached. It gets the volume a read delegation. */
  used(): void {
    if (this.delegation.mayReadBeRevoked) this.#return();
    if (this.delegation.isUnsure && !this.#isProbing) void this.#probe();
    this.delegation.used();
  }

  /**
   * Handles a recall of a subtree, or of the volume. Other hosts may only want to read, so a write
   * delegation of the volume is downgraded first, and returned only if the recall is repeated. An
   * outage is ignored, because the shard repeats the recall.
   */
  recalled({ directory, isTurn }: Pick<Recall, 'directory' | 'isTurn'> = {}): void {
    if (directory !== undefined) {
      const activity = () => ({
        changes: this.#changeCount,
        isFetching: this.delegation.isFetching,
      });
      const returnIt = () => this.changes.transitions.returnDirectory(directory);
      const returning = isTurn ? finishTurn(activity).then(returnIt) : returnIt();
      returning.catch(leaveRefusal);
      return;
    }
    this.delegation.recalled();
    if (!this.changes.transitions.mayDowngrade) this.#return();
    else
      this.changes.transitions.downgrade().then((isStillWanted) => {
        if (isStillWanted) this.recalled();
      }, leaveRefusal);
  }

  #return(): void {
    void this.delegation.returnVolume((validMs) => this.#clear(validMs));
  }

  /** Flushes first and invalidates second. Only then may the delegation be returned. */
  async #clear(validMs: number): Promise<void> {
    await this.changes.transitions.endWhole();
    if (!(await this.#invalidate(validMs)))
      await this.#options.invalidations.overdue(this.address.volume);
  }

  /** Drops what this process and the kernel cache. Returns false if the kernel was not waited for. */
  #invalidate(validMs: number): Promise<boolean> {
    const { invalidations } = this.#options;
    this.metadata.forget();
    if (!this.#isRemoving) return invalidations.forgetWithin(this.address.volume, validMs);
    // The removal may be refused, and mapped pages are then still to be written back.
    void invalidations.forget(this.address.volume);
    return Promise.resolve(false);
  }

  /**
   * Returns a delegation that is of no use any more, once the outage is over. Earlier, dropping the
   * kernel's pages would write them back, and all queries would wait for the unsent changes.
   */
  async #probe(): Promise<void> {
    this.#isProbing = true;
    try {
      await this.changes.sync();
      await this.delegation.requestRead();
    } catch (error) {
      if (!(error instanceof HoldfastError)) throw error;
      if (error.kind !== 'refusal' || error.code === 'ENOSPC') return;
    } finally {
      this.#isProbing = false;
    }
    if (this.delegation.isUnsure) this.#return();
  }

  /** The shard has revoked all delegations. Discards the unsent changes and all that is cached. */
  async discard(): Promise<void> {
    this.changes.lost();
    this.delegation.revoked();
    this.accessTimes.forget();
    await this.#invalidate(LIMITS.sessionTrustMs);
  }

  /**
   * Flushes and returns the write delegation, so that other hosts need not wait if this one stops.
   * Also leaves the volume if no file is open. Throws outages.
   */
  async release(): Promise<void> {
    if (this.delegation.local === undefined) return;
    const { session, inUse } = this.#options;
    await this.changes.transitions.endWhole();
    await this.changes.transitions.returnDirectories();
    const op = inUse.openIn(this.address.volume).size > 0 ? 'return-delegation' : 'leave-volume';
    await session.execute(this.address, { op }, session.internalContext());
  }

  /**
   * Removes the volume for a program on this host. That recalls its delegation, but the kernel is
   * waiting for the removal and cannot be notified first. It drops all names by itself when the
   * volume is gone.
   */
  async removing(remove: () => Promise<void>): Promise<void> {
    this.#isRemoving = true;
    try {
      await remove();
    } finally {
      this.#isRemoving = false;
    }
  }

  /** Applies an operation, as Session.execute does. */
  execute(
    operation: Operation,
    context: RequestContext,
    options: ExecuteOptions,
  ): Promise<OperationAnswer> {
    const { asOwner } = context;
    this.#changeCount += 1;
    const sent = asOwner === undefined ? operation : { ...operation, asOwner };
    return this.metadata.changing(operation, () => this.changes.execute(sent, context, options));
  }

  /** See VolumeChanges.writeAtOnce. The promise is for a write that has to be sent before it is acknowledged. */
  writeAtOnce(
    operation: WriteExtents,
    context: RequestContext,
    options: ExecuteOptions,
  ): OperationAnswer | Promise<OperationAnswer> | undefined {
    const { changes, delegation, metadata } = this;
    if (delegation.hasNoCache || context.asOwner !== undefined) return undefined;
    const answer = changes.writeAtOnce(operation, context, options);
    if (answer === undefined) return undefined;
    metadata.changed(attributesOf(answer));
    return changes.isUnlogged ? delegation.watch(changes.sync()).then(() => answer) : answer;
  }

  /** Runs a change, and retries it if it needs the space of files that were just removed. */
  withSpace<T>(context: RequestContext, attempt: (index: number) => Promise<T>): Promise<T> {
    const use = () => this.changes.view({ view: 'space' }, context.signal);
    return withFreedSpace(attempt, use, this.#options.writeBack.hasRepeats, context);
  }

  /** The volume's usage and limits. Includes local changes, unless the peers have no space for them. */
  async space(signal?: AbortSignal): Promise<VolumeSpace> {
    const { isWhole, isWritable, local } = this.delegation;
    const view = { view: 'space' } as const;
    try {
      const ask = () => this.changes.view(view, signal);
      return await this.#space.of(isWhole && isWritable ? local : undefined, ask);
    } catch (error) {
      if (!(error instanceof HoldfastError) || error.code !== 'ENOSPC') throw error;
      return this.#options.session.view(this.address, view, signal);
    }
  }

  /**
   * Resolves when every change to an inode, from any host, would survive the loss of that host.
   * Throws outages, EINTR, and SESSION_EXPIRED if changes are lost, even those of an earlier process.
   */
  async fsync(ino: InodeNumber, caller: Pick<RequestContext, 'signal'>): Promise<void> {
    // If the inode is cached here, no other host has unsent changes to it.
    const isCached = this.metadata.known(ino) !== undefined;
    await this.changes.makeDurable(caller);
    // The query makes the host with its write delegation flush.
    if (!isCached && !this.delegation.isWhole)
      await interruptible(this.changes.view({ view: 'attributes', ino }), caller.signal);
  }

  /** See Delegation.isAlone. `record` is the volume's last known record. */
  async isAlone({ name, policy, database }: VolumeRecord): Promise<boolean> {
    // Access that was set for a database must be easy to undo, and 'many' is refused while a
    // session uses the volume alone.
    if (policy.access === 'single' && database === undefined) return this.delegation.isAlone();
    if (performance.now() - this.#refreshedAtMs >= REFRESH_MS) {
      this.#refreshedAtMs = performance.now();
      this.#options.records.get(name).catch(leaveRefusal);
    }
    return false;
  }

  /** Sends access times, except those that are known to change nothing. */
  async #noteAccesses(accesses: readonly FileAccess[]): Promise<void> {
    const moving = accesses.filter(({ ino, readNs }) => {
      const known = this.metadata.known(ino);
      return known === undefined || movesAccessTime(known, readNs);
    });
    if (moving.length === 0) return;
    const { session } = this.#options;
    await this.execute({ op: 'note-accesses', accesses: moving }, session.internalContext(), {
      generation: session.generation,
    });
  }
}
