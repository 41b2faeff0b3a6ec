import { expect, it } from 'vitest';
import { runLine } from '../testing/run-line.ts';

it.each(['v --size 2G', 'v access=single --size=2G', '--size 2G v'])(
  "says how settings are written when '%s' has one as 'volume create' takes it",
  async (words) => {
    await expect(runLine('/nonexistent', `volume set ${words}`)).rejects.toThrow(
      'give OPTION=VALUE, such as size=20G',
    );
  },
);
