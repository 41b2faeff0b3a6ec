/** The fields of a volume's record that say which hosts use it: single-host.ts. */
import type { Fields } from './record-type.ts';

/** Part of a volume's record. Sessions appear as ordinals, which are stale once they have ended. */
export interface VolumeUse {
  /** One host at a time may use the volume: see operations/access.ts. */
  readonly isSingle: boolean;
  /** With `isSingle`: the sessions that use the volume, all on one host. */
  readonly users: readonly number[];
  /** The user that has the volume to itself; 0: none. */
  readonly aloneUser: number;
  /** The hosts that have it mounted for containers, including those that have lost it. */
  readonly attached: readonly string[];
  /**
   * The last hosts that detached it, each with the registry revision of the detach, newest last.
   */
  readonly detached: readonly (readonly [host: string, revision: number])[];
  /**
   * Sessions that may have files open from when the volume was for many hosts. Neither they nor
   * another host have used it since.
   */
  readonly earlier: readonly number[];
  /**
   * Sessions that were in `earlier` when another host took the volume. They stay listed when it is
   * for many hosts again.
   */
  readonly displaced: readonly DisplacedSession[];
}

/** A session whose open files are stale, because another host has had the volume to itself. */
export interface DisplacedSession {
  readonly ordinal: number;
  /** Sequence number of the command that acknowledged this; 0 if none has yet. */
  readonly knownAt: number;
}

/** A volume that any number of hosts may use. */
export const FOR_MANY_HOSTS = {
  isSingle: false,
  users: [],
  aloneUser: 0,
  attached: [],
  detached: [],
  earlier: [],
} as const;

/** Picks the {@link VolumeUse} fields from a record. */
export function useIn(record: VolumeUse): VolumeUse {
  const { isSingle, users, aloneUser, attached, detached, earlier, displaced } = record;
  return { isSingle, users, aloneUser, attached, detached, earlier, displaced };
}

/** {@link VolumeUse} in bytes. */
export const USE_FIELDS: Fields<VolumeUse> = {
  isSingle: { short: 'as', absent: false },
  users: { short: 'us', absent: [] },
  aloneUser: { short: 'al', absent: 0 },
  attached: { short: 'at', absent: [] },
  detached: { short: 'dt', absent: [] },
  earlier: { short: 'ea', absent: [] },
  displaced: {
    short: 'di',
    absent: [],
    pack: (all) => all.map(({ ordinal, knownAt }) => [ordinal, knownAt]),
    unpack: (stored: [number, number][]) =>
      stored.map(([ordinal, knownAt]) => ({ ordinal, knownAt })),
  },
};
