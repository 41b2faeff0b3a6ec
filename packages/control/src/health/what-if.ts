/** Works out what would happen to each volume if some hosts died now. It is a pure function of what is known. */
import { FATES } from '@holdfast/api/shapes/forecast';
import { writeQuorum } from '@holdfast/chunks';
import type { PresentLoad } from '@holdfast/history/questions';
import {
  bytesText,
  type ClusterMap,
  codeText,
  countText,
  durationText,
  type ErasureCode,
  HoldfastError,
  hasWitness,
  LIMITS,
  lonePeer,
  lossesTolerated,
  type PartitionPlacement,
  type PeerNumber,
  type PeerRecord,
  partsOnRow,
  type ShardId,
  SYSTEM_SHARD,
  type VolumePolicy,
  type VolumeRecord,
  widestCode,
} from '@holdfast/protocol';
import type { ShardStatus } from './peer-answer.ts';
import type { PeerStatus } from './status.ts';

/** The containers that use a volume now, and their Swarm services. */
interface Users {
  readonly containers: Readonly<PresentLoad['volumes'][number]['containers']>;
  readonly services: readonly string[];
}

/** What happens to a volume. The schema of GET /v1/what-if describes each field. */
export interface VolumeFate extends Users {
  readonly name: string;
  readonly fate: (typeof FATES)[number];
  readonly why: string;
  readonly copies: number;
  readonly copiesLeft: number;
  readonly unreadableShare: number;
  readonly canWrite: boolean;
  readonly heals: boolean;
  readonly attachedTo: readonly string[];
}

/** Whether the cluster makes the lost copies again by itself. */
export interface Healing {
  readonly heals: boolean;
  readonly message: string;
  readonly bytes?: number;
  readonly startsInMs?: number;
  readonly endsInMs?: number;
}

/** The answer of GET /v1/what-if. */
export interface Forecast {
  readonly without: readonly string[];
  readonly alreadyAway: readonly string[];
  readonly keepsWorking: boolean;
  readonly stoppedShards: readonly ShardId[];
  readonly volumes: readonly VolumeFate[];
  readonly healing: Healing;
}

/** What {@link whatIf} looks at. */
export interface WhatIfInput {
  readonly without: readonly PeerNumber[];
  readonly map: ClusterMap;
  /** As in the status: a peer that has not answered has no `epoch`. */
  readonly nodes: readonly PeerStatus[];
  readonly shards: readonly ShardStatus[];
  readonly volumes: readonly VolumeRecord[];
  /** By the name of the volume. */
  readonly users: ReadonlyMap<string, Users>;
  readonly config: {
    readonly downAfterMs: number;
    readonly outAfterMs: number;
    readonly repairBytesPerSecond: number;
  };
}

/** The peers with these names, or in zones with these names. A peer's name comes first. Throws NOT_FOUND. */
export function peersNamed(
  peers: readonly PeerRecord[],
  asked: { readonly names: readonly string[]; readonly zones: readonly string[] },
): PeerNumber[] {
  const inZone = (name: string): PeerRecord[] => {
    const found = peers.filter(({ zone }) => zone === name);
    if (found.length > 0) return found;
    throw new HoldfastError(
      'NOT_FOUND',
      `no peer or zone is called '${name.slice(0, 80)}'; 'holdfast node ls' shows those that there are`,
    );
  };
  const named = asked.names.flatMap(
    (name) => peers.find((one) => one.name === name) ?? inZone(name),
  );
  return [...new Set([...named, ...asked.zones.flatMap(inZone)].map(({ number }) => number))];
}

/** The input, with the peers that would still run. */
interface Scene extends WhatIfInput {
  readonly running: ReadonlyMap<PeerNumber, PeerStatus>;
  /** The peers as they are, whereas `map` has them as they would be. */
  readonly peersNow: readonly PeerRecord[];
  /** During an outage: the peers from which others still have to fetch data. */
  readonly moving: ReadonlySet<PeerNumber>;
}

/** Peers that are away already count as gone too. In doubt it tells the worse. The worst volumes come first. */
export function whatIf(input: WhatIfInput): Forecast {
  const { without, nodes, shards, map } = input;
  const others = nodes.filter(({ number }) => !without.includes(number));
  const running = new Map(others.filter(isRunning).map((peer) => [peer.number, peer]));
  // Writers go by the map as it would be then.
  const peers = map.peers.map(
    (peer): PeerRecord =>
      peer.state === 'up' && !running.has(peer.number) ? { ...peer, state: 'down' } : peer,
  );
  const rows = distinctRows(map.partitions);
  const moving = new Set(
    map.singleSince === undefined ? [] : rows.flatMap(({ previous = [] }) => previous),
  );
  const scene = { ...input, map: { ...map, peers }, running, peersNow: map.peers, moving };
  const stopped = new Map(shards.map((shard) => [shard.shard, whyStopped(scene, shard)]));
  const chunkFates = new Map<string, ChunkFate>();
  const inUse = input.volumes.filter(({ state }) => state === 'ready');
  const volumes = inUse.map((volume) => {
    const { policy, shard } = volume;
    const key = `${policy.replicas}/${policy.minReplicas}/${policy.erasure}`;
    const chunks = chunkFates.getOrInsertComputed(key, () => chunkFate(scene, rows, policy));
    return volumeFate(scene, volume, chunks, stopped.get(shard) ?? stopped.get(SYSTEM_SHARD));
  });
  const stoppedShards = [...stopped].flatMap(([shard, why]) => (why === undefined ? [] : shard));
  const healing = healingOf(scene, volumes, stoppedShards);
  const rank = ({ fate }: VolumeFate): number => FATES.indexOf(fate);
  return {
    without: nodes.filter(({ number }) => without.includes(number)).map(({ name }) => name),
    alreadyAway: others.filter((peer) => !isRunning(peer)).map(({ name }) => name),
    keepsWorking:
      stoppedShards.length === 0 &&
      volumes.every(({ fate }) => fate === 'safe' || fate === 'fewer-copies'),
    stoppedShards,
    volumes: volumes
      .map((one) => (healing.startsInMs === undefined ? { ...one, heals: false } : one))
      .sort((a, b) => rank(b) - rank(a) || (a.name < b.name ? -1 : 1)),
    healing,
  };
}

function isRunning({ state, epoch }: PeerStatus): boolean {
  return (state === 'up' || state === 'draining') && epoch !== undefined;
}

/** Peers that run, and are to have data. */
function keepersOf({ running }: Scene): PeerStatus[] {
  return [...running.values()].filter(({ state, weight }) => state === 'up' && weight > 0);
}

function takesChunks(peer: PeerStatus | undefined): boolean {
  if (peer === undefined || peer.diskFailure !== undefined) return false;
  return peer.space === undefined || peer.space.freeBytes >= LIMITS.chunkBytesMax;
}

function whyStopped(
  { running, nodes }: Scene,
  { shard, members, stillNeeded = [], behind = [] }: ShardStatus,
): string | undefined {
  const what = shard === SYSTEM_SHARD ? 'the system shard' : `shard ${shard}`;
  const left = members.flatMap((member) => running.get(member) ?? []);
  if (2 * left.length <= members.length)
    return `${what} has no majority: ${left.length} of its ${countText(members.length, 'voter')} left`;
  if (left.every(({ metadata }) => metadata?.fetching.includes(shard)))
    return `no voter of ${what} that is left has its metadata`;
  const late = left.filter(({ number }) => behind.includes(number));
  if (2 * (left.length - late.length) <= members.length)
    return `${what} has to wait for ${late.map(({ name }) => name).join(', ')} to catch up`;
  const needed = nodes.find(({ number }) => stillNeeded.includes(number) && !running.has(number));
  return needed && `the last synced writes in ${what} may be only on ${needed.name}`;
}

/** Partitions that are placed alike, and their share of all. */
interface Row extends PartitionPlacement {
  readonly share: number;
}

function distinctRows(partitions: readonly PartitionPlacement[]): Row[] {
  const alike = Map.groupBy(partitions, (row) => `${row.replicas.join()}/${row.previous?.join()}`);
  return Array.from(alike.values(), (rows) => ({
    ...(rows[0] as PartitionPlacement),
    share: rows.length / partitions.length,
  }));
}

type ChunkFate = Pick<VolumeFate, 'copies' | 'copiesLeft' | 'unreadableShare' | 'canWrite'>;

/** The chunks of every volume are spread over all partitions, so volumes with the same policy fare alike. */
function chunkFate(
  scene: Scene,
  rows: readonly Row[],
  { replicas: wanted, minReplicas, erasure }: VolumePolicy,
): ChunkFate {
  const { map, running } = scene;
  const [code, codes] = [wantedCode(scene, erasure), codesInUse(scene, erasure)];
  // A peer that is behind may lack any part.
  const hasParts = (holder: PeerNumber): boolean => {
    const peer = running.get(holder);
    return peer !== undefined && !peer.diskFailure && (peer.repair?.missingChunks ?? 0) === 0;
  };
  const copiesOn = (holders: readonly PeerNumber[], written: number): number => {
    const left = holders
      .flatMap((holder) => running.get(holder) ?? [])
      .filter(({ diskFailure }) => diskFailure === undefined);
    const whole = left.filter(({ repair }) => (repair?.missingChunks ?? 0) === 0);
    // Peers that are behind count only as far as a write has waited for more copies than are gone.
    const gone = holders.length - left.length;
    return Math.max(whole.length, Math.min(written, holders.length) - gone);
  };
  const fate = { copies: 0, copiesLeft: wanted, unreadableShare: 0, canWrite: false };
  const mayBeSingle = hasWitness(map.peers);
  for (const { replicas, previous, share } of rows) {
    const written = mayBeSingle && previous !== undefined ? 1 : minReplicas;
    const holders = replicas.slice(0, wanted);
    // While a partition moves, its older chunks may be only where they were, and its newer ones only where they go.
    const left = Math.min(
      copiesOn(holders, written),
      copiesOn((previous ?? replicas).slice(0, wanted), written),
      ...codes.map((one) => lossesTolerated(partsOnRow(one, previous ?? replicas, hasParts)) + 1),
    );
    // Parts count as the copies that would survive as many losses.
    fate.copies = Math.max(fate.copies, code ? code.parity + 1 : holders.length);
    fate.copiesLeft = Math.min(fate.copiesLeft, left);
    if (left === 0) fate.unreadableShare += share;
    // A writer chooses the partition of a new chunk, so one that has enough peers will do.
    fate.canWrite ||= writeQuorum(map, minReplicas, holders).isEnough(
      holders.filter((holder) => takesChunks(running.get(holder))),
    );
  }
  return fate;
}

/** The code that a volume's cold data gets now. */
function wantedCode({ map }: Scene, erasure = 0): ErasureCode | undefined {
  return widestCode(
    map.peers.filter(({ weight }) => weight > 0),
    erasure,
  );
}

/** The codes that it may have. Parts do not know their volume, so those that no other one asks for may be left from an earlier choice. */
function codesInUse(scene: Scene, erasure: number | undefined): ErasureCode[] {
  if (erasure === undefined) return [];
  const { nodes, volumes } = scene;
  const isChanging = nodes.some(({ conversion }) => conversion?.toCopiesBytes);
  const mayBeOwn = ({ parity }: ErasureCode): boolean =>
    parity === erasure || isChanging || !volumes.some(({ policy }) => policy.erasure === parity);
  const held = nodes.flatMap(({ erasureCodes = [] }) => erasureCodes);
  const all = [...new Map(held.map((code) => [codeText(code), code])).values()].filter(mayBeOwn);
  return all.concat(wantedCode(scene, erasure) ?? []);
}

function volumeFate(
  scene: Scene,
  { name, policy, attachedTo }: VolumeRecord,
  chunks: ChunkFate,
  whyStill: string | undefined,
): VolumeFate {
  const { copies, copiesLeft, unreadableShare, canWrite } = chunks;
  const { containers = [], services = [] } = scene.users.get(name) ?? {};
  const facts = { name, ...chunks, attachedTo, containers, services, heals: false };
  const single = singleCopies(scene, policy);
  const hasParts = codesInUse(scene, policy.erasure).length > 0;
  if (whyStill !== undefined) {
    const why = single === undefined ? whyStill : `${whyStill}; ${single}`;
    return { ...facts, fate: 'stands-still', why, canWrite: false };
  }
  if (copiesLeft === 0) {
    const percent = Math.max(1, Math.round(100 * unreadableShare));
    const why =
      single ??
      `about ${percent} % of its data may have ${hasParts ? 'too few parts left' : 'no other copy'}`;
    return { ...facts, fate: 'unreadable-data', why };
  }
  const heals = keepersOf(scene).length >= copies;
  if (!canWrite) {
    const why = `too few peers with space, or zones, are left for min-replicas ${policy.minReplicas}; it can be read`;
    return { ...facts, heals, fate: 'stops-writing', why };
  }
  const left = hasParts
    ? `its cold data survives the loss of ${copiesLeft === 1 ? 'no further host' : countText(copiesLeft - 1, 'more host')}`
    : `${copiesLeft} of ${countText(copies, 'copy', 'copies')} left`;
  const lone = lonePeer(scene.map.peers, policy.minReplicas);
  if (lone === undefined)
    return { ...facts, heals, fate: copiesLeft < copies ? 'fewer-copies' : 'safe', why: left };
  const why = `${left}; what is written then has a single copy, on ${lone.name}`;
  return { ...facts, heals, fate: 'fewer-copies', why };
}

/** Tells of data that a peer has written alone, if that peer would be gone. */
function singleCopies(
  { peersNow, moving, running }: Scene,
  { replicas, minReplicas }: VolumePolicy,
): string | undefined {
  if (replicas < 2 || minReplicas > 2) return undefined;
  const lone = lonePeer(peersNow);
  const writers = peersNow.filter((peer) => peer === lone || moving.has(peer.number));
  const gone = writers.filter(({ number }) => !running.has(number)).map(({ name }) => name);
  if (gone.length === 0) return undefined;
  return `what was written while a host was down may have its single copy on ${gone.join(' or ')}; a snapshot keeps the state from before`;
}

function healingOf(
  scene: Scene,
  volumes: readonly VolumeFate[],
  stoppedShards: readonly ShardId[],
): Healing {
  const { nodes, running, config } = scene;
  const never = (why: string): Healing => ({
    heals: false,
    message: `the cluster does not heal by itself: ${why}`,
  });
  if (stoppedShards.includes(SYSTEM_SHARD))
    return never(
      "without a majority nothing can change until hosts come back, or 'holdfast cluster recover' gives them up",
    );
  const lost = nodes.filter(({ number, weight }) => weight > 0 && !running.has(number));
  if (lost.length === 0 && stoppedShards.length === 0)
    return { heals: true, message: 'no copy is lost', bytes: 0, startsInMs: 0, endsInMs: 0 };
  const keepers = keepersOf(scene);
  const lacking = volumes.filter(({ heals }) => !heals);
  if (keepers.length === 0 || (lacking.length > 0 && lacking.length === volumes.length)) {
    const copies = volumes.reduce((most, volume) => Math.max(most, volume.copies), 1);
    return never(
      keepers.length < copies
        ? `${countText(keepers.length, 'peer')} cannot keep ${copies} copies; bring the hosts back, or add others`
        : 'no volume gets all its copies again until hosts come back',
    );
  }
  const sum = (peers: readonly PeerStatus[], of: (peer: PeerStatus) => number | undefined) =>
    peers.reduce((all, peer) => all + (of(peer) ?? 0), 0);
  // A peer that does not answer has had its share by weight.
  const perWeight = sum(keepers, ({ space }) => space?.usedBytes) / sum(keepers, (p) => p.weight);
  const bytes = Math.round(
    sum(lost, ({ space, weight }) => space?.usedBytes ?? weight * perWeight),
  );
  const freeBytes = sum(keepers, ({ space }) => space?.freeBytes);
  if (bytes > freeBytes)
    return never(
      `${bytesText(bytes)} have to be copied, and only ${bytesText(freeBytes)} are free`,
    );
  const startsInMs = config.downAfterMs + config.outAfterMs;
  const copyMs = Math.round((1000 * bytes) / (config.repairBytesPerSecond * keepers.length));
  const plan = `after ${durationText(startsInMs)} the other peers begin to copy about ${bytesText(bytes)}, which takes ${durationText(Math.max(1000, copyMs))} or longer`;
  return {
    heals: lacking.length === 0 && stoppedShards.length === 0,
    message:
      lacking.length === 0
        ? `the cluster heals by itself: ${plan}`
        : `the cluster heals except for ${countText(lacking.length, 'volume')}: ${plan}`,
    bytes,
    startsInMs,
    endsInMs: startsInMs + copyMs,
  };
}
