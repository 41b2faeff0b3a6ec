/**
 * Lets one container at a time populate an empty volume from its image.
 *
 * When Docker creates a container, it sends Mount, copies the image's files if the volume is empty, and sends Unmount. A second
 * engine would copy at the same time, or find the volume no longer empty and start its container on half of the files. So the
 * Mount of an empty volume takes a claim in the registry, and all other Mounts wait until that is released.
 *
 * The Mount for the start of a container looks the same, and has no Unmount for a long time. But the engine reports it with an
 * event, which releases the claim. Files that appear without that event are therefore the image's. The volume is then marked
 * until the Unmount, so that no container starts on a part of them after the host or its engine has died.
 */
import { randomUUID } from 'node:crypto';
import { COPY_MARK } from '@holdfast/attachment/copy-mark';
import type { MountRoot } from '@holdfast/attachment/mount-root';
import { codeOf, HoldfastError, type PopulateClaim } from '@holdfast/protocol';
import { pause, withDeadline } from '@holdfast/runtime';
import type { VolumeBackend, VolumeInfo } from './backend.ts';
import type { EngineClient } from './engine.ts';
import type { DriverLog } from './log.ts';

/** Milliseconds between two heartbeats of a claim. At each, its holder also checks whether the volume grows. */
const HEARTBEAT_MS = 500;
/** Milliseconds between two looks for the first file. */
const FIRST_FILE_MS = 50;
/** Milliseconds without a heartbeat after which a waiting Mount takes the holder for dead. */
const EXPIRY_MS = 10_000;
/** Milliseconds between two questions of a waiting Mount: at first, and at most. */
const POLL_MS = 20;
const POLL_MS_MAX = 250;
/** Milliseconds for a heartbeat or a release. */
const ANSWER_MS = 5_000;

/**
 * Milliseconds after which a claim is released although neither an Unmount nor an event has come: when the volume is still
 * empty, when it has stopped growing, and in any case. Without an engine to ask, every start of a container ends that way.
 */
const WITH_ENGINE = { emptyMs: 5_000, idleMs: 15_000, totalMs: 600_000 } as const;
const WITHOUT_ENGINE = { emptyMs: 1_000, idleMs: 3_000, totalMs: 30_000 } as const;

/** What {@link Populating} works with. */
export interface PopulatingParts {
  readonly backend: Pick<VolumeBackend, 'claimPopulate' | 'releasePopulate'>;
  readonly mountRoot: Pick<MountRoot, 'usageOf' | 'isCopying' | 'markCopying'>;
  readonly engine: Pick<EngineClient, 'untilMounted'> | undefined;
  readonly host: string;
  readonly log: DriverLog;
}

/** A claim of this host. */
interface HeldClaim {
  /** The id of the Mount that has it. */
  readonly caller: string;
  readonly end: AbortController;
  /** Resolves when it is released, and nothing touches the volume for it any more. */
  readonly ended: Promise<void>;
}

/** Holds this host's claims to populate volumes, and waits for those of others. */
export class Populating {
  readonly #parts: PopulatingParts;
  /** By volume. */
  readonly #held = new Map<string, HeldClaim>();
  readonly #closed = new AbortController();

  constructor(parts: PopulatingParts) {
    this.#parts = parts;
  }

  /** Claims an empty volume for the Mount with this id. False: another Mount has the claim. Throws outages. */
  async claim(volume: string, caller: string, signal: AbortSignal): Promise<boolean> {
    const { backend, host } = this.#parts;
    const token = randomUUID();
    let isGranted = false;
    try {
      isGranted = await backend.claimPopulate(volume, { host, token }, signal);
      signal.throwIfAborted();
    } catch (error) {
      void this.#release(volume, token); // the claim may have been granted all the same
      throw error;
    }
    if (!isGranted) return false;
    const end = new AbortController();
    const ended = this.#hold(volume, token, end).finally(() => {
      if (this.#held.get(volume)?.end === end) this.#held.delete(volume);
    });
    this.#held.set(volume, { caller, end, ended });
    return true;
  }

  /** Whether a Mount of this host has the claim. */
  isHeld(volume: string): boolean {
    return this.#held.has(volume);
  }

  /** Releases the claim of this Mount soon, if it has one. */
  end(volume: string, caller: string): void {
    const held = this.#held.get(volume);
    if (held?.caller === caller) held.end.abort();
  }

  /** For a volume that has files and no claim. Throws CONFLICT if they are a part of an image's, and as `MountRoot.isCopying`. */
  async refusePartialCopy(volume: string): Promise<void> {
    if (!(await this.#parts.mountRoot.isCopying(volume))) return;
    throw new HoldfastError(
      'CONFLICT',
      `Docker has not finished copying the files of an image into volume '${volume}', because it or its host has died: remove the volume, and create the containers again. To use the files as they are, run 'setfattr -x ${COPY_MARK}' on the volume's directory`,
    );
  }

  /**
   * For the Unmount of a caller that was counted, also by an earlier driver: if it was for a copy, that is over. Call it after
   * the files are stored and before the volume is detached. True: a mark may have been removed. Never throws.
   */
  async unmounted(volume: string, caller: string): Promise<boolean> {
    const held = this.#held.get(volume);
    if (held !== undefined && held.caller !== caller) return false;
    // The claim ends first. A mark that it set later could not be removed from a block volume, which is detached by then.
    held?.end.abort();
    await held?.ended;
    const isMarked = await this.#parts.mountRoot.isCopying(volume).catch(() => false);
    if (isMarked) await this.#mark(volume, false);
    return isMarked || held !== undefined;
  }

  /** Stops the heartbeats. The claims are left to expire, because the engine may still be copying. */
  close(): void {
    this.#closed.abort();
  }

  /**
   * Resolves when the volume has no claim, and releases one whose holder has died. `ask` reads the volume from the cluster; its
   * errors are thrown, except DEADLINE. EBUSY when `isLate` says so.
   */
  async waitUntilFree(
    volume: string,
    ask: () => Promise<VolumeInfo | undefined>,
    isLate: () => boolean,
  ): Promise<void> {
    const isOwn = this.isHeld(volume);
    let last: PopulateClaim | undefined;
    let silentMs = 0;
    for (let waitMs = POLL_MS; !isLate(); waitMs = Math.min(2 * waitMs, POLL_MS_MAX)) {
      await pause(waitMs, this.#closed.signal);
      if (this.#closed.signal.aborted) break;
      if (isOwn && !this.isHeld(volume)) return;
      if (isOwn) continue;
      let claim: PopulateClaim | undefined;
      try {
        claim = (await ask())?.populating;
      } catch (error) {
        if (codeOf(error) === 'DEADLINE') continue;
        throw error;
      }
      if (claim === undefined) return;
      // Only the pauses count: while the cluster is slow to answer, heartbeats are held up too.
      const isSame = claim.token === last?.token && claim.heartbeats === last.heartbeats;
      silentMs = isSame ? silentMs + waitMs : 0;
      last = claim;
      if (silentMs >= EXPIRY_MS) await this.#expire(volume, claim);
    }
    throw new HoldfastError(
      'EBUSY',
      `Docker on ${last?.host ?? (isOwn ? 'this host' : 'another host')} is still copying the files of an image into volume '${volume}'; start the container again when that is done (Swarm does by itself)`,
    );
  }

  async #expire(volume: string, { host, token }: PopulateClaim): Promise<void> {
    const message = `${host} fell silent while it may have been copying the files of an image into this volume`;
    this.#parts.log.warn({ event: 'volume.populate-abandoned', volume, host, message });
    await this.#release(volume, token);
  }

  /** Sends heartbeats until the copy is over, and then releases the claim. Never throws. */
  async #hold(volume: string, token: string, end: AbortController): Promise<void> {
    const { backend, mountRoot, engine, host } = this.#parts;
    const over = AbortSignal.any([end.signal, this.#closed.signal]);
    let limits: typeof WITH_ENGINE | typeof WITHOUT_ENGINE = engine ? WITH_ENGINE : WITHOUT_ENGINE;
    const engineGone = new AbortController();
    engine?.untilMounted(volume, over).then(
      () => end.abort(),
      () => {
        limits = WITHOUT_ENGINE;
        if (!over.aborted) engineGone.abort();
      },
    );
    const marking = engine && this.#markCopy(volume, AbortSignal.any([over, engineGone.signal]));
    const beganAtMs = performance.now();
    let [grewAtMs, before] = [beganAtMs, { inodes: 1, blocks: 0 }];
    for (;;) {
      await pause(HEARTBEAT_MS, over);
      if (over.aborted) break;
      // A mount that is too busy to answer is not idle.
      const usage = await mountRoot.usageOf(volume).catch(() => undefined);
      const nowMs = performance.now();
      const isEmpty = usage !== undefined && usage.inodes <= 1;
      const isSame = usage?.inodes === before.inodes && usage.blocks === before.blocks;
      if (!isEmpty && !isSame) [grewAtMs, before] = [nowMs, usage ?? before];
      if (nowMs - grewAtMs >= (isEmpty ? limits.emptyMs : limits.idleMs)) break;
      if (nowMs - beganAtMs >= limits.totalMs) break;
      // A heartbeat that is lost is made up for by the next one.
      await withDeadline('a heartbeat', ANSWER_MS, (signal) =>
        backend.claimPopulate(volume, { host, token }, signal),
      ).catch(() => {});
    }
    end.abort();
    if (this.#closed.signal.aborted) return;
    // The volume may also have the mark of an earlier copy, and have been emptied since.
    const isCutShort = (await marking) === true && engineGone.signal.aborted;
    if (!isCutShort) await this.#mark(volume, false);
    await this.#release(volume, token);
  }

  /** Marks the volume when it has got its first file, unless `over` fires before. Resolves to whether it has. Never throws. */
  async #markCopy(volume: string, over: AbortSignal): Promise<boolean> {
    for (;;) {
      await pause(FIRST_FILE_MS, over);
      if (over.aborted) return false;
      const usage = await this.#parts.mountRoot.usageOf(volume).catch(() => undefined);
      if (over.aborted || (usage?.inodes ?? 0) <= 1) continue;
      await this.#mark(volume, true);
      return true;
    }
  }

  async #mark(volume: string, isCopying: boolean): Promise<void> {
    const { mountRoot, log } = this.#parts;
    await mountRoot
      .markCopying(volume, isCopying)
      .catch((error: unknown) =>
        log.debug({ event: 'populate.not-marked', volume, reason: String(error) }),
      );
  }

  /** Never throws: a claim that stays is released by the next Mount that waits for it. */
  async #release(volume: string, token: string): Promise<void> {
    const { backend, log } = this.#parts;
    await withDeadline(`releasing '${volume}'`, ANSWER_MS, (signal) =>
      backend.releasePopulate(volume, token, signal),
    ).catch((error: unknown) =>
      log.debug({ event: 'populate.not-released', volume, reason: String(error) }),
    );
  }
}
