/** Reads which build this is from the tree that it runs in: a checkout, an unpacked archive or an image. */
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { type Build, FEATURE_LEVEL } from '@holdfast/protocol';

const COMMIT_FORM = /^[0-9a-f]{7,64}$/;

/** The build in a tree. Its commit is in the file COMMIT, which packaging and `git archive` fill in, or else in .git. */
export function readBuild(root: string): Build {
  const manifest = readFileSync(join(root, 'package.json'), 'utf8');
  const { version } = JSON.parse(manifest) as { version: string };
  const stamped = textOf(join(root, 'COMMIT')) ?? '';
  const commit = COMMIT_FORM.test(stamped) ? stamped : (checkedOutCommit(root) ?? '');
  return { version, commit: COMMIT_FORM.test(commit) ? commit : 'unknown', level: FEATURE_LEVEL };
}

/** Follows gitrepository-layout(5). An image is built without git, and git refuses a checkout of another user. */
function checkedOutCommit(root: string): string | undefined {
  const linked = textOf(join(root, '.git'))?.replace('gitdir: ', '');
  const own = resolve(root, linked ?? '.git');
  const head = textOf(join(own, 'HEAD'));
  if (head?.startsWith('ref: ') !== true) return head;
  const branch = head.slice('ref: '.length);
  const common = resolve(own, textOf(join(own, 'commondir')) ?? '.');
  const packed = (textOf(join(common, 'packed-refs')) ?? '').split('\n');
  return (
    textOf(join(common, branch)) ??
    packed.find((line) => line.endsWith(` ${branch}`))?.split(' ')[0]
  );
}

/** Undefined when it is no file that can be read: an unknown commit must not keep Holdfast from starting. */
function textOf(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8').trim();
  } catch {
    return undefined;
  }
}

/** The build of this process. It is read at the start, because an upgrade may replace the tree afterwards. */
export const THIS_BUILD: Build = readBuild(join(import.meta.dirname, '../../..'));
