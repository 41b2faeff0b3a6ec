/** One group: its volumes, and the snapshots that they got at one instant. */
import { Box } from '@mantine/core';
import { History, SearchX } from 'lucide-react';
import { GroupSnapshotActions, SnapshotGroup } from '../actions/group-actions.tsx';
import { type GroupSnapshot, groupsOf, type ShownGroup, useGroupSnapshots } from '../api/groups.ts';
import { useLive } from '../api/live.ts';
import { DataTable, type TableColumn } from '../parts/data-table.tsx';
import { Members } from '../parts/groups.tsx';
import { Empty, Loaded, Page, Panel } from '../parts/layout.tsx';
import { Pill } from '../parts/marks.tsx';
import { momentText } from '../parts/texts.ts';

/** The page of the group with this name, or says that there is none. */
export function GroupPage({ name }: { name: string }) {
  const answer = useLive('/v1/volumes');
  const group = groupsOf(answer.data?.volumes).find((one) => one.name === name);
  return (
    <Page
      title={`Group ${name}`}
      lead="The volumes of one application. Snapshots and schedules take them at one instant."
      actions={group && <SnapshotGroup group={group} look="primary" />}
    >
      <Loaded of={answer}>
        {() =>
          group === undefined ? (
            <div className="panel">
              <Empty icon={SearchX} title="There is no group of this name" />
            </div>
          ) : (
            <>
              <Panel title="Volumes">
                <Members volumes={group.volumes} />
              </Panel>
              <Snapshots group={group} />
            </>
          )
        }
      </Loaded>
    </Page>
  );
}

function columnsOf(group: ShownGroup): TableColumn<GroupSnapshot>[] {
  const count = group.volumes.length;
  return [
    {
      title: 'Name',
      sortBy: ({ name }) => name,
      cell: ({ name }) => (
        <Box className="text" miw="5rem">
          {name}
        </Box>
      ),
    },
    {
      title: 'Time',
      sortBy: ({ createdAt }) => Date.parse(createdAt),
      cell: ({ createdAt }) => momentText(createdAt),
    },
    {
      title: 'Volumes',
      cell: ({ volumes: { length } }) =>
        length === count ? 'all' : <Pill tone="warning">{`${length} of ${count}`}</Pill>,
    },
    {
      title: '',
      isWide: true,
      cell: (snapshot) => <GroupSnapshotActions {...{ group, snapshot }} />,
    },
  ];
}

function Snapshots({ group }: { group: ShownGroup }) {
  return (
    <Panel title="Snapshots of one instant" isFlush>
      <Loaded of={useGroupSnapshots(group)} isFlush>
        {(snapshots) => (
          <DataTable
            label="Snapshots"
            rows={snapshots}
            columns={columnsOf(group)}
            keyOf={({ name, createdAt }) => `${createdAt} ${name}`}
            sortedBy="Time"
            empty={
              <Empty icon={History} title="No snapshots of the group">
                Those of a single volume are on its own page.
              </Empty>
            }
          />
        )}
      </Loaded>
    </Panel>
  );
}
