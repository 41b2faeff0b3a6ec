import type { Position, Standing } from '@holdfast/metadata';
import {
  type InodeNumber,
  type NoCacheSubtree,
  ROOT_INODE,
  type SessionId,
  DELEGATION_TUNING as TUNING,
} from '@holdfast/protocol';
import { beforeEach, describe, expect, it } from 'vitest';
import { type Change, DelegationPolicy } from './policy.ts';

const [A, B] = ['a', 'b'] as [SessionId, SessionId];
const SHARED: Standing = { isVolumeFree: false, subtrees: 0 };

let policy: DelegationPolicy;
let nowMs: number;
let noCache: NoCacheSubtree | undefined;
beforeEach(() => {
  policy = new DelegationPolicy();
  nowMs = 0;
  noCache = undefined;
});

const paths = ['', ''];
function inoOf(path: string): InodeNumber {
  if (path === '') return ROOT_INODE;
  if (!paths.includes(path)) paths.push(path);
  return paths.indexOf(path) as InodeNumber;
}

/** A name with a dot is a file. */
function at(path: string): Position {
  const names = path.split('/');
  const above = names.map((_, depth) => inoOf(names.slice(0, depth).join('/'))).slice(1);
  const ino = inoOf(path);
  const part = [ino, ...above].includes(noCache?.ino as InodeNumber) ? noCache : undefined;
  return { ino, isDirectory: !path.includes('.'), above: above.reverse(), part };
}

const read = (session: SessionId, path: string): void => policy.queried(session, at(path), nowMs);

/** Makes changes, and returns the paths of the offer for the last one. */
function change(
  session: SessionId,
  where: string | readonly string[],
  { times = 1, standing = SHARED, kind = 'files' as Change['kind'] } = {},
) {
  const made = { session, positions: [where].flat().map(at), kind };
  for (let time = 0; time < times; time++) noCache = policy.changed(made, nowMs) ?? noCache;
  const offer = policy.offer(made, standing, nowMs);
  return offer === 'volume' ? offer : offer?.map((ino) => paths[ino]);
}

describe('a session that changes something is offered', () => {
  const free = { standing: { ...SHARED, isVolumeFree: true } };

  it('the volume when it is alone there', () => {
    expect(change(A, '/jobs/a', free)).toBe('volume');
  });

  it('all directories up to those that others have used in the last window', () => {
    read(B, '/jobs/b');
    nowMs += TUNING.windowMs - 1;
    expect(change(A, '/jobs/a/deep', free)).toEqual(['/jobs/a', '/jobs/a/deep']);
    nowMs += 1;
    expect(change(A, '/jobs/a/deep')).toEqual(['/jobs', '/jobs/a', '/jobs/a/deep']);
  });

  it('a directory that others use too, once they have left it alone for the backoff', () => {
    read(B, '/jobs');
    nowMs += TUNING.backoffMinMs - 1;
    expect(change(A, '/jobs')).toBeUndefined();
    nowMs += 1;
    expect(change(A, '/jobs')).toEqual(['/jobs']);
  });

  it('a file beside those of others, once it is busy there', () => {
    change(B, '/logs/b.log');
    expect(change(A, '/logs/a.log', { times: TUNING.busyChanges - 1 })).toBeUndefined();
    expect(change(A, '/logs/a.log')).toEqual(['/logs/a.log']);
  });

  it('only places where it is busy, when it has many subtrees', () => {
    const standing = { ...SHARED, subtrees: TUNING.subtreesOnTrial };
    expect(change(A, '/a', { standing, times: TUNING.busyChanges - 1 })).toBeUndefined();
    expect(change(A, '/a', { standing })).toEqual(['/a']);
  });

  it('both ends of a rename, or neither', () => {
    expect(change(A, ['/new', '/done'])).toEqual(['/new', '/done']);
    read(B, '/done');
    expect(change(A, ['/new', '/done'])).toBeUndefined();
  });

  it('a subtree for write locks only beside other subtrees, and none for read locks', () => {
    const [times, standing] = [TUNING.busyChanges, { ...SHARED, subtrees: 1 }];
    expect(change(A, '/a.lock', { times, kind: 'write-lock' })).toBeUndefined();
    expect(change(A, '/a.lock', { standing, kind: 'read-lock' })).toBeUndefined();
    expect(change(A, '/a.lock', { standing, kind: 'write-lock' })).toEqual(['/a.lock']);
    expect(change(A, '/a.lock', { ...free, kind: 'read-lock' })).toBe('volume');
  });
});

describe('the backoff', () => {
  /** Milliseconds until a directory is offered again, after another session has ended its delegation. */
  function backoffAfter(heldMs: number, changes = 0): number {
    policy.granted(A, inoOf('/a'), nowMs);
    nowMs += heldMs;
    policy.wroteBack(A, at('/a'), changes, nowMs);
    policy.returned(A, inoOf('/a'), nowMs);
    read(B, '/a');
    const sinceMs = nowMs;
    const next = { session: A, positions: [at('/a')], kind: 'files' } as const;
    while (policy.offer(next, SHARED, nowMs) === undefined) nowMs += 50;
    return nowMs - sinceMs;
  }

  it('doubles while delegations do not pay off, and starts again after one that does', () => {
    const short = Array.from({ length: 6 }, () => backoffAfter(10));
    expect(short).toEqual([500, 1_000, 2_000, 4_000, 8_000, 8_000]);
    expect([backoffAfter(TUNING.paidMs), backoffAfter(10)]).toEqual([250, 500]);
    expect(backoffAfter(10, TUNING.paidChanges)).toBe(250);
  });

  it('starts again when a session has long been alone without a delegation', () => {
    for (let loss = 0; loss < 6; loss++) backoffAfter(10);
    read(B, '/a');
    nowMs += TUNING.backoffMinMs;
    expect(change(A, '/a', { times: TUNING.aloneChanges - 1 })).toBeUndefined();
    expect(change(A, '/a')).toEqual(['/a']);
  });

  it('also follows a refusal, which has idle delegations recalled for a busy session', () => {
    const refused = (): boolean => policy.refused(A, inoOf('/a'), nowMs);
    expect(refused()).toBe(false);
    expect(change(A, '/a', { times: TUNING.busyChanges })).toBeUndefined();
    expect(refused()).toBe(false);
    nowMs += 2 * TUNING.backoffMinMs;
    expect([change(A, '/a'), refused()]).toEqual([['/a'], true]);
  });

  it('keeps readers from caching what a writer would recall at once', () => {
    const granted: boolean[] = [];
    for (let round = 0; round < 3; round++) {
      policy.recallsCaches(A, nowMs);
      expect([policy.mayCache(A, nowMs), policy.mayCache(B, nowMs)]).toEqual([true, false]);
      nowMs += 400;
      granted.push(policy.mayCache(B, nowMs));
      if (granted.at(-1)) policy.granted(B, 'read', nowMs);
    }
    expect(granted).toEqual([true, false, false]);
    expect(policy.mayCache(B, nowMs + 100)).toBe(true);
  });
});

describe('caching stops', () => {
  /** One session reads, and the other changes, so many times. */
  function conflict(times: number, pathOf: (time: number) => string, everyMs = 250): void {
    for (let time = 0; time < times; time++) {
      read(B, pathOf(time));
      change(A, pathOf(time));
      nowMs += everyMs;
    }
  }

  it('in a directory where hosts keep conflicting, and resumes when they have calmed down', () => {
    conflict(TUNING.noCacheConflicts, (time) => `/site/uploads/${time}.png`);
    expect(noCache).toBeUndefined();
    conflict(1, () => '/site/uploads');
    expect(noCache).toEqual({ ino: inoOf('/site/uploads') });
    const calm = () => policy.calmAmong([noCache as NoCacheSubtree], nowMs);
    expect(calm()).toBeUndefined();
    conflict(40, () => '/site/uploads');
    expect(calm()).toBeUndefined();
    nowMs += TUNING.windowMs;
    expect(calm()).toBe(inoOf('/site/uploads'));
  });

  it('only for a file, if the conflicts are about it alone', () => {
    conflict(TUNING.noCacheConflicts + 1, () => '/site/state.json');
    expect(noCache).toEqual({ ino: inoOf('/site/state.json') });
  });

  it('in a tree whose conflicts are spread over many directories, but not over a few', () => {
    conflict(90, (time) => `/site/${time % 3}`, 400);
    expect(noCache).toBeUndefined();
    conflict(64, (time) => `/app/cache/${time % 32}`);
    expect(noCache).toEqual({ ino: inoOf('/app/cache'), isTree: true });
  });

  it.each([
    ['rare', 1_500],
    ['all within a moment', 10],
  ])('not for conflicts that are %s', (_, everyMs) => {
    conflict(100, () => '/jobs', everyMs);
    expect(noCache).toBeUndefined();
  });

  it('not where a session gets much done between the reads of another', () => {
    for (let round = 0; round < 20; round++) {
      conflict(1, () => '/jobs');
      policy.wroteBack(A, at('/jobs'), TUNING.aloneChanges, nowMs);
    }
    expect(noCache).toBeUndefined();
  });

  it('and then only what a session is busy with is delegated there', () => {
    noCache = { ino: inoOf('/cache'), isTree: true };
    expect(change(A, '/cache/a')).toBeUndefined();
    expect(change(A, '/cache/a', { times: TUNING.busyChanges })).toEqual(['/cache/a']);
  });
});

it('has a session with many subtrees return the idle ones', () => {
  const tops = Array.from({ length: TUNING.subtreesOnTrial }, (_, task) => `/${task}`);
  for (const top of tops) change(A, top);
  nowMs += TUNING.windowMs;
  for (const top of tops.slice(1)) policy.wroteBack(A, at(top), 1, nowMs);
  expect(policy.surplusAmong(tops.map(inoOf), nowMs)).toEqual([inoOf('/0')]);
  expect(policy.surplusAmong([inoOf('/0')], nowMs)).toEqual([]);
});
