/** Sizes and durations as people write them. */

const SIZE_UNITS = ['', 'K', 'M', 'G', 'T', 'P'];
const DURATION_UNITS: Readonly<Record<string, number>> = {
  ms: 1,
  s: 1_000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
};

/**
 * Bytes of a size such as 1048576, 1.5K or 10G, at most 2^53 - 1. 10G, 10Gi, 10GiB and 10GB all mean
 * 10 * 2^30, as in Docker. Undefined when it is none.
 */
export function parseSize(text: string): number | undefined {
  const match = /^(\d+(?:\.\d+)?)\s*(?:([KMGTP])i?)?B?$/i.exec(text.trim());
  if (match === null) return undefined;
  const power = SIZE_UNITS.indexOf((match[2] ?? '').toUpperCase());
  const bytes = Math.floor(Number(match[1]) * 1024 ** power);
  return Number.isSafeInteger(bytes) ? bytes : undefined;
}

/** A century, so that the current time plus a duration is still a valid date. */
const DURATION_MS_MAX = 36_525 * 86_400_000;

/** Milliseconds of a duration such as 500ms, 5s, 10m, 12h or 7d, at most a century. Undefined when it is none. */
export function parseDuration(text: string): number | undefined {
  const match = /^(\d+(?:\.\d+)?)(ms|s|m|h|d)$/.exec(text.trim());
  if (match === null) return undefined;
  const durationMs = Math.round(Number(match[1]) * (DURATION_UNITS[match[2] ?? ''] ?? 0));
  return durationMs <= DURATION_MS_MAX ? durationMs : undefined;
}
