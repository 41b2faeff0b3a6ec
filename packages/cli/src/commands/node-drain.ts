import type { ShownPeer } from '@holdfast/api/shapes/peer';
import { HoldfastError, holdingsText, isEmpty, isLeftVoting } from '@holdfast/protocol';
import type { Command } from 'commander';
import { contextOf } from '../context.ts';
import { Countdown } from '../countdown.ts';
import { EXIT } from '../failures.ts';

type Context = ReturnType<typeof contextOf>;

/** Milliseconds between two looks how far it is. */
const LOOK_MS = 2_000;
/** Milliseconds until the peer that is asked has heard of it. */
const HEARD_MS = 10_000;

/** `holdfast node drain` and `holdfast node activate` */
export function addDrain(node: Command): void {
  node
    .command('drain <peer>')
    .description(
      "move a peer's data and shards to the others, before it leaves or is down for long; this continues in the background",
    )
    .option('--force', 'even when too few copies would be left, or too little space')
    .option('--no-wait', 'do not wait until it is empty')
    .action(async (peer: string, options: { force?: boolean; wait: boolean }, command: Command) => {
      const context = contextOf(command);
      const { admin, output } = context;
      const { number, name } = await findPeer(context, peer);
      await admin('POST /v1/nodes/{number}/drain', { number, force: options.force === true });
      const outcome = options.wait ? await untilEmpty(context, number) : 'under-way';
      const said = {
        empty: `is empty: stop it, or remove it with 'holdfast node rm ${name}'`,
        voting: `is drained, but no peer can take its shards: add a peer, or undo this with 'holdfast node activate ${name}'`,
        'under-way': "is being emptied; 'holdfast node ls' shows what is left",
        activated: 'was activated meanwhile, and gets data again',
        unheard: "is not known to be draining, and may not be empty; see 'holdfast node ls'",
      }[outcome];
      output.result({ peer: name, number, isEmpty: outcome === 'empty' }, () => [
        `peer ${name} ${said}`,
      ]);
      // A script stops the host next.
      if (outcome === 'activated') process.exitCode = EXIT.conflict;
      if (outcome === 'unheard') process.exitCode = EXIT.failure;
    });
  node
    .command('activate <peer>')
    .description('let a drained peer store data again')
    .action(async (peer: string, _options: unknown, command: Command) => {
      const context = contextOf(command);
      const { number, name } = await findPeer(context, peer);
      await context.admin('POST /v1/nodes/{number}/activate', { number });
      context.output.result({ peer: name, number }, () => [`peer ${name} gets data again`]);
    });
}

/** A peer by its number or name. NOT_FOUND, with those that there are. BAD_REQUEST when it could mean two. */
export async function findPeer({ admin }: Context, peer: string): Promise<ShownPeer> {
  const { nodes } = await admin('GET /v1/status');
  return peerIn(nodes, peer);
}

/** As {@link findPeer}, in a status that is known. */
export function peerIn(nodes: readonly ShownPeer[], peer: string): ShownPeer {
  const meant = nodes.filter(({ number, name }) =>
    [name, `${number}`, `#${number}`].includes(peer),
  );
  const choices = meant.map(({ number, name }) => `'#${number}' (named '${name}')`);
  if (meant.length > 1)
    throw new HoldfastError(
      'BAD_REQUEST',
      `'${peer}' is a name and a number; say ${choices.join(' or ')}`,
    );
  const [found] = meant;
  if (found !== undefined) return found;
  const names = nodes.map(({ name }) => name).join(', ');
  throw new HoldfastError('NOT_FOUND', `there is no peer '${peer}'; these are: ${names}`);
}

/** A peer that died after the draining had begun: what it has is compared before anything counts as moved. */
function waitsFor(nodes: readonly ShownPeer[]): string {
  const down = nodes.filter(({ state }) => state === 'down').map(({ name }) => name);
  return down.length === 0 ? '' : `; waits for ${down.join(', ')}, which is down: start it`;
}

/** Tells how far it is until the peer is as empty as it can get, or somebody has activated it. */
async function untilEmpty(
  context: Context,
  number: number,
): Promise<'empty' | 'voting' | 'activated' | 'unheard'> {
  const sinceMs = performance.now();
  const countdown = new Countdown();
  let isHeard = false;
  let told = '';
  for (;;) {
    const { nodes, shards } = await context.admin('GET /v1/status');
    const { left, name, state, isDrained } = peerIn(nodes, `#${number}`);
    if (isDrained === true && left !== undefined) {
      if (isEmpty(left)) return 'empty';
      if (isLeftVoting(left, nodes, shards)) return 'voting';
      isHeard = true;
      const time = countdown.text(left.partitions);
      const hint =
        state === 'out' ? '; it is not running: start it, and others get the rest' : time;
      const line = `${name}: ${holdingsText(left)} left${hint}${waitsFor(nodes)}`;
      if (line !== told) context.output.progress(line);
      told = line;
    } else if (isHeard || performance.now() - sinceMs > HEARD_MS)
      return isHeard ? 'activated' : 'unheard';
    await new Promise((resolve) => setTimeout(resolve, LOOK_MS));
  }
}
