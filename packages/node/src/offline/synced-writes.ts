/** Replays what hosts had synced to intent logs, as a shard's leader does when a host has died. */
import { intentsPath } from '@holdfast/data-directory/names';
import { readStoppedIntents, type TakenIntent } from '@holdfast/intent-log';
import {
  holdingsOfSession,
  includesCommand,
  openSessions,
  type PartialClonesParts,
  planAdoption,
} from '@holdfast/metadata';
import {
  type Command,
  type CommandResult,
  encode,
  HoldfastError,
  INTERNAL_SESSION,
  type IntentLogId,
  type Operation,
  type PeerNumber,
  ROOT_VOLUME,
  type VolumeNumber,
} from '@holdfast/protocol';
import { withoutGaps } from '@holdfast/shard/intent-log/gaps';
import {
  type ReplayOptions,
  reachOf,
  readable,
  replayIntents,
  type TakeIntents,
  takenFrom,
} from '@holdfast/shard/intent-log/replay';
import type { VolumeShard } from '@holdfast/shard/shard';
import type { StoppedDirectory } from './stopped-directory.ts';

/** The most tries of a command that needs records of a snapshot in another shard. */
const ADOPTIONS_MAX = 8;

/** What {@link replaySyncedWrites} works with. */
export interface SyncedWritesParts {
  readonly machine: VolumeShard;
  readonly base: PartialClonesParts;
  readonly directories: readonly StoppedDirectory[];
}

/** Replays the intent logs of all hosts that were writing to a volume. Returns what may be missing, for people. */
export async function replaySyncedWrites(
  parts: SyncedWritesParts,
  volume: VolumeNumber,
): Promise<string[]> {
  const { state, shard } = parts.machine;
  const hosts = new Set<string>();
  for (const { session, host } of await openSessions(state)) {
    const held = holdingsOfSession(state, volume, session);
    if (held === undefined || (held.whole !== 'exclusive' && held.directories.length === 0))
      continue;
    const isInShard = (sequence: number): boolean => includesCommand(state, session, sequence);
    const take: TakeIntents = async (peer, id, from) => {
      const all = await longestLog(parts.directories, peer, id);
      // The directories may lack changes on which later entries build.
      const usable = new Set(withoutGaps(all, isInShard));
      const dropped = all.filter((one) => !usable.has(one));
      for (const { intent } of readable(dropped, () => hosts.add(host)))
        if (intent.volume === volume && !isInShard(intent.sequence)) hosts.add(host);
      return [...usable].filter(({ index }) => index >= from);
    };
    const options: ReplayOptions = {
      shard,
      state,
      take,
      propose: (operation, of) => run(parts, operation, of),
      onLost: () => hosts.add(host),
      leadership: () => 0,
    };
    await replayIntents(session, options, { volume, isVacant: () => true });
  }
  return [...hosts].map(
    (host) =>
      `what host '${host}' synced in its last moments may be missing; the directories of more peers may have it`,
  );
}

/** The longest copy of an intent log in any directory, whichever peer it was asked of. NOT_FOUND. */
async function longestLog(
  directories: readonly StoppedDirectory[],
  peer: PeerNumber,
  id: IntentLogId,
): Promise<readonly TakenIntent[]> {
  const logs = await Promise.all(
    directories
      .flatMap(({ path, log }) => [readStoppedIntents(intentsPath(path)), log.intents])
      .map((kept) =>
        takenFrom(peer, id, (_, ...rest) => kept.take(...rest)).catch(() => undefined),
      ),
  );
  const [longest] = logs
    .filter((entries) => entries !== undefined)
    .sort((a, b) => reachOf(b) - reachOf(a));
  if (longest === undefined) throw new HoldfastError('NOT_FOUND');
  return longest;
}

async function run(
  parts: SyncedWritesParts,
  operation: Operation,
  volume: VolumeNumber,
): Promise<CommandResult> {
  const { machine, base } = parts;
  const session = { session: INTERNAL_SESSION, sequence: 1, answeredBelow: 1 };
  const timeNs = BigInt(Date.now()) * 1_000_000n;
  const command: Command = { v: 1, ...session, timeNs, volume, operation };
  for (let tries = 0; tries < ADOPTIONS_MAX; tries++) {
    const [result] = machine.apply([
      { index: machine.applied + 1, term: 0, data: encode(command) },
    ]);
    if (result === undefined) break;
    if (result.ok || result.code !== 'BASE_MISSING') return result;
    for (const adoption of await planAdoption(base, command))
      await run(parts, adoption, ROOT_VOLUME);
  }
  return { ok: false, code: 'CONFLICT', message: 'the change cannot be applied' };
}
