import { execFileSync } from 'node:child_process';
import { createReadStream, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { exportTree, type ImportOptions, importFile, importTree } from '@holdfast/archive';
import { DirectorySink, DirectorySource, DrySink } from '@holdfast/file-tree';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { seeTree } from '../trees/whole-tree.ts';

const TREE = `mkdir -p top/sub/empty && chmod 750 top && cd top
seq 1 40000 >numbers; head -c 70000 /dev/urandom >noise; cat noise noise >sub/twice
: >sub/nothing; echo hello >'sub/grüße 表'; truncate -s 1M holes; echo end >>holes`;

let base: string;
beforeAll(() => {
  base = mkdtempSync(join(tmpdir(), 'holdfast-foreign-'));
  shell(TREE);
});
afterAll(() => rmSync(base, { recursive: true, force: true }));

/** Runs commands beside `top`, with a new path in $A, which it answers. */
function shell(commands: string): string {
  const A = join(mkdtempSync(join(base, 'made-')), 'archive.bin');
  const env = { ...process.env, LC_ALL: 'C.UTF-8', A };
  execFileSync('bash', ['-eo', 'pipefail', '-c', commands], { cwd: base, env, stdio: 'pipe' });
  return A;
}

/** Kind and content of all below a directory, by path. */
async function contents(directory: string): Promise<Record<string, string>> {
  const tree = [...(await seeTree(new DirectorySource(directory)))].filter(([path]) => path !== '');
  const text = (path: string): string => Buffer.from(path, 'latin1').toString();
  return Object.fromEntries(
    tree.map(([path, { kind, content }]) => [text(path), kind === 'file' ? content : kind]),
  );
}

async function imported(archive: string, options: ImportOptions = {}): Promise<string> {
  const to = mkdtempSync(join(base, 'import-'));
  await importFile(archive, new DirectorySink(to), options);
  return to;
}

const inHalves = (pack: string): string =>
  `tar -cf $A.tar top; (head -c 99999 $A.tar | ${pack}; tail -c +100000 $A.tar | ${pack}) >$A`;
const byPython = (method: string): string => `python3 -c "import pathlib, zipfile
with zipfile.ZipFile('$A', 'w', zipfile.${method}) as z:
  for path in pathlib.Path('top').rglob('*'): z.write(path)"`;

const WRITERS = {
  'GNU tar with xz': 'tar -cJf $A top',
  'GNU tar with bzip2': 'tar -cjf $A top',
  'GNU tar with lzma': 'tar -c top | xz --format=lzma -1 >$A',
  'GNU tar with absolute names': "tar -cPf $A --transform 's,^,/,' top",
  'GNU tar, incremental and with a label': 'tar -cf $A -g $A.list -V monday top',
  'xz in two streams': inHalves('xz -1'),
  'xz in blocks, with filter and SHA-256':
    'tar -c top | xz -T2 --block-size=100k --x86 --lzma2=preset=1 -C sha256 >$A',
  'bzip2 in two streams of small blocks': inHalves('bzip2 -1'),
  'bsdtar with gzip on a pipe': 'bsdtar -czf - top | cat >$A',
  'bsdtar with bzip2 on a pipe': 'bsdtar -cjf - top | cat >$A',
  'bsdtar with xz on a pipe': 'bsdtar -cJf - top | cat >$A',
  'bsdtar with zstd on a pipe': 'bsdtar --zstd -cf - top | cat >$A',
  'bsdtar as zip on a pipe': 'bsdtar --format zip -cf - top | cat >$A',
  BusyBox: 'busybox tar -cf $A top',
  'Info-ZIP on a pipe': 'zip -qr - top | cat >$A',
  'Info-ZIP with zip64': 'zip -qr -fz $A top',
  'Info-ZIP with bzip2': 'zip -qr -Z bzip2 $A top',
  'Info-ZIP behind a script': "zip -qr $A.zip top; (echo '#!/bin/sh'; cat $A.zip) >$A",
  'Info-ZIP with zip64 behind a program': 'zip -qr -fz $A.zip top; cat /bin/true $A.zip >$A',
  'Info-ZIP, adjusted to a program': 'zip -qr $A.zip top; cat /bin/true $A.zip >$A; zip -qA $A',
  '7-Zip with Deflate64': '7z a -tzip -mm=Deflate64 $A top',
  '7-Zip with LZMA': '7z a -tzip -mm=LZMA:eos=off $A top',
  '7-Zip with xz': '7z a -tzip -mm=xz $A top',
  'Python with LZMA': byPython('ZIP_LZMA'),
};

describe.each(Object.entries(WRITERS))('an archive of %s', (writer, commands) => {
  it('comes in whole, and is refused when it is cut off or damaged', async () => {
    const archive = shell(commands);
    const to = mkdtempSync(join(base, 'import-'));
    await importTree(createReadStream(archive), new DirectorySink(to));
    expect(await contents(join(to, 'top'))).toEqual(await contents(join(base, 'top')));

    const bytes = readFileSync(archive);
    const middle = bytes.length >> 1;
    const damaged = Buffer.from(bytes).fill(0x55, middle, middle + 8);
    // Plain tar has no checksum of content, and bsdtar asks zstd for none.
    const isChecked = !/BusyBox|absolute|incremental|zstd/.test(writer);
    for (const bad of [bytes.subarray(0, middle), ...(isChecked ? [damaged] : [])]) {
      const refused = importTree(Readable.from([bad]), new DrySink(undefined));
      await expect(refused).rejects.toMatchObject({ code: 'CORRUPT' });
    }
  });
});

/** A zip archive as Windows writes it, of files that hold their own names. `old` is Python for the name in the header. */
function ofWindows(names: readonly string[], old: string, { inUtf8Too = false } = {}): string {
  return shell(`python3 - <<'END'
import os, struct, zipfile, zlib
class Info(zipfile.ZipInfo):
  def _encodeFilenameFlags(self): return self.comment, 0
with zipfile.ZipFile(os.environ['A'], 'w') as z:
  for name in ${JSON.stringify(names)}:
    info = Info(name); info.create_system = 0; info.comment = ${old}
    field = struct.pack('<BI', 1, zlib.crc32(info.comment)) + name.encode()
    if ${Number(inUtf8Too)}: info.extra = struct.pack('<HH', 0x7075, len(field)) + field
    z.writestr(info, 'x')
END`);
}

describe('the names of a zip archive from Windows', () => {
  const namesIn = async (archive: string, options?: ImportOptions): Promise<string[]> =>
    Object.keys(await contents(await imported(archive, options))).sort();
  const LOSSY = "name.encode('cp437', 'replace')";

  it('are those in UTF-8, where it has both', async () => {
    const archive = ofWindows(['€1', '₽1', 'я\\表'], LOSSY, { inUtf8Too: true });
    expect(await namesIn(archive)).toEqual(['я', 'я/表', '€1', '₽1']);
  });

  it('never let one file replace another', async () => {
    await expect(imported(ofWindows(['€1', '₽1'], LOSSY))).rejects.toThrow(/two entries .*"\?1"/);
  });

  it('are read in the code page that is given, in which a backslash may be half a letter', async () => {
    const archive = ofWindows(['報告\\表.txt'], "name.encode('cp932')");
    expect(await namesIn(archive, { codePage: '932' })).toEqual(['報告', '報告/表.txt']);
    await expect(imported(archive, { codePage: 'klingon' })).rejects.toThrow('no code page');
  });

  it.each([
    ['cp437', 1],
    ['utf-8', 0],
  ])('are read as %s without being told, with %i warnings', async (encoding, count) => {
    const told: string[] = [];
    const archive = ofWindows(['Bär', 'Maß'], `name.encode('${encoding}')`);
    expect(await namesIn(archive, { onWarning: (path) => told.push(path) })).toEqual([
      'Bär',
      'Maß',
    ]);
    expect(told).toHaveLength(count);
  });
});

describe('an import', () => {
  it.each([
    ['two zip archives in a row', 'zip -qr $A.zip top; cat $A.zip $A.zip >$A'],
    [
      'a zip archive that is cut off behind one that it holds',
      'zip -q $A.zip top/noise; zip -q0 $A $A.zip top/numbers; truncate -s 90000 $A',
    ],
  ])('refuses %s', async (_, commands) => {
    await expect(imported(shell(commands))).rejects.toThrow('its index does not fit it');
  });

  it('takes a tar archive whose first name looks like a magic number', async () => {
    const archive = shell("tar -cf $A --transform 's,.*,BZh9,' top/sub/nothing");
    expect(await contents(await imported(archive))).toEqual({ BZh9: '' });
  });

  it.each([
    [1, 'top'],
    [2, './top'],
    [2, 'top'],
  ])('strips %i components of %s as GNU tar does', async (count, name) => {
    const archive = shell(`ln top/sub/twice top/sub/link; tar -cf $A ${name}; rm top/sub/link
      mkdir $A.theirs; tar -xf $A -C $A.theirs --strip-components ${count}`);
    const ours = await imported(archive, { stripComponents: count });
    expect(await contents(ours)).toEqual(await contents(`${archive}.theirs`));
  });

  it('gives the root the mode of the directory that is stripped', async () => {
    const ours = await imported(shell('zip -qr $A top'), { stripComponents: 1 });
    expect(await contents(ours)).toEqual(await contents(join(base, 'top')));
    expect(statSync(ours).mode & 0o777).toBe(0o750);
  });

  it('tells what stripping leaves out, and refuses to merge two files or to leave nothing', async () => {
    const archive = shell('cd $(dirname $A); mkdir a b; touch c a/f b/f; tar -cf $A c a b');
    const told: string[] = [];
    const options = { stripComponents: 1, onWarning: (path: string) => told.push(path) };
    await expect(imported(archive, options)).rejects.toThrow('"f" after stripping');
    expect(told).toEqual(['c']);
    await expect(imported(archive, { stripComponents: 2 })).rejects.toThrow('leaves nothing');
  });
});

describe('an export of files with holes', () => {
  it('is unpacked right by BusyBox', async () => {
    const { bytes } = exportTree(new DirectorySource(join(base, 'top')), { format: 'tar' });
    await writeFile(join(base, 'export.tar'), bytes);
    const to = shell('mkdir $A; busybox tar -xf export.tar -C $A');
    expect(await contents(to)).toEqual(await contents(join(base, 'top')));
  });

  it('comes back with holes, and is not taken for a bomb', async () => {
    const from = shell('mkdir $A; truncate -s 300M $A/image');
    const { bytes } = exportTree(new DirectorySource(from), { format: 'tar.zst' });
    await importTree(bytes, new DirectorySink(`${from}.back`));
    expect(statSync(`${from}.back/image`)).toMatchObject({ size: 300 * 2 ** 20, blocks: 0 });
  });
});
