import { HoldfastError } from '@holdfast/protocol';
import { expect, it, onTestFinished } from 'vitest';
import { QuorumWatch } from './quorum-watch.ts';

const never = (): Promise<never> => new Promise(() => {});
const nobody = () => Promise.reject(new HoldfastError('UNREACHABLE', 'no peer answers'));

function watch(missingPeers: () => Promise<undefined>, startingMs: number): QuorumWatch {
  const quorum = new QuorumWatch({ missingPeers }, startingMs);
  quorum.start();
  onTestFinished(() => quorum.close());
  return quorum;
}

it('does not wait for a cluster that it has never reached', async () => {
  await expect(watch(nobody, 0).ask('asking', 1e9, never)).rejects.toThrow(
    'asking: no peer answers. Start Holdfast there',
  );
});

it('waits for peers that start with it, and then names the cause', async () => {
  await expect(watch(nobody, 1e9).ask('asking', 1_000, never)).rejects.toThrow(
    'asking takes more than 1 s: no peer answers. Start Holdfast there',
  );
});

it('says what to do when a cluster that has a quorum is slow', async () => {
  await expect(watch(async () => undefined, 0).ask('asking', 1, never)).rejects.toThrow(
    /enough hosts answer.*holdfast status/,
  );
});
