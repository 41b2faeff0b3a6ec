/** The thread of the intent logs. It imports little, since its memory counts and each `fsync` runs through it. */
import { type MessagePort, parentPort, workerData } from 'node:worker_threads';
import { toWireError } from '@holdfast/protocol/errors';
import { IntentDirectory } from './disk.ts';
import { IntentReceiver } from './receiver.ts';
import { IntentStore } from './store.ts';
import type { ThreadCall, ThreadCalls, ThreadMessage, ThreadOptions } from './thread.ts';

/** Milliseconds without a frame or a call after which the work has ended. */
const REST_MS = 30_000;

const port = parentPort as MessagePort;
const tell = (message: ThreadMessage): void => port.postMessage(message);
const { directory, reserveBytes } = workerData as ThreadOptions;
const store = new IntentStore({
  disk: new IntentDirectory(directory),
  reserveBytes,
  onFailure: (error) => tell({ failure: toWireError(error) }),
});
const rest = setTimeout(() => store.shrink(), REST_MS).unref();
const receiver = new IntentReceiver(store, (isSlow) => {
  rest.refresh();
  if (isSlow) tell('slow');
});

const CALLS: ThreadCalls = {
  sessions: () => store.sessions,
  begin: (id, owner) => store.begin(id, owner),
  attach: (id, socket) => receiver.attach(id, socket),
  detach: (name) => receiver.detach(name),
  take: (id, from) => store.take(id, from),
  ended: (shard, session) => store.ended(shard, session),
};

port.on('message', ({ call, name, values }: ThreadCall) => {
  rest.refresh();
  try {
    tell({ call, result: Reflect.apply(CALLS[name], undefined, values) });
  } catch (error) {
    tell({ call, error: toWireError(error) });
  }
});
