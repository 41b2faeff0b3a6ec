import type { Digest } from '@holdfast/chunk-store';
import type { ClusterMap, PartitionId, PeerNumber } from '@holdfast/protocol';
import { beforeEach, describe, expect, it } from 'vitest';
import type { Holding, Holdings } from '../holdings.ts';
import { Settlement } from '../rebalance/settlement.ts';
import { type Difference, type DigestSource, lasting, ReplicaComparison } from './comparison.ts';

const two = 2 as PeerNumber;
const partition = 5 as PartitionId;
const NOTHING: Digest = { count: 0, high: 0, low: 0 };
const SOME: Digest = { count: 2, high: 10, low: 20 };
const MORE: Digest = { count: 3, high: 30, low: 40 };
const holding: Holding = {
  partition,
  place: 0,
  others: [two],
  move: { signature: 's', from: [two] },
};
const holdings: Holdings = {
  map: { epoch: 9 } as ClusterMap,
  held: new Map([[partition, holding]]),
  shared: new Map([[two, [partition]]]),
};

describe('a comparison of digests', () => {
  let own: Digest;
  let settlement: Settlement;
  let comparison: ReplicaComparison;
  let theirs: { digest: Digest; epoch: number; answered: boolean };
  const source: DigestSource = {
    hasAnswered: () => theirs.answered,
    epochOf: () => theirs.epoch,
    of: () => theirs.digest,
  };
  const found = (): readonly number[] => [...comparison.differences(holdings, source).keys()];

  beforeEach(() => {
    own = SOME;
    theirs = { digest: SOME, epoch: 9, answered: true };
    settlement = new Settlement();
    comparison = new ReplicaComparison({ of: () => own, byCopies: () => [] }, settlement);
  });

  it('finds what differs, and how much is missing at least', () => {
    theirs.digest = MORE;
    expect([...comparison.differences(holdings, source).values()]).toEqual([
      { holding, peers: [two], estimate: 1 },
    ]);
    expect(settlement.isOpen(holding)).toBe(true);
  });

  it('takes equal digests, and a peer that has nothing, for whole', () => {
    expect(found()).toEqual([]);
    expect(settlement.isOpen(holding)).toBe(false);
    settlement = new Settlement();
    comparison = new ReplicaComparison({ of: () => own, byCopies: () => [] }, settlement);
    theirs.digest = NOTHING;
    expect(found()).toEqual([]);
    expect(settlement.isOpen(holding)).toBe(false);
  });

  it('settles nothing with a peer whose map is older', () => {
    theirs.epoch = 8;
    expect(found()).toEqual([]);
    expect(settlement.isOpen(holding)).toBe(true);
    comparison.exhausted(holding, two, holdings, source);
    expect(settlement.isOpen(holding)).toBe(true);
  });

  it('says nothing of a peer that did not answer', () => {
    theirs = { digest: MORE, epoch: 9, answered: false };
    expect(found()).toEqual([]);
    expect(settlement.isOpen(holding)).toBe(true);
  });

  it('does not come back to a difference without fruit until a digest changes', () => {
    theirs.digest = MORE;
    comparison.exhausted(holding, two, holdings, source);
    expect(found()).toEqual([]);
    expect(settlement.isOpen(holding)).toBe(false);
    theirs.digest = { ...MORE, low: 41 };
    expect(found()).toEqual([partition]);
    theirs.digest = MORE;
    own = { ...SOME, high: 11 };
    expect(found()).toEqual([partition]);
  });
});

describe('a second comparison', () => {
  const differing = (held: Holding): Map<PartitionId, Difference> =>
    new Map([[partition, { holding: held, peers: [two], estimate: 1 }]]);
  const settled = differing({ partition, place: 0, others: [two] });
  const agreed = { found: new Map(), answered: new Set([two]) };

  it('puts off what arose since the first', () => {
    expect(lasting(agreed, settled).size).toBe(0);
  });

  it('keeps what differed before, was not compared before, or moves', () => {
    expect(lasting({ ...agreed, found: settled }, settled)).toEqual(settled);
    expect(lasting({ ...agreed, answered: new Set() }, settled)).toEqual(settled);
    expect(lasting(agreed, differing(holding))).toEqual(differing(holding));
  });
});
