/** The schedules that back up all volumes of a pattern, present and future. */
import { CalendarClock } from 'lucide-react';
import {
  AddDefaultSchedule,
  DefaultScheduleActions,
} from '../actions/default-schedule-actions.tsx';
import { useDefaultSchedules } from '../api/backups.ts';
import type { Shapes } from '../api/client.ts';
import { DataTable, type TableColumn } from './data-table.tsx';
import { Empty, Loaded, Panel } from './layout.tsx';
import { Muted } from './marks.tsx';

const COLUMNS: TableColumn<Shapes['DefaultSchedule']>[] = [
  { title: 'Pattern', sortBy: ({ pattern }) => pattern, cell: ({ pattern }) => <b>{pattern}</b> },
  { title: 'When (UTC)', cell: ({ schedule }) => schedule ?? <Muted>never</Muted> },
  { title: 'Repository', from: 'md', cell: ({ repository }) => repository },
  { title: 'Keeps', from: 'md', cell: ({ schedule, keep }) => schedule && (keep ?? 'all') },
  { title: 'Volumes', isNumber: true, cell: ({ volumes }) => volumes },
  { title: '', isWide: true, cell: (one) => <DefaultScheduleActions schedule={one} /> },
];

/** The panel of default schedules. */
export function DefaultSchedules() {
  return (
    <Loaded of={useDefaultSchedules()}>
      {(defaults) => (
        <Panel title="Default schedules" isFlush aside={<AddDefaultSchedule />}>
          <DataTable
            label="Schedules by pattern"
            rows={defaults}
            empty={
              <Empty icon={CalendarClock} title="New volumes are not backed up">
                A default schedule applies to all volumes that match a pattern, present and future.
              </Empty>
            }
            columns={COLUMNS}
            keyOf={({ pattern }) => pattern}
            sortedBy="Pattern"
          />
        </Panel>
      )}
    </Loaded>
  );
}
