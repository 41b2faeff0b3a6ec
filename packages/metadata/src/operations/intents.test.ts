import {
  INTERNAL_SESSION,
  LIMITS,
  type Operation,
  type PeerNumber,
  ROOT_INODE,
  type SessionId,
} from '@holdfast/protocol';
import { beforeEach, describe, expect, it } from 'vitest';
import { check } from '../check/check.ts';
import { hasEnded, intentLogsOf } from '../sessions/open-sessions.ts';
import { TestShard } from '../test-shard.ts';
import { writerToAsk } from '../views.ts';

const PEERS = [1, 2] as PeerNumber[];
const LEADER = { session: INTERNAL_SESSION, answeredBelow: 0 };
/** A sequence that no other command of the session has. */
const SEQUENCE = 1_000_000;
const EPOCH = 4;

function create(name: string): Operation {
  const none = { rdev: 0, target: '', uid: 0, gid: 0 };
  const kind = { kind: 'file', mode: 0o644, exclusive: true } as const;
  return { op: 'create', parent: ROOT_INODE, name, ...kind, ...none };
}

describe('intent logs of a session', () => {
  let shard: TestShard;
  let session: SessionId;

  beforeEach(() => {
    shard = new TestShard();
    session = shard.open(2);
    shard.do({ op: 'acquire-delegation', mode: 'write' }, { session });
    keep(EPOCH);
  });

  const keep = (epoch: number): void =>
    void shard.do({ op: 'keep-intents', peers: PEERS, epoch }, { session });

  const steps = (...names: string[]) =>
    names.map((name, index) => ({ timeNs: BigInt(index), operation: create(name) }));
  const replay = (count: number, epoch = EPOCH): Extract<Operation, { op: 'replay-intents' }> => {
    const batch = { steps: steps(...['a', 'b', 'c'].slice(0, count)), nextInode: 2 + count };
    return {
      op: 'replay-intents',
      of: session,
      epoch,
      batches: [{ sequence: SEQUENCE, ...batch }],
    };
  };
  const names = async (): Promise<string[]> => {
    const view = { view: 'read-directory', ino: ROOT_INODE, after: 0, count: 9 } as const;
    return (await shard.view(view, session)).entries.map(({ name }) => name);
  };

  it('are those that it has begun last, and go with it', () => {
    for (const epoch of [3, EPOCH]) keep(epoch);
    shard.do(create('other'), { session });
    expect(intentLogsOf(shard.state, session)).toEqual({ peers: PEERS, epoch: EPOCH });
    shard.internal({ op: 'expire-session', expired: session, intents: EPOCH });
    expect(intentLogsOf(shard.state, session)).toEqual({ peers: [], epoch: 0 });
    expect(hasEnded(shard.state, session)).toBe(true);
  });

  it('have to be replayed before it is ended, or its delegations are revoked', () => {
    for (const intents of [undefined, 3]) {
      const epoch = intents === undefined ? {} : { intents };
      const code = (operation: Operation) => shard.code(operation, LEADER);
      expect(code({ op: 'expire-session', expired: session, ...epoch })).toBe('CONFLICT');
      expect(code({ op: 'return-delegation', of: session, ...epoch })).toBe('CONFLICT');
    }
    expect(hasEnded(shard.state, session)).toBe(false);
  });

  it('are replayed once, and the session is told when it sends the same batch', async () => {
    shard.internal(replay(2));
    shard.internal(replay(2));
    expect(await names()).toEqual(['a', 'b']);
    const batch = { op: 'batch', steps: steps('a', 'b', 'c'), nextInode: 5 } as const;
    expect(shard.code(batch, { session, sequence: SEQUENCE })).toBe('CONFLICT');
    expect(await names()).toEqual(['a', 'b']);
    expect(await check(shard.state)).toEqual([]);
  });

  it('leave the volume to others, but not while the session may live on', () => {
    const view = { view: 'attributes', ino: ROOT_INODE } as const;
    const request = { session: shard.session, volume: shard.volume, view };
    shard.internal({ ...replay(1), keepsDelegation: true });
    expect(writerToAsk(shard.state, request)).toBe(session);
    shard.internal(replay(1));
    expect(writerToAsk(shard.state, request)).toBeUndefined();
  });

  it('change nothing when the shard has the batch, or heard that its answer was received', async () => {
    const batch = { op: 'batch', steps: steps('a'), nextInode: 3 } as const;
    shard.do(batch, { session, sequence: SEQUENCE });
    shard.internal(replay(1));
    shard.do(create('later'), { session, sequence: SEQUENCE + 2, answeredBelow: SEQUENCE + 1 });
    shard.internal(replay(1));
    expect(await names()).toEqual(['a', 'later']);
  });

  it('do not keep a batch out that has waited for as many other commands as there may be', async () => {
    const waiting = { session, answeredBelow: SEQUENCE };
    for (let i = 1; i <= LIMITS.sessionRequestsMax; i++)
      shard.do({ op: 'release-orphans', inos: [] }, { ...waiting, sequence: SEQUENCE + i });
    shard.do({ op: 'batch', steps: steps('a'), nextInode: 3 }, { ...waiting, sequence: SEQUENCE });
    expect(await names()).toEqual(['a']);
  });

  it('end where the session no longer has the write delegation', async () => {
    shard.do({ op: 'return-delegation' }, { session });
    shard.internal(replay(1));
    expect(await names()).toEqual([]);
  });

  it.each([true, false])(
    'wait for nobody who has got the volume since a shorter log was replayed (exclusive: %s)',
    (isWriter) => {
      shard.internal({ ...replay(0), batches: [] });
      shard.do({ op: 'acquire-delegation', mode: isWriter ? 'write' : 'read' });
      expect(shard.internal({ ...replay(1), keepsDelegation: true }).refused).toContain(
        'no write delegation',
      );
    },
  );

  it('are refused when the session has begun others', async () => {
    expect(shard.code(replay(1, EPOCH - 1), LEADER)).toBe('CONFLICT');
    expect(await names()).toEqual([]);
  });
});
