/** Turns rings into the points of a chart. */
import { HISTORY_LIMITS } from '../limits.ts';
import type { HistoryQuery, HostLoad, LoadHistory } from '../questions.ts';
import { type Amounts, added, hostLoad, ofAllHosts, volumeLoad } from './amounts.ts';
import type { RingSubject, Slots } from './ring-file.ts';
import type { Rings } from './rings.ts';
import { slotsOf, TIERS, tierFor } from './tiers.ts';

/** Answers a {@link HistoryQuery}. Throws what the file system does. */
export async function loadHistory(
  rings: Rings,
  query: HistoryQuery,
  nowMs: number,
): Promise<LoadHistory> {
  const { host, volume, sinceMs, points } = query;
  const tier = tierFor(sinceMs, nowMs);
  // The reports for the last seconds are still to come.
  const { stepMs } = TIERS[0];
  const completeMs = Math.floor((nowMs - HISTORY_LIMITS.reportMs - 500) / stepMs) * stepMs;
  const range = slotsOf(tier, sinceMs, Math.min(query.untilMs ?? nowMs, completeMs), nowMs);
  const width = Math.max(1, Math.ceil((range.last - range.first + 1) / points));
  const read = async (subject: RingSubject): Promise<Slots> =>
    merged(await rings.read(subject, tier, range), range.first, width);
  const hosts: Slots[] = [];
  for (const subject of host === undefined ? rings.subjects('host', sinceMs) : [`host/${host}`])
    hosts.push(await read(subject as RingSubject));
  const ofVolume = volume === undefined ? undefined : await read(`volume/${volume}`);
  // A slot that is under way has the reports up to about half an interval ago.
  const endMs = Math.min((range.last + 1) * tier.stepMs, nowMs - HISTORY_LIMITS.reportMs / 2);
  const times: number[] = [];
  const loads: (Partial<HostLoad> | undefined)[] = [];
  for (let slot = range.first; slot <= range.last; slot += width) {
    const startMs = slot * tier.stepMs;
    const seconds = (Math.min(startMs + width * tier.stepMs, endMs) - startMs) / 1_000;
    const rows = hosts.map((slots) => slots.get(slot)).filter((row) => row !== undefined);
    times.push(startMs / 1_000);
    loads.push(loadOf(rows, ofVolume && (ofVolume.get(slot) ?? []), seconds));
  }
  const names = Object.keys(volume === undefined ? hostLoad([], 1) : volumeLoad([], 1));
  const series = (names as (keyof HostLoad)[]).map((name) => [
    name,
    loads.map((load) => load?.[name] ?? null),
  ]);
  return {
    stepSeconds: (width * tier.stepMs) / 1_000,
    times,
    series: Object.fromEntries(series) as LoadHistory['series'],
  };
}

/** Undefined for a gap. A volume without a row was idle, if any host has reported. */
function loadOf(
  hosts: readonly Amounts[],
  volume: Amounts | undefined,
  seconds: number,
): Partial<HostLoad> | undefined {
  const all = ofAllHosts(hosts);
  if (all === undefined) return undefined;
  return volume === undefined ? hostLoad(all, seconds) : volumeLoad(volume, seconds);
}

/** Sums each `width` slots from `first` on, under the number of the first of them. */
function merged(slots: Slots, first: number, width: number): Slots {
  const sums: Slots = new Map();
  for (const [slot, amounts] of slots) {
    const into = slot - ((slot - first) % width);
    sums.set(into, added(sums.get(into), amounts));
  }
  return sums;
}
