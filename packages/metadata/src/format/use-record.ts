/** What a volume's record tells of the hosts that use it: single-host.ts. */
import type { Fields } from './record-type.ts';

/** Part of a volume's record. Sessions are named by their ordinals, which are void once they have ended. */
export interface VolumeUse {
  /** One host at a time may use the volume: see operations/access.ts. */
  readonly isSingle: boolean;
  /** Then: the sessions that use it, all of one host. */
  readonly users: readonly number[];
  /** The one of them that uses it alone; 0: none. */
  readonly aloneUser: number;
  /** And the hosts that have it mounted for containers, those that have lost it included. */
  readonly attached: readonly string[];
  /** And the last hosts that have detached it, each with the registry's turn of that, the newest at the end. */
  readonly detached: readonly (readonly [host: string, turn: number])[];
  /** And sessions that may have files open from when it was for many hosts. They have not used it since, nor has another host. */
  readonly earlier: readonly number[];
  /** Those that were earlier when another host got it. They stay when it is for many hosts again. */
  readonly displaced: readonly DisplacedSession[];
}

/** A session whose open files are void, because another host has had the volume to itself. */
export interface DisplacedSession {
  readonly ordinal: number;
  /** Sequence number of the command by which it said that it knows; 0: it does not yet. */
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

/** Just that part of a record. */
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
