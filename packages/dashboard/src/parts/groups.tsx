/** The groups of volumes, and the way to the page of one. */
import { isMatch } from '@holdfast/protocol/texts';
import { Group } from '@mantine/core';
import { Link } from 'wouter';
import { SnapshotGroup } from '../actions/group-actions.tsx';
import type { Shapes } from '../api/client.ts';
import { groupsOf, type ShownGroup } from '../api/groups.ts';
import { DataTable, type TableColumn } from './data-table.tsx';
import { Panel } from './layout.tsx';
import { VolumeLink } from './marks.tsx';
import { useSearch } from './search-box.tsx';

/** A group's name, which leads to its page. */
export function GroupLink({ name }: { name: string }) {
  return (
    <Link className="link" data-tone="accent" href={`/volumes/groups/${encodeURIComponent(name)}`}>
      {name}
    </Link>
  );
}

/** The names of some volumes, each a link. */
export function Members({ volumes }: Pick<ShownGroup, 'volumes'>) {
  return (
    <Group gap="2px 16px">
      {volumes.map(({ name }) => (
        <VolumeLink key={name} name={name} />
      ))}
    </Group>
  );
}

const COLUMNS: TableColumn<ShownGroup>[] = [
  { title: 'Group', sortBy: ({ name }) => name, cell: ({ name }) => <GroupLink name={name} /> },
  { title: 'Volumes', cell: ({ volumes }) => <Members volumes={volumes} /> },
  { title: '', cell: (group) => <SnapshotGroup group={group} look="row" /> },
];

/** Those with several volumes. Nothing when there are none. */
export function Groups({ volumes }: { volumes: readonly Shapes['Volume'][] }) {
  const search = useSearch();
  const rows = groupsOf(volumes).filter(
    ({ name, volumes }) =>
      volumes.length > 1 && isMatch(search, name, ...volumes.map((one) => one.name)),
  );
  if (rows.length === 0) return null;
  return (
    <Panel title="Groups" isFlush>
      <DataTable
        label="Groups"
        rows={rows}
        columns={COLUMNS}
        keyOf={({ name }) => name}
        sortedBy="Group"
        empty={null}
      />
    </Panel>
  );
}
