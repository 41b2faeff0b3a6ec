/** What a workload has asked for and what was acknowledged, and what may therefore be there after a power cut. */
import { hash } from 'node:crypto';

/** Facts about a store, by name. Null: there is no such thing. */
export type Facts = Readonly<Record<string, string | null>>;

/** A step of a workload, and the bytes that the disk's trace had then. */
export interface Step {
  readonly kind: 'asked' | 'acknowledged';
  readonly position: number;
  readonly facts: Facts;
}

/** What a workload tells of itself. */
export class History {
  readonly steps: Step[] = [];
  readonly #position: () => number;

  constructor(position: () => number) {
    this.#position = position;
  }

  /** From now on these facts may hold, and need not. */
  allow(facts: Facts): void {
    this.steps.push({ kind: 'asked', position: this.#position(), facts });
  }

  /** From now on they must. */
  acknowledge(facts: Facts): void {
    this.steps.push({ kind: 'acknowledged', position: this.#position(), facts });
  }

  /** They may hold while `work` runs, and must when it is done. */
  async change(facts: Facts, work: () => unknown): Promise<void> {
    this.allow(facts);
    await work();
    this.acknowledge(facts);
  }
}

/** One line for each fact that was `found` after a cut at `position`, and that the steps do not explain. */
export function wrongFacts(steps: readonly Step[], position: number, found: Facts): string[] {
  const allowed = new Map<string, (string | null)[]>(
    Object.keys(found).map((name) => [name, [null]]),
  );
  for (const { kind, facts } of steps.filter((step) => step.position <= position)) {
    for (const [name, value] of Object.entries(facts))
      allowed.set(name, kind === 'asked' ? [...(allowed.get(name) ?? [null]), value] : [value]);
  }
  const shown = (value: string | null | undefined): string => value ?? 'missing';
  return [...allowed]
    .filter(([name, values]) => !values.includes(found[name] ?? null))
    .map(([name, all]) => `${name} is ${shown(found[name])}, not ${all.map(shown).join(' or ')}`);
}

/** Bytes that differ by name, with no zeros that would hide a lost sector. */
export function bytesFor(name: string, length: number): Buffer {
  return Buffer.alloc(length, hash('sha256', name));
}

/** Stands for bytes in a fact. */
export function digestOf(bytes: Uint8Array): string {
  return hash('sha256', bytes).slice(0, 8);
}

/** Works on a store in a directory, and later tells what is there. */
export interface Workload {
  run(directory: string, history: History): Promise<void>;
  /** Opens the store as after a boot, and writes to it. Throws if either fails. */
  recover(directory: string): Promise<Facts>;
}
