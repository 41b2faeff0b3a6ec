import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { type GroupVolume, groupsAmong, ownersOf } from './projects.ts';

function volume(name: string, projects: string[], group?: string): GroupVolume {
  return { name, projects, policy: group === undefined ? {} : { group } };
}

function namesIn(volumes: readonly GroupVolume[]): Record<string, string[]> {
  const groups = groupsAmong(volumes);
  return Object.fromEntries(groups.map((one) => [one.name, one.volumes.map(({ name }) => name)]));
}

it('gives a volume to the projects that use it, whatever its name begins with', () => {
  expect(ownersOf(volume('shop_eu_db', ['shop_eu']))).toEqual(['shop_eu']);
  expect(ownersOf(volume('shop_eu_db', ['shop']))).toEqual(['shop']);
  expect(ownersOf(volume('shop_db', []))).toEqual([]);
  expect(ownersOf(volume('uploads', ['shop', 'blog']))).toEqual(['shop', 'blog']);
});

it('leaves a volume with the project that has named it when another borrows it', () => {
  expect(ownersOf(volume('shop_eu_db', ['shop', 'shop_eu', 'tools']))).toEqual(['shop_eu']);
});

it('groups volumes by project and namespace, unless the option says otherwise', () => {
  const claim = { ...volume('pvc', []), kubernetesClaim: { name: 'mail/spool' } };
  const volumes = [
    volume('shop_db', ['shop']),
    volume('shop_cache', ['shop'], ''),
    volume('shop_eu_db', ['shop_eu']),
    volume('uploads', [], 'shop'),
    volume('shop_mail', ['shop'], 'mail'),
    volume('alone', []),
    claim,
  ];
  expect(namesIn(volumes)).toEqual({
    shop: ['shop_db', 'uploads'],
    shop_eu: ['shop_eu_db'],
    mail: ['shop_mail', 'pvc'],
  });
});

it('makes one group of projects that share a volume', () => {
  const volumes = [volume('a', ['shop']), volume('b', ['blog']), volume('c', ['blog', 'shop'])];
  expect(namesIn(volumes)).toEqual({ 'blog+shop': ['a', 'b', 'c'] });
});

it('puts all volumes of a project into one group, in whichever order they come', async () => {
  const projects = fc.uniqueArray(fc.constantFrom('a', 'b', 'c', 'd', 'e', 'f'), {
    minLength: 1,
    maxLength: 2,
  });
  const property = fc.property(fc.array(projects), (lists) => {
    const volumes = lists.map((list, index) => volume(`v${index}`, list));
    const groups = groupsAmong(volumes);
    expect(groups.flatMap((group) => group.volumes)).toHaveLength(volumes.length);
    const used = groups.map((group) => [...new Set(group.volumes.flatMap((one) => one.projects))]);
    expect(new Set(used.flat()).size).toBe(used.flat().length);
    const reversed = groupsAmong(volumes.toReversed());
    expect(new Set(reversed.map(({ name }) => name))).toEqual(
      new Set(groups.map(({ name }) => name)),
    );
  });
  await fc.assert(property, { seed: 1 });
});
