/** Files whose last changes are lost. */
import {
  codeOf,
  HoldfastError,
  type InodeNumber,
  type Operation,
  type RequestContext,
  type View,
  type ViewAnswers,
} from '@holdfast/protocol';
import { contentsChangedBy } from '../cache/write-set.ts';
import type { LoggedStep } from './journal/log-records.ts';

type NewName = Extract<Operation, { op: 'rename' | 'link' }>;
type LookUp = (view: Extract<View, { view: 'lookup' }>) => Promise<ViewAnswers['lookup']>;

/** Remembers each such file until a program has got the error. */
export class LostFiles {
  readonly #inos = new Set<InodeNumber>();
  /** Files with incomplete contents, for each kind of call: programs rename when a link fails. */
  readonly #incomplete = { link: new Set<InodeNumber>(), rename: new Set<InodeNumber>() };

  /** Records a lost change. */
  add({ operation, answer }: LoggedStep): void {
    const ino = 'ino' in operation ? operation.ino : answer.attributes?.ino;
    if (ino !== undefined) this.#inos.add(ino);
    const file = operation.op === 'write-extents' ? operation.ino : contentsChangedBy(operation);
    if (file !== undefined) for (const inos of Object.values(this.#incomplete)) inos.add(file);
    if ('parent' in operation) this.#inos.add(operation.parent);
    if ('newParent' in operation) this.#inos.add(operation.newParent);
  }

  /**
   * Throws SESSION_EXPIRED, once, if a change to the file is lost. A caller that is being killed gets EINTR, and leaves the
   * error to the next.
   */
  tell(ino: InodeNumber, caller: Pick<RequestContext, 'signal'> = {}): void {
    if (!this.#inos.has(ino)) return;
    if (caller.signal?.aborted === true) throw new HoldfastError('EINTR');
    this.#inos.delete(ino);
    for (const inos of Object.values(this.#incomplete)) inos.delete(ino);
    throw new HoldfastError('SESSION_EXPIRED', 'the last changes of the file are lost');
  }

  /** Whether an operation has to pass {@link refuseNewName}. */
  mayRefuse(operation: Operation): operation is NewName {
    const { op } = operation;
    return (op === 'rename' || op === 'link') && this.#incomplete[op].size > 0;
  }

  /**
   * Throws SESSION_EXPIRED, once, for a file that has lost bytes. A program that closed it before
   * the loss believes it complete, and would replace a good file with it.
   */
  async refuseNewName(operation: NewName, lookUp: LookUp): Promise<void> {
    const inos = await sourcesOf(operation, lookUp);
    if (inos.some((ino) => this.#incomplete[operation.op].delete(ino)))
      throw new HoldfastError('SESSION_EXPIRED', 'the last writes to the file are lost');
  }
}

async function sourcesOf(operation: NewName, lookUp: LookUp): Promise<InodeNumber[]> {
  if (operation.op === 'link') return [operation.ino];
  const { parent, name, newParent, newName, flag } = operation;
  const names = [{ parent, name }];
  if (flag === 'exchange') names.push({ parent: newParent, name: newName });
  try {
    const found = await Promise.all(names.map((one) => lookUp({ view: 'lookup', ...one })));
    return found.map(({ attributes }) => attributes.ino);
  } catch (error) {
    // The rename reports ENOENT itself, unless it repeats one that has succeeded.
    if (codeOf(error) === 'ENOENT') return [];
    throw error;
  }
}
