/** The time that one system has for all rounds of each workload, so that a slow one does not hold up the others. */
export class RoundsTime {
  readonly #msMax: number;
  readonly #rounds = new Map<string, number[]>();

  constructor(msMax: number) {
    this.#msMax = msMax;
  }

  /** Whether another round would end in time, if it is like those before. The first is always allowed. */
  allows(workload: string): boolean {
    const rounds = this.#rounds.get(workload);
    if (rounds === undefined) return true;
    const ms = rounds.reduce((sum, round) => sum + round);
    return ms + ms / rounds.length <= this.#msMax;
  }

  /** Notes how long a round took. */
  spent(workload: string, ms: number): void {
    this.#rounds.set(workload, [...(this.#rounds.get(workload) ?? []), ms]);
  }
}
