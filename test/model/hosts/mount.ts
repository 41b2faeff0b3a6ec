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
import { FileJournal } from '../../../packages/client/src/session/request-journal.ts';
import type { OpenVolume } from '../../../packages/client/src/volume/open-volume.ts';
import { OpenVolumes } from '../../../packages/client/src/volume/open-volumes.ts';
import { wallClockNs } from '../../../packages/client/src/wall-clock.ts';
import { DirtyChunks } from '../../../packages/client/src/write-back/data/dirty-chunks.ts';
import { ChangeLog } from '../../../packages/client/src/write-back/journal/change-log.ts';
import type { SessionNoticeHeader } from '../../../packages/shard/src/sessions/leases.ts';
import type { Random } from '../../simulation/random.ts';
import type { ModelChunks } from './model-chunks.ts';
import { Wire } from './network.ts';
import { SHARD, type TestShard, VOLUME } from './shard.ts';

const ADDRESS = { shard: SHARD, volume: VOLUME };
const POLICY = { replicas: 3, minReplicas: 2 };
const RECORD = { number: VOLUME, shard: SHARD, policy: POLICY } as unknown as VolumeRecord;

/** Something that a mount does wrong, to see it found. */
export type Mistake =
  'keeps-what-is-recalled' | 'sends-twice' | 'keeps-in-kernel' | 'forgets-intents';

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
  readonly volumes: OpenVolumes;
  readonly #mistake: Mistake | undefined;

  constructor(options: MountOptions) {
    const { host, directory, shard, chunks, random, onLost, mistake } = options;
    this.#mistake = mistake;
    this.wire = new Wire(shard, random, (header) => this.#notice(header));
    const cluster = (mistake === 'sends-twice' ? twice(this.wire) : this.wire) as never;
    const log = new TellingLog(directory, onLost);
    const contents = new DirtyChunks({
      directory: `${directory}/dirty`,
      writer: chunks,
      source: chunks,
      isWriteBack: () => this.volume.delegation.isWritable,
      policyOf: () => POLICY,
      notes: log.chunkNotes,
    });
    const records = {
      byNumber: async () => RECORD,
      knownByNumber: () => RECORD,
      numbersIn: async () => [VOLUME],
      get: async () => RECORD,
    };
    this.volumes = new OpenVolumes({
      records: records as never,
      session: { cluster, journal: new FileJournal(directory), host, nowNs: wallClockNs },
      writeBack: {
        log,
        contents,
        // Files here are too small for the real bound.
        runBytesMin: random.chance(0.5) ? 0 : undefined,
        intents: { open: this.wire.openLog, votersOf: () => shard.peers },
      },
      chunks: {
        sink: contents,
        source: contents,
        // At random: files here are so small that no write would get a chunk of its own otherwise.
        usesWriteBack: (volume) => contents.usesWriteBack(volume) && random.chance(0.5),
      },
    });
    this.fileSystem = new ClusterFileSystem({
      volumes: this.volumes,
      clusterSpace: async () => ({ totalBytes: 2 ** 40, freeBytes: 2 ** 40 }),
      close: () => this.volumes.close(),
    });
  }

  #notice(header: SessionNoticeHeader): void {
    const { session } = this.volumes;
    const { notice } = header;
    // Not of a directory: who never returns one stops the others for good, which is another mistake.
    const isOfVolume = notice.notice === 'recall' && notice.directory === undefined;
    if (isOfVolume && this.#mistake === 'keeps-what-is-recalled')
      void session.execute(ADDRESS, { op: 'return-delegation' }, session.internalContext());
    else this.volumes.notice(header);
  }

  /** The only volume. */
  get volume(): OpenVolume {
    return this.volumes.at(ADDRESS);
  }

  get sessionId(): SessionId {
    return this.volumes.session.idWith(ADDRESS.shard);
  }

  /** As SIGKILL: nothing that it does reaches anybody any more. */
  kill(): void {
    this.wire.cut();
    this.volumes.abandon();
  }

  /** Sends what is left, and ends the session. */
  close(): Promise<void> {
    return this.fileSystem.close();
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
