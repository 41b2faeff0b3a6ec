/** Begins and ends mirrors. Each cluster admits the other as a restricted client that may only read the mirror's volumes. */
import { randomBytes } from 'node:crypto';
import {
  checkVolumeName,
  GRANTS_MAX,
  HoldfastError,
  levelOf,
  type MirrorAccess,
  type MirrorPace,
  type MirrorRecord,
  type MirrorSide,
} from '@holdfast/protocol';
import type { MapCache } from '@holdfast/shard/system/map-cache';
import type { Registry } from '@holdfast/shard/system/registry';
import type { CreateToken } from '../access/tokens.ts';
import type { CopyOptions } from './copy-options.ts';
import type { MirrorRecords } from './mirror-records.ts';
import type { MirrorRounds } from './rounds.ts';

const DEFAULT_PACE: MirrorPace = { intervalMs: 60_000, bytesPerSecond: 0 };
/** Milliseconds for which the token that an operator carries over is valid. */
const TOKEN_MS = 24 * 3_600_000;
const NAME_MAX = 64;
/** Peers that are named to join through. */
const ADDRESSES_MAX = 16;

/** What {@link MirrorPairing} works with. */
export interface MirrorPairingParts {
  readonly registry: Pick<Registry, 'execute' | 'changeMap'>;
  readonly map: Pick<MapCache, 'current'>;
  readonly createToken: CreateToken;
  readonly records: MirrorRecords;
  readonly rounds: MirrorRounds;
  readonly options: Pick<CopyOptions, 'takeOver'>;
}

type Chosen = Pick<MirrorRecord, 'name' | 'volumes'>;

/** All its methods throw outages. */
export class MirrorPairing {
  readonly #parts: MirrorPairingParts;

  constructor(parts: MirrorPairingParts) {
    this.#parts = parts;
  }

  /** Makes a mirror with this cluster as its primary, or pairs one anew. Throws BAD_REQUEST, NOT_FOUND, EEXIST, CONFLICT. */
  async create({
    replace,
    ...asked
  }: Chosen & Partial<MirrorPace> & { readonly replace: boolean }) {
    const { records, rounds } = this.#parts;
    const [name, volumes] = [asked.name, [...new Set(asked.volumes)].sort()];
    const known = await this.#check({ name, volumes });
    if (known !== undefined && !replace)
      throw new HoldfastError(
        'EEXIST',
        `there is a mirror '${name}' already; --replace gives it these volumes and a new token, with which its standby has to join again`,
      );
    if (known !== undefined && known.role !== 'primary')
      throw new HoldfastError('CONFLICT', `only the primary of '${name}' can pair it again`);
    const found = await records.volumesNamed(volumes);
    const missing = volumes.find((volume) => found.every((one) => one.name !== volume));
    if (missing !== undefined)
      throw new HoldfastError('NOT_FOUND', `there is no volume '${missing}'`);
    await Promise.all(found.map((volume) => rounds.refuseMoving(volume)));
    const { intervalMs, bytesPerSecond } = { ...(known ?? DEFAULT_PACE), ...asked };
    const id = known?.id ?? randomBytes(4).toString('hex');
    const expiresAt = new Date(Date.now() + TOKEN_MS).toISOString();
    const terms = { name, id, volumes, intervalMs, bytesPerSecond };
    const made = await this.#pair(terms, { known, role: 'primary', expiresAt }, () => ({}));
    await rounds.clear(known?.volumes.filter((volume) => !volumes.includes(volume)) ?? []);
    return { ...made, expiresAt, addresses: this.#addresses() };
  }

  /** Makes this cluster a mirror's standby. One that it has already keeps its role and its copies. Throws BAD_REQUEST, CONFLICT. */
  async join(
    { side, ...terms }: Chosen & MirrorPace & { readonly id: string; readonly side: MirrorSide },
    access: MirrorAccess,
  ): Promise<MirrorRecord> {
    const { records, rounds, map, options } = this.#parts;
    if (side.clusterId === map.current?.clusterId)
      throw new HoldfastError('BAD_REQUEST', 'the token is of this cluster; use it on the other');
    const known = await this.#check(terms);
    if (known !== undefined && known.id !== terms.id)
      throw new HoldfastError(
        'CONFLICT',
        `this cluster has another mirror '${terms.name}'; remove that, or give the new one another name`,
      );
    const added = terms.volumes.filter((volume) => !known?.volumes.includes(volume));
    const [taken] = await records.volumesNamed(added);
    if (taken !== undefined)
      throw new HoldfastError(
        'CONFLICT',
        `this cluster has a volume '${taken.name}' of its own, and the copy needs that name; to keep it under another name, run 'holdfast volume rm --force ${taken.name}' and 'holdfast trash restore ${taken.name} --as ${taken.name}-old'`,
      );
    // Nobody carries this token, and the primary may be unable to reach this cluster until the day that it has to.
    const how = { known, role: known?.role ?? 'standby', expiresAt: '' };
    const { mirror } = await this.#pair(terms, how, (token) => ({
      partner: side,
      access,
      offered: { token, addresses: this.#addresses() },
    }));
    const left = known?.volumes.filter((volume) => !terms.volumes.includes(volume)) ?? [];
    await options.takeOver({
      options: known?.options?.filter(({ volume }) => left.includes(volume)) ?? [],
    });
    await records.enforce({ volumes: left });
    await rounds.clear(left, known?.synced?.snapshot);
    return mirror;
  }

  /** Ends a mirror here. Returns the snapshot that a standby keeps: its volumes may be in the middle of a round. Throws NOT_FOUND. */
  async remove(name: string): Promise<string | undefined> {
    const { registry, records, rounds, options } = this.#parts;
    const mirror = await records.get(name);
    await options.takeOver(mirror);
    await this.#revoke(mirror.token);
    await registry.execute({ op: 'remove-mirror', name });
    await records.enforce(mirror);
    const isCopy = mirror.role === 'standby' || mirror.role === 'promoting';
    const kept = isCopy ? mirror.synced?.snapshot : undefined;
    await rounds.clear(mirror.volumes, kept);
    return kept;
  }

  /** Returns the mirror that has the name now. */
  async #check({ name, volumes }: Chosen): Promise<MirrorRecord | undefined> {
    const { map, records } = this.#parts;
    if (levelOf(map.current) < 3)
      throw new HoldfastError(
        'CONFLICT',
        "mirrors need feature level 3; upgrade all hosts, and run 'holdfast cluster upgrade --finish'",
      );
    if (checkVolumeName(name) !== undefined || name.length > NAME_MAX)
      throw new HoldfastError(
        'BAD_REQUEST',
        `a mirror's name begins with a letter or digit, and has up to ${NAME_MAX} letters, digits, '_', '.' and '-'`,
      );
    if (volumes.length === 0 || volumes.length > GRANTS_MAX)
      throw new HoldfastError(
        'BAD_REQUEST',
        `a mirror has 1 to ${GRANTS_MAX} volumes, not ${volumes.length}`,
      );
    const wrong = volumes.map(checkVolumeName).find((text) => text !== undefined);
    if (wrong !== undefined) throw new HoldfastError('BAD_REQUEST', wrong);
    const all = await records.all();
    for (const other of all.filter((one) => one.name !== name)) {
      const shared = other.volumes.find((volume) => volumes.includes(volume));
      if (shared !== undefined)
        throw new HoldfastError(
          'CONFLICT',
          `volume '${shared}' is in mirror '${other.name}' already`,
        );
    }
    return all.find((one) => one.name === name);
  }

  /** Stores the record with a new token for the partner, and revokes the one before. The last whole round stays, as the base of the next. */
  async #pair(
    terms: Chosen & MirrorPace & { readonly id: string },
    how: Pick<MirrorRecord, 'role'> & { known: MirrorRecord | undefined; expiresAt: string },
    more: (token: string) => Partial<MirrorRecord>,
  ): Promise<{ mirror: MirrorRecord; token: string }> {
    const { records, createToken } = this.#parts;
    const { known, role, expiresAt } = how;
    const { token, record } = await createToken('client', expiresAt, {
      volumes: terms.volumes.map((volume) => `${volume}:read`),
      label: `mirror ${terms.name}`,
    });
    const paired = (before: MirrorRecord | undefined): MirrorRecord => {
      if (before?.role !== known?.role)
        throw new HoldfastError('CONFLICT', `the role in '${terms.name}' has changed meanwhile`);
      const within = (round: NonNullable<MirrorRecord['synced']>) => ({
        ...round,
        volumes: round.volumes.filter((volume) => terms.volumes.includes(volume)),
      });
      // The standby may have the round that was taken last, and nothing older.
      const { synced, taken, options } = before ?? {};
      return {
        ...terms,
        revision: before?.revision ?? 0,
        role,
        since: new Date().toISOString(),
        token: record.id,
        problem: '',
        ...(synced && { synced: within(synced) }),
        ...(taken && { taken: within(taken) }),
        ...(options && { options: options.filter(({ volume }) => terms.volumes.includes(volume)) }),
        ...more(token),
      };
    };
    const storing = known ? records.change(terms.name, paired) : records.put(paired(undefined));
    const mirror = await storing.catch(async (error: unknown) => {
      await this.#revoke(record.id);
      throw error;
    });
    if (known !== undefined) await this.#revoke(known.token);
    return { mirror, token };
  }

  async #revoke(id: string): Promise<void> {
    await this.#parts.registry.changeMap({ op: 'revoke-token', id }).catch((error: unknown) => {
      // Revoked tokens are forgotten when there are too many.
      if (!(error instanceof HoldfastError) || error.code !== 'NOT_FOUND') throw error;
    });
  }

  #addresses(): string[] {
    const up = this.#parts.map.current?.peers.filter(({ state }) => state === 'up') ?? [];
    return up.slice(0, ADDRESSES_MAX).map(({ grpcAddress }) => grpcAddress);
  }
}
