/** Clusters for the tests of mirrors. */
import { join } from 'node:path';
import { type LocalCluster, startLocalCluster, until } from '../demo/local-cluster.ts';

/** A cluster whose peers all run a worker. Commands go to its first peer. */
export class Site {
  readonly cluster: LocalCluster;

  private constructor(cluster: LocalCluster) {
    this.cluster = cluster;
  }

  static async start(peers = 1): Promise<Site> {
    const cluster = await startLocalCluster({ peers });
    for (const peer of cluster.peers) peer.startBackupWorker();
    return new Site(cluster);
  }

  get peer() {
    return this.cluster.peer(0);
  }

  holdfast(...words: string[]): Promise<string> {
    return this.peer.holdfast(...words);
  }

  path(...names: string[]): string {
    return join(this.peer.mountPath, ...names);
  }

  async mirror(name: string) {
    return (await this.peer.status()).mirrors?.find((one) => one.name === name);
  }

  async snapshots(volume: string): Promise<string[]> {
    const listed = await this.holdfast('--json', 'snapshot', 'ls', volume);
    return (JSON.parse(listed) as { name: string }[]).map(({ name }) => name);
  }

  /** Makes a mirror here, and has the other site join it. */
  async pair(standby: Site, ...words: string[]): Promise<void> {
    const made = await this.holdfast('--json', 'mirror', 'create', ...words);
    const { token, addresses } = JSON.parse(made) as { token: string; addresses: string[] };
    await standby.holdfast('mirror', 'join', token, '--peer', addresses.join(','));
  }

  /** Resolves when this site knows that the standby has all that was written before the call. */
  async untilSynced(name: string): Promise<void> {
    const now = new Date().toISOString();
    let last: unknown;
    await until(`a round of '${name}'`, async () => {
      const mirror = await this.mirror(name);
      last = mirror;
      return mirror?.volumes.every(({ syncedAt = '' }) => syncedAt > now) === true;
    }).catch((cause: unknown) => {
      throw new Error(`no round: ${JSON.stringify(last)}`, { cause });
    });
  }

  /** Kills the peer and the worker of a site that has one of each. */
  async kill(): Promise<void> {
    await Promise.all([this.peer.killNode(), this.peer.killBackupWorker()]);
  }

  async revive(): Promise<void> {
    this.peer.startNode();
    this.peer.startBackupWorker();
    await this.peer.ready();
  }
}
