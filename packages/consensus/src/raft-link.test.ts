import type { PeerNumber } from '@holdfast/protocol';
import type { Message } from '@holdfast/raft';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { decodeFrame, type GroupMessage } from './raft-codec.ts';
import { type LinkStream, PeerLink } from './raft-link.ts';

/** A stream whose network takes a frame when the test says so. */
class HeldStream implements LinkStream {
  readonly frames: GroupMessage[][] = [];
  isEnded = false;
  isCancelled = false;
  #done: ((error?: Error | null) => void)[] = [];

  write(frame: Buffer, done: (error?: Error | null) => void): void {
    this.frames.push(decodeFrame(frame));
    this.#done.push(done);
  }

  take(): void {
    this.#done.shift()?.();
  }

  end(): void {
    this.isEnded = true;
  }

  cancel(): void {
    this.isCancelled = true;
  }
}

function linkOf(self = 1, peer = 2) {
  const dialed: HeldStream[] = [];
  const events = { unreachable: 0, isReachable: true };
  const link = new PeerLink({
    self: self as PeerNumber,
    peer: peer as PeerNumber,
    dial: () => {
      if (!events.isReachable) return undefined;
      dialed.push(new HeldStream());
      return dialed.at(-1)!;
    },
    hangUp: () => {},
    onUnreachable: () => {
      events.unreachable += 1;
    },
  });
  return { link, dialed, events };
}

function heartbeat(round: number): GroupMessage {
  return { group: 1, message: { kind: 'heartbeat', from: 1, to: 2, term: 1, commit: 0, round } };
}

function append(index: number, bytes: number): GroupMessage {
  const entries = [{ index, term: 1, kind: 'normal' as const, data: new Uint8Array(bytes) }];
  const message: Message = {
    kind: 'append',
    from: 1,
    to: 2,
    term: 1,
    prevIndex: index - 1,
    prevTerm: 1,
    commit: 0,
    entries,
  };
  return { group: 1, message };
}

const turn = () => new Promise((resolve) => setImmediate(resolve));
const kindsOf = (frame: readonly GroupMessage[] | undefined) =>
  frame?.map(({ message }) => message.kind);

describe('link to a peer', () => {
  it('puts what is sent in one turn into one frame', async () => {
    const { link, dialed } = linkOf();
    for (let round = 1; round <= 100; round += 1) link.send(heartbeat(round));
    await turn();
    expect(dialed).toHaveLength(1);
    expect(dialed[0]!.frames.map((frame) => frame.length)).toEqual([100]);
    link.close();
  });

  it('gathers while a frame is on its way, and lets heartbeats overtake entries', async () => {
    const { link, dialed } = linkOf();
    link.send(append(1, 10));
    await turn();
    const [stream] = dialed as [HeldStream];
    for (let index = 2; index <= 5; index += 1) link.send(append(index, 700_000));
    link.send(heartbeat(1));
    await turn();
    expect(stream.frames).toHaveLength(1);
    stream.take();
    await turn();
    expect(kindsOf(stream.frames[1])).toEqual(['heartbeat', 'append', 'append']);
    link.send(heartbeat(2));
    stream.take();
    await turn();
    expect(kindsOf(stream.frames[2])).toEqual(['heartbeat', 'append', 'append']);
    link.close();
  });

  it('lets no empty append overtake the entries that it asks about', async () => {
    const { link, dialed } = linkOf();
    const { group, message } = append(2, 0);
    link.send(append(1, 10));
    link.send({ group, message: { ...message, entries: [] } as Message });
    await turn();
    expect(dialed[0]!.frames[0]).toMatchObject(
      [0, 1].map((prevIndex) => ({ message: { prevIndex } })),
    );
    link.close();
  });

  it('drops what exceeds its bound, and says so', async () => {
    const { link, dialed, events } = linkOf();
    link.send(heartbeat(1));
    await turn();
    for (let index = 1; index <= 40; index += 1) link.send(append(index, 1024 * 1024));
    expect(events.unreachable).toBeGreaterThan(5);
    link.send(heartbeat(2));
    dialed[0]!.take();
    await turn();
    expect(kindsOf(dialed[0]!.frames[1])![0]).toBe('heartbeat');
    link.close();
  });

  it('reports a broken stream, forgets what waited, and dials again after a while', async () => {
    const { link, dialed, events } = linkOf();
    link.send(heartbeat(1));
    await turn();
    link.send(heartbeat(2));
    link.closed(dialed[0]!);
    expect(events.unreachable).toBe(1);
    link.send(heartbeat(3));
    expect(events.unreachable).toBe(2);
    while (dialed.length < 2) {
      link.send(heartbeat(4));
      await turn();
    }
    expect(dialed[1]!.frames).toEqual([[heartbeat(4)]]);
    link.close();
    expect(dialed[1]!.isCancelled).toBe(true);
  });

  it('keeps the stream of the lower number when both sides dialed', async () => {
    const low = linkOf(1, 2);
    const high = linkOf(2, 1);
    for (const { link } of [low, high]) {
      link.send(heartbeat(1));
      await turn();
    }
    const [atLow, atHigh] = [new HeldStream(), new HeldStream()];
    low.link.accepted(atLow);
    high.link.accepted(atHigh);
    expect([low.dialed[0]!.isEnded, atLow.isEnded]).toEqual([false, false]);
    expect([high.dialed[0]!.isEnded, atHigh.isEnded]).toEqual([true, false]);
    high.link.closed(high.dialed[0]!);
    low.link.closed(atLow);
    for (const { link } of [low, high]) link.send(heartbeat(2));
    await turn();
    expect(atHigh.frames.at(-1)).toEqual([heartbeat(2)]);
    expect(low.dialed[0]!.frames.at(-1)).toEqual([heartbeat(2)]);
    expect([low.events.unreachable, high.events.unreachable]).toEqual([0, 0]);
    low.link.close();
    high.link.close();
  });

  it.each([1, 3])('of peer %i uses an accepted stream while its own dial hangs', async (self) => {
    const { link, dialed, events } = linkOf(self, 2);
    link.send(heartbeat(1));
    await turn();
    const accepted = new HeldStream();
    link.accepted(accepted);
    link.send(heartbeat(2));
    await turn();
    expect(accepted.frames).toEqual([[heartbeat(2)]]);
    link.closed(dialed[0]!);
    expect([accepted.isEnded, events.unreachable]).toEqual([false, 0]);
    link.close();
  });

  it.each([1, 3])('of peer %i uses the newer of two accepted streams', async (self) => {
    const { link } = linkOf(self, 2);
    const [older, newer] = [new HeldStream(), new HeldStream()];
    link.accepted(older);
    link.accepted(newer);
    link.send(heartbeat(1));
    await turn();
    expect([older.isEnded, newer.frames]).toEqual([true, [[heartbeat(1)]]]);
    link.close();
  });

  it('does not go back to a stream that it has ended', async () => {
    const { link, events } = linkOf(1, 2);
    const [older, newer] = [new HeldStream(), new HeldStream()];
    link.accepted(older);
    link.accepted(newer);
    link.closed(newer);
    link.send(heartbeat(1));
    await turn();
    expect(older.frames).toEqual([]);
    expect(events.unreachable).toBeGreaterThan(0);
    link.close();
  });

  it('uses a stream that the peer opened instead of dialing', async () => {
    const { link, dialed } = linkOf(2, 1);
    const accepted = new HeldStream();
    link.accepted(accepted);
    link.send(heartbeat(1));
    await turn();
    expect(dialed).toHaveLength(0);
    expect(accepted.frames).toHaveLength(1);
    link.close();
  });

  it('takes an accepted stream into use though it could not dial before', async () => {
    const { link, events } = linkOf(2, 1);
    events.isReachable = false;
    link.send(heartbeat(1));
    await turn();
    expect(events.unreachable).toBe(1);
    const accepted = new HeldStream();
    link.accepted(accepted);
    link.send(heartbeat(2));
    await turn();
    expect(accepted.frames).toEqual([[heartbeat(2)]]);
    link.close();
  });
});

describe('a link whose peer is silent', () => {
  /** Sends a heartbeat after each pause, and tells whether the stream was broken off. */
  async function isCancelledAfter(pausesMs: readonly number[], isAnswered: boolean) {
    vi.useFakeTimers({ toFake: ['performance'] });
    onTestFinished(() => void vi.useRealTimers());
    const { link } = linkOf();
    const stream = new HeldStream();
    link.accepted(stream);
    for (const [round, ms] of pausesMs.entries()) {
      vi.advanceTimersByTime(ms);
      link.send(heartbeat(round));
      await Promise.resolve();
      if (isAnswered) link.heard();
    }
    const { isCancelled } = stream;
    link.close();
    return isCancelled;
  }
  const beats = (count: number): number[] => Array.from({ length: count }, () => 500);

  it.each([
    ['for five seconds is broken off', beats(11), false, true],
    ['for a moment is kept', beats(10), false, false],
    ['only between its answers is kept', beats(100), true, false],
    ['since nothing was asked is kept', [0, 3_600_000, 500], false, false],
  ])('%s', async (_name, pausesMs, isAnswered, isCancelled) => {
    expect(await isCancelledAfter(pausesMs, isAnswered)).toBe(isCancelled);
  });
});
