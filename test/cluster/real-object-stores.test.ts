import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { lacksConda } from '../../scripts/conda-programs.ts';
import { type LocalCluster, startLocalCluster } from '../demo/local-cluster.ts';
import { GARAGE, MINIO, startRealStore } from '../object-stores/real-stores.ts';
import { holdfast, runProgram } from './command-line.ts';

describe('backups in a real object store', () => {
  let cluster: LocalCluster;
  beforeAll(async () => {
    cluster = await startLocalCluster({ peers: 1 });
  });
  afterAll(() => cluster?.close());

  for (const [kind, tags] of [
    [GARAGE, []],
    [MINIO, ['long']],
  ] as const)
    it(`are made, pruned, verified and restored with ${kind.name}, and restic reads them`, {
      tags: [...tags],
    }, async (context) => {
      const lack = lacksConda(kind.conda);
      context.skip(lack !== undefined, lack);
      const store = await startRealStore(kind);
      onTestFinished(() => store.close());
      const repository = `${store.place}/backups`;
      const env = { ...store.env, HOLDFAST_BACKUP_REPO: repository, RESTIC_PASSWORD: 'pass word' };
      const here = (...args: string[]) =>
        holdfast(['--data', cluster.peer(0).dataDirectory, ...args], env);
      const done = async (...args: string[]): Promise<void> => {
        const { status, stderr } = await here(...args);
        expect(status, stderr).toBe(0);
      };
      const name = kind.name.toLowerCase();
      const file = join(await cluster.volume(name), 'file');
      await done('backup', 'repo', 'init');
      const bytes = randomBytes(3 * 2 ** 20);
      for (const content of [randomBytes(2 ** 20), bytes]) {
        writeFileSync(file, content);
        await done('backup', 'create', name);
      }
      expect((await here('backup', 'repo', 'init')).status).not.toBe(0);
      await done('backup', 'forget', '--keep-last', '1');
      await done('backup', 'prune');
      await done('backup', 'verify', '--read-data');
      await done('backup', 'restore', 'latest', '--volume', name, '--to', `${name}-again`);
      const restored = join(cluster.peer(0).mountPath, `${name}-again`, 'file');
      expect(readFileSync(restored).equals(bytes)).toBe(true);
      const checked = await runProgram(
        'restic',
        ['--no-cache', '-r', repository, 'check', '--read-data'],
        { env },
      );
      expect(checked.status, checked.stderr).toBe(0);
    });
});
