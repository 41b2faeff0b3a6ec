import { MIRROR_ROLES, type MirrorRecord, type MirrorRole } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { mirrorStatus, troubledMirrors } from './mirror-status.ts';
import { demoted, fetched, givingWay, heard, isRoundDue, promoted, settled } from './roles.ts';

const NOW = '2026-01-01T00:00:00.000Z';
const after = (minutes: number): number => Date.parse(NOW) + minutes * 60_000;
const round = (name: string) => ({ snapshot: `holdfast-mirror-${name}`, at: NOW, volumes: ['db'] });
const side = (role: MirrorRole, problem = '') => ({ clusterId: 'other', role, problem });

const UNPAIRED: MirrorRecord = {
  name: 'shop',
  id: '01234567',
  revision: 1,
  volumes: ['db'],
  intervalMs: 60_000,
  bytesPerSecond: 0,
  role: 'primary',
  since: NOW,
  token: 'token',
  problem: '',
};
const PRIMARY = { ...UNPAIRED, partner: side('standby'), synced: round('1'), taken: round('2') };
const FINAL = { ...round('2'), isFinal: true };
const DEMOTED = { ...demoted(PRIMARY, NOW), taken: FINAL };

describe('a primary', () => {
  it.each(MIRROR_ROLES)('stays one when its partner says that it is %s', (role) => {
    expect(heard(PRIMARY, { side: side(role), synced: FINAL }, NOW).role).toBe('primary');
  });

  it('believes only in rounds that it has taken, and at its own time', () => {
    const says = (synced: ReturnType<typeof round>) =>
      heard(PRIMARY, { side: side('standby'), synced }, NOW).synced;
    expect(says(round('9'))).toEqual(round('1'));
    expect(says({ ...round('2'), at: '2030-01-01T00:00:00.000Z' })).toEqual(round('2'));
  });

  it('takes no round while the standby lacks the last, however long that is', () => {
    expect(isRoundDue(PRIMARY, after(100_000))).toBe(false);
    const followed = { ...PRIMARY, synced: round('2') };
    expect([0.5, 1].map((minutes) => isRoundDue(followed, after(minutes)))).toEqual([false, true]);
  });

  it('refuses a second standby', () => {
    const second = { side: { ...side('standby'), clusterId: 'third' } };
    expect(() => heard(PRIMARY, second, NOW)).toThrow('paired with another cluster');
  });
});

describe('a demoted primary', () => {
  it('becomes the standby only of one that has its final round', () => {
    const hears = (name: string) =>
      mirrorStatus(heard(DEMOTED, { side: side('primary'), synced: round(name) }, NOW));
    expect(hears('2')).toMatchObject({ role: 'standby', isSplitBrain: false });
    expect(hears('1')).toMatchObject({ role: 'demoted', isSplitBrain: true });
  });

  it('has no final round any more once it was writable again', () => {
    const again = demoted(promoted(DEMOTED, true, NOW), NOW);
    expect(heard(again, { side: side('primary'), synced: FINAL }, NOW).role).toBe('demoted');
  });
});

describe('a standby', () => {
  const standby: MirrorRecord = { ...UNPAIRED, role: 'standby', partner: side('demoted') };

  it('takes over only with a final round of all volumes', () => {
    expect(fetched(standby, round('2'), NOW).role).toBe('standby');
    expect(fetched({ ...standby, volumes: ['db', 'new'] }, FINAL, NOW).role).toBe('standby');
    expect(fetched(standby, FINAL, NOW).role).toBe('promoting');
  });

  it('gives way after a forced promotion only when it has heard the other cluster again', () => {
    const following = { ...standby, partner: side('primary'), synced: round('1') };
    const alone = settled(promoted(following, true, NOW), NOW);
    expect(() => givingWay(alone, NOW)).toThrow('has not answered');
    expect(givingWay(heard(alone, { side: side('primary') }, NOW), NOW).role).toBe('demoted');
  });

  it('counts no round that ends after its promotion has begun', () => {
    const promoting = promoted({ ...standby, synced: round('1') }, true, NOW);
    expect(() => fetched(promoting, round('2'), NOW)).toThrow('not the standby');
  });
});

describe('the status', () => {
  const reasons = (mirror: MirrorRecord, minutes: number) =>
    troubledMirrors([mirrorStatus(mirror, after(minutes))]).map(({ message }) => message);

  it('names a standby that is far behind, with its reason', () => {
    const failing = { ...PRIMARY, partner: side('standby', 'no space') };
    expect(reasons(failing, 4)).toEqual([]);
    expect(reasons(failing, 6)).toEqual([
      "the standby of mirror 'shop' is 6 min behind: on the standby: no space",
    ]);
  });

  it('is patient with a first copy, but not with one that fails or has not begun', () => {
    expect(reasons({ ...UNPAIRED, partner: side('standby') }, 600)).toEqual([]);
    expect(reasons({ ...UNPAIRED, partner: side('standby', 'no space') }, 6)).toHaveLength(1);
    expect(reasons({ ...UNPAIRED, partner: side('standby'), problem: 'cut' }, 6)).toHaveLength(1);
    expect(reasons(UNPAIRED, 6)).toHaveLength(1);
  });

  it('counts no copy during a split-brain', () => {
    expect(mirrorStatus(PRIMARY).volumes).toEqual([{ volume: 'db', syncedAt: NOW }]);
    expect(mirrorStatus({ ...PRIMARY, partner: side('primary') }).volumes).toEqual([
      { volume: 'db' },
    ]);
  });
});
