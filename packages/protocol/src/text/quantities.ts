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

/** A size in bare bytes that is smaller has surely lost its unit. */
const BARE_BYTES_MIN = 2 ** 20;

/** What to say of a small size without a unit, behind its name. Undefined for any other text, 0 among them. */
export function forgottenUnit(text: string): string | undefined {
  const bare = text.trim();
  if (!/^[\d.]{1,16}$/.test(bare) || !(Number(bare) > 0 && Number(bare) < BARE_BYTES_MIN))
    return undefined;
  return `has no unit: write ${bare}M or ${bare}G, or ${bare}B if you do mean bytes`;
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
