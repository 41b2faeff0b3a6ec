/** Does on the hosts of a lab what a guide says, to the letter. */
import type { Host } from '../lab/host.ts';
import type { Lab } from '../lab/lab.ts';
import { type RunResult, run, shellWord } from '../lab/processes.ts';
import { commandsOf, type GuideCommand, isShownAs } from './page.ts';

/** Milliseconds for one command: some wait until data has been copied. */
const COMMAND_MS = 400_000;

/** The root of the tree, which readers have as their working directory. */
const ROOT = new URL('../..', import.meta.url).pathname;

/** What the lab does by itself before: no registry has the image, and nothing can be cloned. */
const PREPARED = /^(git clone|npm run|docker build)\b/;

/** Where a test serves the bucket that a page calls s3.example.com/backups. */
export const BUCKET_ADDRESS = '10.77.0.1:9000';

/** Called with each command before it runs. */
export type Tell = (command: GuideCommand) => void;

/**
 * Follows a page. `…` in a command is a token that was printed before; the hosts have the lab's names and addresses.
 * Throws an Error that names the line when a command fails, or does not print what the page shows.
 * The sections with the headings in `without` are for readers with other hosts.
 */
export async function follow(
  lab: Lab,
  path: string,
  tell: Tell = () => {},
  without: readonly string[] = [],
): Promise<void> {
  let token = '';
  for (const command of commandsOf(path)) {
    if (command.at === 'build' && PREPARED.test(command.text)) continue;
    if (without.includes(command.section)) continue;
    tell(command);
    const text = command.text
      .replaceAll(/\bhost(\d)\b/g, 'h$1')
      .replaceAll(/\b10\.0\.0\.(\d)\b/g, '10.77.0.$1')
      .replaceAll('s3:https://s3.example.com/backups', `s3:http://${BUCKET_ADDRESS}/holdfast`)
      .replaceAll('HFTKN-1-…', token);
    const hosts = command.at.replace('build', 'host1').replaceAll('host', 'h').split(',');
    for (const result of await Promise.all(hosts.map((host) => runLine(lab, host, text)))) {
      token = /HFTKN-1-[0-9a-f-]+/.exec(result.stdout)?.[0] ?? token;
      judge(command, result);
    }
  }
}

/** A pipe into `ssh HOST …` ends on that host. */
function runLine(lab: Lab, name: string, text: string): Promise<RunResult> {
  const [, left = text, other, right = ''] = /^(.*)\| ssh (h\d) (.*)$/.exec(text) ?? [];
  const argv = shell(lab.host(name), left);
  const whole = other === undefined ? argv : pipe(argv, shell(lab.host(other), right));
  return run(whole, { check: false, timeoutMs: COMMAND_MS });
}

function pipe(from: readonly string[], to: readonly string[]): string[] {
  const quoted = (argv: readonly string[]): string => argv.map(shellWord).join(' ');
  return ['bash', '-o', 'pipefail', '-c', `${quoted(from)} | ${quoted(to)}`];
}

function shell(host: Host, text: string): string[] {
  return host.command(['bash', '-o', 'pipefail', '-c', text], { cwd: ROOT });
}

function judge(command: GuideCommand, { status, stdout, stderr }: RunResult): void {
  const printed = stdout.replaceAll(/\bh(\d)\b/g, 'host$1').replaceAll('10.77.0.', '10.0.0.');
  const missing = command.shown.find(
    (line) => line.trim() !== '' && !printed.split('\n').some((other) => isShownAs(line, other)),
  );
  if (status === 0 && missing === undefined) return;
  const wrong = status === 0 ? `does not print '${missing}'` : `ends with status ${status}`;
  throw new Error(`${command.place}: '${command.text}' ${wrong}:\n${stdout}${stderr}`);
}
