import type { Invalidation, NodeReference } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import type { Volumes } from '../admin/volumes.ts';
import type { FileData } from '../file-system/file-data.ts';
import { Invalidations } from './invalidations.ts';

it('prunes only orphans of volumes that have a quota', () => {
  const policies = [
    { quotaBytes: 0, quotaInodes: 0 },
    { quotaBytes: 1, quotaInodes: 0 },
    { quotaBytes: 0, quotaInodes: 1 },
  ];
  const volumes = { knownByNumber: (number) => ({ policy: policies[number] }) } as Volumes;
  const invalidations = new Invalidations({ data: {} as FileData, volumes });
  const told: Invalidation[] = [];
  invalidations.listen(async (what) => void told.push(what));
  const nodes = policies.map((_, volume) => ({ volume, ino: 5 }) as NodeReference);
  invalidations.prune(nodes.slice(0, 1));
  invalidations.prune(nodes);
  expect(told).toEqual([{ what: 'orphans', nodes: nodes.slice(1) }]);
});
