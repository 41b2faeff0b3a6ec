/** Takes, renews, downgrades and returns the write delegation of one volume. */
import {
  DELEGATION_TUNING,
  type DelegationOffer,
  type InodeNumber,
  LIMITS,
  type Operation,
} from '@holdfast/protocol';
import type { Delegation } from '../delegation/delegation.ts';
import { sendAll } from './batches/send-all.ts';
import type { SendingOptions, VolumeSender } from './batches/volume-sender.ts';
import type { ChangeGate } from './change-gate.ts';
import { DirectoryReturns } from './directory-returns.ts';
import { leaveRefusal } from './outcomes.ts';
import { endingFor } from './steps.ts';

const WAITING = { mayWait: true };

/** What {@link DelegationTransitions} works with. */
export interface DelegationTransitionsOptions extends Pick<SendingOptions, 'session' | 'address'> {
  readonly delegation: Delegation;
  readonly gate: ChangeGate;
  readonly sender: Pick<VolumeSender, 'sync' | 'hasUnsent'>;
  /** False while a write delegation would be of no use, because each change is waited for. */
  readonly mayAccept: () => boolean;
  /** Called before a write delegation ends, while changes are still accepted. Never rejects. */
  readonly beforeOthersRead?: (() => Promise<void>) | undefined;
  /** See WriteBack.hasRepeats. */
  readonly hasRepeats?: () => boolean;
}

/** Each transition closes the gate and sends the unsent changes first, so that none outlives the delegation that it was made under. */
export class DelegationTransitions {
  readonly #options: DelegationTransitionsOptions;
  readonly #delegation: Delegation;
  readonly #gate: ChangeGate;
  readonly #sender: DelegationTransitionsOptions['sender'];
  readonly #returns: DirectoryReturns;
  /** Set while the write delegation is being downgraded for readers on other hosts. */
  #downgrade: Promise<boolean> | undefined;
  /** Counts the calls that are about to end the write delegation or a part of it. */
  #endings = 0;
  /** The offers that will be taken once the running changes have ended. */
  #offers: DelegationOffer[] | undefined;

  constructor(options: DelegationTransitionsOptions) {
    this.#options = options;
    this.#delegation = options.delegation;
    this.#gate = options.gate;
    this.#sender = options.sender;
    this.#returns = new DirectoryReturns({
      delegation: this.#delegation,
      afterSending: (act) => this.#afterSending(true, act),
    });
  }

  /** Whether the write delegation covers the whole volume, or is just being downgraded. */
  get mayDowngrade(): boolean {
    return this.#delegation.isWhole || this.#downgrade !== undefined;
  }

  /** See FileSystem.delegationEpochOf. */
  delegationEpochOf(ino: InodeNumber, mustLast = false): number | undefined {
    const delegation = this.#delegation;
    if (!delegation.isWritable || !delegation.covers(ino)) return undefined;
    if (!mustLast) return delegation.writeEpoch;
    // `beforeOthersRead` is not called for a file that leaves a subtree by gaining or losing a name.
    const mayLeave = !delegation.isWhole && delegation.local?.hasOneName(ino) !== true;
    return this.#endings > 0 || mayLeave ? undefined : delegation.writeEpoch;
  }

  /**
   * Flushes and ends the write delegation of the whole volume. From then on everything goes to the
   * shard. Subtree delegations are returned separately.
   */
  async endWhole({ mayWait } = WAITING): Promise<void> {
    if (!this.#delegation.isWhole && !this.#gate.isClosed) return;
    await this.#ending(mayWait, async () => {
      if (!this.#delegation.isWhole) return;
      await this.sendAll();
      this.#delegation.endWrite();
    });
  }

  /** Flushes, and returns one subtree delegation. Throws outages. */
  returnDirectory(directory: InodeNumber): Promise<void> {
    return this.#returns.add(directory);
  }

  /** Flushes, and returns all subtree delegations. Throws outages. */
  returnDirectories({ mayWait } = WAITING): Promise<void> {
    return this.#afterSending(mayWait, () => this.#delegation.returnDirectories());
  }

  #afterSending(mayWait: boolean, returnDelegation: () => Promise<void>): Promise<void> {
    return this.#ending(mayWait, async () => {
      await this.sendAll();
      await returnDelegation();
    });
  }

  /** Returns the subtrees that an operation for the shard touches, or all if none can be identified. */
  returnTouched(operation: Operation): Promise<void> {
    const isOfNames = 'parent' in operation;
    if (!this.#delegation.isWritable || !isOfNames)
      return this.returnDirectories(endingFor(operation));
    return this.#afterSending(true, async () => {
      const { directories, local } = this.#delegation;
      const touched =
        directories.size > 1 ? await local?.directoriesAt(operation).catch(leaveRefusal) : [];
      const own = touched?.filter((one) => this.#delegation.directories.has(one)) ?? [];
      await this.#delegation.returnDirectories(own.length > 0 ? own : undefined);
    });
  }

  /**
   * Runs `end`, which may end the write delegation, after the changes that were deferred under it.
   */
  async #ending(mayWait: boolean, end: () => Promise<void>): Promise<void> {
    this.#endings += 1;
    try {
      const lastChanges = this.#options.beforeOthersRead?.();
      if (mayWait && lastChanges !== undefined) await lastChanges;
      await this.#gate.exclusively(end);
    } finally {
      this.#endings -= 1;
    }
  }

  /**
   * Flushes, and downgrades the write delegation of the volume. Once this resolves, other hosts may
   * read, and the cache stays valid. Returns as Delegation.downgrade does.
   */
  downgrade(): Promise<boolean> {
    this.#downgrade ??= this.endWhole()
      .then(() => this.#delegation.downgrade())
      .finally(() => {
        this.#downgrade = undefined;
      });
    return this.#downgrade;
  }

  /**
   * Flushes and drops the local records, which may be old: the shard moves bytes without notice.
   */
  async refresh(): Promise<void> {
    if (this.#delegation.local === undefined) return;
    await this.#gate.exclusively(async () => {
      await this.#sender.sync();
      this.#delegation.forgetRecords();
    });
  }

  /** Flushes, and asks for a new grant when the inode numbers or the quota of this one are used up. */
  renew(): Promise<void> {
    return this.#ending(false, () => this.#sender.sync().then(() => this.#delegation.renew()));
  }

  /** Takes the leader's offer of a write delegation, together with those for other running changes. */
  offered(offer: DelegationOffer): void {
    const { session, address, hasRepeats } = this.#options;
    const { isWhole, directories } = this.#delegation;
    if (isWhole || (offer !== 'volume' && offer.some((top) => directories.has(top)))) return;
    if (this.#offers !== undefined) return void this.#offers.push(offer);
    if (this.#gate.isClosed || this.#endings > 0 || !this.#options.mayAccept()) return;
    // A downgrade in flight could reach the leader after a new request, and cancel the new grant.
    if (this.#downgrade !== undefined || hasRepeats?.() === true) return;
    if (!session.hasAmpleSpace(address.shard)) return;
    const offers = [offer];
    this.#offers = offers;
    const acquire = async (): Promise<void> => {
      await this.#sender.sync();
      await this.#delegation.acquireWrite(unionOf(offers));
    };
    this.#gate
      .quiesced(acquire, DELEGATION_TUNING.quiesceMs)
      .catch(leaveRefusal)
      .finally(() => {
        this.#offers = undefined;
      });
  }

  /** Sends all changes, and waits out outages. Call it while the gate is closed. */
  sendAll(): Promise<void> {
    return sendAll({
      isLeft: () => this.#sender.hasUnsent,
      send: () => this.#sender.sync(),
      onLongOutage: (error) => this.#gate.turnAway(error),
    });
  }
}

/** The scope that covers all offers. The last one tells best whether the whole volume is free. */
function unionOf(offers: readonly DelegationOffer[]): DelegationOffer {
  if (offers.at(-1) === 'volume') return 'volume';
  const tops = new Set(offers.flatMap((offer) => (offer === 'volume' ? [] : offer)));
  return [...tops].slice(0, LIMITS.delegatedDirectoriesMax);
}
