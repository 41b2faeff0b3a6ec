import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { FRAME_BYTES_MAX, FRAME_HEAD_BYTES, frameOf } from './frame.ts';
import { FrameCutter } from './frame-cutter.ts';

it('finds the same frames wherever the bytes are cut', async () => {
  const lengths = fc.array(fc.oneof(fc.nat(40), fc.nat(200_000)), { maxLength: 8 });
  const cuts = fc.array(fc.oneof(fc.integer({ min: 1, max: 30 }), fc.constant(70_000)));
  const property = fc.property(lengths, cuts, (payloads, parts) => {
    const frames = payloads.map((length, index) =>
      frameOf({ index, settled: 1 }, Buffer.alloc(length, index + 1)),
    );
    const found: Buffer[] = [];
    const cutter = new FrameCutter((frame) => found.push(Buffer.from(frame)));
    let rest = Buffer.concat(frames);
    for (const length of [...parts, rest.length]) {
      expect(cutter.push(rest.subarray(0, length))).toBe(true);
      rest = rest.subarray(length);
    }
    expect(found.map(({ length }) => length)).toEqual(frames.map(({ length }) => length));
    expect(Buffer.concat(found).equals(Buffer.concat(frames))).toBe(true);
  });
  await fc.assert(property, { seed: 1, numRuns: 200 });
});

it('gives up at a frame that is too long, before it takes memory for it', () => {
  const frame = frameOf({ index: 1, settled: 1 }, Buffer.alloc(FRAME_BYTES_MAX));
  expect(new FrameCutter(() => {}).push(frame.subarray(0, FRAME_HEAD_BYTES + 1))).toBe(false);
});
