/** The route of the admin API that tells whether a volume is incomplete. */
import { withDeadline } from '@holdfast/runtime';
import { z } from 'zod';
import type { VolumeSnapshots } from '../../volumes/snapshots.ts';
import type { Api } from './api.ts';
import { answers, NAME, NO_QUERY } from './schemas.ts';

/** Milliseconds for the look. It would wait for the lease of a host that holds the volume and is silent. */
const LOOK_MS = 5_000;

/** Adds it. It is no part of a volume's record: the look makes hosts hand in what they hold of the root. */
export function addCompleteness(api: Api, snapshots: VolumeSnapshots): void {
  const incomplete = z.string().optional().describe('why, and what to do; absent when it is whole');
  const schema = {
    tags: ['volumes'],
    summary: 'Whether an import, a restore or a receive fills a volume, or has left it incomplete',
    params: NAME,
    querystring: NO_QUERY,
    response: answers(z.object({ incomplete })),
  };
  api.get('/v1/volumes/:name/completeness', { schema }, async ({ params: { name } }) => ({
    incomplete: await withDeadline(`volume '${name}'`, LOOK_MS, () =>
      snapshots.whyIncompleteByName(name),
    ),
  }));
}
