import {
  filesWithInline,
  type InlineRegion,
  type InodeOfShard,
  inlineFile,
  inlineRegion,
  nextInlineRegion,
  treeShownBy,
} from '@holdfast/metadata';
import type { Command, HoldfastError, OperationAnswer } from '@holdfast/protocol';
import { Pace, Rounds } from '@holdfast/waiting';
import { Crowding, type RegionOfFile } from './crowding.ts';
import { INLINE_LIMITS, type InlineLimits } from './limits.ts';
import type { InlineMoverOptions } from './options.ts';
import type { SeenBytes } from './pack.ts';
import { Packer } from './packer.ts';
import { RegionReader } from './region-reader.ts';
import { Repacker } from './repacker.ts';
import { rewritesOf } from './rewrite.ts';
import { Settling } from './settling.ts';

/** What lasts for one round. */
interface Moving {
  readonly signal: AbortSignal;
  readonly packer: Packer;
  /** Made when it is first needed. */
  reader?: RegionReader;
}

/**
 * Moves the bytes of small writes out of the metadata into chunks, while this peer leads the shard:
 * chunk first, then the commands that refer to it. The bytes are the same before and after, so nobody
 * needs to be told, whatever they cache; what was overwritten in between stays overwritten. The {@link Repacker}
 * works beside it.
 */
export class InlineMover {
  readonly #options: InlineMoverOptions;
  readonly #limits: InlineLimits;
  readonly #settling: Settling;
  readonly #crowding: Crowding;
  readonly #pace: Pace;
  readonly #rounds = new Rounds((signal) => this.#round(signal));
  readonly #repacker: Repacker;
  #scanAtMs = Number.NEGATIVE_INFINITY;
  #countedBytes = 0;
  #isLeading = false;

  constructor(options: InlineMoverOptions) {
    this.#options = options;
    this.#limits = { ...INLINE_LIMITS, ...options.limits };
    this.#repacker = new Repacker(options, this.#limits);
    this.#settling = new Settling(this.#limits);
    this.#pace = new Pace(this.#limits.bytesPerSecond);
    this.#crowding = new Crowding({
      writesMax: this.#limits.crowdingWrites,
      onCrowding: () => this.#rounds.wake(),
    });
  }

  /** Begins, or goes on, with leadership. */
  start(): void {
    this.#isLeading = true;
    this.#settling.clear();
    this.#crowding.clear();
    this.#scanAtMs = Number.NEGATIVE_INFINITY;
    this.#rounds.start();
    this.#repacker.start();
  }

  /** Ends at once: what is under way is given up, not finished. */
  async stop(): Promise<void> {
    this.#isLeading = false;
    this.#options.metrics.resigned(this.#options.shard);
    await Promise.all([this.#rounds.stop(), this.#repacker.stop()]);
  }

  /** Keeps up with what was applied. */
  applied(command: Command, answer: OperationAnswer): void {
    if (!this.#isLeading) return;
    const volume = treeShownBy(this.#options.state, command.volume);
    this.#crowding.applied({ ...command, volume }, answer);
  }

  /** A command was refused here: when a region with too many pieces was why, that is looked at at once. */
  refused({ operation, volume: home }: Command, detail: HoldfastError['detail'] = {}): void {
    const region = detail['crowdedRegion'];
    if (!this.#isLeading || typeof region !== 'number' || !('ino' in operation)) return;
    const volume = treeShownBy(this.#options.state, home);
    this.#crowding.refused({ file: { volume, ino: operation.ino }, region });
  }

  async #round(signal: AbortSignal): Promise<number> {
    const { now, metrics, shard } = this.#options;
    const { intervalMs, failedMs } = this.#limits;
    const how = { limits: this.#limits, pace: this.#pace, movedBytes: metrics.movedBytes, signal };
    const round = { signal, packer: new Packer(this.#options, how) };
    try {
      await this.#moveCrowded(round);
      if (now() >= this.#scanAtMs) {
        await this.#moveSettled(round);
        this.#scanAtMs = now() + intervalMs;
      }
      return Math.max(0, this.#scanAtMs - now());
    } catch (error) {
      // Nothing is lost: bytes are where they were, or in their chunk. Another round goes on.
      if (signal.aborted) return failedMs;
      metrics.failures.inc({ shard });
      this.#options.onError?.(shard, error);
      return failedMs;
    }
  }

  async #moveCrowded(round: Moving): Promise<void> {
    for (const crowded of this.#crowding.take()) {
      if (round.signal.aborted) return;
      await this.#moveRegion(crowded, 0, round);
    }
    await round.packer.flush();
  }

  async #moveSettled(round: Moving): Promise<void> {
    const { state, metrics, shard } = this.#options;
    const { filesPerLook } = this.#limits;
    this.#countedBytes = 0;
    let files: InodeOfShard[] = [];
    do {
      files = await filesWithInline(state, files.at(-1), filesPerLook);
      for (const file of files) {
        if (round.signal.aborted) return;
        await this.#moveFile(file, round);
      }
    } while (files.length === filesPerLook);
    await round.packer.flush();
    if (!round.signal.aborted) metrics.inlineBytes.set({ shard }, this.#countedBytes);
  }

  async #moveFile(file: InodeOfShard, round: Moving): Promise<void> {
    const { state, now, nowNs } = this.#options;
    const seen = inlineFile(state, file);
    if (seen === undefined) return;
    this.#countedBytes += seen.inlineBytes;
    const settled = this.#settling.settledUpTo(file, seen, { ms: now(), ns: nowNs() });
    if (settled === 0) return;
    for (let from = 0; ; ) {
      const region = await nextInlineRegion(state, file, from);
      if (region === undefined || round.signal.aborted) return;
      await this.#moveRegion({ file, region }, settled, round);
      from = region + 1;
    }
  }

  /** `settled`: inline bytes up to this content version move; 0 for a region that has gathered many writes. */
  async #moveRegion({ file, region }: RegionOfFile, settled: number, round: Moving): Promise<void> {
    const look = inlineRegion(this.#options.state, file, region);
    if (look === undefined) return;
    // All of one look is read in its turn: afterwards other commands are applied.
    const { crowdedPieces, scatteredChunks } = this.#limits;
    const isCrowded = look.pieceCount >= crowdedPieces;
    const isScattered = look.chunkCount >= scatteredChunks;
    const chosen = this.#chosen(file, look, isCrowded ? Number.POSITIVE_INFINITY : settled);
    const isWhole = isCrowded || (isScattered && (settled === 0 || chosen.length > 0));
    const whole = isWhole ? this.#wholeRegion({ file, region }, isScattered, round) : undefined;
    for (const seen of (await whole) ?? chosen) await round.packer.add(file.volume, seen);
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
    round: Moving,
  ): Promise<SeenBytes[] | undefined> {
    round.reader ??= new RegionReader(this.#options, {
      limits: this.#limits,
      signal: round.signal,
    });
    try {
      const { extents, contentVersion } = await round.reader.look({ file, region });
      const seen: SeenBytes[] = [];
      const rules = { extentsMax: this.#limits.rangesPerPart, isEvery };
      for (const rewrite of rewritesOf(extents, rules)) {
        const bytes = await round.reader.read(rewrite);
        const beside = rewrite.extents.filter(({ source }) => source.kind !== 'inline');
        seen.push({ ino: file.ino, contentVersion, offset: rewrite.offset, bytes, beside });
      }
      return seen;
    } catch (error) {
      if (round.signal.aborted) throw error;
      return undefined;
    }
  }
}
