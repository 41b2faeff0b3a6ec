/**
 * Discovery by kad-dht: a private network of the cluster's peers (pre-shared key, so that no one else
 * gets as far as a handshake) in which each stores a signed record of where it is.
 */
import { mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { noise } from '@chainsafe/libp2p-noise';
import { yamux } from '@chainsafe/libp2p-yamux';
import { writeBytesDurably } from '@holdfast/durable';
import type { PeerNumber } from '@holdfast/protocol';
import { multiaddrHost } from '@holdfast/rpc';
import { type Log, type Rounds, Workers } from '@holdfast/runtime';
import type { PeerAddresses } from '@holdfast/shard/system/address-book';
import { lookUpPeer, type TlsMaterial } from '@holdfast/wire';
import { generateKeyPair, privateKeyFromProtobuf, privateKeyToProtobuf } from '@libp2p/crypto/keys';
import { identify } from '@libp2p/identify';
import { type KadDHT, kadDHT, passthroughMapper } from '@libp2p/kad-dht';
import { ping } from '@libp2p/ping';
import { preSharedKey } from '@libp2p/pnet';
import { type TCPSocketOptions, tcp } from '@libp2p/tcp';
import { multiaddr } from '@multiformats/multiaddr';
import { createLibp2p, type Libp2p } from 'libp2p';
import type { Discovery } from './discovery.ts';
import { type DiscoveryRecord, readRecord, recordKey, signRecord } from './discovery-record.ts';

/**
 * Milliseconds between two publications: doubled from the first to the second, and again from the
 * first with each peer met, since those known before may all have been the wrong ones to ask. Stored
 * records live for 48 hours.
 */
const PUBLISH_MS_MIN = 500;
const PUBLISH_MS_LATER = 600_000;
/** Milliseconds between attempts to meet anyone while nobody is connected. */
const LONELY_MS = 2_000;
const PING_MS = 60_000;
const PUBLISH_MS_MAX = 15_000;
const FIND_MS_MAX = 5_000;
const DIAL_MS_MAX = 5_000;
/** Connections; the library's own bound would leave peers of a large cluster out. */
const CONNECTIONS_MAX = 4_096;
/** Peers that start at once may all come from one address (a test, a NAT). */
const INBOUND_PER_SECOND_MAX = 1_000;

/** What {@link startKadDiscovery} needs. */
export interface KadOptions {
  readonly clusterId: string;
  readonly self: PeerNumber;
  /** 32 bytes that only peers know. */
  readonly secret: Buffer;
  readonly tls: () => TlsMaterial;
  readonly isRevoked: (serial: string) => boolean;
  /** Directory for this peer's libp2p key. */
  readonly directory: string;
  /** IP address and port to listen on, and the host that others dial. */
  readonly bind: string;
  readonly port: number;
  readonly address: string;
  readonly log: Log;
  /** Default: their failures are told to nobody. */
  readonly workers?: Workers;
}

type Node = Libp2p<{ dht: KadDHT }>;

/** Starts it. Rejects when the port is taken or the library cannot run here: a peer does without. */
export async function startKadDiscovery(options: KadOptions): Promise<Discovery> {
  const node = await createNode(options);
  return new KadDiscovery(node, options);
}

async function createNode(options: KadOptions): Promise<Node> {
  const { clusterId, bind, port, address, secret } = options;
  const validate = async (key: Uint8Array, value: Uint8Array): Promise<void> => {
    const record = readRecord(value, trustOf(options));
    if (new TextDecoder().decode(key) !== recordKey(clusterId, record.peer))
      throw new RangeError('record under a wrong key');
  };
  const psk = Buffer.from(`/key/swarm/psk/1.0.0/\n/base16/\n${secret.toString('hex')}`);
  // The library hands these to `net.connect`, though its type lacks `lookup`.
  const dialOpts = { lookup: lookUpPeer } as TCPSocketOptions;
  return createLibp2p({
    privateKey: await ownKey(options.directory),
    addresses: {
      listen: [`${multiaddrHost(bind)}/tcp/${port}`],
      announce: [`${multiaddrHost(address)}/tcp/${port}`],
    },
    transports: [tcp({ dialOpts })],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
    connectionProtector: preSharedKey({ psk }),
    connectionManager: {
      maxConnections: CONNECTIONS_MAX,
      inboundConnectionThreshold: INBOUND_PER_SECOND_MAX,
    },
    // Only to clear up after hosts that are gone. Each ping opens a stream, which takes milliseconds.
    connectionMonitor: { pingInterval: PING_MS },
    services: {
      identify: identify({ protocolPrefix: 'holdfast' }),
      ping: ping({ protocolPrefix: 'holdfast' }),
      dht: kadDHT({
        protocol: `/holdfast/${clusterId}/kad/1.0.0`,
        // On a LAN nobody has a public address: without these two nobody would answer, or be asked.
        clientMode: false,
        peerInfoMapper: passthroughMapper,
        // The first peer asks nobody.
        allowQueryWithZeroPeers: true,
        validators: { holdfast: validate },
        selectors: { holdfast: (_key, values) => newest(values, options) },
      }),
    },
  }) as unknown as Promise<Node>;
}

function trustOf({ clusterId, tls, isRevoked }: KadOptions): Parameters<typeof readRecord>[1] {
  return { clusterId, ca: tls().ca, isRevoked, now: Date.now() };
}

function newest(values: readonly Uint8Array[], options: KadOptions): number {
  const times = values.map((value) => tryRead(value, options)?.time ?? -1);
  return times.indexOf(Math.max(...times));
}

function tryRead(value: Uint8Array, options: KadOptions): DiscoveryRecord | undefined {
  try {
    return readRecord(value, trustOf(options));
  } catch {
    return undefined;
  }
}

/** The libp2p key of this peer: the same after a restart, so that others recognise it. */
async function ownKey(directory: string): Promise<Awaited<ReturnType<typeof generateKeyPair>>> {
  await mkdir(directory, { recursive: true, mode: 0o700 });
  const path = join(directory, 'key');
  try {
    return privateKeyFromProtobuf(await readFile(path));
  } catch {
    // Absent or damaged: the id is bound to the certificate by each record, so a new one does no harm.
    const key = await generateKeyPair('Ed25519');
    await writeBytesDurably(path, privateKeyToProtobuf(key), 0o600);
    return key;
  }
}

class KadDiscovery implements Discovery {
  readonly #node: Node;
  readonly #options: KadOptions;
  readonly #stop = new AbortController();
  #addresses: PeerAddresses | undefined;
  readonly #publications: Rounds;
  #pauseMs = PUBLISH_MS_MIN;
  #met: readonly string[] = [];
  readonly #lonely: Rounds;

  constructor(node: Node, options: KadOptions) {
    this.#node = node;
    this.#options = options;
    // Whoever comes may be the first to hold our record for us.
    node.addEventListener('peer:identify', () => this.#publishSoon());
    const { workers = new Workers() } = options;
    this.#lonely = workers.add('discovery', LONELY_MS, async () => {
      if (node.getConnections().length === 0) this.meet(this.#met);
      return LONELY_MS;
    });
    this.#lonely.start(LONELY_MS);
    this.#publications = workers.add('discovery', PUBLISH_MS_MIN, async () => {
      await this.#put().catch((error: unknown) =>
        options.log.debug({ event: 'discovery.unpublished', error }),
      );
      this.#pauseMs = Math.min(2 * this.#pauseMs, PUBLISH_MS_LATER);
      return this.#pauseMs;
    });
    this.#publications.start(PUBLISH_MS_MIN);
  }

  get address(): string {
    return this.#node.getMultiaddrs()[0]?.toString() ?? '';
  }

  publish(addresses: PeerAddresses): void {
    this.#addresses = addresses;
    this.#publishSoon();
  }

  #publishSoon(): void {
    this.#pauseMs = PUBLISH_MS_MIN;
    this.#publications.wakeIn(PUBLISH_MS_MIN);
  }

  async #put(): Promise<void> {
    if (this.#addresses === undefined) return;
    const { clusterId, self, tls } = this.#options;
    const { cert, key } = tls();
    const record = {
      ...this.#addresses,
      clusterId,
      peer: self,
      time: Date.now(),
      discoveryAddress: this.address,
    };
    const value = signRecord(record, cert, key);
    const signal = AbortSignal.any([this.#stop.signal, AbortSignal.timeout(PUBLISH_MS_MAX)]);
    for await (const _ of this.#node.services.dht.put(keyBytes(clusterId, self), value, {
      signal,
    }));
  }

  async find(peer: PeerNumber): Promise<PeerAddresses | undefined> {
    const { clusterId } = this.#options;
    const signal = AbortSignal.any([this.#stop.signal, AbortSignal.timeout(FIND_MS_MAX)]);
    let best: DiscoveryRecord | undefined;
    try {
      for await (const event of this.#node.services.dht.get(keyBytes(clusterId, peer), {
        signal,
      })) {
        // VALUE comes only when all have answered or failed, and one silent host outlasts the search.
        const answer = event.name === 'PEER_RESPONSE' ? event.record?.value : undefined;
        const value = event.name === 'VALUE' ? event.value : answer;
        const record = value && tryRead(value, this.#options);
        if (record?.peer === peer && record.time > (best?.time ?? -1)) best = record;
      }
    } catch (error) {
      // Nobody has it, or time is over: what came until then counts.
      this.#options.log.debug({ event: 'discovery.unfound', peer, error });
    }
    if (best === undefined) return undefined;
    const { grpcAddress, wireAddress, adminAddress } = best;
    return { grpcAddress, wireAddress, adminAddress };
  }

  meet(addresses: readonly string[]): void {
    this.#met = addresses;
    const own = this.#node.peerId.toString();
    for (const address of addresses) {
      if (address === '' || address.endsWith(own)) continue;
      this.#dial(address).catch((error: unknown) =>
        this.#options.log.debug({ event: 'discovery.undialed', address, error }),
      );
    }
  }

  async #dial(address: string): Promise<void> {
    const signal = AbortSignal.any([this.#stop.signal, AbortSignal.timeout(DIAL_MS_MAX)]);
    await this.#node.dial(multiaddr(address), { signal });
  }

  async close(): Promise<void> {
    this.#stop.abort();
    void this.#publications.stop(); // the signal ends the one under way
    await this.#lonely.stop();
    await this.#node.stop();
  }
}

function keyBytes(clusterId: string, peer: PeerNumber): Uint8Array {
  return new TextEncoder().encode(recordKey(clusterId, peer));
}
