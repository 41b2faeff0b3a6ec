/** Serves gRPC services on a unix socket. */
import { chmodSync } from 'node:fs';
import {
  type handleUnaryCall,
  Server,
  ServerCredentials,
  type ServiceDefinition,
  status,
} from '@grpc/grpc-js';
import { HoldfastError } from '@holdfast/protocol';
import type { Log } from '@holdfast/runtime';
import { claimSocket } from '@holdfast/runtime/claim-socket';
import { statusOf } from './status-codes.ts';

/** Milliseconds for calls under way when the server is closed. Whoever is cut off calls again. */
const CLOSE_MS = 5_000;

/** The functions that answer the calls of a service, by the calls' names. */
export type CallAnswers = Readonly<Record<string, (request: never) => object | Promise<object>>>;

/**
 * Listens until the returned function is called. Only root can connect: whoever can may delete volumes. A call goes on when
 * its caller gives up, so that the repeated one finds it done. Throws PORT_IN_USE and BAD_CONFIG.
 */
export async function serve(
  socketPath: string,
  services: readonly (readonly [ServiceDefinition, CallAnswers])[],
  log: Log,
): Promise<() => Promise<void>> {
  await claimSocket(socketPath);
  const server = new Server();
  for (const [definition, answers] of services) {
    const handlers = Object.entries(answers).map(([name, answer]) => [
      name,
      handlerOf(name, answer, log),
    ]);
    server.addService(definition, Object.fromEntries(handlers));
  }
  await new Promise<void>((resolve, reject) => {
    server.bindAsync(`unix:${socketPath}`, ServerCredentials.createInsecure(), (cause) => {
      if (cause === null) return resolve();
      const message = `cannot listen on ${socketPath}: ${cause.message}`;
      reject(new HoldfastError('BAD_CONFIG', message, { cause }));
    });
  });
  chmodSync(socketPath, 0o600);
  return async () => {
    const late = setTimeout(() => server.forceShutdown(), CLOSE_MS);
    await new Promise((resolve) => server.tryShutdown(resolve));
    clearTimeout(late);
  };
}

function handlerOf(
  call: string,
  answer: CallAnswers[string],
  log: Log,
): handleUnaryCall<never, object> {
  const answering = async (request: never): Promise<object> => answer(request);
  return ({ request }, reply) => {
    answering(request).then(
      (response) => reply(null, response),
      (error: unknown) => {
        const failure = statusOf(error);
        const level = failure.code === status.INTERNAL ? 'error' : 'warn';
        log[level]({ event: 'csi.call-failed', call, code: status[failure.code], error });
        reply(failure);
      },
    );
  };
}
