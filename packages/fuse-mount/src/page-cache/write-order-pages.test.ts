import type { NodeReference } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { WriteOrder } from './write-order.ts';

const NODE = { volume: 1, ino: 2 } as NodeReference;
const PAGE = { start: 0, end: 4096 };

function bench() {
  const order = new WriteOrder({ dropPages: () => expect.unreachable() });
  const file = { text: 'old' };
  const write = (when: Promise<void>) =>
    order.writePages(NODE, PAGE, async () => {
      await when;
      file.text = 'new';
    });
  return { order, file, write, gate: Promise.withResolvers<void>() };
}

describe('a page that is read during a write through the pages', () => {
  it('has its bytes when the write came first, while other pages do not wait', async () => {
    const { order, file, write, gate } = bench();
    const writing = write(gate.promise);
    const read = async () => file.text;
    const reading = order.readPages(NODE, PAGE, read);
    await order.readPages(NODE, { start: 4096, end: 8192 }, read);
    await order.readPages({ volume: 1, ino: 3 } as NodeReference, PAGE, read);
    gate.resolve();
    await writing;
    expect(await reading).toBe('new');
  });

  it('has its bytes when the read came first', async () => {
    const { order, file, write, gate } = bench();
    const reading = order.readPages(NODE, PAGE, async () => {
      const { text } = file;
      await gate.promise;
      return text;
    });
    await write(Promise.resolve());
    gate.resolve();
    expect(await reading).toBe('new');
  });
});
