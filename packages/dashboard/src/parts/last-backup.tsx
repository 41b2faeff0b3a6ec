import type { Shapes } from '../api/client.ts';
import { useLive } from '../api/live.ts';
import { Ago, Muted, Pill } from './marks.tsx';

/** When a volume was last backed up, and whether that is too long ago. */
export function LastBackup({
  volume: { name, lastBackup, backupRuns },
}: {
  volume: Shapes['Volume'];
}) {
  const status = useLive('/v1/status').data;
  const isOverdue = status?.backups.some((one) => one.volume === name && one.isOverdue);
  const isGone = status?.reasons.some(
    (one) => one.code === 'backup.gone' && one.volumes?.includes(name),
  );
  if (isGone) return <Pill tone="error">gone from its repository</Pill>;
  const last = lastBackup === undefined ? 'never' : <Ago at={lastBackup.at} />;
  if (isOverdue) return <Pill tone="warning">overdue, last success {last}</Pill>;
  if (backupRuns?.failures) return <Pill tone="warning">failing, last success {last}</Pill>;
  if (lastBackup === undefined) return <Muted>{last}</Muted>;
  const isMissing = status?.reminders.some(
    (one) => one.code === 'backup.missing' && one.volumes?.includes(name),
  );
  return isMissing ? <Pill tone="warning">old or gone, last success {last}</Pill> : last;
}
