/** Knows which volumes of a mount hold images, and which of those are open. */
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import type { VolumeNumber } from '@holdfast/protocol';

/**
 * The block volumes whose image a program of this host has looked for. They are noted in a file, one line `number name` each,
 * because the next daemon may start during an outage, and must not fail their I/O for want of the registry.
 */
export class KnownImages {
  readonly #path: string;
  readonly #names = new Map<VolumeNumber, string>();
  readonly #opens = new Map<VolumeNumber, number>();

  constructor(path: string) {
    this.#path = path;
    // What follows the last line was being written when a daemon was killed, and was never answered.
    const lines = existsSync(path) ? readFileSync(path, 'utf8').split('\n').slice(0, -1) : [];
    for (const line of lines) {
      const [, number, name] = /^(\d+) (\S+)$/.exec(line) ?? [];
      if (name !== undefined) this.#names.set(Number(number) as VolumeNumber, name);
    }
  }

  /** Notes a block volume. Throws the file system's errors. */
  add(volume: VolumeNumber, name: string): void {
    if (this.#names.get(volume) === name) return;
    appendFileSync(this.#path, `\n${volume} ${name}\n`, { mode: 0o600 });
    this.#names.set(volume, name);
  }

  has(volume: VolumeNumber): boolean {
    return this.#names.has(volume);
  }

  /** Counts files of a volume that were opened (1) or closed (-1). Other volumes than block volumes are not counted. */
  count(volume: VolumeNumber, change: 1 | -1): void {
    if (!this.#names.has(volume)) return;
    const opens = (this.#opens.get(volume) ?? 0) + change;
    if (opens > 0) this.#opens.set(volume, opens);
    else this.#opens.delete(volume);
  }

  /** Whether any image is open. */
  get isAnyOpen(): boolean {
    return this.#opens.size > 0;
  }

  /** The names of the volumes whose image is open. */
  open(): ReadonlyMap<VolumeNumber, string> {
    return new Map([...this.#names].filter(([volume]) => this.#opens.has(volume)));
  }

  /** The name of a volume whose image is open. */
  nameOfOpen(volume: VolumeNumber): string | undefined {
    return this.#opens.has(volume) ? this.#names.get(volume) : undefined;
  }

  /** The volume of that name, if its image is open. */
  openNamed(name: string): VolumeNumber | undefined {
    return [...this.#opens.keys()].find((volume) => this.#names.get(volume) === name);
  }
}
