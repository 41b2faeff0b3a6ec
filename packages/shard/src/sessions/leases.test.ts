import { apply, MemoryState } from '@holdfast/metadata';
import {
  type Command,
  HoldfastError,
  INTERNAL_SESSION,
  type InodeNumber,
  LIMITS,
  type Operation,
  type PeerNumber,
  ROOT_INODE,
  type SessionId,
  type ShardId,
  type VolumeNumber,
} from '@holdfast/protocol';
import { describe, expect, it, vi } from 'vitest';
import { expireSilent, type ReplayOptions, type TakeIntents } from '../intent-log/replay.ts';
import { ANNOUNCE_MS, SessionLeases, SWEEP_MS } from './leases.ts';

const A = 'a'.repeat(16) as SessionId;
const B = 'b'.repeat(16) as SessionId;
const C = 'c'.repeat(16) as SessionId;
const LEASE_MS = 10_000;

/** A shard's leader whose clock the test holds. With `replay` it ends sessions as a real one does. */
function leader(replay?: Pick<ReplayOptions, 'propose' | 'take'>) {
  const state = new MemoryState();
  const world = { now: 1000, expired: [] as SessionId[], isReachable: true, down: '' };
  const leases = new SessionLeases({
    shard: 1 as ShardId,
    state,
    now: () => world.now,
    leaseMs: LEASE_MS,
    isPeerDown: (host) => host === world.down,
    expire: async (session) => {
      world.expired.push(session);
      if (replay !== undefined)
        await expireSilent(session, {
          shard: 1 as ShardId,
          state,
          onLost: undefined,
          leadership: () => 0,
          ...replay,
        });
      if (!world.isReachable) throw new RangeError('no quorum');
    },
    note: async (of, absence) => run(INTERNAL_SESSION, { op: 'note-absence', of, ...absence }),
  });
  const run = (
    session: SessionId,
    operation: Operation,
    volume = 0 as VolumeNumber,
    sequence = 1,
  ) => {
    const command: Command = {
      v: 1,
      session,
      sequence,
      answeredBelow: 1,
      timeNs: 0n,
      volume,
      operation,
    };
    const result = apply(state, command);
    if (result.ok) leases.applied(command, result.answer);
  };
  /** Time passes as it does for a process that runs. */
  const pass = (ms: number) => {
    for (let left = ms; left > 0; left -= SWEEP_MS) {
      world.now += Math.min(left, SWEEP_MS);
      leases.sweep();
    }
  };
  return { world, leases, run, pass };
}

const ALONE = { hasSuccessor: false };
const OPEN = { op: 'open-session', host: 'h' } as const;
const channel = () => {
  const notices: unknown[] = [];
  return { notices, notify: (_method: string, header: unknown) => void notices.push(header) };
};

describe('session leases', () => {
  it('end with silence, and only with silence', async () => {
    const { world, leases, run, pass } = leader();
    leases.lead();
    run(A, OPEN);
    run(B, OPEN);
    pass(LEASE_MS - SWEEP_MS);
    await leases.heard(A, channel(), ALONE);
    pass(2 * SWEEP_MS);
    expect(world.expired).toEqual([B]);
    // Its end is on the way: it must not get another lease.
    await expect(leases.heard(B, channel(), ALONE)).rejects.toMatchObject({ code: 'NO_QUORUM' });
  });

  it('are longer for a mount whose process ended on a host that lives, until its successor is heard', async () => {
    const { world, leases, run, pass } = leader();
    leases.lead();
    const succeeded = { hasSuccessor: true };
    for (const [session, o, isHostAlive] of [
      [A, succeeded, true],
      [B, succeeded, false],
      [C, ALONE, true],
    ] as const) {
      run(session, OPEN);
      const heard = channel();
      await leases.heard(session, heard, o);
      leases.left(heard, { isHostAlive });
    }
    expect(leases.isVacant(A)).toBe(false);
    pass(LEASE_MS + 1);
    expect([A, B, C].map((session) => leases.isVacant(session))).toEqual([true, false, false]);
    pass(SWEEP_MS);
    expect(world.expired).toEqual([B, C]);
    pass(LIMITS.sessionReturnMs - LEASE_MS - 2 * SWEEP_MS);
    expect(world.expired).toEqual([B, C]);
    expect(leases.isSilent(A)).toBe(true);
    await leases.heard(A, channel(), succeeded);
    expect([leases.isVacant(A), leases.isSilent(A)]).toEqual([false, false]);
    pass(LEASE_MS + SWEEP_MS);
    expect(leases.isSilent(A)).toBe(true);
    expect(world.expired).toEqual([B, C, A]);
  });

  it.each([false, true])(
    "are not longer when the host's peer is down too (new leader: %s)",
    async (isNewLeader) => {
      const { world, leases, run, pass } = leader();
      leases.lead();
      for (const session of [A, B]) {
        run(session, { ...OPEN, host: session });
        const heard = channel();
        await leases.heard(session, heard, { hasSuccessor: true });
        leases.left(heard, { isHostAlive: true });
      }
      pass(SWEEP_MS);
      if (isNewLeader) leases.lead();
      await expect(leases.heard(C, channel(), ALONE)).rejects.toThrow(HoldfastError);
      world.down = A;
      pass(LEASE_MS - SWEEP_MS);
      expect(world.expired).toEqual([]);
      pass(2 * SWEEP_MS);
      expect(world.expired).toEqual([A]);
    },
  );

  it.each([false, true])(
    'are longer while a host is upgraded, though its peer is down (new leader: %s)',
    async (isNewLeader) => {
      const { world, leases, run, pass } = leader();
      leases.lead();
      for (const session of [A, B]) {
        run(session, { ...OPEN, host: 'upgraded' });
        await leases.heard(session, channel(), { hasSuccessor: true, isUpgrading: true });
      }
      if (isNewLeader) leases.lead();
      await leases.heard(B, channel(), { hasSuccessor: true });
      world.down = 'upgraded';
      pass(LIMITS.sessionReturnMs - SWEEP_MS);
      expect(world.expired).toEqual([B]);
      pass(2 * SWEEP_MS);
      expect(world.expired).toEqual([B, A]);
    },
  );

  it('are the longer ones under the next leader too, until the successor is heard', async () => {
    const { world, leases, run, pass } = leader();
    leases.lead();
    for (const session of [A, B]) {
      run(session, OPEN);
      const heard = channel();
      await leases.heard(session, heard, { hasSuccessor: true });
      leases.left(heard, { isHostAlive: true });
    }
    pass(SWEEP_MS);
    await leases.heard(B, channel(), { hasSuccessor: true });
    pass(SWEEP_MS);
    leases.resign();
    leases.lead();
    await expect(leases.heard(C, channel(), ALONE)).rejects.toMatchObject({
      code: 'SESSION_EXPIRED',
    });
    pass(LEASE_MS + SWEEP_MS);
    expect(world.expired).toEqual([B]);
    pass(LIMITS.sessionReturnMs);
    expect(world.expired).toEqual([B, A]);
  });

  it('are the longer ones under the next leader when this one dies before its next sweep', async () => {
    const { world, leases, run, pass } = leader();
    leases.lead();
    run(A, OPEN);
    const heard = channel();
    await leases.heard(A, heard, { hasSuccessor: true });
    leases.left(heard, { isHostAlive: true });
    leases.lead();
    await expect(leases.heard(C, channel(), ALONE)).rejects.toThrow(HoldfastError);
    pass(LIMITS.sessionReturnMs - SWEEP_MS);
    expect(world.expired).toEqual([]);
    pass(2 * SWEEP_MS);
    expect(world.expired).toEqual([A]);
  });

  it('are full ones for every open session when leadership begins', async () => {
    const { world, leases, run, pass } = leader();
    run(A, OPEN);
    await expect(leases.heard(A, channel(), ALONE)).rejects.toMatchObject({ code: 'NOT_LEADER' });
    pass(5 * LEASE_MS);
    leases.lead();
    await leases.heard(A, channel(), ALONE);
    expect(leases.count).toBe(1);
    leases.resign();
    leases.lead();
    await expect(leases.heard(B, channel(), ALONE)).rejects.toMatchObject({
      code: 'SESSION_EXPIRED',
    });
    pass(LEASE_MS - SWEEP_MS);
    expect(world.expired).toEqual([]);
    pass(2 * SWEEP_MS);
    expect(world.expired).toEqual([A]);
  });

  it('do not run while the process stands still: what was sent meanwhile is not read yet', async () => {
    const { world, leases, run, pass } = leader();
    leases.lead();
    run(A, OPEN);
    pass(SWEEP_MS);
    world.now += 10 * LEASE_MS;
    leases.sweep();
    expect(world.expired).toEqual([]);
    await leases.heard(A, channel(), ALONE);
    pass(LEASE_MS - SWEEP_MS);
    expect(world.expired).toEqual([]);
  });

  it('are judged again when the verdict was not committed', async () => {
    const { world, leases, run, pass } = leader();
    leases.lead();
    run(A, OPEN);
    world.isReachable = false;
    pass(LEASE_MS + SWEEP_MS);
    await new Promise((resolve) => setImmediate(resolve));
    pass(SWEEP_MS);
    expect(world.expired.length).toBeGreaterThan(1);
  });

  it('tell the session that ended, then forget it', async () => {
    const { leases, run } = leader();
    leases.lead();
    run(A, OPEN);
    const heard = channel();
    await leases.heard(A, heard, ALONE);
    run('0'.repeat(16) as SessionId, { op: 'expire-session', expired: A });
    expect(heard.notices).toEqual([{ shard: 1, session: A, notice: { notice: 'expired' } }]);
    await expect(leases.heard(A, heard, ALONE)).rejects.toMatchObject({
      code: 'SESSION_EXPIRED',
      detail: { hasEnded: true },
    });
    await expect(leases.heard(B, heard, ALONE)).rejects.toMatchObject({
      detail: { hasEnded: false },
    });
    run(B, OPEN);
    run(B, { op: 'close-session' });
    expect(leases.count).toBe(0);
  });

  it('forget a connection that closed, not the session', async () => {
    const { leases, run } = leader();
    leases.lead();
    run(A, OPEN);
    const [first, second] = [channel(), channel()];
    await leases.heard(A, first, ALONE);
    leases.left(first, { isHostAlive: false });
    leases.notify(A, { notice: 'recall', volume: 3 as VolumeNumber });
    await leases.heard(A, second, ALONE);
    leases.notify(A, { notice: 'recall', volume: 3 as VolumeNumber });
    expect([first.notices.length, second.notices.length]).toEqual([0, 1]);
  });
});

it('tells a session to find the next leader, and not that it has ended, when leadership ends as it is heard', async () => {
  const { leases, run } = leader();
  run(A, OPEN);
  leases.lead();
  const heard = leases.heard(A, channel(), ALONE);
  leases.resign();
  await expect(heard).rejects.toMatchObject({ code: 'NOT_LEADER' });
});

it('tells a session again of the orphans that it has not released: its release may have been refused', async () => {
  const { leases, run, pass } = leader();
  const volume = 3 as VolumeNumber;
  const file = { parent: ROOT_INODE, name: 'f' };
  const owner = { mode: 0o755, uid: 0, gid: 0 };
  leases.lead();
  run(A, OPEN);
  run(
    INTERNAL_SESSION,
    { op: 'init-volume', name: 'v', ...owner, quotaBytes: 0, quotaInodes: 0 },
    volume,
  );
  const heard = channel();
  await leases.heard(A, heard, ALONE);
  run(
    A,
    { op: 'create', ...file, ...owner, kind: 'file', rdev: 0, target: '', exclusive: true },
    volume,
    2,
  );
  run(A, { op: 'unlink', ...file }, volume, 3);
  const noticesAfter = async (ms: number): Promise<unknown[]> => {
    for (let left = ms; left > 0; left -= SWEEP_MS) {
      pass(SWEEP_MS);
      await leases.heard(A, heard, ALONE);
      await new Promise(setImmediate);
    }
    return heard.notices.splice(0);
  };
  const inos = [2 as InodeNumber];
  const notice = { notice: 'orphans', volume, inos };
  expect(await noticesAfter(ANNOUNCE_MS - SWEEP_MS)).toEqual([]);
  expect(await noticesAfter(ANNOUNCE_MS)).toEqual([{ shard: 1, session: A, notice }]);
  run(A, { op: 'release-orphans', inos }, volume, 4);
  expect(await noticesAfter(ANNOUNCE_MS)).toEqual([]);
});

it('tells of many orphans in several notices, since a message is bounded', async () => {
  const { leases, run } = leader();
  const volume = 3 as VolumeNumber;
  const file = { parent: ROOT_INODE, name: 'f' };
  const owner = { mode: 0o755, uid: 0, gid: 0 };
  const made = { ...file, ...owner, kind: 'file', rdev: 0, target: '', exclusive: true } as const;
  const quota = { quotaBytes: 0, quotaInodes: 0 };
  leases.lead();
  run(A, OPEN);
  run(INTERNAL_SESSION, { op: 'init-volume', name: 'v', ...owner, ...quota }, volume);
  for (let count = 0; count <= LIMITS.batchStepsMax; count++) {
    run(INTERNAL_SESSION, { op: 'create', ...made }, volume);
    run(INTERNAL_SESSION, { op: 'unlink', ...file }, volume);
  }
  await new Promise(setImmediate);
  const heard = channel();
  await leases.heard(A, heard, ALONE);
  const notices = heard.notices as { notice: { inos: unknown[] } }[];
  expect(notices.map(({ notice }) => notice.inos.length)).toEqual([LIMITS.batchStepsMax, 1]);
});

describe('a session that speaks again while it is being ended', () => {
  /** It has intent logs, and its lease has just run out. */
  async function silent(propose: ReplayOptions['propose'], take: TakeIntents = async () => []) {
    const on = leader({ propose, take });
    on.leases.lead();
    on.run(A, OPEN);
    on.run(A, { op: 'keep-intents', peers: [1 as PeerNumber], epoch: 1 });
    on.pass(LEASE_MS + SWEEP_MS);
    await new Promise(setImmediate);
    return on;
  }

  it('gets no lease when the entry was not committed in time: it still may be', async () => {
    const propose = vi.fn<ReplayOptions['propose']>();
    propose.mockRejectedValueOnce(new HoldfastError('NO_QUORUM'));
    propose.mockRejectedValue(new HoldfastError('OVERLOADED'));
    const { leases, pass } = await silent(propose);
    for (const tries of [2, 3]) {
      await expect(leases.heard(A, channel(), ALONE)).rejects.toMatchObject({ code: 'NO_QUORUM' });
      pass(SWEEP_MS);
      await new Promise(setImmediate);
      expect(propose).toHaveBeenCalledTimes(tries);
    }
  });

  it('lives on when its end was never proposed', async () => {
    const propose = vi.fn<ReplayOptions['propose']>();
    const { leases, pass, world } = await silent(propose, async () => {
      throw new HoldfastError('NO_QUORUM');
    });
    await leases.heard(A, channel(), ALONE);
    pass(SWEEP_MS);
    expect(world.expired).toEqual([A]);
  });
});
