import type { VolumeNumber } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { namesOfFenced } from './fenced-volumes.ts';

const FENCED = 1 as VolumeNumber;
const WEB = { number: 2 as VolumeNumber, name: 'web', attachedTo: ['here'] };

it.each([
  { what: 'is as it was', all: [{ ...WEB, number: FENCED, name: 'db' }], names: ['db'] },
  { what: 'is in the trash', all: [], names: ['db'] },
  {
    what: 'has another name, and another volume has its own',
    all: [
      { number: FENCED, name: 'db-old', attachedTo: [] },
      { number: 3 as VolumeNumber, name: 'db', attachedTo: ['elsewhere'] },
    ],
    names: ['db-old', 'db'],
  },
])('keeps the fence for the containers of a volume that $what', ({ all, names }) => {
  const here = { host: 'here', used: ['db', 'web'] };
  expect(namesOfFenced(FENCED, [...all, WEB], here)).toEqual(names);
});
