import { expect, it } from 'vitest';
import { type UpgradeSide, upgrade } from './upgrade.ts';

const failure = (message: string): string => `${JSON.stringify({ error: { message } })}\r\n`;

/** The steps that an upgrade takes on a host where only these builds work, and how it ends. */
async function stepsWith(working: readonly UpgradeSide[], held = '{"wasReady":true}\r\n') {
  const steps: string[] = [];
  let inPlace: UpgradeSide = 'earlier';
  const outcome = await upgrade(
    {
      hold: async () => `a warning of Node.js\n${held}`,
      release: async () => void steps.push('release'),
      switchTo: async (side) => {
        inPlace = side;
        steps.push(side);
      },
      command: async () => ({
        status: Number(!working.includes(inPlace)),
        printed: failure(`${inPlace} fails`),
      }),
      log: async () => `log of ${inPlace}`,
    },
    () => {},
  ).then(() => 'done', String);
  return { steps, outcome };
}

it('stops nothing when the mounts cannot be held', async () => {
  expect(await stepsWith(['new'], failure('no right'))).toEqual({
    steps: ['release'],
    outcome: expect.stringMatching(/nothing was changed.*no right/),
  });
});

it('goes back before it lets go of the mounts, and shows the log of the build that failed', async () => {
  expect(await stepsWith(['earlier'])).toEqual({
    steps: ['new', 'earlier', 'release'],
    outcome: expect.stringMatching(/\(new fails\), so the earlier one runs again. log of new/),
  });
});

it('keeps holding the mounts for another try when neither build comes up', async () => {
  expect(await stepsWith([])).toEqual({
    steps: ['new', 'earlier'],
    outcome: expect.stringMatching(/new fails.*earlier fails.*run this command again/),
  });
});
