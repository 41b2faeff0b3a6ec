/** All volumes, and the trash. */
import { bytesText, countText, isMatch } from '@holdfast/protocol/texts';
import { Box, Group, Text } from '@mantine/core';
import { Database, SearchX } from 'lucide-react';
import { CreateVolume } from '../actions/volume-actions.tsx';
import type { Shapes } from '../api/client.ts';
import { useLive } from '../api/live.ts';
import { DataTable, type TableColumn } from '../parts/data-table.tsx';
import { Groups } from '../parts/groups.tsx';
import { LastBackup } from '../parts/last-backup.tsx';
import { Empty, Loaded, Page, Problem } from '../parts/layout.tsx';
import { Muted, VolumeLink } from '../parts/marks.tsx';
import { SearchBox, useSearch } from '../parts/search-box.tsx';
import { numberText, rateText } from '../parts/texts.ts';
import { Trash } from '../parts/trash.tsx';
import {
  trafficOf,
  useActivities,
  usersOf,
  type VolumeActivity,
  VolumeState,
  VolumeType,
  VolumeUse,
} from '../parts/volume-facts.tsx';

type Row = Shapes['Volume'] & { readonly activity: VolumeActivity | undefined };

const COLUMNS: TableColumn<Row>[] = [
  {
    title: 'Name',
    sortBy: ({ name }) => name,
    cell: (row) => (
      <Group gap={8}>
        <VolumeLink name={row.name} />
        <VolumeType volume={row} />
        <VolumeState volume={row} />
      </Group>
    ),
  },
  {
    title: 'Used',
    width: 190,
    sortBy: ({ usedBytes = -1 }) => usedBytes,
    cell: (row) => <VolumeUse volume={row} />,
  },
  {
    title: 'Copies',
    from: 'sm',
    isNumber: true,
    sortBy: ({ policy }) => policy.replicas,
    cell: ({ policy: { replicas, erasure } }) =>
      erasure ? `${replicas}, erasure=${erasure}` : replicas,
  },
  {
    title: 'Used by',
    from: 'md',
    sortBy: ({ activity }) => usersOf(activity).join() || '\uffff',
    cell: (row) => <UsedBy {...row} />,
  },
  {
    title: 'Last backup',
    from: 'md',
    sortBy: ({ lastBackup }) => Date.parse(lastBackup?.at ?? '') || 0,
    cell: (row) => <LastBackup volume={row} />,
  },
  {
    title: 'Operations',
    from: 'lg',
    isNumber: true,
    sortBy: operationsOf,
    cell: (row) =>
      operationsOf(row) > 0 ? `${numberText(operationsOf(row))}/s` : <Muted>–</Muted>,
  },
  {
    title: 'Load',
    width: 110,
    isNumber: true,
    sortBy: ({ activity }) => trafficOf(activity),
    cell: ({ activity }) =>
      trafficOf(activity) > 0 ? rateText(trafficOf(activity)) : <Muted>–</Muted>,
  },
];

function operationsOf({ activity }: Row): number {
  return activity?.load.operationsPerSecond ?? 0;
}

function UsedBy({ activity, attachedTo }: Row) {
  const users = usersOf(activity);
  const hosts = [
    ...new Set([...attachedTo, ...(activity?.containers ?? []).map(({ host }) => host)]),
  ];
  if (hosts.length === 0) return <Muted>no container</Muted>;
  return (
    <Text inherit lineClamp={2} className="text">
      {users.join(', ')} <Muted>on {hosts.sort().join(', ')}</Muted>
    </Text>
  );
}

/** The page of volumes. */
export function VolumesPage() {
  const answer = useLive('/v1/volumes');
  const activities = useActivities();
  const search = useSearch();
  const all = answer.data?.volumes ?? [];
  const rows = all
    .map((volume) => ({ ...volume, activity: activities.get(volume.name) }))
    .filter(({ name, attachedTo, activity }) =>
      isMatch(search, name, ...attachedTo, ...usersOf(activity)),
    );
  const usedBytes = all.reduce((sum, volume) => sum + (volume.usedBytes ?? 0), 0);
  const empty =
    all.length > 0 ? (
      <Empty icon={SearchX} title="No volume matches" />
    ) : (
      <Empty icon={Database} title="No volumes yet">
        Create one here, or in Docker with the volume driver holdfast.
      </Empty>
    );
  return (
    <Page
      title="Volumes"
      lead={
        answer.data && `${countText(all.length, 'volume')} with ${bytesText(usedBytes)} of files`
      }
      actions={<CreateVolume />}
    >
      {answer.data?.isCurrent === false && (
        <Problem tone="warning">no quorum confirms this list, so it may be out of date</Problem>
      )}
      <div className="panel">
        <Box display="flex" p="md" pb={4}>
          <SearchBox label="Search volumes, services and hosts" />
        </Box>
        <Loaded of={answer} isFlush>
          {() => (
            <DataTable
              label="Volumes"
              {...{ rows, empty }}
              columns={COLUMNS}
              keyOf={({ number }) => number}
              sortedBy="Name"
            />
          )}
        </Loaded>
      </div>
      <Groups volumes={all} />
      <Trash />
    </Page>
  );
}
