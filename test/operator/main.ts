/** `pnpm operator`: a random operator, who gives real peers the documented commands in any order. */
import { randomInt } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { parseArgs } from 'node:util';
import { plan } from './plan.ts';
import { type Finding, runScript } from './run.ts';
import { parseScript, type Script, scriptText, stepText } from './script.ts';
import { shrink } from './shrink.ts';

const HELP = `Usage: pnpm operator [options]      (as root)

Gives real peers the documented commands in a random order, and compares them with a model.
A seed that fails is shrunk to a short script. The exit status is then 1.

  --seed N       the first seed (default: any)
  --steps N      commands of each seed (default: 40)
  --minutes N    go on with the next seeds, and shrink, for so long (default: one seed)
  --replay FILE  run this script in place of a seed's
  --no-shrink    save a script that fails as it is
  --plan         only print the script
  --out DIR      where scripts that fail and their logs go (default: .build/operator)
  --json         print the result as JSON
  -h, --help     print this

It runs this checkout's sources, or the built programs if TEST_LAUNCHER names their bin/holdfast.
What does not come within 120 s is a fault. To shrink such a one faster, lower TEST_PATIENCE_SECONDS.`;

function readOptions() {
  const text = { type: 'string' } as const;
  const flag = { type: 'boolean' } as const;
  const { values } = parseArgs({
    allowNegative: true,
    options: {
      seed: text,
      steps: text,
      minutes: text,
      replay: text,
      plan: flag,
      json: flag,
      shrink: { ...flag, default: true },
      out: { ...text, default: '.build/operator' },
      help: { ...flag, short: 'h' },
    },
  });
  const count = (name: 'seed' | 'steps' | 'minutes'): number | undefined => {
    const given = values[name];
    if (given === undefined || /^[1-9]\d{0,8}$/.test(given)) return given ? +given : undefined;
    throw new Error(`--${name} takes a whole number from 1 to 999999999, not '${given}'`);
  };
  const { replay } = values;
  return {
    ...values,
    seed: count('seed') ?? randomInt(1, 1_000_000),
    steps: count('steps') ?? 40,
    minutes: count('minutes'),
    replayed: replay === undefined ? undefined : parseScript(readFileSync(replay, 'utf8')),
  };
}

type Options = ReturnType<typeof readOptions>;

/** Scripts with their names: the one of a file or a seed, or those of all further seeds. */
function* scriptsOf({ replay, replayed, seed, steps, minutes }: Options) {
  if (replayed !== undefined) {
    yield { name: basename(replay ?? '', '.txt'), script: replayed };
    return;
  }
  for (let next = seed; next === seed || minutes !== undefined; next++)
    yield { name: `seed-${next}`, script: plan(next, steps) };
}

/** Names and numbers differ from run to run, and change when steps are cut. */
function kindOf({ message }: Finding): string {
  return message.replaceAll(/'[^']*'|\[[^\]]*\]|\S*\d\S*/g, '').slice(0, 80);
}

/** Runs scripts until the time is up, and counts. */
class Search {
  readonly result = { scripts: 0, steps: 0, faults: [] as { file: string; message: string }[] };
  readonly #options: Options;
  readonly #signal: AbortSignal;

  constructor(options: Options, signal: AbortSignal) {
    this.#options = options;
    this.#signal = signal;
  }

  async try(name: string, script: Script): Promise<void> {
    const { out, shrink: isShrunk } = this.#options;
    const startMs = performance.now();
    const found = await runScript(script, {
      logs: join(out, `${name}-logs`),
      signal: this.#signal,
      onStep: (step, index) => {
        const seconds = Math.round((performance.now() - startMs) / 1_000);
        console.error(`${name} ${index + 1}/${script.steps.length} ${seconds}s ${stepText(step)}`);
        this.result.steps++;
      },
    });
    this.result.scripts++;
    console.error(`${name} ${found === undefined ? 'ok' : `FAILED: ${found.message}`}`);
    if (found === undefined) return;
    const fault = { file: join(out, `${name}.txt`), message: found.message };
    this.result.faults.push(fault);
    const save = (failing: Script): void => {
      mkdirSync(out, { recursive: true });
      writeFileSync(fault.file, `# ${fault.message.replaceAll('\n', ' ')}\n${scriptText(failing)}`);
    };
    save(found.script);
    if (!isShrunk) return;
    const attempt = async (shorter: Script) => {
      console.error(`${name} tries ${shorter.steps.length} steps`);
      const again = await runScript(shorter, { signal: this.#signal });
      if (again === undefined || kindOf(again) !== kindOf(found)) return undefined;
      fault.message = again.message;
      return again.script;
    };
    for await (const shorter of shrink(found.script, attempt)) save(shorter);
  }
}

async function search(options: Options): Promise<void> {
  const stop = new AbortController();
  for (const name of ['SIGINT', 'SIGTERM']) process.on(name, () => stop.abort());
  if (options.minutes) setTimeout(() => stop.abort(), options.minutes * 60_000).unref();
  const running = new Search(options, stop.signal);
  try {
    for (const { name, script } of scriptsOf(options)) await running.try(name, script);
  } catch (error) {
    if (error !== stop.signal.reason) throw error;
  }
  const { scripts, steps, faults } = running.result;
  const minutes = Number((performance.now() / 60_000).toFixed(1));
  const lines = [
    ...faults.map(({ file }) => `${readFileSync(file, 'utf8')}# pnpm operator --replay ${file}\n`),
    `scripts: ${scripts}, steps: ${steps}, minutes: ${minutes}, faults: ${faults.length}`,
  ];
  console.log(options.json ? JSON.stringify({ ...running.result, minutes }) : lines.join('\n'));
  process.exitCode = faults.length === 0 ? 0 : 1;
}

function optionsOrExit(): Options {
  try {
    const options = readOptions();
    if (options.help || options.plan || process.getuid?.() === 0) return options;
    throw new Error('mounts and loop devices need root');
  } catch (error) {
    console.error(`operator: ${(error as Error).message}; see 'pnpm operator --help'`);
    return process.exit(2);
  }
}

const options = optionsOrExit();
if (options.help) console.log(HELP);
else if (options.plan) {
  const script = options.replayed ?? plan(options.seed, options.steps);
  console.log(options.json ? JSON.stringify(script) : scriptText(script).trimEnd());
} else await search(options);
