/** What calls on the names of a volume do and answer when they come one after the other. */
import type { RenameFlag } from '@holdfast/protocol';
import type { SequentialRules } from '../search-order.ts';
import { UNKNOWN } from './file-rules.ts';

/** A name in a directory, whose inode number callers know. */
export interface Place {
  readonly parent: number;
  readonly name: string;
}

/** A call that changes names; answers the number of the inode that it made, 'ok', or the name of an errno. */
export type NameChange =
  | (Place & { readonly op: 'create'; readonly kind: 'file' | 'directory' })
  | (Place & { readonly op: 'create'; readonly kind: 'symlink'; readonly target: string })
  | (Place & { readonly op: 'unlink' | 'rmdir' })
  | (Place & { readonly op: 'link'; readonly ino: number })
  | (Place & { readonly op: 'rename'; readonly to: Place; readonly flag: RenameFlag });

/** A call on names. */
export type NameCall =
  | NameChange
  /** Answers an inode's number. */
  | (Place & { readonly op: 'lookup' })
  /** Answers all names with their inodes, sorted. `isPaged`: in several requests. */
  | { readonly op: 'list'; readonly parent: number; readonly isPaged?: true }
  /** Answers the target of a symbolic link. */
  | { readonly op: 'readlink'; readonly ino: number }
  /** Answers how many links an inode has. */
  | { readonly op: 'links'; readonly ino: number };

/** The inode under each name, as `parent/name`. */
export type Names = ReadonlyMap<string, number>;

const ROOT = 1;
/** Of what has no name any more: it may have been open until now, or not. */
const GONE = ['ESTALE', 'ENOENT'];

const keyOf = ({ parent, name }: Place): string => `${parent}/${name}`;
const parentIn = (key: string): number => Number(key.split('/')[0]);

/** One state of the names, with what follows from it. */
class Tree {
  readonly #names: Names;
  readonly #isDirectory: (ino: number) => boolean;

  constructor(names: Names, isDirectory: (ino: number) => boolean) {
    this.#names = names;
    this.#isDirectory = isDirectory;
  }

  isAlive(ino: number): boolean {
    return ino === ROOT || this.#names.values().some((other) => other === ino);
  }

  inside(parent: number): readonly (readonly [string, number])[] {
    return [...this.#names].filter(([key]) => parentIn(key) === parent);
  }

  links(ino: number): number {
    if (!this.#isDirectory(ino))
      return [...this.#names.values()].filter((other) => other === ino).length;
    const below = this.inside(ino).filter(([, other]) => this.#isDirectory(other));
    return this.isAlive(ino) ? 2 + below.length : 0;
  }

  /** Whether a directory is another one, or lies in it. */
  isWithin(ino: number, other: number): boolean {
    for (let at: number | undefined = ino; at !== undefined; at = this.#parentOf(at))
      if (at === other) return true;
    return false;
  }

  #parentOf(ino: number): number | undefined {
    const found = [...this.#names].find(([, other]) => other === ino);
    return found && parentIn(found[0]);
  }
}

function put(names: Names, ...entries: readonly (readonly [Place, number | undefined])[]): Names {
  const next = new Map(names);
  for (const [place, ino] of entries) {
    if (ino === undefined) next.delete(keyOf(place));
    else next.set(keyOf(place), ino);
  }
  return next;
}

/** The answers that a call may give, each with the names after it. `made`: the inode that it says it has made. */
function outcomes(
  names: Names,
  call: NameCall,
  { made, isDirectory, targetsOf }: InodesOfHistory & { readonly made: number },
): readonly (readonly [answer: string, Names])[] {
  const tree = new Tree(names, isDirectory);
  const refused = (...codes: readonly string[]) => codes.map((code) => [code, names] as const);
  if (call.op === 'links') {
    const links = tree.links(call.ino);
    return refused(String(links), ...(links === 0 ? GONE : []));
  }
  if (call.op === 'readlink')
    return refused(...targetsOf(call.ino), ...(tree.isAlive(call.ino) ? [] : GONE));
  if (!tree.isAlive(call.parent)) return refused(...GONE, ...(call.op === 'list' ? [''] : []));
  if (call.op === 'list') {
    const entries = tree.inside(call.parent).map(([key, ino]) => `${key.split('/')[1]}=${ino}`);
    return refused(entries.sort().join(' '));
  }
  const present = names.get(keyOf(call));
  switch (call.op) {
    case 'lookup':
      return refused(String(present ?? 'ENOENT'));
    case 'create':
      if (present !== undefined) return refused('EEXIST');
      return [[String(made), put(names, [call, made])]];
    case 'link':
      if (!tree.isAlive(call.ino))
        return refused(...GONE, ...(present === undefined ? [] : ['EEXIST']));
      if (present !== undefined) return refused('EEXIST');
      return [['ok', put(names, [call, call.ino])]];
    case 'unlink':
    case 'rmdir': {
      if (present === undefined) return refused('ENOENT');
      if (isDirectory(present) !== (call.op === 'rmdir'))
        return refused(call.op === 'rmdir' ? 'ENOTDIR' : 'EISDIR');
      if (tree.inside(present).length > 0) return refused('ENOTEMPTY');
      return [['ok', put(names, [call, undefined])]];
    }
    case 'rename':
      return renamed(names, tree, { call, isDirectory }).map((outcome) =>
        typeof outcome === 'string' ? ([outcome, names] as const) : (['ok', outcome] as const),
      );
  }
}

function renamed(
  names: Names,
  tree: Tree,
  {
    call,
    isDirectory,
  }: {
    readonly call: NameCall & { readonly op: 'rename' };
    readonly isDirectory: (ino: number) => boolean;
  },
): readonly (string | Names)[] {
  const { to, flag } = call;
  if (!tree.isAlive(to.parent)) return GONE;
  const [moved, target] = [names.get(keyOf(call)), names.get(keyOf(to))];
  if (moved === undefined) return ['ENOENT'];
  if (flag === 'exchange' && target === undefined) return ['ENOENT'];
  if (flag === 'noreplace' && target !== undefined) return ['EEXIST'];
  if (tree.isWithin(to.parent, moved)) return ['EINVAL'];
  if (target === moved) return [names];
  if (flag === 'exchange' && target !== undefined)
    return [
      tree.isWithin(call.parent, target) ? 'EINVAL' : put(names, [call, target], [to, moved]),
    ];
  if (target !== undefined) {
    if (isDirectory(moved) && !isDirectory(target)) return ['ENOTDIR'];
    if (!isDirectory(moved) && isDirectory(target)) return ['EISDIR'];
    if (tree.inside(target).length > 0) return ['ENOTEMPTY'];
  }
  return [put(names, [call, undefined], [to, moved])];
}

/** What {@link nameRules} knows of inodes. */
export interface InodesOfHistory {
  readonly isDirectory: (ino: number) => boolean;
  /** What a symbolic link may point to: one target, unless nobody knows which call made it. */
  readonly targetsOf: (ino: number) => readonly string[];
  /** Which inodes a call may have made whose answer nobody knows. */
  readonly perhapsMadeBy: (call: NameCall) => readonly number[];
}

/** The rules for names. */
export function nameRules(inodes: InodesOfHistory): SequentialRules<Names, NameCall> {
  return {
    start: new Map(),
    next: (names, _caller, { call, answer }) => {
      const isUnknown = answer === UNKNOWN;
      const made = isUnknown
        ? inodes.perhapsMadeBy(call)
        : [/^\d+$/.test(answer) ? Number(answer) : 0];
      const states = made
        .flatMap((ino) => outcomes(names, call, { ...inodes, made: ino }))
        .filter(([possible]) => isUnknown || possible === answer)
        .map(([, state]) => state);
      return [...(isUnknown ? [names] : []), ...states].map((state) => ({ state, isDone: true }));
    },
    keyOf: (names) => [...names].map(String).sort().join(' '),
  };
}
