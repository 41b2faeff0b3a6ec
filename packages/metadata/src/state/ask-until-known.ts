/**
 * Working on a state of which only a part is known. Reading a record that is not known refuses with BASE_MISSING
 * and names it. So: try, ask for what was missing, and try again, until nothing is missing any more.
 */
import { HoldfastError } from '@holdfast/protocol';

/** Questions after which it is given up. */
const QUESTIONS_MAX = 10_000;

/** The refusal to guess what a record holds that is not known here. */
export function recordMissing(key: Uint8Array): HoldfastError {
  return new HoldfastError('BASE_MISSING', undefined, { detail: { keys: [Uint8Array.from(key)] } });
}

/** The keys that an error of a look, or the result of a command, names as missing; undefined: it is another one. */
export function missingIn(outcome: unknown): readonly Uint8Array[] | undefined {
  const { code, detail } = (outcome ?? {}) as Partial<HoldfastError>;
  return code === 'BASE_MISSING' ? (detail?.['keys'] as readonly Uint8Array[]) : undefined;
}

/**
 * What `attempt` returns, or throws, as soon as it lacks nothing. It must have no effect while it does. `ask` gets
 * to know what is missing; with false it says that asking is no use. Undefined: then, and after too many questions.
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
