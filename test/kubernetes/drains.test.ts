// @module-tag long
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import type { ClusterStatus } from '../../packages/control/src/health/status.ts';
import { Kubernetes, lacksKubernetes } from '../lab/kubernetes.ts';
import { waitFor } from '../lab/processes.ts';
import { holdfastImage } from './images.ts';
import { Installation, PATIENCE_MS } from './installation.ts';

const lack = lacksKubernetes();
const SLOWLY = { interval: 2_000, timeout: PATIENCE_MS };
const REFUSAL = /would violate the pod's disruption budget/;

let kubernetes: Kubernetes;
let holdfast: Installation;
/** The storage nodes beside h1, which stays because it has the control plane, and those that take their places. */
const pool = ['h2', 'h3'];
const spare = ['h4', 'h5'];

/** What kubectl prints in Holdfast's namespace. */
async function kubectl(...args: string[]): Promise<string> {
  return (await kubernetes.kubectl(['--namespace=holdfast', ...args])).stdout.trim();
}

const label = (...nodes: string[]) =>
  kubectl('label', 'node', ...nodes, 'pool=storage', 'holdfast/storage=true');
const drain = (node: string) => kubectl('drain', node, '--ignore-daemonsets', '--timeout=300s');
const allowed = () =>
  kubectl('get', 'pdb', 'holdfast-guard', '--output=jsonpath={.status.disruptionsAllowed}');

function guardOf(node: string): Promise<string> {
  const where = ['--selector=app.kubernetes.io/component=guard', '--field-selector'];
  const name = '--output=jsonpath={.items[0].metadata.name}';
  return kubectl('get', 'pods', ...where, `spec.nodeName=${node}`, name);
}

/** Asks the eviction API once, as a drain does. */
async function evict(node: string): Promise<void> {
  const name = await guardOf(node);
  const input = JSON.stringify({ apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } });
  const path = `/api/v1/namespaces/holdfast/pods/${name}/eviction`;
  await kubernetes.kubectl(['create', `--raw=${path}`, '--filename=-'], { input });
}

/** Resolves when the guard's log gives that reason, and its eviction was refused. */
async function expectHeld(node: string, reason: RegExp): Promise<void> {
  const told = async () => kubectl('logs', await guardOf(node), '--tail=1');
  await expect.poll(told, SLOWLY).toMatch(reason);
  await expect.poll(allowed, SLOWLY).toBe('0');
  await expect(evict(node)).rejects.toThrow(REFUSAL);
}

async function peers(): Promise<string[]> {
  const { nodes } = await holdfast.admin<ClusterStatus>('/v1/status');
  return nodes.map(({ name }) => name).sort();
}

async function addSpare(): Promise<string> {
  const node = spare.shift() ?? '';
  await label(node);
  pool.push(node);
  return node;
}

async function destroy(node: string): Promise<void> {
  await kubernetes.lab.host(node).powercut();
  await kubectl('delete', 'node', node);
  pool.splice(pool.indexOf(node), 1);
}

async function inMount(script: string): Promise<string> {
  return (await kubernetes.lab.host(1).exec(['sh', '-ec', `cd /mnt/cluster; ${script}`])).stdout;
}

/** Enough files for each peer to get some. */
async function fill(name: string, policy: object): Promise<void> {
  await holdfast.admin('/v1/volumes', 'POST', { name, policy });
  const write = 'head -c 300000 /dev/urandom >$n; sync $n';
  await inMount(`cd ${name}; for n in $(seq 24); do ${write}; done; sha256sum * >sums; sync sums`);
}

/** On a node that has never had the files in a cache. */
async function expectWhole(name: string, node: string): Promise<void> {
  const check = ['sh', '-ec', `cd /mnt/cluster/${name}; sha256sum -c sums`];
  expect((await kubernetes.lab.host(node).exec(check)).stdout.match(/: OK$/gm)).toHaveLength(24);
}

// The tests follow each other in one cluster.
describe('the drain of a storage node', { timeout: 3 * PATIENCE_MS }, () => {
  beforeAll(async () => {
    if (lack !== undefined) return;
    kubernetes = await Kubernetes.up(5);
    holdfast = new Installation(kubernetes);
    await holdfastImage(kubernetes);
    await label('h1', ...pool);
    await holdfast.helm('nodeSelector.pool=storage');
    await waitFor('the budget', async () => (await allowed()) === '1', PATIENCE_MS);
    await fill('usual', {});
  }, 3 * PATIENCE_MS);
  afterAll(() => kubernetes?.lab.down());
  beforeEach((context) => {
    context.skip(lack !== undefined, lack);
    context.onTestFailed(async () => console.error(await holdfast.report()), PATIENCE_MS);
  });

  it('waits while another node is drained, until that is uncordoned', async () => {
    const drains = ['h2', 'h3'].map((node) => drain(node).then(() => node));
    const first = await Promise.race(drains);
    const second = first === 'h2' ? 'h3' : 'h2';
    await expectHeld(second, new RegExp(`node ${first} was drained`));
    await kubectl('uncordon', first);
    await Promise.all(drains);
    await kubectl('uncordon', second);
    await expect.poll(allowed, SLOWLY).toBe('1');
  });

  it('waits while the controllers stand still, although they left the budget open', async () => {
    const drains = 'labels."io.kubernetes.container.name"==drains';
    const all = (action: string) => {
      const script = `for id in $(ctr -n k8s.io containers ls -q '${drains}'); do ctr -n k8s.io tasks kill -s ${action} $id || true; done`;
      return Promise.all(
        [1, 2, 3].map((host) => kubernetes.lab.host(host).exec(['sh', '-c', script])),
      );
    };
    await all('STOP');
    const state = '--output=jsonpath={.spec.maxUnavailable} {.status.currentHealthy}';
    await expect.poll(() => kubectl('get', 'pdb', 'holdfast-guard', state), SLOWLY).toBe('1 0');
    await expect(evict('h2')).rejects.toThrow(REFUSAL);
    await all('CONT');
    await expect.poll(allowed, SLOWLY).toBe('1');
  });

  it('without a surge node goes on, and the next waits until a new node has the copies', async () => {
    const [old = '', next = ''] = pool;
    await drain(old);
    await destroy(old);
    const drained = drain(next);
    await expectHeld(next, new RegExp(`node ${old} was deleted`));
    const added = await addSpare();
    await drained;
    expect(await peers()).toEqual(['h1', ...pool]);
    await expectWhole('usual', added);
    await kubectl('uncordon', next);
  });

  it('waits for a surge node to take the only copies, and the deleted node is forgotten', async () => {
    const [old = ''] = pool;
    await fill('single', { replicas: 1 });
    await expectHeld(old, /'single' has one copy only/);
    const drained = drain(old);
    await expectHeld(old, /cannot drain .*add a peer first/);
    const added = await addSpare();
    await drained;
    await destroy(old);
    await expect.poll(peers, SLOWLY).toEqual(['h1', ...pool]);
    await expectWhole('single', added);
  });
});
