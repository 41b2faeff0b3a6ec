/** Estimates when a disk will be full. */
import { hostLoad } from './amounts.ts';
import type { Slots } from './ring-file.ts';

/** Milliseconds of history that the estimate looks at. A week has its weekend in it. */
export const FORECAST_MS = 7 * 86_400_000;
/** Hours of history below which there is no estimate, and days beyond which it means nothing. */
const HOURS_MIN = 6;
const DAYS_MAX = 1_000;

/**
 * Days until no space is free, by a straight line through the space that was taken (least squares). Undefined with less than
 * six hours of history, and when the disk does not fill within 1,000 days.
 *
 * @param hours A host's slots of one hour each.
 */
export function daysUntilFull(hours: Slots): number | undefined {
  const points = [...hours]
    .sort(([a], [b]) => a - b)
    .flatMap(([hour, row]) => {
      const { totalBytes, freeBytes } = hostLoad(row, 1);
      if (totalBytes === null || freeBytes === null) return [];
      // Not the free space itself, which jumps when the disk is made larger.
      return [{ hour, freeBytes, takenBytes: totalBytes - freeBytes }];
    });
  if (points.length < HOURS_MIN) return undefined;
  const mean = (of: (point: (typeof points)[number]) => number): number =>
    points.reduce((sum, point) => sum + of(point), 0) / points.length;
  const [middle, taken] = [mean(({ hour }) => hour), mean(({ takenBytes }) => takenBytes)];
  const bytesPerHour =
    mean(({ hour, takenBytes }) => (hour - middle) * (takenBytes - taken)) /
    mean(({ hour }) => (hour - middle) ** 2);
  const days = (points.at(-1)?.freeBytes ?? 0) / (24 * bytesPerHour);
  return bytesPerHour > 0 && days <= DAYS_MAX ? Math.round(10 * days) / 10 : undefined;
}
