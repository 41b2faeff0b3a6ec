import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { OPCODE } from '../kernel/abi.ts';
import { UnansweredRequests } from './unanswered-requests.ts';

function request(id: number, length = 100, opcode: number = OPCODE.write): Buffer {
  const bytes = Buffer.alloc(length, id);
  bytes.writeUInt32LE(length, 0);
  bytes.writeUInt32LE(opcode, 4);
  bytes.writeBigUInt64LE(BigInt(id), 8);
  return bytes;
}

describe('the journal of requests', () => {
  let directory: string;
  let journal: UnansweredRequests;
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'holdfast-requests-'));
    journal = new UnansweredRequests(join(directory, 'requests'));
  });
  afterEach(() => {
    journal.close();
    rmSync(directory, { recursive: true });
  });

  function read(bytes: Buffer): void {
    journal.buffer.set(bytes);
    journal.keep(bytes);
  }

  function afterRestart(...waiting: number[]): Buffer[] {
    journal.close();
    journal = new UnansweredRequests(join(directory, 'requests'));
    return journal.inherit((id) => waiting.includes(id));
  }

  it('has what the kernel still waits for, oldest first', () => {
    for (const id of [2, 4, 6]) read(request(id));
    journal.answered(2);
    read(request(8, 9_000));
    read(request(10));
    expect(afterRestart(4, 8)).toEqual([request(4), request(8, 9_000)]);
  });

  it.each(['not begun', 'half made'])('has the last request when its copy is %s', (state) => {
    journal.buffer.set(request(2));
    if (state === 'half made') journal.keep(request(2).fill(0, 50));
    expect(afterRestart(2)).toEqual([request(2)]);
    read(request(4));
    expect(afterRestart(2, 4)).toEqual([request(2), request(4)]);
  });

  it('leaves out what wants no answer', () => {
    read(request(3, 48, OPCODE.interrupt));
    expect(afterRestart(3)).toEqual([]);
  });

  it('gives back the memory of answered requests', () => {
    const ids = Array.from({ length: 20 }, (_, at) => 2 * at + 2);
    for (const id of ids) read(request(id, 2 ** 20));
    for (const id of ids) journal.answered(id);
    expect(statSync(join(directory, 'requests')).blocks * 512).toBeLessThan(6 * 2 ** 20);
  });
});
