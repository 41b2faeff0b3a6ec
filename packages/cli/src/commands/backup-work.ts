/** What the commands that make and restore backups share. */
import type { ObjectLockWork, ReportDamaged, RestoreCounts } from '@holdfast/backup';
import { stopReason } from '@holdfast/host/stop-signal';
import type { WorkReport } from '@holdfast/volume-jobs/backup/backup-volume';
import { explained, type PlaceOptions } from '@holdfast/volume-jobs/backup/repository-place';
import { type Done, restoredSoFar } from '@holdfast/volume-jobs/work-done';
import type { Output } from '../output.ts';
import { ProgressLine } from '../progress.ts';
import { Warnings } from '../warnings.ts';

/** Characters of an id that are shown: restic's. */
export const ID_SHOWN = 8;

/** Milliseconds to wait for others who work in the repository. */
export function lockWait({ retryLock }: PlaceOptions): number {
  return retryLock * 1_000;
}

/** Warns of backups of which the file cannot be read. */
export function damaged(warnings: Warnings): ReportDamaged {
  return (_, problem) => warnings.say(problem);
}

/** Chooses a backup, and warns of those that are skipped because they are damaged. */
export function namingDamaged<T>(
  output: Output,
  choose: (onDamaged: ReportDamaged) => Promise<T>,
): Promise<T> {
  const warnings = new Warnings(output);
  return choose(damaged(warnings)).finally(() => warnings.end());
}

/** What long work tells, whatever it counts. */
export interface SharedReport extends Omit<WorkReport<never>, 'onProgress'> {
  readonly onDone: (done: Done) => void;
  /** A warning that is about no entry. */
  readonly onNotice: (text: string) => void;
}

/** Long work with progress and warnings; SIGINT, SIGTERM and SIGHUP stop it in order. `again`: how it goes on then. */
export async function working<T>(
  output: Output,
  what: string,
  { repo, again = 'run it again' }: Pick<PlaceOptions, 'repo'> & { readonly again?: string },
  run: (report: SharedReport) => Promise<T>,
): Promise<T> {
  const line = new ProgressLine(what, output);
  const warnings = new Warnings(output, () => line.end());
  try {
    return await run({
      onExpected: (expected) => line.expect(expected),
      onDone: (done) => line.update(done),
      onWarning: (path, text) => warnings.add(path, text),
      onNotice: (text) => warnings.say(text),
      signal: stopReason((signal) => `stopped by ${signal}; ${again} to go on`),
    });
  } catch (error) {
    throw explained(error, { repo }, { isOpen: true });
  } finally {
    line.end();
    warnings.end();
  }
}

/** As {@link working}, for work on the locks and versions of a repository's objects. */
export function onObjects<T>(
  output: Output,
  what: string,
  place: Pick<PlaceOptions, 'repo'>,
  run: (work: ObjectLockWork) => Promise<T>,
): Promise<T> {
  return working(output, what, place, ({ onExpected, onDone, signal }) =>
    run({
      signal,
      onProgress: (done, expected) => {
        onExpected({ files: expected });
        onDone({ files: done, bytes: 0 });
      },
    }),
  );
}

/** Files and bytes as progress shows them. */
export function restoring(report: SharedReport): WorkReport<RestoreCounts> {
  return {
    ...report,
    onProgress: (counts) => report.onDone(restoredSoFar(counts)),
  };
}
