/** What Holdfast reads out of an image of ext4 is what the kernel shows when it mounts that image. */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import {
  type ByteRange,
  DirectorySource,
  Ext4Change,
  Ext4Image,
  Ext4Source,
  type SourceEntry,
  type TreeSource,
} from '@holdfast/file-tree';
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest';

/** Each form that ext4 has for names, extents, links, devices, times and attributes. */
const FILL = `
  mkdir files; cd files
  echo small >small; : >empty; ln small second-name; head -c 3000001 /dev/urandom >large
  echo bytes >"$(printf 'not-utf8-\\377')"
  mkdir -p many a/b/c; (cd many; seq -f 'a-rather-long-name-%g' 1500 | xargs touch; rm ./*7)
  perl -e 'open F, ">scattered"; for (0..700) { seek F, $_ * 8192 + 5, 0; print F "piece $_" }'
  truncate -s 9000000 scattered
  fallocate -l 1M reserved; echo middle | dd of=reserved bs=4096 seek=7 conv=notrunc status=none
  touch indirect; chattr -e indirect
  for at in 0 11 12 1035 1036 2500; do echo $at | dd of=indirect bs=4096 seek=$at conv=notrunc status=none; done
  ln -s small short; ln -s "$(seq -s/ 100)" long; ln -s "$(printf %059d 0)" 59; ln -s "$(printf %060d 0)" 60
  mkfifo fifo; mknod old c 1 3; mknod new b 300 70000
  chown 100000:200000 small; chmod 4751 small
  touch -d '1901-12-14 00:00:00.5' empty; touch -d '2300-01-01 00:00:00.000000001' a/b
  setfattr -n user.short -v 1 large; setfattr -n user.empty large; setfattr -n trusted.link -v 2 -h short
  setfattr -n user.long -v "$(seq -s, 500)" large
  setfacl -m u:1234:rw,g:77:r large; setfacl -d -m u:1234:rwx a
`;

let directory: string;
beforeEach(() => {
  directory = mkdtempSync('/var/tmp/holdfast-ext4-');
});
afterEach(() => {
  shell('for path in ./*.mounted; do umount "$path" || true; done');
  rmSync(directory, { recursive: true });
});

function shell(script: string): string {
  return execFileSync('sh', ['-ec', script], { cwd: directory, stdio: 'pipe', encoding: 'utf8' });
}

function mount(name: string): void {
  shell(`mkdir ${name}.mounted; mount -o loop,noatime,commit=300 ${name} ${name}.mounted`);
}

function make(options = ''): void {
  shell(`mke2fs -q -t ext4 -b 4096 -I 256 -N 4000 ${options} live 64M`);
  mount('live');
}

/** Copies the image as a snapshot would. Without a freeze, the journal has changes that are nowhere else yet. */
function copy(name: string, how: 'frozen' | 'unfrozen'): void {
  if (how === 'frozen')
    shell(`fsfreeze -f live.mounted; cp live ${name}; fsfreeze -u live.mounted`);
  else shell(`sync -f live.mounted; cp live ${name}`);
}

async function imageOf(name: string): Promise<Ext4Image> {
  const handle = await open(join(directory, name));
  onTestFinished(() => handle.close());
  return Ext4Image.open({
    read: async (into, at) => (await handle.read(into, 0, into.length, at)).bytesRead,
  });
}

/** All that a source tells, by path. */
async function everything(source: TreeSource): Promise<Record<string, unknown>> {
  const found: Record<string, unknown> = {};
  const visit = async (path: string, entry: SourceEntry): Promise<void> => {
    const { deviceId: _device, mayHaveChanged: _changed, ...attributes } = entry;
    const xattrs = (await source.xattrs(path, entry)).map(
      ({ name, value }) => `${name}=${Buffer.from(value).toString('hex')}`,
    );
    const content = entry.kind === 'file' && (await digestOf(source, path, entry));
    found[path] = { ...attributes, xattrs: xattrs.sort(), content };
    if (entry.kind !== 'directory') return;
    for await (const child of source.list(path, entry))
      await visit(path === '' ? child.name : `${path}/${child.name}`, child);
  };
  await visit('', await source.root());
  return found;
}

/** Reads only what the source calls data, in pieces that do not end with blocks. */
async function digestOf(source: TreeSource, path: string, entry: SourceEntry): Promise<string> {
  const file = await source.open(path, entry);
  const bytes = Buffer.alloc(file.size);
  for (const { offset, length } of (await file.dataRanges()) ?? [{ offset: 0, length: file.size }])
    for (let at = offset; at < offset + length; at += 100_001)
      await file.read(bytes.subarray(at, at + 100_001).fill(1), at);
  await file.close();
  return createHash('sha256').update(bytes).digest('hex');
}

async function expectAsMounted(name: string): Promise<void> {
  const source = new Ext4Source(await imageOf(name), { top: 'files', deviceId: 1n });
  const read = await everything(source);
  mount(name);
  const mounted = new DirectorySource(join(directory, `${name}.mounted/files`));
  expect(read).toEqual(await everything(mounted));
}

it.each([
  ['frozen', ''],
  ['unfrozen', ''],
  ['unfrozen', '-O ^64bit,^metadata_csum,^resize_inode,meta_bg -g 256'],
] as const)('reads an image that was %s %s', async (how, options) => {
  make(options);
  shell(`cd live.mounted; ${FILL}`);
  copy('snapshot', how);
  expect([...(await imageOf('snapshot')).journalledBlocks].length > 0).toBe(how === 'unfrozen');
  await expectAsMounted('snapshot');
  const used = await (await imageOf('snapshot')).usedInodes();
  expect(shell("find snapshot.mounted/files -printf '%i\\n' | sort -u | wc -l")).toBe(`${used}\n`);
});

it('does not replay blocks that were freed since, and replays those that begin like the journal', async () => {
  make();
  shell(`
    cd live.mounted; mkdir files; cd files
    seq 300 | xargs mkdir; sync -f .; rmdir ./*; sync -f .
    cat /dev/urandom >filling || true
  `);
  copy('reused', 'unfrozen');
  await expectAsMounted('reused');
  shell(`
    cd live.mounted/files; rm filling; touch journalled; sync -f .
    cd ../..; mount -o remount live.mounted; umount live.mounted
    mount -o loop,data=journal live live.mounted; printf '\\300\\073\\071\\230 magic' >live.mounted/files/journalled
  `);
  copy('escaped', 'unfrozen');
  await expectAsMounted('escaped');
});

it('tells which bytes of a file have changed, whatever its times say', async () => {
  make();
  shell(`
    cd live.mounted; mkdir files; cd files
    for name in same overwritten punched grown replaced; do head -c 40000 /dev/urandom >$name; done
  `);
  copy('older', 'frozen');
  shell(`
    cd live.mounted/files; chmod 600 same; echo new >made
    echo x | dd of=overwritten bs=4096 seek=2 conv=notrunc status=none
    fallocate -p -o 4096 -l 8192 punched; truncate -s 50000 grown; echo other >replaced
  `);
  copy('newer', 'unfrozen');
  const [older, newer] = [await imageOf('older'), await imageOf('newer')];
  const change = new Ext4Change(older, newer, differingBlocks('older', 'newer'));
  const source = new Ext4Source(newer, { top: 'files', deviceId: 1n, change });
  const changes: Record<string, unknown> = {};
  for await (const entry of source.list('', await source.root()))
    changes[entry.name] = entry.unchanged ?? (await (await source.open('', entry)).changedRanges());
  expect(changes).toEqual({
    same: 'content',
    made: undefined,
    overwritten: [{ offset: 8192, length: 4096 }],
    punched: [{ offset: 4096, length: 8192 }],
    grown: [{ offset: 40_000, length: 10_000 }],
    replaced: [{ offset: 0, length: 40_000 }],
  });
});

it.each([
  ['nothing', 'true', 'frozen', 'all'],
  ['a mode', 'chmod 600 deep/file', 'frozen', undefined],
  ['a mode, in the journal', 'chmod 600 deep/file', 'unfrozen', undefined],
  ['a byte', 'printf x | dd of=deep/file conv=notrunc,fsync status=none', 'frozen', undefined],
] as const)('spares the walk only if no file has changed: %s', async (_, line, how, unchanged) => {
  make('-E lazy_itable_init=0'); // or the kernel would write at a time of its choosing
  shell('cd live.mounted; mkdir -p files/deep; echo text >files/deep/file');
  copy('older', 'frozen');
  shell(`cd live.mounted/files; ${line}`);
  copy('newer', how);
  const [older, newer] = [await imageOf('older'), await imageOf('newer')];
  const change = new Ext4Change(older, newer, differingBlocks('older', 'newer'));
  const root = await new Ext4Source(newer, { top: 'files', deviceId: 1n, change }).root();
  expect(root.unchanged).toBe(unchanged);
});

/** Changes that `FILL` and a tree of 50 directories get, each with the paths that a walk then has to look at. */
const CHANGES: readonly (readonly [string, string, readonly string[]])[] = [
  ['bytes', 'echo x | dd of=tree/7/in/file conv=notrunc status=none', ['tree/7/in/file']],
  ['a new file', 'echo x >tree/9/in/new', ['tree/9/in/new']],
  ['a removal', 'rm tree/9/in/file', ['tree/9/in']],
  ['a directory that moves', 'mv tree/3/in tree/4/moved', ['tree/3', 'tree/4/moved']],
  ['a file with two names', 'echo x >>small', ['small', 'second-name', 'tree/50/in/third-name']],
  ['a file far from its directory', 'echo x >>a/b/c/far', ['a/b/c/far']],
  [
    'deep extents',
    'echo x | dd of=scattered bs=4096 seek=1 conv=notrunc status=none',
    ['scattered'],
  ],
  ['attributes', 'setfattr -n user.long -v "$(seq -s. 500)" large', ['large']],
  ['a short link', 'touch -h short', ['short']],
  ['a device', 'chmod 600 new', ['new']],
  ['a large directory', 'touch many/more', ['many/more']],
];

it.each(['frozen', 'unfrozen'] as const)(
  'marks all as unchanged but what a change has touched, in an image that was %s',
  async (how) => {
    make('-E lazy_itable_init=0');
    shell(`
      cd live.mounted; ${FILL}
      for name in $(seq 50); do mkdir -p tree/$name/in; echo $name >tree/$name/in/file; done
      echo far >far; mv far a/b/c; ln small tree/50/in/third-name
    `);
    copy('0', how);
    for (const [index, [what, line, touched]] of CHANGES.entries()) {
      const [before, after] = [`${index}`, `${index + 1}`];
      shell(`cd live.mounted/files; ${line}`);
      copy(after, how);
      const expected = touched.flatMap((path) =>
        path.split('/').map((_, depth, names) => names.slice(0, depth + 1).join('/')),
      );
      expect(await touchedPaths(before, after), what).toEqual([...new Set(expected)].sort());
      shell(`rm ${before}`);
    }
  },
);

it('looks at every file when bytes were written that no changed inode explains', async () => {
  make('-E lazy_itable_init=0');
  shell('cd live.mounted; mkdir -p files/a files/b; echo old >files/a/file; echo b >files/b/file');
  copy('older', 'frozen');
  // As when a file's new time is in one snapshot, and its new bytes in the next.
  shell(`
    cp older newer; block=$(debugfs -R 'bmap /files/a/file 0' newer)
    printf new | dd of=newer bs=4096 seek=$block conv=notrunc status=none
  `);
  expect(await touchedPaths('older', 'newer')).toEqual(['a', 'a/file', 'b', 'b/file']);
});

/** The paths that a backup of the newer image has to look at. */
async function touchedPaths(before: string, after: string): Promise<string[]> {
  const [older, newer] = [await imageOf(before), await imageOf(after)];
  const change = new Ext4Change(older, newer, differingBlocks(before, after));
  const source = new Ext4Source(newer, { top: 'files', deviceId: 1n, change });
  const paths: string[] = [];
  const visit = async (path: string, entry: SourceEntry): Promise<void> => {
    if (entry.unchanged === 'all') return;
    if (path !== '') paths.push(path);
    if (entry.kind !== 'directory') return;
    for await (const child of source.list(path, entry))
      await visit(path === '' ? child.name : `${path}/${child.name}`, child);
  };
  await visit('', await source.root());
  return paths.sort();
}

function differingBlocks(one: string, other: string): ByteRange[] {
  const [a, b] = [readFileSync(join(directory, one)), readFileSync(join(directory, other))];
  const blocks = Array.from({ length: a.length / 4096 }, (_, index) => index * 4096);
  const differing = blocks.filter((at) => a.compare(b, at, at + 4096, at, at + 4096) !== 0);
  return differing.map((offset) => ({ offset, length: 4096 }));
}
