import { LIMITS, type Operation, type ShardId } from '@holdfast/protocol';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { MemoryJournal } from './request-journal.ts';
import { Session } from './session.ts';
import { ADDRESS, create, request, SessionShard } from './test-shard.ts';

const WAIT_MS = 30_000;
/** Requests of other kinds than those that the rest may wait for. */
const ORDINARY_MAX = 112;
/** In a shard that never answers. */
const STUCK = { ...ADDRESS, shard: 2 as ShardId };

describe('a session with more commands than numbers', () => {
  let shard: SessionShard;
  let session: Session;
  let journal: MemoryJournal;

  beforeEach(() => {
    vi.useFakeTimers();
    shard = new SessionShard();
    journal = new MemoryJournal();
    session = new Session({
      cluster: {
        callLeader: (of, method, header) =>
          of === STUCK.shard ? new Promise(() => {}) : shard.callLeader(of, method, header),
        operationWaitMs: WAIT_MS,
      },
      journal,
      host: 'h',
      onNotice: () => {},
      volumesOf: async () => [ADDRESS.volume],
      onEnded: async () => {},
      onRolledBack: async () => {},
      nowNs: () => 1n,
    });
  });
  afterEach(() => {
    session.abandon();
    vi.useRealTimers();
  });

  const own = (operation: Operation) =>
    session.execute(ADDRESS, operation, session.internalContext());
  const burst = (count: number) => Array.from({ length: count }, (_, n) => own(create(`f${n}`)));

  /** Requests 1, 2 … keep all ordinary numbers until they are answered. */
  async function takeAll(): Promise<void> {
    for (let id = 1; id <= ORDINARY_MAX; id++)
      await session.execute(ADDRESS, create(`kept${id}`), request(id));
  }

  it('carries out all of them, in the order of asking', async () => {
    await Promise.all(burst(500));
    expect(shard.commands.map(({ operation }) => operation)).toEqual(
      Array.from({ length: 500 }, (_, n) => create(`f${n}`)),
    );
  });

  it('gives a delegation back while all others wait for that', async () => {
    const returned = Promise.withResolvers<void>();
    shard.before = async ({ operation }) => {
      if (operation.op === 'create') await returned.promise;
      else returned.resolve();
    };
    await Promise.all([...burst(300), own({ op: 'return-delegation' })]);
    expect(shard.commands).toHaveLength(301);
  });

  it('has numbers for others beside batches whose numbers are reserved', async () => {
    for (let id = 1; id <= 127; id++) session.sequenceOf(id, ADDRESS.shard);
    expect(await Promise.all(burst(3))).toHaveLength(3);
  });

  it('gives up after the bounded wait, and takes no number later', async () => {
    await takeAll();
    const late = own(create('late')).catch((error: unknown) => error);
    await vi.advanceTimersByTimeAsync(WAIT_MS);
    expect(await late).toMatchObject({ code: 'OVERLOADED' });
    session.answered(1);
    expect(await own(create('late'))).toMatchObject({ created: true });
  });

  it('stops waiting when the caller is killed, and when the process ends', async () => {
    await takeAll();
    const killed = new AbortController();
    const context = { ...request(1000), signal: killed.signal };
    const both = Promise.allSettled([
      session.execute(ADDRESS, create('a'), context),
      own(create('b')),
    ]);
    await vi.advanceTimersByTimeAsync(0);
    killed.abort();
    session.abandon();
    expect(await both).toMatchObject([
      { reason: { code: 'EINTR' } },
      { reason: { code: 'SHUTTING_DOWN' } },
    ]);
  });

  /** Request 1 stays under way, and the shard keeps the answers of as many later ones as it can. */
  async function fillAnswers(): Promise<void> {
    await session.execute(ADDRESS, create('slow'), request(1));
    await Promise.all(burst(LIMITS.sessionRequestsMax - 1));
  }

  it('waits for a slow request when the shard keeps no more answers', async () => {
    await fillAnswers();
    const next = own(create('next')).catch((error: unknown) => error);
    await vi.advanceTimersByTimeAsync(WAIT_MS / 2);
    session.answered(1);
    await vi.advanceTimersByTimeAsync(WAIT_MS / 4);
    expect(await next).toMatchObject({ created: true });
    const tries = shard.commands.slice(LIMITS.sessionRequestsMax);
    expect(new Set(tries.map(({ sequence }) => sequence)).size).toBe(1);
  });

  it('does not wait for a slow request without a bound', async () => {
    await fillAnswers();
    const next = own(create('next')).catch((error: unknown) => error);
    await vi.advanceTimersByTimeAsync(2 * WAIT_MS);
    expect(await next).toMatchObject({ code: 'OVERLOADED' });
  });

  it('does not wait for requests to another shard, also those of an earlier process', async () => {
    journal.reserve(3);
    vi.spyOn(journal, 'isInherited').mockImplementation((id) => id === 3);
    void session.execute(STUCK, create('inherited'), request(3)); // it never ends
    session.sequenceOf(1, STUCK.shard);
    void session.execute(STUCK, create('stuck'), request(2)); // it never ends
    await Promise.all(burst(LIMITS.sessionRequestsMax));
    const next = own(create('next')).catch((error: unknown) => error);
    await vi.advanceTimersByTimeAsync(2 * WAIT_MS);
    expect(await next).toMatchObject({ created: true });
  });

  it('sends nothing in a session that has ended during the wait', async () => {
    await takeAll();
    const ended = session.idWith(ADDRESS.shard);
    const waiting = own(create('a'));
    await vi.advanceTimersByTimeAsync(0);
    session.giveUp((_, id) => id === ended);
    session.answered(1);
    await waiting;
    expect(shard.commands.at(-1)?.session).not.toBe(ended);
  });
});
