/** One replacement of the authority, held at its second step. Each test goes on from the one before. */
import { mkdirSync, readdirSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { AuthorityReport } from '@holdfast/api/calls/authority';
import { type RenewAnswer, RPC, splitAddress } from '@holdfast/rpc';
import { certificateDigest, type KeyPair, renewalRequest } from '@holdfast/rpc/certificates';
import { unsealKey } from '@holdfast/rpc/sealed-key';
import { identityIn, pemBlocks, type TlsMaterial } from '@holdfast/wire';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { tokenFor } from './doors/rights/test-caller.ts';
import { markDirectory } from './membership/claim-directory.ts';
import { type Identity, readIdentity, writeIdentity } from './membership/identity.ts';
import { renewClient } from './membership/renewal.ts';
import { DoorChecks, lookalike, openDoors } from './testing/door-checks.ts';
import { HostileApiCaller } from './testing/hostile/api-caller.ts';
import { eventually, TestCluster } from './testing/peers.ts';

const ALL_DOORS = ['grpc', 'wire', 'admin'];

let cluster: TestCluster;
let port: number;
let old: KeyPair;
let shop: DoorChecks;
let keptOpen: DoorChecks;

const core = () => cluster.peer('n1').core;
const identityOf = async (name: string) => (await readIdentity(cluster.data(name))) as Identity;
const api = async (call: string, body?: object) =>
  (await new HostileApiCaller(core().ports.admin, core().identity.tls).call(call, {
    body,
  })) as AuthorityReport;
const untilStep = (step: string) =>
  eventually(`the step '${step}'`, () => core().map.current?.authority?.step === step);
/** So that a refusal is the peer's, and not the caller's. */
const trusting = (tls: TlsMaterial): TlsMaterial => ({ ...tls, ca: core().identity.tls.ca });

beforeAll(async () => {
  cluster = await TestCluster.begin();
  port = splitAddress(cluster.made.grpcAddress).port;
  old = core().identity.authority;
  await cluster.join('shop', {
    role: 'client',
    token: (await tokenFor(cluster, ['shop:write'])).text,
  });
  await cluster.join('gone');
  await cluster.join('away', { role: 'client', token: cluster.made.tokens.client });
  shop = new DoorChecks(port, (await identityOf('shop')).tls);
  await shop.open();
});
afterAll(async () => {
  await Promise.all([shop?.close(), keptOpen?.close()]);
  await cluster?.close();
});

describe('while the authority is replaced', () => {
  it("a peer's certificate counts only with the key on record, and an admin's not at all", async () => {
    const asPeer = await lookalike(old, core().identity.tls);
    const asAdmin = await lookalike(old, core().identity.tls, { role: 'admin' });
    const early = new DoorChecks(port, asPeer);
    expect(await early.open()).toEqual(ALL_DOORS);
    await api('post /v1/authority', { replaces: 1, waitMs: 3_600_000 });
    await untilStep('clients');
    await eventually('the early connection has ended', () => early.wire.state === 'idle');
    expect(await early.open().finally(() => early.close())).toEqual([]);
    expect(await openDoors(port, trusting(asPeer))).toEqual([]);
    expect(await openDoors(port, trusting(asAdmin))).toEqual([]);
    expect(await openDoors(port, core().identity.tls)).toEqual(ALL_DOORS);
  });

  it('asking for it again begins no other, and the status shows it', async () => {
    expect(await api('post /v1/authority', { replaces: 1 })).toMatchObject({
      number: 2,
      hosts: [
        { name: 'n1', state: 'changing' },
        { name: 'gone', state: 'left-out', isAwaited: false },
        { name: 'away', state: 'left-out', isAwaited: false },
        { name: 'shop', state: 'changing', isAwaited: true },
      ],
    });
    expect(JSON.stringify(await api('get /v1/status'))).toContain('authority.replacing');
  });

  it('nobody joins, and no token is made', async () => {
    await expect(cluster.join('late')).rejects.toMatchObject({ code: 'BAD_TOKEN' });
    await expect(tokenFor(cluster)).rejects.toThrow('is being replaced');
  });

  it('the new key is only in the identity, and the log has it for the key on record alone', async () => {
    const { authorityKeys, tls } = core().identity;
    const [, key = ''] = pemBlocks(authorityKeys);
    const [, line = ''] = key.split('\n').slice(1);
    const files = readdirSync(cluster.data('n1'), { recursive: true, withFileTypes: true });
    const texts = [line, Buffer.from(line, 'base64').toString('latin1')];
    const holders: string[] = [];
    for (const { name, parentPath } of files.filter((file) => file.isFile())) {
      // The running peer may have removed a temporary file meanwhile.
      const text = await readFile(join(parentPath, name), 'latin1').catch((error: unknown) =>
        (error as NodeJS.ErrnoException).code === 'ENOENT' ? '' : Promise.reject(error),
      );
      if (texts.some((one) => text.includes(one))) holders.push(name);
    }
    expect(holders).toEqual(['ca-key.pem', 'ca-key.pem']);
    const sealed = core().map.current?.authority?.peers[0]?.sealedKey ?? '';
    expect(unsealKey(sealed, tls.key)).toBe(key);
    expect(() => unsealKey(sealed, old.key)).toThrow('not encrypted for');
  });

  it('a client gets no new certificate without its key on record, or when it was not named', async () => {
    const renew = async (tls: TlsMaterial, key = tls.key): Promise<RenewAnswer> => {
      const doors = new DoorChecks(port, tls);
      const request = await renewalRequest(key);
      return doors.rpc.call(RPC.renew, { request }).finally(() => doors.close());
    };
    const { tls } = await identityOf('shop');
    const other = await lookalike(old, tls);
    await expect(renew(other)).rejects.toThrow('has no part in the replacement');
    await expect(renew(tls, other.key)).rejects.toThrow('has no part in the replacement');
    await expect(renew((await identityOf('away')).tls)).rejects.toThrow('has no part');
  });

  it('a client with its key follows by a renewal, and keeps its rights and serial number', async () => {
    const before = await identityOf('shop');
    keptOpen = new DoorChecks(port, trusting((await identityOf('away')).tls));
    expect(await keptOpen.open()).toEqual(ALL_DOORS);
    const renew = () => renewClient(cluster.data('shop'), [cluster.made.grpcAddress], Date.now());
    expect(await renew()).toBe(true);
    const { tls } = await identityOf('shop');
    expect(identityIn(tls.cert)).toEqual(identityIn(before.tls.cert));
    await shop.close();
    shop = new DoorChecks(port, tls);
    await shop.wire.call('registry.map', { sinceEpoch: 0 });
    await untilStep('done');
    expect(await renew()).toBe(false);
    expect((await identityOf('shop')).tls).toEqual({ ...tls, ca: core().identity.tls.ca });
  });
});

describe('after the authority was replaced', () => {
  it('connections with an old certificate have ended, and no new one opens a door', async () => {
    await eventually('the old connection has ended', () => keptOpen.wire.state === 'idle');
    expect(await keptOpen.open()).toEqual([]);
    const { tls } = core().identity;
    for (const role of ['node', 'admin', 'client'] as const)
      expect(await openDoors(port, await lookalike(old, tls, { role }))).toEqual([]);
    expect(await shop.open()).toEqual(ALL_DOORS);
  });

  it("an old token admits nobody, even with the new authority's digest", async () => {
    const digest = certificateDigest(core().identity.authority.cert);
    const token = cluster.made.tokens.node.replace(/[0-9a-f]{64}/, digest);
    await expect(cluster.join('late')).rejects.toThrow('from before a replacement');
    await expect(cluster.join('late', { token })).rejects.toThrow('does not know the token');
  });

  it('a client that was away comes back as itself, with a new token that has its rights', async () => {
    const before = await identityOf('away');
    const narrow = (await tokenFor(cluster, ['shop:write'])).text;
    await expect(cluster.join('away', { token: narrow })).rejects.toThrow('has other rights');
    const { text: token } = await tokenFor(cluster);
    expect(await cluster.join('away', { token })).toMatchObject({ role: 'client', isReturn: true });
    const { tls } = await identityOf('away');
    expect(identityIn(tls.cert)).toEqual(identityIn(before.tls.cert));
    expect(await openDoors(port, tls)).toEqual(ALL_DOORS);
    expect(await cluster.join('away', { token, role: 'client' })).toMatchObject({ already: true });
  });

  it('a peer that was away gets no key for a certificate that was forged, or once it is removed', async () => {
    const { token } = (await api('post /v1/tokens', {})) as unknown as { token: string };
    const gone = await identityOf('gone');
    const forged = cluster.data('forged');
    mkdirSync(forged);
    await markDirectory(forged);
    await writeIdentity(forged, { ...gone, tls: await lookalike(old, gone.tls) });
    await expect(cluster.join('forged', { token })).rejects.toThrow('another key on record');
    await core().registry.execute({ op: 'remove-peer', peer: gone.number!, force: true });
    await expect(cluster.join('gone', { token })).rejects.toThrow('was removed');
    expect(await identityOf('gone')).toEqual(gone);
  });

  it('the peer starts again, and can replace it once more', async () => {
    await shop.close();
    await cluster.stop('n1');
    await cluster.start('n1');
    const { authority } = core().identity;
    await api('post /v1/authority', { replaces: 2, waitMs: 1_000 });
    await untilStep('done');
    expect(await api('get /v1/authority')).toMatchObject({ number: 3 });
    expect(pemBlocks(core().identity.authorityKeys).slice(0, 2)).toEqual([old.key, authority.key]);
    expect(await openDoors(port, await lookalike(authority, core().identity.tls))).toEqual([]);
  });
});
