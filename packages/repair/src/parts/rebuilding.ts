/** Gets this peer's part of an erasure-coded chunk from the parts of others. */
import { type ChunkShare, gatherParts, splitChunk } from '@holdfast/chunks';
import {
  assignParts,
  type ChunkId,
  type ChunkPart,
  codeText,
  type PeerNumber,
  rulingCode,
} from '@holdfast/protocol';
import { REPAIR_LIMITS } from '../limits.ts';
import type { PeerCall } from '../peers.ts';

/** A whole chunk, and how to reach its holders. */
export interface CodedChunk {
  readonly chunk: ChunkId;
  readonly length: number;
  readonly call: PeerCall;
  readonly signal: AbortSignal;
}

function shareOf({ chunk, length, call, signal }: CodedChunk) {
  return async (peer: PeerNumber, range = { chunk, offset: 0, length }): Promise<ChunkShare> => {
    const options = { signal, deadlineMs: REPAIR_LIMITS.chunkMsMax };
    const { header, body } = await call<Pick<ChunkShare, 'part'>>(
      peer,
      'chunk.part',
      range,
      options,
    );
    return { part: header.part, bytes: body };
  };
}

/** The verified chunk, from the first hosts that have a copy or enough parts. Undefined if they do not. */
export async function wholeChunk(
  coded: CodedChunk,
  hosts: readonly PeerNumber[],
  atOnce: number,
): Promise<Uint8Array | undefined> {
  const range = { chunk: coded.chunk, offset: 0, length: coded.length };
  const found = await gatherParts(range, { hosts, ask: shareOf(coded), atOnce });
  return found instanceof Uint8Array ? found : undefined;
}

/** The part that a peer is to have, by what the others say that they have. Undefined if its place in the row gets none. Pure. */
export function partFor(
  self: PeerNumber,
  row: readonly PeerNumber[],
  told: ReadonlyMap<PeerNumber, ChunkPart>,
): ChunkPart | undefined {
  const parts = [...told.values()];
  const code = rulingCode(parts.map((part) => ({ part })));
  const sample = code && parts.find((part) => codeText(part) === codeText(code));
  const held = row.map((peer) => ({ part: told.get(peer) }));
  const index = sample && assignParts(sample, held)[row.indexOf(self)];
  return sample && index !== undefined ? { ...sample, index } : undefined;
}

/** The bytes of a part: copied where a host has that very one, as after a move, and else rebuilt. Undefined if too few answer. */
export async function bytesOfPart(
  coded: CodedChunk,
  wanted: ChunkPart,
  told: ReadonlyMap<PeerNumber, ChunkPart>,
): Promise<Uint8Array | undefined> {
  const isWanted = (part: ChunkPart | undefined): boolean =>
    part?.index === wanted.index && codeText(part) === codeText(wanted);
  const hosts = [...told].sort(([, a], [, b]) => a.index - b.index).map(([peer]) => peer);
  for (const peer of hosts.filter((one) => isWanted(told.get(one)))) {
    const share = await shareOf(coded)(peer).catch(() => undefined);
    if (isWanted(share?.part)) return share?.bytes;
  }
  const whole = await wholeChunk(coded, hosts, wanted.data);
  return whole && splitChunk(whole, wanted)[wanted.index];
}
