import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { backup, forget, initRepository, prune, type Repository, restore } from '@holdfast/backup';
import { DirectorySink, DirectorySource } from '@holdfast/file-tree';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import {
  openAt,
  type RepositoryPlace,
  storeOf,
} from '../../packages/volume-jobs/src/backup/repository-place.ts';
import { startTestS3, type TestS3 } from '../s3/server.ts';

const MINUTE_MS = 60_000;
const AWAY = { what: 'status', status: 503, code: 'SlowDown' } as const;

let root: string;
let server: TestS3;
let at: RepositoryPlace;
let repository: Repository;
let warnings: string[];

beforeEach(async () => {
  // Pauses between attempts take no time, and each refusal moves the clock instead.
  vi.spyOn(Math, 'random').mockReturnValue(0);
  vi.useFakeTimers({ toFake: ['Date'] });
  root = mkdtempSync(join(tmpdir(), 'holdfast-outage-'));
  mkdirSync(join(root, 'source'));
  server = await startTestS3({ bucket: 'backups', accessKeyId: 'id', secretAccessKey: 'key' });
  at = {
    place: `s3:http://127.0.0.1:${server.port}/backups`,
    password: 'secret',
    credentials: { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'key' },
  };
  await initRepository({ ...at, store: storeOf(at), cost: { N: 1024, r: 8, p: 1 } });
  warnings = [];
  repository = await openAt(at, { warn: (text) => warnings.push(text) });
});
afterEach(async () => {
  vi.useRealTimers();
  vi.restoreAllMocks();
  await server.close();
  rmSync(root, { recursive: true });
});

function backUp(bytes: Buffer, signal = new AbortController().signal) {
  writeFileSync(join(root, 'source', 'file'), bytes);
  const source = new DirectorySource(join(root, 'source'));
  return backup(repository, { source, path: '/v', signal });
}

/** From the request with this number on, the store is away for so long. Returns whether it has come to that. */
function outageFrom(request: number, ms: number): () => boolean {
  let [seen, untilMs] = [0, 0];
  server.behaviour.fault = () => {
    if (++seen === request) untilMs = Date.now() + ms;
    if (Date.now() >= untilMs) return undefined;
    vi.setSystemTime(Date.now() + MINUTE_MS);
    return AWAY;
  };
  return () => untilMs > 0;
}

describe('an outage of the store', () => {
  it('ends no backup or restore within ten minutes, whichever request it begins with', async () => {
    for (let [request, isHit] = [1, true]; isHit; request++) {
      const bytes = randomBytes(1_000);
      const hitsBackup = outageFrom(request, 10 * MINUTE_MS);
      const { snapshot } = await backUp(bytes);
      const hitsRestore = outageFrom(request, 10 * MINUTE_MS);
      const target = join(root, `target-${request}`);
      await restore(repository, { snapshot, path: '/v', sink: new DirectorySink(target) });
      expect(readFileSync(join(target, 'file'))).toEqual(bytes);
      isHit = hitsBackup() || hitsRestore();
      for (const key of server.objects.keys())
        if (!/^(?:keys|config)/.test(key)) server.objects.delete(key);
    }
    expect(new Set(warnings.map((text) => text.split('; ').at(-1)))).toEqual(
      new Set(['trying again for up to 15 minutes']),
    );
  });

  it('ends a backup at last, and is not waited out before the store has ever answered', async () => {
    outageFrom(1, 60 * MINUTE_MS);
    await expect(backUp(randomBytes(1))).rejects.toThrow('503 SlowDown');
    const before = server.requests.length;
    const { signal } = new AbortController();
    await expect(openAt(at, { signal })).rejects.toThrow('503 SlowDown');
    expect(server.requests.length - before).toBe(8);
  });

  it('does not keep a backup from being cancelled', async () => {
    const stop = new AbortController();
    let refusals = 0;
    server.behaviour.fault = ({ key }) => {
      if (!key.startsWith('data/')) return undefined;
      if (++refusals === 50) stop.abort(new Error('cancelled'));
      return AWAY;
    };
    await expect(backUp(randomBytes(1), stop.signal)).rejects.toThrow('cancelled');
    expect(await repository.ids('locks')).toEqual([]);
  });
});

it('a bucket with Object Lock takes backups, and a prune says when its space comes back', async () => {
  server.behaviour.hasObjectLock = true;
  for (const bytes of [randomBytes(1_000), randomBytes(2_000)]) await backUp(bytes);
  await forget(repository, { policy: { keepLast: 1 } });
  await prune(repository);
  expect(warnings).toEqual([expect.stringContaining('noncurrent versions')]);
});
