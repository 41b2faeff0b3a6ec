// @module-tag long
import { expect, it } from 'vitest';
import type { ClusterStatus } from '../../packages/control/src/health/status.ts';
import { PATIENCE_MS } from './installation.ts';
import { onOneNode } from './one-node.ts';

const SLOWLY = { interval: 1_000, timeout: PATIENCE_MS };

it(
  'runs the hooks of a pod once the chart allows that in its namespace, and says so before',
  async (context) => {
    const holdfast = await onOneNode(context);
    const { kubernetes } = holdfast;
    const volumeMade = () =>
      holdfast.claim('db', 'ReadWriteOnce').then(
        () => true,
        () => false,
      );
    await expect.poll(volumeMade, SLOWLY).toBe(true);
    await holdfast.start('db', { node: 'h1', claim: 'db' });
    const annotate = (hooks: Record<string, string>) => {
      const pairs = Object.entries(hooks).map(([key, text]) => `holdfast.hook.${key}=${text}`);
      return kubernetes.kubectl(['annotate', '--overwrite', 'pod/db', ...pairs]);
    };
    await annotate({
      pre: 'echo pre >>/data/log; seq 50000',
      post: 'echo post >>/data/log; exit 4',
    });
    const everyMinute = { kind: 'snapshot', pattern: '*', schedule: '* * * * *' };
    await holdfast.admin('/v1/default-schedules', 'POST', everyMinute);
    const warning = async () => {
      const { reasons } = await holdfast.admin<ClusterStatus>('/v1/status');
      return reasons.find(({ code }) => code === 'hook.failed')?.message ?? '';
    };
    await expect.poll(warning, SLOWLY).toMatch(/pod default\/db cannot run.*hookNamespaces$/);

    await holdfast.helm('hookNamespaces={default}');
    await expect.poll(warning, SLOWLY).toMatch(/Z: on h1, the post hook .* ended with status 4$/);
    const logs = 'cat /data/log "/data/.snapshots/$(ls /data/.snapshots | tail -1)/log"';
    expect(await holdfast.inPod('db', logs)).toBe('pre\npost\npre\n');
    const elsewhere = [
      '--namespace=kube-system',
      '--as=system:serviceaccount:holdfast:holdfast-storage',
    ];
    const may = ['auth', 'can-i', 'create', 'pods', '--subresource=exec', ...elsewhere];
    expect((await kubernetes.kubectl(may, { check: false })).stdout).toBe('no\n');

    await annotate({ pre: 'sleep 7777', post: 'true', timeout: '3s' });
    await expect.poll(warning, SLOWLY).toMatch(/pre hook of pod default\/db took longer.*killed$/);
    expect(await holdfast.inPod('db', 'ps')).not.toContain('7777');
  },
  4 * PATIENCE_MS,
);
