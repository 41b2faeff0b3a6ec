/** What happened, day by day. */
import { Group, SegmentedControl } from '@mantine/core';
import { ScrollText } from 'lucide-react';
import { useState } from 'react';
import { type SpanName, useEvents } from '../api/history.ts';
import { SpanChoice } from '../charts/load-charts.tsx';
import { EventList } from '../parts/event-list.tsx';
import { Empty, Loaded, Page, Panel } from '../parts/layout.tsx';
import { Muted, Sentence } from '../parts/marks.tsx';
import { isMatch, SearchBox } from '../parts/search-box.tsx';

const EVENTS_MAX = 500;

function dayOf({ at }: { at: string }): string {
  return new Date(at).toLocaleDateString('en-GB', { dateStyle: 'full' });
}

/** The page of events. */
export function EventsPage() {
  const [span, setSpan] = useState<SpanName>('24 h');
  const [search, setSearch] = useState('');
  const [kind, setKind] = useState('All');
  return (
    <Page
      title="Events"
      lead="What happened in the cluster, and who did it. Events are kept for 30 days."
    >
      <Group gap="sm">
        <SearchBox label="Search events" value={search} set={setSearch} />
        <SegmentedControl
          size="xs"
          aria-label="Kind"
          data={['All', 'Problems', 'By people']}
          value={kind}
          onChange={setKind}
          mr="auto"
        />
        <SpanChoice span={span} set={setSpan} />
      </Group>
      <Loaded of={useEvents({}, span, EVENTS_MAX)}>
        {({ events, hasMore }) => {
          const shown = events
            .filter(
              ({ level, by }) =>
                kind === 'All' || (kind === 'Problems' ? level !== 'info' : by !== undefined),
            )
            .filter(({ text, by, host, volume }) => isMatch(search, text, by, host, volume));
          return (
            <>
              {[...Map.groupBy(shown, dayOf)].toReversed().map(([day, ofDay]) => (
                <Panel key={day} title={day}>
                  <EventList events={ofDay} isFull />
                </Panel>
              ))}
              {shown.length === 0 && (
                <div className="panel">
                  <Empty
                    icon={ScrollText}
                    title={
                      events.length === 0 ? 'Nothing has happened in this time' : 'No event matches'
                    }
                  />
                </div>
              )}
              {hasMore && (
                <Muted>
                  <Sentence>{`only the newest ${EVENTS_MAX} events are searched here; 'holdfast events' reaches the others`}</Sentence>
                </Muted>
              )}
            </>
          );
        }}
      </Loaded>
    </Page>
  );
}
