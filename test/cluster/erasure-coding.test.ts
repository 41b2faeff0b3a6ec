/** A volume with `erasure=1` on three hosts: both conversions, and what reads and repairs its parts. */
import { execFileSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import type { ShownForecast } from '@holdfast/api/shapes/forecast';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { until } from '../demo/local-cluster.ts';
import { CodedCluster } from './coded-cluster.ts';
import { holdfast } from './command-line.ts';
import { damage, eraseCopies, placesOf } from './segment-damage.ts';

const MIB = 2 ** 20;
const BLOCK = 64 * 1024;
const LONG = { tags: 'long' };

let site: CodedCluster;
beforeAll(async () => {
  site = await CodedCluster.start(3);
  await site.holdfast('volume', 'create', 'photos');
  await site.write('photos/large', 12 * MIB);
  await site.write('photos/odd', 3 * MIB + 12_345);
});
afterAll(() => site?.cluster.close());

const run = (...words: string[]) =>
  holdfast(['--data', site.cluster.peer(0).dataDirectory, ...words]);

it('refuses what the cluster cannot give, and says what the option saves and risks', async () => {
  expect((await run('volume', 'set', 'photos', 'erasure=2')).stderr).toContain(
    'needs 4 hosts that keep data, and the cluster has 3 hosts',
  );
  expect((await run('volume', 'set', 'photos', 'erasure=1', 'replicas=1')).stderr).toContain(
    'needs replicas=2 or more',
  );
  expect((await run('volume', 'set', 'photos', 'erasure=1')).stderr).toMatch(
    /2\+1 parts on 3 hosts, and takes 1.5 times its size instead of 3\n.*survives 1 lost host, where copies survive 2/,
  );
});

it('keeps cold data in half the space, and reads it also without a host', async () => {
  await site.untilTimes('photos', 1.5);
  expect(await site.holdfast('df')).toMatch(/\nfiles +15 MiB.*and erasure coding 22\.\d MiB/s);
  expect(await site.differing()).toEqual([]);
  const forecast = await run('--json', 'what-if', '--without', 'h3');
  expect((JSON.parse(forecast.stdout) as ShownForecast).volumes).toMatchObject([
    { fate: 'fewer-copies', why: 'its cold data survives the loss of no further host' },
  ]);
  await site.cluster.peer(2).killNode();
  expect(await site.differing()).toEqual([]);
  await until('the warning', async () =>
    (await run('status')).stdout.includes(
      "of volume 'photos' survives the loss of no further host",
    ),
  );
  await site.restart([site.cluster.peer(2)]);
});

it(
  'counts on no copies before they are back, and gets them when the host returns',
  LONG,
  async () => {
    await site.cluster.peer(2).killNode();
    await site.holdfast('volume', 'set', 'photos', 'erasure=none');
    expect((await run('what-if')).stdout).toContain('survives the loss of no further host');
    await site.restart([site.cluster.peer(2)]);
    await site.untilTimes('photos', 3);
    await site.holdfast('volume', 'set', 'photos', 'erasure=1');
    await site.untilTimes('photos', 1.5);
  },
);

it('reads around a damaged part, and rebuilds it', LONG, async () => {
  const large = site.files.get('photos/large') as Buffer;
  for (const { dataDirectory } of site.cluster.peers.slice(1, 2))
    for (let offset = 0; offset < large.length; offset += MIB / 2)
      if (placesOf(dataDirectory, large, offset).length > 0) damage(dataDirectory, large, offset);
  expect(await site.differing()).toEqual([]);
  await site.holdfast('fsck', '--read-data');
  expect(site.cluster.peer(1).log('node')).toContain('chunk.damaged');
  await site.cluster.peer(2).killNode();
  expect(await site.differing()).toEqual([]);
  await site.restart([site.cluster.peer(2)]);
});

it('reads and repairs two parts that are damaged in different stripes', LONG, async () => {
  const large = site.files.get('photos/large') as Buffer;
  await site.cluster.stop();
  // The second block of the first part, and the third of the second part, of a chunk of 512 KiB.
  for (const { dataDirectory } of site.cluster.peers)
    for (const offset of [BLOCK, 6 * BLOCK])
      if (placesOf(dataDirectory, large, offset).length > 0) damage(dataDirectory, large, offset);
  await site.restart(site.cluster.peers);
  expect(await site.differing()).toEqual([]);
  await until('the repair', async () => (await run('fsck', '--read-data')).status === 0);
  await site.cluster.peer(2).killNode();
  expect(await site.differing()).toEqual([]);
  await site.restart([site.cluster.peer(2)]);
});

it(
  'gives a chunk copies while a clone wants those, and when the option is turned off',
  LONG,
  async () => {
    await site.holdfast('snapshot', 'create', 'photos@now');
    await site.holdfast('volume', 'create', 'clone', '--from', 'photos@now', '--erasure', 'none');
    await site.untilTimes('photos', 3);
    await site.holdfast('volume', 'set', 'clone', 'erasure=1');
    await site.untilTimes('photos', 1.5);
    await site.holdfast('volume', 'set', 'photos', 'erasure=none');
    await site.untilTimes('photos', 3);
    expect(await site.differing()).toEqual([]);
  },
);

it(
  'exports from two stopped hosts of three, and names the files that one alone lacks',
  LONG,
  async () => {
    await site.holdfast('volume', 'create', 'papers', '--erasure', '1');
    const paper = await site.write('papers/scan', 6 * MIB);
    await site.untilTimes('papers', 1.5);
    await until('the peers to agree', () => site.cluster.settled());
    await site.cluster.stop();
    for (const { dataDirectory } of site.cluster.peers) eraseCopies(dataDirectory);
    const [archive, directories] = [
      join(site.cluster.root, 'papers.tar'),
      site.cluster.peers.map((one) => one.dataDirectory),
    ];
    const exported = (from: string[]) =>
      holdfast(['volume', 'export', 'papers', '-o', archive, '--offline', ...from]);
    expect(await exported(directories.slice(1))).toMatchObject({ status: 0 });
    const scan = execFileSync('tar', ['-xOf', archive, '--wildcards', '*scan'], {
      maxBuffer: 8 * MIB,
    });
    expect(scan.equals(paper)).toBe(true);
    rmSync(archive);
    const alone = await exported(directories.slice(2));
    expect(alone.status).not.toBe(0);
    expect(alone.stdout + alone.stderr).toContain('scan');
  },
);
