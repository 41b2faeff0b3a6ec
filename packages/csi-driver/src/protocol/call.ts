/** Makes calls of the protocol. */
import { Client, credentials } from '@grpc/grpc-js';
import { SERVICES } from './services.ts';

/** One call, such as 'CreateVolume', on a connection of its own. Rejects with a ServiceError of grpc-js. */
export function callDriver<Response>(
  socketPath: string,
  name: string,
  request: object = {},
  signal?: AbortSignal,
): Promise<Response> {
  const method = Object.values(SERVICES).find((service) => name in service)?.[name];
  if (method === undefined) throw new TypeError(`the protocol has no call ${name}`);
  const { path, requestSerialize, responseDeserialize } = method;
  // In the shared pool, a connection that failed is not tried again for a while.
  const options = { 'grpc.use_local_subchannel_pool': 1 };
  const client = new Client(`unix:${socketPath}`, credentials.createInsecure(), options);
  return new Promise<Response>((resolve, reject) => {
    const call = client.makeUnaryRequest(
      path,
      requestSerialize,
      responseDeserialize,
      request,
      (error, response) => (error === null ? resolve(response as Response) : reject(error)),
    );
    signal?.addEventListener('abort', () => call.cancel(), { once: true });
  }).finally(() => client.close());
}
