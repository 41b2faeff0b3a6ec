import { expect, it } from 'vitest';
import { withTwoHosts } from './path-host.ts';
import { pause } from './virtual-time.ts';

it.each([
  ['the volume', false],
  ['its directory', true],
])('hands a lock to the host that waits, when its owner has come to hold %s', (_, isBeside) =>
  withTwoHosts(async (a, b) => {
    for (const path of ['/a', '/b']) await a.make(path, 'directory');
    for (const path of ['/a/lock', '/a/out', '/b/out']) await a.make(path);
    await a.flock('/a/lock', 'write');
    const owners: string[] = [];
    const waiting = b.flock('/a/lock', 'write').then(() => {
      owners.push('b');
      return b.flock('/a/lock', 'unlock');
    });
    await pause(500);
    for (let step = 0; step < 120; step++) {
      await a.write('/a/out', 'line');
      if (isBeside) await b.write('/b/out', 'line');
      await pause(20);
    }
    expect(a.files.delegationEpochOf(await a.node('/a/lock'))).toBeDefined();
    await a.flock('/a/lock', 'unlock');
    await pause(20);
    await a.flock('/a/lock', 'write');
    owners.push('a');
    await a.flock('/a/lock', 'unlock');
    await waiting;
    expect(owners).toEqual(['b', 'a']);
  }),
);
