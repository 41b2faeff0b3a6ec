/** Picks the words of commands. There are few names, so that commands meet on the same things. Pure. */
import type { Random } from '../simulation/random.ts';
import { assume, hasVolume, type Model, type Volume } from './model.ts';

const VOLUME_NAMES = ['a', 'b', 'c', 'd', 'e'];

/** Each method throws Inapplicable if there is nothing to pick. */
export class Chooser {
  readonly #model: Model;
  readonly #random: Random;
  readonly #lastLine: string;

  constructor(model: Model, random: Random, lastLine = '') {
    this.#lastLine = lastLine;
    this.#model = model;
    this.#random = random;
  }

  one<T>(...values: readonly T[]): T {
    assume(values.length > 0);
    return this.#random.pick(values);
  }

  /** Each with a probability of a third, between blanks. */
  some(...words: readonly string[]): string {
    return words.filter(() => this.#random.chance(1 / 3)).join(' ');
  }

  /** The seed of some data. */
  seed(): string {
    return String(this.#random.between(1, 999));
  }

  /** Often one that the last command has named: faults lie where several commands meet. */
  volume(fits: (volume: Volume) => boolean = () => true): Volume {
    const fitting = this.#model.volumes.filter(fits);
    const named = fitting.filter(({ name }) => this.#lastLine.split(/\W/).includes(name));
    return this.one(...(named.length > 0 && this.#random.chance(0.5) ? named : fitting));
  }

  /** One volume or two, as `a,b`. */
  volumes(fits: (volume: Volume) => boolean = () => true): string {
    const other = this.one(...this.#model.volumes.filter(fits));
    return [...new Set([this.volume(fits).name, other.name])].sort().join();
  }

  freeName(): string {
    return this.one(...VOLUME_NAMES.filter((name) => !hasVolume(this.#model, name)).slice(0, 2));
  }

  /** The names of a volume and of a snapshot that it has. */
  snapshot(): { volume: string; snapshot: string } {
    const { name, snapshots } = this.volume((volume) => volume.snapshots.length > 0);
    return { volume: name, snapshot: this.one(...snapshots).name };
  }

  /** A backup as `$a~1`, and the name of its volume. */
  backup(): { backup: string; volume: string } {
    const { backups } = this.#model;
    const chosen = this.one(...backups);
    const { name } = chosen.volume;
    const newestFirst = backups.filter(({ volume }) => volume.name === name).reverse();
    return { backup: `$${name}~${newestFirst.indexOf(chosen)}`, volume: name };
  }
}
