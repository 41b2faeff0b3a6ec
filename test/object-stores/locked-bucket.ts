/** MinIO with a bucket that has Object Lock, and a user with the policy that the manual gives. */
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { ownSurroundings } from '@holdfast/backup';
import { fixedCredentials, type ObjectVersion, S3Store } from '@holdfast/object-store';
import { condaPrograms, lacksConda } from '../../scripts/conda-programs.ts';
import { MINIO, type RealStore, startRealStore } from './real-stores.ts';

const CLIENT = 'minio-client=2025.08.13';
const BUCKET = 'backups';
const KEYS = { accessKeyId: 'cluster', secretAccessKey: 'secret-of-the-cluster' };
const MANUAL = join(import.meta.dirname, '..', '..', 'docs', 'how-to', 'ransomware.md');

/** The user's keys, as the command line finds them. */
export const LOCKED_BUCKET_KEYS = {
  AWS_ACCESS_KEY_ID: KEYS.accessKeyId,
  AWS_SECRET_ACCESS_KEY: KEYS.secretAccessKey,
};

/** Why this machine cannot run one; undefined when it can. */
export const lacksLockedBucket = (): string | undefined => lacksConda(MINIO.conda, CLIENT);

/** A server that runs. Its own bucket, which only its administrator may use, has no Object Lock. */
export class LockedBucket {
  readonly server: RealStore;
  readonly #programs: string;
  readonly #settings = mkdtempSync(join(tmpdir(), 'holdfast-mc-'));

  private constructor(server: RealStore, programs: string) {
    this.server = server;
    this.#programs = programs;
  }

  static async start(): Promise<LockedBucket> {
    const programs = await condaPrograms(CLIENT);
    const bucket = new LockedBucket(await startRealStore(MINIO), programs);
    try {
      const file = join(bucket.#settings, 'policy.json');
      writeFileSync(file, /```json\n(.*?)```/s.exec(readFileSync(MANUAL, 'utf8'))?.[1] ?? '');
      await bucket.administer('mb', '--with-lock', `here/${BUCKET}`);
      await bucket.administer(
        'admin',
        'user',
        'add',
        'here',
        KEYS.accessKeyId,
        KEYS.secretAccessKey,
      );
      await bucket.administer('admin', 'policy', 'create', 'here', 'manual', file);
      await bucket.administer(
        'admin',
        'policy',
        'attach',
        'here',
        'manual',
        '--user',
        KEYS.accessKeyId,
      );
    } catch (error) {
      await bucket.close();
      throw error;
    }
    return bucket;
  }

  /** Runs MinIO's client as the administrator of the server, which it knows as `here`. */
  async administer(...words: string[]): Promise<void> {
    const { endpoint, keys } = this.server;
    const address = endpoint.replace('//', `//${keys.accessKeyId}:${keys.secretAccessKey}@`);
    const env = { ...process.env, MC_HOST_here: address, MC_UPDATE: 'off' };
    const line = ['--config-dir', this.#settings, ...words];
    await promisify(execFile)(join(this.#programs, 'mc'), line, { env });
  }

  /** A folder of the bucket, as the command line names it. */
  place(prefix: string): string {
    return `s3:${this.server.endpoint}/${BUCKET}/${prefix}`;
  }

  /** A folder of the bucket, for the user. */
  store(prefix: string): S3Store {
    const surroundings = { ...ownSurroundings(), random: Math.random };
    const { endpoint } = this.server;
    return new S3Store({
      endpoint,
      bucket: BUCKET,
      prefix,
      surroundings,
      credentials: fixedCredentials(KEYS),
    });
  }

  /** All versions and markers in a folder. */
  versions(prefix: string): Promise<ObjectVersion[]> {
    return Array.fromAsync(this.store(prefix).versions.list(''));
  }

  /**
   * Does to a folder all that the user's keys allow: removes each version and marker that the server lets go, and then, in turn,
   * deletes an object, overwrites one with a locked version, or does both.
   */
  async ravage(prefix: string): Promise<void> {
    const store = this.store(prefix);
    const all = await this.versions(prefix);
    for (const version of all) await store.versions.remove(version).catch(() => {});
    const lockUntilMs = Math.ceil(Date.now() / 1_000) * 1_000 + 35 * 86_400_000;
    for (const [at, key] of [...new Set(all.map((one) => one.key))].entries()) {
      const isOverwritten = at % 3 > 0 || key === 'config';
      if (isOverwritten) await store.put(key, randomBytes(200), { overwrite: true, lockUntilMs });
      if (at % 3 < 2) await store.delete(key);
    }
  }

  async close(): Promise<void> {
    await this.server.close();
    rmSync(this.#settings, { recursive: true, force: true });
  }
}

/** A time after all that has happened, and before all that follows, in milliseconds since the epoch. */
export async function instant(): Promise<number> {
  const { sleep } = ownSurroundings();
  await sleep(5);
  const atMs = Date.now();
  await sleep(5);
  return atMs;
}
