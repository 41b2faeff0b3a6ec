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
  readonly earlier: number;
}

/** Reads all segments. Throws the disk's errors. */
export function recoverLogs(disk: IntentDisk, segmentBytes: number): RecoveredLogs {
  const logs = new Map<number, KeptLog>();
  const records = new Map<number, Found[]>();
  const cut = new Set<string>();
  for (const segment of disk.list()) {
    const bytes = disk.read(segment, 0, segmentBytes);
    if (bytes.length < segmentBytes) cut.add(segment);
    for (const { at, log, earlier, frame } of recordsIn(bytes, Buffer.from(segment, 'hex'))) {
      const place = { segment, at: at + RECORD_HEAD_BYTES, bytes: frame.length };
      const found = { ...place, ...positionOf(frame), earlier };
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
    const headings = all.filter(({ index }) => index === 0);
    const entries = all.filter(({ index }) => index >= settled);
    for (const found of [...headings, ...withoutTornWrite(entries, settled)])
      log.written(found, settled);
  }
  return {
    cut,
    logs: [...logs.values()].sort((one, other) => one.number - other.number),
    nextNumber: records.keys().reduce((most, number) => Math.max(most, number), 0) + 1,
  };
}

/**
 * A power cut may keep any sectors of the last write. A gap is of that kind if all entries behind it were written together
 * with the missing one. None of them was acknowledged then, unless ends.ts says so. Any other gap is damage, and stays.
 */
function withoutTornWrite(entries: readonly Found[], first: number): readonly Found[] {
  const whole = entries.findIndex(({ index }, at) => index !== first + at);
  if (whole === -1) return entries;
  const isTorn = entries
    .slice(whole)
    .every(({ index, earlier }) => index - earlier <= first + whole);
  return isTorn ? entries.slice(0, whole) : entries;
}
