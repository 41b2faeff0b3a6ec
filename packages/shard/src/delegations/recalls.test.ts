import { setImmediate } from 'node:timers/promises';
import {
  type Command,
  type InodeNumber,
  type Operation,
  ROOT_INODE,
  type SessionId,
} from '@holdfast/protocol';
import { describe, expect, it, onTestFinished } from 'vitest';
import { start, stop, VOLUME, VolumeSession } from '../testing/volume-peers.ts';
import { DelegationRecalls } from './recalls.ts';

const DIRECTORY = { kind: 'directory', mode: 0o755, uid: 0, gid: 0, rdev: 0, target: '' } as const;

type Act = (other: VolumeSession) => Promise<unknown>;
const snapshot: Act = async (other) =>
  expect(await other.execute({ op: 'create-snapshot', name: 's' })).toMatchObject({ ok: true });
const list: Act = (other) => other.names();

/** Acts beside hosts that each have a subtree and a read delegation. Returns their recalls in order. */
async function recalledBy(act: Act, names: readonly string[], { givesCacheBack = true } = {}) {
  const on = await start(1);
  onTestFinished(stop);
  const other = await new VolumeSession(on, 'f').open();
  const hosts = [];
  for (const name of names)
    await other.execute({ op: 'create', parent: ROOT_INODE, name, ...DIRECTORY, exclusive: true });
  for (const [index, name] of names.entries()) {
    const session = await new VolumeSession(on, name).open();
    const around = (ROOT_INODE + 1 + index) as InodeNumber;
    await session.execute({ op: 'acquire-delegation', mode: 'write', directories: [around] });
    hosts.push({ session, asked: new Set<string>() });
  }
  for (const { session, asked } of hosts) {
    await session.execute({ op: 'acquire-delegation', mode: 'read' });
    session.onRecall = () => {
      const { directory } = session.notices.at(-1)!.notice as { directory?: InodeNumber };
      asked.add(directory === undefined ? 'cache' : 'directory');
      const back: Operation = {
        op: 'return-delegation',
        ...(directory && { directories: [directory] }),
      };
      if (directory !== undefined || givesCacheBack) void session.execute(back);
    };
  }
  await act(other);
  return hosts.map(({ asked }) => [...asked]);
}

describe('hosts with subtree delegations in a volume', () => {
  const both = ['cache', 'directory'];

  it('drop their caches first when a snapshot takes the directories from several', async () => {
    expect(await recalledBy(snapshot, ['a', 'b'])).toEqual([both, both]);
  });

  it('let another host list them also when they cannot drop their caches', async () => {
    expect(await recalledBy(list, ['a', 'b'], { givesCacheBack: false })).toEqual([both, both]);
  });

  it('keep their caches when only one of them has to give a directory back', async () => {
    expect(await recalledBy(list, ['a'])).toEqual([['directory']]);
  });

  it('are not waited for when their sessions end while they drop their caches', async () => {
    const asked: (InodeNumber | undefined)[] = [];
    const recalls = new DelegationRecalls((_, { directory }) => asked.push(directory));
    const holds = [2, 3].map((n) => ({
      session: `${n}` as SessionId,
      directory: n as InodeNumber,
    }));
    const waited = recalls.waitForDirectories(VOLUME, holds, { waitMs: 1, signal: undefined });
    recalls.release();
    await waited;
    expect(asked).toEqual([undefined, undefined]);
  });
});

it('of two hosts that have cached a volume and change it, each waits only for the other', async () => {
  const [a, b] = ['a', 'b'] as [SessionId, SessionId];
  const recalls = new DelegationRecalls(() => {});
  onTestFinished(() => recalls.release());
  const patience = { waitMs: 60_000, signal: undefined };
  const goOn: SessionId[] = [];
  void recalls.wait({ volume: VOLUME }, [b], patience).then(() => goOn.push(a));
  void recalls.wait({ volume: VOLUME }, [a], patience).then(() => goOn.push(b));
  const returnDelegation = async (session: SessionId): Promise<void> => {
    recalls.applied({ volume: VOLUME, session, operation: { op: 'return-delegation' } } as Command);
    await setImmediate();
  };
  await returnDelegation(b);
  expect([goOn, recalls.isWanted(VOLUME)]).toEqual([[a], true]);
  await returnDelegation(a);
  expect([goOn, recalls.isWanted(VOLUME)]).toEqual([[a, b], false]);
});
