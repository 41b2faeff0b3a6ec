import { applyRetention, type RetentionPolicy } from '@holdfast/schedule';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { groupsIn, groupTags } from './group-backups.ts';
import {
  FOR_GROUP_TAG,
  restOfGroups,
  SCHEDULE_TAG,
  sparedForGroups,
  unkeptBySchedules,
} from './keep-rules.ts';

const HOST = 'holdfast-cluster1';
const NUMBERS = { a: 1, b: 2, c: 3 } as const;
type Name = keyof typeof NUMBERS;

/** The backups of one hour, a group if they are several. Their ids are VOLUME@HOUR. `along`: the volumes that were not due. */
function run(hour: number, names: readonly Name[], along: readonly Name[] = []) {
  const timeNs = BigInt(hour) * 3_600_000_000_000n;
  return names.map((name) => ({
    id: `${name}@${hour}` as never,
    name,
    hostname: HOST,
    timeNs,
    tags: [
      `volume=${name}`,
      `holdfast-base=${NUMBERS[name]}/1`,
      SCHEDULE_TAG,
      ...(along.includes(name) ? [FOR_GROUP_TAG] : []),
      ...(names.length > 1 ? groupTags(timeNs, names.length) : []),
    ],
  }));
}
type Backups = ReturnType<typeof run>;

const idsOf = (some: Iterable<Backups[number]>): string[] => Array.from(some, ({ id }) => id);

/** What `backup forget` leaves, of the volumes that it is meant for and of the others. */
function leftByHand(all: Backups, policy: RetentionPolicy, meant = ['a', 'b', 'c']): Backups {
  const removed = meant.flatMap(
    (name) =>
      applyRetention(
        all.filter((one) => one.name === name),
        policy,
      ).remove,
  );
  const spared = sparedForGroups({ all, removed }, policy);
  return all.filter((one) => !removed.includes(one) || spared.has(one));
}

function leftBySchedules(
  all: Backups,
  byName: Partial<Record<Name, RetentionPolicy | undefined>>,
): Backups {
  const rules = new Map(
    Object.entries(byName).map(([name, rule]) => [NUMBERS[name as Name], rule]),
  );
  const unkept = unkeptBySchedules(all, { hostname: HOST, rules, volumes: new Set(rules.keys()) });
  return all.filter((one) => !unkept.includes(one));
}

describe('a rule that is given by hand', () => {
  it("keeps the day's group although each volume has a later backup of its own", () => {
    const all = [...run(1, ['a', 'b']), ...run(2, ['a', 'b']), ...run(3, ['a']), ...run(4, ['b'])];
    expect(idsOf(leftByHand(all, { keepDaily: 1 }))).toEqual(['a@2', 'b@2', 'a@3', 'b@4']);
  });

  it('leaves a group whole of which only one volume is meant', () => {
    const all = [...run(1, ['a']), ...run(2, ['a', 'b']), ...run(3, ['a', 'b'])];
    expect(idsOf(leftByHand(all, { keepLast: 1 }, ['a']))).toEqual(['a@2', 'b@2', 'a@3', 'b@3']);
  });
});

describe('the rules of schedules', () => {
  const hourly = [1, 2, 3, 4, 5].flatMap((hour) =>
    run(hour, ['a', 'b'], hour % 3 === 1 ? [] : ['b']),
  );

  it('keep a group for as long as one of them wants it, and count only what its schedule has asked for', () => {
    const left = ['a@1', 'b@1', 'a@4', 'b@4', 'a@5', 'b@5'];
    expect(idsOf(leftBySchedules(hourly, { a: { keepLast: 1 }, b: { keepLast: 2 } }))).toEqual(
      left,
    );
    expect(idsOf(leftBySchedules(hourly, { a: { keepLast: 1 }, b: undefined }))).toEqual(left);
  });

  it('leave the backups of a removed volume, which keep no others', () => {
    const left = leftBySchedules(hourly, { a: { keepLast: 1 } });
    expect(idsOf(left)).toEqual(['b@1', 'b@2', 'b@3', 'b@4', 'a@5', 'b@5']);
  });

  it('keep the last whole group while later ones lack a volume', () => {
    const lacking = [2, 3].flatMap((hour) => run(hour, ['a', 'b']).slice(0, 1));
    const left = leftBySchedules([...run(1, ['a', 'b']), ...lacking], {
      a: { keepLast: 1 },
      b: { keepLast: 1 },
    });
    expect(idsOf(left)).toEqual(['a@1', 'b@1', 'a@3']);
  });

  it("do not touch another cluster's backups, nor those that were made by hand", () => {
    const others = run(1, ['a']).flatMap((one) => [
      { ...one, hostname: 'holdfast-other' },
      { ...one, tags: one.tags.filter((tag) => tag !== SCHEDULE_TAG) },
    ]);
    expect(leftBySchedules([...others, ...run(2, ['a'])], { a: { keepLast: 1 } })).toHaveLength(3);
  });
});

it('never splits a group, and never drops what a rule alone would keep', async () => {
  const runs = fc.array(fc.subarray<Name>(['a', 'b', 'c'], { minLength: 1 }), { maxLength: 20 });
  const policy = fc.record({ keepLast: fc.nat(3), keepDaily: fc.integer({ min: 1, max: 3 }) });
  const property = fc.property(runs, policy, (names, rule) => {
    const all = names.flatMap((some, at) => run(7 * at, some));
    const alone = Object.keys(NUMBERS).flatMap(
      (name) =>
        applyRetention(
          all.filter((one) => one.name === name),
          rule,
        ).keep,
    );
    for (const left of [
      leftByHand(all, rule),
      leftBySchedules(all, { a: rule, b: rule, c: rule }),
    ]) {
      expect(idsOf(left)).toEqual(expect.arrayContaining(idsOf(alone)));
      for (const group of groupsIn(all))
        expect([0, group.length]).toContain(group.filter((one) => left.includes(one)).length);
    }
  });
  await fc.assert(property, { seed: 1 });
});

it('names the rest of a whole group of which backups are to be forgotten by id', () => {
  const all = [...run(1, ['a', 'b', 'c']), ...run(2, ['a', 'b', 'c']).slice(1), ...run(3, ['a'])];
  expect(idsOf(restOfGroups(all, new Set(['a@1', 'b@1', 'b@2', 'a@3'])))).toEqual(['c@1']);
});
