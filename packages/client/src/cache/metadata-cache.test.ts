// oxlint-disable vitest/no-standalone-expect -- the body of a test lives in a class
import { apply, MemoryState, view } from '@holdfast/metadata';
import {
  type Attributes,
  type Command,
  type ErrorCode,
  HoldfastError,
  INTERNAL_SESSION,
  type InodeNumber,
  type Operation,
  type OperationAnswer,
  ROOT_INODE,
  type SessionId,
  type View,
  type ViewAnswers,
  type VolumeNumber,
} from '@holdfast/protocol';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type ListingSource, LiveListings } from './live-listings.ts';
import { MetadataCache } from './metadata-cache.ts';
import type { Name } from './write-set.ts';

const VOLUME = 1 as VolumeNumber;
const SESSION = '00000000000000aa' as SessionId;
const NAMES = ['a', 'b', 'c'];
/** Set HOLDFAST_RUNS for more. */
const RUNS = Number(process.env['HOLDFAST_RUNS'] ?? 200);

type Listing = ViewAnswers['read-directory'];

function listOf(ino: InodeNumber): Extract<View, { view: 'read-directory' }> {
  return { view: 'read-directory', ino, after: 0, count: 10 };
}

/** The real state machine, which is told of each call before or after its caller is. */
class Shard {
  readonly state = new MemoryState();
  readonly #waiting: (() => void)[] = [];
  #sequence = 1;
  #nowNs = 1n;

  constructor() {
    const policy = { mode: 0o755, uid: 0, gid: 0, quotaBytes: 0, quotaInodes: 0 };
    this.#apply(INTERNAL_SESSION, { op: 'init-volume', name: 'v', ...policy });
    this.#apply(SESSION, { op: 'open-session', host: 'h' });
  }

  #apply(session: SessionId, operation: Operation): OperationAnswer {
    const sequence = this.#sequence++;
    this.#nowNs += 5n;
    const command: Command = {
      v: 1,
      session,
      sequence,
      answeredBelow: sequence,
      timeNs: this.#nowNs,
      volume: operation.op === 'open-session' ? (0 as VolumeNumber) : VOLUME,
      operation,
    };
    const result = apply(this.state, command);
    if (result.ok) return result.answer;
    throw new HoldfastError(result.code as ErrorCode);
  }

  /** Waits for its turn, is done, and waits again before the caller hears of it. */
  async execute(operation: Operation): Promise<OperationAnswer> {
    await this.#turn();
    const done = Promise.resolve().then(() => this.#apply(SESSION, operation));
    await Promise.allSettled([done]);
    await this.#turn();
    return done;
  }

  async lookUp({ parent, name }: Name): Promise<Attributes | undefined> {
    await this.#turn();
    const found = await this.truth(parent, name);
    await this.#turn();
    return found;
  }

  async lookAt(ino: InodeNumber): Promise<Attributes> {
    await this.#turn();
    const found = Promise.resolve(this.attributes(ino));
    await Promise.allSettled([found]);
    await this.#turn();
    return found;
  }

  async list(ino: InodeNumber): Promise<Listing> {
    await this.#turn();
    const found = this.listing(ino);
    await Promise.allSettled([found]);
    await this.#turn();
    return found;
  }

  async listing(ino: InodeNumber): Promise<Listing> {
    return view(this.state, { session: SESSION, volume: VOLUME, view: listOf(ino) });
  }

  async truth(parent: InodeNumber, name: string): Promise<Attributes | undefined> {
    try {
      const request = { session: SESSION, volume: VOLUME };
      return (await view(this.state, { ...request, view: { view: 'lookup', parent, name } }))
        .attributes;
    } catch (error) {
      if (error instanceof HoldfastError && error.code === 'ENOENT') return undefined;
      throw error;
    }
  }

  async attributes(ino: InodeNumber): Promise<Attributes> {
    const request = { session: SESSION, volume: VOLUME };
    return (await view(this.state, { ...request, view: { view: 'attributes', ino } })).attributes;
  }

  #turn(): Promise<void> {
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  /** Lets one of those that wait go on. */
  async letOneGoOn(which: number): Promise<void> {
    const [resolve] = this.#waiting.splice(which % Math.max(1, this.#waiting.length), 1);
    resolve?.();
    // Everything that follows from it, up to the next wait, is a few microtasks.
    await new Promise((settled) => setImmediate(settled));
  }

  get isIdle(): boolean {
    return this.#waiting.length === 0;
  }
}

const LATER = fc.nat(20);
const PLACE = fc.record({ directory: fc.nat(3), name: fc.constantFrom(...NAMES) });
const STEP = fc.oneof(
  { weight: 12, arbitrary: fc.record({ step: fc.constant('goOn'), which: LATER }) },
  fc.record({ step: fc.constant('file'), at: PLACE }),
  fc.record({ step: fc.constant('directory'), at: PLACE }),
  fc.record({ step: fc.constant('unlink'), at: PLACE }),
  fc.record({ step: fc.constant('rmdir'), at: PLACE }),
  fc.record({ step: fc.constant('rename'), at: PLACE, to: PLACE, exchange: fc.boolean() }),
  fc.record({ step: fc.constant('link'), at: PLACE, to: PLACE }),
  fc.record({ step: fc.constant('chmod'), at: PLACE, mode: fc.nat(0o777) }),
  fc.record({ step: fc.constant('lookUp'), at: PLACE }),
  fc.record({ step: fc.constant('lookAt'), at: PLACE }),
  fc.record({ step: fc.constant('list'), at: PLACE }),
  fc.record({ step: fc.constant('forget') }),
);
type Step = typeof STEP extends fc.Arbitrary<infer T> ? T : never;

/** Runs steps, several calls at once, and checks after each whether what is cached is true. */
class Run {
  readonly shard = new Shard();
  readonly metadataCache = new MetadataCache();
  readonly #listings = new LiveListings();
  readonly #source: ListingSource = {
    volume: VOLUME,
    cache: () => this.metadataCache,
    ask: ({ ino, after }) => {
      if (after > 0) this.tails += 1;
      const ask = async () => {
        const page = await this.shard.list(ino);
        return { ...page, entries: page.entries.filter(({ cookie }) => cookie > after) };
      };
      return this.metadataCache.list(ino, ask, () => true);
    },
  };
  /** How often only the end of a listing was asked for. */
  tails = 0;
  readonly #calls = new Set<Promise<unknown>>();
  readonly #inos = new Set<InodeNumber>([ROOT_INODE]);
  cached = 0;
  listed = 0;

  async directories(): Promise<InodeNumber[]> {
    const found = await Promise.all(NAMES.map((name) => this.shard.truth(ROOT_INODE, name)));
    const inos = found.map((one) => (one?.kind === 'directory' ? one.ino : ROOT_INODE));
    return [ROOT_INODE, ...inos];
  }

  async step(step: Step): Promise<void> {
    if ('which' in step) await this.shard.letOneGoOn(step.which);
    else if (step.step === 'forget') this.metadataCache.forget();
    else if ('at' in step) this.#follow(await this.#call(step));
    await this.#check();
  }

  async #call(step: Extract<Step, { at: unknown }>): Promise<() => Promise<unknown>> {
    const directories = await this.directories();
    const nameOf = ({ directory, name }: { directory: number; name: string }): Name => ({
      parent: directories[directory] ?? ROOT_INODE,
      name,
    });
    const at = nameOf(step.at);
    const ino = (await this.shard.truth(at.parent, at.name))?.ino ?? ROOT_INODE;
    if (step.step === 'lookUp') {
      return () =>
        this.metadataCache.lookUp(
          at,
          () => this.shard.lookUp(at),
          () => true,
        );
    }
    if (step.step === 'lookAt') {
      return () =>
        this.metadataCache.lookAt(
          ino,
          () => this.shard.lookAt(ino),
          () => true,
        );
    }
    if (step.step === 'list') return () => this.#list(at.parent);
    const operation = operationOf(step, { at, to: 'to' in step ? nameOf(step.to) : at, ino });
    return () =>
      this.metadataCache.change(
        operation,
        () => this.shard.execute(operation),
        () => true,
      );
  }

  async #list(ino: InodeNumber): Promise<void> {
    const { metadataCache: cache, shard } = this;
    if (cache.attributes(ino) === undefined)
      await cache.lookAt(
        ino,
        () => shard.attributes(ino),
        () => true,
      );
    await this.#listings.page(this.#source, listOf(ino));
  }

  #follow(call: () => Promise<unknown>): void {
    const running = call().then(
      (answer) => {
        const attributes = (answer as OperationAnswer | undefined)?.attributes;
        if (attributes !== undefined) this.#inos.add(attributes.ino);
      },
      (error: unknown) => {
        if (!(error instanceof HoldfastError)) throw error;
      },
    );
    this.#calls.add(running);
    void running.finally(() => this.#calls.delete(running));
  }

  async #check(): Promise<void> {
    for (const ino of this.#inos) {
      const cached = this.metadataCache.attributes(ino);
      if (cached === undefined) continue;
      this.cached += 1;
      expect(cached).toEqual(await this.shard.attributes(ino));
    }
    for (const parent of await this.directories()) {
      const listed = this.#listings.known(this.#source, listOf(parent));
      if (listed !== undefined) {
        expect(listed).toEqual(await this.shard.listing(parent));
        this.listed += 1;
      }
      for (const name of NAMES) {
        const cached = this.metadataCache.inodeAt({ parent, name });
        if (cached === undefined) continue;
        this.cached += 1;
        expect(cached).toBe((await this.shard.truth(parent, name))?.ino ?? 0);
      }
    }
  }

  async end(): Promise<void> {
    while (!this.shard.isIdle) await this.step({ step: 'goOn', which: 0 });
    await Promise.all(this.#calls);
  }
}

function operationOf(
  step: Extract<Step, { at: unknown }>,
  { at, to, ino }: { at: Name; to: Name; ino: InodeNumber },
): Operation {
  const isDirectory = step.step === 'directory';
  switch (step.step) {
    case 'unlink':
    case 'rmdir':
      return { op: step.step, ...at };
    case 'link':
      return { op: 'link', ino, ...to };
    case 'chmod':
      return { op: 'set-attributes', ino, mode: 'mode' in step ? step.mode : 0 };
    case 'rename': {
      const flag = 'exchange' in step && step.exchange ? 'exchange' : 'replace';
      return { op: 'rename', ...at, newParent: to.parent, newName: to.name, flag };
    }
    default: {
      const kind = isDirectory ? 'directory' : 'file';
      const options = { mode: 0o755, uid: 0, gid: 0, rdev: 0, target: '', exclusive: false };
      return { op: 'create', ...at, kind, ...options };
    }
  }
}

describe('MetadataCache', () => {
  it('are true at every moment, whatever is under way and in whatever order it is heard of', async () => {
    let [cached, listed] = [0, 0];
    await fc.assert(
      fc.property(fc.array(STEP, { minLength: 40, maxLength: 160 }), async (steps) => {
        const run = new Run();
        for (const step of steps) await run.step(step);
        await run.end();
        cached += run.cached;
        listed += run.listed;
      }),
      { numRuns: RUNS },
    );
    expect(cached).toBeGreaterThan(5 * RUNS); // or there would be nothing to compare
    expect(listed).toBeGreaterThan(RUNS / 4);
  });

  it('let a listing be mended after any changes, by asking for its end', async () => {
    let tails = 0;
    const list = { step: 'list', at: { directory: 0, name: 'a' } } as const;
    const rounds = fc.array(fc.array(STEP, { minLength: 16 }), { minLength: 6 });
    const property = fc.property(rounds, async (all) => {
      const run = new Run();
      for (const step of all.flatMap((steps) => [...steps, list])) {
        if (step.step !== 'forget') await run.step(step);
        await run.end();
      }
      tails += run.tails;
      const { listed } = run;
      await run.step(list);
      expect(run.listed).toBeGreaterThan(listed);
    });
    await fc.assert(property, { numRuns: 30, endOnFailure: true });
    expect(tails).toBeGreaterThan(10); // about 70
  });

  it('know every name of a directory that was made here', async () => {
    const run = new Run();
    const make = async (operation: Operation): Promise<OperationAnswer> => {
      const made = run.metadataCache.change(
        operation,
        () => run.shard.execute(operation),
        () => true,
      );
      await run.end();
      return made;
    };
    const at = { parent: ROOT_INODE, name: 'a' };
    const step = { step: 'directory', at: { directory: 0, name: 'a' } } as const;
    const { attributes } = await make(operationOf(step, { at, to: at, ino: ROOT_INODE }));
    const parent = attributes?.ino as InodeNumber;
    expect(run.metadataCache.inodeAt({ parent, name: 'b' })).toBe(0);
    expect(run.metadataCache.inodeAt({ parent, name: 'b'.repeat(256) })).toBeUndefined();
    await make({ op: 'rmdir', ...at });
    expect(run.metadataCache.inodeAt({ parent, name: 'b' })).toBeUndefined();
    expect(run.metadataCache.inodeAt(at)).toBe(0);
  });
});

it('does not know a name after a change of it whose outcome is unknown', async () => {
  const cache = new MetadataCache();
  const name = { parent: ROOT_INODE, name: 'a' };
  const mayKeep = () => true;
  await cache.lookUp(name, async () => ({ ino: 2 }) as Attributes, mayKeep);
  expect(cache.inodeAt(name)).toBe(2);
  const fail = () => Promise.reject(new HoldfastError('UNKNOWN_OUTCOME'));
  await cache.change({ op: 'unlink', ...name }, fail, mayKeep).catch(() => {});
  expect(cache.inodeAt(name)).toBeUndefined();
});
