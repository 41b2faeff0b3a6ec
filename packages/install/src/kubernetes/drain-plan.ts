/**
 * Decides when Kubernetes may drain a storage node, and what becomes of its peer: docs/decisions/0050-drains.md. It is a pure
 * function of what is known.
 */
import type { ShownPeer } from '@holdfast/api/shapes/peer';
import type { KubernetesNode, KubernetesPod } from './api.ts';
import {
  type CopyFacts,
  isEmptied,
  isRunning,
  PEERS_MIN,
  whyEmptiedFirst,
  whyNoneIsSpare,
} from './spare-peers.ts';
import { isStorageNode, STORAGE_NODES } from './storage-label.ts';

/** Milliseconds after which a drained node that still runs is not taken for one that reboots. Some tools drain all nodes before they delete any. */
export const LINGERING_MS = 300_000;

/** What neither Kubernetes nor Holdfast knows by itself. */
export interface DrainNotes {
  /** Numbers of the peers whose nodes have had a guard, by name. Other peers may be outside Kubernetes, and are left alone. */
  readonly guarded: Readonly<Record<string, number>>;
  /** Numbers of the peers that were drained for a cordon, and not by an operator. */
  readonly emptied: readonly number[];
}

/** What {@link planDrains} looks at. A peer has the name of its node. */
export interface DrainScene extends CopyFacts {
  /** Read before the nodes: else a node whose guard was just evicted could seem not to be cordoned, and get a new one. */
  readonly guards: readonly KubernetesPod[];
  /** The storage nodes, and those in `notes` that exist. */
  readonly nodes: readonly KubernetesNode[];
  readonly notes: DrainNotes;
  /** Milliseconds for which nodes have been cordoned and without a guard, by name. */
  readonly drainedMs: ReadonlyMap<string, number>;
}

/** What is to be done, in this order. */
export interface DrainPlan {
  /** The peer whose controller does it. The others only check the budget. */
  readonly actor: ShownPeer | undefined;
  /** Why no guard may be evicted. Undefined when one may, whichever Kubernetes asks for first. */
  readonly waitsFor: string | undefined;
  readonly notes: DrainNotes;
  /** Never fewer than are on nodes, because a ReplicaSet would choose which of these goes. */
  readonly guardCount: number;
  readonly bind: readonly { readonly pod: string; readonly node: string }[];
  /** Guards to delete, past the budget. */
  readonly release: readonly string[];
  /** None of these three is forced, so the cluster refuses what would endanger data. */
  readonly activate: readonly ShownPeer[];
  readonly drain: readonly ShownPeer[];
  readonly remove: readonly ShownPeer[];
}

/** A node, with what is on it. */
interface Place {
  readonly node: KubernetesNode;
  readonly peer: ShownPeer | undefined;
  readonly guard: KubernetesPod | undefined;
}

/** In doubt, drains wait. */
export function planDrains(scene: DrainScene): DrainPlan {
  const { guards, notes } = scene;
  const peers = scene.status.nodes;
  const places = scene.nodes.map((node): Place => {
    const here = guards.filter((guard) => guard.node === node.name);
    const guard = here.find(({ isRunning: runs }) => runs) ?? here[0];
    return { node, guard, peer: peers.find(({ name }) => name === node.name) };
  });
  const placeOf = (peer: ShownPeer) => places.find((place) => place.peer === peer);
  const peersWhere = (holds: (peer: ShownPeer, place: Place) => boolean): ShownPeer[] =>
    places.flatMap((place) => (place.peer && holds(place.peer, place) ? place.peer : []));
  const drain = peersWhere((peer, place) => isToBeEmptied(scene, peer, place));
  const emptied = peers.filter(
    (peer) =>
      drain.includes(peer) || (peer.isDrained === true && notes.emptied.includes(peer.number)),
  );
  const guarded = peers.filter((peer) => wasGuarded(scene, peer) || placeOf(peer)?.guard);
  // By the map, on which all agree, and not by who has answered in time.
  const [actor] = peersWhere((peer, { node }) => !isDead(peer) && isStorageNode(node)).sort(
    (a, b) => a.number - b.number,
  );
  return {
    actor,
    waitsFor: whyWait(scene, places),
    notes: {
      guarded: Object.fromEntries(guarded.map(({ name, number }) => [name, number])),
      emptied: emptied.map(({ number }) => number),
    },
    ...planGuards(scene, places),
    activate: peersWhere((peer, { node }) => emptied.includes(peer) && !node.isLeaving),
    drain,
    remove: guarded.filter((peer) => placeOf(peer) === undefined && isReplaced(scene, peer)),
  };
}

function wasGuarded({ notes }: DrainScene, { name, number }: ShownPeer): boolean {
  return notes.guarded[name] === number;
}

function isDead({ state }: ShownPeer): boolean {
  return state === 'down' || state === 'out';
}

/** With `dead`: why the node of that peer has to stay. */
function whyWait(
  scene: DrainScene,
  places: readonly Place[],
  dead?: ShownPeer,
): string | undefined {
  for (const peer of scene.status.nodes) {
    if (peer === dead || isEmptied(peer)) continue;
    const place = places.find((one) => one.peer === peer);
    if (place === undefined && !wasGuarded(scene, peer)) continue;
    const why = whyUnguarded(peer, place);
    if (why !== undefined) return why;
  }
  return whyNoneIsSpare(scene, dead);
}

/** A node without a guard may be switched off at any moment, so it counts as gone. */
function whyUnguarded({ name }: ShownPeer, place: Place | undefined): string | undefined {
  if (place === undefined)
    return `node ${name} was deleted, and no other storage node has taken its place yet`;
  const { node, guard } = place;
  if (!isStorageNode(node))
    return `node ${name} has a peer, but not the label ${STORAGE_NODES}: label it, or run 'holdfast node drain ${name}'`;
  if (guard === undefined && node.isLeaving)
    return `node ${name} was drained, and is neither uncordoned nor replaced yet`;
  return guard?.isRunning === true ? undefined : `the guard of node ${name} does not run yet`;
}

function planGuards(
  scene: DrainScene,
  places: readonly Place[],
): Pick<DrainPlan, 'guardCount' | 'bind' | 'release'> {
  const wanted = places.filter((place) => needsGuard(scene, places, place));
  const bound = scene.guards.filter(({ node }) => node !== undefined);
  const free = scene.guards.filter(({ node }) => node === undefined);
  return {
    guardCount: Math.max(wanted.length, bound.length),
    bind: wanted
      .filter(({ guard }) => guard === undefined)
      .flatMap(({ node }, at) => (free[at] ? { pod: free[at].name, node: node.name } : [])),
    release: bound.flatMap((pod) => (wanted.some(({ guard }) => guard === pod) ? [] : pod.name)),
  };
}

function needsGuard(scene: DrainScene, places: readonly Place[], place: Place): boolean {
  const { node, peer, guard } = place;
  if (peer === undefined || isEmptied(peer)) return isStorageNode(node) && !node.isLeaving;
  if (!node.isLeaving) return true;
  // The budget is closed for the very reason that this peer is dead.
  if (isDead(peer) && whyWait(scene, places, peer) === undefined) return false;
  // A drain that has evicted the guard is over. With a new one, the node would count as staying, and a second could go.
  return guard !== undefined || !wasGuarded(scene, peer);
}

/** Mostly the others have all that a peer has, and a reboot should not move its data twice. */
function isToBeEmptied(scene: DrainScene, peer: ShownPeer, { node }: Place): boolean {
  if (!node.isLeaving || !isRunning(peer) || peer.isDrained === true) return false;
  // It will not reboot. And Karpenter evicts no guard: it waits until the emptied peer needs none.
  if (node.isBeingDeleted) return true;
  const lingers = (scene.drainedMs.get(node.name) ?? 0) >= LINGERING_MS;
  return lingers || whyEmptiedFirst(scene) !== undefined;
}

/** Removal is for good. Until enough others run, it gains nothing, and the machine may yet come back. */
function isReplaced({ status }: DrainScene, peer: ShownPeer): boolean {
  const others = status.nodes.filter((other) => other.state === 'up' && isRunning(other));
  return isDead(peer) && (isEmptied(peer) || others.length >= PEERS_MIN);
}
