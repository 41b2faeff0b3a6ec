import { HoldfastError, type PeerNumber } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { BoundedWait } from './bounded-wait.ts';
import { followLeader, type LeaderSearch } from './follow-leader.ts';

const [A, B, C] = [1, 2, 3] as PeerNumber[] as [PeerNumber, PeerNumber, PeerNumber];

/** A group in which `leader` answers; the others name who they think leads. */
function group(leader: PeerNumber, opinions: ReadonlyMap<PeerNumber, PeerNumber | 0>) {
  const asked: PeerNumber[] = [];
  const ask = async (node: PeerNumber): Promise<string> => {
    asked.push(node);
    if (node === leader) return `by ${node}`;
    throw new HoldfastError('NOT_LEADER', undefined, { detail: { leader: opinions.get(node) } });
  };
  return { asked, ask };
}

const search = (o: Partial<LeaderSearch> = {}): LeaderSearch => ({
  leader: () => 0,
  members: () => [A, B, C],
  wait: new BoundedWait(0),
  ...o,
});

describe('following a leader', () => {
  it('asks the known one first, and then whom that one names', async () => {
    const { asked, ask } = group(C, new Map([[B, C]]));
    expect(await followLeader(search({ leader: () => B }), ask)).toBe('by 3');
    expect(asked).toEqual([B, C]);
  });

  it('asks all in turn when nobody knows, or when two name each other', async () => {
    const nobody = group(C, new Map([[A, 0]]));
    expect(await followLeader(search(), nobody.ask)).toBe('by 3');
    const pair = new Map([
      [A, B],
      [B, A],
    ]);
    expect(await followLeader(search(), group(C, pair).ask)).toBe('by 3');
  });

  it('ends when it is interrupted', async () => {
    const { ask } = group(C, new Map());
    const wait = new BoundedWait(0, AbortSignal.abort());
    const members = (): PeerNumber[] => [A];
    await expect(followLeader(search({ wait, members }), ask)).rejects.toMatchObject({
      code: 'EINTR',
    });
  });

  it('throws refusals at once, and what it was at last when time is up', async () => {
    const refuse = (): Promise<never> => Promise.reject(new HoldfastError('EEXIST'));
    await expect(followLeader(search(), refuse)).rejects.toMatchObject({ code: 'EEXIST' });
    const atLast = (cause: HoldfastError): HoldfastError =>
      new HoldfastError('NO_QUORUM', 'nobody leads', { cause });
    const wait = new BoundedWait(1);
    await expect(
      followLeader(search({ members: () => [], wait, atLast }), refuse),
    ).rejects.toMatchObject({ code: 'NO_QUORUM', message: 'nobody leads' });
  });
});
