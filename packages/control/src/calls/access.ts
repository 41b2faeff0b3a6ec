/** Answers the calls about tokens, clients and certificates. */
import { checkGrants, HoldfastError, parseDuration, type TokenRole } from '@holdfast/protocol';
import { isSerial } from '@holdfast/rpc/certificates';
import type { Registry } from '@holdfast/shard/system/registry';
import { type CreateToken, defaultExpiry } from '../access/tokens.ts';
import type { HandlersOf } from './handlers.ts';

/** What {@link accessHandlers} works with. */
export interface AccessCallParts {
  readonly registry: Pick<Registry, 'view' | 'changeMap'>;
  readonly createToken: CreateToken;
}

/** See ACCESS_CALLS. */
export function accessHandlers({ registry, createToken }: AccessCallParts): HandlersOf<'tokens'> {
  return {
    caller: (_, { caller: { name, role, rights } }) => ({ name, role, volumes: rights?.grants }),
    listTokens: async () => {
      const { tokens } = await registry.view({ view: 'tokens' });
      return { tokens: tokens.map(({ secretDigest: _, ...shown }) => shown) };
    },
    createToken: async ({ role, expires, volumes, label }) => {
      const terms = {
        ...(volumes !== undefined && { volumes: grantsOf(role, volumes) }),
        ...(label !== undefined && { label: checkLabel(label) }),
      };
      const { token, record } = await createToken(role, expiryOf(role, expires), terms);
      return { token, id: record.id, role: record.role, expiresAt: record.expiresAt, ...terms };
    },
    revokeToken: async ({ id }) => {
      await registry.changeMap({ op: 'revoke-token', id });
      return {};
    },
    listClients: () => registry.view({ view: 'clients' }),
    removeClient: async ({ name }) => {
      await registry.changeMap({ op: 'remove-client', name });
      return {};
    },
    revokeCertificate: async (request) => {
      const serial = request.serial.toLowerCase();
      if (/^[0-9a-f]+$/.test(serial) && !isSerial(serial))
        throw new HoldfastError(
          'NOT_FOUND',
          `no certificate has the serial number ${serial}: they have 32 hexadecimal digits, the first from 4 to 7`,
        );
      await registry.changeMap({ op: 'revoke-certificate', serial });
      return {};
    },
  };
}

function grantsOf(role: TokenRole, grants: readonly string[]): readonly string[] {
  const wrong =
    role === 'client'
      ? checkGrants(grants)
      : `only a token of role client can be restricted to volumes: role ${role} is trusted with all`;
  if (wrong !== undefined) throw new HoldfastError('BAD_REQUEST', wrong);
  return grants;
}

/** Characters of a token's label. */
const LABEL_MAX = 100;

function checkLabel(label: string): string {
  // Control characters could drive the terminal that lists the tokens.
  const isOneLine = !/[\p{Cc}\p{Bidi_Control}\p{Zl}\p{Zp}]/u.test(label);
  if (isOneLine && label.trim() !== '' && label.length <= LABEL_MAX) return label;
  throw new HoldfastError(
    'BAD_REQUEST',
    `a label is one line of 1 to ${LABEL_MAX} characters, without control characters`,
  );
}

function expiryOf(role: TokenRole, expires: string | undefined): string {
  if (expires === undefined || expires === '') return defaultExpiry(role, Date.now());
  if (expires === 'never') return '';
  const durationMs = parseDuration(expires);
  if (durationMs === undefined || durationMs === 0) {
    throw new HoldfastError(
      'BAD_REQUEST',
      `'${expires}' is not a duration; write 30m, 12h, 7d or never`,
    );
  }
  return new Date(Date.now() + durationMs).toISOString();
}
