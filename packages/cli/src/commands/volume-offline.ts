/** `holdfast volume export --offline`: lists and exports what the directories of stopped peers have. */
import { StoppedCluster, type StoppedVolume } from '@holdfast/node/offline';
import {
  bytesText,
  codeOf,
  countText,
  HoldfastError,
  nameText,
  parseSnapshotName,
  type Snapshot,
} from '@holdfast/protocol';
import type { TransferReport } from '@holdfast/volume-jobs/archive-volume';
import { unseenNote } from '@holdfast/volume-jobs/container-files';
import {
  exportOffline,
  type OfflineExport,
  type OfflineExportRequest,
} from '@holdfast/volume-jobs/offline/export-offline';
import { timeText } from '@holdfast/volume-jobs/time-text';
import { EXIT } from '../failures.ts';
import { type Output, table } from '../output.ts';

/** Milliseconds between two lines of progress. */
const PROGRESS_MS = 2_000;

/** The directories, and how the work reports and stops. */
interface Reading {
  readonly directories: readonly string[];
  readonly output: Output;
  readonly signal: AbortSignal;
}

async function withCluster<T>(
  { directories, output, signal }: Reading,
  work: (cluster: StoppedCluster) => Promise<T>,
): Promise<T> {
  let nextMs = performance.now() + PROGRESS_MS;
  const onProgress = (step: string): void => {
    if (performance.now() < nextMs) return;
    nextMs = performance.now() + PROGRESS_MS;
    output.progress(step);
  };
  const cluster = await StoppedCluster.open(directories, { onProgress, signal }).catch(
    (cause: unknown) => {
      if (codeOf(cause) !== 'NOT_FOUND') throw cause;
      const hint = unseenNote() || "; a volume's name comes before --offline";
      throw new HoldfastError('NOT_FOUND', `${(cause as Error).message}${hint}`, { cause });
    },
  );
  try {
    return await work(cluster);
  } finally {
    await cluster.close();
  }
}

async function snapshotsOf(cluster: StoppedCluster, volume: StoppedVolume): Promise<Snapshot[]> {
  const all: Snapshot[] = [];
  for (let isEnd = false; !isEnd;) {
    const after = all.at(-1)?.generation ?? 0;
    const page = await cluster.query(volume, { view: 'snapshots', after, count: 1_024 });
    all.push(...page.snapshots);
    isEnd = page.end;
  }
  return all;
}

function noteOf(volume: Pick<StoppedVolume, 'isTrashed' | 'isFromBeforeRecovery'>): string {
  if (volume.isFromBeforeRecovery) return 'only in directories from before a recovery';
  return volume.isTrashed ? 'in the trash' : '';
}

/** Prints the volumes and their snapshots. The exit status is 1 if some may be missing. */
export function listOffline(reading: Reading): Promise<void> {
  return withCluster(reading, async (cluster) => {
    const { volumes: found, problems } = await cluster.volumes();
    const volumes = [];
    for (const volume of found) {
      const { name, isTrashed, isFromBeforeRecovery, usedBytes, usedInodes } = volume;
      const all = await snapshotsOf(cluster, volume).catch((error: unknown) => {
        if (codeOf(error) !== 'CORRUPT') throw error;
        problems.push(`the snapshots of volume '${name}' cannot be read`);
        return [];
      });
      const snapshots = all.map((one) => {
        return { name: one.name, createdAt: timeText(one.timeNs), usedBytes: one.usedBytes };
      });
      volumes.push({ name, isTrashed, isFromBeforeRecovery, usedBytes, usedInodes, snapshots });
    }
    const rows = volumes.flatMap(({ name, usedBytes, snapshots, ...facts }) => [
      [name, bytesText(usedBytes), noteOf(facts)],
      ...snapshots.map((one) => [
        `${name}@${one.name}`,
        bytesText(one.usedBytes),
        `taken ${one.createdAt}`,
      ]),
    ]);
    reading.output.result({ volumes, problems }, () => [
      ...table(['NAME', 'USED', 'NOTE'], rows),
      ...problems.map((problem) => `warning: ${problem}`),
    ]);
    if (problems.length > 0) process.exitCode = EXIT.failure;
  });
}

/** An offline export, with what may be wrong with the volume as a whole. */
export type OfflineResult = OfflineExport & { readonly problems: readonly string[] };

/** Exports VOLUME or VOLUME@SNAPSHOT. A name means a volume in the trash if no other has it. NOT_FOUND. */
export function exportFromDirectories(
  reading: Reading,
  request: OfflineExportRequest & { readonly name: string },
  report: TransferReport,
): Promise<OfflineResult> {
  const wanted = parseSnapshotName(request.name);
  return withCluster(reading, async (cluster) => {
    const { volumes, problems: unlisted } = await cluster.volumes();
    const named = volumes.filter(({ name }) => name === wanted.volume);
    const volume = named.find(({ isTrashed }) => !isTrashed) ?? named[0];
    if (volume === undefined) throw notFound(`volume '${wanted.volume}'`, unlisted);
    const snapshots = wanted.name === undefined ? [] : await snapshotsOf(cluster, volume);
    const at = snapshots.find(({ name }) => name === wanted.name)?.generation;
    if (wanted.name !== undefined && at === undefined)
      throw notFound(`snapshot ${request.name}`, []);
    const note = noteOf(volume);
    if (note !== '') reading.output.progress(`volume '${volume.name}' is ${note}`);
    // No failure: any subset of the peers may lack the last changes, also where nothing shows it.
    for (const doubt of at === undefined ? await cluster.replaySyncedWrites(volume) : [])
      reading.output.progress(`warning: ${doubt}`);
    const problems = volume.damage === undefined ? [] : [volume.damage];
    const result = await exportOffline(
      {
        query: (view) => cluster.query(volume, at === undefined ? view : { ...view, at }),
        readChunk: cluster.readChunk.bind(cluster),
      },
      request,
      report,
    );
    if (cluster.bucketFailure !== undefined) problems.push(cluster.bucketFailure);
    if (result.mayBeImage)
      reading.output.progress(
        "the archive has only the file 'image'; if this is a block volume, --type block exports the files in it",
      );
    if (result.wasBeingFilled)
      problems.push('an import, a restore or a receive had not finished filling the volume');
    return { ...result, problems };
  });
}

function notFound(what: string, problems: readonly string[]): HoldfastError {
  const parts = [
    `the directories have no ${what}`,
    ...problems,
    "'holdfast volume export --offline DIR…' lists what they have",
  ];
  return new HoldfastError('NOT_FOUND', parts.join('; '));
}

/** What an export could not read, for programs and for people. */
export function lossesOf({ unreadable, problems }: OfflineResult): {
  readonly facts: object;
  readonly lines: readonly string[];
} {
  const entries = unreadable.map(({ path, reason }) => ({ path: `/${nameText(path)}`, reason }));
  const lines = [
    ...entries.map(({ path, reason }) => `${JSON.stringify(path)} ${reason}`),
    ...problems.map((problem) => `warning: ${problem}`),
  ];
  if (entries.length > 0) {
    const count = countText(entries.length, 'entry', 'entries');
    lines.push(
      `${count} could not be read; the directories of more peers may have what is missing`,
    );
  }
  return { facts: { unreadable: entries, problems }, lines };
}
