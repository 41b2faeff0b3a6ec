/** A thread that sends many notifications to the kernel, one after the other. See NotifierThreads. */
import { writeSync } from 'node:fs';
import { parentPort, workerData } from 'node:worker_threads';

const descriptor = workerData as number;

parentPort?.on('message', (messages: Uint8Array) => {
  const view = new DataView(messages.buffer, messages.byteOffset);
  for (let at = 0; at < messages.length; ) {
    const length = view.getUint32(at, true); // each begins with its length
    try {
      writeSync(descriptor, messages, at, length);
    } catch {
      // What the kernel does not know needs no notice, and a connection that ended has no caches.
    }
    at += length;
  }
  parentPort?.postMessage('sent');
});
