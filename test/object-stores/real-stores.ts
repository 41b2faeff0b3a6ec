/** MinIO and Garage from conda-forge, each with one empty bucket, on free ports of the loopback. */
import { execFile, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { freePorts } from '../../packages/rpc/src/testing/free-ports.ts';
import { condaPrograms } from '../../scripts/conda-programs.ts';
import { until } from '../demo/local-cluster.ts';

const BUCKET = 'holdfast';
const REGION = 'us-east-1';
/** Garage accepts only keys of this form. */
const KEYS = { accessKeyId: `GK${'12'.repeat(12)}`, secretAccessKey: '34'.repeat(32) };

/** Where a server has its programs, its files and its ports. */
interface Site {
  readonly programs: string;
  readonly root: string;
  readonly port: number;
}

/** One kind of server. */
export interface RealStoreKind {
  readonly name: string;
  /** Its package of conda-forge. */
  readonly conda: string;
  /** Whether it obeys `If-None-Match`. */
  readonly isConditional: boolean;
  /** Writes what it needs to start, and returns its command line and variables. */
  prepare(site: Site): { line: [string, ...string[]]; env?: Record<string, string> };
  /** Makes the key and the bucket, once it answers. */
  furnish?(site: Site): Promise<void>;
}

export const MINIO: RealStoreKind = {
  name: 'MinIO',
  conda: 'minio-server=2025.01.20',
  isConditional: true,
  prepare({ programs, root, port }) {
    // It takes each folder of its disk for a bucket.
    mkdirSync(join(root, 'disk', BUCKET), { recursive: true });
    const places = ['--address', `127.0.0.1:${port}`, '--certs-dir', join(root, 'certificates')];
    return {
      line: [join(programs, 'minio'), 'server', ...places, join(root, 'disk')],
      env: {
        MINIO_ROOT_USER: KEYS.accessKeyId,
        MINIO_ROOT_PASSWORD: KEYS.secretAccessKey,
        MINIO_BROWSER: 'off',
        MINIO_UPDATE: 'off',
      },
    };
  },
};

export const GARAGE: RealStoreKind = {
  name: 'Garage',
  conda: 'garage=2.2',
  isConditional: false,
  prepare({ programs, root, port }) {
    const settings = [
      `metadata_dir = "${root}/metadata"`,
      `data_dir = "${root}/data"`,
      'db_engine = "sqlite"',
      'replication_factor = 1',
      `rpc_bind_addr = "127.0.0.1:${port + 1}"`,
      `rpc_public_addr = "127.0.0.1:${port + 1}"`,
      `rpc_secret = "${randomBytes(32).toString('hex')}"`,
      '[s3_api]',
      `s3_region = "${REGION}"`,
      `api_bind_addr = "127.0.0.1:${port}"`,
    ];
    writeFileSync(join(root, 'garage.toml'), settings.join('\n'));
    return { line: [join(programs, 'garage'), '-c', join(root, 'garage.toml'), 'server'] };
  },
  async furnish({ programs, root }) {
    const garage = async (...args: string[]): Promise<string> => {
      const line = ['-c', join(root, 'garage.toml'), ...args];
      return (await promisify(execFile)(join(programs, 'garage'), line)).stdout;
    };
    const node = (await garage('node', 'id', '-q')).slice(0, 16);
    await garage('layout', 'assign', '-z', 'here', '-c', '1G', node);
    await garage('layout', 'apply', '--version', '1');
    await garage('key', 'import', '--yes', KEYS.accessKeyId, KEYS.secretAccessKey);
    await garage('bucket', 'create', BUCKET);
    await garage('bucket', 'allow', '--read', '--write', BUCKET, '--key', KEYS.accessKeyId);
  },
};

export const REAL_STORES: readonly RealStoreKind[] = [MINIO, GARAGE];

/** A server that runs. */
export interface RealStore {
  readonly endpoint: string;
  readonly bucket: string;
  readonly keys: typeof KEYS;
  /** The bucket, as the command line names it. */
  readonly place: string;
  /** The keys, as the command line finds them. */
  readonly env: Record<string, string>;
  /** Kills it; its objects stay. */
  stop(): Promise<void>;
  /** Starts it again after {@link stop}. */
  start(): Promise<void>;
  /** Kills it, and removes its files. */
  close(): Promise<void>;
}

/** Installs the server if need be, and resolves when its bucket can be used. */
export async function startRealStore(kind: RealStoreKind): Promise<RealStore> {
  const programs = await condaPrograms(kind.conda);
  const site = { programs, root: mkdtempSync('/var/tmp/holdfast-store-'), port: await freePorts() };
  const endpoint = `http://127.0.0.1:${site.port}`;
  const { line, env } = kind.prepare(site);
  let stop = async (): Promise<void> => {};
  const start = async (): Promise<void> => {
    const server = spawn(line[0], line.slice(1), {
      stdio: 'ignore',
      env: { ...process.env, ...env },
    });
    const ended = once(server, 'exit');
    stop = async () => {
      server.kill('SIGKILL');
      await ended;
    };
    await until(kind.name, async () => {
      if (server.exitCode !== null) throw new Error(`${line.join(' ')} has ended`);
      // MinIO answers 503 here until it serves; Garage refuses the stranger.
      const answer = await fetch(`${endpoint}/minio/health/cluster`).catch(() => undefined);
      return answer !== undefined && answer.status < 500;
    });
  };
  const close = async (): Promise<void> => {
    await stop();
    rmSync(site.root, { recursive: true, force: true });
  };
  try {
    await start();
    await kind.furnish?.(site);
  } catch (error) {
    await close();
    throw error;
  }
  return {
    endpoint,
    bucket: BUCKET,
    keys: KEYS,
    place: `s3:${endpoint}/${BUCKET}`,
    env: { AWS_ACCESS_KEY_ID: KEYS.accessKeyId, AWS_SECRET_ACCESS_KEY: KEYS.secretAccessKey },
    stop: () => stop(),
    start,
    close,
  };
}
