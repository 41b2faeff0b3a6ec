import { withoutCauses } from '@holdfast/api/rights/viewer-answers';
import { healthEvents } from '@holdfast/history/events/health-events';
import { eventOfLine } from '@holdfast/history/events/log-events';
import { expect, it } from 'vitest';
import { failedRestores, failingBackups } from './volume-reasons.ts';

const CAUSE = 'cannot read hr/layoffs.xlsx: it is damaged';
const job = { schedule: '0 3 * * *', failures: 3, failure: CAUSE };
const reasons = [
  ...failingBackups(
    [{ volume: 'docs', job, isOverdue: false }],
    [{ name: 'r', place: '/r', verify: job }],
  ),
  ...failedRestores([
    { volume: 'docs', from: 'r:docs', state: 'failed', since: '', trouble: CAUSE },
  ]),
];
const look = { health: 'ok', hasLeader: true, silentHosts: [] } as const;
const begun = healthEvents(
  { ...look, reasons: reasons.map((reason) => ({ ...reason, level: 'warning', volume: 'docs' })) },
  new Map(),
);
const stored = { id: '', at: '', count: 1, reportedBy: 'h1' };
const ended = healthEvents(
  { ...look, reasons: [] },
  new Map(begun.map((event) => [event.topic ?? '', { ...event, ...stored }])),
);
const logged = ['backup.failed', 'backup.failed-again'].map((event) =>
  eventOfLine({ event, volume: 'docs', reason: CAUSE }, 'h1'),
);

it.each([...reasons, ...begun, ...ended, ...logged])(
  'a viewer learns what has failed, but not at which file (%#)',
  (answer) => {
    expect(JSON.stringify(answer)).toContain(CAUSE);
    const shown = JSON.stringify(withoutCauses({ all: [answer] }));
    expect(shown).toMatch(/(volume 'docs'|repository 'r') [^"]*; an admin can see why/i);
    expect(shown).not.toContain('layoffs');
  },
);

it('other sentences stay whole', () => {
  const event = eventOfLine({ event: 'disk.failed', reason: 'EIO' }, 'h1');
  expect(withoutCauses([event])).toEqual([event]);
});
