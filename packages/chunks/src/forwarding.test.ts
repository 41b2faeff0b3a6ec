import { HoldfastError, type PeerNumber } from '@holdfast/protocol';
import { afterEach, assert, beforeEach, describe, expect, it, vi } from 'vitest';
import { type CopyCalls, Forwarding } from './forwarding.ts';

const MIB = 2 ** 20;
const REMOTE = [2, 3] as PeerNumber[];

describe('forwarding', () => {
  let forwarding: Forwarding;
  /** The calls that have no answer yet, by chunk and what they ask. */
  let open: Map<string, PromiseWithResolvers<void>>;
  beforeEach(() => {
    vi.useFakeTimers();
    forwarding = new Forwarding(() => Date.now());
    open = new Map();
  });
  afterEach(() => void vi.useRealTimers());

  function write(chunk: string, { bytes = MIB, mayForward = true } = {}): Promise<string>[] {
    const call = (what: string): Promise<void> => {
      const answer = Promise.withResolvers<void>();
      open.set(`${chunk} ${what}`, answer);
      return answer.promise;
    };
    const calls: CopyCalls = {
      send: (peer, forward = []) => call(`to ${[peer, ...forward].join('>')}`),
      forwarded: (peer, through) => call(`ask ${through} of ${peer}`),
    };
    const copy = forwarding.plan(REMOTE, { bytes, mayForward }, calls);
    return REMOTE.map((peer) =>
      copy(peer).then(
        () => 'stored',
        ({ code }: HoldfastError) => code,
      ),
    );
  }

  async function answer(call: string, error?: HoldfastError): Promise<void> {
    const waiting = open.get(call);
    assert(waiting, call);
    const { resolve, reject } = waiting;
    open.delete(call);
    if (error === undefined) resolve();
    else reject(error);
    await vi.advanceTimersByTimeAsync(0);
  }

  const callsOf = (chunk: string): string[] =>
    [...open.keys()].filter((call) => call.startsWith(`${chunk} `));
  const fillLink = (): void => void write('busy', { bytes: 2 * MIB });

  it('is not used while the link is idle, for small chunks, or where it is not allowed', () => {
    void write('a');
    fillLink();
    void write('b', { bytes: 4_096 });
    void write('c', { mayForward: false });
    for (const chunk of 'abc') expect(callsOf(chunk)).toEqual([`${chunk} to 2`, `${chunk} to 3`]);
  });

  it('sends each chunk once, and counts the other copy only when its peer has answered', async () => {
    fillLink();
    const [first, second] = write('a');
    void write('b');
    expect([callsOf('a'), callsOf('b')]).toEqual([['a to 2>3'], ['b to 3>2']]);
    await answer('a to 2>3');
    expect(await first).toBe('stored');
    expect(await Promise.race([second, Promise.resolve('open')])).toBe('open');
    await answer('a ask 2 of 3');
    expect(await second).toBe('stored');
  });

  it('sends the other copy itself when the first peer fails', async () => {
    fillLink();
    const copies = write('a');
    await answer('a to 2>3', new HoldfastError('ENOSPC'));
    await answer('a to 3');
    expect(await Promise.all(copies)).toEqual(['ENOSPC', 'stored']);
  });

  it('does not wait for a peer that has stopped answering, and goes on when it is back', async () => {
    fillLink();
    void write('a');
    await vi.advanceTimersByTimeAsync(900);
    await answer('busy to 2');
    await answer('busy to 3');
    await vi.advanceTimersByTimeAsync(900);
    expect(callsOf('a')).toEqual(['a to 2>3']);
    await vi.advanceTimersByTimeAsync(100);
    expect(callsOf('a')).toEqual(['a to 2>3', 'a to 3']);
    fillLink();
    void write('b');
    expect(callsOf('b')).toEqual(['b to 2', 'b to 3']);
    await answer('a to 2>3');
    void write('c');
    expect(callsOf('c')).toEqual(['c to 2>3']);
  });

  it('pauses when one peer cannot reach the other', async () => {
    fillLink();
    const copies = write('a');
    await answer('a to 2>3');
    await answer('a ask 2 of 3', new HoldfastError('UNREACHABLE'));
    await answer('a to 3');
    expect(await Promise.all(copies)).toEqual(['stored', 'stored']);
    void write('b');
    expect(callsOf('b')).toEqual(['b to 2', 'b to 3']);
    await vi.advanceTimersByTimeAsync(30_000);
    await answer('b to 2');
    await answer('b to 3');
    void write('c');
    expect(callsOf('c')).toEqual(['c to 2>3']);
  });

  it('does not try again with a peer that fails for the writer too', async () => {
    fillLink();
    const copies = write('a');
    await answer('a to 2>3');
    await answer('busy to 3', new HoldfastError('UNREACHABLE'));
    await answer('a ask 2 of 3', new HoldfastError('UNREACHABLE'));
    expect([await Promise.all(copies), callsOf('a')]).toEqual([['stored', 'UNREACHABLE'], []]);
  });

  it('does not try again with a peer that has run out of time', async () => {
    fillLink();
    const copies = write('a');
    await answer('a to 2>3');
    await answer('a ask 2 of 3', new HoldfastError('DEADLINE'));
    expect([await Promise.all(copies), callsOf('a')]).toEqual([['stored', 'DEADLINE'], []]);
  });
});
