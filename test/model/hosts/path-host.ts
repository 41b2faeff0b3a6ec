/** Hosts for tests that tell a story, call by call. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type {
  FileKind,
  FileSystem,
  NodeReference,
  PeerNumber,
  RequestContext,
} from '@holdfast/protocol';
import { onTestFinished } from 'vitest';
import { Random } from '../../simulation/random.ts';
import { ModelChunks } from './model-chunks.ts';
import { Mount, nodeOf } from './mount.ts';
import { TestShard } from './shard.ts';
import { inVirtualTime } from './virtual-time.ts';

const ROOT = nodeOf(1);

/** A host whose kernel caches nothing, and that names files by their paths. */
export class PathHost {
  readonly mount: Mount;
  readonly files: FileSystem;
  /** How often it had to drop its cache. */
  recalls = 0;
  /** How often it gave back something that it held exclusively. */
  returns = 0;
  #requests = 0;

  constructor(mount: Mount) {
    this.mount = mount;
    this.files = mount.fileSystem;
    this.files.onInvalidate(async ({ what }) => {
      if (what === 'delegation-ends') this.returns += 1;
      else if (what !== 'orphans') this.recalls += 1;
    });
  }

  async call<T>(act: (context: RequestContext) => Promise<T>): Promise<T> {
    const requestId = ++this.#requests * 2;
    return act({ uid: 0, gid: 0, pid: 1, requestId }).finally(() => this.files.answered(requestId));
  }

  async stat(path: string) {
    let answer = await this.call((context) => this.files.getAttributes(ROOT, context));
    for (const name of path.split('/').filter(Boolean))
      answer = await this.call((context) => this.files.lookup(answer.node, name, context));
    return answer;
  }

  async node(path: string): Promise<NodeReference> {
    return (await this.stat(path)).node;
  }

  async place(path: string): Promise<{ parent: NodeReference; name: string }> {
    const at = path.lastIndexOf('/');
    return { parent: await this.node(path.slice(0, at)), name: path.slice(at + 1) };
  }

  async make(path: string, kind: FileKind = 'file'): Promise<void> {
    const { parent, name } = await this.place(path);
    const how = { kind, mode: 0o755, rdev: 0, target: '', exclusive: true };
    await this.call((context) => this.files.create(parent, name, how, context));
  }

  async move(from: string, to: string): Promise<void> {
    const [source, target] = [await this.place(from), await this.place(to)];
    // As the kernel does. Without knowing what it replaces, a mount has to drop its whole cache.
    await Promise.allSettled([this.stat(from), this.stat(to)]);
    await this.call((context) => this.files.rename(source, target, 'replace', context));
  }

  async write(path: string, text: string): Promise<void> {
    const [node, how] = [await this.node(path), { append: false, killPrivileges: false }];
    await this.call((context) => this.files.write(node, 0, Buffer.from(text), how, context));
  }

  async flock(file: string | NodeReference, type: 'write' | 'unlock'): Promise<void> {
    const node = typeof file === 'string' ? await this.node(file) : file;
    const end = Number.MAX_SAFE_INTEGER;
    const lock = { family: 'flock', type, start: 0, end, owner: '1', pid: 1 } as const;
    await this.call((context) => this.files.setLock(node, lock, { wait: true }, context));
  }

  async read(node: NodeReference): Promise<string> {
    const pieces = await this.call((context) => this.files.read(node, 0, 100, context));
    return Buffer.concat(pieces).toString();
  }

  /** Names, with the sizes of files. */
  async list(path: string): Promise<string[]> {
    const node = await this.node(path);
    const { entries } = await this.call((one) => this.files.readDirectory(node, 0, 1000, one));
    return entries.map(({ name, attributes: { kind, size } }) =>
      kind === 'file' ? `${name}:${size}` : name,
    );
  }
}

/** Plays on two hosts with an empty volume, in virtual time. */
export function withTwoHosts(
  play: (a: PathHost, b: PathHost, shard: TestShard) => Promise<void>,
): Promise<void> {
  return inVirtualTime(async () => {
    const random = new Random(1);
    const chunks = new ModelChunks(random.fork());
    const shard = new TestShard(1, random.fork(), { deleteChunks() {}, areIntentsLost: false });
    shard.lead(1 as PeerNumber);
    const [a, b] = ['a', 'b'].map((host) => {
      const directory = mkdtempSync(join(tmpdir(), 'holdfast-hosts-'));
      onTestFinished(() => rmSync(directory, { recursive: true }));
      const options = { host, directory, shard, chunks, random: random.fork(), onLost() {} };
      return new PathHost(new Mount(options));
    }) as [PathHost, PathHost];
    await play(a, b, shard);
    await Promise.all([a.mount.close(), b.mount.close()]);
    await shard.close();
  });
}
