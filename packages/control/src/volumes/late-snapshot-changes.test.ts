import { codeOf } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { LossyShard, RECORD } from '../testing/lossy-shard.ts';

const DUE = '2026-11-23T20:00:00.000Z';
const SCHEDULED = 'auto-2026-11-23T20-00Z';

const namesIn = async ({ snapshots }: LossyShard): Promise<string[]> =>
  (await snapshots.list('v')).map(({ name }) => name);

describe('a snapshot that is held up', () => {
  it('does not come back when another try has taken it, and it was removed', async () => {
    const shard = new LossyShard();
    const take = (): Promise<unknown> => shard.snapshots.create('v', 's', { timeNs: 5n });
    const goOn = await shard.heldUp(take);
    await take();
    await shard.snapshots.remove('v', 's');
    const outcome = await goOn().catch(codeOf);
    expect([await namesIn(shard), outcome]).toEqual([[], 'CONFLICT']);
  });

  it('does not come back when it was removed, and a clone keeps what it showed', async () => {
    const shard = new LossyShard();
    const goOn = await shard.heldUp(() => shard.snapshots.create('v', 's'));
    await shard.snapshots.create('v', 's');
    const { name } = await shard.snapshots.rollBack('v', 's', { force: false });
    await shard.snapshots.remove('v', 's');
    await Promise.allSettled([goOn()]);
    expect(await namesIn(shard)).toEqual([name]);
  });

  it('is taken when others were, older ones were removed, and the volume was rolled back', async () => {
    const shard = new LossyShard();
    await shard.snapshots.create('v', 'old');
    const goOn = await shard.heldUp(() => shard.snapshots.create('v', 's'));
    await shard.snapshots.create('v', 'other');
    await shard.snapshots.rollBack('v', 'other', { force: false });
    await shard.snapshots.remove('v', 'old');
    await expect(goOn()).resolves.toMatchObject({ name: 's' });
  });

  it('by a schedule does not come back either', async () => {
    const shard = new LossyShard();
    shard.snapshotRuns = { since: '' };
    const { record } = shard;
    const take = (): Promise<unknown> => shard.snapshots.createScheduled(record, Date.parse(DUE));
    const goOn = await shard.heldUp(take);
    await take();
    shard.snapshotRuns = { since: '', due: DUE };
    await shard.snapshots.remove('v', SCHEDULED);
    await Promise.allSettled([goOn()]);
    expect(await namesIn(shard)).toEqual([]);
    // Nor by a leader that stood still before it had asked anything.
    await take();
    expect(await namesIn(shard)).toEqual([]);
  });

  it.each([undefined, { since: DUE }])('nor when its schedule has become %o', async (runs) => {
    const shard = new LossyShard();
    shard.snapshotRuns = { since: '' };
    const { record } = shard;
    const take = (): Promise<unknown> => shard.snapshots.createScheduled(record, Date.parse(DUE));
    const goOn = await shard.heldUp(take);
    await take();
    shard.snapshotRuns = runs;
    await shard.snapshots.remove('v', SCHEDULED);
    expect([await goOn(), await take(), await namesIn(shard)]).toEqual([false, false, []]);
  });

  it('by a schedule is taken although that of an export has come and gone', async () => {
    const shard = new LossyShard();
    const goOn = await shard.heldUp(() => shard.snapshots.createScheduled(RECORD, Date.parse(DUE)));
    await shard.snapshots.create('v', 'export');
    await shard.snapshots.remove('v', 'export');
    await goOn();
    expect(await namesIn(shard)).toEqual([SCHEDULED]);
  });
});

describe('a rollback that is held up', () => {
  async function begun() {
    const shard = new LossyShard();
    await shard.snapshots.create('v', 's');
    const rollBack = (timeNs: bigint) =>
      shard.snapshots.rollBack('v', 's', { force: true, timeNs });
    return { shard, rollBack, goOn: await shard.heldUp(() => rollBack(1n)) };
  }

  it('is not done again when what another try has kept was removed', async () => {
    const { shard, rollBack, goOn } = await begun();
    await shard.snapshots.remove('v', (await rollBack(1n)).name);
    const outcome = await goOn().catch(codeOf);
    expect([await namesIn(shard), outcome]).toEqual([['s'], 'CONFLICT']);
  });

  it('is not done when somebody has repeated the command', async () => {
    const { shard, rollBack, goOn } = await begun();
    const kept = await rollBack(5_000_000n);
    const outcome = await goOn().catch(codeOf);
    expect([await namesIn(shard), outcome]).toEqual([['s', kept.name], 'CONFLICT']);
  });

  it('nor when no snapshot is left of the tree that the other rollback has closed', async () => {
    const { shard, rollBack, goOn: first } = await begun();
    await first();
    const goOn = await shard.heldUp(() => rollBack(5_000_000n));
    await shard.snapshots.remove('v', (await rollBack(5_000_000n)).name);
    await shard.reclaim();
    await expect(goOn()).rejects.toMatchObject({ code: 'CONFLICT' });
  });

  it('is done although the snapshot of an export has come and gone', async () => {
    const { shard, goOn } = await begun();
    await shard.snapshots.create('v', 'export');
    await shard.snapshots.remove('v', 'export');
    await goOn();
    expect(await namesIn(shard)).toHaveLength(2);
  });

  it('answers as another try has', async () => {
    const { rollBack, goOn } = await begun();
    const kept = await rollBack(1n);
    expect(await goOn()).toEqual(kept);
  });

  it('is done when a snapshot was taken, and so is the next one', async () => {
    const { shard, rollBack, goOn } = await begun();
    await shard.snapshots.create('v', 'other');
    await goOn();
    await rollBack(5_000_000n);
    expect(await namesIn(shard)).toHaveLength(4);
  });
});
