import { readFileSync } from 'node:fs';
import { FEATURE_LEVEL } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { readSamples } from './read-samples.ts';
import { formsAt, samplesOf, storedLevels } from './samples.ts';

const ADVICE = 'a format changes only by a new feature level: see CONTRIBUTING.md';

const stored = (path: string): object => JSON.parse(readFileSync(path, 'utf8')) as object;

it('has samples of every feature level; else run pnpm samples', () => {
  expect(storedLevels()).toEqual(Array.from({ length: FEATURE_LEVEL }, (_, at) => at + 1));
});

describe.each(storedLevels())('feature level %i', (level) => {
  const { archive, contents, forms } = samplesOf(level);

  it('accepts the same commands as when it was made', () => {
    expect(formsAt(level), ADVICE).toEqual(stored(forms));
  });

  it('is read as when it was written, and its logs give the same states', async () => {
    expect(await readSamples(archive), ADVICE).toMatchObject(stored(contents));
  });
});
