/**
 * A new mount daemon keeps other hosts waiting until the answers of the one before have run out. That wait need not begin
 * anew after a daemon that let the kernel cache nothing. Otherwise daemons that keep dying would never give a volume back.
 */
import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { VolumeNumber } from '@holdfast/protocol';

/** An empty file `<volume>.<end of the wait>` for each such volume. Without it the wait is a full one, so it may be missing. */
export class QuietVolumes {
  readonly #directory: string | undefined;
  readonly #nowMs: () => number;
  /** When the answers of earlier daemons run out. */
  readonly #untilMs = new Map<VolumeNumber, number>();
  readonly #answered = new Set<VolumeNumber>();

  /** Without a directory nothing is noted. `nowMs`: of a clock that all processes share, and that never jumps. */
  constructor(directory: string | undefined, nowMs = hostClockMs) {
    this.#directory = directory;
    this.#nowMs = nowMs;
    for (const name of namesIn(directory)) {
      const [volume, untilMs] = name.split('.').map(Number);
      if (untilMs !== undefined) this.#untilMs.set(volume as VolumeNumber, untilMs);
    }
  }

  /** Milliseconds until the answers of earlier daemons have run out. `fullMs`: the wait when nothing is known of them. */
  waitMs(volume: VolumeNumber, fullMs: number): number {
    const known = this.#untilMs.get(volume);
    if (known !== undefined) return Math.min(fullMs, known - this.#nowMs());
    if (fullMs <= 0 || this.#directory === undefined || this.#answered.has(volume)) return fullMs;
    const untilMs = Math.ceil(this.#nowMs() + fullMs);
    this.#untilMs.set(volume, untilMs);
    try {
      mkdirSync(this.#directory, { recursive: true, mode: 0o700 });
      writeFileSync(join(this.#directory, `${volume}.${untilMs}`), '');
    } catch {
      // No room: the next daemon waits anew.
    }
    return fullMs;
  }

  /** To be told before the kernel gets an answer that it may keep. */
  answering(volume: VolumeNumber): void {
    if (this.#answered.has(volume)) return;
    const untilMs = this.#untilMs.get(volume);
    if (untilMs !== undefined && this.#directory !== undefined)
      rmSync(join(this.#directory, `${volume}.${untilMs}`), { force: true });
    this.#answered.add(volume);
  }
}

function namesIn(directory: string | undefined): string[] {
  try {
    return directory === undefined ? [] : readdirSync(directory);
  } catch (error) {
    // A file that is passed over would not be removed, and would mislead the next daemon.
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    return [];
  }
}

function hostClockMs(): number {
  return Number(process.hrtime.bigint() / 1_000_000n);
}
