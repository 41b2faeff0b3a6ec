/** A directory is copied again and again while it changes, as when it is moved into a volume. */
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import {
  compareTrees,
  copyTree,
  DirectorySink,
  DirectorySource,
  StampList,
  stampOf,
  type TreeSink,
  type TreeSource,
  VolumeSink,
  VolumeSource,
} from '@holdfast/file-tree';
import { type NodeReference, ROOT_INODE, type VolumeNumber } from '@holdfast/protocol';
import * as fc from 'fast-check';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { MemoryFileSystem } from '../posix/support/memory-file-system.ts';
import { seeTree } from '../trees/whole-tree.ts';

const ROOT: NodeReference = { volume: 1 as VolumeNumber, ino: ROOT_INODE };
const CHANGES = { overwrite: 'if-changed', isExact: true } as const;
const MIB = 2 ** 20;

function scratch(): string {
  const path = fs.mkdtempSync(join(tmpdir(), 'holdfast-repeated-'));
  onTestFinished(() => fs.rmSync(path, { recursive: true }));
  return path;
}

const TARGETS: Record<string, () => { sink: TreeSink; copy: TreeSource }> = {
  directory() {
    const path = scratch();
    return { sink: new DirectorySink(path), copy: new DirectorySource(path) };
  },
  volume() {
    const fileSystem = new MemoryFileSystem();
    return { sink: new VolumeSink(fileSystem, ROOT), copy: new VolumeSource(fileSystem, ROOT) };
  },
};

let seconds = 0;

/** Each write gets a time of its own, however coarse the clock is. */
function write(path: string, bytes: Uint8Array, offset: number): void {
  const descriptor = fs.openSync(path, fs.constants.O_WRONLY | fs.constants.O_CREAT);
  fs.writeSync(descriptor, bytes, 0, bytes.length, offset);
  fs.futimesSync(descriptor, 0, ++seconds);
  fs.closeSync(descriptor);
}

const PATH = fc.constantFrom('a', 'b', 'd', 'd/a', 'd/b', 'd/d', 'd/d/a');
const CHANGE = fc.record({
  kind: fc.constantFrom(
    'write',
    'write',
    'rewrite',
    'link',
    'symlink',
    'directory',
    'remove',
    'rename',
  ),
  path: PATH,
  other: PATH,
  offset: fc.constantFrom(0, 5, 70_000, 140_000),
  length: fc.constantFrom(0, 1, 70_000),
});

function renameIfPossible(from: string, to: string): void {
  try {
    fs.renameSync(from, to);
  } catch {
    // there is nothing to rename, or it does not fit there
  }
}

function apply(root: string, change: typeof CHANGE extends fc.Arbitrary<infer T> ? T : never) {
  const [path, other] = [join(root, change.path), join(root, change.other)];
  const isFile = (at: string): boolean => fs.existsSync(at) && fs.lstatSync(at).isFile();
  try {
    fs.mkdirSync(dirname(path), { recursive: true });
  } catch {
    return; // something else has the name of a directory on the way
  }
  if (change.kind === 'rename') return renameIfPossible(other, path);
  if (change.kind !== 'write' || !isFile(path)) fs.rmSync(path, { recursive: true, force: true });
  if (change.kind === 'directory') fs.mkdirSync(path);
  else if (change.kind === 'symlink') fs.symlinkSync('nowhere', path);
  else if (change.kind === 'link' && isFile(other)) fs.linkSync(other, path);
  else if (change.kind === 'write' || change.kind === 'rewrite')
    write(path, Buffer.alloc(change.length, 1 + (seconds % 255)), change.offset);
}

describe.each(Object.keys(TARGETS))('a directory that is copied into a %s again', (name) => {
  const target = TARGETS[name]!;

  it('is the same there after any changes', async () => {
    const rounds = fc.array(fc.array(CHANGE, { maxLength: 6 }), { minLength: 2, maxLength: 4 });
    const property = fc.asyncProperty(rounds, async (all) => {
      const [root, { sink, copy }] = [scratch(), target()];
      const source = new DirectorySource(root);
      for (const changes of all) {
        for (const change of changes) apply(root, change);
        await copyTree(sink, { source, ...CHANGES });
        expect(await seeTree(copy)).toEqual(await seeTree(source));
      }
    });
    await fc.assert(property, { numRuns: 25 });
  });

  it('is the same there after the changes that a comparison has found, and the next finds none', async () => {
    const rounds = fc.array(fc.array(CHANGE, { maxLength: 6 }), { minLength: 2, maxLength: 5 });
    const property = fc.asyncProperty(rounds, async (all) => {
      const [root, { sink, copy }] = [scratch(), target()];
      const source = new DirectorySource(root);
      let known = new StampList();
      const trees = { source, copy, isCopied: (stamp: bigint) => known.has(stamp) };
      for (const changes of all) {
        for (const change of changes) apply(root, change);
        const found = await compareTrees(trees);
        known = found.same;
        await found.changes.apply(sink, {
          source,
          onCopied: (...call) => known.add(stampOf(...call)),
        });
        expect(await seeTree(copy)).toEqual(await seeTree(source));
        const again = await compareTrees(trees);
        expect([again.differences, again.changes.isEmpty]).toEqual([[], true]);
      }
    });
    await fc.assert(property, { numRuns: 40 });
  });

  it('is found to differ in the same ways, whether or not the copy is listed again', async () => {
    const changes = fc.array(CHANGE, { maxLength: 6 });
    const property = fc.asyncProperty(
      changes,
      changes,
      changes,
      async (first, second, meanwhile) => {
        const [root, { sink, copy }] = [scratch(), target()];
        const [source, known] = [new DirectorySource(root), new StampList()];
        const trees = { source, copy, isCopied: (stamp: bigint) => known.has(stamp) };
        const pass = async (some: typeof first) => {
          for (const change of some) apply(root, change);
          const found = await compareTrees(trees);
          await found.changes.apply(sink, {
            source,
            onCopied: (...call) => known.add(stampOf(...call)),
          });
          return found;
        };
        await pass(first);
        const earlier = await pass(second);
        for (const change of meanwhile) apply(root, change);
        const [quick, whole] = [
          await compareTrees({ ...trees, earlier }),
          await compareTrees(trees),
        ];
        expect(new Set(quick.differences)).toEqual(new Set(whole.differences));
      },
    );
    await fc.assert(property, { numRuns: 40 });
  });

  it('gets the holes of a file whose file system cannot tell where they are', async () => {
    const [root, { sink, copy }] = [scratch(), target()];
    const source = new DirectorySource(root);
    write(join(root, 'sparse'), Buffer.from('end'), 3 * MIB);
    // As NFS version 3 answers.
    const open = source.open.bind(source);
    vi.spyOn(source, 'open').mockImplementation(async (...call) =>
      Object.assign(await open(...call), { dataRanges: async () => undefined }),
    );
    const counts = await copyTree(sink, { source });
    expect(counts.bytesWritten).toBe(3);
    expect(await seeTree(copy)).toEqual(await seeTree(source));
  });

  it('has only its changed files read, and only their changed parts written', async () => {
    const [root, { sink, copy }] = [scratch(), target()];
    const source = new DirectorySource(root);
    for (const file of ['same', 'changed']) write(join(root, file), Buffer.alloc(2 * MIB, 1), 0);
    await copyTree(sink, { source, ...CHANGES });
    write(join(root, 'changed'), Buffer.from('new'), MIB + 100);
    const open = vi.spyOn(source, 'open');

    const counts = await copyTree(sink, { source, ...CHANGES });

    expect(open.mock.calls.map(([path]) => path)).toEqual(['changed']);
    expect(counts).toMatchObject({ files: 1, skippedFiles: 1, bytesWritten: 64 * 1024 });
    expect(await seeTree(copy)).toEqual(await seeTree(source));
  });

  it('gets what was appended to a file during the copy before', async () => {
    const [root, { sink, copy }] = [scratch(), target()];
    const source = new DirectorySource(root);
    write(join(root, 'log'), Buffer.from('first'), 0);
    const open = source.open.bind(source);
    vi.spyOn(source, 'open').mockImplementationOnce((...call) => {
      write(join(root, 'log'), Buffer.from(', second'), 5);
      return open(...call);
    });
    await copyTree(sink, { source, ...CHANGES });
    await copyTree(sink, { source, ...CHANGES });
    expect((await seeTree(copy)).get('log')?.content).toBe('first, second');
  });
});
