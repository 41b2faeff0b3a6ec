/** Delays and repeats commands, as a network does. */
import {
  type ChunkId,
  type CommandResult,
  gcWatermarkOf,
  type Operation,
} from '@holdfast/protocol';
import type { RealShard } from './real-shard.ts';
import type { Interpreter } from './steps.ts';
import type { TestSession } from './test-session.ts';

/** What is between a program that writes chunks and the shard that is told of them. */
export interface Courier {
  /** The chunks of a command are stored, before it comes. */
  readonly put: (chunks: readonly ChunkId[]) => Promise<void>;
  /** Whether who is told that its chunks are fenced writes their bytes into new ones. */
  readonly goesOn: () => boolean;
}

/** A command as it came at last, and what became of it. */
export interface Sent {
  readonly operation: Operation;
  readonly result: CommandResult;
}

/** Sends a command behind its chunks, anew as often as these are fenced; undefined: it was given up. */
export async function sendWithChunks(
  {
    real,
    interpreter,
    courier,
  }: {
    readonly real: RealShard;
    readonly interpreter: Interpreter;
    readonly courier: Courier | undefined;
  },
  session: TestSession,
  operation: Operation,
): Promise<Sent | undefined> {
  for (let now = operation; ;) {
    await courier?.put(chunksOf(now));
    const result = await real.execute(session, now);
    const fenced = result.ok ? 0 : gcWatermarkOf(result.detail);
    if (fenced === 0) return { operation: now, result };
    if (courier?.goesOn() !== true) return undefined;
    const known = real.knownChunks();
    now = interpreter.writtenAnew(now, fenced, (chunk) => known.has(chunk));
  }
}

function chunksOf(operation: Operation): ChunkId[] {
  if (!('extents' in operation)) return [];
  return operation.extents.flatMap(({ source }) => (source.kind === 'chunk' ? [source.chunk] : []));
}
