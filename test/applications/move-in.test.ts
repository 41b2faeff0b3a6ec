// @module-tag long
/** Moves out of a real GlusterFS, as docs/how-to/leave-nfs.md describes it. */
import { readFileSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { glusterfs } from '../bench/against/glusterfs.ts';
import { ADDRESSES, MeasuredPlace } from '../bench/against/place.ts';
import { measureMoves } from '../bench/move-in.ts';
import { startLocalCluster } from '../demo/local-cluster.ts';

it('loses no row and no upload of a shop that is open until the last pass', async () => {
  const [moved] = await measureMoves({ uploads: 500, peers: 1, types: ['block'] });
  expect(moved?.acknowledgedRows).toBeGreaterThan(0);
  expect(moved?.lostRows).toBe(0);
}, 900_000);

it.each([0, 600])(
  "sees another host's change of the same size or time, with %i s more of cached attributes",
  async (seconds) => {
    const cluster = await startLocalCluster({ peers: 1 });
    onTestFinished(() => cluster.close());
    const place = new MeasuredPlace(new AbortController().signal);
    onTestFinished(() => place.close());
    await place.connect();
    const there = await glusterfs.start(place);
    const caching = [
      `--attribute-timeout=${seconds}`,
      `--entry-timeout=${seconds}`,
      '--use-readdirp=no',
    ];
    const here = await place.mount((path) => [
      'glusterfs',
      `--volfile-server=${ADDRESSES[0]}`,
      '--volfile-id=bench',
      `--log-file=${path}.log`,
      ...(seconds === 0 ? [] : caching),
      path,
    ]);
    const pass = (...options: string[]): Promise<string> =>
      cluster.peer(0).holdfast('volume', 'move-in', 'v', here, '--engine', '', ...options);
    writeFileSync(join(there, 'file'), 'old');
    const writeAsOld = (text: string): void => {
      writeFileSync(join(there, 'dated'), text, { flag: text === 'old' ? 'w' : 'r+' });
      utimesSync(join(there, 'dated'), 1e9, 1e9);
    };
    writeAsOld('old');
    await pass();
    expect(readFileSync(join(here, 'file'), 'utf8')).toBe('old');
    writeFileSync(join(there, 'file'), 'new', { flag: 'r+' });
    writeAsOld('new');
    await pass('--finish');
    for (const name of ['file', 'dated'])
      expect(readFileSync(join(cluster.peer(0).mountPath, 'v', name), 'utf8'), name).toBe('new');
  },
);
