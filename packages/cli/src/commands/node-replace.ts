import type { ShownPeer } from '@holdfast/api/shapes/peer';
import { joinBySsh } from '@holdfast/host/join-by-ssh';
import { countText, hostPortForShell } from '@holdfast/protocol';
import type { Command } from 'commander';
import { contextOf } from '../context.ts';
import { Countdown } from '../countdown.ts';
import { peerIn } from './node-drain.ts';

type Context = ReturnType<typeof contextOf>;

interface ReplaceOptions {
  readonly force?: boolean;
  readonly ssh?: string;
  readonly wait: boolean;
}

/** Milliseconds between two looks at the progress. */
const LOOK_MS = 2_000;

/** `holdfast node replace` */
export function addReplace(node: Command): void {
  node
    .command('replace <peer>')
    .description(
      'put a new host in the place of one that is gone for good: prints the command for the new host, or runs it there by ssh, and waits until all data has its copies again',
    )
    .option(
      '--ssh <user@host>',
      'the new host, on which Holdfast is installed: runs the command there',
    )
    .option('--force', 'even when data may be lost with the old one')
    .option('--no-wait', 'do not wait until the new host has joined and has its copies')
    .action(async (peer: string, options: ReplaceOptions, command: Command) => {
      const context = contextOf(command);
      const { admin, output } = context;
      const { nodes, answeredBy } = await admin('GET /v1/status');
      const { number, name, isWitness } = peerIn(nodes, peer);
      const flags = isWitness ? ['--witness'] : [];
      const force = options.force === true;
      const made = await admin('POST /v1/nodes/{number}/replace', { number, force });
      const by = nodes.find((other) => other.number === answeredBy)?.grpcAddress ?? 'HOST:7400';
      if (options.ssh === undefined)
        tellJoin(context, name, [...flags, made.token, '--peer', hostPortForShell(by)].join(' '));
      else await joinBySsh(options.ssh, made.token, by, flags);
      if (!options.wait) return;
      const known = nodes.map((other) => other.number);
      const successor = await untilReplaced(context, number, known);
      output.result({ replaced: name, number, by: successor }, () => [
        `peer ${successor} has taken the place of ${name}: all data has its copies again`,
      ]);
    });
}

function tellJoin({ output }: Context, name: string, how: string): void {
  const join = `holdfast join ${how}`;
  if (output.json) output.progress(join);
  else
    output.result(undefined, () => [
      `run this on the new host, within a day; it takes the place of ${name}:`,
      '',
      `  ${join}`,
    ]);
}

/** Shows the progress until all data has its copies; resolves to the name of the new peer. */
async function untilReplaced(
  { admin, output }: Context,
  replaced: number,
  known: readonly number[],
): Promise<string> {
  const countdown = new Countdown();
  let told = '';
  for (;;) {
    const { nodes, partitions } = await admin('GET /v1/status');
    const isGone = nodes.every(({ number }) => number !== replaced);
    const successor = isGone ? nodes.find(({ number }) => !known.includes(number)) : undefined;
    if (successor !== undefined && isWhole(successor) && partitions.moving === 0)
      return successor.name;
    const line = progressLine(successor, partitions.moving, countdown);
    if (line !== told) output.progress(line);
    told = line;
    await new Promise((resolve) => setTimeout(resolve, LOOK_MS));
  }
}

function isWhole({ state, repair }: ShownPeer): boolean {
  return state === 'up' && repair?.missingChunks === 0 && repair.behindPartitions === 0;
}

function progressLine(
  successor: ShownPeer | undefined,
  moving: number,
  countdown: Countdown,
): string {
  if (successor === undefined) return 'waiting for the new host; it may also join after Ctrl-C';
  const { name, state } = successor;
  if (state !== 'up') return `${name} has joined, and does not run yet: start it there`;
  return `${name} gets its copies: ${countText(moving, 'partition')} left${countdown.text(moving)}`;
}
