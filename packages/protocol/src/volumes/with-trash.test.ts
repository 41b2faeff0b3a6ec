import { expect, it } from 'vitest';
import type { VolumeRecord } from '../cluster/cluster.ts';
import { volumesWithTrash } from './with-trash.ts';

const moves = [0, 1, 2, 3].flatMap((listings) => [
  { listings, from: 'volumes', to: 'trash' },
  { listings, from: 'trash', to: 'volumes' },
]);

it.each(moves)(
  'has once a volume that goes from $from to $to after $listings listings',
  async ({ listings, from, to }) => {
    const volume = { number: 7 } as VolumeRecord;
    let done = 0;
    const all = await volumesWithTrash(async (view) => ({
      volumes: view === (done++ < listings ? from : to) ? [volume] : [],
    }));
    expect(all).toEqual([volume]);
  },
);
