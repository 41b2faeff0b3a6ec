/** The one table of all pages: it sorts, and shows many rows page by page. */

import { Group, Pagination, Table, Text, UnstyledButton, VisuallyHidden } from '@mantine/core';
import { useMediaQuery } from '@mantine/hooks';
import { ArrowDown, ArrowUp } from 'lucide-react';
import type { ReactNode } from 'react';
import { setParameters, useOrdinal, useParameter } from '../api/address.ts';
import { Muted } from './marks.tsx';

const PAGE_ROWS = 50;
const NAMES = new Intl.Collator('en', { numeric: true });

/** One column. That without a title holds the actions. */
export interface TableColumn<Row> {
  readonly title: string;
  readonly cell: (row: Row) => ReactNode;
  /** What it is sorted by: texts ascending at first, numbers descending. */
  readonly sortBy?: (row: Row) => string | number;
  /** Narrower screens leave it out. */
  readonly from?: 'sm' | 'md' | 'lg';
  /** On a narrow screen it gets a line of its own, below the others. */
  readonly isWide?: boolean;
  readonly isNumber?: boolean;
  readonly width?: number;
}

interface DataTableProps<Row> {
  label: string;
  rows: readonly Row[];
  columns: readonly TableColumn<Row>[];
  keyOf: (row: Row) => string | number;
  /** The title of the column that sorts at first. Without it, the rows keep their order. */
  sortedBy?: string;
  /** A sentence about a row. It gets the whole width, below the row. */
  noteOf?: (row: Row) => ReactNode;
  /** Stands in for a table without rows. */
  empty: ReactNode;
}

interface Order {
  readonly title: string | undefined;
  readonly isReversed: boolean;
}

function sorted<Row>(
  rows: readonly Row[],
  sortBy: TableColumn<Row>['sortBy'],
  isReversed: boolean,
) {
  if (sortBy === undefined) return rows;
  return rows.toSorted((one, other) => {
    const [a, b] = [sortBy(one), sortBy(other)];
    const order = typeof a === 'string' ? NAMES.compare(a, String(b)) : Number(b) - a;
    return isReversed ? -order : order;
  });
}

/** Only 50 rows are drawn at a time, so a thousand cost no more. */
export function DataTable<Row>({
  label,
  rows,
  columns,
  keyOf,
  sortedBy,
  noteOf,
  empty,
}: DataTableProps<Row>) {
  // Both are in the address, under the table's name, since a page may have several tables.
  const name = label.toLowerCase().replaceAll(' ', '-');
  const [wantedOrder] = useParameter(`${name}.sort`);
  const [wantedPage, setPage] = useOrdinal(`${name}.page`);
  const order = {
    title: wantedOrder.replace(/^-/, '') || sortedBy,
    isReversed: wantedOrder.startsWith('-'),
  };
  const isNarrow = useMediaQuery('(width < 62em)', false, { getInitialValueInEffect: false });
  const below = columns.filter(({ isWide }) => isWide && isNarrow);
  const beside = columns.filter((column) => !below.includes(column));
  const [first] = rows;
  if (first === undefined) return empty;
  const pages = Math.ceil(rows.length / PAGE_ROWS);
  const page = Math.min(wantedPage, pages);
  const sortBy = columns.find(({ title }) => title === order.title)?.sortBy;
  const start = (page - 1) * PAGE_ROWS;
  const shown = sorted(rows, sortBy, order.isReversed).slice(start, start + PAGE_ROWS);
  const sort = (title: string): void => {
    const isReversed = order.title === title && !order.isReversed;
    setParameters({ [`${name}.sort`]: isReversed ? `-${title}` : title, [`${name}.page`]: '' });
  };
  return (
    <>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: what scrolls must take the focus, or no keyboard can scroll it */}
      <div className="table" tabIndex={0}>
        <Table aria-label={label}>
          <Table.Thead>
            <Table.Tr>
              {beside.map((column) => (
                <Heading key={column.title} {...{ column, order, sort }} sample={first} />
              ))}
            </Table.Tr>
          </Table.Thead>
          <Table.Tbody>
            {shown.map((row) => (
              <Lines key={keyOf(row)} {...{ beside, below, row }} note={noteOf?.(row)} />
            ))}
          </Table.Tbody>
        </Table>
      </div>
      {pages > 1 && (
        <Group justify="space-between" p="md">
          <Text size="xs" c="dimmed">
            {start + 1} to {start + shown.length} of {rows.length}
          </Text>
          <Pagination
            size="sm"
            total={pages}
            value={page}
            onChange={setPage}
            getControlProps={(control) => ({ 'aria-label': `${control} page` })}
          />
        </Group>
      )}
    </>
  );
}

interface LinesProps<Row> {
  beside: readonly TableColumn<Row>[];
  below: readonly TableColumn<Row>[];
  row: Row;
  note: ReactNode;
}

function Lines<Row>({ beside, below, row, note }: LinesProps<Row>) {
  const hasSecond = below.length > 0 || Boolean(note);
  return (
    <>
      <Table.Tr style={hasSecond ? { borderBottom: 0 } : {}}>
        {beside.map((column) => (
          <Cell key={column.title} {...{ column, row }} />
        ))}
      </Table.Tr>
      {hasSecond && (
        <Table.Tr>
          <Table.Td colSpan={beside.length} pt={0}>
            {note}
            {below.map(({ title, cell }) => (
              <Group key={title} gap={6} mt={4} align="baseline" className="text">
                {title !== '' && <Muted>{title}:</Muted>}
                {cell(row)}
              </Group>
            ))}
          </Table.Td>
        </Table.Tr>
      )}
    </>
  );
}

function Cell<Row>({ column, row }: { column: TableColumn<Row>; row: Row }) {
  const { title, cell, from, isNumber } = column;
  return (
    <Table.Td
      visibleFrom={from}
      style={isNumber ? { whiteSpace: 'nowrap', textAlign: 'right' } : {}}
    >
      {title === '' ? (
        <Group gap={6} justify="flex-end" wrap="nowrap">
          {cell(row)}
        </Group>
      ) : (
        cell(row)
      )}
    </Table.Td>
  );
}

interface HeadingProps<Row> {
  column: TableColumn<Row>;
  order: Order;
  sample: Row;
  sort: (title: string) => void;
}

function Heading<Row>({ column, order, sample, sort }: HeadingProps<Row>) {
  const { title, sortBy, from, isNumber, width } = column;
  const isAscending = (typeof sortBy?.(sample) === 'string') !== order.isReversed;
  const direction = isAscending ? 'ascending' : 'descending';
  const Arrow = isAscending ? ArrowUp : ArrowDown;
  const isActive = order.title === title;
  return (
    <Table.Th
      visibleFrom={from}
      w={width}
      py="xs"
      ta={isNumber ? 'right' : undefined}
      aria-sort={isActive ? direction : undefined}
    >
      {sortBy === undefined ? (
        title || <VisuallyHidden>Actions</VisuallyHidden>
      ) : (
        <UnstyledButton onClick={() => sort(title)}>
          {title} {isActive && <Arrow size={12} style={{ verticalAlign: -2 }} />}
        </UnstyledButton>
      )}
    </Table.Th>
  );
}
