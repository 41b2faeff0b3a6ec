import type { NodeReference } from '@holdfast/protocol';
import { beforeEach, describe, expect, it } from 'vitest';
import { type ByteSpan, NO_BYTES, WriteOrder, without } from './write-order.ts';

const NODE = { volume: 1, ino: 2 } as NodeReference;
const OTHER = { volume: 1, ino: 3 } as NodeReference;
const PAGE = { offset: 4096, bytes: Buffer.from('a'.repeat(8)) };

/** Something that is under way until it is told to end. */
function step() {
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  return { ended: promise, end: resolve, fail: () => reject(new Error('failed')) };
}

describe('writes and what is written back of mapped pages', () => {
  let log: string[];
  let dropping: ReturnType<typeof step> | undefined;
  let order: WriteOrder;
  beforeEach(() => {
    log = [];
    dropping = undefined;
    order = new WriteOrder({
      dropPages: async ({ ino }, { start, end }) => {
        log.push(`drop ${ino}: ${start} to ${end}`);
        await dropping?.ended;
      },
    });
  });

  const write = async (range: ByteSpan, until?: ReturnType<typeof step>, node = NODE) => {
    await order.write(
      node,
      async () => {
        log.push('write');
        await until?.ended;
        log.push('written');
      },
      () => range,
    );
    log.push('answered');
  };
  const writeBack = (until?: ReturnType<typeof step>, node = NODE) =>
    order.writeBack(node, async (ranges) => {
      const pieces = without([PAGE], ranges);
      const text = pieces.map(({ offset, bytes }) => `${offset}+${bytes.length}`).join(' ');
      if (pieces.length > 0) log.push(`back ${text}`);
      await until?.ended;
    });
  const turn = () => new Promise((resolve) => setImmediate(resolve));

  it('leave out of a page what was written since it was read', async () => {
    const commit = step();
    const writing = write({ start: 4098, end: 4100 }, commit);
    const back = writeBack();
    await turn();
    expect(log).toEqual(['write']);
    commit.end();
    await Promise.all([writing, back]);
    expect(log).toContain('back 4096+2 4100+4');
    await writeBack();
    expect(log.at(-1)).toBe('back 4096+8');
  });

  it('leave it out as long as the kernel may have the page, and answer the write after', async () => {
    dropping = step();
    const writing = write({ start: 0, end: 4099 });
    await turn();
    await writeBack();
    expect(log).toEqual(['write', 'written', 'drop 2: 0 to 4099', 'back 4099+5']);
    dropping.end();
    await writing;
    expect(log.at(-1)).toBe('answered');
  });

  it('write nothing back of a page that was overwritten', async () => {
    dropping = step();
    const writing = write({ start: 4096, end: 8192 });
    await turn();
    await writeBack();
    expect(log).toEqual(['write', 'written', 'drop 2: 4096 to 8192']);
    dropping.end();
    await writing;
  });

  it('write the whole page back when the write failed', async () => {
    const commit = step();
    const writing = write({ start: 4096, end: 8192 }, commit);
    const back = writeBack();
    commit.fail();
    await expect(writing).rejects.toThrow('failed');
    await back;
    expect(log).toEqual(['write', 'back 4096+8']);
  });

  it('are done in the order in which they came, of one file', async () => {
    const stored = step();
    const back = writeBack(stored);
    await turn();
    const writing = write(NO_BYTES);
    await write(NO_BYTES, undefined, OTHER);
    expect(log).toEqual(['back 4096+8', 'write', 'written', 'answered']);
    stored.fail();
    await expect(back).rejects.toThrow('failed');
    await writing;
    expect(log.slice(4)).toEqual(['write', 'written', 'answered']);
  });
});
