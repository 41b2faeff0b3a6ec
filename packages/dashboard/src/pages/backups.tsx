/** Which volumes are backed up, and what is in each repository. */

import { bytesText, countText } from '@holdfast/protocol/texts';
import { Box, Button, Group, SimpleGrid, Stack, Text } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { Archive, Database, Flame } from 'lucide-react';
import { Link } from 'wouter';
import { BackupActions } from '../actions/backup-actions.tsx';
import { CreateMirror } from '../actions/mirror-actions.tsx';
import { AddRepository, RepositoryActions } from '../actions/repository-actions.tsx';
import { RestoreBackup } from '../actions/restore-actions.tsx';
import { JoinMirror } from '../actions/standby-actions.tsx';
import { backupsIn, useRepositories } from '../api/backups.ts';
import type { Shapes } from '../api/client.ts';
import { useLive } from '../api/live.ts';
import { DataTable, type TableColumn } from '../parts/data-table.tsx';
import { DefaultSchedules } from '../parts/default-schedules.tsx';
import { LastBackup } from '../parts/last-backup.tsx';
import { Empty, Facts, Loaded, Page, Panel, Problem } from '../parts/layout.tsx';
import { Ago, CommandLine, Muted, Pill, Sentence, useNow, VolumeLink } from '../parts/marks.tsx';
import { Mirrors } from '../parts/mirrors.tsx';
import { Restores } from '../parts/restores.tsx';
import { commandLine, holdfast, momentText } from '../parts/texts.ts';

type Volume = Shapes['Volume'];

function JobState({ job }: { job: Shapes['Job'] | undefined }) {
  const nowMs = useNow(5_000);
  if (job === undefined) return <Muted>no schedule</Muted>;
  if (job.running) return <Pill tone="accent">running on {job.running.host}</Pill>;
  const at = job.retryAt ?? job.nextAt;
  if (at === undefined) return job.schedule;
  return Date.parse(at) > nowMs ? <Ago at={at} /> : <Pill tone="warning">due, not begun</Pill>;
}

/** Why a job fails or waits. A cell is too narrow for that. */
function troubleOf(job: Shapes['Job'] | undefined, what: string) {
  const isFailing = job !== undefined && job.failures > 0;
  const why = isFailing ? job.failure : job?.waits;
  return (
    why !== undefined && (
      <div className="toned" data-tone="warning">
        <Sentence>{`the ${what} ${isFailing ? 'has failed' : 'waits'}: ${why}`}</Sentence>
      </div>
    )
  );
}

/** Somebody has said that the volume needs no backup, by its name or by a pattern. */
function isExempt({ policy, scheduleOrigins }: Volume): boolean {
  return policy.backupSchedule === undefined && scheduleOrigins?.backup !== undefined;
}

function NextBackup({ volume, job }: { volume: Volume; job: Shapes['Job'] | undefined }) {
  const pattern = volume.scheduleOrigins?.backup?.pattern;
  const own = isExempt(volume) ? <Muted>off</Muted> : volume.policy.backupSchedule;
  return (
    <>
      {(job === undefined && own) || <JobState job={job} />}
      {pattern !== undefined && <Muted> (default of {pattern})</Muted>}
    </>
  );
}

/** The page of backups. */
export function BackupsPage() {
  const volumes = useLive('/v1/volumes');
  const repositories = useRepositories();
  return (
    <Page
      title="Backups"
      lead="Copies survive the loss of a host. Backups survive the loss of the cluster."
      actions={
        <>
          <Button
            component={Link}
            href="/what-if"
            variant="default"
            leftSection={<Flame size={16} />}
          >
            What is at risk if the site is lost?
          </Button>
          <CreateMirror />
          <JoinMirror />
          <AddRepository />
        </>
      }
    >
      {repositories.data?.repositories.length === 0 && (
        <div className="panel">
          <Empty icon={Archive} title="There is no repository yet">
            Backups go into a repository: a bucket of S3 or Azure, or a directory. Add one, and then
            give volumes a schedule.
          </Empty>
        </div>
      )}
      <Restores />
      <Mirrors />
      {Boolean(repositories.data?.repositories.length) && <DefaultSchedules />}
      <Loaded of={volumes}>{(answer) => <Jobs volumes={answer.volumes} />}</Loaded>
      <Loaded of={repositories}>
        {(answer) =>
          answer.repositories.map((one) => <Repository key={one.name} repository={one} />)
        }
      </Loaded>
    </Page>
  );
}

function jobColumns(jobs: ReadonlyMap<string, Shapes['Job'] | undefined>): TableColumn<Volume>[] {
  return [
    { title: 'Volume', sortBy: ({ name }) => name, cell: ({ name }) => <VolumeLink name={name} /> },
    {
      title: 'Last backup',
      sortBy: ({ lastBackup }) => Date.parse(lastBackup?.at ?? '') || 0,
      cell: (volume) => <LastBackup volume={volume} />,
    },
    {
      title: 'Next',
      isWide: true,
      cell: (volume) => <NextBackup volume={volume} job={jobs.get(volume.name)} />,
    },
    {
      title: 'Repository',
      from: 'md',
      cell: ({ policy, lastBackup }) => policy.backupRepository ?? lastBackup?.repository,
    },
    {
      title: 'Size',
      from: 'md',
      isNumber: true,
      cell: ({ lastBackup }) => lastBackup && bytesText(lastBackup.bytes),
    },
    {
      title: 'Last sent',
      from: 'lg',
      isNumber: true,
      cell: ({ lastBackup }) => lastBackup && bytesText(lastBackup.bytesSent),
    },
    { title: '', isWide: true, cell: (volume) => <BackupActions volume={volume} /> },
  ];
}

function Jobs({ volumes }: { volumes: readonly Volume[] }) {
  const jobs = new Map(useLive('/v1/status').data?.backups.map(({ volume, job }) => [volume, job]));
  const others = volumes.filter((one) => one.lastBackup === undefined && !isExempt(one)).length;
  return (
    <Panel
      title="Volumes"
      isFlush
      aside={
        others > 0 && <Muted>{countText(others, 'volume has', 'volumes have')} no backup</Muted>
      }
    >
      <DataTable
        label="Backups by volume"
        rows={volumes}
        empty={<Empty icon={Database} title="No volumes yet" />}
        columns={jobColumns(jobs)}
        keyOf={({ number }) => number}
        noteOf={({ name }) => troubleOf(jobs.get(name), 'backup')}
        sortedBy="Volume"
      />
    </Panel>
  );
}

function backupColumns(repository: string): TableColumn<Shapes['Backup']>[] {
  return [
    {
      title: 'Volume',
      sortBy: ({ volume }) => volume,
      cell: ({ volume, isOwn }) => (
        <>
          {volume} {!isOwn && <Muted>of another cluster</Muted>}
        </>
      ),
    },
    { title: 'Time', sortBy: ({ at }) => Date.parse(at), cell: ({ at }) => momentText(at) },
    { title: 'Id', from: 'sm', cell: ({ id }) => <code>{id.slice(0, 8)}</code> },
    { title: '', cell: (backup) => <RestoreBackup repository={repository} backup={backup} /> },
  ];
}

function WithRestic({
  place,
  backup: { id, volume, at },
}: {
  place: string;
  backup: Shapes['Backup'];
}) {
  return (
    <Stack gap="xs">
      <Text size="sm" c="dimmed" className="text">
        Plain restic restores from here without Holdfast. This command gets the newest backup, which
        is of {volume} on {momentText(at)}. It asks for the repository's password.
      </Text>
      <CommandLine>
        {commandLine('restic', '-r', place, 'restore', id.slice(0, 8), '--target', 'restored')}
      </CommandLine>
    </Stack>
  );
}

function Repository({ repository }: { repository: Shapes['Repository'] }) {
  const { name, place, hosts, lastVerification: verified } = repository;
  const status = useLive('/v1/status').data;
  const jobs = status?.repositories.find((one) => one.name === name);
  const times = status?.backups.map(({ last }) => last?.at ?? '');
  const listing = useQuery({
    ...backupsIn(name, times?.toSorted().at(-1)),
    enabled: status !== undefined,
  });
  const facts = {
    Place: place,
    'Used by': hosts.length === 0 ? 'all hosts' : hosts.join(', '),
    'Last verified':
      verified === undefined ? (
        'never'
      ) : (
        <>
          <Ago at={verified.at} />, {countText(verified.problems, 'problem')}
        </>
      ),
    ...(repository.lockedUntil !== undefined && {
      'Object Lock': `safe until ${repository.lockedUntil.slice(0, 10)}`,
    }),
    'Next verification': <JobState job={jobs?.verify} />,
    'Next prune': <JobState job={jobs?.prune} />,
  };
  const newest = listing.data?.backups.at(-1);
  return (
    <Panel
      title={`Repository ${name}`}
      isFlush
      aside={
        <Group gap={6}>
          <RepositoryActions repository={repository} />
        </Group>
      }
    >
      <SimpleGrid cols={{ base: 1, md: 2 }} spacing="xl" verticalSpacing="md" p="md">
        <Stack gap="xs">
          <Facts facts={facts} />
          {troubleOf(jobs?.verify, 'verification')}
          {troubleOf(jobs?.prune, 'prune')}
        </Stack>
        {newest && <WithRestic place={place} backup={newest} />}
      </SimpleGrid>
      <Loaded of={listing} isFlush>
        {({ backups, damaged }) => (
          <>
            {damaged > 0 && (
              <Box p="md">
                <Problem>{`${countText(damaged, 'backup')} cannot be read; run '${holdfast('backup', 'verify', `--repo=${name}`)}'`}</Problem>
              </Box>
            )}
            <DataTable
              label={`Backups in ${name}`}
              rows={backups}
              keyOf={({ id }) => id}
              columns={backupColumns(name)}
              sortedBy="Time"
              empty={<Empty icon={Archive} title="No backups yet" />}
            />
          </>
        )}
      </Loaded>
    </Panel>
  );
}
