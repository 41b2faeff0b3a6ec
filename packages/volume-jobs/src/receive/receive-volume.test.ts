import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { HoldfastError } from '@holdfast/protocol';
import { encodeStream } from '@holdfast/transfer';
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { ReceiveHold } from './hold.ts';
import { receiveVolume } from './receive-volume.ts';

const BASE = { name: 'base', id: 'c/1/1' };

afterEach(() => vi.restoreAllMocks());

async function streamOfChange(): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), 'holdfast-receive-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  const snapshot = { name: 'next', id: 'c/1/2' };
  const header = { volume: 'v', snapshot, base: BASE, usedBytes: 0, usedInodes: 0, policy: {} };
  const path = join(directory, 'stream');
  await writeFile(path, encodeStream(Readable.from([{ frame: 'begin', header }])));
  return path;
}

/** A forced receive into a changed volume, which its user or the end of its session stops at the first write. */
async function stoppedReceive(code: 'EINTR' | 'SESSION_EXPIRED', onWarning = () => {}) {
  const [user, session] = [new AbortController(), new AbortController()];
  const create = async () => {
    (code === 'EINTR' ? user : session).abort(new HoldfastError(code));
    throw new HoldfastError('EINTR');
  };
  const client = {
    cluster: { map: { clusterId: 'c' } },
    volumes: { get: async () => ({ name: 'v', number: 1, attachedTo: [] }) },
    snapshots: {
      list: async () => [{ name: BASE.name, origin: BASE.id }],
      create: async () => ({ name: 'mark' }),
      remove: async () => {},
      changes: () => [[{ kind: 'removed' }]],
      rollBack: async () => ({ name: 'kept' }),
    },
    fileSystem: () => ({ create, setLock: async () => {}, getAttributes: async () => {} }),
    untilSessionEnds: () => AbortSignal.any([user.signal, session.signal]),
  };
  const how = { policy: {}, takesPolicy: false, isResumable: false, force: true };
  const request = { volume: 'v', input: await streamOfChange(), ...how };
  const report = { onWarning, onExpected() {}, onDone() {}, signal: user.signal };
  return receiveVolume(client as never, request, report);
}

it.each(['EINTR', 'SESSION_EXPIRED'] as const)(
  'says that the volume could not be put back, also after %s',
  async (code) => {
    vi.spyOn(ReceiveHold.prototype, 'undo').mockRejectedValue(new HoldfastError('NO_QUORUM'));
    const received = stoppedReceive(code);
    await expect(received).rejects.toThrow('could not be put back');
    await expect(received).rejects.toMatchObject({ code });
  },
);

it('names the snapshot with what was taken back by force, also when it fails', async () => {
  const onWarning = vi.fn<() => void>();
  await expect(stoppedReceive('EINTR', onWarning)).rejects.toMatchObject({ code: 'EINTR' });
  expect(onWarning).toHaveBeenCalledWith('v', expect.stringContaining('v@kept'));
});
