/** Which peers vote in a shard: 1, 2, 3, then 5 of them, spread over zones. */
import type { PeerNumber, PeerRecord } from '@holdfast/protocol';

/** What {@link chooseMembers} looks at. */
export interface MembersInput {
  readonly present: readonly PeerNumber[];
  readonly peers: readonly PeerRecord[];
  /** Shards that a peer is already a member of; the least loaded is taken first. */
  readonly load: (peer: PeerNumber) => number;
}

function isUsable({ state }: PeerRecord): boolean {
  return state === 'up' || state === 'down';
}

/**
 * How many members a shard should have in a cluster of these peers. Three instead of five where only three can outlive the
 * loss of any zone: that is one failure, and likelier than two. Two peers that keep data both vote, so that each has every commit.
 */
export function votersFor(peers: readonly PeerRecord[]): number {
  const usable = peers.filter(isUsable);
  if (usable.length < 3) return usable.filter(({ isWitness }) => !isWitness).length === 2 ? 2 : 1;
  if (usable.length < 5) return 3;
  const zones = Map.groupBy(usable, ({ zone }) => zone);
  const withTwoEach = zones.values().reduce((sum, { length }) => sum + Math.min(length, 2), 0);
  return zones.size >= 3 && withTwoEach < 5 ? 3 : 5;
}

/**
 * The members a shard should have. A member that is merely down stays; one that is out, draining or
 * gone is replaced as soon as an up peer can take its place. Below three usable peers a group that
 * has grown keeps its members: giving up a voter that may come back gains nothing. It shrinks when
 * all members but one were drained.
 */
export function chooseMembers(input: MembersInput): readonly PeerNumber[] {
  const byNumber = new Map(input.peers.map((peer) => [peer.number, peer]));
  const known = input.present.filter((member) => byNumber.has(member));
  const usable = input.peers.filter(isUsable);
  if (usable.length < 3 && known.length > 1) {
    const staying = known.filter((member) => byNumber.get(member)?.isDrained !== true);
    const areUp = staying.every((member) => byNumber.get(member)?.state === 'up');
    if (staying.length !== 1 || !areUp) return known;
  }
  const target = votersFor(usable);
  const kept = known.filter((member) => usable.some((peer) => peer.number === member));
  const members = trimmed(kept, target, byNumber);
  const candidates = usable.filter((peer) => peer.state === 'up' && !members.includes(peer.number));
  while (members.length < target && candidates.length > 0) {
    const next = best(candidates, members, byNumber, input.load);
    members.push(next.number);
    candidates.splice(candidates.indexOf(next), 1);
  }
  // Nobody to take an emptied place: whoever holds it goes on voting.
  for (const member of known) {
    if (members.length < Math.min(target, known.length) && !members.includes(member))
      members.push(member);
  }
  if (members.length === 0) return input.present;
  // A member that is away would miss the change, and may be needed for it.
  const areUp = members.every((member) => byNumber.get(member)?.state === 'up');
  return areUp ? spread(members, candidates, byNumber, input.load) : members;
}

/** Gives places of the fullest zone to others, until no zone with a candidate has two members fewer. */
function spread(
  members: readonly PeerNumber[],
  candidates: readonly PeerRecord[],
  byNumber: ReadonlyMap<PeerNumber, PeerRecord>,
  load: (peer: PeerNumber) => number,
): readonly PeerNumber[] {
  if (candidates.length === 0) return members;
  const next = best(candidates, members, byNumber, load).number;
  const fullest = Math.max(...members.map((member) => inZoneOf(member, members, byNumber)));
  if (fullest - inZoneOf(next, members, byNumber) < 2) return members;
  const rest = candidates.filter(({ number }) => number !== next);
  return spread([...trimmed(members, members.length - 1, byNumber), next], rest, byNumber, load);
}

/** How many of the members are in the zone of a peer. */
function inZoneOf(
  peer: PeerNumber,
  members: readonly PeerNumber[],
  byNumber: ReadonlyMap<PeerNumber, PeerRecord>,
): number {
  return members.filter((member) => byNumber.get(member)?.zone === byNumber.get(peer)?.zone).length;
}

/** Too many: those that are down go first, then those of the fullest zone, then the newest. */
function trimmed(
  kept: readonly PeerNumber[],
  target: number,
  byNumber: ReadonlyMap<PeerNumber, PeerRecord>,
): PeerNumber[] {
  const members = [...kept];
  while (members.length > target) {
    const cost = (member: PeerNumber): number =>
      (byNumber.get(member)?.state === 'down' ? members.length : 0) +
      inZoneOf(member, members, byNumber);
    const [worst] = [...members].sort((a, b) => cost(b) - cost(a) || b - a);
    members.splice(members.indexOf(worst as PeerNumber), 1);
  }
  return members;
}

function best(
  candidates: readonly PeerRecord[],
  members: readonly PeerNumber[],
  byNumber: ReadonlyMap<PeerNumber, PeerRecord>,
  load: (peer: PeerNumber) => number,
): PeerRecord {
  const inZone = ({ number }: PeerRecord): number => inZoneOf(number, members, byNumber);
  const [first] = [...candidates].sort(
    (a, b) =>
      inZone(a) - inZone(b) ||
      Number(a.isWitness === true) - Number(b.isWitness === true) ||
      load(a.number) - load(b.number) ||
      a.number - b.number,
  );
  return first as PeerRecord;
}
