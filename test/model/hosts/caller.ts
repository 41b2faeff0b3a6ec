/** A program on one host that does something at random to a volume that others use too. */
import { HoldfastError, type LockRequest } from '@holdfast/protocol';
import type { Random } from '../../simulation/random.ts';
import { anyAttributeCall, anyContentCall, anyWrite, callOnFile, statOn } from './file-calls.ts';
import { type AttributeCall, type ContentCall, FIRST_MODE } from './file-rules.ts';
import type { CallNotes, History } from './history.ts';
import type { Request, TestHost } from './host.ts';
import type { KnownInodes } from './known-inodes.ts';
import { nodeOf } from './mount.ts';
import type { NameCall, NameChange, Place } from './name-rules.ts';
import { inPages, pageOf } from './paged-listing.ts';
import { pause } from './virtual-time.ts';

const NAMES = ['a', 'b', 'c'];
const RENAME_FLAGS = ['replace', 'replace', 'noreplace', 'exchange'] as const;

/** How often a caller looks up a name while it waits for a change, and milliseconds in between. */
const LOOKS = 8;
const LOOK_AGAIN_MS = 200;

/** Changes of a host that has moved in, and milliseconds in between: enough for all to hold their directories. */
const WORK_CALLS = 24;
const WORK_PAUSE_MS = 500;
const LOG_PAUSE_MS = 400;
/** The same in a directory that all hosts change: enough for it to become no-cache, and for the rest to be cached again. */
const SHARED_CALLS = 120;
const SHARED_PAUSE_MS = 120;
/** Further calls there, which follow so closely that the hosts take turns. */
const BUSY_CALLS = 400;
const BUSY_PAUSE_MS = 2;
/** Calls on files of a host that has moved in. */
const FILE_CALLS = 150;
/** Milliseconds between them when some are looks at another host's files. */
const READ_PAUSE_MS = 40;
/** Directories of a host with several tasks, and how often it goes through all of them. */
const TASKS = 4;
const TASK_ROUNDS = 30;

/** What {@link Caller} works with. */
export interface CallerOptions {
  readonly number: number;
  /** All callers of its host. */
  readonly onHost: readonly number[];
  /** An fsync has returned. */
  readonly onSynced: () => void;
  readonly host: TestHost;
  readonly history: History;
  readonly known: KnownInodes;
  readonly random: Random;
}

/** Files that a caller has open at most. */
const OPEN_MAX = 3;

/** Calls come one after the other. */
export class Caller {
  readonly #options: CallerOptions;
  /** Files that are open here: they are there until they are closed, whatever becomes of their names. */
  readonly #open: number[] = [];

  constructor(options: CallerOptions) {
    this.#options = options;
  }

  async act(): Promise<void> {
    const { random } = this.#options;
    const lot = random.unit();
    if (lot < 0.05) await this.#watch();
    else if (lot < 0.15) await this.#sync();
    else if (lot < 0.45) await this.#names(this.#nameCall());
    else if (lot < 0.6 || this.#open.length === 0) await this.#openOne();
    else if (lot < 0.9) await this.#useFile(random.pick(this.#open));
    else await this.#lock(random.pick(this.#open));
  }

  /** Makes a directory for its host in one that is for all, and works in it for a while, as a task of a service does. */
  async moveIn(host: number, { withFiles = false } = {}): Promise<void> {
    const { random } = this.#options;
    const top = { parent: 1, name: 'a' };
    await this.#names({ op: 'create', ...top, kind: 'directory' });
    const all = Number(await this.#names({ op: 'lookup', ...top }));
    if (Number.isNaN(all)) return;
    const place = { parent: all, name: NAMES[host] as string };
    const parent = Number(await this.#names({ op: 'create', ...place, kind: 'directory' }));
    for (let call = 0; call < WORK_CALLS && !Number.isNaN(parent); call += 1) {
      await pause(random.around(WORK_PAUSE_MS));
      if (call >= WORK_CALLS - 4 && random.chance(0.3)) await this.#overlook(all);
      const made = { parent, name: 'c' };
      await this.#names(
        call % 2 === 0 ? { op: 'create', ...made, kind: 'directory' } : { op: 'rmdir', ...made },
      );
    }
    if (withFiles && !Number.isNaN(parent)) await this.#useFiles(all, parent);
  }

  /** Works in several directories beside those of other hosts, and now and then has all of them recalled. */
  async runTasks(host: number): Promise<void> {
    const { random } = this.#options;
    const own: number[] = [];
    for (let task = 0; task < TASKS; task += 1) {
      const place = { parent: 1, name: `${host}-${task}` };
      const made = Number(await this.#names({ op: 'create', ...place, kind: 'directory' }));
      if (!Number.isNaN(made)) own.push(made);
    }
    for (let round = 0; round < TASK_ROUNDS; round += 1) {
      await pause(random.around(WORK_PAUSE_MS));
      for (const parent of own) await this.#useFileIn(parent);
      if (random.chance(0.05)) await this.#overlook(1);
    }
  }

  /** Changes files in its host's directory all the time, and keeps looking at those of the next host. After {@link moveIn}. */
  async workAndRead(host: number): Promise<void> {
    const { random } = this.#options;
    const find = async (parent: number, name: string): Promise<number> =>
      Number(await this.#names({ op: 'lookup', parent, name }));
    const all = await find(1, 'a');
    if (Number.isNaN(all)) return;
    const own = await find(all, NAMES[host] as string);
    const other = await find(all, NAMES[(host + 1) % NAMES.length] as string);
    for (let call = 0; call < FILE_CALLS && !Number.isNaN(own + other); call += 1) {
      await pause(random.around(READ_PAUSE_MS));
      const lot = random.unit();
      if (lot < 0.7) await this.#useFileIn(own);
      else if (lot < 0.75) await this.#list(other);
      else await this.#readOne({ parent: other, name: random.pick(NAMES) });
    }
  }

  async #readOne(place: Place): Promise<void> {
    await this.close();
    await this.#openOne(place);
    const [file] = this.#open;
    if (file !== undefined) await this.#lookAtFile(file);
    await this.close();
  }

  /** Works mostly in its own directory, sometimes in one below that, and seldom in that of another host. */
  async #useFiles(all: number, own: number): Promise<void> {
    const { random } = this.#options;
    const below = { parent: own, name: 's' };
    for (let call = 0; call < FILE_CALLS; call += 1) {
      await pause(random.around(random.chance(0.08) ? 1_500 : 20));
      const lot = random.unit();
      if (lot < 0.04) await this.#names({ op: 'create', ...below, kind: 'directory' });
      else if (lot < 0.07) await this.#names({ op: 'rmdir', ...below });
      else if (lot < 0.12) await this.#names({ op: 'list', parent: 1 });
      else if (lot < 0.15) await this.#names({ op: 'links', ino: all });
      else if (lot < 0.18) await this.#search(all);
      else if (lot < 0.65) await this.#useFileIn(own);
      else {
        const place = lot < 0.97 ? below : { parent: all, name: random.pick(NAMES) };
        const parent = Number(await this.#names({ op: 'lookup', ...place }));
        if (!Number.isNaN(parent)) await this.#useFileIn(parent);
      }
    }
  }

  /** Begins a listing, misses enough names to have a page asked for ahead, and lists all. Nobody may change the names meanwhile. */
  async #search(parent: number): Promise<void> {
    await pageOf(this.#options.host, parent).catch(isRefused);
    for (const name of 'uvwx') await this.#names({ op: 'lookup', parent, name });
    await this.#names({ op: 'list', parent, isPaged: true });
  }

  /** Open files often get a second name here, or lose their last. */
  async #useFileIn(parent: number): Promise<void> {
    const { random } = this.#options;
    const place = (): Place => ({ parent, name: random.pick(NAMES) });
    const lot = random.unit();
    const file = this.#open.length > 0 ? random.pick(this.#open) : undefined;
    if (lot < 0.2 || file === undefined) {
      const at = place();
      await this.#names({ op: 'create', ...at, kind: 'file' });
      await this.#openOne(at);
      if (random.chance(0.4)) await this.#names({ op: 'unlink', ...at });
    } else if (lot < 0.3) await this.#names({ op: 'link', ...place(), ino: file });
    else if (lot < 0.4) await this.#names({ op: 'unlink', ...place() });
    else if (lot < 0.5) await this.#names(this.#callIn(place));
    else if (lot < 0.55) await this.#names({ op: 'links', ino: file });
    else if (lot < 0.6) await this.#sync();
    else if (lot < 0.67) await this.#lock(file);
    else await this.#useFile(file);
  }

  /** Makes a file for its host beside those of the others, and keeps writing it, as a task does with its log. */
  async keepLog(host: number): Promise<void> {
    const { random } = this.#options;
    const place = { parent: 1, name: NAMES[host] as string };
    await this.#names({ op: 'create', ...place, kind: 'file' });
    await this.#openOne(place);
    for (let call = 0; call < WORK_CALLS; call += 1) {
      await pause(random.around(LOG_PAUSE_MS));
      const [file] = this.#open;
      if (file !== undefined) await this.#content(file, anyWrite(random));
      if (call >= WORK_CALLS - 6 && random.chance(0.4)) await this.act();
    }
  }

  /** Keeps using a directory that all hosts change, as an application does with its uploads, and looks beside it. */
  async share(isBusy = false): Promise<void> {
    const { random } = this.#options;
    const top = { parent: 1, name: 'a' };
    await this.#names({ op: 'create', ...top, kind: 'directory' });
    await this.#names({ op: 'create', parent: 1, name: 'b', kind: 'file' });
    const parent = Number(await this.#names({ op: 'lookup', ...top }));
    const inside = (): Place => ({ parent, name: random.pick(NAMES) });
    const calls = SHARED_CALLS + (isBusy ? BUSY_CALLS : 0);
    for (let call = 0; call < calls && !Number.isNaN(parent); call += 1) {
      const isInHurry = call >= SHARED_CALLS;
      await pause(random.around(isInHurry ? BUSY_PAUSE_MS : SHARED_PAUSE_MS));
      // A rename into the directory would have it cached again.
      const lot = Math.max(random.unit(), isInHurry ? 0.01 : 0);
      const file = this.#open.at(-1);
      const beside = { parent: 1, name: random.pick(NAMES.slice(1)) };
      if (lot < 0.005) await this.#names(this.#rename(beside, inside()));
      else if (lot < 0.01) await this.#names(this.#rename(inside(), beside));
      else if (lot < 0.25) await this.#names({ op: 'lookup', ...beside });
      else if (lot < 0.35 || file === undefined) await this.#openOne(inside());
      else if (lot < 0.6) await this.#useFile(file);
      else await this.#names(this.#callIn(inside));
    }
  }

  /** A call on names of files in one directory. */
  #callIn(place: () => Place): NameCall {
    const lot = this.#options.random.between(0, 9);
    if (lot < 3) return this.#fileOrSymlink(place());
    if (lot < 4) return { op: 'unlink', ...place() };
    if (lot < 5) return this.#rename(place(), place());
    return lot < 6 ? { op: 'list', parent: place().parent } : { op: 'lookup', ...place() };
  }

  /** Lists the directory that is for all and looks at what it has. */
  async #overlook(all: number): Promise<void> {
    for (const [, ino] of await this.#list(all)) await this.#names({ op: 'links', ino });
  }

  /** As fsync(2): what the host did before is never lost again, if this says so. */
  async #sync(): Promise<void> {
    const { history, host, onHost, onSynced } = this.#options;
    const { moment } = history;
    const node = nodeOf(this.#open.at(-1) ?? 1);
    const how = { dataOnly: false };
    const sync: Request<void> = (fileSystem, context) => fileSystem.sync(node, how, context);
    const isDone = await host.request(sync).then(() => true, isRefused);
    if (!isDone) return;
    history.synced(onHost, moment);
    onSynced();
  }

  /** Looks up one name again and again: finds a host that goes on showing what others have changed. */
  async #watch(): Promise<void> {
    const place = this.#place();
    for (let look = 0; look < LOOKS; look += 1) {
      await this.#names({ op: 'lookup', ...place });
      await pause(this.#options.random.around(LOOK_AGAIN_MS));
    }
  }

  /** Looks at everything that has a name. */
  async lookAtAll(): Promise<void> {
    const left = [1];
    for (let parent = left.pop(); parent !== undefined; parent = left.pop()) {
      for (const [, ino] of await this.#list(parent)) {
        await this.#names({ op: 'links', ino });
        if (this.#options.known.isFile(ino)) await this.#lookAtFile(ino);
        else if (this.#options.known.isSymlink(ino)) await this.#names({ op: 'readlink', ino });
        else left.push(ino);
      }
    }
  }

  async #list(parent: number): Promise<readonly (readonly [name: string, ino: number])[]> {
    const answer = await this.#names({ op: 'list', parent });
    const entries = answer.split(' ').map((entry) => entry.split('='));
    return entries.flatMap(([name, ino]) => (name && ino ? [[name, Number(ino)] as const] : []));
  }

  /** As open(2): the kernel finds the name first. */
  async #openOne(place = this.#place()): Promise<void> {
    const { host, known } = this.#options;
    if (this.#open.length === OPEN_MAX) await this.close(1);
    const { restarts } = host;
    const ino = Number(await this.#names({ op: 'lookup', ...place }));
    if (known.isSymlink(ino)) await this.#names({ op: 'readlink', ino });
    if (!known.isFile(ino)) return;
    // When it was removed in between, the kernel would look for the name once more.
    if (!(await host.open(nodeOf(ino)).catch(isGone))) return;
    this.#open.push(ino);
    // A new mount daemon does not know what its predecessor had found, and may have forgotten the file before it was open.
    if (host.restarts !== restarts) await this.close();
  }

  /** Closes files, the oldest first. */
  async close(count = OPEN_MAX): Promise<void> {
    const { number, history, host } = this.#options;
    for (const ino of this.#open.splice(0, count)) {
      await history.run(number, { about: 'lock', ino, call: { op: 'unlock' } }, async () => {
        await host.close(nodeOf(ino), this.#owner);
        return 'ok';
      });
    }
  }

  /** What was open is stale. */
  lose(): void {
    this.#open.length = 0;
  }

  get #owner(): string {
    return String(this.#options.number);
  }

  #place(): Place {
    const { random, known } = this.#options;
    // Mostly where nobody else works, as the tasks of a service do.
    const own = random.chance(0.6) ? known.own : undefined;
    const parent = own ?? (random.chance(0.3) ? 1 : random.pick(known.directories(5)));
    return { parent, name: random.pick(NAMES) };
  }

  #fileOrSymlink(place: Place): NameCall {
    const { random } = this.#options;
    if (random.chance(0.85)) return { op: 'create', ...place, kind: 'file' };
    return { op: 'create', ...place, kind: 'symlink', target: `to-${random.between(0, 9_999)}` };
  }

  #rename(from: Place, to: Place): NameCall {
    return { op: 'rename', ...from, to, flag: this.#options.random.pick(RENAME_FLAGS) };
  }

  #nameCall(): NameCall {
    const { random } = this.#options;
    const place = this.#place();
    const lot = random.between(0, 19);
    if (lot < 5) return this.#fileOrSymlink(place);
    if (lot < 7) return { op: 'create', ...place, kind: 'directory' };
    if (lot < 11) return { op: 'lookup', ...place };
    if (lot < 13) return { op: 'unlink', ...place };
    if (lot < 14) return { op: 'rmdir', ...place };
    if (lot < 17) return this.#rename(place, this.#place());
    if (lot < 18) return { op: 'list', parent: place.parent };
    const file = this.#open.at(-1);
    if (file === undefined) return { op: 'links', ino: place.parent };
    return lot < 19 ? { op: 'link', ...place, ino: file } : { op: 'links', ino: file };
  }

  async #names(call: NameCall): Promise<string> {
    const { number, history, known } = this.#options;
    return history.run(number, { about: 'names', call }, async (notes) => {
      const answer = await this.#doNames(call, notes);
      known.learn(notes.found);
      return answer;
    });
  }

  async #doNames(call: NameCall, notes: CallNotes): Promise<string> {
    const { host } = this.#options;
    if (call.op === 'readlink')
      return host.request((fileSystem, context) => fileSystem.readLink(nodeOf(call.ino), context));
    if (call.op === 'links') {
      const { attributes } = await statOn(host, call.ino);
      return String(attributes.nlink);
    }
    const parent = nodeOf(call.parent);
    if (call.op === 'lookup') {
      const { name } = call;
      const { node, attributes } = await host.look(
        `${call.parent}/${name}`,
        (fileSystem, context) => fileSystem.lookup(parent, name, context),
      );
      notes.found.set(node.ino, attributes.kind);
      return String(node.ino);
    }
    if (call.op === 'list') {
      const entries = call.isPaged
        ? await inPages(host, call.parent)
        : (await pageOf(host, call.parent, { count: 100 })).entries;
      for (const { node, attributes } of entries) notes.found.set(node.ino, attributes.kind);
      const names = entries.map(({ name, node }) => `${name}=${node.ino}`);
      return names.sort().join(' ');
    }
    const answer = await host.change(keysOf(call), changeOf(call), notes);
    if (call.op === 'create') {
      notes.found.set(Number(answer), call.kind);
      this.#options.known.made(Number(answer));
    }
    return answer;
  }

  async #useFile(ino: number): Promise<void> {
    const { random } = this.#options;
    if (random.chance(0.75)) return this.#content(ino, anyContentCall(random));
    // Several, so that one finds what another has left in a cache.
    for (let call = 0; call < 3 && this.#open.includes(ino); call += 1)
      await this.#attributes(ino, anyAttributeCall(random));
  }

  async #content(ino: number, call: ContentCall): Promise<void> {
    const { number, history, host } = this.#options;
    const what = { about: 'content', ino, call } as const;
    await history.run(number, what, (notes) => callOnFile(host, what, notes));
  }

  async #attributes(ino: number, call: AttributeCall): Promise<void> {
    const { number, history, host } = this.#options;
    const what = { about: 'attributes', ino, call } as const;
    await history.run(number, what, (notes) => callOnFile(host, what, notes));
  }

  async #lookAtFile(ino: number): Promise<void> {
    await this.#content(ino, { op: 'read' });
    await this.#attributes(ino, { op: 'mode' });
    await this.#attributes(ino, { op: 'list-xattrs' });
  }

  async #lock(ino: number): Promise<void> {
    const { number, history, host, random } = this.#options;
    const op = random.chance(0.5) ? 'lock' : 'unlock';
    const lock: LockRequest = {
      family: 'posix',
      type: op === 'lock' ? 'write' : 'unlock',
      start: 0,
      end: 1,
      owner: this.#owner,
      pid: number,
    };
    const set: Request<string> = async (fileSystem, context) => {
      await fileSystem.setLock(nodeOf(ino), lock, { wait: false }, context);
      return 'ok';
    };
    const call = { about: 'lock', ino, call: { op } } as const;
    await history.run(number, call, (notes) => host.request(set, notes));
  }
}

/** The keys under which the kernel keeps what a call changes. */
function keysOf(call: NameChange): readonly string[] {
  const keys = [`${call.parent}`];
  if (call.op === 'create') return keys;
  if (call.op === 'link') return [...keys, `${call.ino}`];
  const places = call.op === 'rename' ? [call, call.to] : [call];
  return [...keys, ...places.map(({ parent, name }) => `${parent}/${name}`)];
}

/** The request that changes names. */
function changeOf(call: NameChange): Request<string> {
  const { name } = call;
  const parent = nodeOf(call.parent);
  return async (fileSystem, context) => {
    switch (call.op) {
      case 'create': {
        const target = call.kind === 'symlink' ? call.target : '';
        const how = { kind: call.kind, mode: FIRST_MODE, rdev: 0, target, exclusive: true };
        return String((await fileSystem.create(parent, name, how, context)).node.ino);
      }
      case 'unlink':
        await fileSystem.unlink(parent, name, context);
        return 'ok';
      case 'rmdir':
        await fileSystem.removeDirectory(parent, name, context);
        return 'ok';
      case 'link':
        await fileSystem.link(nodeOf(call.ino), parent, name, context);
        return 'ok';
      case 'rename': {
        const to = { parent: nodeOf(call.to.parent), name: call.to.name };
        await fileSystem.rename({ parent, name }, to, call.flag, context);
        return 'ok';
      }
    }
  };
}

function isRefused(error: unknown): false {
  if (!(error instanceof HoldfastError)) throw error;
  return false;
}

/** Whether what was to be opened is gone, or stale. */
function isGone(error: unknown): false {
  if (error instanceof HoldfastError && ['ESTALE', 'SESSION_EXPIRED'].includes(error.code))
    return false;
  throw error;
}
