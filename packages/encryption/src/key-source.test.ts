import { describe, expect, it } from 'vitest';
import { bareKey, keySourceIn, readKey } from './key-source.ts';

describe('a key source', () => {
  it('gives the same key with and without a line break at its end', async () => {
    expect(await readKey({ command: 'echo 0123456789abcdef' })).toEqual(
      await readKey({ command: 'printf 0123456789abcdef' }),
    );
  });

  it.each([
    [{ command: 'echo short' }, /only 5 bytes/],
    [{ file: '/dev/zero' }, /more than 64 KiB/],
    [{ file: '/no/such/key' }, /cannot read the key file \/no\/such\/key \(ENOENT\)/],
    [
      { command: 'TOKEN=secret; echo sealed >&2; exit 3' },
      /^the key command failed \(3\): sealed$/,
    ],
  ])('%j is refused with the reason', async (source, reason) => {
    await expect(readKey(source)).rejects.toMatchObject({
      code: 'BAD_CONFIG',
      message: expect.stringMatching(reason),
    });
  });

  it('is told from what editors add, unless it is no text', () => {
    const key = '0123456789abcdef';
    const utf16 = Buffer.from(`\uFEFF${key}\r\n`, 'utf16le');
    for (const saved of [
      `${key} \n`,
      `\uFEFF${key}\r`,
      utf16,
      Buffer.from(utf16).swap16().subarray(0, -1),
    ])
      expect(bareKey(Buffer.from(saved)).toString()).toBe(key);
    const binary = Buffer.from(` ${key}\xff\r`, 'latin1');
    expect(bareKey(binary)).toEqual(binary);
  });

  it('is a file or a command, never both', () => {
    expect(keySourceIn('', '')).toBeUndefined();
    expect(() => keySourceIn('/key', 'true')).toThrow('only one');
  });
});
