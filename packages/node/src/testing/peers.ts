/** Peers in this process, on loopback, for tests. */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '@holdfast/rpc/testing/free-ports';
import { loadConfig } from '../config.ts';
import { type RunningPeer, startPeer } from '../daemon.ts';
import { type InitResult, initCluster } from '../membership/init.ts';
import { type JoinResult, joinCluster } from '../membership/join.ts';

/** The address of all test peers. */
export const LOOPBACK = '127.0.0.1';

/** A cluster that a test makes and takes down. */
export class TestCluster {
  readonly root: string;
  readonly made: InitResult;
  readonly running = new Map<string, RunningPeer>();

  private constructor(root: string, made: InitResult) {
    this.root = root;
    this.made = made;
  }

  /** One peer, 'n1', that runs. */
  static async begin(flags: Readonly<Record<string, unknown>> = {}): Promise<TestCluster> {
    const root = await mkdtemp(join(tmpdir(), 'holdfast-test-'));
    const dataDirectory = join(root, 'n1');
    const made = await initCluster({
      dataDirectory,
      name: 'n1',
      address: LOOPBACK,
      port: await freePorts(),
    });
    const cluster = new TestCluster(root, made);
    await cluster.start('n1', flags);
    return cluster;
  }

  data(name: string): string {
    return join(this.root, name);
  }

  peer(name: string): RunningPeer {
    const peer = this.running.get(name);
    if (peer === undefined) throw new RangeError(`${name} does not run`);
    return peer;
  }

  async start(name: string, flags: Readonly<Record<string, unknown>> = {}): Promise<RunningPeer> {
    const defaults = {
      data: this.data(name),
      bind: LOOPBACK,
      'log-level': 'silent',
      discovery: false,
    };
    const peer = await startPeer(loadConfig({ flags: { ...defaults, ...flags } }));
    this.running.set(name, peer);
    return peer;
  }

  async join(
    name: string,
    o: {
      token?: string;
      role?: 'node' | 'client' | 'admin';
      directory?: string;
      peer?: string;
      waitMs?: number;
      address?: string;
      port?: number;
    } = {},
  ): Promise<JoinResult> {
    return joinCluster({
      dataDirectory: o.directory ?? this.data(name),
      token: o.token ?? this.made.tokens.node,
      peer: o.peer ?? this.made.grpcAddress,
      name,
      address: o.address ?? LOOPBACK,
      port: o.port ?? (await freePorts()),
      role: o.role ?? 'node',
      ...(o.waitMs !== undefined && { waitMs: o.waitMs }),
    });
  }

  async stop(name: string): Promise<void> {
    await this.running.get(name)?.close();
    this.running.delete(name);
  }

  async close(): Promise<void> {
    await Promise.all([...this.running.values()].map((peer) => peer.close()));
    await rm(this.root, { recursive: true, force: true });
  }
}

/** Resolves when the condition holds; rejects with what it was waiting for after a minute and a half. */
export async function eventually(what: string, isSo: () => boolean): Promise<void> {
  const deadline = performance.now() + 90_000;
  while (!isSo()) {
    if (performance.now() > deadline) throw new Error(`not in time: ${what}`);
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
}
