/** Events as sentences, the newest first. */
import { Box, Group, Text } from '@mantine/core';
import { Activity, OctagonAlert, ScrollText, TriangleAlert, UserRound } from 'lucide-react';
import { Link } from 'wouter';
import type { Shapes } from '../api/client.ts';
import { type HistoryScope, useEvents } from '../api/history.ts';
import { Empty, Loaded, Panel } from './layout.tsx';
import { Ago, Halo, Sentence } from './marks.tsx';

/** By the level of an event, or the severity of a reason. */
export const LEVEL_TONES = { info: 'neutral', warning: 'warning', error: 'error' } as const;
const ICONS = { info: Activity, warning: TriangleAlert, error: OctagonAlert };

/** `events` are oldest first, as the API has them. With `isFull` each has its remedy and its time of day. */
export function EventList({
  events,
  isFull,
}: {
  events: readonly Shapes['Event'][];
  isFull?: boolean;
}) {
  return (
    <div className="rows">
      {events.toReversed().map(({ id, at, level, text, fix, by, count, reportedBy }) => (
        <Group key={`${reportedBy} ${id}`} wrap="nowrap" gap="sm" align="flex-start">
          <Halo
            icon={by !== undefined && level === 'info' ? UserRound : ICONS[level]}
            tone={LEVEL_TONES[level]}
            size={26}
          />
          <Box flex={1} miw={0} pt={3}>
            <span className="text">{text}</span>
            {count > 1 && (
              <Text span size="xs" c="dimmed">
                {' '}
                {count} times
              </Text>
            )}
            {by !== undefined && !text.includes(by) && (
              <Text span size="xs" c="dimmed" className="text">
                {' '}
                by {by}
              </Text>
            )}
            {isFull && fix !== undefined && (
              <Text size="sm" c="dimmed">
                <Sentence>{fix}</Sentence>
              </Text>
            )}
          </Box>
          <Text size="xs" c="dimmed" pt={5}>
            {isFull ? new Date(at).toLocaleTimeString('en-GB') : <Ago at={at} />}
          </Text>
        </Group>
      ))}
    </div>
  );
}

/** The last few events of a scope. */
export function RecentEvents({ scope }: { scope: HistoryScope }) {
  const all = (
    <Link href="/events" className="link" data-tone="accent">
      All events
    </Link>
  );
  return (
    <Panel title="Recent events" aside={all}>
      <Loaded of={useEvents(scope, '30 d', 5)}>
        {({ events }) =>
          events.length === 0 ? (
            <Empty icon={ScrollText} title="Nothing has happened" />
          ) : (
            <EventList events={events} />
          )
        }
      </Loaded>
    </Panel>
  );
}
