import { describe, expect, it } from 'vitest';
import { activityBetween, parseReading } from './mount-activity.ts';

/** Reads of which all but some took 0.1 ms at most, and the others 2 ms. */
function reading(reads: number, slow: number, recalls = 0): ReturnType<typeof parseReading> {
  return parseReading(`# HELP holdfast_mount_request_seconds Time
holdfast_mount_request_seconds_bucket{le="0.0001",op="read"} ${reads - slow}
holdfast_mount_request_seconds_bucket{le="0.002",op="read"} ${reads}
holdfast_mount_request_seconds_bucket{le="+Inf",op="read"} ${reads}
holdfast_mount_request_seconds_sum{op="read"} ${reads / 10_000}
holdfast_mount_request_seconds_count{op="read"} ${reads}
holdfast_mount_request_seconds_count{op="getattr"} 4
holdfast_mount_read_bytes_total ${reads * 4096}
holdfast_mount_recalls_total ${recalls}
holdfast_mount_delegated_volumes 1
holdfast_mount_delegated_directories 4
holdfast_mount_unsent_changes 3
holdfast_mount_dirty_bytes 2048
holdfast_mount_longest_wait_seconds{op="fsync"} 12.5
holdfast_mount_longest_wait_seconds{op="read"} 0.01
`);
}

describe('the activity of a mount', () => {
  it('is what was done between two readings, and how it stands after', () => {
    const activity = activityBetween(reading(100, 0, 1), reading(300, 1, 3), 2);
    expect(activity).toEqual({
      seconds: 2,
      operations: [
        {
          operation: 'read',
          perSecond: 100,
          bytesPerSecond: 409_600,
          meanMs: expect.closeTo(0.1),
          p99MsMax: 0.1,
        },
      ],
      waiting: [{ operation: 'fsync', seconds: 12.5 }],
      heldVolumes: 1,
      heldDirectories: 4,
      unsentChanges: 3,
      dirtyBytes: 2_048,
      recalls: 2,
    });
  });

  it('tells the time that 99 of 100 requests took, not 98', () => {
    const p99 = (slow: number): unknown =>
      activityBetween(reading(0, 0), reading(100, slow), 1).operations[0]?.p99MsMax;
    expect([p99(1), p99(2)]).toEqual([0.1, 2]);
  });

  it('counts from the start of a daemon that was started in between', () => {
    const { operations, recalls } = activityBetween(reading(500, 0, 9), reading(20, 0, 1), 1);
    expect(operations.map(({ operation, perSecond }) => [operation, perSecond])).toEqual([
      ['getattr', 4],
      ['read', 20],
    ]);
    expect(recalls).toBe(1);
  });
});
