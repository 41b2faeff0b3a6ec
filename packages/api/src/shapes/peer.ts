/** Peers, their disks and the other parts of their hosts in answers. */
import { DISK_CLASSES, DISK_STATES, type DiskState } from '@holdfast/protocol';
import { z } from 'zod';
import { COUNT, PEER_NUMBER } from './fields.ts';
import type { Received } from './received.ts';

const NODE_FIELDS = {
  number: PEER_NUMBER,
  name: z.string(),
  grpcAddress: z.string(),
  wireAddress: z.string(),
  adminAddress: z.string(),
  discoveryAddress: z.string(),
  zone: z.string().describe('failure domain'),
  weight: z.number().describe('relative share of data'),
  state: z.enum(['up', 'down', 'draining', 'out']),
  isDrained: z.literal(true).optional().describe('an administrator wants it to stay empty'),
  isWitness: z.literal(true).optional().describe('it votes and keeps metadata, but no chunks'),
  incarnation: z.string(),
};

/** A peer as the map has it. */
export const NODE = z.object(NODE_FIELDS).meta({ id: 'Node' });

/** One disk of a peer. */
export const DISK = z
  .object({
    path: z
      .string()
      .describe('where it is mounted; the first disk of a peer is its data directory'),
    class: z.enum(DISK_CLASSES),
    state: z.enum(Object.keys(DISK_STATES) as DiskState[]).describe(
      Object.entries(DISK_STATES)
        .map(([state, meaning]) => `${state}: ${meaning}`)
        .join('; '),
    ),
    problem: z.string().optional().describe('why it is out, or why its data does not move'),
    totalBytes: COUNT.describe('that chunks may take'),
    freeBytes: z.number().min(0).describe('now, or when deleted chunks are compacted'),
    usedBytes: COUNT.describe('by chunks that are in use'),
    savedBytes: COUNT.describe('by compression'),
    archivedBytes: COUNT.describe('that the bucket stands in for'),
    codedBytes: COUNT.optional().describe('saved by erasure coding'),
  })
  .meta({ id: 'Disk' });

/**
 * starting: it has not worked yet since `holdfast run` began. up: it works, or is in the middle of a quick restart.
 * restarting: it works at times, but keeps ending. down: it does not work.
 */
const PART_STATES = ['starting', 'up', 'restarting', 'down'] as const;

/** One part of a host, as `holdfast run` reports it to the host's peer. Parts that it was told to leave out are not reported. */
export interface HostPart {
  /** As in the log: 'mount' or 'volume-driver'; 'supervisor' when `holdfast run` itself is gone. */
  readonly name: string;
  readonly state: (typeof PART_STATES)[number];
  /** While it is restarting or down: what is wrong, and its last error. One line. */
  readonly error?: string;
  /** Only of a mount that `holdfast mount` has made by itself, which is reported while it is down. */
  readonly path?: string;
}

/** A list of {@link HostPart}. */
export const PARTS = z
  .array(
    z
      .object({
        name: z.string().describe('such as mount or volume-driver'),
        state: z.enum(PART_STATES).describe('restarting: it works at times, but keeps ending'),
        error: z.string().optional().describe('what is wrong, and its last error'),
        path: z.string().optional().describe("of a mount that 'holdfast mount' has made by itself"),
      })
      .meta({ id: 'Part' }),
  )
  .readonly()
  .optional()
  .describe("what 'holdfast run' runs beside the peer to serve volumes");

/** What is still to be erasure-coded, or to get its copies again. */
export const CONVERSION = z
  .object({
    toPartsBytes: COUNT,
    toCopiesBytes: COUNT,
    degradedBytes: COUNT.describe('among the latter: with more parts than hosts are left for them'),
    warmBytes: COUNT.optional().describe('to be erasure-coded when they are cold'),
  })
  .describe('bytes of one copy that are still to be converted; absent if there are none')
  .meta({ id: 'Conversion' });

/** A peer with what is known of it now. */
export const NODE_STATUS = z
  .object({
    ...NODE_FIELDS,
    state: z
      .enum([...NODE_FIELDS.state.options, 'unreachable'])
      .describe('unreachable: it does not answer, and no quorum can mark it as down'),
    isSlow: z
      .literal(true)
      .optional()
      .describe('it does not answer in time, but its process is there'),
    parts: PARTS,
    epoch: COUNT.optional().describe('of the cluster map that the peer has'),
    silentMs: COUNT.optional().describe(
      'since its last heartbeat to the leader of the system shard',
    ),
    space: z
      .object({ totalBytes: COUNT, freeBytes: z.number().min(0), usedBytes: COUNT })
      .optional()
      .describe('of its chunk store'),
    repair: z
      .object({
        behindPartitions: COUNT,
        missingChunks: COUNT,
        isFull: z.literal(true).optional().describe('it has no space for them'),
      })
      .optional()
      .describe('what it lacks'),
    metadata: z
      .object({
        fetching: z
          .array(COUNT)
          .readonly()
          .describe('shards whose metadata it fetches from others'),
      })
      .optional(),
    left: z
      .object({ partitions: COUNT, shards: COUNT })
      .optional()
      .describe('of one that is emptied: what others are still to get'),
    conversion: CONVERSION.optional(),
    erasureCodes: z
      .array(z.object({ data: COUNT, parity: COUNT }))
      .readonly()
      .optional()
      .describe('of the parts that it has'),
    disks: z.array(DISK).readonly().optional(),
    diskFailure: z.string().optional().describe('why its chunk store takes nothing any more'),
    encryption: z.enum(['fscrypt', 'luks']).optional().describe('what encrypts all its data'),
  })
  .describe('what nobody could tell is absent')
  .meta({ id: 'NodeStatus' });

/** See {@link NODE_STATUS}. */
export type ShownPeer = Received<z.output<typeof NODE_STATUS>>;
