/** The ways in which a step goes wrong. */
import { setTimeout as sleep } from 'node:timers/promises';

/** Milliseconds for what must come to come. Only a run that fails waits for so long. */
export const PATIENCE_MS = 1_000 * (Number(process.env['TEST_PATIENCE_SECONDS']) || 120);
const LOOK_MS = 250;

/** The product has not done what the model or its own word says. */
export class Fault extends Error {}

/** A command or a system call has ended with an error, which may be the right answer. */
export class Failure extends Error {
  /** Of docs/reference/errors.md, or KILLED. */
  readonly code: string;
  /** The exit status, if it was a command. */
  readonly status: number | undefined;

  constructor(error: { code: string; message: string }, status?: number) {
    super(`${error.code}: ${error.message}`);
    this.code = error.code;
    this.status = status;
  }
}

/** Throws {@link Fault}. */
export function expectThat(condition: unknown, otherwise: string): asserts condition {
  if (!condition) throw new Fault(otherwise);
}

/** Looks until there is something to find. Throws a {@link Fault} with what `look` has told last. */
export async function eventually<T>(
  what: string,
  look: (tell: (why: string | undefined) => void) => Promise<T | false | undefined>,
): Promise<T> {
  let told: string | undefined;
  for (const untilMs = performance.now() + PATIENCE_MS; performance.now() < untilMs;) {
    const found = await look((why) => {
      told = why ?? told;
    });
    if (found) return found;
    await sleep(LOOK_MS);
  }
  throw new Fault(`waited in vain for ${what}${told === undefined ? '' : `: ${told}`}`);
}

/** Repeats `work` while it fails for a reason that passes. */
export async function patiently(
  what: string,
  work: () => Promise<unknown>,
  isPassing: (failure: Failure) => boolean,
): Promise<void> {
  await eventually(what, async (tell) => {
    try {
      await work();
      return true;
    } catch (error) {
      if (!(error instanceof Failure && isPassing(error))) throw error;
      tell(error.message);
      return false;
    }
  });
}
