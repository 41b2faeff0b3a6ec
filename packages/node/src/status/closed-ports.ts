/** Finds peers whose port for chunks and metadata is closed. Signs of life and Raft use another port, and notice nothing. */
import type { PeerRecord } from '@holdfast/protocol';
import { knock } from '@holdfast/wire';
import type { StatusReason } from './volume-reasons.ts';

/** A kernel answers within so many ticks, also if one packet is lost. They are counted, since this process may stand still. */
const ANSWER_TICKS = 15;
const TICK_MS = 100;

/** A peer that runs, and why this host gets no connection to it. */
export interface ClosedPort {
  readonly peer: PeerRecord;
  readonly why: string;
}

/** Tries the address that mounts use, of all these peers at once. Takes 1.5 s at most. */
export async function findClosedPorts(peers: readonly PeerRecord[]): Promise<ClosedPort[]> {
  const found = peers.map(async (peer) => {
    const why = await knockBriefly(peer.wireAddress);
    return why === undefined ? [] : [{ peer, why }];
  });
  return (await Promise.all(found)).flat();
}

/** Like {@link knock}, within 1.5 s. */
export function knockBriefly(address: string): Promise<string | undefined> {
  const over = new AbortController();
  let ticks = 0;
  const timer = setInterval(() => {
    if (++ticks >= ANSWER_TICKS) over.abort();
  }, TICK_MS);
  return knock(address, over.signal).finally(() => clearInterval(timer));
}

/** What the status says of it. */
export function closedPortReason({ peer, why }: ClosedPort): StatusReason {
  return {
    code: 'port.closed',
    message: `peer ${peer.number} '${peer.name}' runs, but this host cannot reach its chunks and metadata at ${peer.wireAddress} (${why})`,
    fix: 'open that port between all hosts; if the address is a name, check DNS; if the peer is starting or stopping, ask again',
  };
}
