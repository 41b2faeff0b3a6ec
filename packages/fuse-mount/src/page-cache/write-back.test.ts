import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type FreezeBytes, HoldfastError, type NodeReference } from '@holdfast/protocol';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { OpenHandles } from '../inodes/handles.ts';
import { MappedPages } from './mapped-pages.ts';
import { type WriteBackTarget, writePagesBack } from './write-back.ts';
import type { ByteSpan } from './write-order.ts';

const MIB = 2 ** 20;
const NODE = { volume: 1, ino: 2 } as NodeReference;
const REQUEST = { uid: 0, gid: 0, pid: 0, requestId: 8 };
/** So that the pages lie in two parts of the file. */
const OFFSET = MIB / 2;

/** A file of dots, of which the kernel has 1 MiB. */
class Mapping {
  readonly #whole = Buffer.alloc(2 * MIB, '.');
  readonly file = this.#whole.subarray(OFFSET, OFFSET + MIB);
  readonly pages = Buffer.alloc(MIB);
  readonly directory = mkdtempSync(join(tmpdir(), 'pages-'));
  #handles = new OpenHandles();
  mappedPages = this.#newDaemon();
  /** Of the changes. */
  readonly ids: number[] = [];
  isCached = true;
  isDelegated = false;
  dropped = Promise.resolve();
  beforeRead = (): unknown => undefined;
  beforeWrite = (): unknown => undefined;

  #newDaemon(): MappedPages {
    this.#handles = new OpenHandles();
    this.open();
    return new MappedPages({
      inodes: this.#handles.inodes,
      isCached: () => this.isCached,
      drop: () => this.dropped,
      readFrozen: async ({ extents }, offset, length) =>
        extents.flatMap(({ source }) =>
          source.kind === 'inline' ? [source.bytes.subarray(offset, offset + length)] : [],
        ),
      directory: this.directory,
      onFailure: () => {},
    });
  }

  open(): void {
    this.#handles.opened(2, { node: NODE, write: true, isPaged: false, age: 0 });
  }

  close(): void {
    this.mappedPages.closed(this.#handles.closed(2) ?? expect.unreachable());
  }

  killDaemon(): void {
    this.mappedPages = this.#newDaemon();
    this.mappedPages.inherit([NODE], () => expect.unreachable());
  }

  async pageIn(): Promise<void> {
    this.pages.set(this.file);
    await this.mappedPages.pageIn(NODE, OFFSET, async () => [this.pages]);
  }

  writeBack(refuseStale = () => {}, written: readonly ByteSpan[] = []): Promise<void> {
    const fileSystem: WriteBackTarget['fileSystem'] = {
      delegationEpochOf: () => (this.isDelegated ? 1 : undefined),
      read: async (_node, offset, length) => {
        await this.beforeRead();
        return [this.#whole.subarray(offset, offset + length)];
      },
      writeBack: async (_node, pieces, { requestId }, delegationEpoch) => {
        await this.beforeWrite();
        if (delegationEpoch !== undefined && !this.isDelegated) throw new HoldfastError('EAGAIN');
        this.ids.push(requestId);
        for (const { offset, bytes } of pieces) this.#whole.set(bytes, offset);
      },
    };
    const { mappedPages } = this;
    const target = { fileSystem, mappedPages, node: NODE, request: REQUEST, refuseStale };
    return writePagesBack({ offset: OFFSET, bytes: Buffer.from(this.pages) }, written, target);
  }

  /** A recall that does not wait for the pages, and then another host's write near their end. */
  async writeElsewhere(text: string): Promise<void> {
    const freeze: FreezeBytes = async () => {
      const source = { kind: 'inline', bytes: Buffer.from(this.#whole) } as const;
      return { size: 2 * MIB, extents: [{ offset: 0, length: 2 * MIB, source }] };
    };
    await this.mappedPages.overdue({ what: 'overdue', volume: NODE.volume, freeze });
    this.isDelegated = false;
    this.file.write(text, MIB - 100);
  }

  /** The file without its dots. */
  get letters(): string {
    return this.file.toString().replaceAll('.', '');
  }
}

let mapping: Mapping;
beforeEach(async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  mapping = new Mapping();
  await mapping.pageIn();
  mapping.pages.write('a');
});
afterEach(() => {
  vi.useRealTimers();
  rmSync(mapping.directory, { recursive: true });
});

describe.each([true, false])('a killed daemon; under a delegation: %s', (isCached) => {
  const store = (text: string) => async () => {
    mapping.pages.write(text);
    await mapping.writeBack();
  };
  const steps = [() => mapping.writeElsewhere('B'), store('a'), store('.b')];
  beforeEach(() => {
    mapping.close();
    mapping.open();
    mapping.isCached = isCached;
    return mapping.pageIn();
  });

  it.each([...steps.keys()])('undoes no write and misses no store, before step %i', async (at) => {
    for (const [index, step] of steps.entries()) {
      if (index === at) mapping.killDaemon();
      await step();
    }
    expect(mapping.letters).toBe('bB');
  });

  it('leaves nothing of pages that were dropped', async () => {
    await mapping.writeElsewhere('B');
    mapping.killDaemon();
    await mapping.mappedPages.writeBack(NODE);
    expect(readdirSync(mapping.directory)).toEqual([]);
  });

  it('leaves nothing of a file that was closed', () => {
    mapping.close();
    expect(readdirSync(mapping.directory)).toEqual([]);
  });
});

it('undoes no write that a daemon lets in while it hands over', async () => {
  mapping.mappedPages.close();
  await mapping.writeElsewhere('B');
  mapping.killDaemon();
  await mapping.writeBack();
  expect(mapping.letters).toBe('aB');
});

it('does not take up an old copy of pages that came again under a delegation', async () => {
  mapping.isCached = false;
  await mapping.pageIn();
  mapping.file.write('B');
  mapping.isCached = true;
  await mapping.pageIn();
  mapping.killDaemon();
  mapping.pages.write('.');
  await mapping.writeBack();
  expect(mapping.letters).toBe('');
});

describe("pages from under a delegation leave another host's write alone", () => {
  it('that comes just before theirs', async () => {
    mapping.beforeWrite = () => mapping.writeElsewhere('B');
    await mapping.writeBack();
    expect(mapping.letters).toBe('aB');
  });

  it('that comes while they are compared with the file', async () => {
    mapping.beforeRead = () => mapping.writeElsewhere('B');
    await mapping.writeBack();
    expect(mapping.letters).toBe('aB');
  });

  it('after two recalls, and though the volume is delegated again', async () => {
    await mapping.writeElsewhere('B');
    await mapping.writeElsewhere('BC');
    mapping.isDelegated = true;
    await mapping.writeBack();
    expect(mapping.letters).toBe('aBC');
  });

  it('that ends the write delegation under which they were to be written whole', async () => {
    mapping.isDelegated = true;
    mapping.beforeWrite = () => mapping.writeElsewhere('B');
    await mapping.writeBack();
    expect(mapping.letters).toBe('aB');
  });
});

it('reads nothing for pages of a file under a write delegation', async () => {
  mapping.isDelegated = true;
  mapping.beforeRead = () => expect.unreachable();
  await mapping.writeBack();
  expect(mapping.letters).toBe('a');
});

it('tells of an outage whoever waits for pages to be dropped', async () => {
  const outage = new HoldfastError('NO_QUORUM');
  mapping.dropped = new Promise(() => {});
  mapping.beforeWrite = () => Promise.reject(outage);
  const calls = [mapping.mappedPages.drop(NODE, { start: 0, end: 1 }), mapping.writeBack()];
  expect(await Promise.allSettled(calls)).toMatchObject([{ reason: outage }, { reason: outage }]);
});

it('leaves out what this host has written meanwhile, also under a write delegation', async () => {
  mapping.isDelegated = true;
  mapping.file.write('w', 100);
  await mapping.writeBack(undefined, [{ start: OFFSET + 100, end: OFFSET + 101 }]);
  expect(mapping.letters).toBe('aw');
});

const OUTAGES = ['NO_QUORUM', 'ENOSPC'] as const;

it.each(OUTAGES)('fails the recall when freezing meets %s, and loses no page', async (code) => {
  const outage = new HoldfastError(code);
  const freeze = () => Promise.reject(outage);
  const recall = mapping.mappedPages.overdue({ what: 'overdue', volume: NODE.volume, freeze });
  await Promise.all([expect(recall).rejects.toBe(outage), mapping.writeBack()]);
  await mapping.writeElsewhere('B');
  await mapping.writeBack();
  expect(mapping.letters).toBe('aB');
});

it('keeps a file frozen beyond a drop that began before, but not beyond its last close', async () => {
  const { mappedPages, pages } = mapping;
  const areUpToDate = () => mappedPages.areUpToDate(NODE, { offset: OFFSET, bytes: pages });
  mappedPages.suspect(NODE);
  await Promise.all([mappedPages.refresh(NODE), mapping.writeElsewhere('B')]);
  expect(areUpToDate()).toBe(false);
  mapping.close();
  expect(areUpToDate()).toBe(true);
});

it.each([false, true])(
  'writes nothing to a file that has become stale; write delegation: %s',
  async (isDelegated) => {
    mapping.isDelegated = isDelegated;
    const refuse = (): never => {
      throw new HoldfastError('ESTALE');
    };
    await expect(mapping.writeBack(refuse)).rejects.toMatchObject({ code: 'ESTALE' });
    expect(mapping.letters).toBe('');
  },
);

describe('a frozen file', () => {
  beforeEach(() => mapping.writeElsewhere('B'));

  it('gets a store of the frozen value after a write-back', async () => {
    await mapping.writeBack();
    mapping.pages.write('.');
    await mapping.writeBack();
    expect(mapping.letters).toBe('B');
  });

  it('gets such a store to a page that was read again', async () => {
    await mapping.pageIn();
    mapping.pages.fill('.');
    await mapping.writeBack();
    expect(mapping.letters).toBe('');
  });

  it('is as others when its pages are dropped, which everyone waits for who takes a lock', async () => {
    const { mappedPages, pages } = mapping;
    mapping.dropped = new Promise((resolve) => setImmediate(resolve));
    void mappedPages.refresh(NODE);
    await mappedPages.refresh(NODE);
    expect(mappedPages.areUpToDate(NODE, { offset: OFFSET, bytes: pages })).toBe(true);
  });
});

describe('stores at many places', () => {
  const storeEvery = (stride: number, width: number): Buffer =>
    mapping.pages.fill('s'.repeat(width).padEnd(stride, '.'));

  it("are several changes, and the last one has the request's id", async () => {
    storeEvery(256, 1);
    await mapping.writeBack();
    expect(mapping.ids).toEqual([...Array.from({ length: 66 }, () => 0), 8]);
    expect(mapping.file.equals(mapping.pages)).toBe(true);
  });

  it('are split by their bytes too', async () => {
    storeEvery(1024, 1000);
    await mapping.writeBack();
    expect(mapping.ids).toHaveLength(8);
  });

  it('are joined with what the file has between them, once it is delegated', async () => {
    mapping.isCached = false;
    await mapping.pageIn();
    storeEvery(256, 1);
    mapping.file.write('B', MIB - 300);
    mapping.isDelegated = true;
    await mapping.writeBack();
    expect(mapping.ids).toEqual([8]);
    expect(mapping.letters).toBe(`${'s'.repeat(4095)}Bs`);
  });
});

it("leaves another host's write alone that lies between two stores close together", async () => {
  mapping.isCached = false;
  await mapping.pageIn();
  mapping.pages.write('a...c');
  mapping.file.write('B', 2);
  await mapping.writeBack();
  expect(mapping.letters).toBe('aBc');
});

it.each([
  { what: 'a few stores', stores: 2, isChanged: false },
  { what: 'many stores in a page that it has changed before', stores: 1000, isChanged: true },
])(
  "keeps another host's write during a write-back, between $what",
  async ({ stores, isChanged }) => {
    mapping.isCached = false;
    await mapping.pageIn();
    mapping.pages.write('s...'.repeat(stores));
    if (isChanged) mapping.file.write('A', 4095);
    await mapping.writeBack(() => void mapping.file.write('B', 2));
    expect(mapping.letters).toMatch(/^sBs/);
  },
);

it('joins many stores that lie close together', async () => {
  mapping.pages.fill('s...');
  await mapping.writeBack();
  expect(mapping.ids).toEqual([8]);
  expect(mapping.file.equals(mapping.pages)).toBe(true);
});

describe('pages from under a delegation that may have been revoked while there was no daemon', () => {
  const comeBack = (): void => {
    mapping.killDaemon();
    mapping.mappedPages.lapsed([NODE]);
  };

  it('are written back if the file is as it was, also after earlier write-backs', async () => {
    await mapping.writeBack();
    mapping.pages.write('b', 1);
    comeBack();
    await mapping.writeBack();
    expect(mapping.letters).toBe('ab');
  });

  it.each([true, false])(
    'fail if it has changed; under a new write delegation: %s',
    async (isDelegated) => {
      mapping.file.write('B', 100);
      comeBack();
      mapping.isDelegated = isDelegated;
      await expect(mapping.writeBack()).rejects.toMatchObject({ code: 'ESTALE' });
      expect(mapping.letters).toBe('B');
    },
  );
});
