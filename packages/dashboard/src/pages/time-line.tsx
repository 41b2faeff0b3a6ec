/** The snapshots and backups of a volume in one list, the newest first. */

import { bytesText } from '@holdfast/protocol/texts';
import { Box, Button, Group, Text } from '@mantine/core';
import { useQueries, useQuery } from '@tanstack/react-query';
import { Archive, Camera, History } from 'lucide-react';
import type { ReactNode } from 'react';
import { Link } from 'wouter';
import { BackupActions } from '../actions/backup-actions.tsx';
import { RestoreBackup } from '../actions/restore-actions.tsx';
import { KeepSnapshot, RemoveSnapshot, SnapshotActions } from '../actions/snapshot-actions.tsx';
import { useOrdinal } from '../api/address.ts';
import { backupsIn, useRepositories } from '../api/backups.ts';
import { api, ask, type Shapes } from '../api/client.ts';
import { useLive } from '../api/live.ts';
import { useIsAdmin } from '../api/session.ts';
import { Empty, Loaded, Panel, Problem } from '../parts/layout.tsx';
import { Ago, Halo, volumePage } from '../parts/marks.tsx';
import { momentText } from '../parts/texts.ts';

type Volume = Shapes['Volume'];

/** Entries at first. Each wish for more shows four times as many. */
const STEP = 8;

const MAKERS = {
  user: 'Snapshot',
  schedule: 'Scheduled snapshot',
  backup: 'Snapshot for a backup',
  receive: 'Snapshot of a receive',
  mirror: 'Snapshot for a mirror',
  outage: 'Snapshot before an outage',
};

/** Why Holdfast has taken a snapshot for itself, and when that goes. */
const PURPOSES: Partial<Record<keyof typeof MAKERS, string>> = {
  backup: 'It lets the next backup read only what has changed, and that backup replaces it.',
  receive: 'It undoes the receive if that is interrupted, and goes when that is complete.',
  mirror: 'The mirror sends what has changed since, and removes it after a later round.',
  outage: 'It keeps the last state with two copies, and goes when all data has two again.',
};

function useBackupRows({ name, policy, lastBackup }: Volume) {
  const known = useRepositories();
  // The last backup names its repository by name or by place.
  const wanted = [policy.backupRepository, lastBackup?.repository];
  const repositories = (known.data?.repositories ?? []).filter(
    (one) => wanted.includes(one.name) || wanted.includes(one.place),
  );
  const listings = useQueries({
    queries: repositories.map((one) => backupsIn(one.name, lastBackup?.at)),
  });
  const backups = repositories.flatMap(({ name: repository }, index) =>
    (listings[index]?.data?.backups ?? [])
      .filter((backup) => backup.volume === name && backup.isOwn)
      .map((backup) => ({
        at: backup.at,
        row: <BackupRow key={backup.id} {...{ repository, backup }} />,
      })),
  );
  return {
    backups,
    problem: listings.find(({ error }) => error)?.error,
  };
}

/** The panel with that list. */
export function TimeLine({ volume }: { volume: Volume }) {
  const { name } = volume;
  const [wishes, setWishes] = useOrdinal('older');
  const count = STEP * 4 ** (wishes - 1);
  const snapshots = useQuery({
    queryKey: ['snapshots', volume.number],
    queryFn: () =>
      ask(api.GET('/v1/volumes/{volume}/snapshots', { params: { path: { volume: name } } })),
    refetchInterval: 10_000,
  });
  const { backups, problem } = useBackupRows(volume);
  return (
    <Panel
      title="Snapshots and backups"
      aside={
        <Group gap={6}>
          <BackupActions volume={volume} />
        </Group>
      }
    >
      {problem && (
        <Box mb="sm">
          <Problem>{`the backups cannot be listed: ${problem.message}`}</Problem>
        </Box>
      )}
      <Loaded of={snapshots}>
        {(answer) => {
          const all = answer.snapshots
            .map((snapshot) => ({
              at: snapshot.createdAt,
              row: <SnapshotRow key={snapshot.generation} {...{ volume, snapshot }} />,
            }))
            .concat(backups)
            .sort((a, b) => Date.parse(b.at) - Date.parse(a.at));
          if (all.length === 0)
            return (
              <Empty icon={History} title="No snapshots or backups">
                A snapshot is instant. Take one to browse the files, to clone the volume, or to come
                back to this moment.
              </Empty>
            );
          return (
            <>
              <div className="time-line">{all.slice(0, count).map(({ row }) => row)}</div>
              {all.length > count && (
                <Button variant="default" size="xs" mt="sm" onClick={() => setWishes(wishes + 1)}>
                  Show older ones ({all.length - count})
                </Button>
              )}
            </>
          );
        }}
      </Loaded>
    </Panel>
  );
}

interface RowProps {
  isBackup?: boolean;
  name: string;
  at: string;
  about: string;
  purpose?: string | undefined;
  children: ReactNode;
}

function Row({ isBackup, name, at, about, purpose, children }: RowProps) {
  return (
    <Group gap="sm" wrap="nowrap" align="flex-start">
      <Halo icon={isBackup ? Archive : Camera} tone={isBackup ? 'ok' : 'accent'} />
      <Group flex={1} gap={6} miw={0}>
        <Box flex="1 1 14rem" miw={0}>
          <Text size="sm" fw={570} className="text">
            {name}
          </Text>
          <Text size="xs" c="dimmed">
            {about} · {momentText(at)}, <Ago at={at} />
          </Text>
          <Text size="xs" c="dimmed">
            {purpose}
          </Text>
        </Box>
        <Group gap={6}>{children}</Group>
      </Group>
    </Group>
  );
}

function SnapshotRow({ volume, snapshot }: { volume: Volume; snapshot: Shapes['Snapshot'] }) {
  const { name, createdAt, madeBy, usedBytes, expiresAt } = snapshot;
  const isMirrored = useLive('/v1/status').data?.mirrors?.some(({ volumes }) =>
    volumes.some((one) => one.volume === volume.name),
  );
  // What a mirror has left behind at its end is the user's.
  const purpose = madeBy === 'mirror' && !isMirrored ? undefined : PURPOSES[madeBy];
  const expiry = expiresAt && `It expires by ${momentText(expiresAt)}, unless you keep it.`;
  const about = `${MAKERS[madeBy]} of ${bytesText(usedBytes)}`;
  return (
    <Row name={name} at={createdAt} about={about} purpose={purpose ?? expiry}>
      {expiresAt !== undefined && <KeepSnapshot volume={volume} snapshot={snapshot} />}
      {useIsAdmin() && (
        <Button
          component={Link}
          href={`${volumePage(volume.name)}/snapshots/${encodeURIComponent(name)}`}
          variant="default"
          size="compact-xs"
          h={26}
          aria-label={`Browse ${name}`}
        >
          Browse
        </Button>
      )}
      {purpose === undefined || madeBy === 'outage' ? (
        <SnapshotActions volume={volume} snapshot={snapshot} />
      ) : (
        madeBy !== 'mirror' && <RemoveSnapshot volume={volume} snapshot={snapshot} />
      )}
    </Row>
  );
}

function BackupRow({ repository, backup }: { repository: string; backup: Shapes['Backup'] }) {
  return (
    <Row isBackup name={backup.id.slice(0, 8)} at={backup.at} about={`Backup in ${repository}`}>
      <RestoreBackup repository={repository} backup={backup} />
    </Row>
  );
}
