import { setImmediate as nextTurn } from 'node:timers/promises';
import type { PlacedBytes } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { OPEN_REPLY, WRITE_FLAG } from '../kernel/flags.ts';
import { MappedPages } from '../mapped-pages.ts';
import { WriteOrder } from '../write-order.ts';
import { FILE_HANDLERS } from './files.ts';

it('lets a page undo no write that the kernel sends again only after it', async () => {
  // The killed daemon had done the write, so the next one does not do it again.
  const file = Buffer.from('...w');
  const state = {
    fileSystem: {
      holdOf: () => 1,
      read: async () => [file],
      write: async () => 3,
      writeBack: async (_node: unknown, pieces: readonly PlacedBytes[]) => {
        for (const { offset, bytes } of pieces) file.set(bytes, offset);
      },
    },
    drained: nextTurn,
    handles: { refuseVoid: () => {} },
    slowDrops: { writingBack: () => {} },
    mappedPages: new MappedPages({} as never),
    writeOrder: new WriteOrder({ dropPages: async () => void (await page) }),
    openReplyFlags: OPEN_REPLY.directIo,
  };
  const sendAgain = async (offset: number, text: string, writeFlags: number): Promise<unknown> => {
    const body = { offset, bytes: Buffer.from(text), writeFlags, openFlags: 0 };
    const request = { node: { volume: 1, ino: 2 }, isResent: true };
    return FILE_HANDLERS.write(body as never, request as never, state as never);
  };
  const page = sendAgain(0, 's...', WRITE_FLAG.fromCache);
  await sendAgain(3, 'w', 0);
  expect(file.toString()).toBe('s..w');
});
