/** Tells what a restore would do, without doing it. */

import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Repository, RestoreCounts } from '@holdfast/backup';
import { DirectorySink, DrySink } from '@holdfast/file-tree';
import {
  lookInto,
  type RestoreRequest,
  restoreInto,
  type WorkReport,
} from '../backup/backup-volume.ts';
import { PlaceInVolume, withLiveVolume } from '../live-volume.ts';
import { hasContent, presentOf } from '../snapshot-hold.ts';
import { connectToCluster } from '../this-host.ts';
import { whyStopped } from '../why-stopped.ts';
import type { RestoreTarget } from './restore-over.ts';

/**
 * Counts what a restore to a target would write, leave and remove, by names, sizes and times of what is
 * there; with `always` what would be read and compared counts as written. Nothing is changed.
 */
export async function previewRestore(
  repository: Repository,
  {
    request,
    target,
    dataDirectory,
  }: {
    readonly request: RestoreRequest;
    readonly target: RestoreTarget;
    readonly dataDirectory: string;
  },
  report: WorkReport<RestoreCounts>,
): Promise<RestoreCounts> {
  const found = await lookInto(repository, request, report.signal);
  const run = (sink: DrySink): Promise<RestoreCounts> =>
    restoreInto(repository, sink, { request, found }, report).catch((error: unknown) => {
      throw whyStopped(error, report.signal);
    });
  if (target.where === 'host') {
    const directory = resolve(target.directory);
    return run(new DrySink(existsSync(directory) ? new DirectorySink(directory) : undefined));
  }
  const client = await connectToCluster(dataDirectory);
  try {
    const volume = await client.volumes.get(target.volume);
    if (volume === undefined) return await run(new DrySink(undefined));
    // Attaching would give it a file system.
    if (
      volume.policy.type === 'block' &&
      !(await hasContent(client.fileSystem(), presentOf(volume)))
    )
      return await run(new DrySink(undefined));
    const options = { mounts: request.mounts, signal: report.signal };
    return await withLiveVolume(client, volume, options, ({ whole }) =>
      run(new DrySink(new PlaceInVolume(new DrySink(whole), target.names))),
    );
  } finally {
    await client.close();
  }
}
