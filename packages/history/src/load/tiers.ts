/** The three resolutions in which load is kept. */

/** A ring of slots. Slot n covers the time from n * stepMs, in milliseconds since 1970, and lies at position n mod slots. */
export interface Tier {
  readonly stepMs: number;
  readonly slots: number;
  /** Slots of the finer tiers, which come before it in a file. */
  readonly before: number;
}

/** Five seconds for an hour, a minute for two days, an hour for 90 days; each with a little to spare. */
export const TIERS = [
  { stepMs: 5_000, slots: 730, before: 0 },
  { stepMs: 60_000, slots: 2_890, before: 730 },
  { stepMs: 3_600_000, slots: 2_170, before: 3_620 },
] as const satisfies readonly Tier[];

/** Slot numbers, both included. */
export interface SlotRange {
  readonly first: number;
  readonly last: number;
}

/** The slots that touch a span of time, as far as the tier still has them at `nowMs`. */
export function slotsOf(tier: Tier, sinceMs: number, untilMs: number, nowMs: number): SlotRange {
  const newest = Math.floor(nowMs / tier.stepMs);
  return {
    first: Math.max(Math.floor(sinceMs / tier.stepMs), newest - tier.slots + 1),
    last: Math.min(Math.ceil(untilMs / tier.stepMs) - 1, newest),
  };
}

/** The finest tier that reaches back to a time, or else the coarsest. */
export function tierFor(sinceMs: number, nowMs: number): Tier {
  return TIERS.find(({ stepMs, slots }) => nowMs - sinceMs <= stepMs * (slots - 1)) ?? TIERS[2];
}
