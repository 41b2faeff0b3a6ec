/** What a mount did, as `holdfast stats` prints it. */
import type { MountActivity } from '@holdfast/host/mounts/mount-activity';
import { bytesText, countText } from '@holdfast/protocol';
import { table } from './output.ts';

/** For people; null: there are no figures. */
export function activityLines(path: string, activity: MountActivity | null): string[] {
  if (activity === null)
    return [`${path}: no figures yet; its daemon is being started, or does not answer`];
  const { operations, heldVolumes, heldDirectories, unsentChanges, dirtyBytes, recalls } = activity;
  const directories = countText(heldDirectories, 'directory', 'directories');
  const parts = heldDirectories > 0 ? ` (some only in part: ${directories})` : '';
  const state = [
    `${countText(heldVolumes, 'volume')} written by this host alone${parts}`,
    `${countText(unsentChanges, 'change')} not sent yet`,
    `${bytesText(dirtyBytes)} dirty`,
    `${countText(recalls, 'recall')} by other hosts`,
  ];
  const rows = operations.map((operation) => [
    operation.operation,
    figure(operation.perSecond),
    operation.bytesPerSecond === undefined ? '-' : bytesText(operation.bytesPerSecond),
    `${figure(operation.meanMs)} ms`,
    operation.p99MsMax === null ? 'longer' : `${figure(operation.p99MsMax)} ms`,
  ]);
  const head = `${path}: ${state.join(', ')}`;
  const waits = activity.waiting.map(({ operation, seconds }) => {
    const hint =
      operation === 'setlkw'
        ? 'a program on this or another host may hold the lock'
        : "see 'holdfast status'";
    return `${operation} has waited for ${figure(seconds)} s; ${hint}`;
  });
  if (rows.length === 0) return [head, ...(waits.length > 0 ? waits : ['no requests'])];
  return [
    head,
    ...waits,
    ...table(['REQUEST', 'PER SECOND', 'BYTES PER SECOND', 'MEAN', '99 % WITHIN'], rows),
  ];
}

/** Three digits are enough for who watches. */
function figure(value: number): string {
  return Number(value.toPrecision(3)).toLocaleString('en', { maximumFractionDigits: 3 });
}
