/**
 * Fills an empty volume completely or not at all. Everything is built in a hidden directory of the volume's
 * root, the stage, and moved up at the end. When the process is killed while it builds, the next one removes
 * the stage. When it is killed while it moves, the next one goes on moving.
 */
import {
  codeOf,
  type FileSystem,
  HoldfastError,
  isMoveStage,
  type ListedEntry,
  type NodeReference,
  nameText,
  STAGE_COMPLETE,
  STAGE_PREFIX,
  stageAdvice,
} from '@holdfast/protocol';
import { StageFiles, type StageSessions } from './stage-files.ts';
import { isStageName } from './stage-names.ts';
import { VolumeSink, type VolumeSinkOptions } from './volume-sink.ts';

type StageOptions = VolumeSinkOptions & { readonly id: string; readonly sessions?: StageSessions };

/** A place to build the content of a volume in. */
export class VolumeStage {
  /** Writes into the stage; attributes of the root go to the volume's root itself. */
  readonly sink: VolumeSink;
  readonly #files: StageFiles;
  readonly #stage: ListedEntry;

  private constructor(files: StageFiles, stage: ListedEntry, sink: VolumeSink) {
    this.#files = files;
    this.#stage = stage;
    this.sink = sink;
  }

  /**
   * Begins to fill the volume with this root. `id`: letters and digits, another one each time.
   * What a dead stage left is removed, or completed where it was complete. CONFLICT when the volume
   * is not empty, or another stage is being filled.
   */
  static async begin(
    fileSystem: FileSystem,
    root: NodeReference,
    { id, ...options }: StageOptions,
  ): Promise<VolumeStage> {
    const files = new StageFiles(fileSystem, root, options.sessions);
    await recover(files);
    // Before anything is made: what is refused leaves no trace, not even in the root's times.
    refuseContent(await files.list(root));
    const name = `${STAGE_PREFIX}${id}`;
    const made = { kind: 'directory', mode: 0o700, rdev: 0, target: '', exclusive: true } as const;
    const answer = await fileSystem.create(root, name, made, files.context());
    const stage = { ...answer, name, cookie: 0 };
    if (!(await files.lock(stage.node))) throw beingFilled();
    const sinkOptions = { ...options, attributesOfRoot: root };
    const sink = new VolumeSink(fileSystem, stage.node, sinkOptions);
    const begun = new VolumeStage(files, stage, sink);
    try {
      await begun.#checkAlone();
    } catch (error) {
      await begun.discard();
      throw error;
    }
    return begun;
  }

  /**
   * Goes on with the stage of this `id` where it is, or begins it. `undefined` when its content was
   * complete: then it is in its place by now. CONFLICT when the volume has other content, or somebody
   * who lives fills it.
   */
  static async resume(
    fileSystem: FileSystem,
    root: NodeReference,
    { id, ...options }: StageOptions,
  ): Promise<VolumeStage | undefined> {
    const files = new StageFiles(fileSystem, root, options.sessions);
    const name = `${STAGE_PREFIX}${id}`;
    const there = await files.list(root);
    if (there.some((entry) => entry.name === `${name}${STAGE_COMPLETE}`)) {
      await recover(files);
      return undefined;
    }
    const stage = there.find((entry) => entry.name === name);
    if (stage === undefined) return VolumeStage.begin(fileSystem, root, { id, ...options });
    if (!(await files.lock(stage.node))) throw beingFilled();
    await recover(files, name);
    const sink = new VolumeSink(fileSystem, stage.node, { ...options, attributesOfRoot: root });
    const resumed = new VolumeStage(files, stage, sink);
    await resumed.#checkAlone();
    return resumed;
  }

  /**
   * Takes back a {@link publish} that was interrupted, if there was one, so that the stage can be resumed. `namesOfContent` gives the
   * names in the root that it may have moved up; others stay there. CONFLICT while somebody who lives has the stage.
   */
  static async reopen(
    fileSystem: FileSystem,
    root: NodeReference,
    { id, sessions }: StageOptions,
    namesOfContent: () => Promise<ReadonlySet<string>>,
  ): Promise<void> {
    const files = new StageFiles(fileSystem, root, sessions);
    const name = `${STAGE_PREFIX}${id}`;
    const complete = `${name}${STAGE_COMPLETE}`;
    const stage = await fileSystem
      .lookup(root, complete, files.context())
      .catch((error: unknown) => {
        if (codeOf(error) !== 'ENOENT') throw error;
      });
    if (stage === undefined) return;
    if (!(await files.lock(stage.node))) throw beingFilled();
    const names = await namesOfContent();
    const moved = (await files.list(root)).filter((entry) => names.has(entry.name));
    await files.move(moved, { from: root, to: stage.node });
    const [from, to] = [
      { parent: root, name: complete },
      { parent: root, name },
    ];
    await fileSystem.rename(from, to, 'noreplace', files.context());
  }

  /** Whether a stage of this `id` was begun and is not in its place yet. */
  static async isThere(fileSystem: FileSystem, root: NodeReference, id: string): Promise<boolean> {
    const name = `${STAGE_PREFIX}${id}`;
    const there = await new StageFiles(fileSystem, root).list(root);
    return there.some((entry) => entry.name === name || entry.name === `${name}${STAGE_COMPLETE}`);
  }

  /** Whether the stage of this `id` is complete and is being moved up. */
  static async isMoving(fileSystem: FileSystem, root: NodeReference, id: string): Promise<boolean> {
    const there = await new StageFiles(fileSystem, root).list(root);
    return there.some((entry) => entry.name === `${STAGE_PREFIX}${id}${STAGE_COMPLETE}`);
  }

  /**
   * Moves everything up: the volume is complete when this resolves. `beforeMoving` runs once the stage
   * is marked as complete. CONFLICT when the volume has got other content.
   */
  async publish(beforeMoving?: () => Promise<void>): Promise<void> {
    await this.#checkAlone();
    const { fileSystem, root } = this.#files;
    await this.#files.keepTimes(this.#stage.node);
    const name = `${this.#stage.name}${STAGE_COMPLETE}`;
    await fileSystem.rename(
      { parent: root, name: this.#stage.name },
      { parent: root, name },
      'noreplace',
      this.#files.context(),
    );
    await beforeMoving?.();
    // This needs no lock: whoever finds a complete stage moves it up too.
    await new StageFiles(fileSystem, root).moveUp({ name, node: this.#stage.node });
  }

  /** Its name in the volume's root, until it is published. */
  get name(): string {
    return this.#stage.name;
  }

  /** The directory that is filled. */
  get node(): NodeReference {
    return this.#stage.node;
  }

  /**
   * Removes what was built so far. ENOENT once it is being moved up: the next attempt moves the rest. CONFLICT when
   * another process has taken it over.
   */
  async discard(): Promise<void> {
    const files = await this.#files.relocked(this.#stage.node);
    if (files === undefined) throw beingFilled();
    await files.fileSystem.lookup(files.root, this.#stage.name, files.context());
    await files.remove(files.root, this.#stage);
  }

  async #checkAlone(): Promise<void> {
    const others = (await this.#files.list(this.#files.root)).filter(
      ({ name }) => name !== this.#stage.name,
    );
    if (others.length === 0) return;
    if (others.some(({ name }) => isStageName(name))) throw beingFilled();
    refuseContent(others);
  }
}

function refuseContent(entries: readonly ListedEntry[]): void {
  const first = entries.find(({ name }) => !isStageName(name));
  if (first === undefined) return;
  throw new HoldfastError(
    'CONFLICT',
    'the volume is not empty: fill a new one, or empty it first',
    { detail: { notEmpty: true, first: nameText(first.name) } },
  );
}

function beingFilled(): HoldfastError {
  return new HoldfastError(
    'CONFLICT',
    'the volume is being filled by another process; if it was killed, try again in 10 seconds',
    { detail: { isBeingFilled: true } },
  );
}

/** Whether a stage was refused since somebody, who may be dead, holds one: it is worth to ask again. */
export function isBeingFilled(error: unknown): boolean {
  return error instanceof HoldfastError && error.detail?.['isBeingFilled'] === true;
}

/** Removes or completes what dead stages left, but for the one of this name. CONFLICT for that of a move. */
async function recover(files: StageFiles, own?: string): Promise<void> {
  for (const entry of await files.list(files.root)) {
    if (!isStageName(entry.name) || entry.name === own) continue;
    // Between its passes, nobody holds it.
    if (isMoveStage(entry.name))
      throw new HoldfastError(
        'CONFLICT',
        `a directory is being moved into the volume; ${stageAdvice(entry.name)}`,
      );
    if (!(await files.lock(entry.node))) throw beingFilled();
    if (entry.name.endsWith(STAGE_COMPLETE)) await files.moveUp(entry);
    else await files.remove(files.root, entry);
  }
}
