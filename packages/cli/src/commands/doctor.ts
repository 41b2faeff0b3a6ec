import { checkBlockVolumes } from '@holdfast/host/doctor/block-check';
import { checkCertificate } from '@holdfast/host/doctor/certificate-check';
import { checkContainers } from '@holdfast/host/doctor/containers-check';
import { checkDriver } from '@holdfast/host/doctor/driver-check';
import { type Finding, finding, warning } from '@holdfast/host/doctor/finding';
import { checkData, checkMachine } from '@holdfast/host/doctor/machine-check';
import { checkMount } from '@holdfast/host/doctor/mount-check';
import {
  keeperPid,
  type MountPoint,
  mountPoint,
  mountsOf,
} from '@holdfast/host/mounts/mount-point';
import { isMounted } from '@holdfast/host/mounts/mount-target';
import { HoldfastError } from '@holdfast/protocol';
import { ENGINE_SOCKET, EngineApi } from '@holdfast/volume-driver/engine-api';
import { LocalVolumes } from '@holdfast/volume-driver/local-volumes';
import type { Command } from 'commander';
import { type CommandContext, contextOf } from '../context.ts';
import { EXIT } from '../failures.ts';

const USUAL_MOUNT = '/mnt/cluster';

interface DoctorOptions {
  readonly mountPath?: string;
  readonly socket: string;
  readonly engine: string;
}

/** `holdfast doctor` */
export function addDoctor(program: Command): void {
  program
    .command('doctor')
    .description('check this host for problems that keep Holdfast from working')
    .option(
      '--mount-path <path>',
      `where the volumes are mounted (default: a mount of the data directory, or ${USUAL_MOUNT})`,
    )
    .option('--socket <path>', "the volume driver's socket", '/run/docker/plugins/holdfast.sock')
    .option('--engine <path>', "the engine's socket", ENGINE_SOCKET)
    .action(async (options: DoctorOptions, command: Command) => {
      const context = contextOf(command);
      const ofData = await checkData(context.dataDirectory);
      const findings = [
        ...checkMachine(),
        await checkBlockVolumes(),
        ...ofData,
        ...(await checkCertificate(context.dataDirectory, Date.now())),
        ...(await ownAddress(context)),
        ...(await checkMount(mountToCheck(options, context))),
        ...(await checkContainers()),
        await checkDriver({ driver: options.socket, engine: options.engine }),
        await cluster(context, ofData),
        ...(await hiddenVolumes(context, options.engine)),
      ];
      context.output.result(findings, () => findings.map(findingText));
      const failed = findings.filter(({ ok }) => !ok).length;
      if (failed === 0) return;
      context.output.progress(`${failed} of ${findings.length} checks failed`);
      process.exitCode = EXIT.failure;
    });
}

function findingText({ ok, isWarning, check, message }: Finding): string {
  const mark = isWarning ? 'warn' : ok ? 'ok  ' : 'FAIL';
  return `${mark}  ${check}: ${message.replaceAll('\n', '\n        ')}`;
}

function mountToCheck({ mountPath }: DoctorOptions, { dataDirectory }: CommandContext): MountPoint {
  if (mountPath !== undefined) return mountPoint(mountPath);
  const usual = mountPoint(USUAL_MOUNT);
  // A dead mount does not tell whose it was, and must not be overlooked.
  if (isMounted(usual.path) && keeperPid(usual) === undefined) return usual;
  const own = mountsOf(dataDirectory);
  return own.find(({ path }) => path === usual.path) ?? own[0] ?? usual;
}

/** Only when it may be mistyped. */
async function ownAddress({ dataDirectory }: CommandContext): Promise<Finding[]> {
  const { addressWarning } = await import('@holdfast/node');
  // The check of the certificate tells why the identity cannot be read.
  const text = await addressWarning(dataDirectory).catch(() => undefined);
  return text === undefined ? [] : [warning('address', text)];
}

/** Only when there are some. Docker makes a local volume of each name that a container wants and nobody has just then. */
async function hiddenVolumes(context: CommandContext, engine: string): Promise<Finding[]> {
  const local = await new LocalVolumes(new EngineApi(engine)).names();
  if (local.length === 0) return [];
  // The check of the cluster tells why it does not answer.
  const { volumes } = await context.admin('GET /v1/volumes').catch(() => ({ volumes: [] }));
  return volumes
    .filter(({ name }) => local.includes(name))
    .map(({ name }) => {
      const wrong = `a local volume '${name}' of Docker hides Holdfast's on this host; save what you need of it, then 'docker volume rm ${name}'`;
      return finding('local volumes', false, '', wrong);
    });
}

async function cluster(context: CommandContext, earlier: readonly Finding[]): Promise<Finding> {
  try {
    const { health, reasons } = await context.admin('GET /v1/status');
    const lines = reasons.flatMap(({ message, fix }) => [message, `  next: ${fix}`]);
    const text = [`health ${health}`, ...lines].join('\n');
    if (health === 'warning') return warning('cluster', text);
    return finding('cluster', health === 'ok', text, text);
  } catch (error) {
    if (!(error instanceof HoldfastError)) throw error;
    const same = earlier.find(({ message }) => message === error.message);
    return finding('cluster', false, '', same === undefined ? error.message : `see ${same.check}`);
  }
}
