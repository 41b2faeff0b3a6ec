/** Finds volumes that ask for more than the peers can give: copies, parts, a class of disks, or space. */
import { type StatusReason, shortened, volumesText } from '@holdfast/api/status/reason';
import { volumeNamed } from '@holdfast/api/status/subject';
import {
  bytesText,
  countText,
  DEFAULT_POLICY,
  DISK_CLASSES,
  dataPeers,
  hasWitness,
  LIMITS,
  type PeerRecord,
  sumOfConversions,
  takesData,
  whyNoCode,
} from '@holdfast/protocol';
import type { KnownVolume } from './concerned-volumes.ts';
import type { PeerCondition } from './peer-answer.ts';

type Peer = PeerRecord & Partial<PeerCondition>;

/**
 * Volumes that ask for more copies than peers keep data. It is an error when `fsync` returns with fewer than it should.
 * The default numbers are left to 'peers.few'.
 */
export function impossibleCopies(
  volumes: readonly KnownVolume[],
  peers: readonly Peer[],
): Record<'errors' | 'warnings', readonly StatusReason[]> {
  const code = 'copies.impossible';
  const count = dataPeers(peers).length;
  // Beside a witness, min-replicas=3 is the way to ask that no host writes alone.
  const durableMax = Math.max(count, hasWitness(peers) ? 3 : DEFAULT_POLICY.minReplicas);
  const isBroken = ({ policy }: KnownVolume): boolean => policy.minReplicas > durableMax;
  const isShort = ({ policy }: KnownVolume): boolean =>
    policy.replicas > Math.max(count, DEFAULT_POLICY.replicas);
  const reasonOf = (volume: KnownVolume): StatusReason => {
    const { name, policy } = volume;
    const replicas = Math.max(count, DEFAULT_POLICY.replicas);
    const lower = `holdfast volume set ${name} replicas=${replicas} min-replicas=${Math.floor(replicas / 2) + 1}`;
    const durable = isBroken(volume)
      ? `, so fsync returns with fewer than the ${policy.minReplicas} of min-replicas, and large writes fail when one peer is down`
      : '';
    return {
      code,
      message: `volume '${name}' is to have ${policy.replicas} copies, but the cluster has ${countText(count, 'peer')} for them${durable}`,
      subject: volumeNamed(name),
      fix: `add peers, or run '${lower}'`,
      command: lower,
    };
  };
  return {
    errors: shortened(code, volumes.filter(isBroken).map(reasonOf)),
    warnings: shortened(
      code,
      volumes.filter((one) => isShort(one) && !isBroken(one)).map(reasonOf),
    ),
  };
}

/** Volumes whose parts have too few hosts: for good, or until they are converted. */
export function unmetErasure(
  known: readonly KnownVolume[],
  peers: readonly Peer[],
): StatusReason[] {
  const coded = known.filter(({ policy }) => policy.erasure !== undefined);
  const hosts = dataPeers(peers).filter(({ state }) => state !== 'out');
  const byWhy = Map.groupBy(coded, ({ policy }) => whyNoCode(hosts, policy.erasure ?? 0));
  const reasons = [...byWhy].flatMap(([why, some]): StatusReason | [] => {
    if (why === undefined) return [];
    const volumes = some.map(({ name }) => name);
    return {
      code: 'erasure.impossible',
      message: `the cold data of ${volumesText(volumes)} is kept as copies: ${why}`,
      fix: "add hosts or bring them back, or run 'holdfast volume set VOLUME erasure=none'",
      volumes,
    };
  });
  const { degradedBytes = 0 } = sumOfConversions(peers.map(({ conversion }) => conversion)) ?? {};
  if (degradedBytes > 0)
    reasons.push({
      code: 'erasure.degraded',
      message: `${bytesText(degradedBytes)} of cold data have more parts than hosts are left for them, and are being stored again`,
      fix: 'bring the hosts back; or else it ends by itself while the others run and have space',
      volumes: coded.map(({ name }) => name),
    });
  const down = hosts.flatMap(({ name, state }) => (state === 'down' ? name : []));
  const thin = byWhy.get(undefined)?.filter(({ policy }) => policy.erasure === down.length) ?? [];
  const volumes = thin.map(({ name }) => name);
  if (down.length > 0 && volumes.length > 0)
    reasons.push({
      code: 'erasure.degraded',
      message: `without ${down.join(', ')}, the cold data of ${volumesText(volumes)} survives the loss of no further host`,
      fix: 'bring the hosts back before you stop another',
      volumes,
    });
  return reasons;
}

/** One reason for each class that volumes are pinned to, and of which some peer has no disk. */
export function missingClasses(
  known: readonly KnownVolume[],
  peers: readonly Peer[],
): StatusReason[] {
  return DISK_CLASSES.flatMap((wanted) => {
    const volumes = known.flatMap(({ name, policy }) => (policy.class === wanted ? name : []));
    const hosts = dataPeers(peers)
      .filter(({ disks }) => disks?.every((one) => one.class !== wanted || one.state === 'drained'))
      .map(({ name }) => name)
      .join(', ');
    if (volumes.length === 0 || hosts === '') return [];
    return {
      code: 'class.missing',
      message: `no disk of class ${wanted} is on ${hosts}: the copies of ${volumesText(volumes)} lie on other disks there`,
      fix: `run 'holdfast disk add PATH --class ${wanted}' on ${hosts}, or 'holdfast volume set VOLUME class=auto'`,
      volumes,
    };
  });
}

/** One reason for the volumes for whose next chunk too few peers have space, or none. */
export function withoutSpace(
  known: readonly KnownVolume[],
  peers: readonly Peer[],
): StatusReason[] {
  const up = peers.filter(takesData);
  const full = up.filter(({ space }) => space && space.freeBytes < LIMITS.chunkBytesMax);
  const volumes = known.flatMap(({ name, policy }) =>
    up.length - full.length < Math.min(policy.minReplicas, up.length) ? name : [],
  );
  if (volumes.length === 0) return [];
  return [
    {
      code: 'space.full',
      message: `no space is left on ${full.map(({ name }) => name).join(', ')}: writes to ${volumesText(volumes)} fail`,
      command: 'holdfast df',
      fix: "remove files or snapshots, add peers, or give these more space ('holdfast disk add', or --capacity)",
      volumes,
    },
  ];
}
