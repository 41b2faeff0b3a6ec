/** A copy of this tree that supports one feature level more, changed as a later release would be. */
import { cpSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { FEATURE_LEVEL } from '@holdfast/protocol';

const ROOT = join(import.meta.dirname, '../..');

/** The level that the copy supports. */
export const NEXT_LEVEL = FEATURE_LEVEL + 1;
/** The commit that it tells. */
export const NEXT_COMMIT = 'abcdef12';

const MAKE_DIRECTORY = `(context, { name }) => create(context, {
  op: 'create', parent: 1, name, kind: 'directory', mode: 0o755, uid: 0, gid: 0, rdev: 0, target: '', exclusive: true,
})`;

/**
 * File, text, and its replacement. The operations 'next-mkdir' and 'careless-mkdir' make a directory in a volume's root. The first
 * needs the next level. The second, like the field 'careless' of 'create-token', was added without one, by mistake.
 */
const CHANGES = [
  ['protocol/src/versions.ts', /(FEATURE_LEVEL: number = )\d+/, `$1${NEXT_LEVEL}`],
  [
    'metadata/src/commands/validate.ts',
    "  'raise-level': {",
    `'next-mkdir': { op: FIELD_CHECKS.since(${NEXT_LEVEL}, any), name }, 'careless-mkdir': { name }, $&`,
  ],
  [
    'metadata/src/perform.ts',
    "  'raise-level':",
    `'next-mkdir': ${MAKE_DIRECTORY}, 'careless-mkdir': ${MAKE_DIRECTORY}, $&`,
  ],
  ['registry/src/validate.ts', 'secretDigest: text,', '$& careless: maybeFlag,'],
] as const;

/** Makes the copy in a new folder, and returns its launcher. It shares this tree's dependencies. */
export function makeNextBuild(tree: string): string {
  const filter = (path: string): boolean => !/\.test\.ts$|\/\.build$/.test(path);
  for (const name of ['bin', 'package.json', 'packages'])
    cpSync(join(ROOT, name), join(tree, name), { recursive: true, verbatimSymlinks: true, filter });
  symlinkSync(join(ROOT, 'node_modules'), join(tree, 'node_modules'));
  writeFileSync(join(tree, 'COMMIT'), NEXT_COMMIT);
  for (const [file, text, replacement] of CHANGES) {
    const path = join(tree, 'packages', file);
    const source = readFileSync(path, 'utf8');
    const changed = source.replace(text, replacement);
    if (changed === source) throw new Error(`${file} has no ${String(text)} any more`);
    writeFileSync(path, changed);
  }
  return join(tree, 'bin/holdfast');
}
