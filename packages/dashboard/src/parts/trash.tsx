/** The removed volumes, with what brings them back or frees their space. */
import { bytesText, isMatch } from '@holdfast/protocol/texts';
import { SearchX } from 'lucide-react';
import { TrashActions } from '../actions/volume-actions.tsx';
import type { Shapes } from '../api/client.ts';
import { useLive } from '../api/live.ts';
import { useTrash } from '../api/trash.ts';
import { DataTable, type TableColumn } from './data-table.tsx';
import { Empty, Loaded, Panel } from './layout.tsx';
import { Ago, Muted, useNow } from './marks.tsx';
import { useSearch } from './search-box.tsx';

const TRASH: TableColumn<Shapes['TrashedVolume']>[] = [
  {
    title: 'Name',
    sortBy: ({ name }) => name,
    cell: ({ name }) => <span className="text">{name}</span>,
  },
  {
    title: 'Size',
    isNumber: true,
    sortBy: ({ bytes = -1 }) => bytes,
    cell: ({ bytes }) => (bytes === undefined ? <Muted>not measured yet</Muted> : bytesText(bytes)),
  },
  {
    title: 'Removed',
    from: 'md',
    sortBy: ({ removedAt }) => Date.parse(removedAt),
    cell: ({ removedAt }) => <Ago at={removedAt} />,
  },
  { title: 'Deleted for good', from: 'sm', cell: (removed) => <End removed={removed} /> },
  { title: '', isWide: true, cell: (removed) => <TrashActions removed={removed} /> },
];

function End({ removed: { until, clones } }: { removed: Shapes['TrashedVolume'] }) {
  const nowMs = useNow(10_000);
  if (clones !== undefined) return `not before its ${clones === 1 ? 'clone' : `${clones} clones`}`;
  return Date.parse(until) > nowMs ? <Ago at={until} /> : 'any moment';
}

/** Nothing while the trash is empty. */
export function Trash() {
  const summary = useLive('/v1/status').data?.trash;
  const trash = useTrash();
  const search = useSearch();
  if (!summary?.volumes) return null;
  return (
    <Panel title="Trash" isFlush>
      <Loaded of={trash} isFlush>
        {({ volumes }) => (
          <DataTable
            label="Trash"
            rows={volumes.filter(({ name }) => isMatch(search, name))}
            columns={TRASH}
            keyOf={({ number }) => number}
            sortedBy="Removed"
            empty={search !== '' && <Empty icon={SearchX} title="No removed volume matches" />}
          />
        )}
      </Loaded>
    </Panel>
  );
}
