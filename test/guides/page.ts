/** Reads the commands of a guide, and what they print. */
import { readFileSync } from 'node:fs';

/** One command of a page, as its reader types it. */
export interface GuideCommand {
  /** Who types it: host1, host2, ..., or `build`, where the image is made. Several, with commas, do so at the same time. */
  readonly at: string;
  readonly text: string;
  /** Lines that the page shows below it; `…` stands for anything. */
  readonly shown: readonly string[];
  /** The heading above it. */
  readonly section: string;
  /** PAGE:LINE, for people. */
  readonly place: string;
}

/** A prompt of the guides: `host1# `, `host1,host2# ` or `build$ `. */
const PROMPT = /^(host\d(?:,host\d)*|build)[#$] (.*)$/;

/** The end of a document that a command reads from the lines below it. */
const HERE = /<<'(\w+)'$/m;

/** The commands in the page's blocks of kind `console`, in their order. A line that ends with \ goes on. */
export function commandsOf(path: string): GuideCommand[] {
  const commands: { at: string; text: string; shown: string[]; section: string; place: string }[] =
    [];
  let isConsole = false;
  let isOpen = false;
  let section = '';
  readFileSync(path, 'utf8')
    .split('\n')
    .forEach((line, index) => {
      const last = commands.at(-1);
      if (line.startsWith('```')) isConsole = line === '```console';
      else if (!isConsole) section = /^## (.*)$/.exec(line)?.[1] ?? section;
      else if (isOpen && last !== undefined) last.text += `\n${line}`;
      else if (PROMPT.test(line)) {
        const [, at = '', text = ''] = PROMPT.exec(line) ?? [];
        commands.push({ at, text, shown: [], section, place: `${path}:${index + 1}` });
      } else last?.shown.push(line);
      const end = HERE.exec(commands.at(-1)?.text ?? '')?.[1];
      isOpen =
        isConsole &&
        (line.endsWith('\\') || (end !== undefined && !commands.at(-1)?.text.endsWith(`\n${end}`)));
    });
  return commands;
}

/** Whether a line that was printed is one that the page shows. */
export function isShownAs(shown: string, printed: string): boolean {
  const parts = shown.trim().split(/\s+/).join(' ').split('…');
  const escaped = parts.map((part) => RegExp.escape(part));
  return new RegExp(`^${escaped.join('.*')}$`).test(printed.trim().split(/\s+/).join(' '));
}

/** The text of each of the page's blocks of kind `sh`, which name no host. */
export function scriptsOf(path: string): string[] {
  const blocks = readFileSync(path, 'utf8').matchAll(/^```sh\n(.*?)\n```$/gms);
  return Array.from(blocks, ([, script = '']) => script);
}
