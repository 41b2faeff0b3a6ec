/** One volume: its figures, charts, options and past. */
import { bytesText, countText } from '@holdfast/protocol/texts';
import { POLICY_KEYS, policyField, valueText } from '@holdfast/protocol/volume-policy';
import { Grid, Group, SimpleGrid, Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { SearchX } from 'lucide-react';
import { Link } from 'wouter';
import { useDialogEndsWith } from '../actions/dialog.tsx';
import { TakeSnapshot } from '../actions/snapshot-actions.tsx';
import {
  LimitVolume,
  RemoveVolume,
  RenameVolume,
  ResizeVolume,
} from '../actions/volume-actions.tsx';
import { api, ask, type Shapes } from '../api/client.ts';
import { useGroupWith } from '../api/groups.ts';
import { useDataHosts, useLive } from '../api/live.ts';
import { LoadCharts } from '../charts/load-charts.tsx';
import { TierFigures } from '../parts/disks.tsx';
import { RecentEvents } from '../parts/event-list.tsx';
import { GroupLink } from '../parts/groups.tsx';
import { LastBackup } from '../parts/last-backup.tsx';
import { Empty, Facts, Figure, Loaded, Page, Panel, Problem } from '../parts/layout.tsx';
import { Ago, Muted, Sentence } from '../parts/marks.tsx';
import { Mirrors } from '../parts/mirrors.tsx';
import { Restores } from '../parts/restores.tsx';
import { numberText, rateText } from '../parts/texts.ts';
import {
  spaceOf,
  trafficOf,
  useActivities,
  type VolumeActivity,
  VolumeState,
  VolumeType,
} from '../parts/volume-facts.tsx';
import { useReasonsOf } from '../parts/volume-reasons.ts';
import { TimeLine } from './time-line.tsx';

type Volume = Shapes['Volume'];

/** The page of the volume with this name, or says that there is none. */
export function VolumePage({ name }: { name: string }) {
  const answer = useLive('/v1/volumes');
  const volume = answer.data?.volumes.find((one) => one.name === name);
  // The stream may not have a volume yet that was made a moment ago.
  const { isError: isAbsent } = useQuery({
    queryKey: ['volume', name],
    queryFn: () => ask(api.GET('/v1/volumes/{name}', { params: { path: { name } } })),
    enabled: answer.data !== undefined && volume === undefined,
    gcTime: 0,
  });
  if (volume !== undefined) return <KnownVolume key={volume.number} volume={volume} />;
  return (
    <Page title={name}>
      <Loaded of={isAbsent ? answer : { error: answer.error }}>
        {() => (
          <div className="panel">
            <Empty icon={SearchX} title="There is no volume of this name">
              If it was removed, look in the trash below{' '}
              <Link href="/volumes" className="link" data-tone="accent">
                all volumes
              </Link>
              .
            </Empty>
          </div>
        )}
      </Loaded>
    </Page>
  );
}

function KnownVolume({ volume }: { volume: Volume }) {
  const { name, createdAt, from, usedBytes } = volume;
  // A dialog about this volume must not act on another one that has got its name.
  useDialogEndsWith(volume.number);
  const activity = useActivities().get(name);
  const group = useGroupWith(name);
  const reasons = useReasonsOf(name);
  const { data: tiers } = useQuery({
    queryKey: ['tiers', name],
    queryFn: () => ask(api.GET('/v1/volumes/{name}/tiers', { params: { path: { name } } })),
    refetchInterval: 30_000,
  });
  const lead = (
    <Group gap={8}>
      <span>
        {from ? `Cloned from ${from.volumeName}@${from.snapshot}` : 'Created'}{' '}
        <Ago at={createdAt} />
      </span>
      {group && (
        <span>
          · in group <GroupLink name={group.name} />
        </span>
      )}
      <VolumeType volume={volume} />
      <VolumeState volume={volume} />
    </Group>
  );
  const actions = (
    <>
      <ResizeVolume volume={volume} usedBytes={usedBytes} />
      <RenameVolume volume={volume} />
      <RemoveVolume volume={volume} />
      <TakeSnapshot volume={volume} />
    </>
  );
  return (
    <Page title={name} lead={lead} actions={actions}>
      {reasons
        ?.filter(({ code }) => code !== 'volume.restore-failed')
        .map(({ message, fix, severity }) => (
          <Problem
            key={message}
            tone={severity === 'error' ? 'error' : 'warning'}
          >{`${message}; ${fix}`}</Problem>
        ))}
      <Restores of={name} />
      <Mirrors of={name} />
      <Figures volume={volume} activity={activity} />
      <TierFigures tiers={tiers} />
      <LoadCharts
        title="Load"
        scope={{ volume: name }}
        charts={['throughput', 'operations', 'meanLatency']}
      />
      <Grid>
        <Grid.Col span={{ base: 12, md: 8 }}>
          <Stack>
            <TimeLine volume={volume} />
            <RecentEvents scope={{ volume: name }} />
          </Stack>
        </Grid.Col>
        <Grid.Col span={{ base: 12, md: 4 }}>
          <Stack>
            <Containers containers={activity?.containers ?? []} />
            <Options volume={volume} />
          </Stack>
        </Grid.Col>
      </Grid>
    </Page>
  );
}

function Figures({ volume, activity }: { volume: Volume; activity: VolumeActivity | undefined }) {
  const { usedInodes = 0, policy, lastBackup } = volume;
  const { usedBytes, limitBytes } = spaceOf(volume);
  const hosts = useDataHosts() || policy.replicas;
  const limit = policy.quotaBytes === 0 ? 'no size limit' : `limit ${bytesText(policy.quotaBytes)}`;
  return (
    <SimpleGrid cols={{ base: 2, md: 4 }}>
      <Figure
        label="Used"
        value={usedBytes === undefined ? <Muted>Unknown</Muted> : bytesText(usedBytes)}
      >
        {policy.type === 'block'
          ? `of a file system of ${bytesText(policy.quotaBytes)}, which holds ${bytesText(limitBytes)}`
          : `${countText(usedInodes, 'file or directory', 'files and directories')}, ${limit}`}
      </Figure>
      <Figure label="Throughput" value={rateText(trafficOf(activity))}>
        {numberText(activity?.load.operationsPerSecond ?? 0)} operations a second
      </Figure>
      <Figure label="Copies" value={Math.min(policy.replicas, hosts)}>
        {hosts < policy.replicas && `${policy.replicas} once there are so many hosts; `}
        fsync waits for {Math.min(policy.minReplicas, hosts)}
        {policy.erasure
          ? `; cold data has parts that survive ${countText(policy.erasure, 'lost host')}`
          : ''}
      </Figure>
      <Figure label="Last backup" value={<LastBackup volume={volume} />}>
        {lastBackup
          ? `${countText(lastBackup.files, 'file or directory', 'files and directories')} with ${bytesText(lastBackup.bytes)}`
          : policy.backupSchedule
            ? 'the first one is still to come'
            : 'it has no schedule'}
      </Figure>
    </SimpleGrid>
  );
}

function Containers({ containers }: Pick<VolumeActivity, 'containers'>) {
  return (
    <Panel title="Containers">
      {containers.length === 0 && <Muted>No running container uses this volume.</Muted>}
      <div className="rows">
        {containers.map(({ name, host, service }) => (
          <div key={`${host} ${name}`} className="text">
            {name}{' '}
            <Muted>
              on {host}
              {service !== undefined && `, service ${service}`}
            </Muted>
          </div>
        ))}
      </div>
    </Panel>
  );
}

function Options({ volume }: { volume: Volume }) {
  const { policy } = volume;
  const shown = POLICY_KEYS.filter((key) => policyField(key).fixed === undefined).filter(
    (key) =>
      policy[key] !== undefined ||
      ['access', 'trashMs', 'snapshotSchedule', 'backupSchedule'].includes(key),
  );
  const facts = Object.fromEntries(
    shown.map((key) => [
      policyField(key).option,
      valueText(key, policy[key]).replaceAll(/,(?=[a-z])/g, ', '),
    ]),
  );
  return (
    <Panel title="Options" aside={<LimitVolume volume={volume} />}>
      <Stack gap="sm">
        <Facts facts={facts} />
        <Muted>
          <Sentence>{"'holdfast volume set --help' tells how to change the others"}</Sentence>
        </Muted>
      </Stack>
    </Panel>
  );
}
