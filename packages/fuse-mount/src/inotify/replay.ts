/** Has the replayer make one call on names of a volume, and says what it is to find under them. */
import { setTimeout as sleep } from 'node:timers/promises';
import type {
  Attributes,
  EntryName,
  InodeNumber,
  NodeReference,
  VolumeNumber,
} from '@holdfast/protocol';
import type { KernelName, MovedDirectories } from '../quirks/moved-directories.ts';
import type { ChangeSource } from './change-source.ts';
import { handleOf, nodeOfHandle } from './file-handle.ts';
import type { KernelState } from './kernel-state.ts';
import type { NamedInode } from './name-events.ts';
import type { MountCall, ReplayerPlace } from './replayer/calls.ts';
import {
  blankAttributes,
  type Script,
  type ShownInode,
  STAGE,
} from './replayer/replayer-answers.ts';
import type { ReplayerProcess } from './replayer/replayer-process.ts';

/** How often a call is made while a program has one of its names open, and the milliseconds between. Most close it at once. */
const BUSY = { tries: 8, pauseMs: 5 };

const CHANGES_NAMES: ReadonlySet<MountCall['call']> = new Set(['make', 'remove', 'move']);

/** What the replays of all volumes share. */
export interface ReplayParts {
  readonly replayer: ReplayerProcess<Script>;
  readonly source: ChangeSource;
  readonly state: KernelState;
}

/** A name in a call. */
export interface ReplayedName {
  /** Without a directory, it is on the stage. */
  readonly at: EntryName | { readonly parent?: undefined; readonly name: string };
  /** Called when the kernel asks for it. 'busy' is like 'refused', but the call is tried again. Undefined: the truth. */
  readonly show: () => ShownInode | 'busy' | undefined;
}

type Shown = ReturnType<ReplayedName['show']>;

/** The calls of one round. */
export class ReplayRound {
  readonly #parts: ReplayParts;
  readonly #volume: VolumeNumber;
  readonly #attributes = new Map<InodeNumber, Attributes>();
  #mountedNames: ReadonlySet<string> | undefined;
  #hasCalled = false;

  constructor(parts: ReplayParts, volume: VolumeNumber) {
    this.#parts = parts;
    this.#volume = volume;
  }

  /** Keeps attributes for the replayer's requests, unless it has newer ones. */
  learn(attributes: Attributes): void {
    const known = this.#attributes.get(attributes.ino);
    if (known === undefined || known.ctimeNs <= attributes.ctimeNs)
      this.#attributes.set(attributes.ino, attributes);
  }

  /** Records that an inode has no name left. */
  learnRemoved(inode: NamedInode): void {
    const known = this.#attributes.get(inode.ino) ?? blankAttributes(inode);
    this.#attributes.set(inode.ino, { ...known, nlink: 0 });
  }

  /** Knows under which names the kernel has directories. */
  get movedDirectories(): MovedDirectories {
    return this.#parts.state.movedDirectories;
  }

  /** An inode of the volume. */
  node(ino: InodeNumber): NodeReference {
    return { volume: this.#volume, ino };
  }

  /** A name in the volume. */
  name({ parent, name }: EntryName): KernelName {
    return { parent: this.node(parent), name };
  }

  /** Whether a program on this host has a file open. */
  isOpen(ino: InodeNumber): boolean {
    return this.#parts.state.handles.inodes.get(this.node(ino)) !== undefined;
  }

  /** Whether anything may be mounted on or below a name, in any container. */
  async isMounted(name: string): Promise<boolean> {
    this.#mountedNames ??= new Set(
      (await this.#parts.replayer.call({ call: 'mounted-names' })).names,
    );
    return this.#mountedNames.has(name);
  }

  /** Makes a call with a name, or for 'move' with two. Resolves to whether it has succeeded, and so has raised its events. */
  async call(
    what: { call: Exclude<MountCall['call'], 'walk'>; isDirectory?: boolean },
    ...roles: readonly [ReplayedName] | readonly [ReplayedName, ReplayedName]
  ): Promise<boolean> {
    const [at, to] = roles.map((role) => this.#placeOf(role.at));
    const call = { ...what, at, to } as MountCall;
    this.#hasCalled = true;
    for (let tries = 1; tries <= BUSY.tries; tries++) {
      const shown = new Map<ReplayedName, Shown>();
      const { code, unnamed } = await this.#parts.replayer.call(call, this.#scriptOf(roles, shown));
      if (unnamed !== undefined) await this.#reach(unnamed);
      else if (code === undefined) return true;
      else if (shown.values().some((one) => one === 'busy')) await sleep(BUSY.pauseMs);
      else if (!CHANGES_NAMES.has(call.call) || !(await this.#expire(roles, shown))) return false;
    }
    return false;
  }

  /** Lets go of the mount. */
  async end(): Promise<void> {
    if (this.#hasCalled) await this.#parts.replayer.call({ call: 'release' });
  }

  #placeOf({ parent, name }: ReplayedName['at']): ReplayerPlace {
    return parent === undefined ? { name } : { directory: handleOf(this.node(parent)), name };
  }

  #nodeOf({ parent }: ReplayedName['at']): NodeReference {
    return parent === undefined ? STAGE : this.node(parent);
  }

  #scriptOf(roles: readonly ReplayedName[], shown: Map<ReplayedName, Shown>): Script {
    return {
      show: (parent, name) => {
        const role = roles.find(
          ({ at }) => at.name === name && this.#nodeOf(at).ino === parent.ino,
        );
        if (role === undefined) return 'refused';
        const what = role.show();
        shown.set(role, what);
        return what === 'busy' ? 'refused' : what;
      },
      hasAskedAll: () => shown.size === roles.length,
      attributesOf: ({ volume, ino }) =>
        volume === this.#volume ? this.#attributes.get(ino) : undefined,
    };
  }

  /** After a failure: has the kernel ask for the first name that it took from its cache. Returns whether there is one. */
  async #expire(
    roles: readonly ReplayedName[],
    shown: ReadonlyMap<ReplayedName, unknown>,
  ): Promise<boolean> {
    const cached = roles.find((role) => !shown.has(role));
    const isKept = (role: ReplayedName): boolean =>
      ['refused', 'busy'].includes(role.show() as string);
    if (cached === undefined || roles.some(isKept)) return false;
    const [parent, { name }] = [this.#nodeOf(cached.at), cached.at];
    await this.#parts.state.invalidator.invalidate({ what: 'entry', parent, name });
    return true;
  }

  /**
   * Has the replayer walk to the directory of a handle: a watch keeps its inode in the kernel, but not its name. If another host
   * moves or removes it meanwhile, the next try of the call comes here again.
   */
  async #reach(directory: string): Promise<void> {
    const { replayer, source } = this.#parts;
    const node = nodeOfHandle(directory);
    if (this.#attributes.get(node.ino)?.nlink !== 0) {
      const { path } = await source.ask(this.#volume, { view: 'peek-path', directory: node.ino });
      if (path !== undefined) {
        const volume = await source.nameOf(this.#volume);
        await replayer.call({ call: 'walk', directory, path: `../${volume}/${path}` });
        return;
      }
      const { inos } = await source.ask(this.#volume, {
        view: 'peek',
        names: [],
        inos: [node.ino],
      });
      if ((inos[0]?.nlink ?? 0) > 0) return;
      this.learnRemoved({ ino: node.ino, kind: 'directory' });
    }
    const at = { name: `removed-${node.ino}` };
    const script = this.#scriptOf([{ at, show: () => node }], new Map());
    await replayer.call({ call: 'walk', directory, path: at.name }, script);
  }
}
