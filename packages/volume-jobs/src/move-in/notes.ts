/** What a move keeps in its stage from one pass to the next. docs/internals/formats.md describes it. */
import { type SinkEntry, StampList, VolumeSink, VolumeSource } from '@holdfast/file-tree';
import {
  codeOf,
  type FileSystem,
  HoldfastError,
  type NodeReference,
  type RequestContext,
  STAGE_PREFIX,
} from '@holdfast/protocol';
import { z } from 'zod';

const RECORD = 'trusted.holdfast.move';
/** With this prefix they are never taken for content. */
const STAMPS = `${STAGE_PREFIX}stamps`;
const NEW_STAMPS = `${STAMPS}.new`;

const recordSchema = z.object({
  version: z.literal(1),
  path: z.string(),
  root: z.string(),
  host: z.string(),
  /** Patterns of what is left out. */
  exclude: z.array(z.string()),
  /** Mount points below the source, as paths from its root. */
  mounts: z.array(z.string()),
  /** Attributes that the volume does not take, each with the first few paths that have it. */
  notKept: z.array(z.object({ what: z.string(), paths: z.array(z.string()), isMore: z.boolean() })),
});

/** Where a move comes from, and what it could not bring along. */
export type MoveRecord = z.infer<typeof recordSchema>;

function stampsOfSize(size: number): SinkEntry {
  const attributes = { mode: 0o600, uid: 0, gid: 0, mtimeNs: 0n, atimeNs: 0n, xattrs: [] };
  return { name: STAMPS, kind: 'file', size, rdev: 0n, target: '', ...attributes };
}

/** The notes in one stage. Each change is durable when it resolves, and so is all that this client has changed in the volume before. */
export class MoveNotes {
  readonly #fileSystem: FileSystem;
  readonly #stage: NodeReference;
  readonly #context: RequestContext & { readonly signal: AbortSignal };
  /** Bytes of the file of stamps. */
  #bytes = 0;

  /** `signal` aborts when the lock of the stage is lost. */
  constructor(fileSystem: FileSystem, stage: NodeReference, signal: AbortSignal) {
    this.#fileSystem = fileSystem;
    this.#stage = stage;
    this.#context = { uid: 0, gid: 0, pid: 0, requestId: 0, signal };
  }

  /** Undefined in a new stage. CONFLICT for a record that this version cannot read. */
  async record(): Promise<MoveRecord | undefined> {
    const value = await this.#fileSystem
      .getXattr(this.#stage, RECORD, this.#context)
      .catch(unless('ENODATA'));
    if (value === undefined) return undefined;
    const parsed = recordSchema.safeParse(JSON.parse(Buffer.from(value).toString()));
    if (parsed.success) return parsed.data;
    throw new HoldfastError(
      'CONFLICT',
      'a newer Holdfast has begun this move; go on with that one',
    );
  }

  async setRecord(record: MoveRecord): Promise<void> {
    const value = Buffer.from(JSON.stringify(record));
    await this.#fileSystem.setXattr(this.#stage, RECORD, value, { mode: 'set' }, this.#context);
    await this.#sync();
  }

  /** Those of the entries that were copied. Read them before any is added. */
  async stamps(): Promise<StampList> {
    const stage = new VolumeSource(this.#fileSystem, this.#stage, this.#context);
    const entry = await stage.find(STAMPS).catch(unless('NOT_FOUND'));
    if (entry === undefined) return new StampList();
    const file = await stage.open(STAMPS, entry);
    const bytes = Buffer.alloc(file.size);
    await file.read(bytes, 0).finally(() => file.close());
    this.#bytes = bytes.length;
    return StampList.fromBytes(bytes);
  }

  /** In one step, so that a kill does not cost the old ones. */
  replaceStamps(stamps: StampList): Promise<void> {
    return this.#write(stamps, 0);
  }

  addStamps(stamps: StampList): Promise<void> {
    return this.#write(stamps, this.#bytes);
  }

  async #write(stamps: StampList, offset: number): Promise<void> {
    const bytes = stamps.toBytes();
    const size = offset + bytes.length;
    const stage = await new VolumeSink(this.#fileSystem, this.#stage, this.#context).root();
    const how = offset === 0 ? { fresh: true, partName: NEW_STAMPS } : { compare: true };
    const file = await stage.file(stampsOfSize(size), how);
    if (file === undefined) throw new HoldfastError('INTERNAL', 'the stamps count as complete');
    try {
      await file.write(bytes, offset);
    } catch (error) {
      await file.abandon();
      throw error;
    }
    await file.finish();
    this.#bytes = size;
    await this.#sync();
  }

  #sync(): Promise<void> {
    return this.#fileSystem.sync(this.#stage, { dataOnly: false }, this.#context);
  }
}

function unless(code: string): (error: unknown) => undefined {
  return (error) => {
    if (codeOf(error) !== code) throw error;
  };
}
