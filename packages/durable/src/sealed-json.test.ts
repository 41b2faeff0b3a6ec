import { expect, it } from 'vitest';
import { parseSealedJson, sealedJson } from './sealed-json.ts';

const VALUE = { epoch: 12, nodes: [{ address: '10.0.0.1:7400', zone: 'é' }], none: null };

it('is read as it was written', () => {
  expect(parseSealedJson(sealedJson({ ...VALUE, absent: undefined }))).toEqual(VALUE);
});

it('is not indented when it is long', () => {
  const long = { rows: Array.from({ length: 5_000 }, () => VALUE) };
  expect(sealedJson(long)).not.toContain(' ');
  expect(parseSealedJson(sealedJson(long))).toEqual(long);
});

it('is never read as anything else, whichever bit has flipped', () => {
  const text = Buffer.from(sealedJson(VALUE));
  for (let bit = 0; bit < text.length * 8; bit++) {
    const rotten = Buffer.from(text);
    rotten.writeUInt8(rotten.readUInt8(bit >> 3) ^ (1 << (bit & 7)), bit >> 3);
    let read: unknown;
    try {
      read = parseSealedJson(rotten.toString());
    } catch {
      continue;
    }
    expect(read).toEqual(VALUE);
  }
});

it.each(['', 'null', '[]', '{}', '7'])('refuses %j', (text) => {
  expect(() => parseSealedJson(text)).toThrow('the text');
});
