/**
 * Runs code on a partially known state. Reading an unknown record throws BASE_MISSING with its key,
 * so the caller fetches that record and retries until nothing is missing.
 */
import { HoldfastError } from '@holdfast/protocol';

/** Rounds of fetching after which `askUntilKnown` gives up. */
const QUESTIONS_MAX = 10_000;

/** The error for reading a record that has not been fetched. */
export function recordMissing(key: Uint8Array): HoldfastError {
  return new HoldfastError('BASE_MISSING', undefined, { detail: { keys: [Uint8Array.from(key)] } });
}

/**
 * The keys that a query's error or a command's result reports as missing; undefined for any other
 * outcome.
 */
export function missingIn(outcome: unknown): readonly Uint8Array[] | undefined {
  const { code, detail } = (outcome ?? {}) as Partial<HoldfastError>;
  return code === 'BASE_MISSING' ? (detail?.['keys'] as readonly Uint8Array[]) : undefined;
}

/**
 * Retries `attempt` until it misses no record, then returns or throws its outcome. An attempt that
 * misses a record must have no effect. `ask` fetches the missing keys, and returns false if that
 * cannot help. The result is undefined then, and after too many rounds.
 *
 * `PartialClones` and `KnownState` share only this loop. A leader fetches single immutable records, and notes which ones a command
 * used, since the log must carry them to the other replicas. A mount knows whole ranges of keys, changes them, and forgets all
 * when an answer does not fit the rest.
 */
export async function askUntilKnown<T>(
  attempt: () => T | Promise<T>,
  ask: (keys: readonly Uint8Array[]) => Promise<boolean>,
): Promise<T | undefined> {
  for (let asked = 0; asked < QUESTIONS_MAX; asked++) {
    let missing: readonly Uint8Array[] | undefined;
    try {
      const outcome = await attempt();
      missing = missingIn(outcome);
      if (missing === undefined) return outcome;
    } catch (error) {
      missing = missingIn(error);
      if (missing === undefined) throw error;
    }
    if (!(await ask(missing))) return undefined;
  }
  return undefined;
}
