/** A peer under messages that nobody should send, and a witness who wants to go on working meanwhile. */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import {
  type Command,
  type CommandResult,
  HoldfastError,
  makeChunkId,
  type Operation,
  type PartitionId,
  ROOT_INODE,
  type SessionId,
  type SessionNotice,
  type ShardId,
  type VolumeNumber,
  type VolumeRecord,
  VolumeRights,
} from '@holdfast/protocol';
import { RPC, RpcClient } from '@holdfast/rpc';
import { createRequest, issue, type KeyPair, newSerial } from '@holdfast/rpc/certificates';
import { type TlsMaterial, WireClient } from '@holdfast/wire';
import { mutants, withChanges } from '@holdfast/wire/testing/mutations';
import { TestCluster } from '../peers.ts';
import { HostileApiCaller } from './api-caller.ts';
import { sendNonsense } from './raw-bytes.ts';
import { controlSamples, type Sample, wireSamples } from './samples.ts';

/** Messages sent at once, and milliseconds that one may take: only one that hangs takes longer. */
const BATCH = 100;
const CALL_MS = 60_000;
/** Milliseconds between heartbeats of the witness. */
const ALIVE_MS = 1_000;
/** Bytes by which what a peer keeps may grow: caches fill, logs are read back. */
const GROWTH_BYTES_MAX = 128 * 2 ** 20;
/** Batches between two looks at it: all garbage is collected first, for attackers share the process. */
const BATCHES_PER_LOOK = 8;

/** 'restricted': a client that may manage the volume of the samples, and no other. */
type Role = 'node' | 'client' | 'restricted' | 'admin';

/** What came of an assault. */
export interface AssaultReport {
  readonly sent: number;
  /** How often each code was answered; 'ok' for what was taken. */
  readonly answers: ReadonlyMap<string, number>;
}

/** Options of {@link assault}. */
export interface AssaultOptions {
  readonly seed: number;
  /** Ends after so many batches, each of 100 messages over every port and role. */
  readonly batches: number;
  readonly onBatch?: (seed: number, report: AssaultReport) => void;
}

/** Throws, naming the seed of the batch, when the peer is harmed: see {@link Witness} and `unexplained`. */
export async function assault(options: AssaultOptions): Promise<AssaultReport> {
  const cluster = await TestCluster.begin();
  const attackers: Attacker[] = [];
  let witness: Witness | undefined;
  try {
    const volume = await createVolume(cluster, 'hostile');
    witness = await Witness.begin(cluster);
    for (const role of ['client', 'node', 'admin', undefined, 'restricted'] as const)
      attackers.push(await Attacker.begin(cluster, role, volume));
    const tls = await certificate(cluster, 'client', 'nonsense');
    const { grpc, wire, admin, probe } = cluster.peer('n1').core.ports;
    const ports = [grpc, wire, admin, probe];
    const answers = new Map<string, number>();
    const report = { sent: 0, answers };
    const before = keptBytes();
    for (let batch = 0; batch < options.batches; batch += 1) {
      const seed = options.seed + batch;
      const attacker = attackers[batch % attackers.length] as Attacker;
      try {
        await attacker.send(seed, answers);
        await sendNonsense(ports, { seed, tls });
        await witness.works();
        const grown = batch % BATCHES_PER_LOOK === 0 ? keptBytes() - before : 0;
        if (grown > GROWTH_BYTES_MAX) throw new RangeError(`the peer keeps ${grown} bytes more`);
      } catch (cause) {
        throw new Error(`a message of seed ${seed}, sent by ${attacker.name}, harmed the peer`, {
          cause,
        });
      }
      report.sent += BATCH;
      options.onBatch?.(seed, report);
    }
    return report;
  } finally {
    await witness?.close();
    for (const attacker of attackers) await attacker.close();
    await cluster.close();
  }
}

/** V8's own function, which it shows only to contexts that are made while the flag is set. */
function collector(): () => void {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  setFlagsFromString('--no-expose-gc');
  return collect;
}

const collect = collector();

/** Bytes that are in use. */
function keptBytes(): number {
  collect();
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}

async function createVolume(cluster: TestCluster, name: string): Promise<VolumeNumber> {
  const { volumes } = cluster.peer('n1').core;
  return (await volumes.create(name, {}, { shard: 1 as ShardId })).number;
}

async function certificate(cluster: TestCluster, role: Role, name: string): Promise<TlsMaterial> {
  const { clusterId, authority } = cluster.peer('n1').core.identity;
  const { request, key } = await createRequest();
  const peer = role === 'node' ? { number: 900 as never } : {};
  const restricted = { role: 'client', rights: new VolumeRights(['hostile:manage']) } as const;
  const who = role === 'restricted' ? restricted : { role };
  const subject = { clusterId, name, hosts: [], ...who, ...peer };
  const o = { serial: newSerial(), now: Date.now() };
  return { ca: authority.cert, cert: await issue(authority as KeyPair, request, subject, o), key };
}

function wireAddress(cluster: TestCluster): string {
  return cluster.peer('n1').core.map.current?.peers[0]?.wireAddress ?? '';
}

type Door = 'wire' | 'control' | 'api';
type SampleOf = Sample & { readonly door: Door };

/** Calls all ports in one role, or that for joining with no certificate at all. */
class Attacker {
  readonly name: string;
  readonly #wire: WireClient;
  readonly #rpc: RpcClient;
  readonly #api: HostileApiCaller;
  readonly #samples: readonly SampleOf[];

  private constructor(
    name: string,
    clients: { readonly wire: WireClient; readonly rpc: RpcClient; readonly api: HostileApiCaller },
    samples: readonly SampleOf[],
  ) {
    this.name = name;
    this.#wire = clients.wire;
    this.#rpc = clients.rpc;
    this.#api = clients.api;
    this.#samples = samples;
  }

  static async begin(
    cluster: TestCluster,
    role: Role | undefined,
    volume: VolumeNumber,
  ): Promise<Attacker> {
    const { clusterId } = cluster.made;
    const tls = await certificate(cluster, role ?? 'client', 'attacker');
    const address = wireAddress(cluster);
    const common = { clusterId, connectTimeoutMs: 30_000 };
    const wire = new WireClient({ ...common, tls, address });
    const rpc = new RpcClient({
      address: cluster.made.grpcAddress,
      clusterId,
      tls: role === undefined ? { ca: tls.ca } : tls,
    });
    const { wire: server, ports } = cluster.peer('n1').core;
    const api = new HostileApiCaller(ports.admin, tls);
    const samples = withAll(controlSamples(volume), Object.values(RPC)).map(through('control'));
    if (role !== undefined) {
      samples.push(...withAll(wireSamples(volume), server.methods).map(through('wire')));
      samples.push(...(await api.samples()).map(through('api')));
    }
    return new Attacker(role ?? 'nobody', { wire, rpc, api }, samples);
  }

  async send(seed: number, answers: Map<string, number>): Promise<void> {
    const batch = await mutants(this.#samples, { seed, count: BATCH });
    const calls = batch.map(async ({ of, changes }, i) => {
      const { method, body, door } = of;
      const header = withChanges(numbered(of.header, seed * BATCH + i), changes);
      const options = { deadlineMs: CALL_MS, ...(body === undefined ? {} : { body }) };
      const calls = {
        wire: () => this.#wire.call(method, header, options),
        control: () => this.#rpc.call(method, header, options),
        api: () => this.#api.call(method, harmless(method, Object(header))),
      };
      const code = await calls[door]().then(
        () => 'ok',
        (error: unknown) => explained(error, method, header),
      );
      answers.set(code, (answers.get(code) ?? 0) + 1);
    });
    await Promise.all(calls);
  }

  async close(): Promise<void> {
    this.#rpc.close();
    await this.#wire.close();
  }
}

/** An admin may replace the authority, which rightly locks out all hosts of this test. So it is asked of one that the cluster has not got. */
function harmless(method: string, parts: { readonly body?: unknown }): { readonly body?: unknown } {
  const body = Object(parts.body);
  const isReplacement = method === 'post /v1/authority' && body.replaces === 1;
  return isReplacement ? { ...parts, body: { ...body, replaces: 2 } } : parts;
}

/** Methods that no sample knows are called as well, with next to nothing. */
function withAll(samples: readonly Sample[], methods: Iterable<string>): readonly Sample[] {
  const known = new Set(samples.map(({ method }) => method));
  const others = [...methods].filter((method) => !known.has(method));
  return [...samples, ...others.map((method) => ({ method, header: {} }))];
}

const through =
  (door: Door) =>
  (sample: Sample): SampleOf => ({ ...sample, door });

/** Each command gets a number of its own, so that it is no repetition. */
function numbered(header: object, sequence: number): object {
  const { command } = header as { command?: object };
  if (command === undefined) return header;
  const number = 'sequence' in command ? { sequence: sequence + 1 } : { id: `id ${sequence}` };
  return { ...header, command: { ...command, ...number } };
}

/** The code of a refusal. Throws when it tells of a fault in the peer: the message was not checked. */
function explained(error: unknown, method: string, header: unknown): string {
  if (!(error instanceof HoldfastError)) return 'unsent'; // nested too deeply to be written at all
  if (error.code !== 'INTERNAL') return error.code;
  throw new Error(`${method} failed inside the peer`, { cause: { error, header } });
}

/** A mount that does what mounts do, and must neither be held up nor told of others' messages. */
class Witness {
  readonly #cluster: TestCluster;
  readonly #wire: WireClient;
  readonly #volume: VolumeNumber;
  readonly #session = 'e'.repeat(16) as SessionId;
  #hasExpired = false;
  #beating: NodeJS.Timeout | undefined;
  #sequence = 0;

  private constructor(cluster: TestCluster, tls: TlsMaterial, volume: VolumeNumber) {
    this.#cluster = cluster;
    this.#volume = volume;
    this.#wire = new WireClient({
      tls,
      clusterId: cluster.made.clusterId,
      address: wireAddress(cluster),
      connectTimeoutMs: 30_000,
      onNotice: (method, header) => {
        // Of orphans everyone is told; only the shard's leader may end a session, and not this one.
        const { notice } = header as { notice?: SessionNotice };
        if (method === 'session.notice' && notice?.notice === 'expired') this.#hasExpired = true;
      },
    });
  }

  static async begin(cluster: TestCluster): Promise<Witness> {
    const volume = await createVolume(cluster, 'witness');
    const witness = new Witness(cluster, await certificate(cluster, 'client', 'witness'), volume);
    await witness.#run({ op: 'open-session', host: 'witness' }, 0 as VolumeNumber);
    witness.#beating = setInterval(() => void witness.#beat().catch(() => {}), ALIVE_MS);
    return witness;
  }

  async #beat(): Promise<void> {
    const sign = { shard: 1, session: this.#session, hasSuccessor: false };
    await this.#wire.call('meta.keepalive', sign);
  }

  async #run(operation: Operation, volume = this.#volume): Promise<void> {
    this.#sequence += 1;
    const sequence = this.#sequence;
    const envelope = { v: 1, session: this.#session, sequence, answeredBelow: sequence } as const;
    const command: Command = { ...envelope, timeNs: 1n, volume, operation };
    const { header } = await this.#wire.call<CommandResult>('meta.execute', { shard: 1, command });
    if (!header.ok) throw new HoldfastError(header.code as 'INTERNAL', header.message);
  }

  /** One of everything that must go on. Throws when something does not. */
  async works(): Promise<void> {
    const failure = await Promise.race([this.#cluster.peer('n1').failed, this.#work()]);
    if (failure !== undefined) throw failure;
    if (this.#hasExpired) throw new Error('the session of somebody else was ended');
  }

  async #work(): Promise<undefined> {
    await this.#beat();
    const name = `file ${this.#sequence}`;
    const how = { mode: 0o600, uid: 0, gid: 0, rdev: 0, target: '', exclusive: true };
    await this.#run({ op: 'create', parent: ROOT_INODE, name, kind: 'file', ...how });
    await this.#run({ op: 'unlink', parent: ROOT_INODE, name });
    const chunk = makeChunkId(7 as PartitionId, 'e'.repeat(12), this.#sequence);
    const body = new Uint8Array(100_000).fill(this.#sequence);
    const epoch = this.#cluster.peer('n1').core.map.current?.epoch;
    await this.#wire.call('chunk.write', { chunk, epoch }, { body });
    const read = await this.#wire.call('chunk.read', { chunk, offset: 0, length: body.length });
    if (Buffer.compare(read.body, body) !== 0) throw new Error('a chunk is not what was written');
    const { header } = await this.#wire.call<{ volumes: VolumeRecord[] }>('registry.volumes', {});
    if (!header.volumes.some(({ number }) => number === this.#volume))
      throw new Error('the volume is gone');
    return undefined;
  }

  async close(): Promise<void> {
    clearInterval(this.#beating);
    await this.#wire.close();
  }
}
