/** A cluster whose data is cold after a second, for the tests of erasure coding. */
import { randomBytes } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { TierBytes } from '@holdfast/protocol';
import { callAdmin } from '../demo/call-api.ts';
import {
  type LocalCluster,
  type LocalPeer,
  startLocalCluster,
  until,
} from '../demo/local-cluster.ts';

const PATIENCE_MS = 240_000;

/** Only the first peer is mounted. Each check mounts it again, so that no cache answers. */
export class CodedCluster {
  readonly cluster: LocalCluster;
  readonly files = new Map<string, Buffer>();

  private constructor(cluster: LocalCluster) {
    this.cluster = cluster;
  }

  /** `variables`: further ones of the peers. */
  static async start(peers: number, variables: Record<string, string> = {}): Promise<CodedCluster> {
    Object.assign(process.env, { HOLDFAST_COMPRESS_AFTER: '1s' }, variables);
    const cluster = await startLocalCluster({ peers, mounts: false });
    await cluster.peer(0).startMount();
    await cluster.untilSettled();
    return new CodedCluster(cluster);
  }

  holdfast(...words: string[]): Promise<string> {
    return this.cluster.peer(0).holdfast(...words);
  }

  /** Writes random bytes, and remembers them. */
  async write(path: string, length: number): Promise<Buffer> {
    const bytes = randomBytes(length);
    await writeFile(join(this.cluster.peer(0).mountPath, path), bytes, { flush: true });
    this.files.set(path, bytes);
    return bytes;
  }

  /** Starts peers that were stopped, and waits until all is well. */
  async restart(peers: readonly LocalPeer[]): Promise<void> {
    for (const peer of peers) peer.startNode();
    for (const peer of peers) await peer.ready();
    await this.cluster.untilSettled();
  }

  async remount(): Promise<void> {
    await this.cluster.peer(0).stopMount();
    await this.cluster.peer(0).startMount();
  }

  /** The files that do not read as they were written. Throws the error of a read. */
  async differing(): Promise<string[]> {
    await this.remount();
    const differing: string[] = [];
    for (const [path, bytes] of this.files)
      if (!bytes.equals(await readFile(join(this.cluster.peer(0).mountPath, path))))
        differing.push(path);
    return differing;
  }

  /** Resolves when a volume takes so many times the size of its files, on the hosts that run, and nothing is left to do. */
  async untilTimes(volume: string, times: number): Promise<void> {
    const own = [...this.files].filter(([path]) => path.startsWith(`${volume}/`));
    const bytes = own.reduce((sum, [, { length }]) => sum + length, 0);
    let seen: unknown;
    const isThere = async (): Promise<boolean> => {
      const peer = this.cluster.peer(0);
      const { ssd, hdd } = await callAdmin<TierBytes>(peer, 'GET', `/v1/volumes/${volume}/tiers`);
      const { work, reasons } = await peer.status();
      seen = { times: (ssd + hdd) / bytes, work, reasons };
      return Math.abs((ssd + hdd) / bytes - times) < 0.025 && work.length === 0;
    };
    await until(`'${volume}' to take ${times} times its size`, isThere, PATIENCE_MS).catch(
      (cause: unknown) => {
        throw new Error(`it stays at ${JSON.stringify(seen)}`, { cause });
      },
    );
  }
}
