import { setTimeout as sleep } from 'node:timers/promises';
import type { Admin } from '@holdfast/api/client';
import type { ClusterEvent } from '@holdfast/history/events/event';
import { HISTORY_LIMITS } from '@holdfast/history/limits';
import type { EventPage } from '@holdfast/history/questions';
import { codeOf, HoldfastError } from '@holdfast/protocol';
import type { Command } from 'commander';
import { type CommandContext, contextOf } from '../context.ts';
import { clockText, TIMES_HELP } from '../history-query.ts';

/** Events that are shown without --since. */
const NEWEST = 50;
/** Milliseconds between two questions of --follow. */
const FOLLOW_MS = 1_000;

const ABOUT = `
${TIMES_HELP}
Events are kept for 30 days. A failure that repeats within ten minutes is shown once, with its count.

Examples:
  holdfast events --since 12h          what happened last night
  holdfast events --volume db          who did what with a volume
  holdfast events --follow --json      for programs: a line of JSON for each event`;

interface EventsOptions {
  readonly since?: string;
  readonly until?: string;
  readonly volume?: string;
  readonly node?: string;
  readonly follow?: boolean;
}

type Filter = Readonly<Record<string, string | undefined>>;

/** `holdfast events` */
export function addEvents(program: Command): void {
  program
    .command('events')
    .description('show what has happened in the cluster, and who did it; also without a quorum')
    .option('--since <time>', `all from then on (default: the last ${NEWEST})`)
    .option('--until <time>', 'none after that')
    .option('--volume <name>', 'only those about this volume')
    .option('--node <host>', 'only those about this host')
    .option('-f, --follow', 'go on showing new ones, until Ctrl-C')
    .addHelpText('after', ABOUT)
    .action(async ({ follow, node, since, ...options }: EventsOptions, command: Command) => {
      const context = contextOf(command);
      const { admin, output } = context;
      if (follow && options.until !== undefined)
        throw new HoldfastError('BAD_REQUEST', 'give one of --follow and --until');
      const filter = { ...options, host: node };
      const { events, cursor } =
        since === undefined
          ? await admin('GET /v1/events', { ...filter, limit: NEWEST })
          : await allAfter(admin, { ...filter, since }, 0);
      if (follow) return followEvents(context, filter, { events, cursor });
      output.result(events, () => (events.length === 0 ? ['no events'] : events.map(lineOf)));
    });
}

type Found = Pick<EventPage, 'events' | 'cursor'>;

/** All pages after a cursor, oldest first. */
async function allAfter(admin: Admin, filter: Filter, after: number): Promise<Found> {
  const byId = new Map<string, ClusterEvent>();
  for (let cursor = after; ;) {
    const query = { ...filter, after: cursor, limit: HISTORY_LIMITS.answeredEventsMax };
    const page = await admin('GET /v1/events', query);
    for (const event of page.events) byId.set(event.id, event);
    cursor = page.cursor;
    if (!page.hasMore)
      return { cursor, events: [...byId.values()].sort((a, b) => a.at.localeCompare(b.at)) };
  }
}

/** It outlasts a restart of the peer, which is when one wants to watch. */
async function followEvents(
  { admin, output }: CommandContext,
  filter: Filter,
  first: Found,
): Promise<void> {
  let isWaiting = false;
  for (let { events, cursor } = first; !output.isClosed;) {
    for (const event of events)
      output.write(`${output.json ? JSON.stringify(event) : lineOf(event)}\n`);
    await sleep(FOLLOW_MS);
    try {
      ({ events, cursor } = await allAfter(admin, filter, cursor));
      isWaiting = false;
    } catch (error) {
      if (codeOf(error) !== 'UNREACHABLE') throw error;
      if (!isWaiting) output.progress('the peer does not answer; waiting for it');
      isWaiting = true;
      events = [];
    }
  }
}

function lineOf({ at, level, text, count, firstAt = at }: ClusterEvent): string {
  const repeats = count > 1 ? ` (${count} times since ${firstAt.slice(11, 19)})` : '';
  return `${clockText(at)}  ${level.padEnd(7)}  ${text}${repeats}`;
}
