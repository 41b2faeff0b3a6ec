import type { NodeReference } from './file-system.ts';

/** A node as the key of a Map. */
export function nodeKey({ volume, ino }: NodeReference): string {
  return `${volume}/${ino}`;
}
