import type { PeerRecord, PeerState } from '@holdfast/protocol';
import type { StoredVolume } from '@holdfast/registry';
import { expect, it } from 'vitest';
import { tooFewPeers } from './too-few-peers.ts';

const volumes = [2, 3].map((minReplicas) => ({
  record: { name: `needs-${minReplicas}`, state: 'ready', policy: { minReplicas } },
})) as StoredVolume[];
const told = (...states: PeerState[]): string[] =>
  tooFewPeers(
    volumes,
    states.map((state) => ({ state }) as PeerRecord),
  ).map(({ message }) => message);

it('names the volumes that need a peer which has failed', () => {
  expect(told('up', 'up', 'out')).toEqual([expect.stringContaining("in volume 'needs-3':")]);
  expect(told('up', 'up', 'up', 'down')).toEqual([]);
  expect(told('up')).toEqual([]);
});
