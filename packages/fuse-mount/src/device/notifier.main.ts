/** A thread that sends many notifications to the kernel, one after the other. See NotifierThreads. */
import { writeSync } from 'node:fs';
import { parentPort, workerData } from 'node:worker_threads';

const descriptor = workerData as number;

parentPort?.on('message', ({ bytes, taken }: { bytes: Uint8Array; taken: Int32Array }) => {
  const view = new DataView(bytes.buffer, bytes.byteOffset);
  let next = Atomics.add(taken, 0, 1);
  for (let at = 0, index = 0, length = 0; at < bytes.length; at += length, index += 1) {
    length = view.getUint32(at, true); // each begins with its length
    if (index < next) continue;
    try {
      writeSync(descriptor, bytes, at, length);
    } catch {
      // An entry that the kernel does not know needs no notification, and a connection that has ended has no caches.
    }
    next = Atomics.add(taken, 0, 1);
  }
  parentPort?.postMessage('sent');
});
