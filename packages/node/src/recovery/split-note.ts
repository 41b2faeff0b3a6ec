/** Remembers a recovery that this peer's majority has not given way to, so that a restart of all of them does not end it. */

import { join } from 'node:path';
import { DATA_NAMES } from '@holdfast/data-directory/names';
import { parseSealedJson, readIfPresent, sealedJson, writeDurably } from '@holdfast/durable';
import type { ClusterIncarnation } from '@holdfast/protocol';
import { CLUSTER_INCARNATION } from '../membership/recovery-note.ts';

/** Undefined if there is none. One that cannot be read counts as none: the other peers have it too. */
export async function readSplit(dataDirectory: string): Promise<ClusterIncarnation | undefined> {
  try {
    const text = await readIfPresent(join(dataDirectory, DATA_NAMES.split));
    return text === undefined ? undefined : CLUSTER_INCARNATION.parse(parseSealedJson(text));
  } catch {
    return undefined;
  }
}

/** Durable when it resolves. */
export function writeSplit(dataDirectory: string, cluster: ClusterIncarnation): Promise<void> {
  return writeDurably(join(dataDirectory, DATA_NAMES.split), sealedJson(cluster));
}
