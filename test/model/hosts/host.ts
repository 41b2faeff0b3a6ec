/** A host: its kernel, which outlives mount daemons, and what programs ask of it. */
import type {
  FileSystem,
  Invalidation,
  NodeAnswer,
  NodeReference,
  RequestContext,
} from '@holdfast/protocol';
import { Mount, type MountOptions } from './mount.ts';

/** What a program wants of the file system. */
export type Request<T> = (fileSystem: FileSystem, context: RequestContext) => Promise<T>;

/** What {@link TestHost} works with. */
export interface HostOptions extends MountOptions {
  /** The session has ended, some time after the host was cut off: all that was open is stale. */
  readonly onStale: (cutAt: number) => void;
  /** Grows with everything that happens. */
  readonly moment: () => number;
}

/** One host that uses the volume. */
export class TestHost {
  readonly #options: HostOptions;
  #mount: Mount;
  /** Resolves when the mount daemon is killed. */
  #death = Promise.withResolvers<undefined>();
  #nextRequest = 2;
  readonly #underWay = new Set<number>();
  /** Files that programs have open, each as often as it is. */
  readonly #open: NodeReference[] = [];
  /** What the kernel was told and may answer by itself, until when. */
  readonly #kept = new Map<string, { readonly answer: NodeAnswer; readonly untilMs: number }>();
  /** Grows whenever the kernel drops what it has: an answer that was under way is not kept. */
  #drops = 0;
  /** When it was first cut off, or its mount daemon killed, with the present session. */
  #cutAt: number | undefined;
  /** Times that what was open became stale. */
  #age = 0;
  /** Mount daemons that were killed. */
  restarts = 0;

  constructor(options: HostOptions) {
    this.#options = options;
    this.#mount = this.#start();
  }

  #start(): Mount {
    const mount = new Mount(this.#options);
    mount.fileSystem.onInvalidate(async (what) => {
      if (what.what === 'overdue' || what.what === 'orphans') return;
      if (mount === this.#mount) this.#invalidate(what);
    });
    return mount;
  }

  #invalidate({ what }: Invalidation): void {
    if (this.#options.mistake !== 'keeps-in-kernel') this.#drop();
    if (what !== 'handles') return;
    this.#open.length = 0;
    this.#age += 1;
    this.#options.onStale(this.#cutAt ?? 0);
    this.#cutAt = undefined;
  }

  #drop(): void {
    this.#drops += 1;
    this.#kept.clear();
  }

  /** Whether the network reaches the host. */
  get isCut(): boolean {
    return this.#mount.wire.isCut;
  }

  /** `isPartly`: only the leader is out of reach. */
  cut(isPartly: boolean): void {
    this.#cutAt ??= this.#options.moment();
    this.#mount.wire.cut(isPartly);
  }

  mend(): void {
    this.#mount.wire.mend();
  }

  /** Kills the mount daemon; the next one gets all requests that were not answered. */
  restart(): void {
    this.restarts += 1;
    // Its successors may be killed as well before the shard has heard one of them for a whole lease.
    this.#cutAt ??= this.#options.moment();
    const { isCut } = this;
    this.#mount.kill();
    this.#drop();
    this.#mount = this.#start();
    for (const node of this.#open)
      this.#mount.fileSystem.reopen(node, { write: true, isAlone: false });
    this.#mount.fileSystem.resumed((requestId) => this.#underWay.has(requestId));
    if (isCut) this.#mount.wire.cut();
    const death = this.#death;
    this.#death = Promise.withResolvers();
    death.resolve(undefined);
  }

  /** Makes a request to the file system, and notes its number. */
  async request<T>(act: Request<T>, notes?: { requestId: number }): Promise<T> {
    const requestId = this.#nextRequest;
    this.#nextRequest += 2;
    this.#underWay.add(requestId);
    if (notes !== undefined) notes.requestId = requestId;
    try {
      for (;;) {
        const { fileSystem } = this.#mount;
        const context = { uid: 0, gid: 0, pid: 1, requestId };
        const answer = act(fileSystem, context).then((value) => ({ value }));
        const outcome = await Promise.race([answer, this.#death.promise]);
        if (outcome !== undefined) return outcome.value;
      }
    } finally {
      this.#underWay.delete(requestId);
      this.#mount.fileSystem.answered(requestId);
    }
  }

  /** {@link request} of a change to what has some keys, of inodes or names: the kernel has it from before. */
  async change<T>(
    keys: readonly string[],
    act: Request<T>,
    notes?: { requestId: number },
  ): Promise<T> {
    this.#dropKeys(keys);
    try {
      return await this.request(act, notes);
    } finally {
      this.#dropKeys(keys);
    }
  }

  /** Drops all that is known of inodes; everything, when it is not known what a name stands for. */
  #dropKeys(keys: readonly string[]): void {
    const inodeOf = (key: string): number => this.#kept.get(key)?.answer.node.ino ?? 0;
    const inodes = new Set(keys.map((key) => (key.includes('/') ? inodeOf(key) : Number(key))));
    this.#drops += 1;
    for (const [key, { answer }] of this.#kept)
      if (inodes.has(0) || inodes.has(answer.node.ino)) this.#kept.delete(key);
  }

  /** What is known under a key, an inode's number or `parent/name`: the kernel may still have it. */
  async look(key: string, ask: Request<NodeAnswer>): Promise<NodeAnswer> {
    const kept = this.#kept.get(key);
    if (kept !== undefined && kept.untilMs > performance.now()) return kept.answer;
    const drops = this.#drops;
    const answer = await this.request(ask);
    if (drops === this.#drops && answer.validMs > 0)
      this.#kept.set(key, { answer, untilMs: performance.now() + answer.validMs });
    return answer;
  }

  /** As open(2), of a node that was found a moment ago. False: it became stale meanwhile, as the mount's handles do. */
  async open(node: NodeReference): Promise<boolean> {
    const age = this.#age;
    const how = { write: true, truncate: false };
    await this.request((fileSystem, context) => fileSystem.open(node, how, context));
    if (age === this.#age) {
      this.#open.push(node);
      return true;
    }
    await this.request((fileSystem) => fileSystem.release(node, { write: true }));
    return false;
  }

  /** As the last close(2) of a file: it gives up all locks of its process. */
  async close(node: NodeReference, lockOwner: string): Promise<void> {
    await this.request(async (fileSystem, context) => {
      if (lockOwner !== '') await fileSystem.releaseLocks(node, 'posix', lockOwner);
      await fileSystem.flush(node, context);
    });
    const index = this.#open.findIndex(({ ino }) => ino === node.ino);
    if (index >= 0) this.#open.splice(index, 1);
    await this.request((fileSystem) => fileSystem.release(node, { write: true }));
  }

  /** Sends what is left, and ends the session. */
  async end(): Promise<void> {
    await this.#mount.close();
  }
}
