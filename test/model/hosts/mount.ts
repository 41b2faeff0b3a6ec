/** The mount daemon of one host: the client as it is, over the network of a test. */
import type {
  Command,
  FileSystem,
  InodeNumber,
  NodeReference,
  SessionId,
  VolumeRecord,
} from '@holdfast/protocol';
import { ClusterFileSystem } from '../../../packages/client/src/file-system/cluster-file-system.ts';
import { FileData } from '../../../packages/client/src/file-system/file-data.ts';
import { answerLeader } from '../../../packages/client/src/session/callbacks.ts';
import { FileJournal } from '../../../packages/client/src/session/request-journal.ts';
import { Session } from '../../../packages/client/src/session/session.ts';
import { wallClockNs } from '../../../packages/client/src/wall-clock.ts';
import { DirtyChunks } from '../../../packages/client/src/write-back/data/dirty-chunks.ts';
import { ChangeLog } from '../../../packages/client/src/write-back/journal/change-log.ts';
import { WriteBack } from '../../../packages/client/src/write-back/write-back.ts';
import type { SessionNoticeHeader } from '../../../packages/node/src/shards/sessions/leases.ts';
import type { Random } from '../../simulation/random.ts';
import type { ModelChunks } from './model-chunks.ts';
import { Wire } from './network.ts';
import { SHARD, type TestShard, VOLUME } from './shard.ts';

const ADDRESS = { shard: SHARD, volume: VOLUME };
const POLICY = { replicas: 3, minReplicas: 2 };
const RECORD = { number: VOLUME, shard: SHARD, policy: POLICY } as unknown as VolumeRecord;

/** Something that a mount does wrong, to see it found. */
export type Mistake =
  | 'keeps-what-is-recalled'
  | 'sends-twice'
  | 'keeps-in-kernel'
  | 'forgets-intents';

/** What a mount works with. */
export interface MountOptions {
  readonly mistake?: Mistake | undefined;
  readonly host: string;
  /** What a successor goes on with. */
  readonly directory: string;
  readonly shard: TestShard;
  readonly chunks: ModelChunks;
  readonly random: Random;
  /** Changes that programs were told of are lost: those of these requests. */
  readonly onLost: (requests: readonly number[]) => void;
}

/** Tells what is lost. */
class TellingLog extends ChangeLog {
  readonly #onLost: MountOptions['onLost'];

  constructor(directory: string, onLost: MountOptions['onLost']) {
    super(directory);
    this.#onLost = onLost;
  }

  override lost(...volume: Parameters<ChangeLog['lost']>): ReturnType<ChangeLog['lost']> {
    const steps = super.lost(...volume);
    this.#onLost(steps.map(({ request }) => request));
    return steps;
  }
}

/** One process, until it is killed. */
export class Mount {
  readonly wire: Wire;
  readonly fileSystem: FileSystem;
  readonly writeBack: WriteBack;
  readonly #cluster: ClusterFileSystem;
  readonly #session: Session;

  constructor(options: MountOptions) {
    const { host, directory, shard, chunks, random, onLost, mistake } = options;
    this.wire = new Wire(shard, random, (header) => this.#notice(header));
    const session = new Session({
      cluster: (mistake === 'sends-twice' ? twice(this.wire) : this.wire) as never,
      journal: new FileJournal(directory),
      host,
      onNotice: (_shard, notice) => {
        // Not of a directory: who never gives one back stops the others for good, which is another mistake.
        const isOfVolume = notice.notice === 'recall' && notice.directory === undefined;
        if (isOfVolume && mistake === 'keeps-what-is-recalled')
          void session.execute(ADDRESS, { op: 'return-delegation' }, session.internalContext());
        else if (notice.notice === 'recall')
          this.#cluster.recalled(notice.volume, notice.directory);
        if (notice.notice === 'recall-if-idle')
          this.writeBack.returnIfIdle(ADDRESS, notice.directory);
        if (notice.notice === 'recall-cache-if-idle')
          this.#cluster.recalled(notice.volume, undefined, { ifIdle: true });
        if (notice.notice === 'orphans') this.#cluster.orphansAnnounced(notice);
      },
      volumesOf: async () => [VOLUME],
      onEnded: (volumes) => this.#cluster.sessionEnded(volumes),
      onRolledBack: (volume) => this.#cluster.voided(volume, 'rollback'),
      nowNs: wallClockNs,
    });
    this.#session = session;
    const log = new TellingLog(directory, onLost);
    const contents = new DirtyChunks({
      directory: `${directory}/dirty`,
      writer: chunks,
      source: chunks,
      isWriteBack: ({ number }) => this.writeBack.isWriteBack(number),
      policyOf: () => POLICY,
      notes: log.chunkNotes,
    });
    this.writeBack = new WriteBack({
      session,
      log,
      // Files here are too small for the real bound.
      runBytesMin: random.chance(0.5) ? 0 : undefined,
      intents: { call: this.wire.callPeer, votersOf: () => shard.peers },
      contents,
      isCached: () => this.#cluster.caching.hasDelegation(VOLUME),
      onLost: (volume) => void this.#cluster.voided(volume, 'session-ended'),
      nowNs: wallClockNs,
    });
    const refresh = (): Promise<void> => this.writeBack.refresh(VOLUME);
    const chunksHere = { sink: contents, source: contents };
    const volumes = { byNumber: async () => RECORD, knownByNumber: () => RECORD };
    this.#cluster = new ClusterFileSystem({
      session: this.writeBack,
      volumes: volumes as never,
      data: new FileData({
        ...chunksHere,
        session: this.writeBack,
        isCached: (node) => this.#cluster.isCached(node),
        cachedAttributes: ({ volume, ino }) => this.#cluster.caching.known(volume, ino),
        refresh,
        // At random: files here are so small that no write would get a chunk of its own otherwise.
        usesWriteBack: (volume) => contents.usesWriteBack(volume) && random.chance(0.5),
      }),
      clusterSpace: async () => ({ totalBytes: 2 ** 40, freeBytes: 2 ** 40 }),
      close: async () => {},
    });
    this.fileSystem = this.#cluster;
  }

  #notice(header: SessionNoticeHeader): void {
    this.#session.notice(header);
    const parts = { fileSystem: this.#cluster, writeBack: this.writeBack };
    void answerLeader(header, { cluster: this.wire as never, ...parts });
  }

  get sessionId(): SessionId {
    return this.#session.idWith(ADDRESS.shard);
  }

  /** As SIGKILL: nothing that it does reaches anybody any more. */
  kill(): void {
    this.wire.cut();
    this.writeBack.abandon();
    this.#session.abandon();
  }

  /** Sends what is left, and ends the session. */
  async close(): Promise<void> {
    await this.#cluster.close();
    if (await this.writeBack.close()) await this.#session.close();
    else this.#session.abandon();
  }
}

/** Sends each batch once more, under another number, after the next one: twice in a row, most would change nothing. */
function twice({ callLeader }: Wire): Pick<Wire, 'callLeader'> {
  let last: Command | undefined;
  return {
    callLeader: async (shard, method, header, signal) => {
      const answer = await callLeader(shard, method, header, signal);
      const { command } = header as { readonly command?: Command };
      if (command?.operation.op !== 'batch') return answer;
      const { operation } = last ?? command;
      last = command;
      const again = { ...command, operation, sequence: command.sequence + 1 };
      await callLeader(shard, method, { shard, command: again }, signal);
      return answer;
    },
  };
}

/** A node of the volume. */
export function nodeOf(ino: number): NodeReference {
  return { volume: VOLUME, ino: ino as InodeNumber };
}
