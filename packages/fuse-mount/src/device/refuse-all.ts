/** Ends every request of a mount that will have no daemon any more. */
import { constants } from 'node:os';
import { decodeRequest } from '../kernel/decode.ts';
import type { RequestHeader } from '../kernel/requests.ts';
import { Channel } from './channel.ts';

/**
 * Answers ENOTCONN from now on, as the kernel does when the device is closed. But a notification keeps the device open, and
 * may be waiting for one of these requests. `unanswered` are those that were read before. `onEnd` is called at the unmount.
 */
export function refuseAll(
  descriptor: number,
  unanswered: Iterable<Pick<RequestHeader, 'requestId' | 'isResent'>>,
  onEnd: () => void,
): void {
  const { ENOTCONN } = constants.errno;
  const channel = new Channel(descriptor);
  for (const request of unanswered) channel.replyError(request, ENOTCONN);
  channel.start({
    onRequest: (bytes) => {
      // The kernel ignores a reply to a request that expects none.
      const header = decodeRequest(bytes)?.header;
      if (header !== undefined) channel.replyError(header, ENOTCONN);
    },
    onEnd,
  });
}
