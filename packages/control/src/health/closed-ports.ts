/** Finds peers whose port for chunks and metadata is closed, or gets no large packets. Heartbeats notice neither. */

import type { StatusReason } from '@holdfast/api/status/reason';
import { hostNamed } from '@holdfast/api/status/subject';
import type { PeerNumber, PeerRecord } from '@holdfast/protocol';
import { dropsLargePackets, probePort } from '@holdfast/wire';

/** A kernel answers within so many ticks, also if one packet is lost. They are counted, since this process may stand still. */
const ANSWER_TICKS = 15;
const TICK_MS = 100;
/** Ticks after which large packets are late, and small ones are tried. */
const LATE_TICKS = 5;
/** Ticks for a peer that may be dead. Each status waits so long while one is. */
const LISTENING_TICKS = 5;
const DROPS = 'drops large packets';

/** A peer that runs, and why this host gets no connection to it. */
export interface ClosedPort {
  readonly peer: PeerRecord;
  readonly why: string;
}

/**
 * Tries the address that mounts use, of all these peers at once. Takes 1.5 s at most. The `unheard` ones listen but have not
 * answered: one large packet that was dropped stops a whole connection. They count only if that is the cause.
 */
export async function findClosedPorts(
  peers: readonly PeerRecord[],
  unheard: readonly PeerRecord[] = [],
): Promise<ClosedPort[]> {
  const found = [...peers, ...unheard].map(async (peer) => {
    const why = await tryWirePort(peer.wireAddress);
    const counts = why === DROPS || !unheard.includes(peer);
    return why !== undefined && counts ? [{ peer, why }] : [];
  });
  return (await Promise.all(found)).flat();
}

/** Those of the peers whose first port takes a connection. Takes 0.5 s at most. */
export async function findListening(peers: readonly PeerRecord[]): Promise<Set<PeerNumber>> {
  const found = peers.map(async ({ number, grpcAddress }) => {
    const why = await briefly(({ signal }) => probePort(grpcAddress, signal), LISTENING_TICKS);
    return why === undefined ? [number] : [];
  });
  return new Set((await Promise.all(found)).flat());
}

/** Like {@link probePort}, within 1.5 s. */
export function probeBriefly(address: string): Promise<string | undefined> {
  return briefly(({ signal }) => probePort(address, signal));
}

/** Like {@link probeBriefly}, but large packets must get there too. */
export async function tryWirePort(address: string): Promise<string | undefined> {
  const [why, drops] = await Promise.all([
    probeBriefly(address),
    briefly((times) => dropsLargePackets(address, times)),
  ]);
  return drops ? DROPS : why;
}

function briefly<T>(
  attempt: (times: { late: Promise<void>; signal: AbortSignal }) => Promise<T>,
  ticksMax = ANSWER_TICKS,
): Promise<T> {
  const over = new AbortController();
  const late = Promise.withResolvers<void>();
  let ticks = 0;
  const timer = setInterval(() => {
    if (++ticks >= LATE_TICKS) late.resolve();
    if (ticks >= ticksMax) over.abort();
  }, TICK_MS);
  return attempt({ late: late.promise, signal: over.signal }).finally(() => {
    clearInterval(timer);
    over.abort();
  });
}

/** What the status says of it. */
export function closedPortReason({ peer, why }: ClosedPort): StatusReason {
  if (why === DROPS) {
    return {
      code: 'packets.dropped',
      message: `small packets from this host reach peer ${peer.number} '${peer.name}' at ${peer.wireAddress}, but large ones do not`,
      subject: hostNamed(peer.name),
      fix: 'lower the MTU of the hosts to what the network between them carries, or correct that of the tunnel or switch',
    };
  }
  return {
    code: 'port.closed',
    message: `peer ${peer.number} '${peer.name}' runs, but this host cannot reach its chunks and metadata at ${peer.wireAddress} (${why})`,
    subject: hostNamed(peer.name),
    fix: 'open that port between all hosts; if the address is a name, check DNS; if the peer is starting or stopping, ask again',
  };
}
