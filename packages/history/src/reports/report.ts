/** What a part of a host reports. It does not name the host: the receiver takes that from the certificate. */
import { checkVolumeName, type ImageTrouble, STALL_CAUSES } from '@holdfast/protocol';
import { z } from 'zod';
import { printableText, REPORTED_EVENT } from '../events/event.ts';
import { BUCKETS, HISTORY_LIMITS } from '../limits.ts';

/** The method of the framed protocol that takes a {@link HostReport}. */
export const REPORT_METHOD = 'history.report';

const AMOUNT = z.number().min(0).max(Number.MAX_SAFE_INTEGER);
const VOLUME_NAME = z.string().refine((name) => checkVolumeName(name) === undefined);
const HISTOGRAM = z.array(AMOUNT).length(BUCKETS);

const TRAFFIC = z.object({
  readBytes: AMOUNT,
  writtenBytes: AMOUNT,
  /** Requests of the kernel that were answered. */
  operations: AMOUNT,
  /** The sum of the times that they took. */
  waitedSeconds: AMOUNT,
});

const MEASURED_LOAD = TRAFFIC.extend({
  /** The time in which all this was counted. It ends when the report is sent. */
  ms: z.number().min(1).max(HISTORY_LIMITS.measuredMsMax),
  /** The share of that time in which the host's processors were busy. */
  cpuShare: z.number().min(0).max(1),
  /** Requests that failed with an outage, such as EIO. */
  failures: AMOUNT,
  /** Counts by BUCKET_SECONDS: of requests, and of flushes of the write-ahead log. */
  requests: HISTOGRAM,
  flushes: HISTOGRAM,
  /** Of a peer's chunk store. */
  disk: z.object({ totalBytes: AMOUNT, freeBytes: AMOUNT, usedBytes: AMOUNT }).optional(),
  volumes: z.array(TRAFFIC.extend({ name: VOLUME_NAME })).max(HISTORY_LIMITS.reportedVolumesMax),
});

const CONTAINER_USE = z.object({
  volume: VOLUME_NAME,
  name: printableText(256),
  /** The Swarm service whose task it is. */
  service: printableText(256).optional(),
});

const HIDDEN_VOLUME = z.object({
  volume: VOLUME_NAME,
  /** One that runs with the local volume. */
  container: printableText(256).optional(),
});

const IMAGE_TROUBLE = z.discriminatedUnion('kind', [
  z.object({
    volume: VOLUME_NAME,
    kind: z.literal('stalled'),
    cause: z.enum(STALL_CAUSES),
    seconds: z.int().min(0),
  }),
  z.object({ volume: VOLUME_NAME, kind: z.enum(['read-only', 'not-grown', 'full']) }),
]);

const IMAGE_SPACE = z.object({ volume: VOLUME_NAME, totalBytes: AMOUNT, freeBytes: AMOUNT });

const REFUSED_SERVER = z.object({
  volume: VOLUME_NAME,
  database: printableText(64),
  /** The last time, by the host's clock. */
  at: z.iso.datetime(),
});

const FAILING_WORKER = z.object({
  name: printableText(64),
  failures: z.int().min(1),
  failure: printableText(HISTORY_LIMITS.textMax),
});

/** One report. */
export const HOST_REPORT = z.object({
  /** Which part of the host reports, such as 'peer'. It stays the same when that part restarts. */
  source: z.string().max(256),
  load: MEASURED_LOAD.optional(),
  /** All containers that use volumes now, once for each volume. */
  containers: z.array(CONTAINER_USE).max(HISTORY_LIMITS.reportedContainersMax).optional(),
  /** Volumes whose name a local volume of the host's Docker Engine has. Since feature level 3. */
  hidden: z.array(HIDDEN_VOLUME).max(HISTORY_LIMITS.reportedHiddenMax).optional(),
  /** What is wrong with block volumes that are attached through a mount. Since feature level 3. */
  images: z.array(IMAGE_TROUBLE).max(HISTORY_LIMITS.reportedImagesMax).optional(),
  /** Background workers of a driver that keep failing. Since feature level 3. */
  workers: z.array(FAILING_WORKER).max(HISTORY_LIMITS.reportedWorkersMax).optional(),
  /** How full the block volumes are that are attached through a mount. Since feature level 4. */
  spaces: z.array(IMAGE_SPACE).max(HISTORY_LIMITS.reportedVolumesMax).optional(),
  /** Volumes where a driver has refused a second database server, while the first one runs. Since feature level 4. */
  refused: z.array(REFUSED_SERVER).max(HISTORY_LIMITS.reportedVolumesMax).optional(),
  events: z.array(REPORTED_EVENT).max(HISTORY_LIMITS.reportedEventsMax).optional(),
});

/** See {@link HOST_REPORT}. */
export type HostReport = z.infer<typeof HOST_REPORT>;
/** What was counted since the last report. */
export type MeasuredLoad = z.infer<typeof MEASURED_LOAD>;
/** What programs did in some time. */
export type Traffic = z.infer<typeof TRAFFIC>;
/** A volume in whose place containers get a local one. */
export type HiddenVolume = z.infer<typeof HIDDEN_VOLUME>;
/** The same, with the host that has reported it. */
export type HiddenOnHost = HiddenVolume & { readonly host: string };
/** What is wrong with a block volume, with the host that has reported it. */
export type TroubleOnHost = ImageTrouble & { readonly host: string };
/** A background worker that keeps failing, with the host that has reported it. */
export type WorkerOnHost = z.infer<typeof FAILING_WORKER> & { readonly host: string };
/** How full a block volume is, with the host that has reported it. */
export type SpaceOnHost = z.infer<typeof IMAGE_SPACE> & { readonly host: string };
/** A database server that was refused, with its host, and the Swarm service if only one uses the volume there. */
export type RefusedOnHost = z.infer<typeof REFUSED_SERVER> & {
  readonly host: string;
  readonly service?: string;
};
/** A container that uses a volume. */
export type ContainerUse = z.infer<typeof CONTAINER_USE>;
