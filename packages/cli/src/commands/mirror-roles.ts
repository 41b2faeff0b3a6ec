import { setTimeout as pause } from 'node:timers/promises';
import type { MirrorStatus } from '@holdfast/api/shapes/mirror';
import { HoldfastError } from '@holdfast/protocol';
import type { Command } from 'commander';
import { type CommandContext, contextOf } from '../context.ts';
import { unmetLines } from '../mirror-lines.ts';

/** Milliseconds between two looks at a mirror that changes its role. */
const LOOK_MS = 250;

/** `holdfast mirror demote`, `promote`, `resync` and `drill` */
export function addMirrorRoles(mirror: Command): void {
  mirror
    .command('demote <name>')
    .description(
      'on the primary: switch over and lose nothing; the volumes become read-only, and the standby fetches the rest and becomes the primary',
    )
    .action((name: string, _options: unknown, command: Command) =>
      demote(contextOf(command), name),
    );
  mirror
    .command('promote <name>')
    .description('on the standby: become the primary, with the last whole round')
    .option('--force', 'although the primary was not demoted: what it has not sent is missing here')
    .action((name: string, { force = false }: { force?: boolean }, command: Command) =>
      promote(contextOf(command), name, force),
    );
  mirror
    .command('resync <name>')
    .description(
      "after a split-brain: keep this cluster's version as a snapshot, and become the standby of the other",
    )
    .action(async (name: string, _options: unknown, command: Command) => {
      const { admin, output } = contextOf(command);
      const answer = await admin('POST /v1/mirrors/{name}/resync', { name });
      output.result(answer, () => [
        `this cluster is the standby of '${name}' now; each volume keeps its version as snapshot '${answer.kept}'`,
      ]);
    });
  mirror
    .command('drill <name>')
    .description('on the standby: clone the last whole round into volumes that can be written')
    .option('--suffix <text>', "what the clones' names end with", '-drill')
    .action(async (name: string, { suffix }: { suffix: string }, command: Command) => {
      const { admin, output } = contextOf(command);
      const made = await admin('POST /v1/mirrors/{name}/drill', { name, suffix });
      output.result(made, () => [
        `made ${made.volumes.join(', ')} with the state of ${made.at}; remove them after the drill`,
      ]);
    });
}

async function mirrorNamed({ admin }: CommandContext, name: string): Promise<MirrorStatus> {
  const found = (await admin('GET /v1/mirrors')).mirrors.find((one) => one.name === name);
  if (found !== undefined) return found;
  throw new HoldfastError('NOT_FOUND', `there is no mirror '${name}'; see 'holdfast mirror ls'`);
}

/** Looks until the role is another one than those, and reports what holds it up. The cluster goes on if this is interrupted. */
async function whileIn(
  { output }: CommandContext,
  roles: readonly MirrorStatus['role'][],
  look: () => Promise<MirrorStatus>,
): Promise<MirrorStatus> {
  for (let told: string | undefined; ; await pause(LOOK_MS)) {
    const mirror = await look();
    if (!roles.includes(mirror.role)) return mirror;
    if (mirror.problem !== undefined && mirror.problem !== told)
      output.progress(`waiting: ${mirror.problem}`);
    told = mirror.problem;
  }
}

async function demote(context: CommandContext, name: string): Promise<void> {
  const { admin, output } = context;
  await admin('POST /v1/mirrors/{name}/demote', { name });
  output.progress(
    `the volumes are read-only; waiting until the standby has the rest ('holdfast mirror promote ${name} --force' takes this back)`,
  );
  const mirror = await whileIn(context, ['demoted'], async () => {
    const now = await mirrorNamed(context, name);
    if (!now.isSplitBrain) return now;
    throw new HoldfastError(
      'CONFLICT',
      `the other cluster was promoted before it had everything; 'holdfast mirror resync ${name}' keeps this cluster's version as a snapshot, and follows that one`,
    );
  });
  if (mirror.role !== 'standby')
    throw new HoldfastError('CONFLICT', `the demotion of '${name}' was taken back`);
  output.result({ mirror }, () => [
    `the other cluster is the primary of '${name}' now, and has everything; this one is its standby`,
  ]);
}

async function promote(context: CommandContext, name: string, force: boolean): Promise<void> {
  const { admin, output } = context;
  const ask = (isForced: boolean) =>
    admin('POST /v1/mirrors/{name}/promote', { name, force: isForced });
  const { mirror: begun, isBegun } = await ask(force);
  if (begun.role !== 'primary') output.progress('bringing the volumes to the last whole round');
  const mirror = await whileIn(
    context,
    ['standby', 'promoting'],
    async () => (await ask(false)).mirror,
  );
  const [at] = begun.volumes.flatMap(({ syncedAt }) => syncedAt ?? []);
  const isCut = isBegun && begun.role === 'promoting' && at !== undefined;
  const lacking = begun.volumes.filter(({ syncedAt }) => isCut && syncedAt === undefined);
  output.result({ mirror, ...(isCut && { at }) }, () => [
    `this cluster is the primary of '${name}'${isCut ? `, with the state of ${at}` : ''}`,
    ...lacking.map(({ volume }) => `volume '${volume}' had no whole copy of that instant`),
    ...unmetLines(begun),
  ]);
}
