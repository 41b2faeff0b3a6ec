import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  HoldfastError,
  type Operation,
  ROOT_INODE,
  type ShardId,
  type VolumeNumber,
} from '@holdfast/protocol';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { FileJournal, MemoryJournal, type RequestJournal } from './request-journal.ts';
import { Session } from './session.ts';
import { ADDRESS, create, request, SessionShard, SHARD } from './test-shard.ts';

describe('Session', () => {
  let shard: SessionShard;
  let directory: string;
  let expired: number;
  let onEnded: () => Promise<void>;
  let rolledBack: (volume: VolumeNumber) => Promise<void>;
  const sessions: Session[] = [];

  beforeEach(() => {
    shard = new SessionShard();
    directory = mkdtempSync(join(tmpdir(), 'holdfast-session-'));
    expired = 0;
    onEnded = async () => {};
    rolledBack = async () => {};
  });
  afterEach(() => {
    for (const session of sessions.splice(0)) session.abandon();
    rmSync(directory, { recursive: true });
  });

  function begin(journal: RequestJournal): Session {
    const session = new Session({
      cluster: shard,
      journal,
      host: 'h',
      onNotice: () => {},
      volumesOf: async () => {
        expired += 1;
        await onEnded();
        return [ADDRESS.volume];
      },
      onEnded: async (volumes) => expect(volumes).toEqual([ADDRESS.volume]),
      onRolledBack: async (volume) => {
        await rolledBack(volume);
      },
      nowNs: () => 1n,
    });
    sessions.push(session);
    return session;
  }

  /** A session of an earlier process that was killed: it took nothing back and told nobody. */
  function killed(session: Session): Session {
    sessions.splice(sessions.indexOf(session), 1);
    return session;
  }

  it('gives the next heartbeat at once when the last one has taken seconds', async () => {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    await begin(new MemoryJournal()).execute(ADDRESS, create('a'), request(8));
    const late = Promise.withResolvers<never>();
    const calls = vi.spyOn(shard, 'callLeader').mockReturnValueOnce(late.promise);
    await vi.advanceTimersByTimeAsync(7_000);
    late.reject(new HoldfastError('EINTR'));
    await vi.advanceTimersByTimeAsync(10);
    expect(calls).toHaveBeenCalledTimes(2);
    await vi.advanceTimersByTimeAsync(1_000);
    expect(calls).toHaveBeenCalledTimes(3);
  });

  it('answers a request that an earlier process had executed, with the answer of then', async () => {
    const first = killed(begin(new FileJournal(directory)));
    const answer = await first.execute(ADDRESS, create('f'), request(8));
    const second = begin(new FileJournal(directory));
    expect(await second.execute(ADDRESS, create('f'), request(8))).toEqual(answer);
    await expect(second.execute(ADDRESS, create('f'), request(10))).rejects.toMatchObject({
      code: 'EEXIST',
    });
  });

  it('is resumed after an outage, without a use', async () => {
    await killed(begin(new FileJournal(directory))).execute(ADDRESS, create('f'), request(8));
    const second = begin(new FileJournal(directory));
    vi.spyOn(shard, 'callLeader').mockRejectedValueOnce(new HoldfastError('NO_QUORUM'));
    await second.resume(SHARD);
    expect(second.trustedUntilMs(SHARD)).toBeGreaterThan(0);
  });

  it('makes files stale and begins anew when the one to be resumed has ended', async () => {
    const first = killed(begin(new FileJournal(directory)));
    await first.execute(ADDRESS, create('f'), request(8));
    shard.expire(first.idWith(SHARD));
    const ended = new HoldfastError('SESSION_EXPIRED', undefined, { detail: { hasEnded: true } });
    vi.spyOn(shard, 'callLeader').mockRejectedValueOnce(ended);
    await begin(new FileJournal(directory)).resume(SHARD);
    expect(expired).toBe(1);
    await expect.poll(() => shard.sessions.size).toBe(2);
  });

  it('is not begun by resuming it with a shard that never had it', async () => {
    const session = begin(new MemoryJournal());
    vi.spyOn(shard, 'callLeader').mockRejectedValueOnce(new HoldfastError('SESSION_EXPIRED'));
    await session.resume(SHARD);
    await session.close();
    expect(shard.sessions.size).toBe(0);
  });

  it('counts from above 0 when an earlier process ended before its first request', async () => {
    const id = killed(begin(new FileJournal(directory))).idWith(SHARD);
    const second = begin(new FileJournal(directory));
    expect(await second.execute(ADDRESS, create('f'), request(2))).toMatchObject({ created: true });
    expect(second.idWith(SHARD)).toBe(id);
  });

  it('forgets a request once it is answered, and what nobody asks for again after a restart', async () => {
    const first = killed(begin(new FileJournal(directory)));
    for (const id of [2, 4, 6]) await first.execute(ADDRESS, create(`f${id}`), request(id));
    first.answered(2);
    const second = begin(new FileJournal(directory));
    await second.execute(ADDRESS, create('g'), request(8));
    const [, ofFour, ofSix] = shard.commands.map(({ sequence }) => sequence);
    expect(shard.commands.at(-1)?.answeredBelow).toBe(ofFour);
    second.resumed((id) => id === 6);
    await second.execute(ADDRESS, create('h'), request(10));
    expect(shard.commands.at(-1)?.answeredBelow).toBe(ofSix);
    expect(await second.execute(ADDRESS, create('f6'), request(6))).toMatchObject({
      created: true,
    });
  });

  it('keeps nothing of requests that are never repeated', async () => {
    const session = begin(new FileJournal(directory));
    for (let n = 0; n < 300; n += 1) await session.execute(ADDRESS, create(`f${n}`), request(0));
    const sequences = shard.commands.map(({ sequence }) => sequence);
    expect(new Set(sequences).size).toBe(300);
    expect(shard.commands.at(-1)?.answeredBelow).toBe(sequences.at(-1));
  });

  it('begins anew when it ended while its process was dead', async () => {
    const first = killed(begin(new FileJournal(directory)));
    await first.execute(ADDRESS, create('f'), request(2));
    first.answered(2);
    const ended = first.idWith(SHARD);
    shard.expire(ended);
    const second = begin(new FileJournal(directory));
    expect(second.idWith(SHARD)).toBe(ended);
    expect(await second.execute(ADDRESS, create('g'), request(4))).toMatchObject({ created: true });
    expect(second.idWith(SHARD)).not.toBe(ended);
    expect(expired).toBe(1);
  });

  it('does not guess whether a request was executed before it ended', async () => {
    const first = killed(begin(new FileJournal(directory)));
    await first.execute(ADDRESS, create('f'), request(2));
    shard.expire(first.idWith(SHARD));
    const second = begin(new FileJournal(directory));
    await expect(second.execute(ADDRESS, create('f'), request(2))).rejects.toMatchObject({
      code: 'UNKNOWN_OUTCOME',
    });
    expect(await second.execute(ADDRESS, create('g'), request(4))).toMatchObject({ created: true });
  });

  it('executes in the new session all that the end of the old one kept out', async () => {
    const session = begin(new MemoryJournal());
    await session.execute(ADDRESS, create('before'), request(2));
    session.answered(2);
    const old = session.idWith(SHARD);
    const bothSent = Promise.withResolvers<void>();
    let sent = 0;
    shard.before = async () => {
      sent += 1;
      if (sent === 2) bothSent.resolve();
      if (sent <= 2) await bothSent.promise;
      if (sent === 2) shard.expire(old);
      sent += sent === 2 ? 1 : 0;
    };
    const both = [4, 6].map((id) => session.execute(ADDRESS, create(`f${id}`), request(id)));
    expect(await Promise.all(both)).toMatchObject([{ created: true }, { created: true }]);
    expect(expired).toBe(1);
  });

  it('of a mount is followed by another one at once, also when nobody uses the shard', async () => {
    const session = begin(new FileJournal(directory));
    await session.execute(ADDRESS, create('f'), request(2));
    const ended = session.idWith(SHARD);
    shard.expire(ended);
    session.notice({ shard: SHARD, session: ended, notice: { notice: 'expired' } });
    await expect.poll(() => shard.sessions.size).toBe(2);
  });

  it('queries again in the new session when the old one has ended', async () => {
    const session = begin(new MemoryJournal());
    const look = { view: 'lookup', parent: ROOT_INODE, name: 'f' } as const;
    await session.execute(ADDRESS, create('f'), request(2));
    const old = session.idWith(SHARD);
    shard.expire(old);
    expect(await session.view(ADDRESS, look)).toMatchObject({ attributes: { kind: 'file' } });
    expect(session.idWith(SHARD)).not.toBe(old);
    expect(expired).toBe(1);
  });

  it('makes open files stale before another one begins, and refuses what was begun before', async () => {
    const session = begin(new FileJournal(directory));
    const { generation } = session;
    await session.execute(ADDRESS, create('f'), request(2), { generation });
    session.answered(2);
    const old = session.idWith(SHARD);
    shard.expire(old);
    onEnded = async () => {
      onEnded = async () => expect(session.idWith(SHARD)).toBe(old);
      throw new HoldfastError('NO_QUORUM');
    };
    const isOutage = { code: 'NO_QUORUM' };
    const look = { view: 'attributes', ino: ROOT_INODE } as const;
    await expect(session.view(ADDRESS, look)).rejects.toMatchObject(isOutage);
    await session.view(ADDRESS, look);
    expect([expired, session.idWith(SHARD) === old]).toEqual([2, false]);
    const late = session.execute(ADDRESS, create('late'), request(4), { generation });
    await expect(late).rejects.toMatchObject({ code: 'SESSION_EXPIRED' });
    const now = { generation: session.generation };
    await session.execute(ADDRESS, create('now'), request(6), now);
    expect(shard.commands.map(({ operation }) => 'name' in operation && operation.name)).toEqual([
      'f',
      'now',
    ]);
  });

  it('is another one for later processes too, which know what was sent before it', async () => {
    const first = begin(new FileJournal(directory));
    await first.execute(ADDRESS, create('f'), request(2));
    shard.expire(first.idWith(SHARD));
    await first.execute(ADDRESS, create('g'), request(4));
    const id = killed(first).idWith(SHARD);
    const second = begin(new FileJournal(directory));
    expect(second.idWith(SHARD)).toBe(id);
    expect(await second.execute(ADDRESS, create('g'), request(4))).toMatchObject({ created: true });
    // The answer of the first session is not known any more.
    const unknown = second.execute(ADDRESS, create('f'), request(2));
    await expect(unknown).rejects.toMatchObject({ code: 'UNKNOWN_OUTCOME' });
    expect(expired).toBe(1);
  });

  it('goes on with other shards', async () => {
    const session = begin(new MemoryJournal());
    const other = { shard: 2 as ShardId, volume: ADDRESS.volume };
    await session.execute(ADDRESS, create('f'), request(2));
    const { generation } = session;
    const id = session.idWith(other.shard);
    const old = session.idWith(SHARD);
    session.notice({ shard: SHARD, session: old, notice: { notice: 'expired' } });
    await vi.waitFor(() => expect(session.idWith(SHARD)).not.toBe(old));
    expect(session.idWith(other.shard)).toBe(id);
    await session.execute(other, create('g'), request(4), { generation });
  });

  it('is not begun again for each use when it has ended for good', async () => {
    const session = begin(new MemoryJournal());
    session.abandon();
    await expect(session.execute(ADDRESS, create('f'), request(2))).rejects.toBeInstanceOf(
      HoldfastError,
    );
  });

  describe('when the volume was rolled back', () => {
    const back = (keep: string): Operation => ({ op: 'rollback-volume', snapshot: 's', keep });
    const touch = { op: 'set-attributes', ino: ROOT_INODE, mtime: 'now' } as const;
    const acknowledged = (): number =>
      shard.commands.filter(({ operation }) => operation.op === 'acknowledge-rollback').length;

    beforeEach(() => {
      shard.internal({ op: 'create-snapshot', name: 's' }, ADDRESS.volume);
    });

    it('makes open files stale before it acknowledges, once for all that were refused', async () => {
      const session = begin(new MemoryJournal());
      await session.execute(ADDRESS, touch, request(8));
      shard.internal(back('k'), ADDRESS.volume);
      const heard: number[] = [];
      rolledBack = async () => void heard.push(acknowledged());
      const refused = [16, 24, 32].map((id) => session.execute(ADDRESS, touch, request(id)));
      for (const one of refused) await expect(one).rejects.toMatchObject({ code: 'ROLLED_BACK' });
      expect([heard, acknowledged()]).toEqual([[0], 1]);
      await session.execute(ADDRESS, touch, request(40));
    });

    it('retries a query by itself, since a query changes nothing', async () => {
      const session = begin(new MemoryJournal());
      const look = { view: 'attributes', ino: ROOT_INODE } as const;
      await session.view(ADDRESS, look);
      shard.internal(back('k'), ADDRESS.volume);
      expect((await session.view(ADDRESS, look)).attributes.ino).toBe(ROOT_INODE);
      expect([acknowledged(), session.generation]).toEqual([1, 1]);
    });

    it('sends nothing any more that was begun before', async () => {
      const session = begin(new MemoryJournal());
      const { generation } = session;
      await session.execute(ADDRESS, touch, request(8), { generation });
      shard.internal(back('k'), ADDRESS.volume);
      await session.view(ADDRESS, { view: 'attributes', ino: ROOT_INODE });
      const sent = shard.commands.length;
      const late = session.execute(ADDRESS, touch, request(16), { generation });
      await expect(late).rejects.toMatchObject({ code: 'ROLLED_BACK' });
      expect(shard.commands.length).toBe(sent);
    });

    it('does not take a refusal that comes late for another rollback', async () => {
      const session = begin(new MemoryJournal());
      await session.execute(ADDRESS, touch, request(8));
      shard.internal(back('k'), ADDRESS.volume);
      const held = Promise.withResolvers<void>();
      shard.before = async ({ operation }) => {
        if (operation.op === 'create') await held.promise;
      };
      const late = session.execute(ADDRESS, create('late'), request(16));
      await session.view(ADDRESS, { view: 'attributes', ino: ROOT_INODE });
      held.resolve();
      await expect(late).rejects.toMatchObject({ code: 'ROLLED_BACK' });
      expect([acknowledged(), session.generation]).toEqual([1, 1]);
    });

    it('is still one of before when its session has been replaced', async () => {
      const session = begin(new FileJournal(directory));
      await session.execute(ADDRESS, touch, request(8));
      shard.expire(session.idWith(SHARD));
      shard.internal(back('k'), ADDRESS.volume);
      const next = session.execute(ADDRESS, touch, request(16));
      await expect(next).rejects.toMatchObject({ code: 'ROLLED_BACK' });
      killed(session).abandon();
      shard.internal(back('l'), ADDRESS.volume);
      const second = begin(new FileJournal(directory));
      shard.expire(second.idWith(SHARD));
      const last = second.execute(ADDRESS, touch, request(24));
      await expect(last).rejects.toMatchObject({ code: 'ROLLED_BACK' });
    });
  });
});
