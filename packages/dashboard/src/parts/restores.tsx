/** The restores that are under way or have failed. */
import { bytesText, countText } from '@holdfast/protocol/texts';
import { Group, Stack } from '@mantine/core';
import { RetryRestore } from '../actions/restore-actions.tsx';
import type { Shapes } from '../api/client.ts';
import { useLive } from '../api/live.ts';
import { Panel } from './layout.tsx';
import { Ago, Bar, Muted, Pill, Sentence, useNow, VolumeLink } from './marks.tsx';

type Volume = Shapes['Volume'];

/** Milliseconds without a heartbeat after which a restore counts as stopped. */
const SILENT_MS = 30_000;

/** All of them, or with `of` those into that volume and out of its backups. Nothing when there are none. */
export function Restores({ of }: { of?: string }) {
  const rows = (useLive('/v1/volumes').data?.volumes ?? []).flatMap((volume) => {
    const { restore } = volume;
    if (restore === undefined || restore.state === 'done') return [];
    const isMeant = of === undefined || of === volume.name || of === restore.source.volume;
    return isMeant ? [<Restore key={volume.number} {...{ volume, restore }} />] : [];
  });
  if (rows.length === 0) return null;
  return (
    <Panel title="Restores">
      <div className="rows">{rows}</div>
    </Panel>
  );
}

function Restore({ volume, restore }: { volume: Volume; restore: NonNullable<Volume['restore']> }) {
  const { source, state, since, claim, progress, trouble } = restore;
  const isSilent = useNow(5_000) - Date.parse(claim?.until ?? since) > SILENT_MS;
  const isStopped = state === 'failed' || isSilent;
  const from =
    source.host === undefined
      ? `a backup of ${source.volume} in ${source.repository}`
      : `a local volume of ${source.host}`;
  return (
    <Stack gap={6}>
      <Group gap="xs">
        <VolumeLink name={volume.name} />
        {isStopped ? (
          <Pill tone="error">{state === 'failed' ? 'failed' : 'no host works on it'}</Pill>
        ) : (
          <Pill tone="accent">{claim ? `running on ${claim.host}` : 'starting'}</Pill>
        )}
        <Muted>
          from {from}, begun <Ago at={since} />
        </Muted>
        <Group ml="auto">
          {isStopped && source.host === undefined && <RetryRestore {...{ volume, restore }} />}
        </Group>
      </Group>
      {progress?.bytesExpected ? (
        <Bar
          share={progress.bytes / progress.bytesExpected}
          tone={isStopped ? 'error' : 'accent'}
        />
      ) : null}
      {progress && (
        <Muted>
          {countText(progress.files, 'file')} with {bytesText(progress.bytes)} so far
        </Muted>
      )}
      {trouble && <Sentence>{trouble}</Sentence>}
    </Stack>
  );
}
