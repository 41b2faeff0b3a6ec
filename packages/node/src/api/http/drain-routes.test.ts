import type { PeerNumber } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import type { ClusterStatus } from '../../status/status.ts';
import { refuseWhileCopying, refuseWithoutRoom } from './drain-routes.ts';

/** Peer 1 has 6 bytes, and peer 2 room for 4. */
function statusOf(drained: { readonly isDrained?: true }): ClusterStatus {
  const nodes = [
    { number: 1, state: 'draining', space: { usedBytes: 6, freeBytes: 4 }, ...drained },
    { number: 2, state: 'up', space: { usedBytes: 6, freeBytes: 4 } },
  ];
  return { nodes } as unknown as ClusterStatus;
}

describe('the room that others need to empty a peer', () => {
  it('is asked for once: when part of the data has left, there is less', () => {
    const one = 1 as PeerNumber;
    expect(() => refuseWithoutRoom(statusOf({}), one)).toThrow(/others together have room for 4/);
    expect(() => refuseWithoutRoom(statusOf({ isDrained: true }), one)).not.toThrow();
  });
});

describe('a peer that is away while a volume gets more copies', () => {
  const giveUp = (missingBytes: number, uncounted: readonly string[]) => (): void => {
    const nodes = [
      { number: 1, name: 'a', state: 'down' },
      { number: 2, name: 'b', state: 'up' },
    ];
    const status = { nodes, copyChanges: [{ volume: 'v', missingBytes, uncounted }] };
    refuseWhileCopying(status as unknown as ClusterStatus, 1 as PeerNumber);
  };

  it('is needed until the others have counted, and lack nothing', () => {
    expect(giveUp(0, ['a', 'b'])).toThrow(/'a' may have the only copy/);
    expect(giveUp(5, ['a'])).toThrow(/'a' may have the only copy/);
    expect(giveUp(0, ['a'])).not.toThrow();
  });
});
