// @module-tag long
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import type { ClusterStatus } from '../../packages/control/src/health/status.ts';
import type { PresentLoad } from '../../packages/history/src/questions.ts';
import { MIB } from '../csi/driver.ts';
import { Kubernetes, lacksKubernetes } from '../lab/kubernetes.ts';
import { databaseSet, insertRows, query } from './database.ts';
import { holdfastImage, postgresImage } from './images.ts';
import { Installation, PATIENCE_MS } from './installation.ts';

const lack = lacksKubernetes();
const SLOWLY = { interval: 2_000, timeout: PATIENCE_MS };

let kubernetes: Kubernetes;
let holdfast: Installation;

/** Resolves when so many peers are up, and any one of them may die. */
async function untilSafe(peers: number): Promise<void> {
  const state = async () => {
    const { nodes, shards } = await holdfast.admin<ClusterStatus>('/v1/status');
    const hasVoters = shards.every(({ members, behind }) => members.length >= 3 && !behind?.length);
    return { up: nodes.filter((node) => node.state === 'up').length, hasVoters };
  };
  await expect.poll(state, SLOWLY).toEqual({ up: peers, hasVoters: true });
}

const remove = (...pods: string[]) => kubernetes.kubectl(['delete', 'pod', ...pods]);
const linesIn = async (pod: string, file: string): Promise<string[]> =>
  (await holdfast.inPod(pod, `cat ${file}`)).trim().split('\n');

// The tests follow each other in one cluster. h1, h2 and h3 store data, and h4 only mounts.
describe('Holdfast on Kubernetes', { timeout: 3 * PATIENCE_MS }, () => {
  beforeAll(async () => {
    if (lack !== undefined) return;
    kubernetes = await Kubernetes.up(4);
    holdfast = new Installation(kubernetes);
    await Promise.all([holdfastImage(kubernetes), postgresImage(kubernetes)]);
  }, 3 * PATIENCE_MS);
  afterAll(() => kubernetes?.lab.down());
  beforeEach((context) => {
    context.skip(lack !== undefined, lack);
    context.onTestFailed(async () => console.error(await holdfast.report()), PATIENCE_MS);
  });

  it('forms one cluster of the nodes with the label, whose key the others cannot get', async () => {
    await kubernetes.kubectl(['label', 'node', 'h1', 'h2', 'h3', 'holdfast/storage=true']);
    await holdfast.helm();
    await holdfast.untilRolledOut();
    await untilSafe(3);
    const registered = ['get', 'csinodes', '--output=jsonpath={.items[*].spec.drivers[*].nodeID}'];
    await expect
      .poll(async () => (await kubernetes.kubectl(registered)).stdout, SLOWLY)
      .toBe('h1 h2 h3 h4');
    const client = ['--namespace=holdfast', '--as=system:serviceaccount:holdfast:holdfast-client'];
    const read = kubernetes.kubectl([...client, 'get', 'secret', 'holdfast-peer-token']);
    await expect(read).rejects.toThrow(/forbidden/);
  });

  it('lets two pods on two nodes share a volume, and names them', async () => {
    const { volumeId } = await holdfast.claim('shared', 'ReadWriteMany');
    await Promise.all([
      holdfast.start('one', { node: 'h2', claim: 'shared' }),
      holdfast.start('two', { node: 'h4', claim: 'shared' }),
    ]);
    await holdfast.inPod('one', 'echo one >/data/both');
    await holdfast.inPod('two', 'echo two >>/data/both');
    expect(await linesIn('one', '/data/both')).toEqual(['one', 'two']);
    const users = async () => {
      const { volumes } = await holdfast.admin<PresentLoad>('/v1/load');
      const { containers = [] } = volumes.find(({ name }) => volumeId.startsWith(name)) ?? {};
      return containers.map(({ name, host }) => `${name} on ${host}`);
    };
    expect(volumeId).toMatch(/^default\.shared-/);
    await expect.poll(users, SLOWLY).toEqual(['default/one on h2', 'default/two on h4']);
    const metrics = async () =>
      (await kubernetes.kubectl(['get', '--raw=/api/v1/nodes/h4/proxy/metrics'])).stdout.match(
        /^kubelet_volume_stats_capacity_bytes\S+ (\S+)$/m,
      )?.[1];
    await expect.poll(async () => Number(await metrics()), SLOWLY).toBe(512 * MIB);
    await remove('one', 'two');
  });

  it('keeps files open while all its pods are replaced by an upgrade', async () => {
    await holdfast.claim('open-file', 'ReadWriteOnce');
    await holdfast.claim('open-block', 'ReadWriteOnce', { type: 'block' });
    const script =
      'exec 3>/data/log; n=0; while echo $((n += 1)) >&3 && sync /data/log; do sleep 1; done; exit 1';
    const pods = { 'open-file': 'h4', 'open-block': 'h2' };
    await Promise.all(
      Object.entries(pods).map(([claim, node]) => holdfast.start(claim, { node, claim, script })),
    );
    await holdfast.helm('env[0].name=UPGRADED', 'env[0].value=yes');
    await holdfast.untilRolledOut();
    await untilSafe(3);
    for (const pod of Object.keys(pods)) {
      const { length } = await linesIn(pod, '/data/log');
      await expect
        .poll(async () => (await linesIn(pod, '/data/log')).length, SLOWLY)
        .toBeGreaterThan(length);
      expect((await holdfast.pod(pod))?.status.containerStatuses).toMatchObject([
        { restartCount: 0 },
      ]);
    }
    await remove(...Object.keys(pods));
  });

  it('restarts pods on a live mount when the keeper was killed', async () => {
    await holdfast.claim('dead-block', 'ReadWriteOnce', { type: 'block' });
    const script = 'echo started >>/data/starts; sync /data/starts; sleep 1000000';
    const pods = {
      whole: { claim: 'shared' },
      part: { claim: 'shared', mount: { subPath: 'part' } },
      block: { claim: 'dead-block' },
    };
    const names = Object.keys(pods);
    await Promise.all(
      Object.entries(pods).map(([name, pod]) =>
        holdfast.start(name, { node: 'h4', script, ...pod }),
      ),
    );
    for (const name of names)
      await expect
        .poll(() => holdfast.inPod(name, 'sync /data/starts; cat /data/starts'), SLOWLY)
        .toBe('started\n');
    const keeper = 'labels."io.kubernetes.container.name"==keeper';
    const kill = `for id in $(ctr -n k8s.io containers ls -q '${keeper}'); do ctr -n k8s.io tasks kill -a -s KILL $id || true; done`;
    await kubernetes.lab.host(4).exec(['sh', '-c', kill]);
    for (const name of names) {
      await holdfast.untilRuns(name, 1);
      await expect
        .poll(() => linesIn(name, '/data/starts'), SLOWLY)
        .toEqual(['started', 'started']);
    }
    await remove(...names);
  });

  it('gives a volume no second writer when a node is cut off and comes back', async () => {
    await holdfast.claim('contested', 'ReadWriteOnce');
    // It opens the file anew each time, and outlives errors.
    const writing = (name: string) => ({
      claim: 'contested',
      script: `while :; do (echo ${name} >>/data/log && sync /data/log) || true; sleep 0.5; done`,
    });
    const turns = async (pod: string) =>
      (await linesIn(pod, '/data/log')).filter((line, at, all) => line !== all[at - 1]);
    await holdfast.start('old', { node: 'h4', ...writing('old') });
    await expect.poll(() => turns('old'), SLOWLY).toEqual(['old']);
    await kubernetes.lab.partition(kubernetes.lab.host(4));
    await holdfast.start('new', { node: 'h3', ...writing('new') });
    await expect.poll(() => turns('new'), SLOWLY).toEqual(['old', 'new']);
    await kubernetes.lab.heal();
    const isKilled = async () =>
      JSON.stringify((await holdfast.pod('old'))?.status).includes('"exitCode":137');
    await expect.poll(isKilled, SLOWLY).toBe(true);
    expect(await turns('new')).toEqual(['old', 'new']);
    await remove('new');
    await expect.poll(() => turns('old'), SLOWLY).toEqual(['old', 'new', 'old']);
    await remove('old');
  });

  it('makes a peer of a node that gets the label later', async () => {
    await holdfast.start('stays', { node: 'h4', claim: 'shared' });
    await kubernetes.kubectl(['label', 'node', 'h4', 'holdfast/storage=true']);
    await untilSafe(4);
    await expect.poll(() => linesIn('stays', '/data/both'), SLOWLY).toEqual(['one', 'two']);
    await remove('stays');
  });

  it('moves PostgreSQL after a power cut with every acknowledged row, and deletes what the dead node had', async () => {
    await holdfast.claim('data-db-0', 'ReadWriteOnce', { type: 'block' });
    await kubernetes.apply(databaseSet());
    await holdfast.untilRuns('db-0');
    const first = (await holdfast.pod('db-0'))?.spec.nodeName ?? '';
    const second = first === 'h2' ? 'h3' : 'h2';
    const left = await holdfast.claim('left', 'ReadWriteOnce');
    await holdfast.start('left', { node: first, claim: 'left' });
    await expect
      .poll(() => query(kubernetes, first, 'create table rows (n serial primary key)'), SLOWLY)
      .toBe('');
    const client = insertRows(kubernetes, first);
    onTestFinished(() => client.stop());
    await expect.poll(() => client.acknowledged(), SLOWLY).toBeGreaterThan(200);
    await kubernetes.lab.host(first).powercut();
    await kubernetes.kubectl([
      'taint',
      'node',
      first,
      'node.kubernetes.io/out-of-service=:NoExecute',
    ]);
    await expect.poll(() => query(kubernetes, second, 'select 1'), SLOWLY).toBe('1');
    const rows = client.acknowledged();
    const kept = await query(kubernetes, second, `select count(*) from rows where n <= ${rows}`);
    expect(Number(kept)).toBe(rows);
    await holdfast.controller.call('DeleteVolume', left);
  });
});
