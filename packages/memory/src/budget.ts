/** The memory that all processes of a host are to take together, and each cache's part of it. */
import { totalmem } from 'node:os';
import { bytesText, HoldfastError, parseSize } from '@holdfast/protocol';

const MIB = 2 ** 20;

/** The variable by which every process of a host learns of `holdfast run --memory`. */
export const MEMORY_VARIABLE = 'HOLDFAST_MEMORY';

/** The budget for which the sizes of caches are written down. */
const USUAL_BYTES = 1024 * MIB;
const BYTES_MIN = 512 * MIB;
/** What the processes need without any cache. */
const FIXED_BYTES = 384 * MIB;

/** Reads a value of `--memory`, such as 2G, in bytes. Throws BAD_REQUEST. */
export function parseMemory(text: string): number {
  const bytes = parseSize(text);
  if (bytes !== undefined && bytes >= BYTES_MIN) return bytes;
  throw new HoldfastError(
    'BAD_REQUEST',
    `--memory (${MEMORY_VARIABLE}) is a size of at least ${bytesText(BYTES_MIN)}, such as 512M or 2G, not '${text}'`,
  );
}

/**
 * The budget of this host, in bytes. By default it is 1 GiB, or half of what the machine or the control group has if that is less.
 * A wrong value counts as none, since the commands that start a part have refused it.
 */
export function memoryBudget(text = process.env[MEMORY_VARIABLE] ?? ''): number {
  const available = Math.min(totalmem(), process.constrainedMemory() || Number.POSITIVE_INFINITY);
  return Math.max(BYTES_MIN, parseSize(text) ?? Math.min(USUAL_BYTES, Math.floor(available / 2)));
}

/** Whether a budget, in bytes, is below the usual one, as that of a host with less than 2 GiB is. */
export function isSmallBudget(budget: number): boolean {
  return budget < USUAL_BYTES;
}

/** The size of a cache that has `usual` bytes or entries under a budget of 1 GiB. All caches grow and shrink in proportion. */
export function budgeted(usual: number, budget = memoryBudget()): number {
  return Math.ceil((usual * (budget - FIXED_BYTES)) / (USUAL_BYTES - FIXED_BYTES));
}
