/**
 * The program behind ./callers.ts: random calls on a few names of a directory that other callers use at
 * the same time. Arguments: the directory, a name of its own for the files it makes, a seed, how many calls.
 */
import {
  closeSync,
  constants,
  fstatSync,
  linkSync,
  openSync,
  readFileSync,
  renameSync,
  statSync,
  unlinkSync,
  writeSync,
} from 'node:fs';
import { constants as os } from 'node:os';
import koffi from 'koffi';
import type { AnsweredCommand, NameCall } from '../../model/one-order.ts';
import { seeded } from '../support/random-use.ts';

const [directory = '', own = '', seed = '0', count = '0'] = process.argv.slice(2);
const random = seeded(Number(seed));
const NAMES = ['a', 'b', 'c'];
const AT_FDCWD = -100;
const RENAME_FLAG = { replace: 0, noreplace: 1, exchange: 2 } as const;
const renameat2 = koffi
  .load(null)
  .func('int renameat2(int a, const char *o, int b, const char *n, unsigned int f)');

const at = (name: string): string => `${directory}/${name}`;

function pick<T>(values: readonly T[]): T {
  return values[random(values.length)] as T;
}

function callAtRandom(): NameCall {
  const [name, to] = [pick(NAMES), pick(NAMES)];
  const flag = pick(['replace', 'replace', 'noreplace', 'exchange'] as const);
  return pick<NameCall>([
    { op: 'look', name },
    { op: 'look', name: to },
    { op: 'look', name },
    { op: 'replace', name },
    { op: 'replace', name: to },
    { op: 'create', name, exclusive: random(2) === 0 },
    { op: 'unlink', name },
    { op: 'link', name, to },
    { op: 'rename', name, to, flag },
  ]);
}

/** Makes a file that holds its own inode number, so that whoever reads it can tell that it is whole. */
function makeFile(): string {
  const fd = openSync(at(own), 'wx');
  const inode = String(fstatSync(fd).ino);
  writeSync(fd, inode);
  closeSync(fd);
  return inode;
}

function inodeBehind(fd: number): string {
  try {
    const inode = String(fstatSync(fd).ino);
    const text = readFileSync(fd, 'utf8');
    return text === '' || text === inode ? inode : `${inode} with the content of ${text}`;
  } finally {
    closeSync(fd);
  }
}

function done(result: unknown): string {
  if (typeof result !== 'number' || result === 0) return 'ok';
  const errno = koffi.errno();
  return Object.entries(os.errno).find(([, number]) => number === errno)?.[0] ?? String(errno);
}

function act(call: NameCall): string {
  const path = at(call.name);
  switch (call.op) {
    case 'replace':
      renameSync(at(own), path);
      return 'ok';
    case 'create': {
      const exclusive = call.exclusive ? constants.O_EXCL : 0;
      return inodeBehind(openSync(path, constants.O_RDWR | constants.O_CREAT | exclusive));
    }
    case 'look':
      return random(2) === 0 ? String(statSync(path).ino) : inodeBehind(openSync(path, 'r'));
    case 'unlink':
      return done(unlinkSync(path));
    case 'link':
      return done(linkSync(path, at(call.to)));
    case 'rename':
      return done(renameat2(AT_FDCWD, path, AT_FDCWD, at(call.to), RENAME_FLAG[call.flag]));
  }
}

/** Nanoseconds of the machine's clock that never goes back, the same for all processes. */
function nowNs(): number {
  return Number(process.hrtime.bigint());
}

function answerTo(call: NameCall): AnsweredCommand {
  const made = call.op === 'replace' ? makeFile() : undefined;
  const startNs = nowNs();
  let answer: string;
  try {
    answer = act(call);
  } catch (error) {
    answer = (error as NodeJS.ErrnoException).code ?? String(error);
  }
  const endNs = nowNs();
  return { call, startNs, endNs, answer: answer === 'ok' && made !== undefined ? made : answer };
}

const answers: AnsweredCommand[] = [];
process.once('message', () => {
  while (answers.length < Number(count)) answers.push(answerTo(callAtRandom()));
  process.send?.(answers, () => process.disconnect?.());
});
process.send?.('ready');
