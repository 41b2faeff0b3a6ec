import { isSerialRevoked, restrictedSerial } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { REGISTRY_LIMITS, type RegistryChange } from './commands.ts';
import { RegistryState } from './registry.ts';
import { begun, type RegistryBench } from './testing/registry-bench.ts';
import { checkRegistryCommand } from './validate.ts';

const [ALL, SHOP] = ['a'.repeat(12), 'b'.repeat(12)];

function creation(id: string, volumes?: string[]): RegistryChange {
  const token = { id, role: 'client', secretDigest: '', expiresAt: '' } as const;
  return { op: 'create-token', token: { ...token, ...(volumes && { volumes }) } };
}

function withTokens(): RegistryBench {
  const bench = begun();
  bench.do(creation(ALL));
  bench.do(creation(SHOP, ['shop-*:write']));
  return bench;
}

let serials = 0;

function joining(name: string, token: string) {
  const random = `4${(serials++).toString(16).padStart(19, '0')}${'f'.repeat(12)}`;
  const serial = token === ALL ? random : restrictedSerial(random, token);
  return { op: 'register-client', name, token, serial } as const;
}

describe('clients', () => {
  it('that join again keep their serial number, so that one revocation covers both certificates', () => {
    const bench = withTokens();
    const first = joining('web', SHOP);
    bench.do(first);
    expect(bench.do(joining('web', SHOP)).client?.serial).toBe(first.serial);
    bench.do({ op: 'revoke-certificate', serial: first.serial });
    expect(bench.do(joining('web', SHOP)).client?.serial).not.toBe(first.serial);
  });

  it('of a revoked restricted token take one entry of the map, and no late one gets in', () => {
    const bench = withTokens();
    const all = [joining('one', SHOP), joining('two', SHOP), joining('other', ALL)];
    for (const change of all) bench.do(change);
    bench.do({ op: 'revoke-token', id: SHOP });
    const revoked = new Set(bench.map.revoked);
    expect(revoked.size).toBe(1);
    expect(all.map(({ serial }) => isSerialRevoked(revoked, serial))).toEqual([true, true, false]);
    expect(bench.try(joining('late', SHOP))).toMatchObject({ code: 'BAD_TOKEN' });
  });

  it('are limited for each restricted token, while unrestricted ones replace the oldest', () => {
    const bench = withTokens();
    for (let n = 0; n < REGISTRY_LIMITS.clientsMax; n++) {
      bench.do(joining(`shop-${n}`, SHOP));
      bench.do(joining(`any-${n}`, ALL));
    }
    expect(bench.try(joining('more', SHOP))).toMatchObject({ code: 'CONFLICT' });
    bench.do(joining('more', ALL));
    expect(bench.state.clients).toHaveLength(2 * REGISTRY_LIMITS.clientsMax);
    expect(bench.state.clients[0]?.name).toBe('any-1');
  });

  it('come back from the records', () => {
    const bench = withTokens();
    const { client } = bench.do(joining('web', SHOP));
    const loaded = new RegistryState();
    for (const { key, value } of bench.state.all()) if (value) loaded.load(key, value);
    expect(loaded.clients).toEqual([client]);
  });

  it('cannot be restricted at feature level 1, whose peers would not enforce it', () => {
    const command = { v: 1, id: 'c', time: '', change: creation(SHOP, ['a:read']) } as const;
    expect(() => checkRegistryCommand(command, () => 1)).toThrow(/needs feature level 2/);
  });
});
