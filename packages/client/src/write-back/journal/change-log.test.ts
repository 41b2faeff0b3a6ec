import { mkdtempSync, readFileSync, rmSync, writeFileSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Operation, SessionId } from '@holdfast/protocol';
import { expect, it, onTestFinished, vi } from 'vitest';
import type { VolumeAddress } from '../../session/session.ts';
import { ChangeLog } from './change-log.ts';

const ADDRESS = { shard: 1, volume: 7 } as VolumeAddress;
const SESSION = 'abc' as SessionId;
const STEP = {
  timeNs: 1n,
  operation: { op: 'unlink', parent: 1, name: 'f' } as Operation,
  answer: {},
  request: 0,
  nextInode: 2,
};

function begin() {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-log-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const write = vi.fn<(descriptor: number, bytes: Uint8Array) => number>((descriptor, bytes) =>
    writeSync(descriptor, bytes),
  );
  const open = (): ChangeLog => {
    const log = new ChangeLog(directory, { writeTo: write, sessionOf: () => SESSION });
    onTestFinished(() => log.close());
    return log;
  };
  return { log: open(), open, write, path: join(directory, 'changes') };
}

it('is of use to a successor as soon as there is space again, though never all is sent', () => {
  const { log, open, write } = begin();
  write.mockReturnValueOnce(0);
  log.append(ADDRESS, STEP);
  expect(log.isBroken).toBe(true);
  log.next(ADDRESS.volume, () => true);
  log.append(ADDRESS, STEP);
  log.sent(ADDRESS.volume);
  const next = open();
  expect(next.isAbandoned(ADDRESS.shard, SESSION)).toBe(false);
  expect(next.unsent(ADDRESS.volume).count).toBe(1);
});

it('keeps answers when it has no space for steps', () => {
  const { log, open, write } = begin();
  log.keepAnswer(2, { offset: 5 });
  write.mockReturnValueOnce(0);
  log.append(ADDRESS, STEP);
  expect(open().answerOf(2)).toEqual({ offset: 5 });
});

it('leaves no gap in intent logs when it had no space to note that a step is for them', () => {
  const { log, write } = begin();
  log.append(ADDRESS, STEP);
  log.next(ADDRESS.volume, () => true);
  log.append(ADDRESS, STEP);
  write.mockReturnValueOnce(0);
  expect(log.intend(ADDRESS.volume, () => true)).toBeUndefined();
  log.sent(ADDRESS.volume);
  log.append(ADDRESS, STEP);
  expect(log.intend(ADDRESS.volume, () => true)?.steps).toHaveLength(2);
});

it('finds each flipped bit, and takes no record that was cut short for damage', () => {
  const { log, open, path } = begin();
  log.append(ADDRESS, STEP);
  log.next(ADDRESS.volume, () => true);
  const whole = readFileSync(path);
  const damageOf = (bytes: Uint8Array): string | undefined => {
    writeFileSync(path, bytes);
    const next = open();
    next.close();
    return next.damage;
  };
  for (const [at, byte] of whole.entries()) {
    expect(damageOf(whole.subarray(0, at))).toBeUndefined();
    for (let bit = 0; bit < 8; bit++)
      expect(damageOf(whole.with(at, byte ^ (1 << bit))), `byte ${at}, bit ${bit}`).toContain(path);
  }
});

it('stays damaged until its sessions are abandoned, and these stay so', () => {
  const { log, open, path } = begin();
  log.append(ADDRESS, STEP);
  log.append(ADDRESS, STEP);
  writeFileSync(path, readFileSync(path).with(-1, 0xff));
  open().close();
  const damaged = open();
  expect(damaged.damage).toBeDefined();
  damaged.abandonAll([SESSION]);
  for (const next of [damaged, open()]) {
    expect(next.unsent(ADDRESS.volume).count).toBe(1);
    expect(next.isAbandoned(ADDRESS.shard, SESSION)).toBe(true);
    expect(next.isAbandoned(ADDRESS.shard, 'def' as SessionId)).toBe(false);
  }
  expect(open().damage).toBeUndefined();
});
