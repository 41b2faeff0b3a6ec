/** Reads the samples of any feature level with today's code. */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ClusterClient } from '@holdfast/client';
import {
  type FileSystem,
  levelOf,
  type NodeAnswer,
  type NodeReference,
  ROOT_INODE,
} from '@holdfast/protocol';
import { eventually } from '../../packages/node/src/testing/peers.ts';
import { freePorts } from '../../packages/rpc/src/testing/free-ports.ts';
import { readAddedDisks } from './added-disks.ts';
import { readHostState } from './host-state.ts';
import { readPeerNotes } from './peer-notes.ts';
import { CALLER, command, startSamplePeer } from './samples.ts';
import { replayShards } from './stored-shards.ts';

/** What is in the samples. Old levels have stored this, so a new fact needs a new member. */
export interface SampleContents {
  readonly level: number;
  readonly entries: Readonly<Record<number, number>>;
  readonly host: readonly string[];
  /** For each volume a line about itself, and one about each name in it. */
  readonly volumes: Readonly<Record<string, readonly string[]>>;
}

/** Unpacks an archive of samples into a temporary folder, and reads all of it. */
export async function readSamples(archive: string): Promise<SampleContents> {
  const root = mkdtempSync(join(tmpdir(), 'holdfast-samples-'));
  try {
    execFileSync('tar', ['-C', root, '--no-same-owner', '-xzf', archive]);
    const entries = await replayShards(root);
    const host = [
      ...(await readHostState(root)),
      ...(await readPeerNotes(root)),
      ...(await readAddedDisks(root)),
    ];
    const port = await freePorts();
    const peer = await startSamplePeer(root, port);
    try {
      const { map } = peer.core;
      await eventually(
        'its new port',
        () => map.peer(peer.peer)?.grpcAddress.endsWith(`:${port}`) === true,
      );
      return { level: levelOf(map.current), entries, host, volumes: await readVolumes(root) };
    } finally {
      await peer.close();
    }
  } finally {
    rmSync(root, { recursive: true, force: true });
  }
}

async function readVolumes(root: string): Promise<SampleContents['volumes']> {
  const journalDirectory = join(root, 'mount/session');
  const client = await ClusterClient.connect({
    dataDirectory: join(root, 'data'),
    journalDirectory,
  });
  try {
    const fileSystem = client.fileSystem();
    await client.resumeSessions();
    await client.sync();
    await Promise.all([
      command(root, 'volume', 'receive', 'received', '-i', join(root, 'files.stream')),
      command(root, 'backup', 'restore', 'latest', '--to', 'restored'),
    ]);
    const volumes: Record<string, string[]> = {};
    for (const { name, number, policy } of await client.volumes.list()) {
      const snapshots = (await client.snapshots.list(name)).map((snapshot) => snapshot.name);
      volumes[name] = [
        `quota ${policy.quotaBytes}, snapshots: ${snapshots.filter((one) => one === 'first').join()}`,
        ...(await linesBelow(fileSystem, { volume: number, ino: ROOT_INODE }, '')).sort(),
      ];
    }
    return volumes;
  } finally {
    await client.close();
  }
}

async function linesBelow(
  fileSystem: FileSystem,
  directory: NodeReference,
  path: string,
): Promise<string[]> {
  const lines: string[] = [];
  for (const entry of (await fileSystem.readDirectory(directory, 0, 1_000, CALLER)).entries) {
    const below = `${path}/${entry.name}`;
    lines.push(`${below}: ${await nodeText(fileSystem, entry)}`);
    if (entry.attributes.kind === 'directory')
      lines.push(...(await linesBelow(fileSystem, entry.node, below)));
  }
  return lines;
}

async function nodeText(fileSystem: FileSystem, { node, attributes }: NodeAnswer): Promise<string> {
  const { kind, mode, uid, gid, nlink, size, mtimeNs } = attributes;
  const facts = [kind, mode.toString(8), `${uid}:${gid}`, `${nlink} links`, `at ${mtimeNs}`];
  if (kind === 'symlink') facts.push(await fileSystem.readLink(node, CALLER));
  if (kind === 'file') {
    const bytes = Buffer.concat(await fileSystem.read(node, 0, size, CALLER));
    facts.push(`${size} bytes`, createHash('sha256').update(bytes).digest('hex').slice(0, 16));
  }
  for (const name of await fileSystem.listXattrs(node, CALLER))
    facts.push(`${name}=${Buffer.from(await fileSystem.getXattr(node, name, CALLER)).toString()}`);
  return facts.join(', ');
}
