import type { Shapes } from '../api/client.ts';

type Host = Shapes['NodeStatus'];

/** Hosts by zone, in the order of names. Those that are a zone by themselves, as they are by default, stand together under ''. */
export function byZone(hosts: readonly Host[]): [zone: string, members: Host[]][] {
  const isOwn = (host: Host): boolean =>
    host.zone === host.name && hosts.every((other) => other === host || other.zone !== host.zone);
  const sorted = hosts.toSorted((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }));
  const zones = Map.groupBy(sorted, (host) => (isOwn(host) ? '' : host.zone));
  return [...zones].sort(([a], [b]) => a.localeCompare(b));
}
