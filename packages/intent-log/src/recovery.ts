/** Finds the intent logs in the segments of a peer that has stopped or was killed. */
import type { IntentDisk } from './disk.ts';
import { positionOf } from './frame.ts';
import { type EntryPlace, KeptLog } from './kept-log.ts';
import { RECORD_HEAD_BYTES, recordsIn } from './record.ts';

/** What is on a disk. */
export interface RecoveredLogs {
  /** Sealed, in the order in which they were begun. Some may have been dropped before, and will be again. */
  readonly logs: readonly KeptLog[];
  /** Above the number in any record. */
  readonly nextNumber: number;
  /** Segments that have lost their end. Each is made at its full size, so that is damage. */
  readonly cut: ReadonlySet<string>;
}

interface Found extends EntryPlace {
  readonly settled: number;
}

/** Reads all segments. Throws the disk's errors. */
export function recoverLogs(disk: IntentDisk, segmentBytes: number): RecoveredLogs {
  const logs = new Map<number, KeptLog>();
  const records = new Map<number, Found[]>();
  const cut = new Set<string>();
  for (const segment of disk.list()) {
    const bytes = disk.read(segment, 0, segmentBytes);
    if (bytes.length < segmentBytes) cut.add(segment);
    for (const { at, log, frame } of recordsIn(bytes, Buffer.from(segment, 'hex'))) {
      const place = { segment, at: at + RECORD_HEAD_BYTES, bytes: frame.length };
      const found = { ...place, ...positionOf(frame) };
      records.getOrInsert(log, []).push(found);
      if (found.index === 0 && !logs.has(log)) logs.set(log, KeptLog.of(frame, log));
    }
  }
  for (const [number, log] of logs) {
    const all = (records.get(number) ?? []).sort(
      (one, other) => one.index - other.index || one.settled - other.settled,
    );
    log.isCut = cut.size > 0;
    const settled = all.reduce((most, one) => Math.max(most, one.settled), 1);
    for (const found of all)
      if (found.index === 0 || found.index >= settled) log.written(found, settled);
  }
  return {
    cut,
    logs: [...logs.values()].sort((one, other) => one.number - other.number),
    nextNumber: records.keys().reduce((most, number) => Math.max(most, number), 0) + 1,
  };
}
