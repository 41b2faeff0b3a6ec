/** Works the dashboard's dialogs as a user does, by their button or by the command that they print. */
import type { Locator, Page } from 'playwright-core';
import { runProgram } from '../cluster/command-line.ts';
import { LAUNCHER } from '../demo/launcher.ts';

/** Values by the label of their field. `true` ticks a box. */
export type DialogFields = Readonly<Record<string, string | true>>;

/** Opens a dialog by its button, and fills it. */
export async function openDialog(
  page: Page,
  opener: string | RegExp,
  fields: DialogFields = {},
): Promise<Locator> {
  await page.getByRole('button', { name: opener, exact: true }).first().click();
  const dialog = page.getByRole('dialog');
  for (const [label, value] of Object.entries(fields)) {
    const field = dialog.getByLabel(label).first();
    if (value === true) await field.check();
    else if ((await field.evaluate((element) => element.tagName)) === 'SELECT')
      await field.selectOption(value);
    else await field.fill(value);
  }
  return dialog;
}

/** Submits the open dialog, and waits until it has closed. Throws what it shows instead. */
export async function submitDialog(page: Page): Promise<void> {
  const dialog = page.getByRole('dialog');
  await dialog.locator('[type=submit]').click();
  await dialog.getByRole('alert').or(page.locator('body:not(:has([role=dialog]))')).waitFor();
  const problems = await dialog.getByRole('alert').allTextContents();
  if (problems.length > 0) throw new Error(problems.join('\n'));
}

/** Closes the open dialog without doing anything. */
export async function closeDialog(page: Page): Promise<void> {
  await page.getByRole('dialog').getByRole('button', { name: 'Close' }).click();
  await page.getByRole('dialog').waitFor({ state: 'detached' });
}

/** The command that a dialog prints for these fields. The dialog is closed again. */
export async function printedBy(
  page: Page,
  opener: string | RegExp,
  fields: DialogFields = {},
): Promise<string> {
  const line = await (await openDialog(page, opener, fields)).locator('code.command').textContent();
  await closeDialog(page);
  return line ?? '';
}

/** Where a command is run, and what its user types into it. */
interface Terminal {
  readonly dataDirectory: string;
  readonly directory: string;
  readonly input?: string;
  /** The input comes from a terminal, where Ctrl-D ends a part of it, and not from a pipe. */
  readonly isTyped?: boolean;
}

/** Gives a line to a shell as it is. Resolves with its output, and throws when it fails. */
export async function runAsPrinted(
  line: string,
  { dataDirectory, directory, input = '', isTyped }: Terminal,
): Promise<string> {
  const shell = isTyped ? 'SHELL=$BASH script -qec "$LINE" /dev/null' : 'eval "$LINE"';
  const script = `holdfast() { "$LAUNCHER" "$@"; }; export -f holdfast; cd "$HERE" && printf %s "$INPUT" | ${shell}`;
  const env = { LAUNCHER, HOLDFAST_DATA: dataDirectory, HERE: directory, INPUT: input, LINE: line };
  const { status, stdout, stderr } = await runProgram('bash', ['-c', script], { env });
  if (status !== 0) throw new Error(`${line}\nended with ${status}: ${stderr || stdout}`);
  return stdout;
}
