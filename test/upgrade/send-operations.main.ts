/**
 * Sends operations to a volume's shard as a client of another tree, unchecked, and prints 'ok' or the refusal of each.
 * usage: send-operations.main.ts TREE DATA_DIRECTORY VOLUME JSON…
 */
import { randomBytes } from 'node:crypto';
import type * as Client from '@holdfast/client';
import type { CommandResult } from '@holdfast/protocol';

const [tree, dataDirectory = '', name = '', ...texts] = process.argv.slice(2);
const { ClusterClient } = (await import(`${tree}/packages/client/src/index.ts`)) as typeof Client;
const client = await ClusterClient.connect({ dataDirectory });
const volume = await client.volumes.get(name);
if (volume === undefined) throw new Error(`there is no volume ${name}`);
const { shard, number } = volume;
const session = randomBytes(8).toString('hex');
let sequence = 0;

async function send(operation: unknown): Promise<string> {
  const numbers = { session, sequence: ++sequence, answeredBelow: 1 };
  const command = { v: 1, ...numbers, timeNs: 1n, volume: number, operation };
  return client.cluster.callLeader<CommandResult>(shard, 'meta.execute', { shard, command }).then(
    ({ header }) => (header.ok ? 'ok' : `${header.code}: ${header.message}`),
    (error: NodeJS.ErrnoException) => `${error.code}: ${error.message}`,
  );
}

await send({ op: 'open-session', host: 'test' });
for (const text of texts) console.log(await send(JSON.parse(text)));
await send({ op: 'close-session' });
await client.close();
