/** The notice with which a client opens each connection: it tells the peer which build it is. */
import { HoldfastError, type PartBuild } from '@holdfast/protocol';

/** The method of that notice. Its header is a PartBuild. */
export const GREETING = 'greeting';

/** Operators see these texts, so they have nothing that a terminal would act on. */
const WORD = /^[\w.+-]{1,64}$/;

/** Checks a greeting. Fields that a later build has added are left out. Throws CORRUPT. */
export function parseGreeting(header: unknown): PartBuild {
  const { part, version, commit, level } = Object(header) as PartBuild;
  const areWords = [part, version, commit].every(
    (one) => typeof one === 'string' && WORD.test(one),
  );
  if (areWords && Number.isSafeInteger(level) && level >= 1)
    return { part, version, commit, level };
  throw new HoldfastError('CORRUPT', 'the greeting is malformed');
}
