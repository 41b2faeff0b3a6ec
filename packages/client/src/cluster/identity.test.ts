import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { sealedJson } from '@holdfast/durable/sealed-json';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { loadIdentity } from './identity.ts';

describe('the data directory as a mount or command reads it', () => {
  let directory: string;

  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'identity-'));
  });
  afterEach(() => rmSync(directory, { recursive: true }));

  it('is refused when a newer release wrote it, with both versions and what to do', async () => {
    writeFileSync(join(directory, 'VERSION'), '99\n');
    await expect(loadIdentity(directory)).rejects.toMatchObject({
      code: 'NEWER_FORMAT',
      message: expect.stringMatching(/level 99, this build supports \d+\).* upgrade this host/),
    });
  });

  it('tells a host that is in no cluster how to get into one', async () => {
    await expect(loadIdentity(directory)).rejects.toMatchObject({
      code: 'NOT_FOUND',
      message: expect.stringMatching(/holdfast init/),
    });
  });

  it('is refused when a flipped bit would make this host another one', async () => {
    writeFileSync(join(directory, 'VERSION'), '1\n');
    const at = (name: string): string => join(directory, 'identity', name);
    mkdirSync(at(''), { recursive: true });
    for (const name of ['ca.pem', 'cert.pem', 'key.pem']) writeFileSync(at(name), '');
    writeFileSync(at('identity.json'), sealedJson({ name: 'h2' }).replace('h2', 'h3'));
    await expect(loadIdentity(directory)).rejects.toThrow('identity.json is damaged');
  });
});
