import { resolve } from 'node:path';
import { DATA_NAMES } from '@holdfast/data-directory/names';
import { THIS_BUILD } from '@holdfast/durable/this-build';
import { requireMember } from '@holdfast/host/data-directory';
import { endSoon, stopSignal } from '@holdfast/host/stop-signal';
import { createLog } from '@holdfast/runtime/create-log';
import { type Command, Option } from 'commander';
import { contextOf } from '../context.ts';
import { runsForLong } from '../memory.ts';

interface CsiOptions {
  readonly mountPath: string;
  readonly kubelet: string;
  readonly socket?: string;
}

/** `--kubelet` */
export function kubeletOption(): Option {
  return new Option(
    '--kubelet <directory>',
    "the kubelet's directory, where the CSI driver registers",
  )
    .default('/var/lib/kubelet')
    .env('HOLDFAST_KUBELET');
}

/** Where the driver listens for a kubelet with this directory. */
export function csiSocketOf(kubelet: string): string {
  return resolve(kubelet, 'plugins', 'holdfast', 'csi.sock');
}

/** `holdfast csi` */
export function addCsi(program: Command): void {
  program
    .command('csi')
    .description('serve the Container Storage Interface in the foreground, for Kubernetes or Nomad')
    .option('--mount-path <path>', 'where volumes are mounted', '/mnt/cluster')
    .addOption(kubeletOption())
    .option('--socket <path>', 'listen there, and register with no kubelet')
    .action(async (options: CsiOptions, command: Command) => {
      const context = contextOf(command);
      const { dataDirectory } = context;
      await requireMember(dataDirectory);
      await runsForLong();
      const [{ ClusterClient }, { startCsiDriver }, { hostAttachments }] = await Promise.all([
        import('@holdfast/client'),
        import('@holdfast/csi-driver'),
        import('@holdfast/host/mounts/attachments'),
      ]);
      const log = createLog('info', 'csi-driver');
      const client = await ClusterClient.create({ dataDirectory, part: 'csi-driver' });
      try {
        client.watchCertificate({
          renew: async (addresses) => {
            const { renewClient } = await import('@holdfast/node/renewal');
            await renewClient(dataDirectory, addresses, Date.now());
          },
          report: (event, fields) => log.warn({ event, ...fields }),
        });
        const stop = await startCsiDriver({
          client,
          attachmentsOf: (user) =>
            hostAttachments({ client, mountPath: options.mountPath, ...user }),
          admin: context.admin,
          version: THIS_BUILD.version,
          log,
          ...socketsOf(options),
          ...(await hooksOf(dataDirectory)),
        });
        await stopSignal();
        await stop();
      } finally {
        await client.close();
      }
      endSoon();
    });
}

/** Only in a pod is there an account with which to ask Kubernetes. */
async function hooksOf(dataDirectory: string) {
  const { isInPod, KubernetesApi } = await import('@holdfast/install/kubernetes/api');
  const path = resolve(dataDirectory, DATA_NAMES.podHooks);
  return isInPod() ? { hooks: { api: new KubernetesApi(), path } } : {};
}

function socketsOf({ socket, kubelet }: CsiOptions) {
  if (socket !== undefined) return { socketPath: resolve(socket) };
  const registrationPath = resolve(kubelet, 'plugins_registry', 'holdfast.sock');
  return { socketPath: csiSocketOf(kubelet), registrationPath };
}
