/** Long batches about one file. In held.test.ts, so many steps in a row hardly ever concern the same one. */

import { type InodeNumber, type Operation, ROOT_INODE } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { coalesce } from '../../packages/client/src/write-back/coalesce/coalesce.ts';
import type { AnsweredStep } from '../../packages/client/src/write-back/journal/log-records.ts';
import { inlineExtent, TestShard } from '../../packages/metadata/src/test-shard.ts';
import { Random } from '../simulation/random.ts';
import { modelRuns } from './run-counts.ts';

/** As many as wanted by hand: HOLDFAST_MODEL_RUNS=50000, HOLDFAST_SEED to begin elsewhere. */
const RUNS = modelRuns(1_500);
const SEED = Number(process.env['HOLDFAST_SEED'] ?? 1);
const NEAR = [0, 2, 4095];
const FAR = 2 ** 30;
const ino = (ROOT_INODE + 1) as InodeNumber;
const NAME = { parent: ROOT_INODE, name: 'file' };

function* operationsOf(random: Random): Generator<Operation> {
  const seldom = (): boolean => random.chance(0.1);
  const place = (): number => (seldom() ? FAR : random.pick(NEAR));
  const file = { kind: 'file', mode: 0o6755, uid: 0, gid: 0, rdev: 0, target: '' } as const;
  yield { op: 'create', ...NAME, ...file, exclusive: true };
  const times = random.pick([{}, { mtime: 'now' }, { atime: 'now' }] as const);
  for (let left = random.between(2, 6); left > 0; left--) {
    const size = seldom() ? place() : 0;
    if (random.chance(0.7))
      yield { op: 'set-attributes', ino, size, ...times, killPrivileges: seldom() };
    if (seldom())
      yield { op: 'set-xattr', ino, name: 'security.capability', value: Buffer.of(1), mode: 'set' };
    const mode = random.pick(['allocate', 'punch'] as const);
    if (seldom()) yield { op: 'fallocate', ino, mode, keepSize: true, offset: place(), length: 9 };
    const extents = [inlineExtent(place(), `${left}`.repeat(random.between(1, 4)))];
    const how = random.pick([{}, {}, { append: true }, { keepSize: true }, { claimsBlocks: true }]);
    yield { op: 'write-extents', ino, extents, append: false, killPrivileges: seldom(), ...how };
    while (random.chance(0.6)) yield changeOfAttributes(random);
  }
  if (random.chance(0.7)) return;
  yield { op: 'unlink', ...NAME };
  yield { op: 'release-orphans', inos: [ino] };
}

function changeOfAttributes(random: Random): Operation {
  const id = random.between(0, 2);
  const time = random.pick(['now', BigInt(id)] as const);
  const mode = random.pick([0o644, 0o600, 0o4755, 0o2755, 0o2644]);
  const changes = [{ mode }, { mode }, { uid: id }, { gid: id }, { atime: time }, { mtime: time }];
  const change = { ...random.pick(changes), ...(random.chance(0.2) && random.pick(changes)) };
  return { op: 'set-attributes', ino, ...change, killPrivileges: random.chance(0.2) };
}

/** Names the owner and the group that the file has now, as a mount does. */
async function withConditions(operation: Operation, shard: TestShard): Promise<Operation> {
  if (operation.op !== 'set-attributes' || operation.size !== undefined) return operation;
  const { uid, gid } = await shard.attributes(ino);
  return { ...operation, asOwner: uid, ifGroup: gid };
}

/** What programs can see, and the number of the next inode. */
async function seenOf(shard: TestShard): Promise<unknown> {
  await shard.reclaimAll();
  const volume = { space: await shard.view({ view: 'space' }), next: shard.create('next').ino };
  if (!(await shard.names()).includes(NAME.name)) return volume;
  const bytes = new Map<number, number>();
  for (const offset of [0, FAR]) {
    const { extents } = await shard.view({ view: 'extents', ino, offset, length: 65_536 });
    for (const { offset: from, source } of extents)
      if (source.kind === 'inline')
        for (const [at, byte] of source.bytes.entries()) bytes.set(from + at, byte);
  }
  const attributes = { ...(await shard.attributes(ino)), contentVersion: 0 };
  const { names } = await shard.view({ view: 'xattr-names', ino });
  return { ...volume, attributes, bytes, names };
}

it('a shard that gets a coalesced batch shows the same as one that gets each step', async () => {
  for (let seed = SEED; seed < SEED + RUNS; seed++) {
    const [each, net] = [new TestShard(), new TestShard()];
    const steps: AnsweredStep[] = [];
    for (const planned of operationsOf(new Random(seed))) {
      const operation = await withConditions(planned, each);
      steps.push({ operation, answer: each.do(operation), timeNs: each.nowNs });
    }
    for (const { operation, timeNs } of coalesce(steps)) net.do(operation, { timeNs });
    expect(await seenOf(net), `HOLDFAST_SEED=${seed}`).toEqual(await seenOf(each));
  }
});
