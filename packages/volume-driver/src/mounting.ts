/** Answers Mount and Unmount. */
import { ENGINE_USE } from '@holdfast/attachment/mount-counts';
import { codeOf, HoldfastError } from '@holdfast/protocol';
import type { VolumeInfo } from './backend.ts';
import type { DatabaseGuard } from './database-guard.ts';
import type { DriverParts } from './driver-parts.ts';
import { CALL_MS, EngineCall } from './engine-call.ts';
import { checkedVolumeName } from './options.ts';

/** Milliseconds for a Mount that waits while an image's files are copied, and of that for the wait. The engine gives it 120,000. */
const LONG_MOUNT_MS = 110_000;
const POPULATE_WAIT_MS = 90_000;
/** Milliseconds of a call to store what was written. */
const FLUSH_MS = 40_000;
/** Milliseconds of a Mount that are left when it gives up waiting for a volume to be filled, or free. */
const RESERVE_MS = 10_000;
/** Milliseconds between two tries to get it. */
const AGAIN_MS = 500;
/** Milliseconds for containers that use a volume on another host to end, when one host at a time may use it. */
const ENDING_MS = 5_000;

/** Decides when a container may have a volume, and stores what it wrote. `Attachments` counts the containers. */
export class Mounting {
  readonly #parts: DriverParts;
  readonly #databases: DatabaseGuard;

  constructor(parts: DriverParts, databases: DatabaseGuard) {
    this.#parts = parts;
    this.#databases = databases;
  }

  /** Where the volume is on this host; '' when no caller has it mounted. Never asks the cluster. */
  path(name: string): string {
    const { attachments, mountRoot } = this.#parts;
    return attachments.mounts.count(name) > 0 ? mountRoot.mountpointOf(name) : '';
  }

  /**
   * Counts a caller and answers where the volume is. For a new caller the mount must answer, and for the first one of this
   * host the cluster too. When it throws, a new caller is not counted; for one that is known, see MountCounts.addRefused.
   * It waits while an engine copies the files of an image into the volume: see populating.ts.
   */
  async mount(name: string, id: string): Promise<string> {
    const { attachments, mountRoot, quorum, populating } = this.#parts;
    const { mounts, queue } = attachments;
    checkedVolumeName(name);
    const whole = new EngineCall(quorum, LONG_MOUNT_MS);
    const wait = new EngineCall(quorum, POPULATE_WAIT_MS);
    const { engineChanges } = mounts;
    // `docker cp` of a running container. After a refusal, Docker 20.10 would send no Unmount when that container stops.
    // So it does not wait in the queue, where it might time out.
    const isAgain = mounts.has(name, id) && (await mountRoot.isFuse());
    if (isAgain && attachments.addMountAgain(name, id)) return this.path(name);
    try {
      for (;;) {
        const call = new EngineCall(quorum, whole.atMost(CALL_MS));
        const folder = await queue.run(name, () => this.#tryMount(name, id, call, engineChanges));
        if (folder !== undefined) return folder;
        // Outside the queue, because the Unmount that ends the wait may be one of this host.
        await populating.waitUntilFree(
          name,
          () => this.#volume(name, whole),
          () => wait.atMost(CALL_MS) === 0,
        );
      }
    } catch (error) {
      // Also when it timed out in the queue.
      attachments.refuseMount(name, id);
      populating.end(name, id);
      throw this.#parts.givenUp?.noted(error) ?? error;
    }
  }

  /** Where the volume is; undefined, and the caller is not counted, while another Mount has the claim to populate it. */
  async #tryMount(
    name: string,
    id: string,
    call: EngineCall,
    engineChanges: number,
  ): Promise<string | undefined> {
    const { attachments, catalogue } = this.#parts;
    const isFirst = attachments.mounts.count(name) === 0;
    const isLost = !attachments.isAttached(name, ENGINE_USE);
    // Before it is attached, which would keep the restore that mends it from running.
    const known = await catalogue.get(name).catch(() => undefined);
    refuseMarked(known?.value);
    if (isFirst || isLost || (await this.#isReleased(name))) await this.#attach(name, call);
    if (isFirst && known?.isFresh !== true) refuseMarked(await this.#volume(name, call));
    const admit = async (): Promise<string | undefined> => {
      const folder = await this.#folder(name, call);
      return (await this.#mayStart(name, id, call)) ? folder : undefined;
    };
    const folder = await admit().catch(async (error: unknown) => {
      if (codeOf(error) !== 'EBUSY') throw error;
      // Another host has taken it over, whatever is still counted here. The cluster knows which.
      await this.#attach(name, call);
      return admit();
    });
    if (folder === undefined) return undefined;
    attachments.addMount(name, id, engineChanges);
    if (isFirst) this.#databases.afterFirstMount(name);
    return folder;
  }

  /** False while another Mount has the claim to populate the volume. Throws when another host has a database there. */
  async #mayStart(name: string, id: string, call: EngineCall): Promise<boolean> {
    const { attachments, mountRoot, catalogue, populating } = this.#parts;
    if (populating.isHeld(name)) return false;
    const what = `mounting '${name}'`;
    const isUsedHere = attachments.mounts.count(name) > 0;
    const firstEntry = async () => {
      if (isUsedHere) await attachments.guardServers(name);
      return mountRoot.entriesOf(name, [], 1);
    };
    const entries = await call.askForContainer(what, firstEntry, CALL_MS);
    // A host that uses the volume already goes on starting containers while the registry cannot be asked.
    if (isUsedHere && (await catalogue.get(name).catch(() => undefined))?.isFresh !== true)
      return true;
    if (entries.length === 0)
      return call.askForContainer(what, (signal) => populating.claim(name, id, signal));
    // The claim is read after the listing: whoever has made those entries had it before.
    const volume = await this.#volume(name, call);
    if (volume?.populating !== undefined) return false;
    await call.askForContainer(what, () => populating.refusePartialCopy(name), CALL_MS);
    if (isUsedHere || volume?.isAccessUnset !== true) return true;
    if (await this.#databases.beforeFirstMount(volume, call, () => this.detach(name, call)))
      await this.#attach(name, call);
    return true;
  }

  /** What the cluster says of the volume now, for a container that starts. */
  #volume(name: string, call: EngineCall): Promise<VolumeInfo | undefined> {
    const { backend } = this.#parts;
    return call.askForContainer(`volume '${name}'`, (signal) => backend.get(name, signal));
  }

  /**
   * Whether the cluster says that this host does not use a volume which is counted here. It was released by force then, and
   * the name may be another volume's by now. If the cluster does not answer soon, that is left to the reconciliation.
   */
  async #isReleased(name: string): Promise<boolean> {
    const { attachments, catalogue, host } = this.#parts;
    const known = await catalogue.get(name).catch(() => undefined);
    if (known?.isFresh === true) return known.value?.inUseBy.includes(host) !== true;
    attachments.reconciliation.request();
    return false;
  }

  /**
   * Takes one Mount of this caller back; success when it has none. What was written is stored first.
   * An error tells that this could not be done; the count is gone.
   */
  async unmount(name: string, id: string): Promise<void> {
    const { attachments, quorum, log, populating } = this.#parts;
    const { mounts, queue, reconciliation } = attachments;
    const call = new EngineCall(quorum);
    let hasBegun = false;
    const ended = queue.run(name, async () => {
      hasBegun = true;
      if (!mounts.has(name, id)) {
        // A container may have written, although its count was lost.
        await this.#flush(name, call).catch((error: unknown) =>
          log.warn({ event: 'unmount.not-flushed', volume: name, reason: String(error) }),
        );
        return reconciliation.request();
      }
      try {
        await this.#flush(name, call);
        if (await populating.unmounted(name, id)) await this.#flush(name, call);
        if (mounts.count(name) === 1) void this.#databases.search(name); // Docker does not wait for it
      } finally {
        // Not before: when this driver is killed during the flush, the next one gets the same call.
        await attachments.endMount(name, id, (detach) => call.ask(`detaching '${name}'`, detach));
      }
    });
    await ended.finally(() => {
      populating.end(name, id);
      // It timed out in the queue, and the engine sends no Unmount a second time.
      if (!hasBegun) attachments.dropMount(name, id);
    });
  }

  /** Without a quorum the mount goes on trying, and the engine does not wait for that. */
  async #flush(name: string, call: EngineCall): Promise<void> {
    const { mountRoot, quorum } = this.#parts;
    checkedVolumeName(name);
    await quorum.askForContainer(`storing what was written to '${name}'`, CALL_MS, () =>
      mountRoot.flush(name, call.atMost(FLUSH_MS)),
    );
  }

  /**
   * A volume that is being filled, or in use on another host, is waited for, as long as a call may take. So is a majority
   * that is slow, as it may be just when a host has died and its containers start here.
   */
  async #attach(name: string, call: EngineCall): Promise<void> {
    const { attachments, patienceMs } = this.#parts;
    for (;;) {
      try {
        await call.askForContainer(`attaching '${name}'`, (signal) =>
          attachments.attach(name, { id: ENGINE_USE }, signal),
        );
        return;
      } catch (error) {
        const { restoring, usedBy, isSilent, isPassing } =
          error instanceof HoldfastError ? error.detail : {};
        if (restoring === true) await this.#checkIncomplete(name, call);
        else if (isPassing === true) {
          if (!call.isWithin(patienceMs)) throw error;
        } else if (usedBy !== undefined) {
          // A host that is silent may have died: then its use ends by itself.
          if (call.atMost(CALL_MS) < (isSilent === true ? RESERVE_MS : CALL_MS - ENDING_MS))
            throw error;
        } else if (codeOf(error) !== 'DEADLINE' || call.atMost(CALL_MS) < 2 * RESERVE_MS)
          throw error;
      }
      await new Promise((resolve) => setTimeout(resolve, AGAIN_MS));
    }
  }

  /** Where the volume is mounted; waits for a mount that is starting. */
  async #folder(name: string, call: EngineCall): Promise<string> {
    const { mountRoot, quorum } = this.#parts;
    for (;;) {
      try {
        return await quorum.askForContainer(`mounting '${name}'`, CALL_MS, () =>
          mountRoot.requireFolder(name),
        );
      } catch (error) {
        const isAbsent = error instanceof HoldfastError && error.code === 'UNREACHABLE';
        if (!isAbsent || !call.isWithin(this.#parts.patienceMs)) throw error;
      }
      await new Promise((resolve) => setTimeout(resolve, AGAIN_MS));
    }
  }

  /** Has somebody fill it. EBUSY when time is up, CONFLICT when it failed; both tell how far it is. */
  async #checkIncomplete(name: string, call: EngineCall): Promise<void> {
    const { backend } = this.#parts;
    const { incomplete } = (await this.#volume(name, call)) ?? {};
    if (incomplete === undefined) return;
    if (incomplete.hasFailed)
      throw new HoldfastError(
        'CONFLICT',
        `volume '${name}': ${incomplete.text}; create it again to try once more, or remove it`,
      );
    if (!incomplete.isClaimed) backend.fill(name);
    if (call.atMost(CALL_MS) < RESERVE_MS)
      throw new HoldfastError(
        'EBUSY',
        `volume '${name}' is not complete yet: ${incomplete.text}; ask again later (Swarm does by itself)`,
      );
  }

  /** Ends the engine's use of a volume that no container has. Throws as `Attachments.detach`, and outages. */
  async detach(name: string, call: EngineCall): Promise<void> {
    await call.ask(`detaching '${name}'`, (signal) =>
      this.#parts.attachments.detach(name, ENGINE_USE, signal),
    );
  }
}

function refuseMarked(volume: VolumeInfo | undefined): void {
  if (volume?.refusal !== undefined) throw new HoldfastError('CONFLICT', volume.refusal);
}
