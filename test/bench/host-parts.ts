/** Tells which process below `holdfast run` is which part of the host. */
import { readFileSync } from 'node:fs';
import { childrenOf } from '../cluster/host-process.ts';

/** Each by a word of its command line. The first that fits counts. */
const PARTS = {
  keeper: 'keeper.sh',
  mount: '\0--mountpoint\0',
  driver: '\0volume-driver\0',
  backups: '\0worker\0',
  dashboard: '\0serve\0',
  supervisor: '\0run\0',
  peer: '\0node\0',
};

/** The names of a host's parts. */
export const PART_NAMES = Object.keys(PARTS);

/** A process and all below it, each with the part that it belongs to. */
export function partsBelow(pid: number): { readonly part: string; readonly pid: number }[] {
  try {
    const line = readFileSync(`/proc/${pid}/cmdline`, 'utf8');
    const [part = 'keeper'] = Object.entries(PARTS).find(([, word]) => line.includes(word)) ?? [];
    return [{ part, pid }, ...childrenOf(pid).flatMap(partsBelow)];
  } catch {
    return []; // it has ended meanwhile
  }
}
