import { sinkOf } from '@holdfast/intent-log/testing/writers';
import { apply, intentLogsOf } from '@holdfast/metadata';
import { HoldfastError, type Intent, type Operation, type PeerNumber } from '@holdfast/protocol';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { MemoryJournal } from '../session/request-journal.ts';
import { Session } from '../session/session.ts';
import { SessionShard, SHARD } from '../session/test-shard.ts';
import { IntentLog } from './intent-log.ts';

const INTENT = { volume: 7, sequence: 1, steps: [], nextInode: 2 } as unknown as Intent;
const DOWN = -1;

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** A program that syncs, and three voters that take so many milliseconds for a call. */
class Syncing {
  readonly told: Extract<Operation, { op: 'keep-intents' }>[] = [];
  readonly appended: Intent[] = [];
  readonly hurried: number[] = [];
  lastApplied: number | undefined;
  turns = 0;
  callMs: readonly number[];
  isShardSilent = false;
  readonly log = new IntentLog({
    shard: 1 as never,
    voters: () => [1, 2, 3] as PeerNumber[],
    settle: async () => {},
    newEpoch: () => ++this.turns,
    hurry: (volume) => this.hurried.push(volume),
    open: async (peer) => {
      await this.#call(peer);
      return sinkOf((intent) => {
        if (peer === 1) this.appended.push(intent);
        return this.#call(peer);
      });
    },
    session: {
      lastApplied: () => this.lastApplied,
      requests: () => [],
      idWith: () => 'a' as never,
      internalContext: () => ({ uid: 0, gid: 0, pid: 0, requestId: -1 }),
      execute: async (_, operation) => {
        if (operation.op === 'keep-intents') this.told.push(operation);
        if (this.isShardSilent) throw new HoldfastError('NO_QUORUM');
        return {};
      },
    },
  });

  constructor(...callMs: number[]) {
    this.callMs = callMs;
  }

  async #call(peer: PeerNumber): Promise<void> {
    const ms = this.callMs[peer - 1];
    if (ms === DOWN) throw new HoldfastError('UNREACHABLE');
    await new Promise((resolve) => setTimeout(resolve, ms));
  }

  /** Resolves to the peers of all logs so far. */
  async goOn(seconds: number): Promise<string[]> {
    for (const endMs = Date.now() + seconds * 1000; Date.now() < endMs;) {
      if (this.log.isReady) void this.log.append(INTENT);
      await vi.advanceTimersByTimeAsync(Math.max(10, ...this.callMs));
    }
    return this.told.map(({ peers }) => peers.toSorted((a, b) => a - b).join(''));
  }
}

it('notes in each entry what it builds on in its own volume', async () => {
  const syncing = new Syncing(1, 1, 1);
  const { log } = syncing;
  const append = (volume: number, sequence: number) =>
    void log.append({ ...INTENT, volume, sequence } as Intent);
  while (!log.isReady) await vi.advanceTimersByTimeAsync(10);
  append(7, 1);
  append(8, 2);
  append(7, 3);
  syncing.lastApplied = 1;
  log.settled(INTENT);
  append(7, 3);
  const follows = [{ entry: 1 }, { entry: 2 }, { entry: 1 }, { entry: 3, command: 1 }];
  expect(syncing.appended.map((intent) => intent.follows)).toEqual(follows);
});

it('has the volume with the oldest entry sent before the entries of a busy one fill the log', async () => {
  const { log, hurried } = new Syncing(1, 1, 1);
  while (!log.isReady) await vi.advanceTimersByTimeAsync(10);
  const operation = { op: 'set-xattr', value: new Uint8Array(500_000) };
  const busy = { ...INTENT, volume: 8, steps: [{ timeNs: 1n, operation }] } as unknown as Intent;
  void log.append(INTENT);
  while (hurried.length === 0 && log.isReady) {
    void log.append(busy);
    await vi.advanceTimersByTimeAsync(10);
    log.settled(busy);
  }
  expect([hurried, log.isReady]).toEqual([[7], true]);
});

it('stays with peers that are only a little slower', async () => {
  expect(await new Syncing(4, 10, 1).goOn(10)).toEqual(['12']);
});

it('leaves a slow peer, and tries it again after half a minute', async () => {
  const syncing = new Syncing(200, 5, 5);
  expect(await syncing.goOn(25)).toEqual(['12', '23']);
  syncing.callMs = [5, 5, 5];
  expect(await syncing.goOn(15)).toEqual(['12', '23', '12']);
});

it('does not go back and forth between two slow peers', async () => {
  expect(await new Syncing(1, 30, 40).goOn(25)).toEqual(['12', '13']);
  expect(await new Syncing(1, 30, 200).goOn(25)).toEqual(['12', '13', '12']);
});

it('prefers a slow peer to one that is down', async () => {
  expect(await new Syncing(1, 200, DOWN).goOn(25)).toEqual(['12', '12']);
});

it('finds the peer that comes back first, and begins only one log meanwhile', async () => {
  const syncing = new Syncing(1, DOWN, DOWN);
  await syncing.goOn(10);
  syncing.callMs = [1, DOWN, 1];
  expect(await syncing.goOn(3)).toEqual(['13']);
  expect(syncing.turns).toBe(1);
});

it('gives logs on other peers another number, when the shard may have heard of the first ones', async () => {
  const syncing = new Syncing(1, 1, 1);
  syncing.isShardSilent = true;
  await syncing.goOn(1.5);
  syncing.isShardSilent = false;
  syncing.callMs = [1, DOWN, 1];
  expect(await syncing.goOn(3)).toEqual(['12', '12', '13']);
  expect(syncing.told.map(({ epoch }) => epoch)).toEqual([1, 1, 2]);
});

it('writes to no logs that the shard would forget when the registration of earlier ones arrives late', async () => {
  const shard = new SessionShard();
  const session = new Session({
    cluster: shard,
    journal: new MemoryJournal(),
    host: 'h',
    onNotice: () => {},
    volumesOf: async () => [],
    onEnded: async () => {},
    onRolledBack: async () => {},
    nowNs: () => 1n,
  });
  let [epoch, down] = [0, 3];
  const log = new IntentLog({
    shard: SHARD,
    session,
    voters: () => [1, 2, 3] as PeerNumber[],
    settle: async () => {},
    newEpoch: () => ++epoch,
    hurry: () => {},
    open: async (peer) => {
      if (peer === down) throw new HoldfastError('UNREACHABLE');
      return sinkOf(() => {});
    },
  });
  const isReadySoon = async (): Promise<boolean> => {
    for (let tries = 0; tries < 3 && !log.isReady; tries++)
      await vi.advanceTimersByTimeAsync(1_000);
    return log.isReady;
  };
  // While an older request is under way, the shard takes all later numbers, in any order.
  const older = 2;
  session.sequenceOf(older, SHARD);
  shard.before = async () => {
    shard.before = async () => {};
    down = 2;
    throw new HoldfastError('NO_QUORUM');
  };
  await isReadySoon();
  session.answered(older);
  expect(await isReadySoon()).toBe(true);

  const late = shard.commands[0]!;
  expect(late.operation).toMatchObject({ op: 'keep-intents', epoch: 1 });
  apply(shard.state, late);
  expect(intentLogsOf(shard.state, late.session)).toEqual({ peers: [1, 3], epoch: 2 });
});
