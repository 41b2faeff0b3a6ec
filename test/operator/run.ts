/** Runs a script on real peers, and compares after each step. */
import { setTimeout as sleep } from 'node:timers/promises';
import { compare } from './compare.ts';
import { afterKill, expectRefusal, isAftermath } from './documented-errors.ts';
import { Failure } from './fault.ts';
import { type Expectation, expectationOf, type Kill, type Script, type Step } from './script.ts';
import { World } from './world.ts';

/** How a command may be refused that has taken effect before it was killed. */
const DONE_ALREADY = ['EEXIST', 'NOT_FOUND', 'ENOTEMPTY', 'CONFLICT'];

export interface RunOptions {
  /** Told of each step before it is taken. */
  readonly onStep?: (step: Step, index: number) => void;
  /** Where the logs of a run that fails are saved. */
  readonly logs?: string;
  /** Ends the run before the next step. It then rejects with the signal's reason. */
  readonly signal?: AbortSignal;
}

/** What went wrong in a run. */
export interface Finding {
  readonly message: string;
  /** Up to the step that has failed. */
  readonly script: Script;
}

/** Resolves to nothing if all was as the model says. It leaves no process or mount behind. */
export async function runScript(
  script: Script,
  { onStep, logs, signal }: RunOptions = {},
): Promise<Finding | undefined> {
  const world = await World.create(script.peers);
  const steps: Step[] = [];
  try {
    await world.startAnew(script.peers);
    for (const step of script.steps) {
      signal?.throwIfAborted();
      const expected = expectationOf(world.model, step.line);
      if (expected === undefined) continue;
      onStep?.(step, steps.length);
      steps.push(step);
      await take(world, step, expected);
    }
    return undefined;
  } catch (error) {
    signal?.throwIfAborted();
    if (logs !== undefined) world.saveLogs(logs);
    return {
      message: error instanceof Error ? error.message : String(error),
      script: { ...script, steps },
    };
  } finally {
    await world.close();
  }
}

async function take(world: World, step: Step, expected: Expectation): Promise<void> {
  const { command, words, after, refusal } = expected;
  const [before, since] = [world.model, new Date().toISOString()];
  const { line, kill } = step;
  const turn = { world, line, before, after, isRefused: refusal !== undefined };
  const run = () => command.run?.(turn, words) ?? world.holdfast(line);
  if (refusal !== undefined) await expectRefusal(run(), refusal);
  else if (kill === undefined) await run();
  else await runThroughKill(world, run, kill);
  const isPlain = kill === undefined && command.run === undefined;
  await compare(world, { before, after, since, isPlain });
  world.advance(after);
}

/** A command that fails for the kill is run again. */
async function runThroughKill(
  { home }: World,
  run: () => Promise<unknown>,
  { victim, afterMs }: Kill,
): Promise<void> {
  const strike = async (): Promise<void> => {
    await home.untilCommandConnects();
    await sleep(afterMs);
    await home.restart(victim);
  };
  const [first, struck] = await Promise.allSettled([run(), strike()]);
  if (struck.status === 'rejected') throw struck.reason;
  if (first.status === 'fulfilled') return;
  if (!(first.reason instanceof Failure && isAftermath(first.reason))) throw first.reason;
  await afterKill(run).catch((error: unknown) => {
    // The comparison shows whether it really was.
    if (!(error instanceof Failure && DONE_ALREADY.includes(error.code))) throw error;
    console.error(`run again, it says ${error.message}`);
  });
}
