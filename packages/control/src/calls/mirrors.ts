/** Answers the calls about mirrors. */
import type { MirrorNote } from '@holdfast/api/calls/mirrors';
import { PROBLEM_MAX } from '@holdfast/api/shapes/mirror';
import {
  HoldfastError,
  type MirrorRecord,
  SPLIT_SNAPSHOTS,
  sideOf,
  tokenOfSerial,
} from '@holdfast/protocol';
import type { Registry } from '@holdfast/shard/system/registry';
import { CopyOptions } from '../mirrors/copy-options.ts';
import { drill } from '../mirrors/drill.ts';
import { MirrorLeases } from '../mirrors/leases.ts';
import { MirrorRecords } from '../mirrors/mirror-records.ts';
import { mirrorStatus } from '../mirrors/mirror-status.ts';
import { MirrorPairing, type MirrorPairingParts } from '../mirrors/pairing.ts';
import * as roles from '../mirrors/roles.ts';
import { MirrorRounds } from '../mirrors/rounds.ts';
import type { VolumeGroups } from '../volumes/groups.ts';
import type { VolumeSnapshots } from '../volumes/snapshots.ts';
import type { VolumeLifecycle } from '../volumes/volumes.ts';
import { type ApiCaller, type HandlersOf, present } from './handlers.ts';

/** What {@link mirrorHandlers} works with. */
export interface MirrorCallParts extends Pick<MirrorPairingParts, 'map' | 'createToken'> {
  readonly registry: Pick<Registry, 'view' | 'execute' | 'changeMap' | 'applied'>;
  readonly volumes: Pick<VolumeLifecycle, 'tellAgain' | 'update' | 'create' | 'remove'>;
  readonly snapshots: VolumeSnapshots;
  readonly groups: Pick<VolumeGroups, 'create' | 'roundEnded'>;
  readonly identity: { readonly clusterId: string };
}

interface Parts extends MirrorCallParts {
  readonly records: MirrorRecords;
  readonly rounds: MirrorRounds;
  readonly options: CopyOptions;
}

type Handlers<Name extends keyof HandlersOf<'mirrors'>> = Pick<HandlersOf<'mirrors'>, Name>;

function shown(mirror: MirrorRecord) {
  return { mirror: mirrorStatus(mirror) };
}

/** See MIRROR_CALLS. */
export function mirrorHandlers(given: MirrorCallParts): HandlersOf<'mirrors'> {
  const records = new MirrorRecords(given.registry, given.volumes);
  const parts = {
    ...given,
    records,
    rounds: new MirrorRounds(records, given.snapshots, given.groups),
    options: new CopyOptions({ ...given, records }),
  };
  const pairing = new MirrorPairing(parts);
  return {
    list: async () => ({ mirrors: (await records.all()).map((one) => mirrorStatus(one)) }),
    create: async (request) => {
      const { mirror, ...invitation } = await pairing.create(present(request));
      return { ...shown(mirror), ...invitation };
    },
    join: async ({ name, terms, access }) => shown(await pairing.join({ ...terms, name }, access)),
    update: async ({ name, ...pace }) => {
      const changed = await records.change(name, (mirror) => {
        if (mirror.role === 'primary') return { ...mirror, ...present(pace) };
        throw new HoldfastError(
          'CONFLICT',
          `only the primary of '${name}' can change it; run this on the other cluster`,
        );
      });
      return shown(changed);
    },
    drill: (request, { signal }) => drill(parts, request, signal),
    remove: async ({ name }) => ({ kept: await pairing.remove(name) }),
    ...roleHandlers(parts),
    ...partnerHandlers(parts),
    ...workerHandlers(parts),
  };
}

function roleHandlers({ records, rounds }: Parts): Handlers<'demote' | 'promote' | 'resync'> {
  return {
    demote: async ({ name }) => {
      const mirror = await records.change(name, roles.demoted);
      await records.enforce(mirror);
      return shown(mirror);
    },
    promote: async ({ name, force }) => {
      const { role, synced } = await records.get(name);
      const lacking = force && role === 'standby' && synced && (await rounds.lacking(synced));
      // A round that has ended meanwhile has removed that snapshot.
      if (lacking && (await records.get(name)).synced?.snapshot === synced.snapshot)
        throw new HoldfastError(
          'CONFLICT',
          `'${lacking}@${synced.snapshot}' was removed, so the volumes cannot be put back to one instant; if the volume is in the trash, bring it back with 'holdfast trash restore ${lacking}', or else 'holdfast mirror rm ${name}' makes them writable as they are`,
        );
      const mirror = await records.change(name, (one, now) => roles.promoted(one, force, now));
      if (mirror.role === 'primary') await records.enforce(mirror);
      return { ...shown(mirror), isBegun: force && (role === 'standby' || role === 'demoted') };
    },
    resync: async ({ name }) => {
      const mirror = await records.change(name, roles.givingWay);
      await records.enforce(mirror);
      const volumes = (await records.volumesNamed(mirror.volumes)).map((one) => one.name);
      const kept = await rounds.take({ ...mirror, volumes }, SPLIT_SNAPSHOTS);
      const standby = await records.change(name, (one, now) =>
        // It may have been writable again since the snapshot.
        roles.following(one.since === mirror.since ? one : { ...one, role: 'primary' }, kept, now),
      );
      return { ...shown(standby), kept: kept.snapshot };
    },
  };
}

function partnerHandlers({ records, rounds, identity }: Parts): Handlers<'describe' | 'exchange'> {
  const mirrorOf = async ({ serial, rights }: ApiCaller): Promise<MirrorRecord> => {
    const token = serial !== undefined && rights !== undefined ? tokenOfSerial(serial) : undefined;
    const mirror = (await records.all()).find((one) => one.token === token);
    if (mirror !== undefined) return mirror;
    throw new HoldfastError(
      'FORBIDDEN',
      "the token is not that of a mirror; 'holdfast mirror create' prints one",
    );
  };
  return {
    describe: async (_, { caller }) => {
      const mirror = await mirrorOf(caller);
      const { name, id, volumes, intervalMs, bytesPerSecond } = mirror;
      return {
        name,
        id,
        volumes,
        intervalMs,
        bytesPerSecond,
        side: sideOf(identity.clusterId, mirror),
      };
    },
    exchange: async ({ invitation, ...said }, { caller, signal }) => {
      const before = await mirrorOf(caller);
      const told = await records.change(before.name, (one, now) => ({
        ...roles.heard(one, said, now),
        ...(invitation && one.access === undefined && { invitation }),
      }));
      if (told.synced?.snapshot !== before.synced?.snapshot) await rounds.prune(told);
      // A demoted partner tells its operator at once that the volumes can be written here.
      if (told.role === 'primary' && said.side.role === 'demoted') await records.enforce(told);
      const isAsked = said.side.role === 'standby';
      const mirror = isAsked ? await rounds.next(told.name, signal) : told;
      const { synced, taken: round, intervalMs, bytesPerSecond } = mirror;
      const side = sideOf(identity.clusterId, mirror);
      return present({ side, synced, intervalMs, bytesPerSecond, ...(isAsked && { round }) });
    },
  };
}

function workerHandlers(parts: Parts): Handlers<'take' | 'note'> {
  const { records, rounds, groups, volumes, options } = parts;
  const leases = new MirrorLeases();
  return {
    take: async (asker) => {
      // No quorum has to confirm that there is nothing to do: the worker asks again.
      const isNone = asker.holding.length === 0 && parts.registry.applied().mirrors.length === 0;
      return { mirrors: leases.take(isNone ? [] : await records.all(), asker, performance.now()) };
    },
    note: async ({ name, token, note }, { signal }) => {
      if (note.kind === 'settled') {
        const before = await records.get(name);
        if (before.token === token && before.role === 'promoting') await options.takeOver(before);
      }
      const mirror = await records.change(name, (one, now) => {
        if (one.token === token) return noted(one, note, now);
        throw new HoldfastError('CONFLICT', `mirror '${name}' was paired again`);
      });
      if (note.kind === 'synced') {
        await rounds.prune(mirror);
        await groups.roundEnded(name, signal);
      }
      if (note.kind === 'settled') await records.enforce(mirror);
      if (note.kind === 'options')
        return { mirror: await options.follow(mirror, { ...note, policy: present(note.policy) }) };
      if (note.kind === 'resized' && mirror.role === 'standby') {
        const { quotaBytes, quotaInodes } = note;
        await volumes.update(note.volume, { quotaBytes, quotaInodes });
      }
      return { mirror };
    },
  };
}

function noted(mirror: MirrorRecord, note: MirrorNote, now: string): MirrorRecord {
  switch (note.kind) {
    case 'heard': {
      const { offered: _, ...rest } = mirror;
      const { side, intervalMs, bytesPerSecond } = note.news;
      const isFollowing = mirror.role === 'standby' && side.role === 'primary';
      const pace = isFollowing && { intervalMs, bytesPerSecond };
      // The answer to a primary's own call may be older than the standby's last call, which says the same.
      if (
        mirror.role !== 'standby' &&
        side.role === 'standby' &&
        mirror.partner?.role === 'standby'
      )
        return note.isInvited ? rest : mirror;
      return roles.heard({ ...(note.isInvited ? rest : mirror), ...pace }, note.news, now);
    }
    case 'access': {
      const { invitation: _, ...rest } = mirror;
      return { ...rest, access: note.access };
    }
    case 'problem': {
      const problem = note.problem.replaceAll(/[\p{Cc}\p{Bidi_Control}]/gu, ' ');
      const { stuckCopy: _, ...rest } = mirror;
      const stuck = note.stuckCopy !== undefined && { stuckCopy: note.stuckCopy };
      return { ...rest, ...stuck, problem: problem.slice(0, PROBLEM_MAX) };
    }
    case 'lacking': {
      const { synced } = mirror;
      if (synced === undefined || mirror.role !== 'standby') return mirror;
      const volumes = synced.volumes.filter((volume) => volume !== note.volume);
      return { ...mirror, synced: { ...synced, volumes } };
    }
    case 'synced':
      return roles.fetched(mirror, note.round, now);
    case 'settled':
      return roles.settled(mirror, now);
    case 'nothing':
    case 'options':
    case 'resized':
      return mirror;
  }
}
