// @module-tag kernel
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { command } from '../applications/processes.ts';
import { isLinuxFrom } from './support/linux-version.ts';

/** What docs/reference/data-loss.md lays at the kernel's door, shown without Holdfast. A failure means that a kernel has changed. */
describe('the kernel, with the least FUSE file system', () => {
  let seen: Record<string, unknown>;
  beforeAll(async () => {
    const program = join(import.meta.dirname, 'support/bare_fuse.py');
    seen = JSON.parse(await command('python3', ['-B', program]));
  });

  it('passes syncfs only to a mount on a block device, and only from Linux 6.18 on', () => {
    expect(seen).toMatchObject({
      fuseHearsOfSyncfs: false,
      fuseblkHearsOfSyncfs: isLinuxFrom('6.18'),
    });
  });

  it('maps a file that bypasses the page cache only from Linux 6.6 on', () => {
    expect(seen['mapsDirectFiles']).toBe(isLinuxFrom('6.6'));
  });

  it('does not move the position after an asynchronous write through io_uring', () => {
    expect(seen['ringMovesDirectPosition']).toBe(false);
    // The mount takes no precautions without O_DIRECT on these kernels.
    expect(seen['ringMovesPosition'] || isLinuxFrom('6.13')).toBe(true);
  });

  it('marks neither RWF_APPEND nor its own truncation after a failed write', () => {
    expect(seen).toMatchObject({ marksAppendFlag: false, marksUndoneWrite: false });
  });

  it('crops a stored page at its own size without asking, unless it was told a larger one', () => {
    expect(seen).toMatchObject({ storeBeyondEnd: [100], storeAfterGrowth: [200] });
  });

  it('drops pages that a read is filling', () => {
    expect(seen['keepsPinnedPages']).toBe(false);
  });
});
