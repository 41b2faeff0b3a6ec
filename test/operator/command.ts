/** The form of a command that the operator knows. Pure. */
import type { Chooser } from './chooser.ts';
import type { Model } from './model.ts';
import type { World } from './world.ts';

/** The names in braces. */
type Blanks<Template> = Template extends `${string}{${infer Name}}${infer Rest}`
  ? Name | Blanks<Rest>
  : never;

/** What a command with its own {@link Entry.run} works with. */
export interface Turn {
  readonly world: World;
  /** The whole line. */
  readonly line: string;
  readonly before: Model;
  /** Where the manual leaves the product a choice, `run` checks that choice and notes it here. */
  readonly after: Model;
  /** Whether the model expects it to fail. */
  readonly isRefused: boolean;
}

/** All that the operator knows about a command. `Words` has what stands in the blanks of its line. */
export interface Entry<Words> {
  /** How likely it is beside the others, 1 by default. Once it has been given n times, that is divided by n + 1. */
  readonly weight?: number;
  /** Fills the blanks, if there are any. */
  choose?(choose: Chooser, model: Model): Words;
  /** Changes the model. Throws Refusal or Inapplicable. */
  apply(model: Model, words: Words): void;
  /** Does it, and checks what the model cannot show. By default the line is given to `holdfast`. */
  run?(turn: Turn, words: Words): Promise<unknown>;
  /** Whether its own `run` may be hit by a kill, and then begun again. The default always may. */
  readonly isRepeatable?: true;
}

type AnyWords = Readonly<Record<string, string>>;

/** An entry with its line. */
export interface Command extends Entry<AnyWords> {
  readonly template: string;
  /** The words of a line, if it is one of this command. */
  read(line: string): AnyWords | undefined;
  write(words: AnyWords): string;
}

const BLANK = /\{(\w+)\}/g;

/** A blank stands for one word, but `{options}` at the end for any number of them. */
export function command<Template extends string>(
  template: Template,
  entry: Entry<Readonly<Record<Blanks<Template>, string>>>,
): Command {
  const pattern = template
    .replaceAll(/[$*.]/g, '\\$&')
    .replace(/ \{options\}$/, '(?: |$)(?<options>.*)')
    .replaceAll(BLANK, "(?<$1>'[^']*'|\\S+)");
  const form = new RegExp(`^${pattern}$`);
  return {
    ...(entry as Entry<AnyWords>),
    template,
    read(line) {
      const match = form.exec(line);
      return match === null ? undefined : { ...match.groups };
    },
    write: (words) => template.replaceAll(BLANK, (_, name: string) => words[name] ?? '').trim(),
  };
}
