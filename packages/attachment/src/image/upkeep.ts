/** Looks after the block volumes that are mounted on this host: freezes them for snapshots, grows them, and trims them. */
import { once } from 'node:events';
import {
  bytesText,
  type FreezeRequest,
  hasToGrow,
  type ImageNews,
  type ImageReport,
  type VolumeNumber,
} from '@holdfast/protocol';
import type { Activity, Log, Rounds, Workers } from '@holdfast/runtime';
import { canGrowMounted, geometryOf, growMounted, hasRoomToGrow } from './grow.ts';
import { HeldFreeze } from './held-freeze.ts';
import { imagePath } from './image.ts';
import { liftLimits } from './lift-limits.ts';
import { nodeOfLoopDevice, useOfLoopDevice } from './loop-device.ts';
import { measureImage, TRIM_STEP_BYTES, TrimTrigger, trimStep } from './trim.ts';

/** Milliseconds until the next look after a failure or a change of the host's uses; and while no block volume is attached. */
const AGAIN_MS = 500;
const NO_IMAGES_MS = 1_000;
/** For an answer of the leader, which may wait 4 s for news. */
const ANSWER_MS = 6_000;
/** Between two looks at what the images take. It is longer than ext4 takes to commit. */
const TRIM_MS = 10_000;

/** A block volume that is mounted on this host. */
export interface MountedImage {
  readonly volume: string;
  readonly number: VolumeNumber;
  /** The root of its file system. */
  readonly directory: string;
  /** Its loop device, as major:minor. */
  readonly device: string;
}

/** What {@link ImageUpkeep} works with. */
interface UpkeepParts {
  readonly host: string;
  readonly mountRoot: string;
  readonly log: Log;
  readonly workers: Workers;
  /** Of the volumes that the host uses. */
  readonly uses: Activity;
  readonly poll: (report: ImageReport, signal: AbortSignal) => Promise<ImageNews>;
  readonly images: () => MountedImage[];
  /** Whether a block volume is attached, though its image may not be in order yet. */
  readonly hasImages: () => boolean;
  /** Runs work while no process of this host does other work on the volume. */
  readonly locked: (name: string, work: () => Promise<void>) => Promise<void>;
}

/** What is known of one mount of an image. */
interface ImageState {
  /** The size that it was last asked to have. */
  wantedBytes: number;
  readonly trim: TrimTrigger;
}

interface Freeze {
  readonly held: HeldFreeze;
  /** Resolves when it has ended. */
  readonly done: Promise<unknown>;
}

/** Runs from its construction until it is closed. Several processes of a host may each have one. */
export class ImageUpkeep {
  readonly #parts: UpkeepParts;
  readonly #rounds: readonly Rounds[];
  readonly #closed = new AbortController();
  readonly #freezes = new Map<VolumeNumber, Freeze>();
  #requests: readonly FreezeRequest[] = [];
  /** By the use of the loop device. */
  #states = new Map<string, ImageState>();
  /** Ends the present poll, because there is something to report. */
  #news = new AbortController();

  constructor(parts: UpkeepParts) {
    this.#parts = parts;
    const { workers, uses } = parts;
    this.#rounds = [
      workers
        .add('image-requests', AGAIN_MS, () => this.#poll(), uses)
        .wakeOn(uses.onChange, AGAIN_MS),
      workers.add('image-trim', TRIM_MS, () => this.#trimAll()),
    ];
    for (const rounds of this.#rounds) rounds.start();
  }

  /** Resolves when all is thawed. Other work is not waited for, since it may wait for a quorum. */
  async close(): Promise<void> {
    this.#closed.abort();
    for (const rounds of this.#rounds) void rounds.stop();
    const frozen = [...this.#freezes.values()].filter(({ held }) => held.isFrozen);
    this.#follow([], []);
    await Promise.race([
      Promise.all(frozen.map(({ done }) => done)),
      once(AbortSignal.timeout(AGAIN_MS), 'abort'),
    ]);
  }

  async #poll(): Promise<number> {
    const { host, poll } = this.#parts;
    this.#news = new AbortController();
    const news = this.#news.signal;
    try {
      const images = this.#parts.images();
      if (images.length === 0) return this.#rest(this.#parts.hasImages() ? AGAIN_MS : NO_IMAGES_MS);
      const met = this.#requests.filter(({ id, volume }) =>
        this.#freezes.get(volume)?.held.hasMet(id),
      );
      const report = {
        host,
        volumes: images.map(({ number }) => number),
        known: this.#requests.map(({ id }) => id),
        met: met.map(({ id }) => id),
      };
      const signal = AbortSignal.any([news, this.#closed.signal, AbortSignal.timeout(ANSWER_MS)]);
      const { requests, sizes } = await poll(report, signal);
      signal.throwIfAborted();
      this.#follow(requests, this.#parts.images());
      for (const [index, image] of images.entries()) this.#grow(image, sizes[index] ?? 0);
      return 0;
    } catch {
      if (news.aborted) return 0;
      // Without the leader, nobody would say when to thaw.
      return this.#rest(AGAIN_MS);
    }
  }

  #rest(ms: number): number {
    this.#follow([], []);
    return ms;
  }

  /** Freezes what is requested, and thaws all else. */
  #follow(requests: readonly FreezeRequest[], images: readonly MountedImage[]): void {
    this.#requests = requests;
    const isRequested = (number: VolumeNumber): boolean =>
      requests.some((one) => one.volume === number);
    for (const [number, { held }] of this.#freezes) {
      if (isRequested(number)) continue;
      held.end();
      this.#freezes.delete(number);
    }
    for (const { id, volume } of requests) {
      const image = images.find(({ number }) => number === volume);
      if (image === undefined) continue;
      this.#freezes.getOrInsertComputed(volume, () => this.#freeze(image)).held.ask(id);
    }
  }

  #freeze(image: MountedImage): Freeze {
    const { log, mountRoot } = this.#parts;
    const held = new HeldFreeze(() => this.#news.abort());
    const done = this.#with(image, 'image.not-frozen', async () => {
      // At a volume's own pace, its page cache may take minutes to be written.
      await using _lifted = await liftLimits(mountRoot, image.number);
      if ((await held.keep(image.directory)) === 'overdue')
        log.warn({ event: 'image.thawed-early', volume: image.volume });
    });
    return { held, done };
  }

  #grow(image: MountedImage, bytes: number): void {
    const state = this.#stateOf(image);
    if (bytes <= state.wantedBytes) return;
    state.wantedBytes = bytes;
    const { log, mountRoot } = this.#parts;
    const { volume, number, directory } = image;
    void this.#with(image, 'image.not-grown', async () => {
      const device = await nodeOfLoopDevice(image.device);
      const geometry = await geometryOf(device);
      if (!hasToGrow(geometry, bytes)) return;
      if (!canGrowMounted() || !hasRoomToGrow(geometry, bytes)) {
        const why = canGrowMounted()
          ? 'a mounted file system cannot grow that far'
          : 'Holdfast lacks CAP_SYS_RESOURCE on this host';
        const message = `it grows to ${bytesText(bytes)} when it is attached the next time: ${why}`;
        return log.warn({ event: 'image.grows-later', volume, message });
      }
      await using _lifted = await liftLimits(mountRoot, number);
      await growMounted({ image: imagePath(mountRoot, number), device, directory }, bytes);
      log.info({ event: 'image.grown', volume, bytes });
    });
  }

  async #trimAll(): Promise<number> {
    const images = this.#parts.images();
    this.#states = new Map(images.map((image) => [keyOf(image), this.#stateOf(image)]));
    for (const image of images) await this.#trim(image);
    return TRIM_MS;
  }

  async #trim(image: MountedImage): Promise<void> {
    const { trim } = this.#stateOf(image);
    const path = imagePath(this.#parts.mountRoot, image.number);
    // A look that fails, as in an outage, is repeated in the next round.
    const measure = () => measureImage(path, image.directory).catch(() => undefined);
    const before = await measure();
    if (before === undefined || !trim.looked(before.wasteBytes)) return;
    for (let offset = 0; offset < before.bytes; offset += TRIM_STEP_BYTES) {
      const step = () => trimStep(image.directory, offset);
      if (this.#closed.signal.aborted || !(await this.#with(image, 'image.not-trimmed', step)))
        return;
    }
    const after = await measure();
    if (after !== undefined) trim.trimmed(after.wasteBytes, before.storedBytes - after.storedBytes);
  }

  #stateOf(image: MountedImage): ImageState {
    return this.#states.getOrInsertComputed(keyOf(image), () => ({
      wantedBytes: 0,
      trim: new TrimTrigger(),
    }));
  }

  /** Runs work under the volume's lock if the image is still mounted then. After a failure, it logs `event` and resolves to false. */
  async #with(image: MountedImage, event: string, work: () => Promise<void>): Promise<boolean> {
    const { locked, images, log } = this.#parts;
    const { volume, number, device } = image;
    try {
      await locked(volume, async () => {
        if (images().some((one) => one.number === number && one.device === device)) await work();
      });
      return true;
    } catch (error) {
      log.warn({ event, volume, reason: String(error) });
      return false;
    }
  }
}

function keyOf({ number, device }: MountedImage): string {
  return `${number} ${device} ${useOfLoopDevice(device).mark}`;
}
