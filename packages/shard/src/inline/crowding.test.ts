import type {
  Command,
  ExtentWrite,
  InodeNumber,
  Operation,
  SessionId,
  VolumeNumber,
} from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { Crowding } from './crowding.ts';

const MiB = 2 ** 20;
const INO = 5 as InodeNumber;
const VOLUME = 3 as VolumeNumber;

function inline(offset: number): ExtentWrite {
  return { offset, length: 1, source: { kind: 'inline', bytes: new Uint8Array(1) } };
}

function commandOf(operation: Operation): Command {
  const session = 'a'.repeat(16) as SessionId;
  const volume = 3 as VolumeNumber;
  return { v: 1, session, sequence: 1, answeredBelow: 0, timeNs: 0n, volume, operation };
}

function write(extents: readonly ExtentWrite[], append = false): Command {
  return commandOf({ op: 'write-extents', ino: INO, extents, append, killPrivileges: false });
}

function crowdingOf(writesMax: number) {
  const told: number[] = [];
  const crowding = new Crowding({ writesMax, onCrowding: () => told.push(1) });
  return { crowding, told };
}

const OK = {};

describe('crowding', () => {
  it('gives neighbouring regions side by side', () => {
    const { crowding } = crowdingOf(1);
    crowding.applied(write([2, 10, 1].map((region) => inline(region * MiB))), OK);
    expect(crowding.take(VOLUME).map(({ region }) => region)).toEqual([1, 2, 10]);
  });

  it('tells of a region that gathered many small writes, once until it was taken', () => {
    const { crowding, told } = crowdingOf(3);
    crowding.applied(write([inline(MiB), inline(2 * MiB)]), OK);
    crowding.applied(write([inline(MiB + 5)]), OK);
    expect(crowding.take(VOLUME)).toEqual([]);
    for (let i = 0; i < 4; i++) crowding.applied(write([inline(MiB + i)]), OK);
    expect(told).toEqual([1]);
    expect(crowding.take(VOLUME)).toEqual([{ file: { volume: 3, ino: INO }, region: 1 }]);
    expect(crowding.take(VOLUME)).toEqual([]);
  });

  it('knows where an append landed', () => {
    const { crowding } = crowdingOf(1);
    crowding.applied(write([inline(0)], true), { offset: 7 * MiB });
    expect(crowding.take(VOLUME)).toMatchObject([{ region: 7 }]);
  });

  it('tells at once of a region for which writers are refused', () => {
    const { crowding } = crowdingOf(100);
    crowding.refused({ file: { volume: 3 as VolumeNumber, ino: INO }, region: 1 });
    expect(crowding.take(VOLUME)).toMatchObject([{ region: 1 }]);
  });

  it('counts neither zeros nor other operations', () => {
    const { crowding } = crowdingOf(1);
    crowding.applied(write([{ ...inline(0), source: { kind: 'zero', allocated: true } }]), OK);
    crowding.applied(commandOf({ op: 'return-delegation' }), OK);
    expect(crowding.take(VOLUME)).toEqual([]);
  });
});
