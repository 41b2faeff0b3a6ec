/** A list of commands, as text that can be read, edited and replayed, and what the model makes of it. Pure. */
import type { Command } from './command.ts';
import { victimsOf } from './commands/hosts.ts';
import { emptyModel, Inapplicable, type Model, Refusal } from './model.ts';
import { COMMANDS } from './topics.ts';

/** A kill -9 during a command. */
export interface Kill {
  /** `it` for the command itself, or one of {@link victimsOf}. */
  readonly victim: string;
  /** From when the command has connected to the cluster. */
  readonly afterMs: number;
}

export interface Step {
  readonly line: string;
  readonly kill?: Kill;
}

export interface Script {
  readonly peers: number;
  readonly steps: readonly Step[];
}

/** What a step must do. */
export interface Expectation {
  readonly command: Command;
  readonly words: Readonly<Record<string, string>>;
  /** The very model from before the step, if it is refused. */
  readonly after: Model;
  readonly refusal?: string;
}

const STEP = /^(?<line>.*?)(?: +! kill (?<victim>\w+) after (?<afterMs>\d+)ms)?$/;

export function stepText({ line, kill }: Step): string {
  return kill === undefined ? line : `${line}  ! kill ${kill.victim} after ${kill.afterMs}ms`;
}

export function scriptText({ peers, steps }: Script): string {
  return [`peers ${peers}`, ...steps.map(stepText), ''].join('\n');
}

/** Reads {@link scriptText}. A line that begins with `#` is a comment. Throws for a line that is no command. */
export function parseScript(text: string): Script {
  const lines = text.split('\n').map((line) => line.trim());
  const [head = '', ...rest] = lines.filter((line) => line !== '' && !line.startsWith('#'));
  const [, peers] = /^peers ([1-9])$/.exec(head) ?? [];
  if (peers === undefined) throw new Error("a script begins with a line such as 'peers 3'");
  const steps = rest.map((whole): Step => {
    const { line = '', victim, afterMs } = STEP.exec(whole)?.groups ?? {};
    recognize(line);
    return victim === undefined ? { line } : { line, kill: { victim, afterMs: Number(afterMs) } };
  });
  return { peers: Number(peers), steps };
}

function recognize(line: string): Pick<Expectation, 'command' | 'words'> {
  for (const command of COMMANDS) {
    const words = command.read(line);
    if (words !== undefined) return { command, words };
  }
  throw new Error(`'${line}' is no command of test/operator/commands`);
}

/** Undefined if the line does not apply. `before` is not changed. */
export function expectationOf(before: Model, line: string): Expectation | undefined {
  const { command, words } = recognize(line);
  const after = { ...structuredClone(before), step: before.step + 1 };
  try {
    command.apply(after, words);
    return { command, words, after };
  } catch (error) {
    if (error instanceof Refusal) return { command, words, after: before, refusal: error.code };
    if (error instanceof Inapplicable) return undefined;
    throw error;
  }
}

/** The processes that may be killed during a step. */
export function victimsDuring(before: Model, { command, refusal }: Expectation): string[] {
  const isRepeatable = command.run === undefined || command.isRepeatable;
  return isRepeatable && refusal === undefined ? ['it', 'it', ...victimsOf(before)] : [];
}

/** A script without the steps and kills that do not apply. `dropsRefused`: also without refused steps, but for its last one. */
export function applicable({ peers, steps }: Script, dropsRefused = false): Script {
  let model = emptyModel(peers);
  const left = steps.flatMap(({ line, kill }, index): Step[] => {
    const expected = expectationOf(model, line);
    if (expected === undefined) return [];
    if (dropsRefused && expected.refusal !== undefined && index < steps.length - 1) return [];
    const isKilled = kill !== undefined && victimsDuring(model, expected).includes(kill.victim);
    model = expected.after;
    return [isKilled ? { line, kill } : { line }];
  });
  return { peers, steps: left };
}
