import { HoldfastError } from '@holdfast/protocol';
import { expect, it, onTestFinished } from 'vitest';
import type { VolumeBackend } from './backend.ts';
import { QuorumWatch } from './quorum-watch.ts';

const never = (): Promise<never> => new Promise(() => {});
const nobody = () => Promise.reject(new HoldfastError('UNREACHABLE', 'no peer answers'));

function watch(missingPeers: VolumeBackend['missingPeers'], startingMs: number): QuorumWatch {
  const quorum = new QuorumWatch({ missingPeers }, { startingMs });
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

it('refuses a question after one look without a quorum, and lets a container wait for more', async () => {
  const next = Promise.withResolvers<undefined>();
  const looks = [Promise.resolve('h2 is missing')];
  const patience: boolean[] = [];
  const quorum = watch((isPatient) => {
    patience.push(isPatient);
    return looks.shift() ?? next.promise;
  }, 0);
  onTestFinished(() => next.resolve(undefined));
  const answer = Promise.withResolvers<string>();
  const mounted = quorum.askForContainer('mounting', 1e9, () => answer.promise);
  // Each has had its chance when it is refused: together more than a container gets.
  for (let asked = 0; asked < 6; asked++)
    await expect(quorum.ask('asking', 1e9, never)).rejects.toThrow('asking: h2 is missing');
  answer.resolve('mounted');
  expect(await mounted).toBe('mounted');
  expect(patience).toEqual([true, false]);
});
