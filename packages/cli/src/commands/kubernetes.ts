import { writeFileSync } from 'node:fs';
import { mountPoint } from '@holdfast/host/mounts/mount-point';
import { stopReason } from '@holdfast/host/stop-signal';
import { type Command, Option } from 'commander';
import { contextOf } from '../context.ts';
import { type PeerCommandOptions, peerFields, withPeerOptions } from './init.ts';
import { runMountAlone } from './run.ts';

/** The readiness probe of the keeper's pod looks for it. It goes with the container. */
const READY_FILE = '/run/keeper-ready';
/** The node's guard pod reads it too. */
const GUARD_FOLDER = '/run/holdfast-guard';

/** `holdfast kubernetes …` */
export function addKubernetes(program: Command): void {
  const kubernetes = program
    .command('kubernetes')
    .description("the steps that the pods of Holdfast's Helm chart take");
  withPeerOptions(kubernetes.command('join'))
    .description('make this node a member; the first one that stores data begins the cluster')
    .addOption(
      new Option('--role <role>', 'node keeps data, client only mounts')
        .choices(['node', 'client'])
        .default('node'),
    )
    .action(join);
  kubernetes
    .command('keeper')
    .description("keep this node's mount, and take it over from an older pod with its open files")
    .option('--mount-path <path>', 'where the volumes are mounted', '/mnt/cluster')
    .action(keep);
  kubernetes
    .command('drains')
    .description('let the drain of a storage node go on when its peer may go, and not before')
    .action(controlDrains);
}

async function join(
  options: PeerCommandOptions & { readonly role: 'node' | 'client' },
  command: Command,
): Promise<void> {
  const { dataDirectory, output } = contextOf(command);
  const [{ KubernetesApi }, { becomeMember }, { createLog }] = await Promise.all([
    import('@holdfast/install/kubernetes/api'),
    import('@holdfast/install/kubernetes/membership'),
    import('@holdfast/runtime/create-log'),
  ]);
  const host = { ...peerFields(options), dataDirectory };
  const log = createLog('info', 'join');
  await becomeMember({ api: new KubernetesApi(), host, role: options.role, log });
  output.result({ name: host.name }, () => [`${host.name} is a member`]);
}

async function keep(
  { mountPath }: { readonly mountPath: string },
  command: Command,
): Promise<void> {
  const { dataDirectory } = contextOf(command);
  const { takeOver } = await import('@holdfast/install/kubernetes/take-over');
  const stop = stopReason((signal) => `stopped by ${signal}`);
  await takeOver(mountPoint(mountPath), dataDirectory, stop, {
    sayReady: () => writeFileSync(READY_FILE, ''),
    runKeeper: () => runMountAlone(command, mountPath),
  });
}

async function controlDrains(_options: unknown, command: Command): Promise<void> {
  const { dataDirectory, admin } = contextOf(command);
  const [{ KubernetesApi }, { DrainController }, { createLog }, { connectToCluster }] =
    await Promise.all([
      import('@holdfast/install/kubernetes/api'),
      import('@holdfast/install/kubernetes/drain-controller'),
      import('@holdfast/runtime/create-log'),
      import('@holdfast/volume-jobs/this-host'),
    ]);
  const controller = new DrainController({
    api: new KubernetesApi(),
    admin,
    connect: () => connectToCluster(dataDirectory),
    guardFolder: GUARD_FOLDER,
    log: createLog('info', 'drains'),
  });
  await controller.run(stopReason((signal) => `stopped by ${signal}`));
}
