/** What a restricted client may call by the framed protocol. A method without a rule is refused. */
import { type HostReport, REPORT_METHOD } from '@holdfast/history/reports/report';
import {
  HoldfastError,
  type ImageReport,
  ROOT_VOLUME,
  type VolumeNumber,
  type VolumeRecord,
  type VolumeRight,
} from '@holdfast/protocol';
import { authoritySecret, type KeyPair } from '@holdfast/rpc/certificates';
import { type WireGate, withHeader } from '@holdfast/wire';
import type { Registry } from '../../membership/registry.ts';
import type { VolumeBeginning } from '../../volumes/volumes.ts';
import { chunkRules, TicketSigner } from './chunk-rules.ts';
import {
  checkCreation,
  checkNumbered,
  HAS_CLONES,
  namesClones,
  rightToRemove,
  visible,
} from './registry-rights.ts';
import { closed, type RestrictedCall, type WireRule } from './rule.ts';
import { type ShardRuleParts, shardRules } from './shard-rules.ts';

/** What the rules look at. */
export interface WireRuleParts extends ShardRuleParts {
  readonly identity: { readonly authority: KeyPair };
  readonly registry: Pick<Registry, 'read' | 'viewHere'>;
}

type Named = RestrictedCall<{ name: string }>;
type OfSnapshot = RestrictedCall<{ volume: string; number?: VolumeNumber; name: string }>;

/** For what tells of no volume, and changes none. */
const open: WireRule = ({ pass }) => pass();
const never: WireRule = ({ method }) => Promise.reject(closed(method));

/** For a header with the volume's `name`. */
const named =
  (right: VolumeRight): WireRule =>
  ({ header, rights, pass }: Named) => {
    rights.check(right, header.name);
    return pass();
  };

/** All rules, by method. */
export function wireRules(parts: WireRuleParts): ReadonlyMap<string, WireRule> {
  const signer = new TicketSigner(authoritySecret(parts.identity.authority, 'chunk tickets'));
  return new Map(
    Object.entries({
      ...chunkRules(signer),
      ...shardRules(parts, signer),
      ...volumeRules(parts),
      ...snapshotRules(parts),
      ...backupRules(parts),
      // It only decides on which disk a chunk lies, and its answer is the same for any id.
      'chunk.used': open,
      'registry.map': open,
      'registry.revision': open,
      'registry.status': never,
      [REPORT_METHOD]: reportOfOwn,
    }),
  );
}

/** Passes each call of a restricted client through its rule. */
export function wireGate(parts: WireRuleParts): WireGate {
  const rules = wireRules(parts);
  return (request, rights, answer) => {
    const pass = (header = request.header): unknown => answer(withHeader(request, header));
    const rule = rules.get(request.method) ?? never;
    return rule({ ...request, signal: request.signal, rights, pass } as RestrictedCall<
      never,
      never
    >);
  };
}

function volumeRules({ registry }: WireRuleParts): Record<string, WireRule> {
  const listing = async ({ rights, pass }: RestrictedCall<never, { volumes: VolumeRecord[] }>) => {
    const { header } = await pass();
    return { header: { ...header, volumes: visible(rights, header.volumes) } };
  };
  /** Docker makes these calls whenever it mounts. A host that only reads has nothing to note or to claim. */
  const unlessReader =
    (instead: (name: string) => Promise<object>): WireRule =>
    async ({ header: { name }, rights, pass }: Named) => {
      rights.check('read', name);
      return rights.allows('write', name) ? pass() : { header: await instead(name) };
    };
  return {
    'registry.volumes': listing,
    'registry.trash': listing,
    'registry.volume': async ({ header, rights, pass }: Named) =>
      rights.allows('read', header.name) ? pass() : { header: {} },
    'registry.volume-create': (call: RestrictedCall<VolumeBeginning & { name: string }>) => {
      checkCreation(call.rights, call.header);
      return call.pass();
    },
    'registry.volume-remove': (call) =>
      named('manage')(call).catch((error: unknown) => {
        const isTelling = error instanceof HoldfastError && namesClones(error);
        throw isTelling ? new HoldfastError('EBUSY', HAS_CLONES) : error;
      }),
    'registry.volume-attach': named('read'),
    'registry.volume-detach': named('read'),
    'registry.database-note': unlessReader((name) => registry.viewHere({ view: 'volume', name })),
    'registry.populate-claim': unlessReader(async () => ({ isGranted: true })),
    'registry.populate-release': unlessReader(async () => ({})),
  };
}

function snapshotRules({ registry }: WireRuleParts): Record<string, WireRule> {
  const needs =
    (right: VolumeRight) =>
    async ({ header: { volume, number }, rights, pass }: OfSnapshot) => {
      rights.check(right, volume);
      // With a number these calls follow the volume, whatever its name is.
      if (number !== undefined)
        checkNumbered(rights, right, (await registry.read()).volume(number));
      return pass();
    };
  return {
    'registry.snapshots': needs('read'),
    'registry.snapshot-since': needs('read'),
    'registry.snapshot-measure': needs('read'),
    'registry.snapshot-create': needs('write'),
    'registry.snapshot-remove': (call: OfSnapshot) => needs(rightToRemove(call.header.name))(call),
    'registry.snapshot-rollback': needs('manage'),
    'registry.images-poll': async ({ header, rights, pass }: RestrictedCall<ImageReport>) => {
      const state = await registry.read();
      // No volume has the number 0.
      const isOwn = (name?: string): boolean => name !== undefined && rights.allows('write', name);
      const volumes = header.volumes.map((one) =>
        isOwn(state.volume(one)?.name) ? one : ROOT_VOLUME,
      );
      return pass({ ...header, volumes });
    },
  };
}

function backupRules({ registry }: WireRuleParts): Record<string, WireRule> {
  const byWriter = async ({ header, rights, pass }: RestrictedCall<{ volume: VolumeNumber }>) => {
    checkNumbered(rights, 'write', (await registry.read()).volume(header.volume));
    return pass();
  };
  return {
    'registry.backup-note': byWriter,
    'registry.restore-claim': byWriter,
    'registry.restore-note': (
      call: RestrictedCall<{ volume: VolumeNumber; backupId?: string }>,
    ) => {
      // A worker would go on with that backup, whichever volume it is of. No client can open the cluster's repositories.
      if (call.header.backupId !== undefined) throw closed('choosing a backup');
      return byWriter(call);
    },
    'registry.restore-end': byWriter,
    'registry.restore-policy': byWriter,
    // The cluster's repositories are about all volumes.
    'registry.repositories': async () => ({ header: { repositories: [] } }),
    'registry.verification-note': never,
  };
}

/** Drops what a report says of other volumes. */
function reportOfOwn({ header, rights, pass }: RestrictedCall<HostReport>) {
  const { load, containers, hidden, images, events } = header;
  const isOwn = ({ volume }: { readonly volume?: string | undefined }): boolean =>
    volume === undefined || rights.allows('read', volume);
  return pass({
    source: header.source,
    ...(load && { load: { ...load, volumes: visible(rights, load.volumes) } }),
    ...(containers && { containers: containers.filter(isOwn) }),
    ...(hidden && { hidden: hidden.filter(isOwn) }),
    ...(images && { images: images.filter(isOwn) }),
    ...(events && { events: events.filter(isOwn) }),
  });
}
