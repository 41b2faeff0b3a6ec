import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ClusterClient } from '@holdfast/client';
import { VolumeFences } from '@holdfast/fuse-mount/fences';
import type { VolumeNumber } from '@holdfast/protocol';
import { expect, it, onTestFinished } from 'vitest';
import { fencedVolumes } from './fenced-volumes.ts';

const FENCED = 1 as VolumeNumber;
const WEB = { number: 2, name: 'web', attachedTo: ['here'] };

it.each([
  { what: 'is as it was', all: [{ ...WEB, number: FENCED, name: 'db' }], names: ['db'] },
  { what: 'is in the trash', all: [], names: ['db'] },
  {
    what: 'has another name, and another volume has its own',
    all: [
      { number: FENCED, name: 'db-old', attachedTo: [] },
      { number: 3, name: 'db', attachedTo: ['elsewhere'] },
    ],
    names: ['db-old', 'db'],
  },
])('keeps the fence for the containers of a volume that $what', async ({ all, names }) => {
  const directory = mkdtempSync(join(tmpdir(), 'fences-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const path = join(directory, 'all');
  const fences = new VolumeFences(path);
  fences.raise(FENCED);
  const client = {
    cluster: { identity: { name: 'here' } },
    volumes: { list: async () => [...all, WEB] },
  } as unknown as ClusterClient;
  const fenced = await fencedVolumes(path, client)(new AbortController().signal, ['db', 'web']);
  expect(fences.volumes()).toEqual([FENCED]);
  expect(fenced.flatMap((one) => one.names)).toEqual(names);
});
