/** Shortens a script that fails. Each try costs a cluster, so the cuts that are likely to gain most come first. Pure. */
import { applicable, type Script, type Step, scriptText } from './script.ts';

/** Runs a script. Resolves to its part up to the step that has failed, if it fails in the same way as the first did. */
export type Attempt = (script: Script) => Promise<Script | undefined>;

/** Yields ever shorter scripts that fail. No single step can be taken from the last one. */
export async function* shrink(failing: Script, attempt: Attempt): AsyncGenerator<Script> {
  const tried = new Set([scriptText(failing)]);
  let best = failing;
  for (let isStuck = false; !isStuck;) {
    isStuck = true;
    for (const cut of cutsOf(best)) {
      // The model tells at no cost which steps needed those that are cut: they no longer apply, or are refused.
      const hasRefusals = applicable(best, true).steps.length < best.steps.length;
      const script = applicable(cut(best), !hasRefusals);
      const canFail = script.steps.at(-1)?.line === best.steps.at(-1)?.line;
      if (!canFail || tried.has(scriptText(script))) continue;
      tried.add(scriptText(script));
      const shorter = await attempt(script);
      if (shorter === undefined) continue;
      [best, isStuck] = [shorter, false];
      tried.add(scriptText(best));
      yield best;
    }
  }
}

type Cut = (script: Script) => Script;

/** The last step is never cut by itself, since it is the one that fails. */
function cutsOf({ steps }: Script): Cut[] {
  const dropping =
    (goes: (step: Step) => boolean): Cut =>
    (script) => ({
      ...script,
      steps: script.steps.filter((step, index, all) => index === all.length - 1 || !goes(step)),
    });
  const lines = steps.slice(0, -1).map(({ line }) => line);
  const verbOf = (line: string): string => /^[a-z]+(?: [a-z]{2,}\b(?!:))?/.exec(line)?.[0] ?? line;
  const kinds = [...Map.groupBy(lines, verbOf).values()].sort((a, b) => b.length - a.length);
  const creations = lines.filter((line) => line.startsWith('volume create'));
  return [
    (script) => ({ peers: 1, steps: script.steps.map(({ line }) => ({ line })) }),
    (script) => ({ ...script, peers: 1 }),
    (script) => applicable(script, true),
    ...creations.map((creation) => dropping(({ line }) => line === creation)),
    ...kinds.map((kind) => dropping(({ line }) => kind.includes(line))),
    ...steps.toReversed().map((_, age) => atAge(age + 1, () => [])),
    ...steps.map((_, age) => atAge(age, ({ line }) => [{ line }])),
  ];
}

/** Changes the step that has so many after it. */
function atAge(age: number, change: (step: Step) => Step[]): Cut {
  return (script) => ({
    ...script,
    steps: script.steps.flatMap((step, index, all) =>
      index === all.length - 1 - age ? change(step) : step,
    ),
  });
}
