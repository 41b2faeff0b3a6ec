/** Calls every method of every port of a peer, as its own tables list them, with a certificate for another volume. */

import { inspect } from 'node:util';
import { ALL_CALLS } from '@holdfast/api/table';
import { codeOf, HoldfastError, type ShardId, type VolumeNumber } from '@holdfast/protocol';
import { RPC } from '@holdfast/rpc';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { controlSamples, type Sample, wireSamples } from '../../testing/hostile/samples.ts';
import { TestCluster } from '../../testing/peers.ts';
import { outcomeOf, TestCaller, tokenFor } from './test-caller.ts';
import { wireRules } from './wire-rules.ts';

/** The volume that the samples aim at. */
const VICTIM = { name: 'hostile', number: 1 as VolumeNumber };
/** How a call is refused for lack of a right. A volume that the caller may not see is not there. */
const REFUSALS = ['FORBIDDEN', 'ENOENT', 'NOT_FOUND'];

/** All that is answered. Each of these concerns no volume, or has an answer from which other volumes are taken out. */
const ANSWERED = {
  wire: [
    'chunk.space',
    'chunk.used',
    'history.report',
    'intents.open',
    'meta.answer',
    'meta.keepalive',
    'registry.hooks-poll',
    'registry.images-poll',
    'registry.map',
    'registry.repositories',
    'registry.revision',
    'registry.trash',
    'registry.volume',
    'registry.volumes',
  ],
  api: [
    'get /v1/caller',
    'get /v1/events',
    'get /v1/history',
    'get /v1/load',
    'get /v1/map',
    'get /v1/nodes',
    'get /v1/nodes/{number}',
    'get /v1/status',
    'get /v1/trash',
    'get /v1/turn',
    'get /v1/volumes',
  ],
};

let cluster: TestCluster;
let owner: TestCaller;
let stranger: TestCaller;
let before: string;

beforeAll(async () => {
  cluster = await TestCluster.begin();
  const { volumes, snapshots } = cluster.peer('n1').core;
  const policy = { snapshotSchedule: '0 0 1 1 *' };
  for (const name of [VICTIM.name, 'v', 'other', 'mine', 'hostile-removed'])
    await volumes.create(name, policy, { shard: 1 as ShardId });
  await volumes.remove('hostile-removed', true);
  owner = await TestCaller.join(cluster, 'owner', (await tokenFor(cluster)).text);
  await owner.write(VICTIM.number, 'name', 'secret');
  // As the owner, so that events and the load name the volume.
  await owner.call('registry.snapshot-create', { volume: VICTIM.name, name: 's', timeNs: 1n });
  await reportLoad();
  await snapshots.create(VICTIM.name, 'hostile');
  // The samples call their host 'h'. Under another name it would be refused for that alone.
  stranger = await TestCaller.join(cluster, 'h', (await tokenFor(cluster, ['mine:manage'])).text);
  before = await victim();
});

afterAll(async () => {
  await Promise.all([owner, stranger].map((caller) => caller?.close()));
  await cluster?.close();
});

/** A report counts as present load only for some seconds. */
async function reportLoad(): Promise<void> {
  const report = wireSamples(VICTIM.number).find(({ method }) => method === 'history.report');
  await owner.call('history.report', report?.header ?? {});
}

/** All that the registry and the shard know of the other volumes. */
async function victim(): Promise<string> {
  const { registry, snapshots } = cluster.peer('n1').core;
  const all = [
    (await registry.view({ view: 'volumes' })).volumes,
    await snapshots.list(VICTIM.name),
    await owner.view(VICTIM.number, { view: 'read-directory', ino: 1, after: 0, count: 10 }),
  ];
  return inspect(all, { depth: null });
}

/** Returns the methods that were answered. Fails for an answer that names another volume, and for any other error than a refusal. */
async function tryAll(
  samples: readonly Sample[],
  call: (sample: Sample) => Promise<unknown>,
): Promise<string[]> {
  const answered = new Set<string>();
  const faults: string[] = [];
  for (const sample of samples) {
    try {
      const answer = inspect(await call(sample), { depth: null });
      answered.add(sample.method);
      if (/hostile|secret/.test(answer)) faults.push(`${sample.method} has answered ${answer}`);
    } catch (error) {
      if (!REFUSALS.includes(codeOf(error) ?? '')) faults.push(inspect({ sample, error }));
    }
  }
  expect(faults).toEqual([]);
  expect(await victim()).toBe(before);
  return [...answered].sort();
}

/** The samples, and a bare call of each method that has none. */
function completed(samples: readonly Sample[], methods: Iterable<string>): Sample[] {
  const missing = [...methods].filter((method) => !samples.some((one) => one.method === method));
  return [...samples, ...missing.map((method) => ({ method, header: {} }))];
}

describe('the framed protocol', () => {
  test('has a rule for each method that a client may call, and for no other', () => {
    const { core } = cluster.peer('n1');
    const open = [...core.wire.methods].filter((one) => core.wire.rolesOf(one).includes('client'));
    expect([...wireRules(core).keys()].sort()).toEqual(open.sort());
  });

  test('refuses every method for another volume', async () => {
    const { session } = stranger;
    const own = wireSamples(VICTIM.number).flatMap((sample) => {
      const { command, ...header } = sample.header as { command?: { operation?: { op: string } } };
      if (command?.operation?.op.endsWith('-session') === true) return [];
      const mine = {
        ...header,
        ...('session' in header && { session }),
        ...('host' in header && { host: 'h' }),
        ...(command && { command: { ...command, session } }),
      };
      return { ...sample, header: mine };
    });
    // A new method without a sample fails here as a bad request.
    const all = completed(own, cluster.peer('n1').core.wire.methods);
    const answered = await tryAll(all, ({ method, header, body }) =>
      stranger.call(method, header, body),
    );
    expect(answered).toEqual(ANSWERED.wire);
  });
});

describe('gRPC', () => {
  test('refuses every method but those for joining, renewing and the map', async () => {
    // The library's own table, which has Raft's streams too.
    const { handlers } = cluster.peer('n1').core.rpc.server as unknown as {
      handlers: ReadonlyMap<string, unknown>;
    };
    const all = completed(controlSamples(VICTIM.number), handlers.keys()).filter(
      ({ method }) => method !== RPC.join && method !== RPC.renew,
    );
    const answered = await tryAll(all, ({ method, header }) =>
      stranger.rpc.call(method, header, { deadlineMs: 60_000 }).catch((error: HoldfastError) => {
        // A stream's refusal is only a status of gRPC.
        const isRefused = (error.cause as { details?: string })?.details === 'FORBIDDEN';
        throw isRefused ? new HoldfastError('FORBIDDEN') : error;
      }),
    );
    expect(answered).toEqual([RPC.map]);
  });
});

describe('the admin API', () => {
  test('refuses each route that has no rule, whatever the request', async () => {
    const closed = ALL_CALLS.flatMap(({ http, right }) => (http && !right ? [http.route] : []));
    for (const route of [...closed, 'GET /healthz', 'GET /readyz', 'GET /metrics'])
      expect([route, await outcomeOf(stranger.api.call(route, {}))]).toEqual([route, 'FORBIDDEN']);
  });

  test('refuses every route for another volume', async () => {
    const all = (await stranger.api.samples()).map(({ method, header }) => {
      const isCreation = method === 'post /v1/volumes';
      const body = isCreation ? { body: { name: VICTIM.name } } : {};
      return { method, header: { ...header, query: {}, ...body } };
    });
    const answered = await tryAll(all, ({ method, header }) => stranger.api.call(method, header));
    expect(answered).toEqual(ANSWERED.api);
    for (const route of ['get /v1/events', 'get /v1/history']) {
      const asked = stranger.api.call(route, { query: { volume: VICTIM.name } });
      expect(await outcomeOf(asked)).toBe('FORBIDDEN');
    }
  });

  test('names the volume to its owner where it is hidden from others', async () => {
    await reportLoad();
    for (const route of ['status', 'volumes', 'trash', 'load', 'events'])
      await expect
        .poll(async () => JSON.stringify(await owner.api.call(`get /v1/${route}`, {})), {
          timeout: 30_000,
        })
        .toContain(VICTIM.name);
    for (const route of ['status', 'load', 'events'])
      expect(JSON.stringify(await stranger.api.call(`get /v1/${route}`, {}))).not.toContain(
        VICTIM.name,
      );
  });
});
