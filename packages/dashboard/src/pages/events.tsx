/** What happened, day by day. */
import { isMatch } from '@holdfast/protocol/texts';
import { Group, SegmentedControl } from '@mantine/core';
import { ScrollText } from 'lucide-react';
import { useParameter } from '../api/address.ts';
import { type SpanName, useEvents } from '../api/history.ts';
import { SpanChoice } from '../charts/load-charts.tsx';
import { EventList } from '../parts/event-list.tsx';
import { Empty, Loaded, Page, Panel } from '../parts/layout.tsx';
import { Muted, Sentence } from '../parts/marks.tsx';
import { SearchBox, useSearch } from '../parts/search-box.tsx';

const EVENTS_MAX = 500;
const SPANS: readonly SpanName[] = ['1 h', '24 h', '7 d', '30 d'];
const KINDS = ['All', 'Problems', 'By people'];

function dayOf({ at }: { at: string }): string {
  return new Date(at).toLocaleDateString('en-GB', { dateStyle: 'full' });
}

/** The page of events. */
export function EventsPage() {
  const [wantedSpan, setSpan] = useParameter('span');
  const [wantedKind, setKind] = useParameter('kind');
  const span = SPANS.find((one) => one === wantedSpan) ?? '24 h';
  const kind = KINDS.find((one) => one === wantedKind) ?? 'All';
  const search = useSearch();
  return (
    <Page
      title="Events"
      lead="What happened in the cluster, and who did it. Events are kept for 30 days."
    >
      <Group gap="sm">
        <SearchBox label="Search events" />
        <SegmentedControl
          size="xs"
          aria-label="Kind"
          data={KINDS}
          value={kind}
          onChange={setKind}
          mr="auto"
        />
        <SpanChoice spans={SPANS} span={span} set={setSpan} />
      </Group>
      <Loaded of={useEvents({}, span, EVENTS_MAX)}>
        {({ events, hasMore }) => {
          const shown = events
            .filter(
              ({ level, by }) =>
                kind === 'All' || (kind === 'Problems' ? level !== 'info' : by !== undefined),
            )
            .filter((one) => isMatch(search, one.text, one.kind, one.by, one.host, one.volume));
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
