/** Reads a range of an erasure-coded chunk from whichever hosts answer. */
import { codeOf, HoldfastError, LIMITS } from '@holdfast/protocol';
import type { Range } from '../copy-on-this-host.ts';
import { type ChunkShare, ShareCollector } from './coding.ts';

/** How {@link gatherParts} asks. */
export interface Gathering<Host> {
  /** The best first. */
  readonly hosts: readonly Host[];
  /** As `chunk.part`. */
  readonly ask: (host: Host, range: Range) => Promise<ChunkShare>;
  /** Hosts that are asked at first: the data parts that the chunk probably has. */
  readonly atOnce: number;
  /** Milliseconds after which one more is asked. Absent: only when one fails. */
  readonly hedgeMs?: number;
  /** Told of each host that had not answered when it was done without it. */
  readonly onOvertaken?: (host: Host) => void;
}

/** The verified bytes; or else why not: the error of each host that has failed, and at least one. */
export async function gatherParts<Host>(
  range: Range,
  gathering: Gathering<Host>,
): Promise<Uint8Array | readonly unknown[]> {
  const whole = await gatherAtOnce(range, gathering);
  if (whole instanceof Uint8Array || !whole.some((error) => codeOf(error) === 'CORRUPT'))
    return whole;
  // One bad block spoils a host's whole answer, and parts seldom rot in the same stripe.
  const [size, end] = [LIMITS.checksumBlockBytes, range.offset + range.length];
  const blocks: Uint8Array[] = [];
  for (let offset = range.offset; offset < end;) {
    const length = Math.min(size - (offset % size), end - offset);
    if (length === range.length) return whole;
    const block = await gatherAtOnce({ ...range, offset, length }, gathering);
    if (!(block instanceof Uint8Array)) return block;
    blocks.push(block);
    offset += length;
  }
  return Buffer.concat(blocks);
}

function gatherAtOnce<Host>(
  range: Range,
  { hosts, ask, atOnce, hedgeMs, onOvertaken }: Gathering<Host>,
): Promise<Uint8Array | readonly unknown[]> {
  const { promise, resolve } = Promise.withResolvers<Uint8Array | readonly unknown[]>();
  const collector = new ShareCollector(range);
  const [waiting, awaited] = [[...hosts], new Set<Host>()];
  const failures: unknown[] = [];
  let [wanted, isOver] = [atOnce, false];
  const askOne = async (): Promise<void> => {
    const host = waiting.shift() as Host;
    awaited.add(host);
    try {
      const share = await ask(host, range);
      awaited.delete(host);
      const bytes = isOver ? undefined : collector.add(share);
      if (bytes !== undefined) return finish(bytes);
      wanted = collector.lacking;
    } catch (error) {
      awaited.delete(host);
      failures.push(error);
    }
    askEnough();
  };
  const askEnough = (): void => {
    while (!isOver && waiting.length > 0 && awaited.size < wanted) void askOne();
    if (isOver || awaited.size > 0) return;
    const tooFew = `too few parts of chunk ${range.chunk} are left`;
    finish([...failures, new HoldfastError('CHUNK_MISSING', tooFew)]);
  };
  let hasHedged = false;
  const hedge = (): void => {
    hasHedged = true;
    if (waiting.length > 0) void askOne();
  };
  const timer = hedgeMs === undefined ? undefined : setInterval(hedge, hedgeMs);
  const finish = (outcome: Uint8Array | readonly unknown[]): void => {
    isOver = true;
    clearInterval(timer);
    if (hasHedged) for (const host of awaited) onOvertaken?.(host);
    resolve(outcome);
  };
  askEnough();
  return promise;
}
