/** The disks of hosts, and where bytes lie. */
import { bytesText } from '@holdfast/protocol/texts';
import { SimpleGrid, Text } from '@mantine/core';
import type { Shapes } from '../api/client.ts';
import { DataTable, type TableColumn } from './data-table.tsx';
import { HostSpace } from './host-space.tsx';
import { Figure, Panel } from './layout.tsx';
import { Pill } from './marks.tsx';

type Row = Shapes['Disk'] & { readonly host: string };

const TONES = {
  up: 'ok',
  draining: 'accent',
  drained: 'neutral',
  missing: 'error',
  hanging: 'error',
  failed: 'error',
} as const;

function figure(title: string, of: (disk: Row) => number): TableColumn<Row> {
  const cell = (disk: Row) => (disk.totalBytes === 0 ? '–' : bytesText(of(disk)));
  return { title, from: 'md', isNumber: true, sortBy: of, cell };
}

const COLUMNS: TableColumn<Row>[] = [
  { title: 'Host', sortBy: ({ host }) => host, cell: ({ host }) => host },
  { title: 'Path', sortBy: ({ path }) => path, cell: ({ path }) => path },
  { title: 'Class', sortBy: (disk) => disk.class, cell: (disk) => disk.class.toUpperCase() },
  {
    title: 'State',
    sortBy: ({ state }) => state,
    cell: ({ state, problem }) => (
      <>
        <Pill tone={TONES[state]}>{state}</Pill>
        <Text size="xs" c="dimmed">
          {problem}
        </Text>
      </>
    ),
  },
  {
    title: 'Space',
    from: 'md',
    width: 200,
    cell: (disk) => <HostSpace space={disk.totalBytes === 0 ? undefined : disk} />,
  },
  figure('Data', ({ usedBytes }) => usedBytes),
  figure('Saved', ({ savedBytes }) => savedBytes),
];

/** Nothing while each host has only the disk of its data directory. */
export function DiskTable({ hosts }: { hosts: readonly Shapes['NodeStatus'][] }) {
  if (!hosts.some(({ disks = [] }) => disks.length > 1)) return null;
  return (
    <Panel title="Disks" isFlush>
      <DataTable
        label="Disks"
        rows={hosts.flatMap(({ name, disks = [] }) =>
          disks.map((disk) => ({ ...disk, host: name })),
        )}
        columns={COLUMNS}
        keyOf={({ host, path }) => `${host}:${path}`}
        sortedBy="Host"
        empty={null}
      />
    </Panel>
  );
}

/** Nothing while all lies uncompressed on SSDs. */
export function TierFigures({
  tiers,
  conversion,
}: {
  tiers: Shapes['TierBytes'] | undefined;
  conversion?: Shapes['Conversion'] | undefined;
}) {
  const { toPartsBytes = 0, toCopiesBytes = 0, warmBytes = 0 } = conversion ?? {};
  const left = toPartsBytes + toCopiesBytes + warmBytes;
  const waiting = warmBytes > 0 ? `, ${bytesText(warmBytes)} of it when cold` : '';
  if (tiers === undefined || tiers.hdd + tiers.saved + tiers.coded + tiers.archived + left === 0)
    return null;
  return (
    <SimpleGrid cols={{ base: 2, md: 4 }}>
      <Figure label="On SSD" value={bytesText(tiers.ssd)}>
        with all copies
      </Figure>
      <Figure label="On HDD" value={bytesText(tiers.hdd)}>
        with all copies
      </Figure>
      {tiers.archived > 0 && (
        <Figure label="Archived" value={bytesText(tiers.archived)}>
          with all copies; the bucket keeps one
        </Figure>
      )}
      <Figure label="Saved" value={bytesText(tiers.saved)}>
        by compressing cold data
      </Figure>
      {tiers.coded + left > 0 && (
        <Figure label="Erasure coding saves" value={bytesText(tiers.coded)}>
          {left > 0
            ? `${bytesText(left)} still to convert${waiting}`
            : 'beside copies of cold data'}
        </Figure>
      )}
    </SimpleGrid>
  );
}
