/** Follows the server's stream of events, and knows how old its state is. */
import { type AnswerOf, api, ask, type Shapes } from './client.ts';
import { clusterNow } from './clock.ts';
import { documentOf, type StreamRows, withChanges } from './rows.ts';
import { useWatched, Watched } from './watched.ts';

/** The status comes every 2 s. After so many milliseconds without one, the stream counts as broken. */
const SILENT_MS_MAX = 10_000;
const RECONNECT_MS = 2_000;

/** The paths whose answers the stream carries. */
type LivePath = '/v1/status' | '/v1/volumes' | '/v1/load';

type Message = { readonly path: LivePath } & (
  | { readonly set: object; readonly removed: readonly string[] }
  | { readonly error: string }
);

/** The last answer of a path, and why there is no newer one. */
export interface LiveAnswer<T> {
  readonly data?: T;
  readonly error?: Error;
}

const NOTHING_YET = {};
const answers = new Watched<Partial<Record<LivePath, LiveAnswer<object>>>>({});

/** When the status last came, by the cluster's clock, and why it does not come any more. */
export const contact = new Watched<{ readonly atMs?: number; readonly trouble?: string }>({});

/** The answer of a path, as it changes. */
export function useLive<Path extends LivePath>(path: Path): LiveAnswer<AnswerOf<Path>> {
  return useWatched(answers, (all) => all[path] ?? NOTHING_YET) as LiveAnswer<AnswerOf<Path>>;
}

/** The host that serves this page. */
export function useThisHost() {
  const status = useLive('/v1/status').data;
  return status?.nodes.find(({ number }) => number === status.answeredBy);
}

/** How many hosts are meant to store data. Each copy of a volume needs one of its own. */
export function useDataHosts(): number {
  const hosts = useLive('/v1/status').data?.nodes ?? [];
  return hosts.filter(
    ({ state, isDrained, isWitness }) => state !== 'out' && !isDrained && !isWitness,
  ).length;
}

/** The names of the volumes that are read-only here, because their mirror has another primary or is changing it. */
export function useMirrorCopies(): readonly string[] {
  const mirrors = useLive('/v1/status').data?.mirrors ?? [];
  return mirrors.flatMap(({ role, volumes }) =>
    role === 'primary' ? [] : volumes.map(({ volume }) => volume),
  );
}

/** Those of a mirror's volumes that this cluster has. */
export function useVolumesOf({ volumes }: Shapes['Mirror']): Shapes['Volume'][] {
  const all = useLive('/v1/volumes').data?.volumes ?? [];
  return all.filter(({ name }) => volumes.some(({ volume }) => volume === name));
}

/** Whether what the page shows may be out of date. */
export function useIsStale(): boolean {
  return useWatched(contact, ({ trouble }) => trouble !== undefined);
}

/** Reads the stream while the page is visible, again and again, until the result is called. */
export function followLive(): () => void {
  let reading = new AbortController();
  const restart = (): void => {
    reading.abort();
    reading = new AbortController();
    // Nothing is read in the background, so neither the tab's title nor the page may go on showing the last health.
    if (document.hidden) lose('the page was in the background');
    else void keepReading(reading.signal); // It never rejects.
  };
  restart();
  document.addEventListener('visibilitychange', restart);
  return () => {
    document.removeEventListener('visibilitychange', restart);
    reading.abort();
    answers.set({});
    contact.set({});
  };
}

function lose(trouble: string): void {
  contact.set({ ...contact.value, trouble });
}

async function keepReading(stop: AbortSignal): Promise<void> {
  while (!stop.aborted) {
    const trouble = await read(stop).catch((error: Error) => error.message);
    if (stop.aborted) return;
    lose(trouble);
    await new Promise((resolve) => setTimeout(resolve, RECONNECT_MS));
  }
}

/** Reads one connection to its end. EventSource cannot send the key, so this uses fetch. */
async function read(stop: AbortSignal): Promise<string> {
  const silence = new AbortController();
  const arm = () => setTimeout(() => silence.abort(), SILENT_MS_MAX);
  let timer = arm();
  try {
    const signal = AbortSignal.any([stop, silence.signal]);
    const body = await ask(api.GET('/ui/live', { parseAs: 'stream', signal }));
    const rows = new Map<LivePath, StreamRows>();
    for await (const message of messagesOf(body ?? new ReadableStream())) {
      take(message, rows);
      if (message.path !== '/v1/status') continue;
      clearTimeout(timer);
      timer = arm();
    }
    return 'this host does not answer';
  } finally {
    clearTimeout(timer);
  }
}

/** Ends with the stream, whether that was closed or broke. */
async function* messagesOf(body: ReadableStream<Uint8Array>): AsyncIterable<Message> {
  const reader = body.getReader();
  const decoder = new TextDecoder();
  for (let rest = ''; ;) {
    const { value } = await reader.read().catch(() => ({ value: undefined }));
    if (value === undefined) return;
    const events = (rest + decoder.decode(value, { stream: true })).split('\n\n');
    rest = events.pop() ?? '';
    for (const event of events) yield JSON.parse(event.slice('data: '.length)) as Message;
  }
}

function take(message: Message, rows: Map<LivePath, StreamRows>): void {
  const { path } = message;
  const before = answers.value[path];
  const isStatus = path === '/v1/status';
  if ('error' in message) {
    // A load is of its moment, and an old one would pass for the present.
    const kept = path === '/v1/load' ? {} : before;
    answers.set({ ...answers.value, [path]: { ...kept, error: new Error(message.error) } });
    if (isStatus) lose(message.error);
    return;
  }
  if (isStatus) contact.set({ atMs: clusterNow() });
  const isSame = Object.keys(message.set).length + message.removed.length === 0;
  if (isSame && before?.error === undefined) return;
  const next = withChanges(rows.get(path) ?? new Map(), message);
  rows.set(path, next);
  answers.set({ ...answers.value, [path]: { data: documentOf(next) } });
}
