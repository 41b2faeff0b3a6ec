import {
  filesWithInline,
  type InlineRegion,
  type InodeOfShard,
  inlineFile,
  inlineRegion,
  nextInlineRegion,
  treeShownBy,
} from '@holdfast/metadata';
import {
  type Command,
  HoldfastError,
  type OperationAnswer,
  type VolumeNumber,
} from '@holdfast/protocol';
import { type OnFailure, RateLimiter, type Rounds } from '@holdfast/runtime';
import { Crowding, type RegionOfFile } from './crowding.ts';
import { rewritesOf } from './defragment.ts';
import { INLINE_LIMITS, type InlineLimits } from './limits.ts';
import type { InlineMoverOptions } from './options.ts';
import type { SeenBytes } from './pack.ts';
import { Packer } from './packer.ts';
import { PinnedRepacker } from './pinned-repacker.ts';
import { RegionReader } from './region-reader.ts';
import { Repacker } from './repacker.ts';
import { Settling } from './settling.ts';

/** What lasts for one turn of one volume. */
interface Moving {
  readonly volume: VolumeNumber;
  readonly signal: AbortSignal;
  readonly packer: Packer;
  /** Made when it is first needed. */
  reader?: RegionReader;
  /** A chunk was out of reach. Finding that out takes seconds each time. */
  hasOutage?: boolean;
  hasFailed?: boolean;
}

/**
 * Moves the bytes of small writes out of the metadata into chunks, while this peer leads the shard:
 * chunk first, then the commands that refer to it. The bytes are the same before and after, so nobody
 * needs to be told, whatever they cache; what was overwritten in between stays overwritten. The {@link Repacker}
 * works beside it.
 *
 * One scan goes through all volumes for bytes that have settled. Writers may be waiting for crowded regions, so these
 * are moved beside the scan, each volume's by themselves.
 */
export class InlineMover {
  readonly #options: InlineMoverOptions;
  readonly #limits: InlineLimits;
  readonly #settling: Settling;
  readonly #crowding: Crowding;
  readonly #pace: RateLimiter;
  readonly #scans: Rounds;
  readonly #crowdedRounds: Rounds;
  /** Volumes whose crowded regions are being moved. */
  readonly #underWay = new Map<VolumeNumber, Promise<void>>();
  readonly #repacker: Repacker;
  readonly #pinnedRepacker: PinnedRepacker;
  #countedBytes = 0;
  #isLeading = false;

  constructor(options: InlineMoverOptions) {
    this.#options = options;
    this.#limits = { ...INLINE_LIMITS, ...options.limits };
    this.#scans = options.workers.add(
      'inline-move',
      this.#limits.failedMs,
      this.#scan.bind(this),
      'local-shards',
    );
    const beginCrowded = async (signal: AbortSignal) => this.#beginCrowded(signal);
    this.#crowdedRounds = options.workers.add(
      'inline-move',
      this.#limits.intervalMs,
      beginCrowded,
      'local-shards',
    );
    this.#repacker = new Repacker(options, this.#limits);
    this.#pinnedRepacker = new PinnedRepacker(options, this.#limits);
    this.#settling = new Settling(this.#limits);
    this.#pace = new RateLimiter(this.#limits.bytesPerSecond, { burstMs: 1_000 });
    this.#crowding = new Crowding({
      writesMax: this.#limits.crowdingWrites,
      onCrowding: () => this.#crowdedRounds.wake(),
    });
  }

  /** Begins, or goes on, with leadership. */
  start(): void {
    this.#isLeading = true;
    this.#settling.clear();
    this.#crowding.clear();
    this.#scans.start();
    this.#crowdedRounds.start();
    this.#repacker.start();
    this.#pinnedRepacker.start();
  }

  /** Ends at once: what is under way is given up, not finished. */
  async stop(): Promise<void> {
    this.#isLeading = false;
    this.#options.metrics.resigned(this.#options.shard);
    await Promise.all([
      this.#scans.stop(),
      this.#crowdedRounds.stop(),
      this.#repacker.stop(),
      this.#pinnedRepacker.stop(),
      ...this.#underWay.values(),
    ]);
  }

  /** Keeps up with what was applied. */
  applied(command: Command, answer: OperationAnswer): void {
    if (!this.#isLeading) return;
    const volume = treeShownBy(this.#options.state, command.volume);
    this.#crowding.applied({ ...command, volume }, answer);
    if (answer.snapshot !== undefined) this.#pinnedRepacker.changed(volume);
    if (command.operation.op !== 'write-extents') return;
    const bytes = command.operation.extents.reduce((sum, { length }) => sum + length, 0);
    this.#repacker.wrote(volume, bytes);
  }

  /** A command was refused here: when a region with too many pieces was why, that is looked at at once. */
  refused({ operation, volume: home }: Command, detail: HoldfastError['detail'] = {}): void {
    const region = detail['crowdedRegion'];
    if (!this.#isLeading || typeof region !== 'number' || !('ino' in operation)) return;
    const volume = treeShownBy(this.#options.state, home);
    this.#crowding.refused({ file: { volume, ino: operation.ino }, region });
  }

  #turnOf(volume: VolumeNumber, signal: AbortSignal): Moving {
    const { movedBytes } = this.#options.metrics;
    const how = { limits: this.#limits, pace: this.#pace, movedBytes, signal };
    return { volume, signal, packer: new Packer(this.#options, how) };
  }

  /** Nothing is lost: bytes are where they were, or in their chunk. Another turn goes on. */
  #failed(error: unknown, signal: AbortSignal): void {
    if (signal.aborted) return;
    const { metrics, shard } = this.#options;
    metrics.failures.inc({ shard });
    this.#options.onError?.(shard, error);
  }

  #beginCrowded(signal: AbortSignal): number {
    for (const volume of this.#crowding.volumes()) {
      if (this.#underWay.size >= this.#limits.crowdedVolumes) break;
      if (this.#underWay.has(volume)) continue;
      const moving = this.#moveCrowded(this.#turnOf(volume, signal))
        .catch((error: unknown) => this.#failed(error, signal))
        .finally(() => {
          this.#underWay.delete(volume);
          this.#crowdedRounds.wake();
        });
      this.#underWay.set(volume, moving);
    }
    return this.#limits.intervalMs;
  }

  async #moveCrowded(turn: Moving): Promise<void> {
    const regions = this.#crowding.take(turn.volume);
    if ((await turn.packer.policyOf(turn.volume)) === undefined) return;
    for (const crowded of regions) {
      if (turn.signal.aborted) return;
      await this.#moveRegion(crowded, 0, turn);
    }
    await turn.packer.flush();
  }

  async #scan(signal: AbortSignal, failed: OnFailure): Promise<number> {
    try {
      await this.#moveSettled(signal);
      return this.#limits.intervalMs;
    } catch (error) {
      this.#failed(error, signal);
      failed(error);
      return this.#limits.failedMs;
    }
  }

  /** A failure ends the turn of its volume. The first is thrown when the others have had theirs. */
  async #moveSettled(signal: AbortSignal): Promise<void> {
    const { state, metrics, shard } = this.#options;
    const { filesPerLook } = this.#limits;
    const failures: unknown[] = [];
    let turn: Moving | undefined;
    const failed = (error: unknown): void => {
      failures.push(error);
      if (turn !== undefined) turn.hasFailed = true;
    };
    this.#countedBytes = 0;
    let files: InodeOfShard[] = [];
    do {
      files = await filesWithInline(state, files.at(-1), filesPerLook);
      for (const file of files) {
        if (signal.aborted) return;
        if (turn?.volume !== file.volume) {
          await turn?.packer.flush().catch(failed);
          turn = this.#turnOf(file.volume, signal);
        }
        await this.#moveFile(file, turn).catch(failed);
      }
    } while (files.length === filesPerLook);
    await turn?.packer.flush().catch(failed);
    if (!signal.aborted) metrics.inlineBytes.set({ shard }, this.#countedBytes);
    if (failures.length > 0) throw failures[0];
  }

  async #moveFile(file: InodeOfShard, turn: Moving): Promise<void> {
    const { state, now, nowNs } = this.#options;
    const seen = inlineFile(state, file);
    if (seen === undefined) return;
    this.#countedBytes += seen.inlineBytes;
    const settled = this.#settling.settledUpTo(file, seen, { ms: now(), ns: nowNs() });
    if (settled === 0 || turn.hasFailed) return;
    // What cannot be stored is not read, and uses up none of the pace.
    if ((await turn.packer.policyOf(file.volume)) === undefined) return;
    for (let from = 0; ;) {
      const region = await nextInlineRegion(state, file, from);
      if (region === undefined || turn.signal.aborted) return;
      await this.#moveRegion({ file, region }, settled, turn);
      from = region + 1;
    }
  }

  /** `settled`: inline bytes up to this content version move; 0 for a region that has gathered many writes. */
  async #moveRegion({ file, region }: RegionOfFile, settled: number, turn: Moving): Promise<void> {
    const look = inlineRegion(this.#options.state, file, region);
    if (look === undefined) return;
    // All of one look is read in its turn: afterwards other commands are applied.
    const { crowdedPieces, scatteredChunks } = this.#limits;
    const isCrowded = look.pieceCount >= crowdedPieces;
    const isScattered = look.chunkCount >= scatteredChunks;
    const chosen = this.#chosen(file, look, isCrowded ? Number.POSITIVE_INFINITY : settled);
    const isWhole = isCrowded || (isScattered && (settled === 0 || chosen.length > 0));
    // Other volumes wait behind the scan.
    const mayRead = settled === 0 || !turn.hasOutage;
    const whole =
      isWhole && mayRead ? this.#wholeRegion({ file, region }, isScattered, turn) : undefined;
    for (const seen of (await whole) ?? chosen) await turn.packer.add(file.volume, seen);
  }

  #chosen({ ino }: InodeOfShard, look: InlineRegion, settled: number): SeenBytes[] {
    const { contentVersion } = look;
    return look.inline
      .filter(({ version }) => version <= settled)
      .map((piece) => ({ ino, contentVersion, offset: piece.offset, bytes: look.read(piece) }));
  }

  /**
   * All of a region in many pieces, or of many chunks, so that they become few; undefined when a chunk
   * of it cannot be read: then only its inline bytes move.
   */
  async #wholeRegion(
    { file, region }: RegionOfFile,
    isEvery: boolean,
    turn: Moving,
  ): Promise<SeenBytes[] | undefined> {
    turn.reader ??= new RegionReader(this.#options, {
      limits: this.#limits,
      signal: turn.signal,
    });
    try {
      const { extents, contentVersion } = await turn.reader.look({ file, region });
      const seen: SeenBytes[] = [];
      const rules = { extentsMax: this.#limits.rangesPerPart, isEvery };
      for (const rewrite of rewritesOf(extents, rules)) {
        const bytes = await turn.reader.read(rewrite);
        const beside = rewrite.extents.filter(({ source }) => source.kind !== 'inline');
        seen.push({ ino: file.ino, contentVersion, offset: rewrite.offset, bytes, beside });
      }
      return seen;
    } catch (error) {
      if (turn.signal.aborted) throw error;
      turn.hasOutage ||= error instanceof HoldfastError && error.kind === 'outage';
      return undefined;
    }
  }
}
