import { setTimeout } from 'node:timers/promises';
import type { RecoveryReport } from '@holdfast/api/shapes/recovery';
import { describeFailure, HoldfastError } from '@holdfast/protocol';
import type { Command } from 'commander';
import { type CommandContext, contextOf } from '../context.ts';
import { checkVolumes } from '../fsck/check-volumes.ts';
import { type FsckReport, reportLines } from '../fsck/report.ts';
import { findingLines, outcomeLines } from '../recovery-lines.ts';

/** Milliseconds for the survivors to restart and elect leaders, and between two looks. */
const RESUME_MS_MAX = 600_000;
const LOOK_MS = 250;
/** Milliseconds after which the user is told what is being waited for, and then told again. */
const TELL_MS = 20_000;

/** `holdfast cluster recover` */
export function addRecover(cluster: Command): void {
  cluster
    .command('recover')
    .description(
      'make a working cluster of the hosts that are left, when a majority is gone for good; says what may be missing, and changes nothing without --yes',
    )
    .option('--yes', 'declare the hosts that do not answer lost, with the data that only they had')
    .addHelpText(
      'after',
      '\nRun it on one host, while Holdfast runs on all that are left. If it is interrupted, run it again, first without --yes.\nSee docs/how-to/recover.md.',
    )
    .action(async (options: { yes?: boolean }, command: Command) => {
      const context = contextOf(command);
      const { output, startingAdmin } = context;
      output.progress('asking all peers what they have');
      const report = await startingAdmin('GET /v1/recovery');
      if (options.yes !== true) {
        const next =
          report.stage === 'finished'
            ? 'There is nothing left to do.'
            : "Nothing was changed. To go on, run 'holdfast cluster recover --yes'.";
        output.result({ ...report, isRecovered: false }, () => [...findingLines(report), '', next]);
        return;
      }
      if (!output.json) output.result(report, () => [...findingLines(report), '']);
      await recover(context, report);
    });
}

async function recover(context: CommandContext, report: RecoveryReport): Promise<void> {
  const { admin, output } = context;
  const { incarnation, stage } = report;
  if (stage !== 'finished') {
    output.progress('storing the plan on each survivor');
    const survivors = report.survivors.map(({ number }) => number);
    await admin('POST /v1/recovery', { survivors }).catch(stoppedHalfway);
  }
  output.progress('waiting for the peers to restart, and for all shards to serve');
  const lostVolumes = await untilResumed(context).catch(stoppedHalfway);
  const check = await checkAll(context).catch(stoppedHalfway);
  await admin('POST /v1/recovery/finish', { incarnation }).catch(stoppedHalfway);
  output.result({ ...report, stage: 'finished', isRecovered: true, lostVolumes, check }, () => [
    ...reportLines(check),
    '',
    ...outcomeLines(report, lostVolumes),
  ]);
}

/** Resolves to the names of the lost volumes. */
async function untilResumed({ admin, output }: CommandContext): Promise<readonly string[]> {
  const beganMs = performance.now();
  for (let toldMs = beganMs; ; await setTimeout(LOOK_MS)) {
    try {
      return (await admin('POST /v1/recovery/resume')).lostVolumes;
    } catch (error) {
      const nowMs = performance.now();
      const isOutage = error instanceof HoldfastError && error.kind === 'outage';
      if (!isOutage || nowMs - beganMs > RESUME_MS_MAX) throw error;
      if (nowMs - toldMs < TELL_MS) continue;
      toldMs = nowMs;
      output.progress(`still waiting: ${describeFailure(error)}`);
    }
  }
}

/** Names the files that lack data. Throws UNREACHABLE if a survivor is silent, since it may have that data. */
async function checkAll(context: CommandContext): Promise<FsckReport> {
  const check = await checkVolumes(context, { readData: false });
  const [silent] = check.volumes.flatMap(({ silentPeers }) => silentPeers);
  if (silent === undefined) return check;
  throw new HoldfastError(
    'UNREACHABLE',
    `${silent} did not answer, or had a disk out, while the volumes were checked`,
  );
}

/** An outage must not read as if nothing had happened. */
function stoppedHalfway(cause: unknown): never {
  if (!(cause instanceof HoldfastError) || cause.kind !== 'outage') throw cause;
  const message = `the recovery has stopped halfway; start Holdfast on all hosts that are left, see with 'holdfast cluster recover' that none of them counts as lost, and only then add --yes again (${cause.message})`;
  throw new HoldfastError(cause.code, message, { cause });
}
