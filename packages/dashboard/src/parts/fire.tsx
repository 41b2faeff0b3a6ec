/** What each volume would lose if all hosts were destroyed now. */
import { bytesText, countText, durationText } from '@holdfast/protocol/texts';
import { Box, Group, Stack, Text } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { Database, Flame } from 'lucide-react';
import { Link } from 'wouter';
import { api, ask, type Shapes } from '../api/client.ts';
import { DataTable, type TableColumn } from './data-table.tsx';
import { Empty, Loaded, Panel } from './layout.tsx';
import { CommandLine, Halo, Muted, Pill, useNow, VolumeLink } from './marks.tsx';
import { holdfast, momentText } from './texts.ts';

type Loss = Shapes['FireLoss'];

/** Milliseconds of changes that are in no copy outside the cluster. */
function lostMs({ recoveryPoint }: Loss, nowMs: number): number {
  if (recoveryPoint === undefined) return Number.MAX_SAFE_INTEGER;
  return Math.max(0, nowMs - Date.parse(recoveryPoint.at));
}

function Lost({ loss, nowMs }: { loss: Loss; nowMs: number }) {
  const { recoveryPoint: point, isOptedOut } = loss;
  if (point === undefined) return <Pill tone={isOptedOut ? 'neutral' : 'error'}>everything</Pill>;
  if (point.kind === 'primary') return <Pill tone={point.doubt ? 'warning' : 'ok'}>nothing</Pill>;
  return (
    <span title={`What was written after ${momentText(point.at)}`}>
      <Pill tone={point.doubt ? 'warning' : 'ok'}>
        the last {durationText(lostMs(loss, nowMs))}
      </Pill>
    </span>
  );
}

function Source({ loss: { recoveryPoint: point, isOptedOut } }: { loss: Loss }) {
  if (point === undefined) return <Muted>{isOptedOut ? 'nowhere, by choice' : 'nowhere'}</Muted>;
  return (
    <span className="text">
      {point.kind} {point.where}
    </span>
  );
}

function Verdict({ volumes, nowMs }: { volumes: readonly Loss[]; nowMs: number }) {
  const wanted = volumes.filter(({ isOptedOut }) => !isOptedOut);
  const gone = wanted.filter(({ recoveryPoint }) => recoveryPoint === undefined).length;
  const doubts = new Set(
    volumes.flatMap(({ recoveryPoint: point }) =>
      point?.doubt ? `${point.where}: ${point.doubt}.` : [],
    ),
  );
  const [worst] = wanted;
  const fine = worst
    ? `Each volume that needs a backup would lose at most the last ${durationText(lostMs(worst, nowMs))}`
    : 'No volume needs a backup';
  return (
    <Stack px="md" pb="sm" gap="sm">
      <Group gap="md" wrap="nowrap">
        <Halo
          icon={Flame}
          tone={gone > 0 ? 'error' : doubts.size > 0 ? 'warning' : 'ok'}
          size={44}
        />
        <Box miw={0}>
          <Text fw={620} fz={17}>
            {gone > 0 ? `${countText(gone, 'volume')} would be gone for good` : fine}
          </Text>
          <Text size="sm" c="dimmed" className="text">
            {gone > 0 ? (
              <Link className="link" href="/backups">
                Schedule backups for all volumes
              </Link>
            ) : (
              "To get a backup back you need its repository's address, credentials and password. Keep these outside the cluster."
            )}
          </Text>
          {[...doubts].map((doubt) => (
            <Text key={doubt} size="sm" className="toned text" data-tone="warning">
              {doubt}
            </Text>
          ))}
        </Box>
      </Group>
      <CommandLine>{holdfast('what-if', '--fire')}</CommandLine>
    </Stack>
  );
}

/** The panel with the answer. */
export function Fire() {
  const nowMs = useNow(10_000);
  const fire = useQuery({
    queryKey: ['fire'],
    queryFn: ({ signal }) => ask(api.GET('/v1/what-if/fire', { signal })),
    refetchInterval: 10_000,
    gcTime: 0,
  });
  const columns: TableColumn<Loss>[] = [
    { title: 'Volume', sortBy: ({ name }) => name, cell: ({ name }) => <VolumeLink name={name} /> },
    {
      title: 'Would lose',
      sortBy: (loss) => lostMs(loss, nowMs),
      cell: (loss) => <Lost {...{ loss, nowMs }} />,
    },
    { title: 'Comes back from', isWide: true, cell: (loss) => <Source loss={loss} /> },
    {
      title: 'Size',
      from: 'sm',
      isNumber: true,
      sortBy: ({ usedBytes = 0 }) => usedBytes,
      cell: ({ usedBytes }) => usedBytes !== undefined && bytesText(usedBytes),
    },
  ];
  return (
    <Panel title="If everything burned now" isFlush>
      <Loaded of={fire} isFlush>
        {({ volumes }) => (
          <>
            {volumes.length > 0 && <Verdict {...{ volumes, nowMs }} />}
            <DataTable
              label="Loss by volume"
              rows={volumes}
              columns={columns}
              keyOf={({ name }) => name}
              empty={<Empty icon={Database} title="No volumes yet" />}
            />
          </>
        )}
      </Loaded>
    </Panel>
  );
}
