import { MEMBERSHIP } from '@holdfast/node/mirror-membership';
import { HoldfastError, parseDuration } from '@holdfast/protocol';
import { ENGINE_SOCKET } from '@holdfast/volume-driver/engine-api';
import type { Command } from 'commander';
import { contextOf } from '../context.ts';
import { type ProjectOptions, readyVolumes, volumesOf, withProject } from '../group-options.ts';
import { mirrorLines } from '../mirror-lines.ts';
import { parseSize } from '../sizes.ts';
import { addMirrorRoles } from './mirror-roles.ts';

const ABOUT = `
A mirror copies a group of volumes to a second cluster, the standby, where they are read-only. The standby fetches what has
changed in rounds, each of one instant. It must reach the first two ports of the primary's peers.`;

/** Milliseconds between two rounds, at least and at most. */
const [INTERVAL_MIN, INTERVAL_MAX] = [1_000, 86_400_000];

interface PaceOptions {
  readonly interval?: number;
  readonly limit?: number;
}

interface CreateOptions extends PaceOptions, ProjectOptions {
  readonly replace?: boolean;
}

/** `holdfast mirror …` */
export function addMirror(program: Command): void {
  const mirror = program
    .command('mirror')
    .description('keep a copy of volumes on a standby cluster, and switch over to it')
    .addHelpText('after', ABOUT);
  addCreate(mirror);
  addJoin(mirror);
  mirror
    .command('ls')
    .description('list the mirrors, with their roles and lag')
    .action(async (_options: unknown, command: Command) => {
      const { admin, output } = contextOf(command);
      const { mirrors } = await admin('GET /v1/mirrors');
      output.result({ mirrors }, () =>
        mirrors.length === 0
          ? ["there is no mirror; 'holdfast mirror create' makes one"]
          : mirrorLines(mirrors),
      );
    });
  withPace(
    mirror.command('set <name>').description("change a mirror's interval or limit, on its primary"),
  ).action(async (name: string, options: PaceOptions, command: Command) => {
    const { admin, output } = contextOf(command);
    if (options.interval === undefined && options.limit === undefined)
      throw new HoldfastError('BAD_REQUEST', 'nothing to change; give --interval or --limit');
    const answer = await admin('PATCH /v1/mirrors/{name}', { name, ...paceOf(options) });
    output.result(answer, () => mirrorLines([answer.mirror]));
  });
  addMirrorRoles(mirror);
  mirror
    .command('rm <name>')
    .description('end a mirror on this cluster; its volumes stay, and can be written')
    .action(async (name: string, _options: unknown, command: Command) => {
      const { admin, output } = contextOf(command);
      const { kept } = await admin('DELETE /v1/mirrors/{name}', { name });
      output.result({ name, kept }, () => [
        `mirror '${name}' is removed here; remove it on the other cluster too`,
        ...(kept === undefined
          ? []
          : [`the copies may be in the middle of a round; snapshot '${kept}' shows one instant`]),
      ]);
    });
}

function withPace(command: Command): Command {
  return command
    .option('--interval <time>', 'time between rounds, 1s to 24h; default 1m', parseInterval)
    .option(
      '--limit <size>',
      'bytes a second that the standby fetches at most, such as 10M; default: no limit',
      (text) => (text === 'none' ? 0 : parseSize(text)),
    );
}

function parseInterval(text: string): number {
  const ms = parseDuration(text);
  if (ms !== undefined && ms >= INTERVAL_MIN && ms <= INTERVAL_MAX) return ms;
  throw new HoldfastError(
    'BAD_REQUEST',
    `--interval must be a time from 1s to 24h, such as 30s or 5m, not '${text}'`,
  );
}

function paceOf({ interval, limit }: PaceOptions) {
  return { intervalMs: interval, bytesPerSecond: limit };
}

function addCreate(mirror: Command): void {
  const create = mirror
    .command('create <name> [volumes...]')
    .description(
      'on the primary: choose volumes by name or pattern, and print the command with which the standby joins',
    )
    .option(
      '--replace',
      'give a mirror that exists these volumes and a new token; its standby has to join again, and keeps its copies',
    );
  withProject(create).option(
    '--engine <path>',
    "the socket of the engine that knows them, '' for none",
    ENGINE_SOCKET,
  );
  withPace(create).action(
    async (name: string, asked: string[], options: CreateOptions, command: Command) => {
      const context = contextOf(command);
      const { admin, output } = context;
      const named = asked.flatMap((list) => list.split(','));
      const group = {
        volumes: named,
        project: options.project ?? options.stack,
        group: options.group,
      };
      const { names: volumes } = await volumesOf(
        group,
        await readyVolumes(context),
        options,
        output,
      );
      const request = { name, volumes, replace: options.replace === true, ...paceOf(options) };
      const made = await admin('POST /v1/mirrors', request);
      output.result(made, () => [
        `mirror '${name}' has ${volumes.join(', ')}; within 24 hours, run this on a peer of the standby:`,
        `  holdfast mirror join ${made.token} --peer ${made.addresses.join(',')}`,
      ]);
    },
  );
}

function addJoin(mirror: Command): void {
  mirror
    .command('join <token>')
    .description("on the standby: begin to copy the volumes; 'mirror create' prints the token")
    .requiredOption(
      '--peer <host:port>',
      'any peer of the primary, its first port; several with commas',
    )
    .action(async (token: string, { peer }: { peer: string }, command: Command) => {
      const { admin, output, dataDirectory } = contextOf(command);
      const { joinMirror } = await import('@holdfast/volume-jobs/mirror/join');
      const parts = { admin, dataDirectory, membership: MEMBERSHIP };
      const joined = await joinMirror(parts, { token, addresses: peer.split(',') });
      const { name, role, volumes } = joined.mirror;
      output.result(joined, () => [
        `this cluster is the ${role} of mirror '${name}', with ${volumes.map(({ volume }) => volume).join(', ')}; 'holdfast mirror ls' shows the lag`,
      ]);
    });
}
