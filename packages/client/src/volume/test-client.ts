/** A client for tests of write-back: the real parts, without chunks, over a shard in memory. */
import { onTestFinished, vi } from 'vitest';
import { Delegation } from '../delegation/delegation.ts';
import { FileJournal } from '../session/request-journal.ts';
import { ADDRESS, type SessionShard } from '../session/test-shard.ts';
import { ChangeLog, type ChangeLogOptions } from '../write-back/journal/change-log.ts';
import type { OpenVolume } from './open-volume.ts';
import { OpenVolumes, type OpenVolumesOptions } from './open-volumes.ts';

type WriteBackParts = OpenVolumesOptions['writeBack'];

/** What {@link startClient} works with. */
export interface TestClientOptions
  extends Partial<Omit<WriteBackParts, 'contents'>>,
    Pick<OpenVolumesOptions, 'onChangesLost'>,
    Pick<ChangeLogOptions, 'writeTo'> {
  readonly shard: Pick<SessionShard, 'callLeader'>;
  /** Where the journals lie. A client with the same directory goes on where another was killed. */
  readonly directory: string;
  readonly contents?: Partial<WriteBackParts['contents']>;
  readonly nowNs?: () => bigint;
}

/** Contents of which all bytes are stored already. */
export const NO_CONTENTS: WriteBackParts['contents'] = {
  durable: async (operation) => operation,
  forget: () => {},
  isShort: false,
  fenced: () => {},
  grow: async () => undefined,
  notesOf: () => [],
  store: () => Promise.reject(new Error('nothing is written')),
  damage: undefined,
  dirtyBytes: 0,
};

/**
 * Starts a client that takes itself to have every read delegation, so that a test sees only the
 * commands of write-back. It is abandoned when the test ends.
 */
export function startClient(options: TestClientOptions): {
  readonly volumes: OpenVolumes;
  /** The shard's first volume. */
  readonly volume: OpenVolume;
} {
  const { shard, directory, writeTo, isForBulkOnly, nowNs = () => 1n } = options;
  const isCached = vi.spyOn(Delegation.prototype, 'validMs').mockReturnValue(1);
  const log =
    options.log ??
    new ChangeLog(isForBulkOnly ? undefined : directory, {
      writeTo,
      sessionOf: (of) => volumes.session.idWith(of),
    });
  const volumes: OpenVolumes = new OpenVolumes({
    records: { numbersIn: async () => [ADDRESS.volume] } as never,
    session: {
      cluster: { callLeader: (of, method, header) => shard.callLeader(of, method, header) },
      journal: new FileJournal(directory),
      host: 'h',
      nowNs,
    },
    writeBack: { ...options, log, contents: { ...NO_CONTENTS, ...options.contents } },
    chunks: {} as never,
    onChangesLost: options.onChangesLost,
  });
  onTestFinished(() => {
    volumes.abandon();
    isCached.mockRestore();
  });
  return { volumes, volume: volumes.at(ADDRESS) };
}
