/** What the list of volumes and the page of one both say of a volume. */
import { bytesText } from '@holdfast/protocol/texts';
import { Stack } from '@mantine/core';
import type { Shapes } from '../api/client.ts';
import { useLive } from '../api/live.ts';
import { Bar, Muted, Pill } from './marks.tsx';
import { useReasonsOf } from './volume-reasons.ts';

type Volume = Shapes['Volume'];

/** The load, containers and services of a volume. */
export type VolumeActivity = Shapes['PresentLoad']['volumes'][number];

/** By the volume's name. Those that nobody uses are missing. */
export function useActivities(): ReadonlyMap<string, VolumeActivity> {
  return new Map(useLive('/v1/load').data?.volumes.map((one) => [one.name, one]));
}

/** The services that use a volume, and the containers that belong to none. */
export function usersOf(activity: Pick<VolumeActivity, 'containers'> | undefined): string[] {
  return [...new Set(activity?.containers.map(({ name, service }) => service ?? name))].sort();
}

/** Bytes per second, read and written. */
export function trafficOf(activity: VolumeActivity | undefined): number {
  return (activity?.load.readBytesPerSecond ?? 0) + (activity?.load.writtenBytesPerSecond ?? 0);
}

/** What a volume holds and can hold; `limitBytes` 0: no limit. The file system of a block volume holds less than its size. */
export function spaceOf({ usedBytes, policy, fileSystem }: Volume) {
  if (fileSystem === undefined) return { usedBytes, limitBytes: policy.quotaBytes };
  const { totalBytes, freeBytes } = fileSystem;
  return { usedBytes: totalBytes - freeBytes, limitBytes: totalBytes };
}

/** What a volume holds, and how much of its limit that is. */
export function VolumeUse({ volume }: { volume: Volume }) {
  const { usedBytes, limitBytes } = spaceOf(volume);
  if (usedBytes === undefined) return <Muted>unknown</Muted>;
  if (limitBytes === 0) return bytesText(usedBytes);
  return (
    <Stack gap={4}>
      <span style={{ whiteSpace: 'nowrap' }}>
        {bytesText(usedBytes)} <Muted>of {bytesText(limitBytes)}</Muted>
      </span>
      <Bar share={usedBytes / limitBytes} />
    </Stack>
  );
}

/** Nothing for a file volume. */
export function VolumeType({ volume: { policy } }: { volume: Volume }) {
  return policy.type === 'block' && <Pill tone="neutral">block</Pill>;
}

/** Nothing for a volume that is ready and well. */
export function VolumeState({ volume: { name, state, restore } }: { volume: Volume }) {
  const reason = useReasonsOf(name)?.[0];
  if (restore?.state === 'failed') return <Pill tone="error">restore failed</Pill>;
  if (restore?.state === 'restoring') return <Pill tone="accent">restoring</Pill>;
  if (state !== 'ready') return <Pill tone="neutral">{state}</Pill>;
  if (reason?.severity === 'error') return <Pill tone="error">failing</Pill>;
  return reason && <Pill tone="warning">needs care</Pill>;
}
