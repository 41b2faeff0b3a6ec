import { describe, expect, it } from 'vitest';
import { activityLines } from './activity-lines.ts';

const state = {
  seconds: 1,
  heldVolumes: 1,
  heldDirectories: 4,
  unsentChanges: 3,
  dirtyBytes: 2_048,
  recalls: 2,
  waiting: [],
};

describe('the activity of a mount', () => {
  it('is a line of its state, and one for each kind of request', () => {
    const read = { operation: 'read', perSecond: 100, bytesPerSecond: 409_600 };
    const operations = [{ ...read, meanMs: 0.1, p99MsMax: 0.1 }];
    expect(activityLines('/mnt/cluster', { ...state, operations })).toEqual([
      '/mnt/cluster: 1 volume written by this host alone (some only in part: 4 directories), 3 changes not sent yet, 2 KiB dirty, 2 recalls by other hosts',
      'REQUEST  PER SECOND  BYTES PER SECOND  MEAN    99 % WITHIN',
      'read     100         400 KiB           0.1 ms  0.1 ms',
    ]);
  });

  it('names the requests that wait, and what they may wait for', () => {
    const waiting = [
      { operation: 'fsync', seconds: 12.5 },
      { operation: 'setlkw', seconds: 3 },
    ];
    expect(activityLines('/mnt/cluster', { ...state, operations: [], waiting }).slice(1)).toEqual([
      "fsync has waited for 12.5 s; see 'holdfast status'",
      'setlkw has waited for 3 s; a program on this or another host may hold the lock',
    ]);
  });

  it('is said to be none, or not known', () => {
    expect(activityLines('/mnt/cluster', { ...state, operations: [] })[1]).toBe('no requests');
    expect(activityLines('/mnt/cluster', null)).toEqual([
      expect.stringMatching(/^\/mnt\/cluster: no figures yet/),
    ]);
  });
});
