import { HoldfastError, type PeerNumber, type PeerRecord } from '@holdfast/protocol';
import type { PeerCall } from '@holdfast/repair';
import { expect, it } from 'vitest';
import { whoMisses } from './reachability.ts';

const peers = [
  { number: 1, name: 'n1', state: 'up' },
  { number: 2, name: 'n2', state: 'down' },
  { number: 3, name: 'n3', state: 'down' },
] as unknown as PeerRecord[];

it.for([
  ['the peer that gets no answer at a foreign address', false, { state: 'up' }, 'n3'],
  ['nobody behind NAT', false, { state: 'up', epoch: 4 }, undefined],
  ['nobody who has not asked', false, { state: 'down' }, undefined],
  ['nobody when nobody answers', false, undefined, undefined],
  ["nobody at the host's own address", true, { state: 'up' }, undefined],
] as const)('names %s', async ([, isOwn, seen, expected]) => {
  const call = (async (peer) => {
    if (peer === 2 || seen === undefined) throw new HoldfastError('UNREACHABLE');
    return { header: { nodes: [{ number: 1, ...seen }] }, body: new Uint8Array() };
  }) as PeerCall;
  const self = 1 as PeerNumber;
  expect(await whoMisses({ self, peers, isOwn: Promise.resolve(isOwn), call })).toBe(expected);
});
