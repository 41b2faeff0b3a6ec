/** Rights by volume: what the token of a restricted client grants. */

import { HoldfastError } from '../errors/errors.ts';
import { LIMITS } from '../limits.ts';
import { fitsPattern } from './name-patterns.ts';

/**
 * Each right includes those before it.
 *
 * - read: list, mount and read the volume and its snapshots, and use it as the source of a clone or a restore.
 * - write: also create it, change its files, and make snapshots.
 * - manage: also remove it or its snapshots, roll it back, and bring it back from the trash.
 */
const RIGHTS = ['read', 'write', 'manage'] as const;

/** What may be done with a volume. */
export type VolumeRight = (typeof RIGHTS)[number];

/** Grants of one token. They travel in each certificate, and so in each TLS handshake. */
export const GRANTS_MAX = 32;

const GRANT = /^([a-zA-Z0-9*][a-zA-Z0-9_.*-]*):(read|write|manage)$/;

interface Grant {
  /** The pattern, split at each `*`. */
  readonly parts: readonly string[];
  readonly rank: number;
}

/** What is wrong with a list of grants, as a sentence; undefined when it is right. */
export function checkGrants(grants: readonly string[]): string | undefined {
  if (grants.length === 0 || grants.length > GRANTS_MAX)
    return `a token names 1 to ${GRANTS_MAX} volumes or patterns, not ${grants.length}`;
  const wrong = grants.find(
    (grant) => !GRANT.test(grant) || grant.indexOf(':') > LIMITS.volumeNameBytesMax,
  );
  if (wrong === undefined) return undefined;
  return `'${shown(wrong)}' grants nothing: write a volume's name, in which * stands for any characters, and then :read, :write or :manage, as in 'shop-*:write'`;
}

/** The rights of a restricted client. It has none to a volume that no grant matches, and the highest of all that do. */
export class VolumeRights {
  /** Each is PATTERN:RIGHT. In a pattern, `*` stands for any characters or none. */
  readonly grants: readonly string[];
  readonly #parsed: readonly Grant[];

  /** Throws BAD_REQUEST: see {@link checkGrants}. */
  constructor(grants: readonly string[]) {
    const wrong = checkGrants(grants);
    if (wrong !== undefined) throw new HoldfastError('BAD_REQUEST', wrong);
    this.grants = grants;
    this.#parsed = grants.map((grant) => {
      const [pattern = '', right] = grant.split(':');
      return { parts: pattern.split('*'), rank: RIGHTS.indexOf(right as VolumeRight) };
    });
  }

  /** Whether the volume of this name may be used so. It need not exist. */
  allows(right: VolumeRight, volume: string): boolean {
    const needed = RIGHTS.indexOf(right);
    return this.#parsed.some(({ parts, rank }) => rank >= needed && fitsPattern(parts, volume));
  }

  /** Whether any volume may be used so. */
  allowsAny(right: VolumeRight): boolean {
    return this.#parsed.some(({ rank }) => rank >= RIGHTS.indexOf(right));
  }

  /** Throws FORBIDDEN unless it {@link allows} that. The error does not tell whether the volume exists. */
  check(right: VolumeRight, volume: string): void {
    if (this.allows(right, volume)) return;
    throw new HoldfastError(
      'FORBIDDEN',
      `this host may not ${right} volume '${shown(volume)}': its token grants ${this.grants.join(', ')}; join with a token that grants more`,
    );
  }
}

/** Takes the first place for each part. A regular expression could take very long for a name that somebody has crafted. */
function shown(text: string): string {
  return text.replaceAll(/[^\x20-\x7e]/g, '?').slice(0, 80);
}
