/** Samples of what a peer stores only after some time or in rare cases: its history, the note of a recovery, generations, stubs and parts. */
import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { ChunkId, PeerNumber, ShardId } from '@holdfast/protocol';
import { stubIn } from '../../packages/chunk-store/src/stubs.ts';
import { openTestDisks } from '../../packages/chunk-store/src/testing/disk-bench.ts';
import { readBucketNote, writeBucketNote } from '../../packages/cold-tier/src/bucket-note.ts';
import { HistoryStore } from '../../packages/history/src/history-store.ts';
import { BUCKETS } from '../../packages/history/src/limits.ts';
import {
  readGenerationNote,
  writeGenerationNote,
} from '../../packages/node/src/membership/generation-note.ts';
import {
  readRecoveryNote,
  writeRecoveryNote,
} from '../../packages/node/src/membership/incarnation.ts';
import { QuietLog } from '../../packages/volume-driver/src/testing/quiet-log.ts';

/** History expires, so it is written and read by a clock of its own. */
const START_MS = Date.UTC(2024, 0, 1);
const PEER = 1 as PeerNumber;

function historyIn(notes: string, now: () => number): Promise<HistoryStore> {
  return HistoryStore.open({ directory: join(notes, 'history'), now, log: new QuietLog() });
}

/** Writes them into `root`/notes. */
export async function writePeerNotes(root: string): Promise<void> {
  const notes = join(root, 'notes');
  mkdirSync(notes);
  let nowMs = START_MS + 5_000;
  const history = await historyIn(notes, () => nowMs);
  const none = Array.from({ length: BUCKETS }, () => 0);
  const traffic = { readBytes: 50, writtenBytes: 100, operations: 5, waitedSeconds: 1 };
  const rest = { cpuShare: 0.5, failures: 0, requests: none, flushes: none };
  const at = new Date(START_MS).toISOString();
  history.take(
    { name: 'sample', isPeer: true },
    {
      source: 'peer',
      load: { ms: 5_000, ...traffic, ...rest, volumes: [{ name: 'files', ...traffic }] },
      events: [{ id: 'one', at, count: 2, kind: 'mount.served', level: 'info', text: 'An event.' }],
    },
  );
  nowMs += 60_000;
  await history.save();
  await writeRecoveryNote(notes, {
    cluster: { incarnation: 1, survivors: [PEER], firstPeer: 4 as PeerNumber },
    plan: {
      at,
      term: 9,
      shards: [{ shard: 0 as ShardId, members: [PEER], source: PEER }],
      peers: [],
    },
    isApplied: true,
  });
  await writeArchived(notes);
  await writeGenerationNote(notes, {
    generations: { 1: { era: 1, met: { 2: START_MS } } },
    wentBack: { toldBy: 2 as PeerNumber, address: 'host:7400', era: 1, isPlanned: true },
    forgotten: [{ shard: 0 as ShardId, term: 9, end: { index: 50, term: 8 } }],
    forks: [{ left: 3 as PeerNumber, wentBack: PEER }],
  });
}

const ARCHIVED = '01'.repeat(16) as ChunkId;
const CODED = '02'.repeat(16) as ChunkId;
const PART = { index: 2, data: 2, parity: 1, replicas: 3, length: 70_000, blocks: [1, 2] };

/** A stub, a part, and where the bucket is. */
async function writeArchived(notes: string): Promise<void> {
  await writeBucketNote(notes, {
    place: 's3:https://host/cold',
    region: 'r',
    credentials: { AWS_PROFILE: 'p' },
  });
  const store = await openTestDisks(join(notes, 'stubs'));
  await store.writeStub(ARCHIVED, { length: 70_000, copies: 2, blocks: [1, 2] });
  await store.writePart(CODED, PART, new Uint8Array(65_536).fill(7));
  await store.close();
}

async function readArchived(notes: string): Promise<string[]> {
  const bucket = await readBucketNote(notes);
  if (bucket === undefined) return [];
  const store = await openTestDisks(join(notes, 'stubs'));
  const stub = await store.read(ARCHIVED, 0, 1).catch(stubIn);
  const coded = store.length(CODED) === undefined ? undefined : await store.read(CODED, 0, 1, true);
  await store.close();
  return [
    `stub ${JSON.stringify(stub)} of bucket ${JSON.stringify(bucket)}`,
    ...(coded
      ? [`part ${JSON.stringify(coded.part)} of bytes ${[...new Set(coded.bytes)].join()}`]
      : []),
  ];
}

/** What is read from them, a line for each fact. The samples of level 1 have none. */
export async function readPeerNotes(root: string): Promise<string[]> {
  const notes = join(root, 'notes');
  if (!existsSync(notes)) return [];
  const history = await historyIn(notes, () => START_MS + 65_000);
  const written = async (subject: object): Promise<unknown> => {
    const question = { ask: 'history', sinceMs: START_MS, points: 100, ...subject } as const;
    return (await history.ask(question)).series.writtenBytesPerSecond[0];
  };
  const recovery = await readRecoveryNote(notes);
  return [
    `written by the host: ${await written({ host: 'sample' })} bytes a second`,
    `written to the volume: ${await written({ volume: 'files' })} bytes a second`,
    ...history.events.find({ limit: 9 }).events.map((one) => `${one.count} times: ${one.text}`),
    `incarnation ${recovery?.cluster.incarnation} from term ${recovery?.plan?.term}, applied ${recovery?.isApplied}`,
    ...(await readArchived(notes)),
    ...(existsSync(join(notes, 'generations.json'))
      ? [JSON.stringify(await readGenerationNote(notes))]
      : []),
  ];
}
