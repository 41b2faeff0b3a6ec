/** Our two sums are those of RAID 6, as Intel's ISA-L computes them. */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import { sumOfParts } from '../../packages/chunks/src/parts/parity.ts';

const PART_BYTES = 65_536;
/** Reads the data parts, and writes P and Q. pq_gen wants its memory aligned, as that of a mapping is. */
const PQ_GEN = `import ctypes, mmap, sys
count, size = map(int, sys.argv[1:])
memory = mmap.mmap(-1, (count + 2) * size)
memory.write(sys.stdin.buffer.read())
start = ctypes.addressof(ctypes.c_char.from_buffer(memory))
parts = (ctypes.c_void_p * (count + 2))(*(start + at * size for at in range(count + 2)))
assert ctypes.CDLL('libisal.so.2').pq_gen(count + 2, size, parts) == 0
sys.stdout.buffer.write(memory[count * size:])`;

test.for([2, 3, 4])('P and Q of %i data parts are those of ISA-L', (count) => {
  // The last part is short, and ISA-L gets zeros for the rest.
  const input = createHash('shake256', { outputLength: count * PART_BYTES - 1_001 }).digest();
  const data = Array.from({ length: count }, (_, at) =>
    input.subarray(at * PART_BYTES, (at + 1) * PART_BYTES),
  );
  const ours = Buffer.concat([0, 1].map((which) => sumOfParts(which, data, PART_BYTES)));
  const theirs = execFileSync('python3', ['-c', PQ_GEN, `${count}`, `${PART_BYTES}`], { input });
  expect(ours.equals(theirs)).toBe(true);
});
