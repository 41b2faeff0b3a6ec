/** Files whose last changes are lost. */
import {
  codeOf,
  HoldfastError,
  type InodeNumber,
  type Operation,
  type View,
  type ViewAnswers,
} from '@holdfast/protocol';
import type { LoggedStep } from './log-records.ts';

type NewName = Extract<Operation, { op: 'rename' | 'link' }>;
type LookUp = (view: Extract<View, { view: 'lookup' }>) => Promise<ViewAnswers['lookup']>;

/** Remembers them until somebody was told. */
export class LostFiles {
  readonly #inos = new Set<InodeNumber>();
  /** Those that have lost bytes. */
  readonly #incomplete = new Set<InodeNumber>();

  /** A change is lost. */
  add({ operation, answer }: LoggedStep): void {
    const ino = 'ino' in operation ? operation.ino : answer.attributes?.ino;
    if (ino !== undefined) this.#inos.add(ino);
    if (operation.op === 'write-extents') this.#incomplete.add(operation.ino);
    if ('parent' in operation) this.#inos.add(operation.parent);
    if ('newParent' in operation) this.#inos.add(operation.newParent);
  }

  /** Throws SESSION_EXPIRED, once, when something that was done to a file is lost. */
  tell(ino: InodeNumber): void {
    this.#incomplete.delete(ino);
    if (this.#inos.delete(ino))
      throw new HoldfastError('SESSION_EXPIRED', 'the last changes of the file are lost');
  }

  /** Whether an operation has to pass {@link refuseNewName}. */
  mayRefuse(operation: Operation): operation is NewName {
    return this.#incomplete.size > 0 && (operation.op === 'rename' || operation.op === 'link');
  }

  /**
   * Throws SESSION_EXPIRED, once, for a file that has lost bytes. A program that closed it before the loss takes it for
   * complete, and would put it in the place of a good one.
   */
  async refuseNewName(operation: NewName, lookUp: LookUp): Promise<void> {
    const ino = await sourceOf(operation, lookUp);
    if (ino !== undefined && this.#incomplete.delete(ino))
      throw new HoldfastError('SESSION_EXPIRED', 'the last writes to the file are lost');
  }
}

async function sourceOf(operation: NewName, lookUp: LookUp): Promise<InodeNumber | undefined> {
  if (operation.op === 'link') return operation.ino;
  const { parent, name } = operation;
  try {
    return (await lookUp({ view: 'lookup', parent, name })).attributes.ino;
  } catch (error) {
    // The rename says so itself, unless it is a repeat of one that was done.
    if (codeOf(error) === 'ENOENT') return undefined;
    throw error;
  }
}
