/** What a peer stores of generations, in generations.json. Feature level 3. */

import { join } from 'node:path';
import { DATA_NAMES } from '@holdfast/data-directory/names';
import { parseSealedJson, readIfPresent, sealedJson, writeDurably } from '@holdfast/durable';
import { newerFormat, type PeerNumber, type ShardId } from '@holdfast/protocol';
import { z } from 'zod';
import { GENERATIONS } from './generation.ts';

const NOTE_VERSION = 1;
const PEER = z.int().min(1) as unknown as z.ZodType<PeerNumber>;
const COUNT = z.int().min(0);

const FORGOTTEN = z.strictObject({
  shard: COUNT as unknown as z.ZodType<ShardId>,
  term: COUNT,
  end: z.strictObject({ index: COUNT, term: COUNT }),
});

/** What a peer may have promised in a shard before it went back: see GroupOptions.forgotten. */
export type ForgottenShard = z.infer<typeof FORGOTTEN>;

const NOTE = z.strictObject({
  generations: GENERATIONS,
  /** From when the peer learns that it went back, until its old metadata is out of the way. */
  wentBack: z
    .strictObject({
      toldBy: PEER,
      /** host:port of that peer's gRPC. The old map may not have it. */
      address: z.string(),
      /** The highest era that anybody has remembered of this peer. */
      era: COUNT,
      /** `forgotten` is complete, so the next start sets the old metadata aside. */
      isPlanned: z.boolean(),
    })
    .optional(),
  forgotten: z.array(FORGOTTEN).readonly(),
  /** Why this peer has stopped at a fork, for commands that find no peer. */
  refusal: z.string().optional(),
  /** This peer went back to when it was the only one, and has taken writes. Its map names nobody who could tell it again. */
  isAstray: z.literal(true).optional(),
  /** Peers without which the cluster has gone on: they have what `wentBack` lost, or are that one, gone astray. */
  forks: z.array(z.strictObject({ left: PEER, wentBack: PEER })).readonly(),
});

/** See the fields of its schema. */
export type GenerationNote = z.infer<typeof NOTE>;

/**
 * A damaged note counts as none. That is safe: the others then remember more of this peer than it does, so it catches up.
 * Throws NEWER_FORMAT.
 */
export async function readGenerationNote(dataDirectory: string): Promise<GenerationNote> {
  const path = join(dataDirectory, DATA_NAMES.generations);
  const text = await readIfPresent(path);
  try {
    const { version, ...note } = parseSealedJson(text ?? '') as { version?: unknown };
    if (typeof version !== 'number' || version <= NOTE_VERSION) return NOTE.parse(note);
  } catch {
    return { generations: {}, forgotten: [], forks: [] };
  }
  throw newerFormat(path);
}

/** Durable when it resolves. */
export function writeGenerationNote(dataDirectory: string, note: GenerationNote): Promise<void> {
  const text = sealedJson({ version: NOTE_VERSION, ...note });
  return writeDurably(join(dataDirectory, DATA_NAMES.generations), text);
}
