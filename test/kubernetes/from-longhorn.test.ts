// @module-tag long
import { expect, it } from 'vitest';
import { scriptsOf } from '../guides/page.ts';
import { pathOf } from '../guides/ways.ts';
import { BASE_IMAGE } from '../lab/kubernetes-settings.ts';
import { run } from '../lab/processes.ts';
import { PATIENCE_MS } from './installation.ts';
import { onOneNode } from './one-node.ts';

const SLOWLY = { interval: 1_000, timeout: PATIENCE_MS };

/** Counts on from the last line of its file, and says so when it is stopped. */
const COUNT = `mkdir -p /data/lost+found; trap 'echo stopped >>/data/stops; exit' TERM
while :; do echo $(($(tail -n 1 /data/lines) + 1)) >>/data/lines; sleep 0.2; done`;

const labels = { app: 'shop' };
const volumeMounts = [{ name: 'data', mountPath: '/data' }];
const SHOP = {
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'shop' },
  spec: {
    selector: { matchLabels: labels },
    template: {
      metadata: { labels },
      spec: {
        containers: [
          { name: 'shop', image: BASE_IMAGE, command: ['sh', '-c', COUNT], volumeMounts },
        ],
        volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'old' } }],
      },
    },
  },
};

it(
  'moves a claim that is being written as the guide to leaving Longhorn says, with its last write',
  async (context) => {
    const holdfast = await onOneNode(context);
    const { kubernetes } = holdfast;
    // The kubelet mounts it where it would mount one of Longhorn.
    const madeOld = () =>
      holdfast.claim('old', 'ReadWriteOnce', { type: 'block' }).then(Boolean, String);
    await expect.poll(madeOld, SLOWLY).toBe(true);
    const { volumeId } = await holdfast.claim('new', 'ReadWriteOnce');
    const rolledOut = () => kubernetes.kubectl(['rollout', 'status', 'deployment/shop']);
    await kubernetes.apply(SHOP);
    await rolledOut();

    const script = scriptsOf(pathOf('leave-longhorn'))
      .join('\n')
      .replace('busybox:1.37', BASE_IMAGE);
    const { stdout } = await run(kubernetes.command(['sh', '-ec', script]), {
      timeoutMs: 2 * PATIENCE_MS,
    });

    expect(stdout).toContain(`volume ${volumeId.split(':')[0]} is ready, and equal to`);
    await rolledOut();
    const inShop = (line: string) => holdfast.inPod('deployment/shop', line);
    expect(await inShop('grep " /data " /proc/mounts')).toMatch(/ fuse\w*\.holdfast /);
    expect(await inShop('cat /data/stops')).toBe('stopped\n');
    const lines = (await inShop('cat /data/lines')).trim().split('\n').map(Number);
    expect(lines).toEqual(lines.map((_, index) => index + 1));
  },
  4 * PATIENCE_MS,
);
