/** The intervals and bounds of history. */

const DAY_MS = 86_400_000;

export const HISTORY_LIMITS = {
  /** Milliseconds between two reports of load. */
  reportMs: 5_000,
  /** Milliseconds after which a part that has not reported counts as silent. */
  silentMs: 15_000,
  /** The longest time that one report may cover, in milliseconds. */
  measuredMsMax: 60_000,
  /** Reports that are taken from one host in `reportMs`. */
  reportsMax: 200,
  /** Parts of one host that report. */
  sourcesMax: 16,
  /** Hosts and volumes that have a history. Beyond that, the one that was idle for longest loses it. */
  hostsMax: 512,
  volumesMax: 4_096,
  /** Volumes in one report (the busiest), and containers. */
  reportedVolumesMax: 1_024,
  reportedContainersMax: 2_048,
  /** Volumes in one report that are hidden on its host. */
  reportedHiddenMax: 64,
  /** Block volumes in one report that are in trouble. */
  reportedImagesMax: 64,
  /** Background workers in one report that keep failing. */
  reportedWorkersMax: 16,
  /** Events in one report, in one answer, and in all. */
  reportedEventsMax: 100,
  answeredEventsMax: 1_000,
  eventsMax: 100_000,
  /** Milliseconds for which events are kept. */
  eventMsMax: 30 * DAY_MS,
  /** Characters of an event's sentence. */
  textMax: 500,
} as const;

/**
 * Upper bounds of the buckets of request and flush times, in seconds. One more bucket counts all that took longer. They are
 * part of the format of reports and rings.
 */
export const BUCKET_SECONDS: readonly number[] = [
  0.00005, 0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 1, 5, 30,
];

/** The number of buckets. */
export const BUCKETS = BUCKET_SECONDS.length + 1;
