/** Mirrors for people, in `status` and `mirror ls`. */
import type { MirrorStatus } from '@holdfast/api/shapes/mirror';
import { bytesText, durationText, periodText } from '@holdfast/protocol';
import { table } from './output.ts';

function lagText({ lagMs, isSplitBrain, partner }: MirrorStatus): string {
  if (isSplitBrain) return 'split-brain';
  if (lagMs !== undefined) return durationText(lagMs);
  return partner === undefined ? 'not joined' : 'copying';
}

/** An interval as `--interval` takes it. */
function intervalText(ms: number): string {
  return ms % 60_000 === 0 ? periodText(ms) : `${Math.round(ms / 1_000)}s`;
}

/** What the copies lack of the primary's options once they are promoted. */
export function unmetLines({ volumes }: MirrorStatus): string[] {
  return volumes.flatMap(({ volume, unmetOptions = [] }) =>
    unmetOptions.map((text) => `once promoted, volume '${volume}' lacks ${text}`),
  );
}

/** A table, and below it why work fails. */
export function mirrorLines(mirrors: readonly MirrorStatus[]): string[] {
  const rows = mirrors.map((mirror) => {
    const { name, role, partner, intervalMs, bytesPerSecond, volumes } = mirror;
    return [
      name,
      role,
      partner?.clusterId.slice(0, 8) ?? '-',
      lagText(mirror),
      intervalText(intervalMs),
      bytesPerSecond === 0 ? 'none' : `${bytesText(bytesPerSecond)}/s`,
      volumes.map(({ volume }) => volume).join(', '),
    ];
  });
  return [
    ...table(['MIRROR', 'ROLE', 'PARTNER', 'LAG', 'INTERVAL', 'LIMIT', 'VOLUMES'], rows),
    ...mirrors.flatMap(({ name, problem }) => (problem ? [`${name}: ${problem}`] : [])),
    ...mirrors.flatMap(unmetLines),
  ];
}
