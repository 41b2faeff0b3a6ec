/** Peers for people, in `status` and `node ls`. */
import type { ShownPeer } from '@holdfast/api/shapes/peer';
import { durationText, holdingsText, isEmpty } from '@holdfast/protocol';
import { table } from '../output.ts';

/** A peer that is overloaded is not called dead. */
export function stateWord({ state, isSlow }: ShownPeer): string {
  return isSlow && state !== 'draining' && state !== 'out' ? 'slow' : state;
}

function peerStateText(peer: ShownPeer): string {
  const { isWitness, left, parts = [] } = peer;
  const rest = left === undefined ? [] : [isEmpty(left) ? 'empty' : `${holdingsText(left)} left`];
  const failing = parts.filter((part) => part.state !== 'up');
  return [
    stateWord(peer),
    ...(isWitness ? ['witness'] : []),
    ...rest,
    ...failing.map((part) => `${part.name} ${part.state}`),
  ].join(', ');
}

/** What `holdfast node ls` prints. `-`: nobody could tell. */
export function nodeLines(nodes: readonly ShownPeer[]): string[] {
  return table(
    ['NODE', 'NAME', 'STATE', 'ZONE', 'EPOCH', 'LAST SEEN', 'ADDRESS'],
    nodes.map((node) => [
      String(node.number),
      node.name,
      peerStateText(node),
      node.zone,
      node.epoch === undefined ? '-' : String(node.epoch),
      node.silentMs === undefined ? '-' : `${durationText(node.silentMs)} ago`,
      node.wireAddress,
    ]),
  );
}
