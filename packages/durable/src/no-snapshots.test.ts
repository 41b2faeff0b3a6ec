import { randomBytes } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { openDurableLevel } from './level.ts';

it.for(['iterator', 'keys'] as const)(
  'answers with no old value after compactions beside %s()',
  async (way) => {
    const root = await mkdtemp(join(tmpdir(), 'holdfast-level-'));
    const database = await openDurableLevel<string, Buffer>(join(root, 'db'), {
      valueEncoding: 'buffer',
    });
    onTestFinished(async () => {
      await database.close();
      await rm(root, { recursive: true });
    });
    const native = database as unknown as { compactRange(from: string, to: string): Promise<void> };
    await database.put('before', Buffer.of(0));
    const iterator = way === 'keys' ? database.keys() : database.iterator();
    await database.del('before');
    // A table in each of three levels. Tables of the usual size then end behind the newest 'b' and 'c'.
    for (const version of [1, 2, 3]) {
      await database.put('a', Buffer.of(version));
      const value = randomBytes(version === 3 ? 3 * 2 ** 20 : 1).fill(version, 0, 1);
      if (version > 1) await database.batch().put('b', value).put('c', value).write();
      await native.compactRange('z', 'z');
    }
    await native.compactRange('a', 'a');
    expect((await iterator.all()).flat()).toContain('before');
    expect(iterator.count).toBe(1);
    expect(database.getSync('c')?.[0]).toBe(3);
  },
);
