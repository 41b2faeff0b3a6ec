/** Holds the errors of commands to the table of docs/reference/errors.md. */
import { readFileSync } from 'node:fs';
import { expectThat, Failure, Fault, patiently } from './fault.ts';

const PAGE = readFileSync(new URL('../../docs/reference/errors.md', import.meta.url), 'utf8');
const ROW = /^\| `(?<code>\w+)` \|[^|]+\| (?<kind>\w+) \|[^|]+\|[^|]+\| (?<status>\d) \|/gm;
const ROWS = new Map(PAGE.matchAll(ROW).map(({ groups = {} }) => [groups['code'], groups]));

/** Whether a kill explains it: the page calls it an outage, or it says itself that it will pass. */
export function isAftermath({ code, message }: Failure): boolean {
  return (
    ['KILLED', 'UNKNOWN_OUTCOME'].includes(code) ||
    ROWS.get(code)?.['kind'] === 'outage' ||
    /try again/.test(message)
  );
}

/** Repeats `work` while a kill explains its failures. */
export function afterKill(work: () => Promise<unknown>): Promise<void> {
  return patiently('the command to work again', work, isAftermath);
}

/** Throws a Fault unless `work` is refused with this code, and with the exit status that the page gives it. */
export async function expectRefusal(work: Promise<unknown>, code: string): Promise<void> {
  try {
    await work;
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    expectThat(error.code === code, `it must be refused with ${code}, but says ${error.message}`);
    const row = ROWS.get(code);
    expectThat(row?.['kind'] === 'refusal', `${code} is no documented refusal`);
    const { status = Number(row['status']) } = error;
    expectThat(`${status}` === row['status'], `${code} ends with exit status ${status}`);
    return;
  }
  throw new Fault(`it must be refused with ${code}, but was done`);
}
