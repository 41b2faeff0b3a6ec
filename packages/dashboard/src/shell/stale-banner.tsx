import { durationText } from '@holdfast/protocol/texts';
import { Box, Group, Text } from '@mantine/core';
import { Unplug } from 'lucide-react';
import { contact } from '../api/live.ts';
import { useWatched } from '../api/watched.ts';
import { Halo, Sentence, useNow } from '../parts/marks.tsx';
import { OtherHosts } from '../parts/other-hosts.tsx';

/** Says that the page is out of date and by how much, and leads to the other hosts. */
export function StaleBanner() {
  const { atMs, trouble = '' } = useWatched(contact, (value) => value);
  const nowMs = useNow(1_000);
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
      <OtherHosts />
    </Group>
  );
}
