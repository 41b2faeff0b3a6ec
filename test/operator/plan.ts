/** Makes a script from a seed. It needs no cluster: the model says which commands apply. Pure. */
import { Random } from '../simulation/random.ts';
import { Chooser } from './chooser.ts';
import type { Command } from './command.ts';
import { AUDIT } from './commands/audit.ts';
import { CODED_PEERS, emptyModel, Inapplicable, type Model } from './model.ts';
import { expectationOf, type Script, type Step, victimsDuring } from './script.ts';
import { TOPICS } from './topics.ts';

/** Of the commands that would be refused, those that are given all the same. */
const REFUSED_SHARE = 0.3;
/** Of the steps of a seed with kills. */
const KILLED_SHARE = 0.2;
const KILL_AFTER_MS = [0, 5, 15, 40, 100, 250, 600];

/** So many commands, and an audit. A longer script of the same seed begins with the same commands. */
export function plan(seed: number, length: number): Script {
  const random = new Random(seed);
  const topics = Object.values(TOPICS).filter(({ share }) => random.chance(share));
  const weights = new Map(
    topics.flatMap(({ commands }) => commands.map((one) => [one, one.weight ?? 1] as const)),
  );
  // One peer is ready in a third of the time, and most commands do not care.
  const fewest = topics.includes(TOPICS.hosts) ? 3 : 1;
  const peers = topics.includes(TOPICS.erasure) ? CODED_PEERS : fewest;
  const steps: Step[] = [];
  for (let model = emptyModel(peers); steps.length < length;) {
    const command = weighted(weights, random);
    const line = lineOf(command, new Chooser(model, random, steps.at(-1)?.line), model);
    const expected = line === undefined ? undefined : expectationOf(model, line);
    if (line === undefined || expected === undefined) continue;
    if (expected.refusal !== undefined && !random.chance(REFUSED_SHARE)) continue;
    const victims = topics.includes(TOPICS.kills) ? victimsDuring(model, expected) : [];
    const kill = victims.length > 0 &&
      random.chance(KILLED_SHARE) && {
        kill: { victim: random.pick(victims), afterMs: random.pick(KILL_AFTER_MS) },
      };
    steps.push({ line, ...kill });
    model = expected.after;
    // Most commands apply only after others. Those that always do must not use up the steps.
    const [first, now = 1] = [command.weight ?? 1, weights.get(command)];
    weights.set(command, 1 / (1 / now + 1 / first));
  }
  return { peers, steps: [...steps, { line: AUDIT.template }] };
}

function weighted(weights: ReadonlyMap<Command, number>, random: Random): Command {
  const [commands, heaviest] = [[...weights.keys()], Math.max(...weights.values())];
  for (;;) {
    const command = random.pick(commands);
    if (random.chance((weights.get(command) ?? 0) / heaviest)) return command;
  }
}

function lineOf(command: Command, choose: Chooser, model: Model): string | undefined {
  try {
    return command.write(command.choose?.(choose, model) ?? {});
  } catch (error) {
    if (error instanceof Inapplicable) return undefined;
    throw error;
  }
}
