/** Backups, prunes and repairs in a repository whose files vanish, rot and come back. */
import { createHash } from 'node:crypto';
import type { SourceEntry, TreeSource } from '@holdfast/file-tree';
import { codeOf, HoldfastError } from '@holdfast/protocol';
import * as fc from 'fast-check';
import { assert, it } from 'vitest';
import { backup } from '../backup.ts';
import type { BackupSnapshot } from '../format/snapshot.ts';
import { SnapshotContent } from '../snapshot-content.ts';
import { flipped, MemoryStore } from '../testing/memory-store.ts';
import { quickSurroundings } from '../testing/quick-surroundings.ts';
import { WatchedStore } from '../testing/watched-store.ts';
import { forgetNamed } from './forget.ts';
import { prune } from './prune.ts';
import { repair } from './repair.ts';
import { initRepository, Repository } from './repository.ts';

/** A volume has the files `0/file` to `2/file`; these are their versions. */
type Versions = readonly number[];

const TARGET = {
  folder: fc.constantFrom('data/', 'data/', 'data/', 'index/', 'index/', 'snapshots/'),
  nth: fc.nat(11),
  at: fc.nat(2_000),
};
const HARM = fc.record({ harm: fc.constantFrom('gone', 'cut', 'flipped', 'back'), ...TARGET });
const WORK = fc.record({
  work: fc.constantFrom('backup', 'two backups', 'forget', 'prune', 'repair', 'full repair'),
  fault: fc.constantFrom('none', 'none', 'crash', 'misread', 'omitted'),
  after: fc.nat(7),
  ...TARGET,
});
type Of<T> = T extends fc.Arbitrary<infer Value> ? Value : never;

const contentOf = (file: number, version = 0): Buffer =>
  createHash('shake256', { outputLength: 200 }).update(`${file} ${version}`).digest();

/** Like a volume, it tells which directories are the same as in the parent. */
function sourceOf(versions: Versions, parent: Versions = []): TreeSource {
  const owner = { uid: 0, gid: 0, mode: 0o700, links: 1, inode: 1n, deviceId: 0n };
  const rest = { size: 200, rdev: 0n, target: '', atimeNs: 0n, ctimeNs: 0n };
  const entry = (name: string, version = 0): SourceEntry => ({
    ...owner,
    ...rest,
    name,
    kind: name === 'file' ? 'file' : 'directory',
    mtimeNs: BigInt(version),
  });
  return {
    root: async () => entry(''),
    xattrs: async () => [],
    async *list(path) {
      if (path !== '') yield entry('file', versions[Number(path)]);
      else
        for (const [file, version] of versions.entries())
          yield { ...entry(`${file}`), ...(version === parent[file] && { unchanged: 'all' }) };
    },
    async open(path, { size, mtimeNs }) {
      const bytes = contentOf(Number(path[0]), Number(mtimeNs));
      const none = async (): Promise<undefined> => undefined;
      const read = async (into: Uint8Array, at: number): Promise<number> => bytes.copy(into, 0, at);
      return { size, read, dataRanges: none, changedRanges: none, close: none };
    },
  };
}

const { config, key, surroundings } = await initRepository({
  store: new MemoryStore(),
  password: 'secret',
  cost: { N: 1024, r: 8, p: 1 },
  surroundings: quickSurroundings(),
});

class Model {
  readonly #store = new MemoryStore();
  readonly #backups = new Map<string, { snapshot: BackupSnapshot; versions: Versions }>();
  readonly #originals = new Map<string, Uint8Array>();
  /** Damage that only reading all data reveals. */
  #isRotten = false;
  #versions: Versions = [0, 0, 0];

  harm({ harm, folder, nth, at }: Of<typeof HARM>): void {
    const { objects } = this.#store;
    const name = harm === 'back' ? pick(this.#originals, '', nth) : pick(objects, folder, nth);
    const bytes = (harm === 'back' ? this.#originals : objects).get(name);
    if (bytes === undefined) return;
    if (!this.#originals.has(name)) this.#originals.set(name, bytes);
    if (harm === 'gone') objects.delete(name);
    if (harm === 'back') objects.set(name, bytes);
    if (harm === 'cut') objects.set(name, bytes.subarray(0, at % bytes.length));
    if (harm === 'flipped') objects.set(name, flipped(bytes, at));
    this.#isRotten ||= harm === 'flipped' && folder === 'data/';
  }

  async work({ work, fault, after, folder, nth, at }: Of<typeof WORK>): Promise<void> {
    const { objects } = this.#store;
    const forgotten = work === 'forget' ? pick(objects, 'snapshots/', nth).slice(-64) : 'none';
    const wanted = (await this.#restorable()).filter((file) => !file.startsWith(forgotten));
    if (fault === 'misread' || fault === 'omitted')
      this.#store.lapse = { how: fault, key: pick(objects, folder, nth), after: after % 2, at };
    let left = after;
    const step = (): void => {
      if (fault === 'crash' && left-- < 0) throw new HoldfastError('EINTR', 'killed');
    };
    const store = new WatchedStore(this.#store, { beforePut: step, beforeDelete: step });
    const repository = new Repository({ store, config, key, surroundings });
    const backUp = async (): Promise<void> => {
      const id = await this.#backUp(repository, at);
      if (!this.#isRotten) wanted.push(`${id} 0`, `${id} 1`, `${id} 2`);
    };
    const tasks: Promise<unknown>[] = {
      backup: () => [backUp()],
      'two backups': () => [backUp(), backUp()],
      forget: () => (forgotten === '' ? [] : [forgetNamed(repository, [forgotten], {})]),
      prune: () => [prune(repository)],
      repair: () => [repair(repository)],
      'full repair': () => [repair(repository, { readData: true })],
    }[work]();
    const mayRefuse = fault !== 'none' || work === 'prune' || this.#isRotten;
    for (const outcome of await Promise.allSettled(tasks))
      if (outcome.status === 'rejected' && !(mayRefuse && outcome.reason instanceof HoldfastError))
        throw outcome.reason;
    this.#store.lapse = undefined;
    for (const name of objects.keys()) if (name.startsWith('locks/')) objects.delete(name);
    assert.includeMembers(await this.#restorable(), wanted);
  }

  async #backUp(repository: Repository, change: number): Promise<string> {
    const versions = this.#versions.with(change % 3, change % 4);
    this.#versions = versions;
    const { snapshot } = await backup(repository, {
      source: async (parent) => sourceOf(versions, this.#backups.get(parent?.id ?? '')?.versions),
      path: '/v',
      timeNs: BigInt(this.#backups.size),
    });
    this.#backups.set(snapshot.id, { snapshot, versions });
    return snapshot.id;
  }

  /** The files that can be read, each as its backup and its number. None may have wrong bytes. */
  async #restorable(): Promise<string[]> {
    const repository = new Repository({ store: this.#store, config, key, surroundings });
    const files: string[] = [];
    for (const [id, { snapshot, versions }] of this.#backups) {
      if (!this.#store.objects.has(`snapshots/${id}`)) continue;
      const content = await SnapshotContent.open(repository, snapshot);
      for (const [file, version] of versions.entries()) {
        const bytes = await content.file(`/v/${file}/file`, 200).catch(codeOf);
        if (bytes === 'CORRUPT') continue;
        assert.deepEqual<unknown>(bytes, contentOf(file, version));
        files.push(`${id} ${file}`);
      }
    }
    return files;
  }
}

function pick(objects: ReadonlyMap<string, unknown>, folder: string, nth: number): string {
  const names = [...objects.keys()].filter((name) => name.startsWith(folder));
  return names[nth % names.length] ?? '';
}

const FIRST = { folder: 'data/', nth: 0, at: 30 } as const;
const BACKUP = { ...FIRST, work: 'backup', fault: 'none', after: 0, at: 0 } as const;
const REPAIR = { ...BACKUP, work: 'repair' } as const;
const GONE = { ...FIRST, harm: 'gone' } as const;
const CUT_HEADER = { ...FIRST, harm: 'cut', at: 720 } as const;
const ROT = { ...FIRST, harm: 'flipped', nth: 2 } as const;
const BLIND_PRUNE = { ...BACKUP, work: 'prune', fault: 'omitted' } as const;

/** What chance seldom finds, each after a first backup. */
const RARE: (Of<typeof HARM> | Of<typeof WORK>)[][] = [
  [GONE, { ...GONE, folder: 'index/' }, BACKUP],
  [CUT_HEADER, BACKUP, ROT, REPAIR],
  [CUT_HEADER, { ...REPAIR, fault: 'misread' }],
  [CUT_HEADER, { ...REPAIR, fault: 'omitted' }],
  [CUT_HEADER, { ...REPAIR, fault: 'misread', folder: 'index/' }],
  [{ ...BLIND_PRUNE, folder: 'snapshots/' }],
  [
    GONE,
    BACKUP,
    { ...FIRST, harm: 'back' },
    ROT,
    { ...BLIND_PRUNE, folder: 'index/', nth: 1, after: 1 },
  ],
];

it('loses nothing more of a damaged repository, and makes whole backups in it', async () => {
  const steps = fc.array(fc.oneof(HARM, WORK), { maxLength: 24, size: 'max' });
  const property = fc.property(steps, async (all) => {
    const model = new Model();
    for (const step of all)
      if ('harm' in step) model.harm(step);
      else await model.work(step);
  });
  await fc.assert(property, {
    seed: Number(process.env['HOLDFAST_SEED'] ?? 1),
    numRuns: 25,
    examples: RARE.map((all) => [[BACKUP, ...all]]),
  });
});
