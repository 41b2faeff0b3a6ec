/** Finds out whether the way to a TLS port drops large packets in silence, as a tunnel with a wrong MTU does. */
import { connect } from 'node:net';
import { hostAndPortOf, lookUpPeer } from './host-names.ts';

/** Head of a TLS handshake record of 16 KiB (RFC 8446, 5.1). A server waits for all of it, and so has nothing to refuse. */
const RECORD_HEAD = Buffer.from([22, 3, 1, 0x40, 0]);
/** More than a jumbo frame holds, and less than TCP sends without waiting for an answer (RFC 6928). */
const LARGE = Buffer.concat([RECORD_HEAD], 9_216);

/**
 * Whether the server got a few bytes twice before `signal`, but never the many that were sent before them. So false for a busy
 * process and for a closed port. The few follow when `late` resolves. Only the way to the server is tried. Never throws.
 */
export async function dropsLargePackets(
  address: string,
  { late, signal }: { readonly late: Promise<unknown>; readonly signal: AbortSignal },
): Promise<boolean> {
  const large = send(address, LARGE, signal);
  if ((await Promise.race([large, late.then(() => 'late')])) !== 'late') return false;
  const tries = [large];
  // A process that wakes up may end one small connection before the large one, but not two in turn.
  for (let count = 0; count < 2; count++) {
    // A full queue drops large packets first, and TCP then waits ever longer. A new connection has a new chance.
    tries.push(send(address, LARGE, signal));
    if ((await send(address, RECORD_HEAD, signal)) !== 'arrived') return false;
  }
  return (await Promise.race(tries)) === 'waiting';
}

/** The end of the stream cannot overtake its bytes. So they have all arrived when the server hangs up in turn. */
function send(
  address: string,
  bytes: Buffer,
  signal: AbortSignal,
): Promise<'arrived' | 'waiting' | 'failed'> {
  return new Promise<'arrived' | 'waiting' | 'failed'>((resolve) => {
    let isConnected = false;
    const socket = connect({ ...hostAndPortOf(address), lookup: lookUpPeer, signal }, () => {
      isConnected = true;
      socket.end(bytes);
    });
    socket.on('error', () => resolve(isConnected && signal.aborted ? 'waiting' : 'failed'));
    socket.on('end', () => resolve('arrived')).resume();
  }).catch(() => 'failed');
}
