/** Where the space has gone: one bar that adds up to the disks. */
import { bytesText } from '@holdfast/protocol/texts';
import { Box, Group, SimpleGrid, Stack, Text } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { Database } from 'lucide-react';
import { Link } from 'wouter';
import { api, ask, type Shapes } from '../api/client.ts';
import { LoadCharts } from '../charts/load-charts.tsx';
import { DataTable, type TableColumn } from '../parts/data-table.tsx';
import { TierFigures } from '../parts/disks.tsx';
import { Empty, Figure, Loaded, Page, Panel, Problem } from '../parts/layout.tsx';
import { Ago, Muted, VolumeLink, volumePage } from '../parts/marks.tsx';
import { Trash } from '../parts/trash.tsx';
import { UntilFull } from '../parts/until-full.tsx';

type Space = Shapes['Space'];
type Divided = Shapes['DividedSpace'];
type Part = keyof Shapes['SpaceParts'];

const HATCHED = 'repeating-linear-gradient(135deg, var(--series-8) 0 2px, var(--sunken) 2px 5px)';

/** In the order of the bar: the label, the meaning, the paint. */
const PARTS: Readonly<Record<Part, readonly [string, string, string]>> = {
  files: ['Files', 'One copy of the files as they are now', 'var(--series-1)'],
  snapshots: ['Snapshots', 'One copy of what only snapshots show', 'var(--series-2)'],
  trash: ['Trash', 'One copy of removed volumes', 'var(--series-4)'],
  copies: ['Further copies', 'What keeps the data safe from failures', 'var(--series-6)'],
  overwritten: ['Overwritten', 'Unused parts of chunks that are in use', 'var(--series-3)'],
  freed: ['Freed', 'Deleted chunks, kept for a day unless space is short', 'var(--series-7)'],
  metadata: ['Metadata', 'Logs, state, and small writes not packed yet', 'var(--series-5)'],
  unexplained: [
    'Unexplained',
    'Written or freed since the last count, or of no known volume',
    'var(--neutral)',
  ],
  reserve: [
    'Reserve',
    'Kept free, or beyond the capacity that was set',
    'color-mix(in srgb, var(--series-8) 55%, var(--sunken))',
  ],
  other: ['Other files', "On the same disks, but not Holdfast's", HATCHED],
  free: ['Free', 'For new data, with all its copies', 'var(--line)'],
};
const ORDER = Object.keys(PARTS) as Part[];

/** `of`: the bytes that fill its whole width. */
function SpaceBar({
  space,
  of = space.totalBytes,
  height,
}: {
  space: Divided;
  of?: number;
  height: number;
}) {
  return (
    <Box
      className="bar"
      bg="none"
      h={height}
      bdrs={height > 10 ? 8 : undefined}
      miw={80}
      aria-hidden
    >
      {ORDER.filter((part) => space.parts[part] > 0).map((part) => (
        <div
          key={part}
          title={`${PARTS[part][0]}: ${bytesText(space.parts[part])}`}
          style={{ width: `${(100 * space.parts[part]) / of}%`, background: PARTS[part][2] }}
        />
      ))}
    </Box>
  );
}

function takenBytes({ totalBytes, parts }: Divided): number {
  return totalBytes - parts.free - parts.other - parts.reserve;
}

function Counted({ at }: { at: string | undefined }) {
  return at === undefined ? (
    'not counted yet'
  ) : (
    <>
      counted <Ago at={at} />
    </>
  );
}

/** The page of space. */
export function SpacePage() {
  const answer = useQuery({
    queryKey: ['space'],
    queryFn: () => ask(api.GET('/v1/space')),
    refetchInterval: 30_000,
  });
  const countedAt = answer.data?.countedAt;
  return (
    <Page title="Space" lead="Every byte of the disks is in exactly one part.">
      <Loaded of={answer}>
        {(space) => (
          <>
            {space.hosts
              .filter((host) => !host.space)
              .map(({ name }) => (
                <Problem
                  key={name}
                  tone="warning"
                >{`host ${name} does not answer, so its disk is left out`}</Problem>
              ))}
            <SimpleGrid cols={{ base: 2, md: 4 }}>
              <Figure label="Files" value={bytesText(space.parts.files)}>
                one copy, <Counted at={countedAt} />
              </Figure>
              <Figure label="Holdfast takes" value={bytesText(takenBytes(space))}>
                with all copies and snapshots
              </Figure>
              <Figure label="Free" value={bytesText(space.parts.free)}>
                for new data, with all its copies
              </Figure>
              <UntilFull />
            </SimpleGrid>
            <TierFigures tiers={space.tiers} conversion={space.conversion} />
            <AllDisks space={space} />
            <Trash />
            <Volumes space={space} />
            <SimpleGrid cols={{ base: 1, md: 2 }}>
              <Hosts hosts={space.hosts} />
              <LoadCharts title="Growth" scope={{}} charts={['used']} />
            </SimpleGrid>
          </>
        )}
      </Loaded>
    </Page>
  );
}

function AllDisks({ space }: { space: Space }) {
  const taken = takenBytes(space);
  return (
    <Panel
      title="All disks"
      aside={
        <Text size="sm" fw={620}>
          {bytesText(space.totalBytes)}{' '}
          <Muted>
            <Counted at={space.countedAt} />
          </Muted>
        </Text>
      }
    >
      <SpaceBar space={space} height={36} />
      {taken > 0 && taken < space.totalBytes / 5 && (
        <>
          <Text size="xs" c="dimmed" mt="sm" mb={4}>
            The {bytesText(taken)} that Holdfast takes, enlarged
          </Text>
          <SpaceBar
            space={{ totalBytes: taken, parts: { ...space.parts, free: 0, other: 0, reserve: 0 } }}
            height={12}
          />
        </>
      )}
      <SimpleGrid cols={{ base: 1, sm: 2, lg: 3 }} mt="lg" spacing={40} verticalSpacing="sm">
        {ORDER.map((part) => (
          <Group key={part} gap="xs" wrap="nowrap" align="baseline">
            <span className="swatch" style={{ background: PARTS[part][2] }} />
            <Box flex={1}>
              <Group justify="space-between" fw={570}>
                <span>{PARTS[part][0]}</span>
                <span>{bytesText(space.parts[part])}</span>
              </Group>
              <Text size="xs" c="dimmed">
                {PARTS[part][1]}
              </Text>
            </Box>
          </Group>
        ))}
      </SimpleGrid>
    </Panel>
  );
}

function Hosts({ hosts }: Pick<Space, 'hosts'>) {
  const largest = Math.max(...hosts.map(({ space }) => space?.totalBytes ?? 0));
  return (
    <Panel title="By host">
      <Stack gap="md">
        {hosts.map(({ name, space }) => (
          <div key={name}>
            <Group justify="space-between" mb={6}>
              <Text size="sm" fw={570}>
                {name}
              </Text>
              <Muted>
                {space
                  ? `${bytesText(takenBytes(space))} taken, ${bytesText(space.parts.free)} free`
                  : 'no answer'}
              </Muted>
            </Group>
            {space && <SpaceBar space={space} of={largest} height={10} />}
          </div>
        ))}
      </Stack>
    </Panel>
  );
}

function volumeColumns(volumes: Space['volumes']) {
  type Row = Space['volumes'][number];
  const largest = Math.max(1, ...volumes.map(({ space }) => space?.totalBytes ?? 0));
  const figure = (
    title: string,
    of: (space: Divided) => number,
    from?: 'md',
  ): TableColumn<Row> => ({
    title,
    from,
    isNumber: true,
    sortBy: ({ space }) => (space ? of(space) : -1),
    cell: ({ space }) => (space ? bytesText(of(space)) : <Muted>not counted yet</Muted>),
  });
  const snapshots = figure('Snapshots', ({ parts }) => parts.snapshots);
  const columns: TableColumn<Row>[] = [
    {
      title: 'Volume',
      sortBy: ({ name }) => name,
      cell: ({ name, state }) =>
        state === 'ready' ? (
          <VolumeLink name={name} />
        ) : (
          <>
            {name} <Muted>{state === 'trashed' ? 'in the trash' : state}</Muted>
          </>
        ),
    },
    {
      title: 'Parts',
      from: 'sm',
      width: 380,
      cell: ({ space }) => space && <SpaceBar space={space} of={largest} height={10} />,
    },
    figure('Files', ({ parts }) => parts.files, 'md'),
    {
      ...snapshots,
      cell: (row) =>
        row.state === 'ready' && row.space?.parts.snapshots ? (
          <Link
            className="link"
            data-tone="accent"
            href={volumePage(row.name)}
            title={`Show the snapshots of ${row.name}`}
          >
            {snapshots.cell(row)}
          </Link>
        ) : (
          snapshots.cell(row)
        ),
    },
    figure('Trash', ({ parts }) => parts.trash, 'md'),
    figure('All copies', ({ totalBytes }) => totalBytes),
  ];
  return columns;
}

function Volumes({ space: { volumes, countedAt } }: { space: Space }) {
  return (
    <Panel
      title="By volume"
      isFlush
      aside={
        <Muted>
          before compression and erasure coding, <Counted at={countedAt} />
        </Muted>
      }
    >
      <DataTable
        label="Space by volume"
        rows={volumes}
        columns={volumeColumns(volumes)}
        keyOf={({ number }) => number}
        sortedBy="All copies"
        empty={<Empty icon={Database} title="No volumes yet" />}
      />
    </Panel>
  );
}
