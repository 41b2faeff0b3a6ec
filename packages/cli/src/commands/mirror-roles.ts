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
    .action((name: string, { suffix }: { suffix: string }, command: Command) =>
      drill(contextOf(command), name, suffix),
    );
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

async function drill(context: CommandContext, name: string, suffix: string): Promise<void> {
  const { admin, output } = context;
  const existing = new Set((await admin('GET /v1/volumes')).volumes.map((one) => one.name));
  const { role, snapshot, volumes, lagMs } = await mirrorNamed(context, name);
  if (role !== 'standby')
    throw new HoldfastError(
      'CONFLICT',
      `this cluster is not the standby of '${name}'; run this on the other one`,
    );
  if (snapshot === undefined || lagMs === undefined)
    throw new HoldfastError(
      'CONFLICT',
      `'${name}' has no whole copy yet; see 'holdfast mirror ls'`,
    );
  const clones = volumes.map(({ volume }) => ({ name: `${volume}${suffix}`, of: volume }));
  const taken = clones.find((clone) => existing.has(clone.name));
  if (taken !== undefined)
    throw new HoldfastError(
      'EEXIST',
      `there is a volume '${taken.name}' already; remove it, or choose another --suffix`,
    );
  const made: string[] = [];
  try {
    for (const clone of clones) {
      await admin('POST /v1/volumes', { name: clone.name, from: `${clone.of}@${snapshot}` });
      made.push(clone.name);
    }
  } catch (error) {
    for (const clone of made)
      await admin('DELETE /v1/volumes/{name}', { name: clone, force: true });
    // A round has ended meanwhile, and removed the snapshot.
    if ((await mirrorNamed(context, name)).snapshot !== snapshot)
      return drill(context, name, suffix);
    throw error;
  }
  const at = volumes[0]?.syncedAt;
  output.result({ volumes: made, at }, () => [
    `made ${made.join(', ')} with the state of ${at}; remove them after the drill`,
  ]);
}
