/** Load as people read it. */
import type { Admin } from '@holdfast/api/client';
import type { HostLoad, PresentLoad, VolumeLoad } from '@holdfast/history/questions';
import { bytesText, codeOf } from '@holdfast/protocol';

/** The headings of {@link volumeCells}. */
export const VOLUME_HEADINGS = ['READ/S', 'WRITTEN/S', 'OPS/S', 'LATENCY'];
/** The headings of {@link hostCells}. */
export const HOST_HEADINGS = [...VOLUME_HEADINGS, 'P99', 'FLUSH P99', 'CPU', 'FREE'];

type Figures<Load> = { readonly [Name in keyof Load]?: number | null | undefined };

function cell(value: number | null | undefined, text: (value: number) => string): string {
  return value === null || value === undefined ? '-' : text(value);
}

function countCell(count: number): string {
  return String(count < 10 ? Number(count.toFixed(1)) : Math.round(count));
}

function secondsText(seconds: number): string {
  const ms = 1_000 * seconds;
  if (ms >= 1_000) return `${countCell(seconds)} s`;
  return `${ms < 1 ? Number(ms.toFixed(2)) : countCell(ms)} ms`;
}

/** What is not known is '-'. */
export function volumeCells(load: Figures<VolumeLoad>): string[] {
  return [
    cell(load.readBytesPerSecond, bytesText),
    cell(load.writtenBytesPerSecond, bytesText),
    cell(load.operationsPerSecond, countCell),
    cell(load.latencyMeanSeconds, secondsText),
  ];
}

/** As {@link volumeCells}. */
export function hostCells(load: Figures<HostLoad>): string[] {
  return [
    ...volumeCells(load),
    cell(load.latencyP99Seconds, secondsText),
    cell(load.flushP99Seconds, secondsText),
    cell(load.cpuShare, (share) => `${Math.round(100 * share)}%`),
    cell(load.freeBytes, bytesText),
  ];
}

/** Who uses a volume now, and how much. */
export type VolumeActivity = Omit<PresentLoad['volumes'][number], 'name'>;

const IDLE: VolumeActivity = {
  load: {
    readBytesPerSecond: 0,
    writtenBytesPerSecond: 0,
    operationsPerSecond: 0,
    latencyMeanSeconds: null,
  },
  containers: [],
  services: [],
};

/** The activity of each volume by name, from one call. Undefined when no peer that keeps the history answers. */
export async function volumeActivities(
  admin: Admin,
): Promise<(volume: string) => VolumeActivity | undefined> {
  const load = await admin('GET /v1/load').catch((error: unknown) => {
    if (codeOf(error) !== 'UNREACHABLE') throw error;
  });
  if (load === undefined) return () => undefined;
  const byName = new Map(load.volumes.map(({ name, ...activity }) => [name, activity]));
  return (volume) => byName.get(volume) ?? IDLE;
}

/** The facts for `volume inspect`. */
export function activityFacts({
  load,
  containers,
  services,
}: VolumeActivity): Record<string, string> {
  const [read, written, operations, latency] = volumeCells(load);
  return {
    containers: containers.map(({ name, host }) => `${name} on ${host}`).join(', ') || 'none',
    ...(services.length > 0 && { services: services.join(', ') }),
    load:
      load.operationsPerSecond === 0
        ? 'idle'
        : `${read}/s read, ${written}/s written, ${operations} operations/s of ${latency} each`,
  };
}
