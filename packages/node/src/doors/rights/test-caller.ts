/** A client that has joined a test cluster, and calls its ports without the library's good manners. */
import { randomBytes } from 'node:crypto';
import { createToken } from '@holdfast/control/access/tokens';
import {
  type ChunkId,
  type CommandResult,
  chunkWriterOf,
  codeOf,
  FEATURE_LEVEL,
  HoldfastError,
  type InodeNumber,
  makeChunkId,
  type PartitionId,
  type SessionNotice,
} from '@holdfast/protocol';
import { RpcClient } from '@holdfast/rpc';
import { certificateDigest } from '@holdfast/rpc/certificates';
import { identityIn, type TlsMaterial, WireClient } from '@holdfast/wire';
import { readIdentity } from '../../membership/identity.ts';
import { HostileApiCaller } from '../../testing/hostile/api-caller.ts';
import type { TestCluster } from '../../testing/peers.ts';

/** Makes a token for clients; without `volumes` it is unrestricted. */
export async function tokenFor(
  cluster: TestCluster,
  volumes?: readonly string[],
): Promise<{ readonly text: string; readonly id: string }> {
  const { registry, identity } = cluster.peer('n1').core;
  const digest = certificateDigest(identity.authority.cert);
  const { text, record } = createToken(digest, 'client', '', volumes && { volumes });
  await registry.execute({ op: 'create-token', token: record });
  return { text, id: record.id };
}

/** 'ok', or the code of the error. */
export function outcomeOf(call: Promise<unknown>): Promise<string | undefined> {
  return call.then(() => 'ok', codeOf);
}

/** The operation that makes a chunk the content of a file. */
export function naming(ino: InodeNumber, chunk: ChunkId, length: number): object {
  const source = { kind: 'chunk', chunk, chunkOffset: 0, chunkLength: length };
  const extents = [{ offset: 0, length, source }];
  return { op: 'write-extents', ino, extents, append: false, killPrivileges: false };
}

/** Has one session, with shard 1. */
export class TestCaller {
  readonly wire: WireClient;
  readonly rpc: RpcClient;
  readonly api: HostileApiCaller;
  readonly serial: string;
  readonly session = randomBytes(8).toString('hex');
  readonly notices: SessionNotice[] = [];
  readonly #beating = setInterval(() => void this.#beat().catch(() => {}), 1_000);
  #sequence = 0;

  private constructor(cluster: TestCluster, tls: TlsMaterial) {
    const { clusterId, grpcAddress } = cluster.made;
    const { map, ports } = cluster.peer('n1').core;
    this.serial = identityIn(tls.cert).serial;
    this.wire = new WireClient({
      tls,
      clusterId,
      address: map.current?.peers[0]?.wireAddress ?? '',
      connectTimeoutMs: 30_000,
      greeting: { version: '0', commit: 'unknown', level: FEATURE_LEVEL, part: 'mount' },
      onNotice: (method, header) => {
        if (method === 'session.notice')
          this.notices.push((header as { notice: SessionNotice }).notice);
      },
    });
    this.rpc = new RpcClient({ address: grpcAddress, clusterId, tls });
    this.api = new HostileApiCaller(ports.admin, tls);
  }

  /** Joins, and opens the session. */
  static async join(cluster: TestCluster, name: string, token: string): Promise<TestCaller> {
    await cluster.join(name, { role: 'client', token });
    const identity = await readIdentity(cluster.data(name));
    const caller = new TestCaller(cluster, identity?.tls as TlsMaterial);
    await caller.run(0, { op: 'open-session', host: name });
    await caller.#beat();
    return caller;
  }

  #beat(): Promise<unknown> {
    return this.call('meta.keepalive', { shard: 1, session: this.session, hasSuccessor: false });
  }

  async call<T>(method: string, header: object, body?: Uint8Array): Promise<T> {
    return (await this.wire.call<T>(method, header, { deadlineMs: 60_000, ...(body && { body }) }))
      .header;
  }

  /** Applies an operation. Throws its refusal. */
  async run(volume: number, operation: object, session = this.session) {
    const numbered = { v: 1, session, sequence: ++this.#sequence, answeredBelow: 1, timeNs: 1n };
    const command = { ...numbered, volume, operation };
    const result = await this.call<CommandResult>('meta.execute', { shard: 1, command });
    if (!result.ok) throw new HoldfastError(result.code as 'INTERNAL', result.message);
    return result.answer;
  }

  view<T>(volume: number, view: object, session = this.session): Promise<T> {
    return this.call('meta.view', { shard: 1, session, volume, view });
  }

  /** Makes an empty file in a volume's root. */
  async create(volume: number, name: string): Promise<InodeNumber> {
    const how = { kind: 'file', mode: 0o600, uid: 0, gid: 0, rdev: 0, target: '', exclusive: true };
    const { attributes } = await this.run(volume, { op: 'create', parent: 1, name, ...how });
    return attributes?.ino as InodeNumber;
  }

  /** Makes a file whose bytes are in one chunk. */
  async write(volume: number, name: string, text: string) {
    const [writer, second] = [chunkWriterOf(this.serial), Math.floor(Date.now() / 1000)];
    const chunk = makeChunkId(1 as PartitionId, writer, ++this.#sequence, second);
    await this.call('chunk.write', { chunk, epoch: 1 }, Buffer.from(text));
    const ino = await this.create(volume, name);
    await this.run(volume, naming(ino, chunk, text.length));
    return { ino, chunk };
  }

  /** The first byte of a chunk. */
  async read(chunk: ChunkId, ticket?: string): Promise<string> {
    const header = { chunk, offset: 0, length: 1, ...(ticket !== undefined && { ticket }) };
    return Buffer.from((await this.wire.call('chunk.read', header)).body).toString();
  }

  async close(): Promise<void> {
    clearInterval(this.#beating);
    this.rpc.close();
    await this.wire.close();
  }
}
