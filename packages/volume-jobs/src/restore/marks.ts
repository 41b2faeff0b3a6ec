/** Marks volumes while a restore overwrites them, so that no container starts on half of it: see IncompleteMark. */
import { createHash } from 'node:crypto';
import type { RestoreOptions } from '@holdfast/backup';
import type { ClusterClient } from '@holdfast/client';
import { GROUP_RESTORE, levelOf, type VolumeNumber } from '@holdfast/protocol';
import { keptNameNow, type OverRequest } from './restore-over.ts';

const MARKS_LEVEL = 4;
/** Hexadecimal digits of what stands for a restore in a mark. */
const DIGEST_DIGITS = 16;

/** The marks of one restore. */
export interface RestoreMarks extends Pick<OverRequest, 'keptAs' | 'beforeChange'> {
  /** Clears them, once all is durable. */
  readonly finish: () => Promise<void>;
}

/** For a restore into one volume. A later one of the same files, from whichever backup, clears what an interrupted one has left. */
export function marksOfOne(
  { call, cluster }: ClusterClient,
  request: Pick<RestoreOptions, 'path' | 'filter' | 'overwrite' | 'isExact' | 'entryName'> &
    Pick<OverRequest, 'names'>,
): RestoreMarks {
  const { names, path, filter, overwrite = 'never', isExact, entryName } = request;
  // A single entry is replaced in one step.
  const isHarmless = entryName !== undefined || (overwrite === 'never' && !isExact);
  if (isHarmless || levelOf(cluster.map) < MARKS_LEVEL) return { finish: async () => {} };
  const replaced = overwrite === 'always' ? 'if-changed' : overwrite;
  const what = JSON.stringify([names, path, filter?.texts, replaced]);
  const restore = createHash('sha256').update(what).digest('hex').slice(0, DIGEST_DIGITS);
  let marked: VolumeNumber | undefined;
  return {
    async beforeChange({ number }, kept) {
      await call('registry.restore-mark', { volume: number, restore, kept });
      marked = number;
    },
    async finish() {
      if (marked !== undefined) await call('registry.restore-unmark', { volume: marked, restore });
    },
  };
}

/**
 * For a restore of a group. Keeps what the `overwritten` ones of its volumes are now as snapshots of one instant and one name. They are
 * all marked before the first changes, and until the last is done. Throws as a snapshot of a group.
 */
export async function marksOfGroup(
  { call, volumes, snapshots, cluster }: ClusterClient,
  { all, overwritten }: Readonly<Record<'all' | 'overwritten', readonly string[]>>,
): Promise<RestoreMarks> {
  const level = levelOf(cluster.map);
  const recordsOf = async (names: readonly string[]) =>
    (await volumes.list()).filter(({ name }) => names.includes(name));
  const records = await recordsOf(overwritten);
  // After an interruption, the marks have the name.
  const isFirst = records.length > 1 && level >= 3 && records.every(({ mark }) => !mark);
  const keptAs = isFirst ? keptNameNow({ cluster }, true) : undefined;
  if (keptAs !== undefined) await snapshots.createGroup(records, keptAs);
  let marking: Promise<unknown> | undefined;
  return {
    keptAs,
    async beforeChange(_, kept) {
      if (level < MARKS_LEVEL) return;
      const mark = { restore: GROUP_RESTORE, kept };
      marking ??= Promise.all(
        records.map(({ number }) => call('registry.restore-mark', { volume: number, ...mark })),
      );
      await marking;
    },
    async finish() {
      for (const { number, mark } of await recordsOf(all))
        if (mark !== undefined)
          await call('registry.restore-unmark', { volume: number, restore: GROUP_RESTORE });
    },
  };
}
