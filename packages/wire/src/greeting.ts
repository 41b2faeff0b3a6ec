/** The notice with which the calling side opens each connection: it tells the peer which build it is. */
import { HoldfastError, type PartBuild } from '@holdfast/protocol';

/** The method of that notice. Its header is a {@link Greeting}. */
export const GREETING = 'greeting';

/** A peer tells only its feature level, since others learn its build by asking for its status. */
export type Greeting = PartBuild | Pick<PartBuild, 'level'>;

/** Operators see these texts, so they have nothing that a terminal would act on. */
const WORD = /^[\w.+-]{1,64}$/;

/** Checks a greeting. Fields that a later build has added are left out. Throws CORRUPT. */
export function parseGreeting(header: unknown): Greeting {
  const { part, version, commit, level } = Object(header) as PartBuild;
  const texts: readonly unknown[] = [part, version, commit];
  if (Number.isSafeInteger(level) && level >= 1) {
    if (texts.every((one) => one === undefined)) return { level };
    if (texts.every((one) => typeof one === 'string' && WORD.test(one)))
      return { part, version, commit, level };
  }
  throw new HoldfastError('CORRUPT', 'the greeting is malformed');
}
