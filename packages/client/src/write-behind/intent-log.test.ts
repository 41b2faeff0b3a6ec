import { HoldfastError, type Intent, type Operation, type PeerNumber } from '@holdfast/protocol';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { IntentLog } from './intent-log.ts';

const INTENT = { volume: 7, sequence: 1, steps: [], nextInode: 2 } as unknown as Intent;
const DOWN = -1;

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** A program that syncs, and three voters that take so many milliseconds for a call. */
class Syncing {
  readonly told: Extract<Operation, { op: 'keep-intents' }>[] = [];
  turns = 0;
  callMs: readonly number[];
  isShardSilent = false;
  readonly #log = new IntentLog({
    shard: 1 as never,
    voters: () => [1, 2, 3] as PeerNumber[],
    settle: async () => {},
    newTurn: () => ++this.turns,
    call: async (peer) => {
      const ms = this.callMs[peer - 1];
      if (ms === DOWN) throw new HoldfastError('UNREACHABLE');
      await new Promise((resolve) => setTimeout(resolve, ms));
    },
    session: {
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

  /** Resolves to the peers of all logs so far. */
  async goOn(seconds: number): Promise<string[]> {
    for (const endMs = Date.now() + seconds * 1000; Date.now() < endMs; ) {
      if (this.#log.isReady) void this.#log.append(INTENT);
      await vi.advanceTimersByTimeAsync(Math.max(10, ...this.callMs));
    }
    return this.told.map(({ peers }) => peers.toSorted((a, b) => a - b).join(''));
  }
}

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
  expect(syncing.told.map(({ turn }) => turn)).toEqual([1, 1, 2]);
});
