import { describe, expect, it } from 'vitest';
import { PageTwins } from './twins.ts';

const PAGE = 4096;

function changed(bytes: Buffer, at: readonly number[]): Buffer {
  const copy = Buffer.from(bytes);
  for (const index of at) copy[index] = (copy[index] ?? 0) + 1;
  return copy;
}

describe('twins of mapped pages', () => {
  const bytes = Buffer.alloc(3 * PAGE, 'a');
  const shown = (originals: PageTwins, written: Buffer, offset = 0) =>
    originals.stored({ offset, bytes: written }).map((one) => `${one.offset}+${one.bytes.length}`);

  it('tell what was stored, and from then on what was stored since', () => {
    const originals = new PageTwins();
    originals.keep({ offset: PAGE, bytes });
    const first = changed(bytes, [0, 100, 110, 2 * PAGE]);
    expect(shown(originals, first, PAGE)).toEqual([
      `${PAGE}+1`,
      `${PAGE + 100}+11`,
      `${3 * PAGE}+1`,
    ]);
    originals.writtenBack({ offset: PAGE, bytes: first });
    expect(shown(originals, first, PAGE)).toEqual([]);
    expect(shown(originals, changed(first, [7]), PAGE)).toEqual([`${PAGE + 7}+1`]);
  });

  it('take all of a page for stored of which there is none', () => {
    const originals = new PageTwins();
    originals.keep({ offset: 0, bytes });
    originals.forget(PAGE, PAGE);
    expect(shown(originals, changed(bytes, [0]))).toEqual(['0+1', `${PAGE}+${PAGE}`]);
    expect(shown(new PageTwins(), bytes)).toEqual([`0+${3 * PAGE}`]);
  });

  it('go on with zeros where the file ended', () => {
    const originals = new PageTwins();
    originals.keep({ offset: 0, bytes: Buffer.alloc(10, 'a') });
    const page = Buffer.alloc(PAGE);
    page.fill('a', 0, 10);
    expect(shown(originals, changed(page, [50]))).toEqual(['50+1']);
  });

  it('stay until the kernel has dropped the page, and those of new pages longer', async () => {
    const originals = new PageTwins();
    originals.keep({ offset: 0, bytes });
    await originals.dropAll(async () => {
      expect(shown(originals, changed(bytes, [1]))).toEqual(['1+1']);
      originals.keep({ offset: PAGE, bytes: bytes.subarray(0, PAGE) });
    });
    expect(originals.bytes).toBe(PAGE);
  });

  it('name each place, however many there are', () => {
    const originals = new PageTwins();
    const many = Buffer.alloc(256 * PAGE);
    originals.keep({ offset: 0, bytes: many });
    const apart = Array.from({ length: many.length / 20 }, (_, index) => index * 20);
    expect(shown(originals, changed(many, apart))).toHaveLength(apart.length);
  });
});
