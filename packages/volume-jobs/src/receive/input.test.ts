import fs from 'node:fs';
import { constants } from 'node:os';
import { noCounts } from '@holdfast/send-stream';
import { expect, it, onTestFinished, vi } from 'vitest';
import { framesOf } from './input.ts';

/** Reads a file for which read(2) fails with this number. */
function readFailing(errno: number): Promise<unknown> {
  const read = vi.spyOn(fs, 'read').mockImplementation((...call: unknown[]) => {
    const done = call.at(-1) as (error: Error) => void;
    done(Object.assign(new Error('read failed'), { errno: -errno }));
  });
  onTestFinished(() => read.mockRestore());
  return framesOf('/dev/null', noCounts(), new AbortController().signal).next();
}

it('says how to get a stream back that went away while it was read', async () => {
  await expect(readFailing(constants.errno.ESTALE)).rejects.toMatchObject({
    code: 'ESTALE',
    message: expect.stringMatching(/^\/dev\/null went away.*holdfast snapshot cp/),
  });
});

it('leaves other failures of reading as they are', async () => {
  await expect(readFailing(constants.errno.EIO)).rejects.toThrow('read failed');
});
