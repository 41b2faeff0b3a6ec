/** For tests that stand in for a device. */
import { libc, orErrno, orThrow } from '../libc.ts';

const cSocketPair = libc.func('int socketpair(int domain, int type, int protocol, void *pair)');
const AF_UNIX = 1;
const SOCK_SEQPACKET = 5;
const SOCK_NONBLOCK = 0o4000;

/** The descriptors of two connected sockets that keep messages apart and never wait. */
export function messageSocketPair(): readonly [number, number] {
  const pair = Buffer.alloc(8);
  orThrow(orErrno(cSocketPair(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK, 0, pair)));
  return [pair.readInt32LE(0), pair.readInt32LE(4)];
}
