/** What a restricted client can do with a program of its own. */
import { randomBytes } from 'node:crypto';
import {
  type ChunkId,
  type InodeNumber,
  type KnownRecords,
  LIMITS,
  type ShardId,
  type ViewAnswers,
  type VolumeNumber,
} from '@holdfast/protocol';
import { REGISTRY_LIMITS } from '@holdfast/registry';
import { RPC } from '@holdfast/rpc';
import { createRequest } from '@holdfast/rpc/certificates';
import { scheduledName } from '@holdfast/schedule';
import { identityIn } from '@holdfast/wire';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { TestCluster } from '../../testing/peers.ts';
import { naming, outcomeOf, TestCaller, tokenFor } from './test-caller.ts';

const GRANTS = ['shop-*:write', 'assets:read', 'tmp-*:manage'];
const SHARD = 1 as ShardId;

let cluster: TestCluster;
let owner: TestCaller;
let shop: TestCaller;
let secret: { ino: InodeNumber; chunk: ChunkId };
let asset: typeof secret;
const callers: TestCaller[] = [];
const number = { bank: 0, assets: 0, 'shop-db': 0 };

const core = () => cluster.peer('n1').core;

async function create(name: string, from?: string): Promise<VolumeNumber> {
  return (await core().volumes.create(name, {}, { shard: SHARD, from })).number;
}

async function join(name: string, token: string): Promise<TestCaller> {
  const caller = await TestCaller.join(cluster, name, token);
  callers.push(caller);
  return caller;
}

async function ticketOf(caller: TestCaller, volume: number, ino: number): Promise<string> {
  const view = { view: 'extents', ino, offset: 0, length: 1 };
  return (await caller.view<ViewAnswers['extents']>(volume, view)).tickets?.[0]?.[1] ?? '';
}

beforeAll(async () => {
  cluster = await TestCluster.begin();
  for (const name of ['bank', 'assets', 'shop-db'] as const) number[name] = await create(name);
  owner = await join('owner', (await tokenFor(cluster)).text);
  secret = await owner.write(number.bank, 'accounts', 'secret');
  asset = await owner.write(number.assets, 'logo', 'picture');
  for (const volume of ['bank', 'assets', 'shop-db']) await core().snapshots.create(volume, 's');
  shop = await join('shop', (await tokenFor(cluster, GRANTS)).text);
});

afterAll(async () => {
  await Promise.all(callers.map((caller) => caller.close()));
  await cluster?.close();
});

describe('chunks', () => {
  test('are read with the ticket that comes with their extents, and with no other', async () => {
    const ticket = await ticketOf(shop, number.assets, asset.ino);
    expect(await shop.read(asset.chunk, ticket)).toBe('p');
    expect(await outcomeOf(shop.read(asset.chunk))).toBe('FORBIDDEN');
    expect(await outcomeOf(shop.read(secret.chunk, ticket))).toBe('FORBIDDEN');
  });

  test("are not read with another client's ticket", async () => {
    const teller = await join('teller', (await tokenFor(cluster, ['bank:read'])).text);
    const ticket = await ticketOf(teller, number.bank, secret.ino);
    expect(await teller.read(secret.chunk, ticket)).toBe('s');
    expect(await outcomeOf(shop.read(secret.chunk, ticket))).toBe('FORBIDDEN');
    expect(await outcomeOf(teller.write(number.bank, 'f', 'x'))).toBe('FORBIDDEN');
  });

  test('of its own need no ticket', async () => {
    const { chunk } = await shop.write(number['shop-db'], 'own', 'mine');
    expect(await shop.read(chunk)).toBe('m');
  });

  test('of others cannot be written, even if they may be read', async () => {
    for (const { chunk } of [secret, asset]) {
      const write = shop.call('chunk.write', { chunk, epoch: 1 }, Buffer.from('x'));
      expect(await outcomeOf(write)).toBe('FORBIDDEN');
    }
  });

  test('of its own cannot be passed on to other peers, which would take them from a peer', async () => {
    const { chunk } = await shop.write(number['shop-db'], 'passed', 'mine');
    const write = shop.call('chunk.write', { chunk, epoch: 1, forward: [2] }, Buffer.from('mine'));
    expect(await outcomeOf(write)).toBe('FORBIDDEN');
    expect(await outcomeOf(shop.call('chunk.forwarded', { chunk, to: 2 }))).toBe('FORBIDDEN');
  });

  test('of others cannot be named in its file: not at once, and not in a batch', async () => {
    const volume = number['shop-db'];
    const operation = naming(await shop.create(volume, 'thief'), secret.chunk, 6);
    const batch = { steps: [{ timeNs: 1n, operation }], nextInode: 9 };
    expect(await outcomeOf(shop.run(volume, operation))).toBe('FORBIDDEN');
    expect(await outcomeOf(shop.run(volume, { op: 'batch', ...batch }))).toBe('FORBIDDEN');
  });
});

describe('the records under a write delegation', () => {
  const key = (volume: number, ...rest: number[]) => Uint8Array.of(0, 0, volume, ...rest);

  test('tell nothing of other volumes, nor of what the origin of a clone has got since', async () => {
    const clone = await create('shop-clone', 'bank@s');
    const later = await owner.write(number.bank, 'later', 'newer secret');
    await shop.run(clone, { op: 'acquire-delegation', mode: 'read' });
    await shop.run(clone, { op: 'acquire-delegation', mode: 'write' });
    const records = (from: Uint8Array, count = 100) =>
      shop.view<KnownRecords>(clone, { view: 'records', from, count });
    const firstName = await records(key(clone, 0x11), 1);
    expect(Buffer.from(firstName.to).toString()).not.toContain('later');
    expect((await records(key(clone, 0x10))).records).not.toEqual([]);
    const [history, snapshots, inlineFiles, answers, freed] = [0x30, 0x41, 0x12, 0x04, 0x16];
    const foreign = [
      key(number.bank, history),
      key(number.bank, snapshots),
      key(0, inlineFiles),
      key(0, inlineFiles, 0, 0, number.bank),
      key(0, answers, ...Buffer.from(owner.session, 'hex'), 0, 0, 0, 0, 0, 0, 1),
      key(0, freed, 0, 0, 0, 0, 0, 0, 1),
    ];
    for (const from of foreign) expect(await outcomeOf(records(from))).toBe('FORBIDDEN');
    expect((await records(key(number.bank, 0x20))).records).toEqual([]);
    expect(await shop.read(secret.chunk, await ticketOf(shop, clone, secret.ino))).toBe('s');
    expect(await outcomeOf(shop.read(later.chunk))).toBe('FORBIDDEN');
  });
});

describe('each right', () => {
  const wire = (method: string, header: object) => outcomeOf(shop.call(method, header));
  const api = (route: string, parts: object) => outcomeOf(shop.api.call(route, parts));
  const lock = (type: string) => ({
    op: 'set-lock',
    ino: asset.ino,
    lock: { family: 'posix', type, start: 0, end: 1, owner: '1', pid: 1 },
  });

  test('read changes nothing, and takes no lock or delegation for writing', async () => {
    const run = (operation: object) => outcomeOf(shop.run(number.assets, operation));
    expect(await run({ op: 'unlink', parent: 1, name: 'logo' })).toBe('EROFS');
    expect(await run({ op: 'acquire-delegation', mode: 'write' })).toBe('EROFS');
    expect(await run(lock('write'))).toBe('EROFS');
    expect(await run(lock('read'))).toBe('ok');
    expect(await wire('registry.snapshots', { volume: 'assets' })).toBe('ok');
    expect(await wire('registry.snapshot-create', { volume: 'assets', timeNs: 1n })).toBe(
      'FORBIDDEN',
    );
  });

  test('a group needs the right to each of its volumes', async () => {
    const group = (...names: string[]) =>
      wire('registry.snapshot-group', { volumes: names.map((volume) => ({ volume })) });
    expect(await group('shop-db', 'assets')).toBe('FORBIDDEN');
    expect(await group('shop-db')).toBe('ok');
  });

  test('write creates volumes and snapshots, but removes and rolls back nothing', async () => {
    expect(await wire('registry.volume-create', { name: 'shop-new', policy: {} })).toBe('ok');
    const snapshot = { volume: 'shop-new', name: 's', timeNs: 1n, force: true };
    expect(await wire('registry.snapshot-create', snapshot)).toBe('ok');
    expect(await wire('registry.snapshot-rollback', snapshot)).toBe('FORBIDDEN');
    expect(await wire('registry.snapshot-remove', snapshot)).toBe('FORBIDDEN');
    expect(await wire('registry.volume-remove', { name: 'shop-new', force: true })).toBe(
      'FORBIDDEN',
    );
    const removal = shop.run(number['shop-db'], { op: 'remove-snapshot', name: 's' });
    expect(await outcomeOf(removal)).toBe('FORBIDDEN');
    const path = { name: 'shop-new', snapshot: 's' };
    const one = '/v1/volumes/{name}/snapshots/{snapshot}';
    expect(await api(`post ${one}/rollback`, { path, body: {} })).toBe('FORBIDDEN');
    expect(await api(`delete ${one}`, { path })).toBe('FORBIDDEN');
    expect(await api('delete /v1/volumes/{name}', { path })).toBe('FORBIDDEN');
  });

  test("write makes no snapshot that passes for a schedule's, for which the real ones would be removed", async () => {
    const volume = 'shop-db';
    const name = scheduledName(Date.now() + 86_400_000);
    const outcomes = [
      await outcomeOf(shop.run(number[volume], { op: 'create-snapshot', name })),
      await wire('registry.snapshot-create', { volume, name, timeNs: 1n }),
      await api('post /v1/volumes/{name}/snapshots', { path: { name: volume }, body: { name } }),
    ];
    expect(outcomes).toEqual(['FORBIDDEN', 'EINVAL', 'EINVAL']);
  });

  test('manage removes a volume, and brings it back under a name that it may manage', async () => {
    const [own, foreign] = [await create('tmp-1'), await create('ledger')];
    await core().volumes.remove('ledger', true);
    expect(await api('delete /v1/volumes/{name}', { path: { name: 'tmp-1' } })).toBe('ok');
    const restore = (volume: number, name: string) =>
      api('post /v1/trash/{number}/restore', { path: { number: volume }, body: { name } });
    expect(await restore(foreign, 'tmp-2')).toBe('NOT_FOUND');
    expect(await restore(own, 'assets-2')).toBe('FORBIDDEN');
    expect(await restore(own, 'tmp-2')).toBe('ok');
  });

  test("manage removes a volume without touching or naming another's clone of it", async () => {
    const { ino, chunk } = await owner.write(await create('tmp-origin'), 'file', 'shared');
    await core().snapshots.create('tmp-origin', 's');
    const hidden = await create('hidden', 'tmp-origin@s');
    const removal = { name: 'tmp-origin', force: true, forGood: true };
    expect(await shop.call('registry.volume-remove', removal)).toEqual({ snapshots: 1 });
    const view = { view: 'extents', ino, offset: 0, length: 1 };
    expect(await owner.view(hidden, view)).toMatchObject({ extents: [{ source: { chunk } }] });
  });

  test('a clone or a restore needs the right to read its source', async () => {
    const begun = (how: object) =>
      wire('registry.volume-create', { name: 'shop-copy', policy: {}, ...how });
    const source = { repository: 'r', volume: 'bank', backup: 'latest' };
    expect(await begun({ from: 'bank@s' })).toBe('FORBIDDEN');
    expect(await begun({ restore: { source, withPolicy: false } })).toBe('FORBIDDEN');
    const body = { name: 'shop-copy', from: 'bank@s' };
    expect(await api('post /v1/volumes', { body })).toBe('FORBIDDEN');
    expect(await begun({ from: 'assets@s' })).toBe('ok');
    const note = { volume: number['shop-db'], by: 'thief', backupId: 'ab'.repeat(32) };
    expect(await wire('registry.restore-note', note)).toBe('FORBIDDEN');
  });

  test('the name of its own volume does not lend a right to the number of another', async () => {
    const meant = { volume: 'tmp-x', number: number.bank, name: 's' };
    expect(await wire('registry.snapshot-remove', meant)).toBe('NOT_FOUND');
    const parts = { path: { name: 'tmp-x', snapshot: 's' }, query: { number: number.bank } };
    expect(await api('delete /v1/volumes/{name}/snapshots/{snapshot}', parts)).toBe('NOT_FOUND');
    expect(await core().snapshots.list('bank')).toHaveLength(1);
  });
});

describe('a client', () => {
  test("cannot act in another host's session, restricted or not", async () => {
    for (const [caller, { session }] of [
      [shop, owner],
      [owner, shop],
    ] as const) {
      const calls = [
        caller.run(0, { op: 'open-session', host: 'h' }, session),
        caller.run(0, { op: 'close-session' }, session),
        caller.view(number.assets, { view: 'space' }, session),
        caller.call('meta.keepalive', { shard: 1, session, hasSuccessor: false }),
        caller.call('meta.answer', { shard: 1, session, question: crypto.randomUUID() }),
      ];
      expect(new Set(await Promise.all(calls.map(outcomeOf)))).toEqual(
        new Set(['SESSION_EXPIRED']),
      );
    }
    await owner.view(number.bank, { view: 'space' });
  });

  test("cannot open a session under another host's name", async () => {
    const single = await core().volumes.create('shop-one', { access: 'single' }, { shard: SHARD });
    const session = 'a'.repeat(16);
    await shop.run(0, { op: 'open-session', host: 'owner' }, session);
    await shop.run(single.number, { op: 'use-alone' }, session);
    const attach = core().volumes.attach('shop-one', 'owner');
    await expect(attach).rejects.toThrow(/in use on shop/);
    await shop.run(0, { op: 'close-session' }, session);
  });

  test('neither hears of deleted files in other volumes, nor keeps their space', async () => {
    const volume = await create('vault');
    const { ino } = await owner.write(volume, 'file', 'bytes');
    await owner.run(volume, { op: 'unlink', parent: 1, name: 'file' });
    await owner.run(volume, { op: 'release-orphans', inos: [ino] });
    await expect
      .poll(() => outcomeOf(owner.view(volume, { view: 'attributes', ino })))
      .toBe('ESTALE');
    expect(shop.notices.filter((one) => 'volume' in one && one.volume === volume)).toEqual([]);
  });

  test('keeps its rights when it renews its certificate', async () => {
    const { request } = await createRequest();
    const { cert } = await shop.rpc.call(RPC.renew, { request });
    expect(identityIn(cert)).toMatchObject({ serial: shop.serial, rights: { grants: GRANTS } });
  });

  test('cannot take the name of one that runs, or that has other rights', async () => {
    const token = (await tokenFor(cluster, ['a:read'])).text;
    const joinAs = (name: string, text: string, role: 'client' | 'node' = 'client') =>
      cluster.join(name, { role, token: text, directory: cluster.data(crypto.randomUUID()) });
    await expect(joinAs('owner', cluster.made.tokens.client)).rejects.toThrow(/is running/);
    await joinAs('stopped', token);
    await joinAs('stopped', token);
    const other = (await tokenFor(cluster, ['a:read'])).text;
    for (const text of [other, cluster.made.tokens.client])
      await expect(joinAs('stopped', text)).rejects.toThrow(/client rm stopped/);
    await expect(joinAs('stopped', cluster.made.tokens.node, 'node')).rejects.toThrow(/client rm/);
    await core().registry.changeMap({ op: 'remove-client', name: 'stopped' });
    await joinAs('stopped', other);
  });
});

describe('the hosts of one token', () => {
  test('get at most half of the free sessions, also if they ask for all at once', async () => {
    const { text } = await tokenFor(cluster, ['assets:read']);
    const hosts = [await join('greedy1', text), await join('greedy2', text)];
    const open = (caller: TestCaller) =>
      outcomeOf(caller.run(0, { op: 'open-session', host: '' }, randomBytes(8).toString('hex')));
    using _limit = vi.spyOn(LIMITS, 'sessionsMax', 'get').mockReturnValue(40 as never);
    const outcomes = await Promise.all(
      hosts.flatMap((host) => Array.from({ length: 20 }, () => open(host))),
    );
    expect(new Set(outcomes)).toEqual(new Set(['ok', 'OVERLOADED']));
    expect(outcomes.filter((outcome) => outcome === 'ok').length).toBeLessThan(20);
    expect(await Promise.all([open(shop), open(owner)])).toEqual(['ok', 'ok']);
  });

  test('have a limited number of volumes, by whichever port they ask', async () => {
    const { text } = await tokenFor(cluster, ['ci-*:manage']);
    const [one, other] = [await join('ci1', text), await join('ci2', text)];
    const byWire = (caller: TestCaller, name: string) =>
      outcomeOf(caller.call('registry.volume-create', { name, policy: {}, since: 2 ** 40 }));
    const byApi = (caller: TestCaller, name: string) =>
      outcomeOf(caller.api.call('post /v1/volumes', { body: { name } }));
    using _limit = vi.spyOn(REGISTRY_LIMITS, 'tokenVolumesMax', 'get').mockReturnValue(2 as never);
    expect([await byWire(one, 'ci-1'), await byApi(other, 'ci-2')]).toEqual(['ok', 'ok']);
    expect([await byWire(other, 'ci-3'), await byApi(one, 'ci-3')]).toEqual([
      'CONFLICT',
      'CONFLICT',
    ]);
    expect([await byWire(one, 'ci-2'), await byWire(shop, 'shop-new')]).toEqual(['ok', 'ok']);
    await core().volumes.remove({ name: 'ci-1' }, true, { forGood: true });
    await expect.poll(() => byApi(one, 'ci-3')).toBe('ok');
  });
});

describe('revoking', () => {
  async function expectCutOff(caller: TestCaller): Promise<void> {
    await expect.poll(() => caller.wire.state).not.toBe('open');
    expect(await outcomeOf(caller.call('registry.revision', {}))).not.toBe('ok');
    expect(await outcomeOf(caller.rpc.call(RPC.map, { sinceEpoch: 0 }))).toBe('FORBIDDEN');
    expect(await outcomeOf(caller.api.call('get /v1/caller', {}))).toBe('FORBIDDEN');
  }

  test('a restricted token cuts off all its hosts on every port, and no others', async () => {
    const { text, id } = await tokenFor(cluster, ['assets:read']);
    const hosts = [await join('web1', text), await join('web2', text)];
    await core().registry.changeMap({ op: 'revoke-token', id });
    for (const host of hosts) await expectCutOff(host);
    const { clients } = await core().registry.view({ view: 'clients' });
    expect(clients.filter(({ token }) => token === id)).toEqual([]);
    await shop.view(number.assets, { view: 'space' });
  });

  test('an unrestricted token leaves its hosts, until they are removed', async () => {
    const { text, id } = await tokenFor(cluster);
    const host = await join('web3', text);
    await core().registry.changeMap({ op: 'revoke-token', id });
    await host.view(number.bank, { view: 'space' });
    await core().registry.changeMap({ op: 'remove-client', name: 'web3' });
    await expectCutOff(host);
  });
});
