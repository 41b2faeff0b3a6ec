/** Finds out which builds run in the cluster: each peer knows its own, and those of the clients that are connected to it. */

import type { StatusReason } from '@holdfast/api/status/reason';
import { THIS_BUILD } from '@holdfast/durable/this-build';
import { buildText, type ClusterMap, type PeerNumber, type RunningBuild } from '@holdfast/protocol';
import type { WireServer } from '@holdfast/wire';

/** The builds of this peer and of its clients. */
export function buildsHere(
  self: PeerNumber,
  map: ClusterMap | undefined,
  callers: WireServer['callers'],
): RunningBuild[] {
  // The unix socket knows a host only by the number of its peer.
  const nameOf = (peer: PeerNumber | undefined): string | undefined =>
    map?.peers.find(({ number }) => number === peer)?.name;
  return distinctBuilds([
    { host: nameOf(self) ?? String(self), part: 'peer', ...THIS_BUILD },
    ...callers.map(({ peer, build }) => ({ host: nameOf(peer.number) ?? peer.name, ...build })),
  ]);
}

/** Lists each build of each part once, ordered by host and part. A client is connected to several peers. */
export function distinctBuilds(builds: readonly RunningBuild[]): RunningBuild[] {
  const keyOf = ({ host, part, version, commit, level }: RunningBuild): string =>
    [host, part, version, commit, level].join(' ');
  const distinct = new Map(builds.map((build) => [keyOf(build), build]));
  return [...distinct].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, build]) => build);
}

/** A reminder while different builds run. */
export function mixedBuilds(builds: readonly RunningBuild[]): StatusReason[] {
  const texts = [...new Set(builds.map(buildText))];
  if (texts.length <= 1) return [];
  return [
    {
      code: 'builds.mixed',
      message: `different builds run: ${texts.join(', ')}`,
      command: 'holdfast node ls',
      fix: "upgrade the hosts that have the older one; 'holdfast node ls' shows which do",
    },
  ];
}
