import { mkdtempSync, rmSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Operation, SessionId } from '@holdfast/protocol';
import { expect, it, onTestFinished, vi } from 'vitest';
import type { VolumeAddress } from '../session/session.ts';
import { ChangeLog } from './change-log.ts';

const ADDRESS = { shard: 1, volume: 7 } as VolumeAddress;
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
    const log = new ChangeLog(directory, write);
    log.sessionOf = () => 'abc' as SessionId;
    onTestFinished(() => log.close());
    return log;
  };
  return { log: open(), open, write };
}

it('is of use to a successor as soon as there is room again, though never all is sent', () => {
  const { log, open, write } = begin();
  write.mockReturnValueOnce(0);
  expect(log.append(ADDRESS, STEP)).toBe(false);
  log.next(ADDRESS.volume, () => true);
  log.append(ADDRESS, STEP);
  log.sent(ADDRESS.volume);
  const next = open();
  expect([next.abandoned, next.unsent(ADDRESS.volume).count]).toEqual([[], 1]);
});

it('keeps answers when it has no room for steps', () => {
  const { log, open, write } = begin();
  log.keepAnswer(2, { offset: 5 });
  write.mockReturnValueOnce(0);
  log.append(ADDRESS, STEP);
  expect(open().answerOf(2)).toEqual({ offset: 5 });
});
