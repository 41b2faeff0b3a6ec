import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { filesBelow, ROOT } from './tree.ts';

const pages = filesBelow(['.'], ['.md']);

const CODE_BLOCK = /^```.*?^```/gms;
/** `](target)` of a link, without what is on the web. */
const LINK = /\]\((?!\w+:)([^)#\s]*)(?:#([^)\s]*))?\)/g;
/** A source, by its name or the end of its path: group.ts, raft/src/group.ts. */
const SOURCE = /(?<![\w./*<:-])([\w./-]+\.(?:ts|mjs))\b/g;
/** A folder in code font, such as `packages/raft` or `repair/src`. */
const FOLDER = /`((?:packages|test|docs|scripts|docker|packaging|[\w-]+\/src)\/[\w/-]+)`/g;

/** What a heading is called in a link to it, as GitHub makes it. */
function anchorsOf(text: string): string[] {
  return [...text.replace(CODE_BLOCK, '').matchAll(/^#+ (.*)$/gm)].map(([, heading = '']) =>
    heading
      .toLowerCase()
      .replace(/[^\p{L}\p{N}\s_-]/gu, '')
      .replaceAll(' ', '-'),
  );
}

describe('references in pages', () => {
  it('lead to files and headings that there are', () => {
    const broken = pages.flatMap(({ path, text }) =>
      [...text.replace(CODE_BLOCK, '').matchAll(LINK)].flatMap(([link, file = '', anchor]) => {
        const target = file === '' ? join(ROOT, path) : join(ROOT, dirname(path), file);
        const isThere =
          existsSync(target) &&
          (anchor === undefined || anchorsOf(readFileSync(target, 'utf8')).includes(anchor));
        return isThere ? [] : [`${path}: ${link}`];
      }),
    );
    expect(broken).toEqual([]);
  });

  it('name folders and files of the tree as they are called now', () => {
    const sources = filesBelow(['.'], ['.ts', '.mjs']).map(({ path }) => `/${path}`);
    const isInTree = (name: string): boolean =>
      existsSync(join(ROOT, name)) ||
      sources.some((path) => path.endsWith(`/${name}`) || path.includes(`/${name}/`));
    const namedIn = (text: string, pattern: RegExp): string[] =>
      [...text.matchAll(pattern)].map(([, name = '']) => name.replace(/^(?:\.\.?\/)+/, ''));
    const gone = pages.flatMap(({ path, text }) =>
      [...namedIn(text, SOURCE), ...namedIn(text, FOLDER)]
        .filter((name) => !isInTree(name))
        .map((name) => `${path}: ${name}`),
    );
    expect(gone, 'moved or renamed: correct the page').toEqual([]);
  });
});
