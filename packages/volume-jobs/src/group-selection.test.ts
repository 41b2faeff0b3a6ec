import { expect, it } from 'vitest';
import { selectVolumes } from './group-selection.ts';

const VOLUMES = [
  { name: 'shop_db', projects: ['shop'], policy: {} },
  { name: 'shop_cache', projects: ['shop'], policy: { group: '' } },
  { name: 'shop_old', policy: {} },
  { name: 'shop_eu_db', projects: ['shop_eu', 'shop'], policy: {} },
  { name: 'uploads', projects: ['shop'], policy: {} },
  { name: 'extra', policy: { group: 'shop' } },
  { name: 'blog_db', policy: {} },
];

it("takes a project's own volumes, and says why it leaves others out", () => {
  expect(selectVolumes({ volumes: [], project: 'shop' }, VOLUMES)).toEqual({
    names: ['shop_cache', 'shop_db', 'uploads'],
    guessed: [],
    leftOut: [
      "'shop_old' is left out: no engine has seen 'shop' use it",
      "'shop_eu_db' is left out: it belongs to 'shop_eu'",
    ],
  });
});

it('takes a group by the option, or else by the project', () => {
  const { names } = selectVolumes({ volumes: [], group: 'shop' }, VOLUMES);
  expect(names).toEqual(['extra', 'shop_db', 'uploads']);
});

it('goes by names only for a project that nobody knows, and says that it guesses', () => {
  const selected = selectVolumes({ volumes: ['extra'], project: 'blog' }, VOLUMES);
  expect(selected).toEqual({ names: ['blog_db', 'extra'], guessed: ['blog_db'], leftOut: [] });
  expect(() => selectVolumes({ volumes: [], group: 'blog' }, VOLUMES)).toThrow(/no volume belongs/);
});
