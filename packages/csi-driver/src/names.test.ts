import { checkVolumeName, keptNameOf, LIMITS, type VolumeNumber } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import {
  parseSnapshotId,
  parseVolumeId,
  snapshotIdOf,
  snapshotNameFor,
  volumeIdOf,
  volumeNameFor,
} from './names.ts';

const number = LIMITS.volumesMax as VolumeNumber;
const ASKED = ['a', 'data[0]', 'data(0)', '../..', 'ü', 'x'.repeat(127), 'x'.repeat(128)];

it('gives each name that may be asked for one of its own, whose ids fit into 128 bytes', () => {
  const names = ASKED.map((asked) => volumeNameFor(asked, {}));
  expect(new Set(names).size).toBe(ASKED.length);
  for (const [at, name] of names.entries()) {
    expect(checkVolumeName(name)).toBeUndefined();
    const snapshot = snapshotNameFor(ASKED[at] ?? '');
    const id = snapshotIdOf({ name, number }, snapshot);
    expect(id.length).toBeLessThanOrEqual(128);
    expect(parseSnapshotId(id)).toEqual({ volume: { name, number }, name: snapshot });
  }
});

it('keeps claims of one long name apart', () => {
  const claim = {
    'csi.storage.k8s.io/pvc/namespace': 'n',
    'csi.storage.k8s.io/pvc/name': 'c'.repeat(253),
  };
  expect(volumeNameFor('pvc-00000001-', claim)).not.toBe(volumeNameFor('pvc-00000002-', claim));
});

it('leaves a volume its id while it is kept for its snapshots', () => {
  const volume = { name: 'shop.data', number };
  expect(volumeIdOf({ name: keptNameOf(volume), number })).toBe(volumeIdOf(volume));
});

it('takes a name alone for an id, and nothing that is no name', () => {
  expect(parseVolumeId('photos')).toEqual({ name: 'photos' });
  for (const id of ['', ':1', 'a:0', 'a:1:2', 'a/b', '..'])
    expect(parseVolumeId(id)).toBeUndefined();
});
