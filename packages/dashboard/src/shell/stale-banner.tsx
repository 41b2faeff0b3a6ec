import { durationText } from '@holdfast/protocol/texts';
import { Box, Button, Group, Text } from '@mantine/core';
import { ArrowUpRight, Unplug } from 'lucide-react';
import type { MouseEvent } from 'react';
import type { Shapes } from '../api/client.ts';
import { contact, useLive } from '../api/live.ts';
import { openOnHost } from '../api/other-host.ts';
import { useWatched } from '../api/watched.ts';
import { Halo, Sentence, useNow } from '../parts/marks.tsx';

/** How far the dashboard's port is behind that of the admin API. */
const PORT_DISTANCE = 3;

function dashboardOf({ adminAddress }: Shapes['NodeStatus']): string {
  const address = adminAddress.replace(/\d+$/, (port) => String(Number(port) + PORT_DISTANCE));
  return `${location.protocol}//${address}/`;
}

function moveOver(event: MouseEvent<HTMLAnchorElement>): void {
  event.preventDefault();
  openOnHost(event.currentTarget.origin);
}

/** Says that the page is out of date and by how much, and leads to the other hosts. */
export function StaleBanner() {
  const { atMs, trouble = '' } = useWatched(contact, (value) => value);
  const nowMs = useNow(1_000);
  const status = useLive('/v1/status').data;
  const others = (status?.nodes ?? []).filter(
    ({ number, state }) => number !== status?.answeredBy && state !== 'down' && state !== 'out',
  );
  return (
    <Group className="panel verdict" data-tone="warning" p="md" mb="md" gap="sm">
      <Halo icon={Unplug} tone="warning" size={40} />
      <Box flex="1 1 14rem">
        <Text fw={650}>
          {atMs === undefined ? 'No connection' : `This page is ${durationText(nowMs - atMs)} old`}
        </Text>
        <Text size="sm" c="dimmed" role="alert">
          <Sentence>{trouble}</Sentence> The page keeps trying.
        </Text>
      </Box>
      {others.map((host) => (
        <Button
          key={host.number}
          component="a"
          href={dashboardOf(host)}
          onClick={moveOver}
          variant="default"
          size="xs"
          rightSection={<ArrowUpRight size={14} />}
        >
          Open on {host.name}
        </Button>
      ))}
    </Group>
  );
}
