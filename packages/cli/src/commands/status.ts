import type { ShownStatus } from '@holdfast/api/shapes/status';
import { rated } from '@holdfast/api/status/reason';
import { processUsing } from '@holdfast/data-directory/process-using';
import { UnsupervisedMounts } from '@holdfast/host/mounts/unsupervised-mounts';
import { HoldfastError } from '@holdfast/protocol';
import type { Command } from 'commander';
import { type CommandContext, contextOf } from '../context.ts';
import { EXIT } from '../failures.ts';
import { detailLines } from '../status/details.ts';
import { summaryLines } from '../status/summary.ts';

/** `holdfast status` */
export function addStatus(program: Command): void {
  program
    .command('status')
    .description(
      "show the cluster's health, space, oldest backup and mirrors; exits with 6 if the health is error",
    )
    .option('--wait', 'wait until all is well, for up to 10 minutes, and report what is not')
    .option('-v, --verbose', 'show all tables, not only those that explain a problem')
    .action(async (options: { wait?: boolean; verbose?: boolean }, command: Command) => {
      const context = contextOf(command);
      const told =
        options.wait === true ? await soundStatus(context) : await context.admin('GET /v1/status');
      const status = await withDeadMounts(told, context.dataDirectory);
      context.output.result(status, () => statusLines(status, options.verbose));
      if (status.health === 'error') process.exitCode = EXIT.unhealthy;
    });
}

/** Adds the dead mounts of a host that has joined as a client: it has no peer that would tell of them. */
async function withDeadMounts(status: ShownStatus, dataDirectory: string): Promise<ShownStatus> {
  const mounts = new UnsupervisedMounts(dataDirectory);
  await mounts.look();
  if (mounts.down.length === 0 || processUsing(dataDirectory) !== undefined) return status;
  const [{ downParts }, { loadIdentity }] = await Promise.all([
    import('@holdfast/control/health/host-parts'),
    import('@holdfast/client/identity'),
  ]);
  const { name } = await loadIdentity(dataDirectory);
  const dead = rated('error', downParts({ name, parts: mounts.down }, []));
  return { ...status, health: 'error', reasons: [...dead, ...status.reasons] };
}

/** Milliseconds that `--wait` waits, and between two looks. */
const WAIT_MS_MAX = 600_000;
const LOOK_MS = 250;

/** The status when the cluster's health is ok. DEADLINE when it does not become so. */
async function soundStatus({ startingAdmin, output }: CommandContext): Promise<ShownStatus> {
  const deadline = performance.now() + WAIT_MS_MAX;
  let told = '';
  for (;;) {
    const status = await startingAdmin('GET /v1/status');
    if (status.health === 'ok') return status;
    const reasons = status.reasons.map(({ message }) => message).join('; ');
    if (performance.now() > deadline)
      throw new HoldfastError('DEADLINE', `not all is well after 10 minutes: ${reasons}`);
    if (reasons !== told) output.progress(`waiting: ${reasons}`);
    told = reasons;
    await new Promise((resolve) => setTimeout(resolve, LOOK_MS));
  }
}

/** What `holdfast status` prints. */
export function statusLines(status: ShownStatus, isVerbose = false): string[] {
  const nowMs = Date.now();
  return [...summaryLines(status, nowMs), ...detailLines(status, isVerbose, nowMs)];
}
