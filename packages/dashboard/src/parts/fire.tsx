/** What each volume would lose if all hosts were destroyed now. */
import { bytesText } from '@holdfast/protocol/texts';
import { Box, Group, Stack, Text } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { Database, Flame } from 'lucide-react';
import { Link } from 'wouter';
import { api, ask, type Shapes } from '../api/client.ts';
import { DataTable, type TableColumn } from './data-table.tsx';
import { Empty, Loaded, Panel } from './layout.tsx';
import { CommandLine, Halo, Muted, Pill, Sentence, type Tone, VolumeLink } from './marks.tsx';
import { holdfast, momentText } from './texts.ts';

type Loss = Shapes['FireLoss'];

const TONES: Readonly<Record<Loss['level'], Tone>> = {
  error: 'error',
  warning: 'warning',
  ok: 'ok',
  none: 'neutral',
};

function Lost({ loss: { level, loses, recoveryPoint: point } }: { loss: Loss }) {
  return (
    <span title={point && `Its copy is of ${momentText(point.at)}`}>
      <Pill tone={TONES[level]}>{level === 'warning' ? `${loses} (at risk)` : loses}</Pill>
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

function Verdict({ fire, isOld }: { fire: Shapes['Fire']; isOld: boolean }) {
  const { level, summary, notes } = fire;
  return (
    <Stack px="md" pb="sm" gap="sm">
      <Group gap="md" wrap="nowrap">
        <Halo icon={Flame} tone={isOld ? 'neutral' : TONES[level]} size={44} />
        <Box miw={0}>
          <Text fw={620} fz={17}>
            <Sentence>{isOld ? `last known: ${summary}` : summary}</Sentence>
          </Text>
          <Text size="sm" c="dimmed" className="text">
            {level === 'error' ? (
              <Link className="link" href="/backups">
                See which volumes lack a backup, and schedule them
              </Link>
            ) : (
              "To get a backup back you need its repository's address, credentials and password. Keep these outside the cluster."
            )}
          </Text>
          {notes.map((note) => (
            <Text key={note} size="sm" className="toned text" data-tone="warning">
              {note}.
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
  const fire = useQuery({
    queryKey: ['fire'],
    queryFn: ({ signal }) => ask(api.GET('/v1/what-if/fire', { signal })),
    // Each answer lists the backups of all repositories.
    refetchInterval: 20_000,
    gcTime: 0,
  });
  const columns: TableColumn<Loss>[] = [
    { title: 'Volume', sortBy: ({ name }) => name, cell: ({ name }) => <VolumeLink name={name} /> },
    {
      title: 'Would lose',
      sortBy: ({ lostMs = Number.MAX_SAFE_INTEGER }) => lostMs,
      cell: (loss) => <Lost loss={fire.isError ? { ...loss, level: 'none' } : loss} />,
    },
    { title: 'Recovered from', isWide: true, cell: (loss) => <Source loss={loss} /> },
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
        {(answer) => (
          <>
            {answer.volumes.length > 0 && <Verdict fire={answer} isOld={fire.isError} />}
            <DataTable
              label="Loss by volume"
              rows={answer.volumes}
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
