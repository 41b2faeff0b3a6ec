/** `npm run release`: makes the files of a release for this machine's architecture. It publishes nothing. */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { THIS_BUILD } from '../packages/durable/src/this-build.ts';
import { notesOf } from './release-notes.ts';

const USAGE = `usage: npm run release -- [OPTION...]
Makes the archive, the image, SHA256SUMS and NOTES.md of the version in package.json.
  --out FOLDER    where they go (default: dist)
  --base IMAGE    the image's base, instead of the Dockerfile's
  --tag TAG       for publishing: refuse unless TAG is vVERSION, the changelog has a date, and all is committed
  --tree-url URL  where links of the notes find this tree on the web`;

const ROOT = join(import.meta.dirname, '..');
const TEXT = { type: 'string' } as const;
const OPTIONS = {
  out: TEXT,
  base: TEXT,
  tag: TEXT,
  'tree-url': TEXT,
  help: { type: 'boolean' },
} as const;

const { version, commit } = THIS_BUILD;
const IMAGE = `holdfast:${version}`;
const ARCHIVE_FILE = `holdfast-${version}-linux-${process.arch}.tar.gz`;
const IMAGE_FILE = `holdfast-${version}-image-linux-${process.arch}.tar.gz`;

/** Returns what the program printed. Its errors are shown as they come. */
function run(program: string, ...args: string[]): string {
  const { status, error, stdout } = spawnSync(program, args, {
    cwd: ROOT,
    stdio: ['ignore', 'pipe', 'inherit'],
    encoding: 'utf8',
  });
  if (status === 0) return stdout;
  throw new Error(`'${program} ${args.join(' ')}' failed: ${error?.message ?? `status ${status}`}`);
}

/** The notes. Throws when a release under that tag would not be what it says. */
function checkedNotes(tag: string | undefined, treeUrl: string | undefined): string {
  const notes = notesOf(readFileSync(join(ROOT, 'CHANGELOG.md'), 'utf8'), version, treeUrl);
  if (notes === undefined) throw new Error(`CHANGELOG.md needs a section '## ${version}'`);
  if (tag === undefined) return notes.text;
  if (tag !== `v${version}`)
    throw new Error(`the tag is ${tag}, but package.json has the version ${version}`);
  if (!notes.isFinal) throw new Error(`CHANGELOG.md calls ${version} unreleased: give it a date`);
  if (run('git', 'status', '--porcelain') !== '')
    throw new Error(`the tree differs from commit ${commit}: commit or remove the changes`);
  return notes.text;
}

function makeImage(path: string, base: string | undefined): void {
  const values = [
    `HOLDFAST_COMMIT=${commit}`,
    ...(base === undefined ? [] : [`BASE_IMAGE=${base}`]),
  ];
  const build = ['build', '-q', '-f', 'docker/Dockerfile', '-t', IMAGE];
  const labels = [`version=${version}`, `revision=${commit}`];
  run(
    'docker',
    ...build,
    ...values.flatMap((value) => ['--build-arg', value]),
    ...labels.flatMap((label) => ['--label', `org.opencontainers.image.${label}`]),
    '.',
  );
  run('bash', '-o', 'pipefail', '-c', 'docker save "$0" | gzip >"$1"', IMAGE, path);
}

function release(): void {
  const { values } = parseArgs({ options: OPTIONS });
  if (values.help === true) {
    console.log(USAGE);
    return;
  }
  const notes = checkedNotes(values.tag, values['tree-url']);
  const out = resolve(ROOT, values.out ?? 'dist');
  mkdirSync(out, { recursive: true });
  // It is written last, so a folder that has it is complete.
  rmSync(join(out, 'SHA256SUMS'), { force: true });
  console.error(`building the image ${IMAGE}`);
  makeImage(join(out, IMAGE_FILE), values.base);
  console.error('packing the archive');
  run(process.execPath, 'scripts/package.ts', join(out, ARCHIVE_FILE));
  writeFileSync(join(out, 'NOTES.md'), notes);
  const files = [ARCHIVE_FILE, IMAGE_FILE];
  const sumOf = (name: string): string =>
    createHash('sha256')
      .update(readFileSync(join(out, name)))
      .digest('hex');
  writeFileSync(join(out, 'SHA256SUMS'), files.map((name) => `${sumOf(name)}  ${name}\n`).join(''));
  for (const name of [...files, 'SHA256SUMS', 'NOTES.md']) console.log(join(out, name));
}

try {
  release();
} catch (error) {
  console.error(`release: ${error instanceof Error ? error.message : String(error)}`);
  process.exitCode = 1;
}
