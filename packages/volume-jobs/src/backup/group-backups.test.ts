import { describe, expect, it } from 'vitest';
import type { GroupSelection } from '../group-selection.ts';
import { chooseGroup, groupTags } from './group-backups.ts';

/** The backups that a group of `count` volumes got at a second. Their ids are VOLUME@SECOND. */
function group(
  second: number,
  names: string[],
  { count = names.length, project = '', number = 1 } = {},
) {
  const timeNs = BigInt(second) * 1_000_000_000n;
  return names.map((name) => ({
    id: `${name}@${second}`,
    hostname: 'holdfast-cluster1',
    timeNs,
    tags: [
      `volume=${name}`,
      `holdfast-base=${number}/1`,
      ...groupTags(timeNs, count, project || undefined),
    ],
  }));
}

function chosen(all: ReturnType<typeof group>, selection: GroupSelection, of?: string): string[] {
  return [...chooseGroup(all, selection, { of }).members.values()].map(({ id }) => id);
}

it('takes the newest group that has every volume that is named', () => {
  const all = [...group(1, ['a', 'b']), ...group(2, ['b', 'a', 'c']), ...group(3, ['a', 'c'])];
  expect(chosen(all, { volumes: ['a', 'b'] })).toEqual(['a@2', 'b@2']);
  expect(chosen(all, { volumes: ['a', 'b'] }, 'b@1')).toEqual(['a@1', 'b@1']);
  expect(() => chosen(all, { volumes: ['a', 'b'] }, 'a@3')).toThrow(/has no backup of 'b'/);
});

it('tells of a newer backup that one of the volumes has alone', () => {
  const alone = group(2, ['a']).map((one) => ({ ...one, tags: one.tags.slice(0, 2) }));
  const all = [...group(1, ['a', 'b']), ...alone];
  expect(chooseGroup(all, { volumes: ['a', 'b'] }, {}).passedOver).toEqual([
    expect.stringContaining("has only 'a'"),
  ]);
});

it('passes over a group that lacks a backup, unless the volumes are named', () => {
  const all = [...group(1, ['a', 'b', 'c']), ...group(2, ['a', 'b'], { count: 3 })];
  expect(chosen(all, { volumes: ['*'] })).toEqual(['a@1', 'b@1', 'c@1']);
  expect(chooseGroup(all, { volumes: ['*'] }, {}).passedOver).toEqual([
    expect.stringContaining('has only 2 of its 3 backups'),
  ]);
  expect(chosen(all, { volumes: ['a', 'b'] })).toEqual(['a@2', 'b@2']);
});

it('never makes a group of backups that were made one by one', () => {
  const all = group(1, ['a', 'b']).map((one) => ({ ...one, tags: one.tags.slice(0, 2) }));
  expect(() => chosen(all, { volumes: ['a', 'b'] })).toThrow(/no whole group/);
});

it("finds a project's external volumes by their tag", () => {
  const all = [...group(1, ['shop_db', 'site'], { project: 'shop' }), ...group(2, ['x', 'y'])];
  expect(chosen(all, { volumes: [], project: 'shop' })).toEqual(['shop_db@1', 'site@1']);
});

describe('the backups of a project', () => {
  const shop = { volumes: [], project: 'shop' };
  const of = (project: string, backups: ReturnType<typeof group>) =>
    backups.map((one) => ({ ...one, tags: [...one.tags, `holdfast-project=${project}`] }));

  it('are not those of another project whose name begins alike', () => {
    const all = [
      ...of('shop', group(1, ['shop_db', 'site'])),
      ...of('shop_eu', group(2, ['shop_eu_a', 'shop_eu_b'])),
    ];
    expect(chosen(all, shop)).toEqual(['shop_db@1', 'site@1']);
  });

  it('are a guess where only the command has named it, unless the cluster knows better', () => {
    const all = group(1, ['shop_db', 'shop_eu_db'], { project: 'shop' });
    expect(chooseGroup(all, shop, {}).guessed).toEqual(['shop_db', 'shop_eu_db']);
    const present = ['shop', 'shop_eu'].map((one) => ({
      name: `${one}_db`,
      projects: [one],
      policy: {},
    }));
    const { members, guessed } = chooseGroup(all, shop, { present });
    expect([[...members.keys()], guessed]).toEqual([['shop_db'], []]);
  });

  it('need no group if it has one volume', () => {
    const singles = [1, 2].flatMap((second) => group(second, ['db']));
    const all = of(
      'shop',
      singles.map((one) => ({ ...one, tags: one.tags.slice(0, 2) })),
    );
    expect(chosen(all, shop)).toEqual(['db@2']);
  });
});

it('asks which is meant when other volumes have had the names', () => {
  const all = [...group(1, ['a', 'b']), ...group(2, ['a', 'b'], { number: 2 })];
  expect(() => chosen(all, { volumes: ['*'] })).toThrow(/several volumes of this name/);
  expect(chosen(all, { volumes: ['*'] }, 'a@1')).toEqual(['a@1', 'b@1']);
});
