/** docs/how-to/stolen-host.md with real processes, under writers. */
import { randomBytes } from 'node:crypto';
import { cpSync, readFileSync } from 'node:fs';
import { open, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { isAtStep, type PeerNumber } from '@holdfast/protocol';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { AuthorityReport } from '../../packages/api/src/calls/authority.ts';
import {
  type PeerIdentityFiles,
  readIdentity,
} from '../../packages/node/src/membership/identity.ts';
import { startKadDiscovery } from '../../packages/node/src/membership/kad-discovery.ts';
import { lookalike, openDoors } from '../../packages/node/src/testing/door-checks.ts';
import { portsFrom } from '../../packages/rpc/src/addresses.ts';
import { authoritySecret } from '../../packages/rpc/src/certificates.ts';
import { freePorts } from '../../packages/rpc/src/testing/free-ports.ts';
import { createLog } from '../../packages/runtime/src/create-log.ts';
import { readMap } from '../../packages/shard/src/system/map-cache.ts';
import { Acknowledger } from '../applications/processes.ts';
import { callAdmin } from '../demo/call-api.ts';
import { type LocalCluster, LocalPeer, startLocalCluster, until } from '../demo/local-cluster.ts';
import { holdfast } from './command-line.ts';

const WRITER = fileURLToPath(new URL('./acknowledged-writer.ts', import.meta.url));
const REPLACE = ['cluster', 'replace-authority'];
/** Several chunks, in one window of extents. */
const LARGE = randomBytes(3 * 2 ** 20);

let cluster: LocalCluster;
let first: LocalPeer;
let shop: LocalPeer;
let writers: Acknowledger[] = [];

const identityOf = async (directory: string) =>
  (await readIdentity(directory)) as PeerIdentityFiles;
const caOf = ({ dataDirectory }: LocalPeer) =>
  readFileSync(join(dataDirectory, 'identity', 'ca.pem'), 'utf8');
const newToken = async (...options: string[]) =>
  (await first.holdfast('token', 'create', ...options)).trim();
const reasons = async () => (await first.status()).reasons.map(({ code }) => code);

/** Fails if a writer has ended, as it does at its first error. */
async function writersGoOn(): Promise<void> {
  await Promise.all(writers.map((writer) => writer.atLeast(writer.acknowledged.length + 20)));
}

const startWriter = (path: string): Acknowledger =>
  new Acknowledger(process.execPath, [WRITER, path, '--paced']);

/** Three peers and a restricted client, with a writer on the first peer and one on the client. */
async function startCluster(): Promise<void> {
  cluster = await startLocalCluster({ peers: 3, mounts: false, discovery: true });
  first = cluster.peer(0);
  first.startDashboard('--ui-http');
  shop = new LocalPeer(cluster.root, 9, { port: 0, discovery: false });
  const token = await newToken('--volumes', 'shop:write');
  await shop.holdfast(
    'join',
    token,
    '--role=client',
    `--peer=127.0.0.1:${first.port}`,
    '--name=shop',
  );
  await Promise.all([first.startMount(), shop.startMount(), cluster.untilThreeMembers()]);
  await Promise.all([cluster.volume('v'), cluster.volume('shop')]);
  await writeFile(join(first.mountPath, 'shop', 'large'), LARGE, { flush: true });
  writers = [join(first.mountPath, 'v'), join(shop.mountPath, 'shop')].map((path) =>
    startWriter(join(path, 'written')),
  );
}

async function stopCluster(): Promise<void> {
  await Promise.all(writers.map((writer) => writer.kill()));
  await shop?.stopMount();
  await cluster?.close();
}

async function signIn(link: string): Promise<Response> {
  const [origin, code] = link.split('/#code=');
  const headers = { 'content-type': 'application/json' };
  return fetch(`${origin}/ui/sessions`, {
    method: 'POST',
    headers,
    body: JSON.stringify({ code }),
  });
}

async function statusWith(link: string, key: string): Promise<number> {
  const headers = { authorization: `Bearer ${key}` };
  return (await fetch(new URL('/v1/caller', link), { headers })).status;
}

describe('after a peer was stolen', () => {
  beforeAll(startCluster);
  afterAll(stopCluster);

  it('one command makes its key worthless, while writers go on', async () => {
    const stolen = cluster.peer(2);
    const copy = join(cluster.root, 'copy');
    await writersGoOn();
    await stolen.killNode();
    cpSync(join(stolen.dataDirectory, 'identity'), join(copy, 'identity'), { recursive: true });
    await first.holdfast('node', 'rm', '--force', stolen.name);
    const { authority, tls: own } = await identityOf(copy);
    const asFirst = await lookalike(authority, (await identityOf(first.dataDirectory)).tls);
    expect(await openDoors(first.port, asFirst)).toEqual(['grpc', 'wire', 'admin']);
    const [used, unused] = [await first.dashboardLink(), await first.dashboardLink()];
    const { key } = (await (await signIn(used)).json()) as { key: string };
    expect(await statusWith(used, key)).toBe(200);
    // The client gets the tickets of all chunks with the first.
    await using large = await open(join(shop.mountPath, 'shop', 'large'));
    await large.read(Buffer.alloc(1), 0, 1, 0);

    expect(await first.holdfast(...REPLACE)).toMatch(
      /new key: h1, h2, shop \(client\)\n.*\nnothing was changed/,
    );
    expect(caOf(first)).toBe(authority.cert);
    const { status, stdout, stderr } = await holdfast([
      '--data',
      first.dataDirectory,
      ...REPLACE,
      '--yes',
    ]);
    expect([status, stderr]).toEqual([0, expect.stringContaining('step 1 of 4')]);
    expect(stdout).toMatch(/^the certificate authority is replaced.*\nafter a theft/);

    const ca = caOf(first);
    for (const { port } of [first, cluster.peer(1)])
      for (const tls of [own, asFirst]) expect(await openDoors(port, { ...tls, ca })).toEqual([]);
    expect([await statusWith(used, key), (await signIn(unused)).status]).toEqual([401, 401]);
    expect((await signIn(await first.dashboardLink())).status).toBe(200);
    await writersGoOn();
    expect(LARGE.equals(await large.readFile())).toBe(true);
    await until('the client trusts the new authority alone', () => caOf(shop) === ca);
    expect(await reasons()).not.toContain('authority.replacing');
  });
});

describe('with a new authority', { tags: 'long' }, () => {
  let added: LocalPeer;

  // Each test begins and ends with three peers that run, and with all hosts on one authority.
  beforeAll(async () => {
    await startCluster();
    const stolen = cluster.peer(2);
    await stolen.killNode();
    await first.holdfast('node', 'rm', '--force', stolen.name);
    await first.holdfast(...REPLACE, '--yes');
    const { token } = cluster;
    cluster.token = await newToken();
    added = await cluster.addPeer();
    cluster.token = token;
    await untilAllCurrent();
  });
  afterAll(stopCluster);

  it('a new peer joins with a new token only', async () => {
    await expect(cluster.addPeer()).rejects.toThrow('from before a replacement');
    const { authorityKeys } = await identityOf(added.dataDirectory);
    expect(authorityKeys).toBe((await identityOf(first.dataDirectory)).authorityKeys);
    await writersGoOn();
  });

  const running = () => cluster.peers.filter(({ nodePid }) => nodePid !== undefined);
  const ask = (peer: LocalPeer, method = 'GET', body?: object) =>
    callAdmin<AuthorityReport>(
      { dataDirectory: peer.dataDirectory },
      method,
      '/v1/authority',
      body,
    );

  async function untilAllCurrent(): Promise<void> {
    await until('all hosts have the new authority', async () => {
      const { step, hosts } = await ask(first);
      const isConfirmed = step === 'done' && hosts.every(({ state }) => state === 'current');
      return isConfirmed && [...running(), shop].every((host) => caOf(host) === caOf(first));
    });
    await writersGoOn();
  }

  it('discovery has a new secret', async () => {
    const { clusterId, tls, authority, authorityKeys } = await identityOf(first.dataDirectory);
    const finder = async (key: string, directory: string) => {
      const discovery = await startKadDiscovery({
        clusterId,
        self: 99 as PeerNumber,
        secret: authoritySecret({ key }, 'discovery'),
        tls: () => tls,
        isRevoked: () => false,
        directory: join(cluster.root, directory),
        bind: '127.0.0.1',
        port: await freePorts(),
        address: '127.0.0.1',
        log: createLog('silent'),
      });
      discovery.meet([`/ip4/127.0.0.1/tcp/${portsFrom(first.port).discovery}`]);
      onTestFinished(() => discovery.close());
      return async () => (await discovery.find(2 as PeerNumber))?.grpcAddress;
    };
    // The first of all keys is the stolen one.
    const byOld = await finder(authorityKeys, 'old');
    const byNew = await finder(authority.key, 'new');
    const second = `127.0.0.1:${cluster.peer(1).port}`;
    await until('a peer is found', async () => (await byNew()) === second);
    expect(await byOld()).toBeUndefined();
  });

  it.each(['keys', 'clients', 'certificates', 'closing'] as const)(
    'the next replacement outlives kill -9 of the leader at the step %s',
    async (step) => {
      await cluster.untilSettled();
      const leader = await cluster.leaderOfShard(0);
      const other = running().find((peer) => peer !== leader) as LocalPeer;
      const { number } = await ask(other);
      const isThere = async (): Promise<boolean> => {
        const authority = (await readMap(leader.dataDirectory))?.authority;
        return authority?.number === number + 1 && isAtStep(authority.step, step);
      };
      const begun = ask(other, 'POST', { replaces: number });
      // Not `until`: a step may be over in less time than that pauses.
      while (!(await isThere())) await setTimeout(5);
      await leader.killNode();
      await begun;
      leader.startNode();
      await leader.ready();
      await untilAllCurrent();
      expect(await ask(first)).toMatchObject({ number: number + 1 });
    },
  );

  it('the next goes on without a peer that has the key and stops, which finishes when it is back', async () => {
    await cluster.untilSettled();
    const gone = cluster.peer(1);
    const { number } = await ask(first);
    const daemon = await shop.mountDaemonPid();
    // The second step then waits for the client.
    process.kill(daemon, 'SIGSTOP');
    try {
      await ask(first, 'POST', { replaces: number, waitMs: 30_000 });
      await until('the second step', async () => (await ask(first)).step === 'clients');
      await gone.killNode();
    } finally {
      process.kill(daemon, 'SIGCONT');
    }
    expect(await first.holdfast(...REPLACE)).toContain('finish when they run: h2');
    gone.startNode();
    await gone.ready();
    await untilAllCurrent();
  });

  it('the next names a peer and a client that are away, and they come back with their data', async () => {
    await cluster.untilSettled();
    const away = cluster.peer(1);
    const before = await identityOf(away.dataDirectory);
    await writers.pop()?.kill();
    await away.stopNode();
    await until('the peer is down', async () => (await reasons()).includes('peer.down'));
    const daemon = await shop.mountDaemonPid();
    process.kill(daemon, 'SIGSTOP');
    const replacing = first.holdfast(...REPLACE, '--yes', '--wait=2s');
    const said = await replacing.finally(() => process.kill(daemon, 'SIGCONT'));
    expect(said).toContain('left out: h2, shop (client)');
    expect(await reasons()).toContain('authority.missed');
    away.startNode();
    await until('it says why', async () =>
      (await away.holdfast('status').catch(String)).includes('replaced without this host'),
    );
    const peer = `--peer=127.0.0.1:${first.port}`;
    expect(await away.holdfast('join', await newToken(), peer)).toContain('is back in cluster');
    await expect(shop.holdfast('--host', `127.0.0.1:${first.port + 2}`, 'status')).rejects.toThrow(
      'holdfast join TOKEN',
    );
    await shop.holdfast('join', await newToken('--role=client'), peer);
    await untilAllCurrent();
    await cluster.untilSettled();
    const { number, incarnation } = before;
    expect(await identityOf(away.dataDirectory)).toMatchObject({ number, incarnation });
    await writeFile(join(shop.mountPath, 'shop', 'back'), LARGE, { flush: true });
    expect(LARGE.equals(await readFile(join(first.mountPath, 'shop', 'back')))).toBe(true);
    writers.push(startWriter(join(shop.mountPath, 'shop', 'written-later')));
  });
});
