/** How full the disks of hosts are, and how fast they fill. */
import { bytesText, countText } from '@holdfast/protocol/texts';
import { Stack, Text } from '@mantine/core';
import type { Shapes } from '../api/client.ts';
import { Bar } from './marks.tsx';

/** A bar of all that is not free, whoever took it. */
export function HostSpace({ space }: { space: Shapes['NodeStatus']['space'] }) {
  const { totalBytes = 0, freeBytes = 0 } = space ?? {};
  return (
    <Stack gap={4}>
      <Bar share={totalBytes === 0 ? 0 : 1 - freeBytes / totalBytes} />
      <Text size="xs" c="dimmed">
        {space === undefined
          ? 'space unknown'
          : `${bytesText(freeBytes)} free of ${bytesText(totalBytes)}`}
      </Text>
    </Stack>
  );
}

/** Days until a disk is full, as a span of time. */
export function daysText(days: number): string {
  return days < 1 ? 'under a day' : countText(Math.round(days), 'day');
}
