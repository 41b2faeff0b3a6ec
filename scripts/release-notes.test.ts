import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { THIS_BUILD } from '../packages/durable/src/this-build.ts';
import { notesOf } from './release-notes.ts';

const CHANGELOG = `# Changelog

## 0.1.10 (unreleased)

Later.

## 0.1.1 (2027-02-01)

### Docker

See [limits](docs/limits.md) and [restic](https://restic.net).

## 0.1.0 (2027-01-01)

Earlier.
`;

it('takes the section of exactly that version, with links that work outside of the tree', () => {
  expect(notesOf(CHANGELOG, '0.1.1', 'https://example.org/v')).toEqual({
    text: '### Docker\n\nSee [limits](https://example.org/v/docs/limits.md) and [restic](https://restic.net).\n',
    isFinal: true,
  });
  expect(notesOf(CHANGELOG, '0.1.1')?.text).toContain('See limits and');
  expect(notesOf(CHANGELOG, '0.1.10')).toEqual({ text: 'Later.\n', isFinal: false });
  expect(notesOf(CHANGELOG, '0.1')).toBeUndefined();
});

it('finds notes for the version of this tree', () => {
  const changelog = readFileSync(new URL('../CHANGELOG.md', import.meta.url), 'utf8');
  expect(notesOf(changelog, THIS_BUILD.version)).toBeDefined();
});
