/** Asks all peers what they have. It needs no quorum. */
import { codeOf, HoldfastError, type PeerNumber, type PeerRecord } from '@holdfast/protocol';
import { type Peers, RPC, type RpcAnswer } from '@holdfast/rpc';
import { mapInParallel, pause } from '@holdfast/runtime';
import type { AddressBook } from '@holdfast/shard/system/address-book';
import { probePort } from '@holdfast/wire';
import { findingsOf, isUnfinished, type RecoveryFindings } from './plan.ts';
import type { Survivor } from './survivor.ts';

/** What {@link surveyCluster} works with. */
export interface SurveyParts {
  readonly self: PeerNumber;
  readonly peers: Pick<Peers, 'at'>;
  readonly book: Pick<AddressBook, 'of'>;
  readonly survivor: Pick<Survivor, 'survey'>;
  readonly stopping: AbortSignal;
}

/** A peer, and where to look for it if the address book does not know. */
export type PeerAddress = Pick<PeerRecord, 'number' | 'grpcAddress'>;

/** Milliseconds for a peer to answer, and between two rounds of questions. */
const ANSWER_MS_MAX = 3_000;
const ROUND_MS = 500;
/**
 * Milliseconds for which a silent peer is asked again. The survivors of an unfinished recovery get
 * longer, because they restart.
 */
const PATIENCE_MS = { usual: 4_000, unfinished: 60_000 } as const;
/** Peers that are asked at a time. */
const ASKED_MAX = 64;

/**
 * Asks until all members answer, or patience ends. Throws CONFLICT while a silent one takes
 * connections, and the refusal of a peer that answers with one.
 */
export async function surveyCluster(parts: SurveyParts): Promise<RecoveryFindings> {
  const beganMs = performance.now();
  for (;;) {
    const found = await askAll(parts);
    if (found.silent.length === 0) return found;
    const patienceMs = isUnfinished(found) ? PATIENCE_MS.unfinished : PATIENCE_MS.usual;
    if (performance.now() - beganMs > patienceMs) {
      await mapInParallel(found.silent, ASKED_MAX, (peer) => refuseListening(parts, peer));
      return found;
    }
    await pause(ROUND_MS, parts.stopping);
  }
}

/** Asks once. A peer's map may name peers that this one has not heard of. */
export async function askAll(parts: SurveyParts): Promise<RecoveryFindings> {
  const answers = [await parts.survivor.survey()];
  const asked = new Set([parts.self]);
  for (;;) {
    if (parts.stopping.aborted) throw new HoldfastError('SHUTTING_DOWN');
    const found = findingsOf(answers);
    const next = found.silent.filter(({ number }) => !asked.has(number));
    if (next.length === 0) return found;
    for (const { number } of next) asked.add(number);
    const more = await mapInParallel(next, ASKED_MAX, (peer) =>
      callPeer(parts, peer, RPC.survey, {}).catch((error) => unlessSilent(peer, error)),
    );
    answers.push(...more.filter((answer) => answer !== undefined));
  }
}

/** Calls a peer on a new connection: a kept one that has failed would wait before it tries again. */
export async function callPeer<Path extends string>(
  parts: Pick<SurveyParts, 'peers' | 'book'>,
  peer: PeerAddress,
  path: Path,
  request: unknown,
): Promise<RpcAnswer<Path>> {
  const client = parts.peers.at(addressOf(parts, peer), peer.number);
  try {
    return await client.call(path, request, { deadlineMs: ANSWER_MS_MAX });
  } finally {
    client.close();
  }
}

function addressOf({ book }: Pick<SurveyParts, 'book'>, peer: PeerAddress): string {
  return book.of(peer.number, 'grpcAddress') ?? peer.grpcAddress;
}

function unlessSilent({ name }: PeerRecord, error: unknown): undefined {
  if (codeOf(error) === 'UNREACHABLE' || codeOf(error) === 'DEADLINE') return undefined;
  if (!(error instanceof HoldfastError)) throw error;
  const message = `${name} is not lost, but cannot take part: ${error.message}`;
  throw new HoldfastError('CONFLICT', message, { cause: error });
}

/** A peer that is busy, stopped by a signal or has a wrong clock is not lost. */
async function refuseListening(parts: SurveyParts, peer: PeerRecord): Promise<void> {
  const address = addressOf(parts, peer);
  if ((await probePort(address, AbortSignal.timeout(ANSWER_MS_MAX))) !== undefined) return;
  throw new HoldfastError(
    'CONFLICT',
    `${peer.name} may not be lost: something takes connections at ${address}, but does not answer as that peer; see the log there, and stop Holdfast on that host if you give it up`,
  );
}
